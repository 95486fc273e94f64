### La red propia de la máquina, la preparación y las comprobaciones desde fuera.

address-suspended = espera a que { $name } tenga { $carrier ->
        [true] otra vez la dirección propia de la máquina
       *[other] portadora
    }
network-part-lost = { $interface } ha perdido su { $address ->
        [true] dirección { $family } propia
       *[other] ruta { $family } por defecto
    }
network-lost = { $what }, así que los clientes al otro lado del router pueden quedar sin respuesta de este nodo:
    revise el DHCP y el gestor de red; si es intencionado, ejecute allí `latido resource clear network:own`,
    primero en los propietarios
network-accepted = este nodo ya no espera las direcciones y rutas que ahora le faltan
network-back = las direcciones y rutas propias de la máquina vuelven a estar completas
standby-prerequisite-down = { $unit } esperaría a { $needed }, que no ha arrancado: consulte
    `systemctl status { $needed }`
standby-prerequisite-stopped = { $unit } esperaría a { $needed }, que se detuvo: ejecute
    `systemctl start { $needed }`
service-wait-ended = { $unit } deja de esperar a { $target }; `systemctl list-jobs` muestra qué retrasa ese
    objetivo
warning-not-ready = { $node } no está preparado y solo recibe { $group } si falla su dueño: consulte allí
    `latido status`
warning-guessed-card = este nodo nunca ha estado en la subred de { $address }, así que esa dirección va en
    { $card }, donde quizá los clientes no la alcancen. Conecte la LAN o indique su `interface`
warning-replacement = { $node } es una máquina nueva: { $group } solo vuelve a ella con `latido failback`
health-outside = no responde desde la red{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-notify = ha fallado un programa de notificación{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-address-conflict = otra máquina usa también su dirección, y algunos clientes llegan a ella. `latido status` en un
    nodo de reserva muestra las direcciones MAC
outage-address-conflict = otra máquina usaba también su dirección
outage-outside = no respondía desde la red
outage-notify = falló un programa de notificación
outside-fails = { $group } pasa sus comprobaciones en su dueño, pero { $question } ya no pasa desde { $node }
    ({ $answer }). Revise el cortafuegos del dueño (`latido doctor`) y su puerto del conmutador, o ejecute allí
    `latido switchover`. Si { $node } está excluido a propósito, añada `outside = false` a la comprobación
outside-no-answer = { $group } pasa sus comprobaciones en su dueño, pero { $question } no ha pasado desde
    { $node } tras arrancar allí ({ $answer }). Revise el cortafuegos del dueño (`latido doctor`) y su puerto
    del conmutador
outside-conflict = Algunos clientes no llegan a { $group }: { $holders }.
    Dé otra dirección a la otra máquina, y deje esta fuera del rango del servidor DHCP
outside-two-holders = tanto { $first } como { $second } usan { $address }
outside-unconfirmed = { $group } no se puede confirmar desde fuera: { $question } nunca ha pasado desde
    { $node } ({ $answer }). Ejecute `latido doctor` en el dueño. Si solo pueden conectarse otras máquinas,
    añada `outside = false` a la comprobación
outside-unconfirmed-by = { $group } no se puede confirmar desde fuera: consulte `latido status` en { $node }
outside-differs = { $group } ha respondido desde fuera en otro nodo, pero { $peer } no lo alcanza en { $node }.
    Vea `latido status` en { $peer } y compare los cortafuegos de los nodos. Si { $peer } está excluido a
    propósito, añada `outside = false` a la comprobación
outside-port-closed = El cortafuegos de { $node } descarta { $port }, así que ningún cliente llega a { $group }.
    Ábralo: { $fix }
problem-notify-failed = Ha fallado un programa de notificación de { $group }: { $why }. Repítalo a mano y
    ejecute `latido resource clear { $group }`, o mueva el grupo con `latido switchover`
problem-config-invalid = { $file } no es válido o no existe, así que Latido no arrancaría tras un reinicio.
    Ejecute `latido check` y corrija el archivo
problem-runtime-removed = { $path } se eliminó con el demonio en marcha. Se ha vuelto a crear, pero la
    sincronización de archivos y la recuperación tras un fallo necesitan los demás archivos de su directorio:
    ejecute `latido stop` y reinicie el servicio
problem-runtime-full = El sistema de archivos de { $directory } está lleno, así que Latido no podría recargarse
    ni reiniciarse. Libere espacio allí
