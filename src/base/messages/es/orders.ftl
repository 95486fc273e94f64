### Órdenes y peticiones fallidas: src/base/api/orders y src/base/api/client.rs.

order-group-state = { $name } está { $state ->
        [running] en marcha
        [stopped] detenido
        [starting] arrancando
        [stopping] deteniéndose
        [blocked] bloqueado
        [unknown] en un estado desconocido
       *[other] en el estado { $state }
    } (propietario: { $owner ->
        [none] ninguno
       *[other] { $owner }
    })
order-last-failure = {" "}({ $name }: { $why })
order-unconfigured = { $name } ya no está configurado
order-blocked = { $name } está bloqueado en { $node }: un recurso no se pudo detener. Deténgalo a mano en ese
    nodo, y ejecute `latido failback --group { $name }`
order-copying = se están copiando los archivos de { $name }
order-stays = { $name } sigue en { $node }{ $why }
order-cannot-start = { $name } no puede arrancar: { $why }
order-then-failback = y después ejecute `latido failback --group { $name }`
order-not-copied = { $name } sigue en { $owner }: sus últimos archivos no se pudieron copiar al otro nodo. Ejecute
    `latido sync status` en ambos nodos para ver la causa, y `latido sync pending` para listarlos.
    Añada --force para moverlo de todos modos; se guardan entonces en { $owner } como copias de
    conflicto
order-stopped-meanwhile = { $name } se detuvo a mano mientras tanto
order-runs-twice = { $name } se ejecuta ahora en { $node }, pero un recurso no se pudo detener aquí y puede estar
    en marcha dos veces. Deténgalo a mano (vea el registro del demonio), { $fix }
order-start-failed = { $name } no pudo arrancar aquí{ $why }. Corríjalo, vea el registro del demonio, { $fix }
order-runs-nowhere = { $name } no se ejecuta en ningún nodo: el otro nodo lo liberó, y luego no pudo arrancar aquí.
    Corrija el recurso que indican ambos registros, { $fix }
order-came-back = { $name } volvió a { $node }{ $why }; vea el registro de ese nodo
order-unserved = { $name } se ejecuta en { $node }, pero no da servicio: { $why }
order-unconfirmed = { $name } se ejecuta en { $node } y allí pasa sus comprobaciones, pero no responde a
    { $peers }: revise el cortafuegos de { $node } con `latido doctor`
order-timed-out = tiempo de espera agotado tras { $seconds } s
order-continues = { $timed_out }: { $state }; eso sigue en curso, vea `latido status`
order-cancelled = La orden se canceló
order-standby-cancelled = La orden se canceló: este nodo no está en reserva
order-failed = { $order } falló: { $why }
client-not-running = no hay ningún demonio en marcha en { $path }; vea `systemctl status latido`, arránquelo a mano
    (`latido run`), o indique su --runtime-dir
client-not-permitted = { $path }: permiso denegado; ejecútelo como root (sudo)
client-lost = { $path }: el demonio no responde: { $error }; vea su registro
client-refused = rechazado
client-see-log = vea el registro del demonio
