### Por qué un nodo está en silencio, las referencias y los relevos retenidos.

silence-why = por qué está en silencio { $voter }: { $why }
silence-key = llegan tramas con su nombre por { $link }, pero nuestra clave no las abre: ¿es igual el
    archivo de claves en los dos? (`latido key list`)
silence-answers = su máquina todavía responde ({ $icmp ->
        [true] ICMP
       *[false] ARP
    } de { $addresses }), pero { $why }
silence-daemon = su demonio está colgado o parado: mire allí `latido status` y el registro
silence-firewall = un cortafuegos, allí o aquí, descarta el puerto UDP { $ports } (`ufw allow
    { $port }/udp`, `firewall-cmd --add-port={ $port }/udp` o `nft insert rule inet filter input udp dport
    { $port } accept`)
silence-without-udp = no llega ningún latido: { $daemon }
silence-only-udp = no llega ningún latido. Casi siempre { $firewall }; o { $daemon }
silence-all-media = no llega ningún latido por ningún enlace: { $daemon }; o { $firewall }
silence-no-references = tampoco responde ninguna de nuestras propias referencias (0 de { $count })
silence-no-carrier-here = aquí no hay portadora en { $links }
silence-own-fault = el fallo está en este lado: mire los cables y el conmutador de este nodo
silence-noise = llegan bytes por { $links }, pero ninguna trama: allí hay otra velocidad, una consola de
    sesión o del núcleo, o el cable es malo; `latido link test` muestra cuál
silence-carrier = sin portadora en { $links }{ $lines ->
        [none] {""}
       *[other] , han caído las líneas de módem de { $lines }
    }, y no llega nada por ningún otro camino: no tiene corriente, o sus cables están sueltos
silence-lines = han caído las líneas de módem de { $lines }, y no llega nada por ningún otro camino: no
    tiene corriente, o sus cables están sueltos
silence-no-address = no llega nada por ningún camino, y su dirección no se conoce: ¿está encendido, funciona
    latido allí{ $port ->
        [none] {""}
       *[other] , descarta un cortafuegos el puerto UDP { $port }
    }, están conectados los cables?
silence-total = no llega absolutamente nada por ningún camino: { $addresses } no responde ni a ICMP ni a
    ARP{ $count ->
        [0] {""}
       *[other] , mientras que responden { $reached } de nuestras { $count } referencias
    }; no tiene corriente, o están cortados todos sus cables
silence-no-link = ningún enlace de este nodo funciona, vea los problemas de arriba
silence-rejected = funciona, pero sus tramas se rechazan, vea los problemas de arriba
held-back-answers = { $node } todavía responde por sus direcciones
held-back-beats = la línea de latidos de { $node } sigue latiendo
held-back-references = { $theirs ->
        [0] este nodo no alcanza ninguna de sus referencias
       *[other] este nodo alcanza { $ours } de las referencias, { $node } alcanzaba { $theirs }
    }: el fallo está en este lado
held-back-rejected = { $group } no se toma: { $why }. Funciona, pero sus tramas se rechazan: vea el problema
    de { $owner } en esta lista.
held-back-problem = { $group } no se toma aunque su dueño está en silencio: { $why }. { $suspect ->
        [network] Mire el cable de red y el conmutador de este nodo
        [copy] Mire primero si es el otro clúster del que se informa aquí
       *[links] Mire los enlaces de latidos
    }. Para tomarlo de todos modos: asegúrese de que { $owner } está apagado (desenchúfelo) y después, aquí:
    `latido confirm-dead { $owner }`
references-reached = este nodo alcanza { $ours } de { $all } referencias
references-fewer = { $reached }: el fallo está en este lado, { $node } alcanza { $theirs }. Mire el cable de
    red y el conmutador de este nodo.
references-none = { $reached }: el fallo está en este lado, o están todas apagadas. Mire el cable de red y
    el conmutador de este nodo.
references-silent = referencias que no responden: { $names }. Mírelas; si ningún nodo las alcanza, nada se
    mueve por eso.
reference-reached = se alcanza desde hace { $since }{ $rtt ->
        [none] {""}
       *[other] , ida y vuelta { $rtt }
    }
reference-not-reached = no se alcanza desde hace { $since }{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-unknown = todavía no se sabe{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-is-node = { $state }; un nodo: no cuenta cuando alguno está en silencio
