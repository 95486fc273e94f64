### Los avisos. La primera línea debe caber en la pantalla de bloqueo de un teléfono.

notify-down = { $groups } no { $groups ->
        [one] da
       *[other] dan
    } servicio: { $why }
notify-back = { $group } vuelve a funcionar en { $node } tras { $lasted } (causa: { $why })
notify-had-outage = { $group } tuvo una interrupción de { $lasted }{ $node ->
        [none] {""}
       *[other] {" "}y vuelve a funcionar en { $node }
    } (causa: { $why })
notify-stopped-in-outage = { $group } se detuvo manualmente tras una interrupción de { $lasted } (causa:
    { $why })
notify-served = { $node } sirve { $group }
notify-blackout = todos los nodos estuvieron apagados
notify-all-stopped = Latido estuvo detenido en todos los nodos
notify-runs-now = { $groups } { $groups ->
        [one] funciona
       *[other] funcionan
    } ahora en { $node }
notify-may-serve = { $here } no oye a { $node }, que quizá siga dando servicio
notify-not-taken-over = ningún nodo ha asumido { $groups }: { $why }
notify-held = no llegan latidos de { $node }, pero parece vivo, así que { $groups } { $groups ->
        [one] sigue
       *[other] siguen
    } allí
notify-two-owners = { $group } funcionó en dos nodos a la vez{ $node ->
        [none] {""}
       *[other] ; lo sirve { $node }
    }
notify-cut-off = { $node } está aislado: no tiene contacto con otros nodos
notify-connected-again = { $node } vuelve a tener contacto con los demás nodos
notify-node-unheard = { $node } no recibe latidos de { $peer }, que está en marcha
notify-returned = { $group } ha vuelto a { $node }, su nodo preferido
notify-node-back = { $node } ha vuelto
notify-node-was-unreachable = { $node } estuvo inaccesible y ha vuelto
notify-node-resumed = { $node } estuvo detenido y ha vuelto
notify-node-unfenced = no se pudo aplicar fencing a { $node }
notify-node-left = { $node } se detuvo limpiamente
notify-node-stays-off = { $node } sigue apagado y no puede tomar el relevo
notify-link = el enlace { $link } de { $ends } { $over ->
        [true] funciona otra vez
       *[other] no funciona
    }
notify-condition = { $name } está { $over ->
        [true] bien otra vez
       *[other] mal
    } en { $node }
notify-problem = { $over ->
        [true] resuelto en { $node }
       *[other] { $node }
    }: { $code ->
        [awaiting-peer] espera al otro nodo antes de arrancar ningún grupo
        [gate-conflict] otro demonio bloquea una dirección flotante
        [supervisor-gone] el supervisor ha terminado
        [files-differ] los archivos de un servicio difieren entre los nodos
        [unsafe] la protección contra el cerebro dividido no funciona
        [address-conflict] otra máquina usa una dirección flotante
        [state-dir] no se puede escribir en el directorio de estado
        [runtime-dir] no se puede escribir en el directorio de ejecución
        [config-invalid] la configuración no se cargaría en el próximo arranque
        [packet-loss] un enlace sigue perdiendo latidos
        [companion] un proceso de Latido no se mantiene en marcha
        [leftover] no se pudo detener un recurso eliminado
        [dns-record] no se puede actualizar un registro DNS
        [standby-differs] falta algo necesario para tomar el relevo
        [drill-refused] el simulacro programado se rechazó dos veces
        [container-release] un contenedor usa otra imagen que antes del relevo
        [configuration] falta un grupo en la configuración de otro nodo
        [sync-disk] el disco de los archivos replicados está lleno o es de solo lectura
       *[other] problema { $code }
    }
notify-uplink = { $over ->
        [true] todas las conexiones a Internet vuelven a funcionar
       *[other] ha caído una conexión a Internet
    } en { $node }
notify-still = continúa: { $text }
notify-and-more = { $text } (y { $more } más)
notify-began = Inicio: { $time }.{ $lasted ->
        [none] {""}
       *[other] {" "}Duración: { $lasted }.
    }
notify-ago = hace { $span }
notify-without-service = Los clientes estuvieron { $span } sin { $group }.
notify-fix-node = Ha fallado en { $node }. Corríjalo allí y luego: `sudo latido resource clear { $group }`
notify-acknowledge = Se repite cada { $every } hasta que se confirme: `sudo latido notify ack { $name }`
notify-sent-by = Clúster { $cluster }, enviado por { $node }.
notify-test-title = prueba desde { $node }
notify-test-text = Esta es una prueba de `latido notify test`. No hay que hacer nada.
notify-delayed-title = con { $by } de retraso: { $text }
notify-delayed-text = El servidor de correo no lo aceptó al principio. Puede que ya esté resuelto: consulte
    `latido status`.
notify-works = funciona
notify-works-again = { $channel }: las notificaciones vuelven a entregarse
notify-failing = no se pueden entregar las notificaciones: { $why }
notify-acknowledged = { $by } ha reconocido { $subject }
notify-no-quorum = { $node } no tiene contacto con otros nodos y no tiene quórum: { $groups } puede estar sin
    servicio
notify-began-estimated = El inicio se estima por lo último que escribieron los nodos; puede haber sido más
    tarde.
notify-removed = { $name } ya no está configurado
notify-watch-over = { $name } ya no falla, o ya no se vigila
notify-advice = { $reason ->
        [check] En { $node }, consulte `latido resource list` y el registro de ese servicio.
        [resource] En { $node }, consulte `latido resource list` y el registro de ese servicio.
        [start-failed] En { $node }, consulte `latido resource list` y el registro de ese servicio.
        [tracking] Repare ese servicio en { $node }, y pruébelo allí con `latido check --now`.
        [no-proof] Arranque el otro nodo o repare la conexión. Si se ha perdido, `latido status` en { $node } indica la orden que sirve esta copia.
        [unreachable] Revise el cable de { $node } y su switch.
        [outside] Revise el cortafuegos de { $node } con `latido doctor`.
        [address-conflict] Dé otra dirección a la otra máquina, y deje esta fuera del rango del servidor DHCP.
        [lease-over] Arranque los nodos que faltan o el testigo, o repare los enlaces: `latido status` en { $node } los indica.
       *[other] `latido status` en { $node } indica qué hacer.
    }
notify-in-maintenance = { $node } está en mantenimiento, así que { $group } no se reinicia ni se mueve. Para
    terminarlo: `sudo latido maintenance off --all`
notify-affects = Afecta a { $groups }.
