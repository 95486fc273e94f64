### El corte de corriente: dispositivos, sus eventos y problemas, y las órdenes.

fence-agent-for-tests = no corta nada: está hecho para pruebas
fence-agent-cable = no corta nada: toma un cable cortado por un nodo muerto
fence-agent-marks-down = dice a OpenStack que un nodo ha caído, y lo deja en marcha
fence-agent-evacuates = dice a OpenStack que mueva lo que funciona en un nodo, y lo deja en marcha
fence-agent-ssh = pide a una máquina que quizá ya no responda que se reinicie
fence-agent-kdump = solo espera a una caída
fence-agent-suicide = reinicia la máquina que lo ejecuta, no la otra
fence-agent-person = pregunta a una persona: use `latido confirm-dead`
fence-witness-silent = no ha respondido: no se oye, o no tiene relés (solo los tiene una placa)
fence-witness-still-on = el relé se accionó, pero su entrada de control todavía indica corriente: ¿está
    conectada a este nodo?
fence-witness-no-relay = no tiene relé para este nodo
fence-witness-recently-cut = acaba de cortar la corriente de un nodo
fence-witness-just-started = acaba de arrancar, y antes puede haber cortado un nodo
fence-witness-late = no se hizo a tiempo
fence-witness-not-holder = solo obedece a quien tiene una concesión con su voto
self-fence-replaced = la orden de self_fence se sustituye por un reinicio de la máquina hasta que se
    reinicie Latido: { $why }
self-fence-cannot-reset = esta máquina tiene que reiniciarse (un recurso no se pudo parar) y no puede:
    { $why }; se vuelve a intentar: desenchúfela
self-fence-resets = esta máquina se reinicia sola: un recurso no se pudo parar
self-fence-exited-0 = terminó con el código de salida 0
program-exit-code = terminó con el código de salida { $code }
program-exit-signal = murió por la señal { $signal }
self-fence-still-runs = todavía funciona
self-fence-failed = la orden de self_fence no ha terminado esta máquina en { $time }: { $how }; se vuelve a
    intentar: desenchúfela
self-fence-cannot-run = la orden de self_fence no se puede ejecutar: { $why }; se vuelve a intentar:
    desenchúfela
fence-relay-no-pin = ningún pin
fence-relay-not-switched = el relé no se puede accionar: { $error }
fence-relay-sense-unreadable = la línea de control no se puede leer: { $error }
fence-relay-still-on = el relé se ha accionado, pero la línea de control todavía indica corriente: ¿está
    conectada a este nodo?
fence-relay-settle = el plazo es más corto que `settle`
fence-program-empty = { $name } es un archivo vacío y no puede cortar la corriente: restáurelo
fence-program-other-hosts = no corta { $node }; ha nombrado: { $hosts }
fence-device-skipped = no se usa para cortar la corriente del nodo { $name }: { $why }
fence-confirmed = el nodo { $name } está apagado: confirmado
fence-try-failed = no está demostrado que el nodo { $name } esté apagado, intento { $attempt } de
    { $tries }: { $why }
fence-failed = no se pudo cortar la corriente del nodo { $name }: han fallado todos los dispositivos;
    { $last }
fence-still-on = el dispositivo todavía dice que está encendido
fence-switched-on = el nodo { $name } vuelve a tener corriente
fence-stays-off = el nodo { $name } sigue apagado: { $why }; enciéndalo a mano
fence-test-passed = podría cortar la corriente del nodo { $name }: autoprueba superada
fence-test-passed-again = vuelve a poder cortar la corriente del nodo { $name }: autoprueba superada
fence-test-failed = no podría cortar la corriente del nodo { $name } si hiciera falta: la autoprueba ha
    fallado: { $why }; arréglelo ahora
fence-action-cannot-run = `{ $action }` no se pudo ejecutar: { $error }
fence-action-no-output = no había escrito nada
fence-action-timeout = `{ $word }` no terminó en { $limit }: { $said }
fence-action-exit-code = `{ $word }` terminó con el código de salida { $code }
fence-action-signal = `{ $word }` murió por la señal { $signal }
fence-advice-deaf = Este nodo no oye a nadie: mire primero sus propios enlaces. Si { $name } está apagado
    con seguridad: `latido confirm-dead { $name }`
fence-advice-confirm = Si { $name } está apagado con seguridad: `latido confirm-dead { $name }`
fence-advice-heard = No está apagado, porque llegan sus tramas: vea los demás problemas de { $name }
fence-problem-under-way = se está cortando la corriente de { $name }.
fence-problem-blocks-takeover = { $name } está en silencio y no se le pudo cortar la corriente, así que no
    se le quita nada: { $why }. Arregle el dispositivo: se vuelve a intentar una y otra vez. { $advice }
fence-problem-blocks-groups = { $name } está en silencio y no se le pudo cortar la corriente: { $why }. Los
    grupos de los que algo puede seguir funcionando allí no se arrancan antes. Arregle el dispositivo: se
    vuelve a intentar una y otra vez; o quite [[fence]] de la configuración y después: `latido reload`
fence-problem-never-seen = { $name } no se ha visto desde que arrancó este nodo, así que no se le corta la
    corriente ni se le quita nada. Si se paró, arránquelo. Para apagarlo: `latido fence { $name }`.
    { $advice }
fence-problem-stays-off = se cortó la corriente de { $name } y sigue apagado: { $why }. Enciéndalo a mano.
fence-self-test-failed = su autoprueba ha fallado
fence-other-device-works = otro dispositivo sí podría
fence-no-takeover = ningún nodo se haría cargo de lo suyo
fence-no-device-works = ningún dispositivo podría
fence-problem-self-test = { $device } no podría cortar la corriente de { $name } si hiciera falta:
    { $error }; { $cost }. Arréglelo ahora.
fence-problem-wrong-outlet = { $device } dice que { $name } no tiene corriente, pero está vivo: el
    dispositivo corta otra máquina. Mire su enchufe o su dirección.
fence-command-no-node = no se ha nombrado ningún nodo
fence-command-name-one = nombre uno: { $nodes }
fence-command-nodes = los nodos son: { $nodes }
fence-command-unknown-node = no hay ningún nodo { $name }
fence-command-no-device = nada de aquí puede apagar { $name }: ningún dispositivo de [[fence]] lo nombra
fence-command-no-device-majority = añada uno (docs/fencing.md); o desenchúfelo: lo que tiene se toma cuando
    termina su concesión, sin pedir nada
fence-command-no-device-fix = añada uno (docs/fencing.md); o desenchúfelo y después: `latido confirm-dead
    { $name }`
fence-command-unsure = esto cortaría y devolvería la corriente de { $name } ahora mismo: todo lo que
    funciona allí termina sin pararse, y lo que no esté guardado se pierde
fence-command-unsure-fix = si es lo que quiere: `latido fence { $name } --yes-really`; para mover sus grupos
    en orden, allí: `latido standby`
fence-confirm-unsure = con esto usted responde de que { $name } está apagado, o de que allí ya no funciona
    nada del clúster ni funcionará antes de que vuelva a oír a este nodo. Que esté en silencio no basta: un
    nodo con los cables cortados sigue escribiendo. Sus grupos arrancan aquí enseguida; si usted se
    equivoca, funcionan dos veces
fence-confirm-unsure-fix = desenchúfelo o mire la propia máquina y después: `latido confirm-dead { $name }
    --yes-really`
