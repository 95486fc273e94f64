### Servicios vigilados: src/companions/mon.

monitor-zone-serial = la zona { $zone } tiene el número de serie { $own }; se esperaba { $newest }
monitor-no-authority = no es autoritativo para { $zone }
monitor-other-address = { $name } no se resuelve a { $address }
monitor-no-record = no tiene tal registro de { $name }
monitor-processes-syntax = escríbalo como NOMBRE:MÍNIMO-MÁXIMO
monitor-processes = { $count ->
        [one] 1 proceso tiene este nombre
       *[other] { $count } procesos tienen este nombre
    }
monitor-not-mounted = ahí no hay ningún disco montado
monitor-space-syntax = escríbalo como /var:10% o /var:2G
monitor-little-space = solo quedan { $count } MiB libres
monitor-few-inodes = solo quedan { $count } inodos libres
monitor-no-host = este monitor no consulta ninguna máquina
monitor-bad-pattern = `{ $pattern }` no es una expresión regular
monitor-no-prompt = conexión cerrada sin mostrar el indicador { $prompt }
monitor-no-serial = la zona { $zone } tiene el número de serie 0
monitor-wrong-reply = responde a { $command } con "{ $said }"
monitor-imap-login = rechaza el acceso anónimo que intenta el imap.monitor de mon ({ $said }); para pedir solo su saludo, use una comprobación `imap`, o `telnet.monitor -p 143 -l /OK/`
monitor-no-proc-line = su agente no muestra ninguna línea `proc` a esta comunidad
monitor-too-slow = { $program } superó el tiempo límite de { $time } y se terminó a la fuerza
monitor-killed = { $program } terminó por la señal { $signal }
monitor-gone = su programa ha desaparecido: `latido reload`
monitor-trap-timeout = no ha llegado ningún trap a tiempo
monitor-trap-timeout-detail = ningún trap en { $seconds } s, a fecha de { $at }
watch-not-configured = ya no está en la configuración
watch-no-thread = no se puede iniciar un hilo para ello
watch-no-sendmail = esta máquina no tiene sendmail
watch-cannot-append = { $user ->
        [none] este usuario
       *[other] { $user }
    } no puede añadir a { $file }: { $error }; permítalo, o indique `alert_user` en [monitor]
watch-restart-what = indique un recurso a continuación
watch-not-asked = no se comprueba { $name }: { $why }
watch-alert-failed = la alerta { $program } de { $name } terminó con el código de salida { $code }
watch-alert-not-sent = no se envió la alerta { $program } de { $name }: { $why }
watch-alerts-overflow = las alertas llegan más rápido de lo que se pueden enviar, y algunas se omiten: revise
    cuáles se cuelgan y use `alertevery`
watch-traps-overflow = los traps llegan más rápido de lo que los recibe el nodo que vigila: algunos se pierden
watch-stopped = no se vigila nada: se ha dado la orden `stop`; `latido monitor enable --all`
watch-peer-unreached = { $node } no recibe el estado de la vigilancia, y puede enviar las mismas alertas:
    { $why }; necesita el mismo [monitor], y el puerto TCP { $port } abierto
watch-peer-no-address = ningún enlace da su dirección: indíquela en `nodes` de [monitor]
watch-peer-refuses = no conoce este nodo, o tiene otra clave
watch-cannot-listen = la vigilancia no puede escuchar en { $place }: { $error }; ¿sigue funcionando mon?
watch-port = el puerto { $protocol } { $port }
watch-host-port = { $host }, puerto { $protocol } { $port }
watch-not-saved = no se puede guardar el estado de los servicios vigilados: { $file }: { $error }
watch-files-partly = no todo se vigila tal como está configurado: { $why }; después ejecute `latido reload`
watch-files-refused = lo que se vigila queda como estaba: { $why }; después ejecute `latido reload`
watch-condition-not-set = la vigilancia no puede fijar la condición { $name }: { $error }
watch-no-answer = la vigilancia no responde: { $error }; consulte `latido status`
watch-services-fail = fallan servicios vigilados: { $names }; consulte `latido monitor list`
watch-certificate-expires = el certificado del servicio { $name } caduca el { $date }: renuévelo
watch-certificate-expired = el certificado del servicio { $name } caducó el { $date }: renuévelo
watch-fails = el servicio { $name } falla: { $why }
watch-no-reason = no se ha indicado el motivo
watch-reason = { $summary } ({ $detail })
watch-up = el servicio { $name } se ha recuperado
watch-started = se vigila el servicio { $name }
watch-acknowledged = se ha confirmado el fallo del servicio { $name }: { $said }
watch-disabled = el servicio { $name } está desactivado: { $said }
watch-test = esto es una prueba de las alertas del servicio { $name }
watch-status-heading = VIGILADOS
watch-status-services = { $services ->
        [one] 1 servicio
       *[other] { $services } servicios
    }
watch-status-well = ninguno falla
watch-status-failing = { $failing } con fallos
watch-status-attended = { $failing } con fallos; confirmados o desactivados: { $attended }
