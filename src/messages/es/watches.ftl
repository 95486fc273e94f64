### Servicios vigilados: src/mon.

monitor-zone-serial = su { $zone } tiene el número de serie { $own }, no { $newest }
monitor-no-authority = no es autoritativo para { $zone }
monitor-other-address = no dice que { $name } sea { $address }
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
monitor-no-prompt = ha colgado sin mostrar el indicador { $prompt }
monitor-no-echo = lo que vuelve no es el eco
monitor-no-proc-line = su agente no muestra ninguna línea `proc` a esta comunidad
