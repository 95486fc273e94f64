### Conexiones a Internet.

uplink-no-interface = no hay ninguna interfaz { $name }
uplink-interface-off = { $name } está inactiva
uplink-no-carrier = { $name } no tiene portadora: revise su cable
uplink-no-address = { $name } no tiene dirección IPv4
uplink-gateway-elsewhere = { $name } no tiene dirección en la red del router { $gateway }: corrija
    `gateway` o `interface`
uplink-no-gateway = { $name } no tiene una ruta por defecto propia que indique su router: configure `gateway`
uplink-targets-near = todos sus `targets` están de este lado del router: indique otros
uplink-targets-silent = sus `targets` no responden, y puede que su router responda por los servidores de
    nombres
uplink-no-name-server = ningún servidor de nombres responde ({ $why })
uplink-no-target = no hay ningún destino configurado
uplink-silent = sin respuesta
uplink-line-dead = su router responde, pero nada más allá
uplink-router-silent = su router { $router } no responde
uplink-untested = todavía sin probar
uplink-rp-filter = una VPN, u otra conexión en la misma red, lleva a otra parte, y un rp_filter estricto
    descarta las respuestas: `sysctl -w net/ipv4/conf/{ $interface }/rp_filter=2`
uplink-no-thread = no se puede iniciar un hilo: { $error }
uplink-answers = { $who } responde
uplink-cannot-switch = no se puede cambiar de conexión a Internet: { $why }; mientras tanto queda como
    está
uplink-untestable = la conexión a Internet { $name } no se puede probar: { $why }
uplink-down = la conexión a Internet { $name } no funciona: { $why }
uplink-none = ninguna conexión a Internet funciona: { $why }
uplink-restored = se vuelve a usar la conexión { $name }
uplink-selected = ahora se usa la conexión { $name }: se ha elegido manualmente
uplink-back = de vuelta a { $name }
uplink-switched = ahora se usa la conexión { $name }: { $why }
uplink-recovering = { $name } vuelve a funcionar: se usará dentro de { $time } si sigue así
uplink-used = se usa { $name } desde hace { $time }
uplink-used-by-hand = se usa { $name } desde hace { $time }, elegida manualmente (`latido uplink auto` lo
    anula)
uplink-used-instead = se usa { $name } desde hace { $time }; se ha elegido { $wanted } manualmente
    (`latido uplink auto` lo anula)
uplink-undecided = todavía no se sabe: deciden las rutas propias de esta máquina
uplink-not-best = no es la preferida: { $why }
uplink-vpn-first = la ruta por defecto por { $name } se considera de una VPN y tiene prioridad; si { $name } es
    una línea, añada un [[uplink]] para ella
uplink-route-overridden = la ruta por defecto de esta máquina por { $name } solo se usa mientras ninguna conexión
    funciona: ningún [[uplink]] nombra { $name }
uplink-ipv6-by = IPv6 sale por { $name }: { $used } no tiene router IPv6
uplink-ipv6-refused = las conexiones IPv6 se rechazan para que los programas usen IPv4: { $used } no tiene router
    IPv6
uplink-ipv6-shared = IPv6 no se conmuta para { $name }, que comparte { $interface } con otra conexión:
    configure `gateway6`
uplink-no-reply-marks = las respuestas de las conexiones reenviadas pueden salir por la conexión equivocada:
    { $why }; el kernel necesita nftables y conntrack, o configure `policy = false`
