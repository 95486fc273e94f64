### Direcciones, rutas y direcciones de origen como recursos.

address-left-out = se omite: { $why }; se añade en cuanto sea posible
address-gate-late = la compuerta no ha cubierto a tiempo la nueva interfaz { $name }: busque sus errores en el
    registro
address-not-announced = no se ha anunciado: { $error }
address-second-copy = se ha quitado un duplicado: { $other }
resource-probe-failed = no funciona
resource-probe-unknown = no se sabe si está en marcha: { $why }
address-left-alone = no se interviene: { $why }
address-no-promotion = no se puede activar promote_secondaries ({ $error }): al quitar { $address }, el kernel
    puede quitar también la dirección propia de la máquina. Actívelo manualmente: `echo 1
    >/proc/sys/net/ipv4/conf/{ $name }/promote_secondaries`
address-own = { $address } es la dirección propia de esta máquina, no una dirección flotante
address-own-dynamic = la asignó DHCP o un router. Dé al grupo una dirección libre fuera del rango de DHCP
address-own-static = dé al grupo una dirección libre, o quite esta de la configuración de red de la máquina.
    Si se puso manualmente, o la dejó Heartbeat o keepalived: detenga ese programa y después ejecute `ip
    address del { $address }/{ $prefix } dev { $name }`
address-interface-off = la interfaz { $name } está inactiva; actívela (ip link set { $name } up), y asegúrese
    de que se active al arrancar la máquina
address-no-interface = no existe la interfaz { $name } en esta máquina
address-no-route = no se indica ninguna interfaz para { $ip }, y ninguna ruta lleva a ella; indique la
    interfaz, o dé a una interfaz de esta máquina una dirección de esa red
address-interface-vanished = la interfaz con índice { $index } acaba de desaparecer
address-no-packet-socket = las direcciones no se anunciarán, y los vecinos pueden conservar durante minutos la
    dirección MAC del otro nodo: no hay socket de paquetes: { $error }
address-not-renewed = no se ha renovado: { $why }
address-its-interface-off = su interfaz { $name } está inactiva
address-its-interface-gone = su interfaz { $name } ha desaparecido; volverá con ella
address-gate-pending = la compuerta aún no cubre la nueva { $name }
address-withdrawn = se ha quitado de { $name }: el motor no ha confirmado el grupo a tiempo
address-not-withdrawn = { $error }; caduca en un segundo
address-not-announced-on = no se ha anunciado en { $name }: { $error }
address-vouched-again = se restaura: el motor vuelve a confirmar el grupo
address-interface-back = se restaura: su interfaz { $name }{ $virtual_mac ->
        [true] {" "}o su MAC virtual
       *[other] {""}
    } había desaparecido y ha vuelto
address-mac-switched-on = su MAC virtual en { $name } estaba inactiva; se ha vuelto a activar
address-taken = fue quitada de { $name }{ $times ->
        [one] {""}
       *[other] {" "}{ $times } veces desde el último aviso
    }, { $by }; se restaura
address-by-kernel = por el kernel (se apagó la interfaz, se quitó la primera dirección de la red o no se
    renovó a tiempo), o por un proceso desconocido
address-by-process = por { $name } (proceso { $port })
address-by-unknown = por otro programa (¿un gestor de red?)
address-by-ended = por otro programa (el proceso { $port }, que ha terminado)
address-claim-virtual = esa es su MAC virtual, así que el otro nodo también la tiene y ambos dan servicio
address-claim-heard = el otro nodo responde, así que no tiene también el grupo, o lo está liberando ahora: es
    una máquina ajena al clúster, o una a la que no se le quitó la dirección; búsquela
address-claim-unsure = o una máquina ajena tiene la misma dirección, o el otro nodo también tiene el grupo
    porque todos los enlaces de latidos entre los nodos están cortados: la regla assume-dead no puede
    distinguirlo; busque la máquina con esa dirección MAC
address-claim-stranger = según la regla del quórum ningún otro nodo tiene ahora el grupo, así que la dirección
    es de este: es una máquina ajena, o una a la que no se le quitó la dirección; búsquela
address-conflict = conflicto: { $mac } en { $name } indica que tiene { $address }{ $more ->
        [0] {""}
       *[other] {" "}(y { $more } veces o más desde el último aviso)
    }: { $means }; se ha vuelto a anunciar
address-neighbour-unsure = no se sabe si { $neighbour } ha aprendido dónde está ahora { $address }: responde a
    ARP, pero no volvió ningún ping de { $address }. Si nunca responde a pings, desactive esta comprobación
    con `announce_check = false`; si no, sus paquetes siguen yendo al otro nodo: revise su tabla ARP
address-neighbour-silent = { $neighbour } no responde a { $address }, ni a ARP ni a ping. Si está apagado, no
    hay que hacer nada; si no, puede que siga enviando al otro nodo: revise la red entre ambos y su tabla ARP
route-exists = { $text }: hay otra ruta al mismo destino con la misma métrica ({ $metric }){ $other ->
        [none] {""}
       *[other] : { $other }
    }. Dé a esta una `metric` propia; prevalece la más baja
route-refused = { $text }: { $error }{ $fix ->
        [none] {""}
       *[other] ; { $fix }
    }
route-mixed = una ruta no puede mezclar direcciones IPv4 e IPv6
route-fix-via = la puerta de enlace de `via` debe estar en una red local: dé a la interfaz una dirección de
    esa red
route-fix-interface = active la interfaz: `ip link set INTERFACE up`
route-fix-source = la dirección tras `src` debe ser de esta máquina, y arrancarse antes
source-no-route = esta máquina no tiene ruta por defecto de { $family } que pueda salir de { $address }:
    consulte `ip route`; puede serlo una `route` del mismo grupo, antes de esto
source-not-local = { $address } no es una dirección de esta máquina: configure `{ $entry }` antes, en el mismo
    grupo ({ $error })
source-lost = la ruta por defecto ya no sale de { $address }: la dirección ha desaparecido, u otro programa,
    como un cliente DHCP, ha sustituido la ruta
source-no-metric = la ruta por defecto de IPv6 tiene la métrica 1, así que ninguna ruta desde { $address }
    puede tener prioridad: aumente esa métrica
