# Tracked checks.
answer-process-running = en ejecución
answer-process-missing = no se está ejecutando
answer-processes-hidden = los procesos de otros usuarios están ocultos (hidepid): use una comprobación `exec` con
    `user = "root"`
answer-interface-up = activa
answer-interface-down = { $up ->
        [true] sin portadora
       *[false] inactiva
    }
answer-interface-missing = la interfaz no existe
answer-file-missing = el archivo no existe
answer-file-unreadable = no se puede leer: { $error }; dé permiso de lectura a todos los usuarios
answer-file-contains = contiene "{ $text }"
stop-reason-tracking = aquí falla una comprobación de seguimiento
health-tracking = falla una comprobación de seguimiento{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
outage-tracking = falló una comprobación de seguimiento
answer-inverted = { $answer } (invertida)
tracking-inherited = se superó antes de la recarga y aún no se ha vuelto a superar
tracking-no-result = aún sin resultado
tracking-changed = { $bad ->
        [true] falla
       *[false] vuelve a pasar
    } ({ $why })
problem-tracking = { $name } falla en { $node } ({ $why }): { $required ->
        [true] { $groups } no puede ejecutarse allí hasta que pase
       *[false] { $groups } solo se ejecuta allí si ningún otro nodo pasa sus comprobaciones
    }. Repare el servicio y pruebe con `latido check --now`.
problem-check-warning = La comprobación { $command } sigue terminando con el código 1, que cuenta como
    advertencia y se da por bueno. Si significa un fallo, añada `strict = true` a la comprobación.
status-tracked = { $name } { $state ->
        [good] pasa
        [bad] falla
       *[other] aún no tiene resultado
    }
status-tracking = en este nodo: { $checks }
event-group-role = grupo { $group }: el estado para los programas notify es { $role }
problem-tracking-elsewhere = { $group } no tiene un nodo de reserva sano: { $why }. Ese nodo solo se
    hace cargo como último recurso: consulte `latido status` en { $nodes }.
