### La salida de `latido events` y `latido report`.

history-no-events = no hay eventos en este periodo
history-no-clock = (reloj sin ajustar)
history-started-after = { $event }, tras { $lost }
history-unserved-for = { $event } (sin servicio durante { $lost })
report-last-days = { $days ->
        [one] El último día
       *[other] Los últimos { $days } días
    }
report-empty = no hay datos de este periodo: el historial empieza después, o está vacío
report-served = en servicio
report-objective = objetivo
report-known-since = datos desde
report-unknown = desconocido
report-gaps = sin registros durante { $total }
report-unplanned = imprevistas
report-planned = previstas
report-longest = más larga
report-moved = traslados
report-nines = { $percent } ({ $nines } nueves)
report-verdict = { $objective } { $reached ->
        [true] cumplido
       *[other] INCUMPLIDO
    }
report-outages = { $count ->
        [0] ninguna interrupción
        [one] 1 interrupción, { $total }
       *[other] { $count } interrupciones, { $total } en total
    }
report-lasts = { $outage }, y continúa
report-outage-from = { $lasted } desde { $from }
report-moves = { $count } × { $kind ->
        [takeover] relevo por fallo
        [switchover] cambio ordenado
       *[other] { $kind }
    }
report-column-service = servicio vigilado
report-column-well = disponible
report-column-nines = nueves
report-column-outages = interrupciones
report-page-title = Disponibilidad: { $title }
report-page-group = Grupo
report-page-served = En servicio
report-page-objective = Objetivo
report-page-unplanned = Imprevistas
report-page-planned = Previstas
report-page-longest = La más larga
outage-node-dead = su nodo cayó
outage-daemon = Latido terminó de forma inesperada en su nodo
outage-power = su nodo estaba apagado, y ningún otro se hizo cargo
outage-hand-over = cambio ordenado
outage-by-hand = se detuvo manualmente
outage-shutdown = se detuvo Latido
outage-failing = un recurso falló demasiadas veces
outage-start-failed = no se pudo arrancar
outage-stop-failed = no se pudo detener
outage-nowhere = ningún nodo podía ejecutarlo
outage-unsuited = a su nodo le faltaba algo que necesita
outage-lease-over = su concesión venció: no había mayoría
outage-rival = split brain
outage-watched = su monitor falló
outage-check = un recurso no pasó su comprobación
outage-resource = un recurso había fallado
outage-unreachable = su nodo no tenía conexión de red
outage-starting = estaba arrancando
outage-restart = se reinició un recurso
outage-unchecked = Latido aún no lo había comprobado
outage-boot = los nodos acababan de arrancar
outage-better-files = otro nodo tenía archivos más recientes
outage-cut-off = el nodo estaba aislado
outage-silent = su nodo no respondía
outage-stalled = su nodo estuvo detenido
outage-unrecorded = la causa no quedó registrada
outage-stopped = se detuvo
