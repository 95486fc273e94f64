### La salida de `latido witness status`.

witness-active = El testigo { $name } está activo. Clústeres: { $count }, con problemas: { $bad }.
witness-inactive = El testigo { $name } no vota aquí. Clústeres: { $count }.
witness-seat-held = Este proceso ocupa el puesto { $seat }{ $active ->
        [true] {"."}
       *[other] , y espera 15 s a que el titular anterior deje de responder.
    }
witness-seat-other = El puesto { $seat } { $holder ->
        [none] no tiene titular conocido.
       *[other] lo renovó por última vez { $holder }: ejecute allí esta orden para ver las sedes.
    }
witness-etcd-error = Problema: no se puede usar etcd: { $why }
witness-etcd-settings = Problema: los ajustes recargados de etcd fallan, así que se usan los
    anteriores hasta el próximo reinicio: { $why }
witness-reload-error = Problema: se rechazó la última recarga: { $why }
witness-metrics-error = Problema: no hay métricas: { $why }
witness-cannot-listen = no se puede escuchar en TCP { $address }: { $error }; cambie `listen` en
    {"[metrics]"} a un puerto libre mayor que 1023
witness-link-down = Problema: el enlace { $link } no está abierto: consulte el registro.
witness-throttled = Problema: se está limitando el exceso de tráfico de { $senders }.
witness-strangers = Llegan tramas de clústeres sin clave aquí desde { $senders }.
witness-unknown-cluster = este testigo no tiene el clúster { $name }: compruebe el nombre, o añada su
    archivo de claves y ejecute `latido witness reload`
witness-state = { $state ->
        [duplicate] dos máquinas usan el nombre de un nodo, o el de este testigo. Detenga una. Una
            sede clonada necesita nombre de clúster y clave propios; los candidatos, el mismo `seat`.
        [refused] el archivo de claves no sirve, así que el clúster no recibe el voto. Corríjalo y
            ejecute `latido witness reload`.
        [wrong-key] llegan tramas que la clave no descifra. Instale aquí la salida de `latido key
            witness`, y ponga `witness = "{ $witness }"` en el enlace de los nodos a este testigo.
        [not-listed] un nodo no tiene un testigo llamado { $witness }. Corrija el nombre en un lado.
        [one-way] las tramas de un nodo llegan, pero no confirma las respuestas. Revise los
            cortafuegos de vuelta, su tiempo `dead` y que no haya otro testigo con este nombre.
        [silent] no se oye ningún nodo. La sede o su conexión está caída. Si otro candidato la oye,
            revise aquí la red y `listen`, y allí `peers`.
        [no-owner] ningún nodo que se oye reclama uno de los grupos. Está caído o detenido, o no se
            oye a su propietario: ejecute `latido status` en la sede.
        [node-missing] no se oye un nodo. Si está caído, la sede depende de este testigo.
        [partitioned] los nodos no se oyen entre sí, así que la sede depende de este testigo. Revise
            los enlaces entre ellos.
        [flooding] llegan más de 1000 tramas por segundo. Revise `interval` y la red de la sede.
        [stale-keys] el archivo de claves no sirve; las claves anteriores valen hasta el próximo
            reinicio. Corríjalo y ejecute `latido witness reload`.
        [starting] aún sin voto: deben caducar los anteriores (10 s, o la concesión más larga).
        [standby] las claves están cargadas.
       *[other] se oyen todos los nodos.
    }
witness-more = y { $count } más (--all los muestra)
witness-node-heard = nodo { $node } { $address ->
        [none] con señal
       *[other] en { $address }
    }
witness-node-silent = nodo { $node } { $time ->
        [none] sin señal
       *[other] sin señal desde hace { $time }
    }
witness-vote = voto para { $group }: { $node }, desde hace { $time }
witness-no-vote = voto para { $group }: nadie
witness-full-key = clave completa
