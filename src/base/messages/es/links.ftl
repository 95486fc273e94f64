### Los enlaces de este nodo: por qué uno no se puede abrir o no lleva nada.

link-retrying = se reintentará
link-no-interface = la interfaz { $interface } no existe
link-no-interface-fix = compruebe su nombre con `ip link`; se reintentará
link-not-ethernet = { $interface } no es una interfaz Ethernet
link-not-ethernet-fix = indique una interfaz que tenga `link/ether` en `ip link`; para otras use udp
link-mtu = la MTU de { $interface } es de { $mtu } bytes, pero una trama puede necesitar { $needed }
link-mtu-fix = `ip link set { $interface } mtu 1500`, en los dos extremos del cable
link-enslaved = { $interface } es un puerto de { $master }, que recibe su tráfico
link-enslaved-fix = configure `ethernet = "{ $master }"`
link-raw-denied = no se permite Ethernet sin IP en { $interface } ({ $error })
link-raw-denied-fix = ejecute latido como root, o conceda CAP_NET_RAW
link-no-packet-sockets = este kernel no tiene sockets de paquetes ({ $error })
link-no-packet-sockets-fix = `modprobe af_packet`, o use otro tipo de enlace
link-raw-error = Ethernet sin IP en { $interface }: { $error }
link-raw-error-fix = compruebe `ip link show { $interface }`; se reintentará
link-path-not-utf8 = la ruta { $device } no es UTF-8
link-path-not-utf8-fix = indique el dispositivo por otra ruta, como un enlace de /dev/serial/by-id
link-baud-inexact = { $device } no admite { $baud } baudios; lo más cercano es { $real }
link-baud-inexact-fix = elija una velocidad que admitan los dos extremos, como 115200
link-settings-restored = otro programa ha cambiado los ajustes de { $device }; se han restablecido.
    Si se repite, búsquelo con `fuser -v { $device }`
link-port-shared = { $name } (proceso { $pid }) también tiene abierto { $device }: detenga ese programa
link-limits-fix = aumente el límite de archivos abiertos (`ulimit -n`) o de hilos (`ulimit -u`)
link-not-serial = { $device } no es un dispositivo serie
link-not-serial-fix = indique un dispositivo como /dev/ttyUSB0, /dev/ttyS0 o /dev/serial0
link-no-device = { $device } no existe
link-no-device-fix = enchufe el adaptador, o busque su nombre en /dev/serial/by-id; se reintentará
link-path-fix = compruebe la ruta y sus permisos
link-device-busy = { $device } lo está usando otro programa
link-device-busy-fix = búsquelo con `fuser -v { $device }`; con frecuencia es una consola de sesión (getty)
link-device-denied = { $device } no se puede abrir ({ $error })
link-device-denied-fix = ejecute latido como root, o como miembro del grupo del dispositivo (casi siempre
    `dialout`)
link-baud-refused = { $device } no admite { $baud } baudios ({ $error })
link-baud-refused-fix = elija una velocidad que admitan los dos extremos: 115200 siempre funciona, y casi
    todos los adaptadores USB admiten 921600; una UART funciona a su reloj base dividido entre 16 y un número
    entero
link-device-error = { $device } no se puede configurar: { $error }
link-device-error-fix = compruebe el adaptador (`dmesg`), y que admita esta velocidad; se reintentará
link-peer-unknown = no se conoce ninguna dirección de { $names }
link-peer-unknown-fix = escriba la dirección del otro nodo en lugar de su nombre, o ponga el nombre en
    /etc/hosts
link-no-socket = sin socket { $family }: { $error }
link-no-socket-fix = active { $family } en el kernel, o use otro tipo de enlace
link-port-denied = no se permite el puerto UDP { $port } en { $interface } ({ $error })
link-port-denied-fix = ejecute latido como root, o conceda CAP_NET_BIND_SERVICE y CAP_NET_RAW
link-port-busy = el puerto UDP { $port } de { $interface } lo usa otro programa
link-port-busy-fix = búsquelo con `ss -ulnp sport = :{ $port }`, deténgalo o elija otro puerto
link-unsupported = { $interface } no admite ahora este tipo de enlace ({ $error })
link-unsupported-fix = compruebe `ip addr show { $interface }`: tiene que existir, tener multicast para un
    enlace multicast, e IPv6 (sysctl disable_ipv6) para un enlace IPv6
link-multicast-limit = demasiados grupos multicast en esta máquina
link-multicast-limit-fix = aumente sysctl net.ipv4.igmp_max_memberships
link-udp-error = UDP en { $interface }: { $error }
link-udp-error-fix = compruebe `ip addr show { $interface }`; se reintentará
link-interface-missing = no hay ninguna interfaz { $name }; consulte su nombre con `ip link`
link-interface-enslaved = { $name } es un puerto de { $master } ({ $kind }), que recibe su tráfico; escriba
    { $master } en su lugar
link-interface-raised = { $name } ha aparecido inactiva; se ha activado para su enlace
link-cable-no-address = el cable directo de { $name } solo lleva latidos, porque no puede recibir una
    dirección: { $why }
link-cable-no-ipv6 = tiene IPv6 desactivado. Ponga a 0 el sysctl net/ipv6/conf/{ $name }/disable_ipv6, o dé
    direcciones IPv4 a los dos extremos y use `udp` en el enlace
link-interface-off = { $name } está inactiva; ejecute `ip link set { $name } up`
link-interface-no-carrier = { $name } no tiene portadora
link-interface-no-address = { $name } no tiene dirección { $kind }, y los demás envían a una; consulte
    `ip address`
link-other-end-gone = { $why }: el otro extremo está apagado o el cable está desconectado
link-down-unexplained = sin portadora, o falta el dispositivo
link-down-here = el enlace { $link } no funciona aquí: { $why }. Revise su cable y su nombre.
link-lossy = el enlace { $link } sigue perdiendo muchos de los latidos de { $nodes } a { $node }, así que los clientes
    de esa red también pueden perder paquetes. Revise los cables, los puertos del switch o la Wi-Fi. `latido standby`
    saca los grupos de un nodo
link-not-direct = el enlace { $link } no es un cable directo: por él responden { $nodes }, así que hay un
    switch. Quite `direct = true`: su portadora no indica el estado de otro nodo.
link-all-down = { $cut_off ->
        [true] { $node } está aislado: ningún
       *[false] ningún
    } enlace de este nodo funciona, así que no puede contactar con { $others ->
        [0] ningún otro nodo
       *[other] { $others }
    }: { $links }. Corrija eso primero: hasta entonces no se sabe nada de { $others ->
        [0] otros nodos
       *[other] { $others }
    }. (Un cable directo a una máquina apagada tampoco tiene portadora.)
link-cut-off = { $node } está aislado: no tiene contacto con otros nodos, y el fallo es local{ $signs ->
        [none] {""}
       *[other] {" "}({ $signs })
    }. Revise el cable de red y el switch de este nodo, y su cortafuegos. Hasta entonces no se sabe nada de
    los demás nodos ni de lo que ejecutan.
modem-no-lines = { $link }: no se ha visto ninguna línea de módem: el otro nodo está apagado, o no están
    conectadas
modem-lines = { $link }: líneas de módem vistas: { $wired }{ $down ->
        [none] {""}
       *[other] ; ahora caídas: { $down }
    }{ $ignored ->
        [none] {""}
       *[other] ; ignoradas, caen demasiado a menudo: { $ignored }
    }
link-no-quorum = { $node } está aislado: no tiene contacto con otros nodos, no tiene quórum y no ejecuta nada.
    O los demás nodos están apagados y nada da servicio, o ha fallado la red de este nodo. Revise su
    alimentación, y el cable de red, el switch y el cortafuegos de este nodo.
