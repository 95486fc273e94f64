### Órdenes rechazadas.

refusal-no-groups = no hay ningún grupo configurado
refusal-groups = los grupos son: { $groups }
refusal-unknown-group = no hay ningún grupo { $unknown }
refusal-starting = este nodo acaba de arrancar y todavía no ha recibido latidos de los demás
refusal-starting-fix = espere a que esté listo (como tarde después de `initial dead`) y vuelva a intentarlo
refusal-stopping = este nodo se está deteniendo
refusal-stopping-fix = arránquelo de nuevo, o use el otro nodo
refusal-no-taker = ningún otro nodo puede asumir { $group }
refusal-not-able = este nodo no puede ejecutar { $name }
refusal-preferred-away = ningún nodo preferido de { $group } está disponible
refusal-failback-others = { $advice }. `latido failback GRUPO` mueve solo otro grupo, y también saca a este
    nodo de la reserva
refusal-stopped-by-hand = { $name } se detuvo manualmente
refusal-stopped-by-hand-fix = arránquelo de nuevo, en cualquier nodo: `latido start --group { $name }`
refusal-configurations-differ = las configuraciones de los nodos difieren
refusal-configurations-differ-fix = copie el mismo archivo a todos los nodos y ejecute allí `latido reload`
refusal-no-key = el demonio en marcha no tiene la clave { $key }
refusal-no-key-fix = añádala al archivo de claves (`latido key add`) y después ejecute `latido reload`
refusal-not-a-peer = { $node } es este nodo, o no tiene grupos
refusal-not-a-peer-fix = indique otro nodo del clúster
refusal-fencing = ya se está aplicando fencing al nodo { $node }
refusal-see-status = consulte `latido status`
refusal-node-alive = el nodo { $node } no está caído: acaba de enviar un latido
refusal-node-alive-fix = apáguelo primero, o use allí `latido standby`
refusal-majority-fix = sus grupos arrancan en otro nodo cuando vence su concesión, si funciona más de la
    mitad de los votantes: `latido status` indica cuál falta
refusal-blocked = { $name } está bloqueado: no se pudo detener un recurso en su propietario
refusal-blocked-fix = deténgalo allí manualmente y después ejecute allí `latido failback --group { $name }`
refusal-majority = con la regla majority, confirmar que un nodo está caído no libera ninguno de sus votos
refusal-too-many-fix = cierre algunos y vuelva a intentarlo
refusal-engine-silent = el motor no responde desde hace { $seconds } s
refusal-engine-silent-fix = está colgado o la máquina está sobrecargada: consulte su registro y repita
    `latido status`
refusal-restricted-fix = use una conexión aparte
refusal-restricted = orden no permitida en esta conexión
refusal-engine-busy = el motor está ocupado
refusal-engine-busy-fix = vuelva a intentarlo en un momento
refusal-too-many = demasiados clientes
reload-longer-lease = { $groups } puede reiniciarse una vez: los nuevos recursos necesitan una
    concesión más larga{ $stopped ->
        [none] {""}
       *[other] ; detenido: { $stopped }
    }
reload-stopped = detenido: { $stopped }
