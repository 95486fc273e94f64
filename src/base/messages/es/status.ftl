### La pantalla de `latido status`. Un estado tiene 10 columnas.

status-maintenance = MANTENIMIENTO en { $node }, { $left ->
        [none] hasta `latido maintenance off`
       *[other] durante { $left } más
    }: no se actúa ante los fallos
status-maintenance-others = MANTENIMIENTO en { $nodes }: allí no se actúa ante los fallos, hasta
    `latido maintenance off --all`
status-problems = PROBLEMAS
status-peer-problem = { $node } informa: { $text }
status-daemon = { $node } (este nodo), { $state ->
        [ending] terminando
        [ready] listo
       *[other] arrancando, espera a los demás nodos
    }, en marcha desde hace { $up }, latido { $version }
status-quorum = quórum { $rule }: { $safe ->
        [true] seguro
       *[other] NO es seguro
    }: { $why }
status-serving = { $groups } { $groups ->
        [one] da
       *[other] dan
    } servicio en { $node }.
verdict-split-brain = Split brain: posible si { $link ->
        [none] fallan todos los enlaces
       *[other] falla { $link }
    }. Para evitarlo: { $heartbeat ->
        [true] añada un testigo o fencing (`latido help rules`)
       *[other] `latido pair --witness USER@HOST`
    }
status-also = además: { $warning }
status-unauthenticated = tramas: sin autenticar: cualquiera en estos enlaces puede llevarse los grupos
status-gate = compuerta: { $active ->
        [true] incompleta
       *[other] desactivada
    }: { $why }. Las direcciones de un demonio detenido responden hasta un segundo más.
status-column-node = NODO
status-column-state = ESTADO
status-column-links = ENLACES (ida y vuelta ± variación, pérdida, trama)
status-column-reference = REFERENCIA
status-column-group = GRUPO
status-column-owner = PROPIETARIO
status-column-term = MANDATO
status-column-fencing = FENCING
status-column-device = DISPOSITIVO
status-events = ÚLTIMOS EVENTOS
status-standby = reserva
status-this-node = este nodo
status-not-heard = sin señal
status-node-state = { $state ->
        [unknown] sin datos
        [seen] visto
        [alive] vivo
        [late] retrasado
        [dead] caído
        [left] detenido
       *[other] { $state }
    }
status-link-state = { $state ->
        [down] caído
        [one-way] en un solo sentido
        [up] activo
       *[other] { $state }
    }
status-group-state = { $state ->
        [unknown] sin datos
        [stopped] detenido
        [starting] arrancando
        [running] en marcha
        [stopping] parando
        [blocked] bloqueado
        [failing] fallando
        [down] caído
       *[other] { $state }
    }
status-health = salud: { $state ->
        [serving] en servicio
        [starting] arrancando
        [failing] fallando
        [down] sin servicio
        [stopped] detenido
        [unknown] desconocida
       *[other] { $state }
    } desde hace { $lasts }{ $planned ->
        [true] {" "}(previsto)
       *[other] {""}
    }{ $why ->
        [none] {""}
       *[other] : { $why }
    }
status-lost = { $percent } % perdido
status-ago = hace { $time }
status-witness = testigo
status-board = firmware { $version }, en marcha desde hace { $up }, arranque { $starts } ({ $cause })
status-no-owner = ninguno
status-term = { $count ->
        [0] nunca tuvo propietario
       *[other] { $count }/{ $node }
    }{ $pinned ->
        [true] , movido manualmente
       *[other] {""}
    }
status-stopped-by-hand = detenido manualmente; para arrancarlo: `latido start --group { $group }`
status-fence-ready = listo, probado{ $ago ->
        [none] {""}
       *[other] {" "}hace { $ago }
    }
status-fence-failed-test = FALLÓ su autoprueba{ $ago ->
        [none] {""}
       *[other] {" "}hace { $ago }
    }: { $why }
status-fence-testing = se está probando
status-fenced = fencing aplicado hace { $ago } por { $device }
status-fence-failed = el fencing falló hace { $ago }: { $why }
status-previous-program = una actualización fallida volvió a { $path }, pero un reinicio puede
    ejecutar de nuevo el programa del paquete: instale un paquete que funcione y ejecute `latido
    upgrade`
status-restart-pending = reinicio pendiente: { $path } se sustituyó después de arrancar el demonio;
    ejecute `latido upgrade`
status-other-version = { $node } ejecuta la versión { $version }: `latido upgrade` pone la misma en
    todos los nodos
