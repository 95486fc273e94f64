### Por qué un grupo está en un nodo y no en otro.

placement-reason = { $reason ->
        [absent] { $node } no responde
        [shutting-down] Latido se está deteniendo en { $node }
        [not-listed] { $node } no está en su `prefer`
        [other-voters] { $node } tiene otra lista de votantes
        [blocked] no se pudo detener uno de sus recursos
        [no-quorum] { $node } no tiene quórum
        [old-data] los datos de { $node } no están al día
        [no-network] { $node } no tiene portadora, o le falta una interfaz, su dirección o un módulo del núcleo
        [required-check] falla una comprobación obligatoria en { $node }
        [retry-pause] acaba de fallar su arranque en { $node }
        [unavailable] { $node } indica que no puede ejecutarlo
        [not-ordered] un administrador ha ordenado que salga de { $node }
        [had-turn] ha fallado en { $node }
        [failed] ha fallado en { $node }
        [not-serving] no atiende a sus clientes en { $node }
        [isolated] { $node } no alcanza ningún equipo de referencia, o no alcanza el router
        [tracked-check] falla una comprobación de seguimiento en { $node }
        [restarting] uno de sus recursos falla una y otra vez en { $node }
        [not-ready] { $node } no está preparado para ejecutarlo
        [condition] a { $node } le falta algo que necesita
        [flapping] { $node } lo ha perdido varias veces, y antes tiene que seguir sano un tiempo
        [standby] { $node } está en reserva
        [maintenance] { $node } está en mantenimiento
        [warning] { $node } tiene un aviso de hardware, de disco, de red o de puertos
        [fewer-references] { $node } alcanza menos equipos de referencia
        [replacement] { $node } sustituye a un nodo caído, y aún no lo ha servido
        [not-wished] el último traslado manual lo sacó de { $node }
        [starting] { $node } acaba de arrancar
        [late] el latido de { $node } llega con retraso
        [busy] aún se ejecuta un programa de notificación en { $node }
        [prefer] { $node } va después en `prefer`
        [paused] su propietario está en mantenimiento, lo que suspende los traslados a { $node }
        [manual-failback] la vuelta a { $node } es manual
       *[soon] está a punto de pasar a { $node }
    }
placement-fix = { $reason ->
        [absent] arranque Latido en { $node }, o revise los enlaces
        [shutting-down] arránquelo allí de nuevo
        [not-listed] añada allí { $node } y recargue
        [blocked] consulte `latido status`
        [no-quorum] arranque otro votante, o repare los enlaces
        [old-data] consulte `latido status` en { $node }; `--force` mueve un grupo sin sus últimos archivos
        [no-network] revise su cable, y consulte allí `latido status`
        [required-check] `latido status` indica allí qué comprobación
        [tracked-check] `latido status` indica allí qué comprobación; si solo la pasa el propietario, use
            `latido drill --force`
        [retry-pause] corríjalo allí y después ejecute `latido resource clear { $group }`
        [had-turn] corríjalo allí y después ejecute `latido resource clear { $group }`
        [failed] corríjalo allí y después ejecute `latido resource clear { $group }`
        [not-ready] consulte allí `latido status`, y añada `--force` solo si eso no puede dañar datos
        [standby] ejecute `latido failback` en ese nodo
        [maintenance] `latido maintenance off --all` lo termina
        [paused] `latido maintenance off --all` lo termina
        [not-wished] `latido failback { $group }` lo anula
        [manual-failback] `latido failback { $group }` lo mueve
        [replacement] `latido takeover { $group }` lo mueve, si se ejecuta allí
        [late] vuelva a intentarlo en un momento, y consulte `latido status`
       *[other] consulte `latido status` en { $node }
    }
placement-not-on = no está en { $node }: { $why }{ $fix ->
        [none] {""}
       *[other] ; { $fix }
    }
placement-ordered = se ha ordenado que pase a { $node }
placement-moving = grupo { $group }: pasa de { $from } a { $to }: { $why }
placement-checks-fail = { $checks ->
        [none] falla una comprobación de seguimiento
        [one] falla la comprobación de seguimiento { $checks }
       *[other] fallan las comprobaciones de seguimiento { $checks }
    } en { $nodes }
placement-voters-missing = { $why }; sin contacto con { $voters }
placement-no-server = un servicio virtual de { $group } no tendría ningún servidor en { $nodes }
placement-no-server-fix = ejecute allí `latido balance status`, o añada --force
forecast-no-quorum = sin { $node } solo quedan { $votes } de { $voters } votantes{ $missing ->
        [none] {""}
       *[other] {" "}(sin contacto con { $missing })
    }: no hay quórum, así que { $groups } se detendrá en todos los nodos
forecast-uncopied = { $node } no está recibiendo los archivos de { $group } y lo serviría sin los últimos
    cambios (archivos: { $files }): consulte `latido sync status`
forecast-doubtful = { $group } puede tardar en tener servicio, o quedar sin él: { $why }
forecast-unserved = { $group } quedará sin servicio{ $why ->
        [none] , porque ningún otro nodo puede ejecutarlo
       *[other] : { $why }
    }
page-not-ready-for = no preparado para { $groups }
placement-conditions-bad = { $checks ->
        [one] no se cumple la condición { $checks }
       *[other] no se cumplen las condiciones { $checks }
    } en { $node }
