### Problemas de este nodo, de los grupos y de otros nodos.

problem-sentence = { $text }.
problem-unfit = { $node } no está en condiciones: { $why }. Sus grupos pasan a otro nodo, si alguno puede.
problem-standby = { $node } está en reserva y no toma nada mientras otro nodo pueda. Allí, `latido status`
    dice si está en condiciones; para terminar la reserva, allí: `latido failback`
problem-condition-bad = { $name } está mal en { $node }{ $why ->
        [none] {""}
       *[other] {" "}({ $why })
    }: { $groups } pasa a un nodo donde esté bien, si alguno puede ejecutarlo
problem-condition-unknown = nada informa de si { $name } está bien en { $node }, y { $groups } lo necesita:
    ¿sigue funcionando el programa que lo comunica? (`latido condition { $name } good`)
problem-supervisor-gone = el supervisor ya no está: el motor no se reinicia si muere. En un momento
    tranquilo: `latido stop` y arranque el servicio de nuevo.
problem-namesake = otra máquina envía con nuestra clave como { $node } (oída por última vez a las
    { $time }): ¿funciona con este nombre (--node, `uname -n`)? Cambie el nombre de una de ellas.
problem-group-blocked = { $group } está bloqueado en { $node }: un recurso no se pudo parar, así que nadie
    puede arrancarlo. Párelo allí a mano y después, allí: `latido failback --group { $group }`
problem-group-failed = { $group } ha fallado en este nodo{ $why ->
        [none] ; su registro nombra el recurso
       *[other] {" "}({ $why })
    }. Arréglelo y después: `latido resource clear { $group }`
problem-group-unable = { $group } no puede funcionar en este nodo: una interfaz de sus direcciones falta,
    está apagada o no tiene portadora. Mire su nombre en la configuración y el cable de la red local.
problem-group-no-candidate = { $group } no funciona en ningún sitio: ningún nodo está vivo, dispuesto y
    capaz. Mire los problemas de abajo, los arranques fallidos y las reservas.
problem-group-minority = { $group } no funciona en ningún sitio: hay { $votes } de { $voters } votos y hacen
    falta { $needed }. Arranque otro votante, o arregle los enlaces con él.
problem-group-not-in-files = { $group } no funciona en ningún sitio: necesita la mayoría de los votos, y un
    nodo en cuyo archivo falta no le da ninguno ({ $nodes }). Escríbalo también en ese archivo y después,
    allí: `latido reload`
problem-group-no-vote-yet = { $group } todavía no funciona en ningún sitio: este nodo no da ningún voto
    durante { $time } más. Después de arrancar espera a que caduque toda concesión que haya podido dar antes
    (docs/rules.md).
problem-group-not-yet = { $group } todavía no funciona en ningún sitio.
problem-group-silent-owner = { $group } no funciona en ningún nodo que se oiga en los dos sentidos;
    { $node }, que { $dead ->
        [true] está en silencio
       *[false] no nos oye
    }, puede tenerlo todavía.{ $left ->
        [none] {""}
       *[other] {" "}Arranca aquí en { $left } como mucho, si hay una mayoría de los votos.
    }
problem-group-no-standby = Ningún otro nodo podría hacerse cargo de { $group }: { $nodes } { $nodes ->
        [one] dice que no puede
       *[other] dicen que no pueden
    } ejecutarlo. Casi siempre ha fallado allí un arranque, o una interfaz de sus direcciones falta o no
    tiene portadora: `latido status` en { $nodes } lo nombra.
problem-group-left-over = { $group } { $owner ->
        [none] puede seguir funcionando en parte en { $node }
       *[other] puede estar funcionando dos veces, en { $node } y en { $owner }
    }
problem-group-left-at-end = { $risk }: un recurso no se pudo parar en { $node } cuando Latido terminó allí;
    su registro lo nombra. Párelo allí a mano y después arranque Latido allí de nuevo
problem-group-not-stopped = { $risk }: un recurso no se pudo parar en { $node }, cuyo registro lo nombra.
    { $here ->
        [true] Párelo aquí a mano y después, aquí
       *[false] Párelo allí a mano y después, allí
    }: `latido failback --group { $group }`
problem-a-while = un rato
problem-witness = el testigo { $name } { $state ->
        [dead] ha caído: en silencio en todos los enlaces desde hace { $silence }.
        [seen] se oye, pero no nos oye.
       *[unknown] nunca se ha oído: ¿está en marcha, con la clave y el nombre de este clúster, en uno de
            estos enlaces?
    } Mire su alimentación y sus cables; { $spare ->
        [none] quedan muy pocos votantes: todos los grupos están parados, o a punto de estarlo
        [0] con otro fallo se paran todos los grupos
       *[other] quedan { $left } de { $voters } votantes, pueden fallar { $spare } más
    }.
problem-node-unsealed = llegan tramas que nuestra clave no abre ({ $count } hasta ahora): ¿es igual el
    archivo de claves en { $node } y aquí?
problem-node-our-name = { $node } no se oye, pero otra máquina envía con nuestra clave como { $me }: lo más
    probable es que sea { $node }, con una tarjeta o un disco copiado de { $me }. Dele allí su propio nombre
    (`hostnamectl hostname { $node }`, o --node { $node }) y después reinicie Latido allí. Hasta entonces no
    puede tomar el relevo.
problem-node-other-names = lo más probable es que { $node } { $restarted ->
        [true] se haya reiniciado
       *[false] funcione
    }, pero su archivo tiene otros nombres de nodos: vea más arriba. Hasta que se arregle no hay segundo
    nodo. Si no funciona, mire su alimentación y sus cables.
problem-node-other-cluster = { $node } { $restarted ->
        [true] se ha reiniciado
       *[false] funciona
    }, pero llama a su clúster por otro nombre que este nodo, así que ninguno oye al otro. Escriba el mismo
    nombre en los dos archivos y reinicie Latido donde lo haya cambiado. Hasta entonces no puede
    tomar el relevo.
problem-node-other-key = { $node } { $restarted ->
        [true] se ha reiniciado
       *[false] funciona
    }, pero nuestra clave no abre sus tramas. Copie el archivo de claves del nodo que da servicio al otro y
    después, allí: `latido reload`. Hasta entonces no puede tomar el relevo.
problem-node-if-running = Si funciona: mire los cortafuegos (puerto UDP 694, si no se ha configurado otro),
    { $heartbeat ->
        [true] authkeys y las líneas `node` de ha.cf: tienen que ser iguales en los dos nodos, cada nombre
            como lo escribe allí `uname -n`
       *[false] la clave y el nombre de [cluster]
    }.
problem-node-foreign = { $node } no se oye, pero llegan tramas de otro clúster ({ $count } hasta ahora). Con
    los archivos de Heartbeat un clúster se llama como sus nodos, así que lo más probable es que sea
    { $node }: escriba las mismas líneas `node` en el ha.cf de los dos nodos, cada nombre como lo escribe
    allí `uname -n`, y reinicie Latido donde las haya cambiado. Si es otro clúster, mire la alimentación,
    los cables y los cortafuegos de { $node }.
problem-node-hung = { $node } ha caído: ningún latido por ningún enlace desde hace { $silence }, pero su
    máquina responde. Mire los cortafuegos y su demonio; hasta que vuelva no puede tomar el relevo.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-dead = { $node } ha caído: en silencio en todos los enlaces desde hace { $silence }. Mire su
    alimentación y sus cables; hasta que vuelva no puede tomar el relevo.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-late = { $node } se retrasa: en silencio desde hace { $silence }. Vigílelo.
problem-node-left = { $node } se paró a propósito. Arránquelo de nuevo: hasta entonces no puede
    tomar el relevo.
problem-node-deaf = { $node } se oye, pero no nos oye. Mire nuestro lado emisor y su cortafuegos.{ $owns ->
        [true] {" "}Hasta que lo haga, puede tener también lo que funciona aquí.
        [false] {" "}Hasta que lo haga, este nodo no toma nada.
       *[none] {""}
    }
problem-node-never-heard = { $node } nunca se ha oído. ¿Funciona latido allí, nombran los dos archivos el
    mismo puerto, lo dejan pasar los cortafuegos (puerto UDP 694, si no se ha configurado otro), son iguales
    los cables y las claves?
problem-links-crossed = los enlaces { $links } con { $node } funcionan cada uno en un solo sentido, y aun
    así { $node } y nosotros nos oímos: ¿tiene su configuración los enlaces en otro orden? Un enlace se
    conoce por su lugar. `latido check --config EL_NUESTRO --config EL_SUYO` los compara; si no es eso, mire
    los cables y los cortafuegos.
problem-link-broken = el enlace { $link } con { $node } { $one_way ->
        [true] funciona en un solo sentido
       *[false] está en silencio
    }; otros enlaces siguen. Mire su cable y los cortafuegos, y el puerto y los enlaces en el archivo de
    { $node }.
