### Fencing: dispositivos, sus eventos y problemas, y las órdenes.

fence-agent-for-tests = es un agente de pruebas y no corta la corriente
fence-agent-cable = no corta la corriente y confunde un cable roto con un nodo caído
fence-agent-marks-down = notifica a OpenStack que un nodo ha caído, y lo deja en marcha
fence-agent-evacuates = pide a OpenStack que evacúe un nodo, y lo deja en marcha
fence-agent-ssh = pide a una máquina que quizá ya no responda que se reinicie
fence-agent-kdump = solo espera a una caída
fence-agent-suicide = reinicia la máquina que lo ejecuta, no la otra
fence-agent-person = requiere confirmación manual: use `latido confirm-dead`
fence-witness-silent = no ha respondido: el testigo es inaccesible, o no tiene relés (solo los tiene una
    placa)
fence-witness-still-on = el relé se accionó, pero su entrada de control todavía indica corriente: ¿está
    conectada a este nodo?
fence-witness-no-relay = no tiene relé para este nodo
fence-witness-recently-cut = acaba de cortar la corriente de un nodo
fence-witness-just-started = acaba de arrancar, y antes puede haber aplicado fencing a un nodo
fence-witness-late = tiempo de espera agotado
fence-witness-not-holder = solo acepta peticiones de un nodo que tenga una concesión con su voto
self-fence-replaced = la orden de self_fence se sustituye por un reinicio de la máquina hasta que se
    reinicie Latido: { $why }
self-fence-cannot-reset = esta máquina tiene que reiniciarse (no se pudo detener un recurso) y no puede:
    { $why }; se reintentará: desenchúfela
self-fence-resets = reiniciando esta máquina: no se pudo detener un recurso
self-fence-exited-0 = terminó con el código de salida 0
program-exit-code = terminó con el código de salida { $code }
program-exit-signal = terminó por la señal { $signal }
self-fence-still-runs = sigue en ejecución
self-fence-failed = la orden de self_fence no ha detenido esta máquina en { $time }: { $how }; se reintentará:
    desenchúfela
self-fence-cannot-run = la orden de self_fence no se puede ejecutar: { $why }; se reintentará: desenchúfela
fence-relay-no-pin = ningún pin
fence-relay-not-switched = el relé no se puede accionar: { $error }
fence-relay-sense-unreadable = la línea de control no se puede leer: { $error }
fence-relay-still-on = el relé se ha accionado, pero la línea de control todavía indica corriente: ¿está
    conectada a este nodo?
fence-relay-settle = el plazo es más corto que `settle`
fence-program-empty = { $name } es un archivo vacío y no puede aplicar fencing: restáurelo
fence-program-other-hosts = no controla { $node }; sus hosts son: { $hosts }
fence-device-skipped = no se usa para aplicar fencing al nodo { $name }: { $why }
fence-confirmed = el nodo { $name } está apagado: confirmado
fence-try-failed = no está confirmado que el nodo { $name } esté apagado, intento { $attempt } de { $tries }:
    { $why }
fence-failed = no se pudo aplicar fencing al nodo { $name }: han fallado todos los dispositivos; { $last }
fence-still-on = el dispositivo todavía indica que está encendido
fence-switched-on = el nodo { $name } vuelve a tener corriente
fence-stays-off = el nodo { $name } sigue apagado: { $why }; enciéndalo manualmente
fence-test-passed = podría aplicar fencing al nodo { $name }: autoprueba superada
fence-test-passed-again = vuelve a poder aplicar fencing al nodo { $name }: autoprueba superada
fence-test-failed = no podría aplicar fencing al nodo { $name } si hiciera falta: la autoprueba ha fallado:
    { $why }; corríjalo ahora
fence-action-cannot-run = `{ $action }` no se pudo ejecutar: { $error }
fence-action-no-output = sin salida
fence-action-timeout = `{ $word }` no terminó en { $limit }: { $said }
fence-action-exit-code = `{ $word }` terminó con el código de salida { $code }
fence-action-signal = `{ $word }` terminó por la señal { $signal }
fence-advice-deaf = Este nodo no recibe latidos: revise primero sus propios enlaces. Si está seguro de que
    { $name } está apagado: `latido confirm-dead { $name }`
fence-advice-confirm = Si está seguro de que { $name } está apagado: `latido confirm-dead { $name }`
fence-advice-heard = No está apagado, porque llegan sus tramas: consulte los demás problemas de { $name }
fence-problem-under-way = se está aplicando fencing a { $name }.
fence-problem-blocks-takeover = { $name } no responde y no se le pudo aplicar fencing, así que el relevo está
    bloqueado: { $why }. Repare el dispositivo: se reintentará hasta que funcione. { $advice }
fence-problem-blocks-groups = { $name } no responde y no se le pudo aplicar fencing: { $why }. Los grupos que
    puedan seguir activos allí no arrancan hasta lograrlo. Repare el dispositivo: se reintentará hasta que
    funcione; o quite [[fence]] de la configuración y después ejecute `latido reload`
fence-problem-never-seen = { $name } no se ha visto desde que arrancó este nodo, así que no se le aplica
    fencing ni se toma el relevo. Si se paró, arránquelo. Para apagarlo: `latido fence { $name }`. { $advice }
fence-problem-stays-off = se aplicó fencing a { $name } y sigue apagado: { $why }. Enciéndalo manualmente.
fence-self-test-failed = su autoprueba ha fallado
fence-other-device-works = otro dispositivo sí podría
fence-no-takeover = ningún nodo tomaría el relevo
fence-no-device-works = ningún dispositivo podría
fence-problem-self-test = { $device } no podría aplicar fencing a { $name } si hiciera falta: { $error };
    { $cost }. Corríjalo ahora.
fence-problem-wrong-outlet = { $device } indica que { $name } no tiene corriente, pero está vivo: el
    dispositivo controla otra máquina. Revise su enchufe o su dirección.
fence-command-no-node = no se ha indicado ningún nodo
fence-command-name-one = indique uno: { $nodes }
fence-command-nodes = los nodos son: { $nodes }
fence-command-unknown-node = no hay ningún nodo { $name }
fence-command-no-device = no se puede aplicar fencing a { $name }: no tiene ningún dispositivo [[fence]]
    configurado
fence-command-no-device-majority = añada uno (docs/fencing.md); o desenchúfelo: sus grupos se asumen sin
    confirmación al vencer su concesión
fence-command-no-device-fix = añada uno (docs/fencing.md); o desenchúfelo y después ejecute
    `latido confirm-dead { $name }`
fence-command-unsure = esto apagaría y encendería { $name } de inmediato, sin una parada ordenada; se
    perderían los datos no guardados
fence-command-unsure-fix = para continuar: `latido fence { $name } --yes-really`; para mover sus grupos de
    forma ordenada, allí: `latido standby`
fence-confirm-unsure = usted confirma que { $name } está apagado, o que no ejecuta ningún recurso ni lo hará
    hasta reconectar con este nodo. No basta con que no responda: un nodo desconectado sigue escribiendo. Sus
    grupos arrancan aquí de inmediato; si se equivoca, se ejecutarán en ambos nodos
fence-confirm-unsure-fix = desenchúfelo o revise la propia máquina y después ejecute
    `latido confirm-dead { $name } --yes-really`
