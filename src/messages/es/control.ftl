### Órdenes rechazadas.

refusal-no-groups = no hay ningún grupo configurado
refusal-groups = los grupos son: { $groups }
refusal-unknown-group = no hay ningún grupo { $unknown }
refusal-starting = este nodo acaba de arrancar y todavía no ha oído a los demás
refusal-starting-fix = espere a que esté listo (como tarde después de `initial dead`) y pruebe otra vez
refusal-stopping = este nodo está terminando
refusal-stopping-fix = arránquelo de nuevo, o pregunte al otro nodo
refusal-no-taker = ningún otro nodo puede tomar { $group }
refusal-no-taker-fix = vea `latido status`: otro nodo tiene que estar vivo (sin retraso), no en reserva, y
    poder ejecutarlo; con DRBD, además, sus condiciones tienen que estar bien
refusal-not-able = este nodo no puede ejecutar { $name }
refusal-not-able-fix = vea `latido status`: tras un arranque fallido, arréglelo y `latido failback --group
    { $name }`; sin portadora, mire el cable; si no está en `prefer`, añádalo
refusal-preferred-away = ningún nodo que { $group } prefiera está vivo, dispuesto y capaz
refusal-preferred-away-fix = vea `latido status`; termine allí su reserva con `latido failback`
refusal-stopped-by-hand = { $name } se paró a mano, a propósito
refusal-stopped-by-hand-fix = arránquelo de nuevo, en cualquier nodo: `latido start --group { $name }`
refusal-older-version = { $name } tiene una versión anterior, que volvería a arrancar el grupo
refusal-older-version-fix = arranque Latido de nuevo en { $name } con la versión de aquí y pruebe otra vez
refusal-configurations-differ = las configuraciones de los nodos difieren
refusal-configurations-differ-fix = copie el mismo archivo a todos los nodos y ejecute allí `latido reload`
refusal-no-key = el demonio en marcha no tiene la clave { $key }
refusal-no-key-fix = añádala al archivo de claves (`latido key add`) y después `latido reload`
refusal-not-a-peer = { $node } es este nodo, o no tiene grupos
refusal-not-a-peer-fix = nombre otro nodo del clúster
refusal-fencing = ya se está cortando la corriente del nodo { $node }
refusal-see-status = vea `latido status`
refusal-node-alive = el nodo { $node } se acaba de oír: no está muerto
refusal-node-alive-fix = apáguelo primero, o use allí `latido standby`
refusal-majority-fix = espere: su concesión termina sola y la mayoría se hace cargo
refusal-blocked = { $name } está bloqueado: un recurso no se pudo parar en su dueño
refusal-blocked-fix = párelo allí a mano y después, allí, `latido failback --group { $name }`
refusal-majority = con la regla majority no se puede confirmar a mano que un nodo está muerto
refusal-too-many-fix = termine algunos y pruebe otra vez
refusal-engine-silent = el motor no responde desde hace { $seconds } s
refusal-engine-silent-fix = está colgado o la máquina está sobrecargada: vea su registro, y otra vez `latido
    status`
refusal-restricted-fix = pregunte por una conexión propia
refusal-restricted = esta conexión no puede dar esa orden
refusal-engine-busy = el motor está ocupado
refusal-engine-busy-fix = pruebe otra vez en un momento
refusal-too-many = demasiados clientes
reload-stopped = detenido: { $stopped }
