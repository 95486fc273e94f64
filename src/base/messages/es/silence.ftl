### Nodos inaccesibles, hosts de referencia y relevos retenidos.

silence-why = { $voter }, sin latidos válidos: { $why }
silence-key = llegan tramas con su nombre por { $link }, pero no superan la autenticación: ¿es igual el
    archivo de claves en los dos? (`latido key list`)
silence-answers = su máquina todavía responde ({ $icmp ->
        [true] ICMP
       *[false] ARP
    } de { $addresses }), pero { $why }
silence-daemon = su demonio está colgado o detenido: revise allí `latido status` y el registro
silence-witness = está detenido, le falta la clave de este clúster o no tiene el puesto en etcd: revise
    allí `latido witness status`
silence-no-route = este nodo no tiene ruta a { $addresses }: revise `ip route` y su puerta de enlace
silence-firewall = un cortafuegos, allí o aquí, descarta el puerto UDP { $ports } (`ufw allow
    { $port }/udp`, `firewall-cmd --add-port={ $port }/udp` o `nft insert rule inet filter input udp dport
    { $port } accept`)
silence-without-udp = no llega ningún latido: { $daemon }
silence-only-udp = no llega ningún latido. Casi siempre { $firewall }; o { $daemon }
silence-all-media = no llega ningún latido por ningún enlace: { $daemon }; o { $firewall }
silence-no-references = tampoco responde ningún host de referencia (0 de { $count })
silence-no-carrier-here = aquí no hay portadora en { $links }
silence-own-fault = el fallo es local: revise los cables y el switch de este nodo
silence-noise = llegan bytes por { $links }, pero ninguna trama: allí hay otra velocidad, una consola de
    sesión o del kernel, o el cable es malo; `latido link test` muestra cuál
silence-carrier = sin portadora en { $links }{ $lines ->
        [none] {""}
       *[other] , han caído las líneas de módem de { $lines }
    }, y no llega nada por ningún otro enlace: está apagado o desconectado
silence-lines = han caído las líneas de módem de { $lines }, y no llega nada por ningún otro enlace: está
    apagado o desconectado
silence-no-address = no llega nada por ningún enlace, y su dirección no se conoce: ¿está encendido, funciona
    latido allí{ $port ->
        [none] {""}
       *[other] , descarta un cortafuegos el puerto UDP { $port }
    }, están conectados los cables?
silence-total = no llega nada por ningún enlace: { $addresses } no responde ni a ICMP ni a ARP{ $count ->
        [0] {""}
       *[other] , mientras que responden { $reached } de { $count } hosts de referencia
    }; está apagado o desconectado
silence-no-link = ningún enlace de este nodo funciona, consulte los problemas de arriba
silence-rejected = funciona, pero sus tramas se rechazan, consulte los problemas de arriba
held-back-answers = { $node } todavía responde por sus direcciones
held-back-blocked = un recurso no pudo detenerse en { $node }, y puede seguir en marcha
held-back-blocked-problem = no se asume { $group }: { $why }. Deténgalo allí y vuelva a iniciar Latido, o
    apague { $owner }. Si el grupo sigue esperando, ejecute aquí `latido confirm-dead { $owner }`
held-back-beats = la línea de latidos de { $node } sigue activa
held-back-references = { $theirs ->
        [0] este nodo no alcanza ninguno de sus hosts de referencia
       *[other] este nodo alcanza { $ours } hosts de referencia, { $node } alcanzaba { $theirs }
    }: el fallo es local
held-back-rejected = no se asume { $group }: { $why }. El nodo está en marcha, pero sus tramas se rechazan:
    consulte el problema de { $owner } en esta lista.
held-back-problem = no se asume { $group } aunque faltan los latidos de su propietario: { $why }. { $suspect ->
        [network] Revise el cable de red y el switch de este nodo
        [copy] Compruebe primero si es el otro clúster del que se informa aquí
       *[links] Revise los enlaces de latidos
    }. Para forzar el relevo: asegúrese de que { $owner } está apagado (desenchúfelo) y después ejecute aquí
    `latido confirm-dead { $owner }`
references-reached = este nodo alcanza { $ours } de { $all } hosts de referencia
references-fewer = { $reached }: el fallo es local, { $node } alcanza { $theirs }. Revise el cable de red y el
    switch de este nodo.
references-none = { $reached }: el fallo es local, o están todos apagados. Revise el cable de red y el switch
    de este nodo.
references-silent = hosts de referencia inaccesibles: { $names }. Revíselos; si ningún nodo los alcanza,
    ningún grupo se mueve por ello.
references-all-silent = hosts de referencia inaccesibles: { $names }. Ningún nodo alcanza ninguno, así que un nodo en
    espera que quedara aislado ahora tomaría el control. Añada un host de la LAN, como el router.
reference-reached = accesible desde hace { $since }{ $rtt ->
        [none] {""}
       *[other] , ida y vuelta { $rtt }
    }
reference-not-reached = inaccesible desde hace { $since }{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-unknown = todavía no se sabe{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-is-node = { $state }; un nodo: no cuenta cuando alguno no responde
