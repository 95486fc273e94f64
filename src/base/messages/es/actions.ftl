### Por qué un script, un agente o un programa no arrancó, no se detuvo o no respondió.

action-not-run = no se pudo ejecutar: { $why }
action-timeout = superó el tiempo límite y se terminó a la fuerza; { $last ->
        [none] sin salida
       *[other] última salida: { $last }
    }
action-aborted = se canceló
action-lease-over = se canceló al vencer la concesión
action-exited = terminó con el código de salida { $code }{ $last ->
        [none] {""}
       *[other] : { $last }
    }
action-signalled = terminó por la señal { $signal }{ $last ->
        [none] {""}
       *[other] : { $last }
    }
action-failed = { $action ->
        [status] la consulta de su estado { $how }
        [start] su arranque { $how }
        [stop] su parada { $how }
        [promote] su promoción { $how }
       *[other] su degradación { $how }
    }
action-stopped-by-signals = no se puede ejecutar su acción de parada, así que se terminan sus procesos: { $why }
script-unreadable = no se puede leer su script: compruebe su disco
action-counts-stopped = se da por detenido: { $why }
action-stop-attempt = parada, intento { $attempt }: { $why }
action-stopped-by-status = se da por detenido porque lo dice su estado, aunque su parada falló; el script
    debería terminar con 0 cuando no hay nada que detener
action-never-started = se da por detenido: no se arrancó aquí
action-no-reader = no se puede arrancar el proceso que lee su salida cuando el script termina: { $error }. Un
    servicio que arranque el script puede morir por SIGPIPE al escribir algo: reinicie su grupo cuando sea
    oportuno
script-none = no tiene script
script-no-service = no existe el servicio { $name }: no hay ningún ejecutable con ese nombre en { $dirs }, y
    systemd no se ejecuta aquí{ $name ->
        [ldirectord] ; Latido solo lo sustituye con un ldirectord.cf válido: ejecute `latido check` y recargue
       *[other] {""}
    }
script-unusable = el script { $script } { $why }
script-not-found = no hay ningún script ejecutable { $script } en { $dirs }{ $script ->
        [ldirectord] ; Latido solo lo sustituye con un ldirectord.cf válido: ejecute `latido check` y recargue
       *[other] {""}
    }
script-unit-skipped = systemd lo ha omitido porque aquí no se cumple una condición de su unidad: `systemctl
    status { $name }` la indica
script-unit-stopped = systemd indica que no está en marcha; `journalctl -u { $name }` muestra por qué
script-unit-failed = { $name } ha fallado ({ $result }){ $last ->
        [none] ; `journalctl -u { $name }` muestra por qué
       *[other] : { $last }
    }
script-unit-loops = systemd lo ha reiniciado { $count } veces en un minuto; `journalctl -u { $name }`
    muestra por qué
script-unit-empty = todos sus procesos han terminado; `journalctl -u { $name }` muestra por qué
script-unit-stuck = systemd lleva más de su `start_timeout` iniciándolo o deteniéndolo
script-unit-unordered = `systemd-run` ha fallado, así que un apagado puede detener { $name } fuera de orden.
    Ejecute `latido stop` antes de apagar
script-status-stopped = su estado indica que no está en marcha
script-cannot-run = no se puede ejecutar: { $error }
script-not-a-file = no es un archivo normal
script-not-executable = no es ejecutable; chmod +x { $path }
script-no-directories = ningún directorio (no hay ninguno configurado)
ocf-unusable = el agente OCF { $agent } { $why }: { $path } ({ $meant ->
        [none] el paquete resource-agents de Debian tiene la mayoría
       *[other] ¿quería decir { $meant }?
    })
ocf-bad-parameters = sus parámetros no son válidos
ocf-unknown-action = acción no implementada
ocf-no-permission = privilegios insuficientes
ocf-not-installed = falta instalar un componente necesario
ocf-not-configured = no está bien configurado
ocf-not-running = no está en marcha
ocf-promoted = está promovido
ocf-promoted-failed = está promovido y no funciona
run-in-background = ha pasado a segundo plano; configúrelo en primer plano para que Latido detecte antes su
    salida y obtenga el código
run-not-started = { $program } no se puede ejecutar: { $error }
run-unkillable = no se puede terminar a la fuerza
run-exited = terminó con el código de salida { $code }{ $last ->
        [none] {""}
       *[other] ; última salida: { $last }
    }
run-signalled = terminó por la señal { $signal }{ $last ->
        [none] {""}
       *[other] ; última salida: { $last }
    }
kill-lease-seemed-over = se terminó a la fuerza porque su concesión parecía vencida
kill-lease-over = su concesión ha vencido: sus procesos restantes se terminan a la fuerza
kill-systemd-refuses = systemd no acepta la orden de detener sus unidades
kill-still-runs = sus procesos se terminaron a la fuerza, y su estado indica que sigue en marcha: se detiene
    de forma ordenada
kill-processes = no se detiene: { $left ->
        [one] su proceso se termina
       *[other] sus { $left } procesos se terminan
    } a la fuerza
kill-impossible = algunos de sus procesos no se pueden terminar a la fuerza
stop-terminates = su parada ha dejado en marcha { $names }: se envía SIGTERM. Si un proceso debe seguir,
    inícielo con LATIDO_KEEP=1 en su entorno
stop-still-running = su parada terminó bien, pero su estado indica que sigue en marcha y no se encuentran sus
    procesos: haga que la parada termine el demonio, o aumente `stop_timeout`
address-translations-left = puede que aquí aún se responda a conexiones traducidas hacia sus direcciones:
    { $error }. Termínelas con `conntrack -D --orig-dst DIRECCIÓN`
leftover-stopped = no está en la configuración vigente y aun así puede estar en marcha aquí: se detiene
resource-stop-failed = falló la parada: { $why }
resource-marker-failed = no se puede guardar en { $file } si está en marcha: { $error }
ocf-no-tools = { $tools }: { $error }: los agentes que llaman a las órdenes de Pacemaker pueden fallar
resource-no-priority = para los hilos de los recursos: { $error }
promotable-not-demoted = se detiene: { $why }
promotable-not-notified = el aviso de que { $node } está promovido { $how }
promotable-stray = está promovido, y su grupo no está en marcha aquí
promotable-failed = { $label }, que espera aquí su promoción: { $why }
promotable-not-stopped = puede seguir en marcha aquí sin Latido: { $why }
