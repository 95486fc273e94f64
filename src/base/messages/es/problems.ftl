### Problemas de este nodo, de los grupos y de otros nodos.

problem-sentence = { $text }.
problem-unfit = { $node } no está en condiciones: { $why }. Sus grupos pasan a otro nodo, si alguno puede.
problem-standby = { $node } está en reserva y solo acepta grupos como último recurso. Allí,
    `latido status` dice si está en condiciones; para terminar la reserva, allí: `latido failback`
problem-condition-bad = { $name } está mal en { $node }{ $why ->
        [none] {""}
       *[other] {" "}({ $why })
    }: { $groups } solo se ejecuta allí si ningún otro nodo es mejor
problem-condition-unknown = nada informa de si { $name } está bien en { $node }, y { $groups } lo necesita:
    ¿sigue funcionando el programa que lo comunica? (`latido condition { $name } good`)
problem-supervisor-gone = el supervisor ha terminado: el motor no se reinicia si muere. En un momento
    tranquilo: `latido stop` y arranque el servicio de nuevo.
problem-namesake = otra máquina envía con nuestra clave como { $node } (detectada por última vez a las
    { $time }): ¿funciona con este nombre (--node, `uname -n`)? Cambie el nombre de una de ellas.
problem-group-blocked = { $group } está bloqueado en { $node }: no se pudo detener un recurso, así que ningún
    nodo puede arrancar el grupo. Detenga el recurso manualmente y después ejecute allí
    `latido failback --group { $group }`
problem-group-failed = { $group } ha fallado en este nodo{ $why ->
        [none] ; `latido events` muestra el motivo
       *[other] {" "}({ $why })
    }. Corríjalo y después ejecute `latido resource clear { $group }`
problem-group-unable = { $group } no puede funcionar en este nodo: { $why ->
        [none] no tiene red para sus direcciones. Revise el cable de la red local
       *[other] { $why }
    }.
unable-no-interface = no existe la interfaz { $interface }. Revise su nombre en la configuración
unable-interface-down = { $interface } está apagada. Ejecute `ip link set { $interface } up`
unable-no-carrier = { $interface } no tiene portadora. Revise el cable de la red local
unable-no-subnet = ninguna interfaz está en la red de { $address }. Revise el cable de la red local y el DHCP.
    Si el nodo ha cambiado de subred, indique la `interface` de la dirección
unable-no-own-address = su interfaz espera la dirección propia de esta máquina. Revise el DHCP
problem-group-no-candidate = { $group } no se ejecuta en ningún nodo: no hay ninguno disponible. Revise los
    problemas de abajo, los arranques fallidos y las reservas.
problem-group-minority = { $group } no se ejecuta en ningún nodo: hay { $votes } de { $voters } votos y hacen
    falta { $needed }. Arranque otro votante, o repare los enlaces con él.
problem-group-not-in-files = { $group } no se ejecuta en ningún nodo: necesita la mayoría de los votos, y un
    nodo en cuyo archivo falta no le da ninguno ({ $nodes }). Escríbalo también en ese archivo y después
    ejecute allí `latido reload`
problem-group-no-vote-yet = { $group } todavía no se ejecuta en ningún nodo: este nodo no da ningún voto
    durante { $time } más. Después de arrancar espera a que caduque toda concesión que haya podido dar antes
    (docs/rules.md).
problem-group-not-yet = { $group } todavía no se ejecuta en ningún nodo.
problem-group-silent-owner = { $group } no se ejecuta en ningún nodo conectado; { $node }, que { $dead ->
        [true] no responde
       *[false] no recibe nuestros latidos
    }, puede tenerlo todavía.{ $left ->
        [none] {""}
       *[other] {" "}Arranca aquí en { $left } como mucho, si hay quórum.
    }
problem-group-no-standby = Ningún otro nodo podría hacerse cargo de { $group }: { $why ->
        [none] no puede ejecutarse en { $nodes }
       *[other] { $why }
    }. Consulte `latido status` en { $nodes }.
problem-group-left-over = { $group } { $owner ->
        [none] puede seguir funcionando en parte en { $node }
       *[other] puede estar ejecutándose a la vez en { $node } y en { $owner }
    }
problem-group-left-at-end = { $risk }: no se pudo detener un recurso en { $node } cuando Latido terminó allí;
    su registro lo indica. Deténgalo allí manualmente y después arranque Latido allí de nuevo
problem-group-not-stopped = { $risk }: no se pudo detener un recurso en { $node }, cuyo registro lo indica.
    { $here ->
        [true] Deténgalo aquí manualmente y después, aquí
       *[false] Deténgalo allí manualmente y después, allí
    }: `latido failback --group { $group }`
problem-a-while = un rato
problem-witness = el testigo { $name } { $state ->
        [dead] ha caído: sin latidos en ningún enlace desde hace { $silence }.
        [seen] envía latidos, pero no recibe los nuestros.
       *[unknown] no se ha detectado nunca.
    } Solo responde si tiene la clave y el nombre de este clúster: consulte allí `latido witness status`. Si
    los tiene, o es una placa, revise la red y su alimentación; { $spare ->
        [none] quedan muy pocos votantes: todos los grupos están detenidos, o a punto de estarlo
        [0] con otro fallo se paran todos los grupos
       *[other] quedan { $left } de { $voters } votantes, pueden fallar { $spare } más
    }.
problem-witness-waits = el testigo { $name } acaba de arrancar y aún no puede votar. Suele tardar diez segundos. Hasta
    entonces, no pare ni reinicie ningún nodo.
problem-node-unsealed = llegan tramas que no superan la autenticación ({ $count } hasta ahora): ¿es igual el
    archivo de claves en { $node } y aquí?
problem-node-our-name = no llegan latidos válidos de { $node }, pero otra máquina envía con nuestra clave como { $me }: lo más
    probable es que sea { $node }, con una tarjeta o un disco copiado de { $me }. Dele allí su propio nombre
    (`hostnamectl hostname { $node }`, o --node { $node }) y después reinicie Latido allí. Hasta entonces no
    puede tomar el relevo.
problem-node-other-names = lo más probable es que { $node } { $restarted ->
        [true] se haya reiniciado
       *[false] funcione
    }, pero su archivo tiene otros nombres de nodos: consulte más arriba. Hasta que se arregle no hay segundo
    nodo. Si no funciona, revise su alimentación y sus cables.
problem-node-other-cluster = { $node } { $restarted ->
        [true] se ha reiniciado
       *[false] funciona
    }, pero tiene otro nombre de clúster, así que los nodos se ignoran. Escriba el mismo nombre en los dos
    archivos y reinicie Latido donde lo haya cambiado. Hasta entonces no puede tomar el relevo.
problem-node-other-key = { $node } { $restarted ->
        [true] se ha reiniciado
       *[false] funciona
    }, pero sus tramas no superan la autenticación. Copie el archivo de claves del nodo activo al otro y
    después ejecute allí `systemctl restart latido`. Hasta entonces no puede tomar el relevo.
problem-node-if-running = Si funciona: revise los cortafuegos (puerto UDP 694 por defecto), { $heartbeat ->
        [true] authkeys y las líneas `node` de ha.cf: tienen que ser iguales en los dos nodos, cada nombre
            como lo muestra allí `uname -n`
       *[false] la clave y el nombre de [cluster]
    }.
problem-node-foreign = no llegan latidos válidos de { $node }, pero llegan tramas de otro clúster ({ $count } hasta ahora). Con
    los archivos de Heartbeat un clúster se llama como sus nodos, así que lo más probable es que sea
    { $node }: escriba las mismas líneas `node` en el ha.cf de los dos nodos, cada nombre como lo muestra allí
    `uname -n`, y reinicie Latido donde las haya cambiado. Si es otro clúster, revise la alimentación, los
    cables y los cortafuegos de { $node }.
problem-node-hung = { $node } ha caído: ningún latido por ningún enlace desde hace { $silence }, pero su
    máquina responde. Revise los cortafuegos y su demonio; hasta que vuelva no puede tomar el
    relevo.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-dead = { $node } ha caído: sin latidos en ningún enlace desde hace { $silence }. Revise su
    alimentación y sus cables; hasta que vuelva no puede tomar el relevo.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-unheard = { $node } no recibe latidos de { $peer }, que está en marcha. Revise los enlaces
    entre los dos y sus cortafuegos.
problem-node-late = { $node } se retrasa: sin latidos desde hace { $silence }. Vigílelo.
problem-node-left = { $node } se detuvo limpiamente. Arránquelo de nuevo: hasta entonces no puede tomar el
    relevo.
problem-node-deaf = { $node } envía latidos, pero no recibe los nuestros. Revise nuestro tráfico saliente y su
    cortafuegos.{ $owns ->
        [true] {" "}Hasta que se corrija, puede tener también los grupos que se ejecutan aquí.
        [false] {" "}Hasta que se corrija, este nodo no toma el relevo.
       *[none] {""}
    }
problem-node-never-heard = { $node } no se ha detectado nunca. Compruebe que latido se ejecuta allí, que ambos
    nodos usan el mismo puerto y la misma clave, que los cortafuegos lo permiten (puerto UDP 694 por defecto),
    y el cableado.
problem-links-crossed = los enlaces { $links } con { $node } funcionan cada uno en un solo sentido, y aun así
    hay latidos en ambos sentidos: ¿tiene su configuración los enlaces en otro orden? Un enlace se identifica
    por su posición. `latido check --config EL_NUESTRO --config EL_SUYO` los compara; si no es eso, revise los
    cables y los cortafuegos.
problem-link-broken = el enlace { $link } con { $node } { $one_way ->
        [true] funciona en un solo sentido
       *[false] está caído
    }; otros enlaces siguen activos. Revise su cable y los cortafuegos, y el puerto y los enlaces en el
    archivo de { $node }.
