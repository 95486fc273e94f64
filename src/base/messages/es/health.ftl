### La salud de los grupos.

health-check = { $resource } no pasa su comprobación{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-resource = { $resource } ha fallado{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-unreachable = sin conexión de red{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-starting = está arrancando{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-no-answer = { $resource } no ha funcionado desde que arrancó{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-restart = se está reiniciando { $resource }{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-unchecked = Latido acaba de arrancar y aún no lo ha comprobado
health-switchover = cambio a otro nodo
health-shutdown = se detuvo Latido{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-stalled = { $node ->
        [none] su nodo
       *[other] { $node }
    } estuvo detenido
health-by-hand = se detuvo manualmente
health-boot = los nodos acaban de arrancar
health-owner-dead = { $node } ha caído
health-start-failed = no pudo arrancar{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-stop-failed = no pudo detenerse{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }
health-no-quorum = venció la concesión de { $node ->
        [none] su propietario
       *[other] { $node }
    }: perdió el quórum o se bloqueó
health-condition = a su nodo le falta algo que necesita
health-two-owners = split brain
health-better-files = otro nodo tiene archivos más recientes
health-no-node = ningún nodo puede ejecutarlo
health-cut-off = este nodo está aislado
health-silent = { $node } no responde y puede que aún lo ejecute
health-line = { $group } está { $state ->
        [serving] en servicio
        [starting] arrancando
        [failing] fallando
        [down] sin servicio
        [stopped] detenido
        [unknown] en un estado desconocido
       *[other] { $state }
    }{ $node ->
        [none] {""}
       *[other] {" "}en { $node }
    }{ $why ->
        [none] {""}
       *[other] {" "}({ $why })
    }
health-problem = { $group } lleva { $lasts } sin dar servicio: { $why }.{ $node ->
        [none] {""}
       *[other] {" "}Consulte `latido resource list` en { $node }.
    }
health-event-outage = grupo { $group }: sin servicio: { $why }
health-event-resumed = grupo { $group }: { $node } estuvo detenido mientras { $other } lo asumía; uno de los dos
    lo libera ahora. Compruebe si { $node } se suspendió, se pausó o tuvo mucha carga
health-event-unknown = grupo { $group }: estado desconocido: este nodo está aislado
health-event-serving = grupo { $group }: lo sirve { $node }{ $lasted ->
        [none] {""}
       *[other] , tras una interrupción de { $lasted }
    }
health-resource-number = su recurso recién configurado número { $number }
