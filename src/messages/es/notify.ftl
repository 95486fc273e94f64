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
notify-stopped-in-outage = { $group } se detuvo a propósito tras una interrupción de { $lasted } (causa:
    { $why })
notify-served = { $node } sirve { $group }
notify-blackout = todos los nodos estuvieron apagados
notify-all-stopped = Latido estuvo detenido en todos los nodos
notify-was-cut-off = { $node } estuvo aislado
notify-runs-now = { $groups } { $groups ->
        [one] funciona
       *[other] funcionan
    } ahora en { $node }
notify-not-taken-over = nadie se ha hecho cargo de { $groups }: { $why }
notify-held = { $node } calla pero parece vivo, así que { $groups } { $groups ->
        [one] sigue
       *[other] siguen
    } allí
notify-two-owners = { $group } funcionó en dos nodos a la vez{ $node ->
        [none] {""}
       *[other] ; lo sirve { $node }
    }
notify-cut-off = { $node } está aislado: no oye a ningún otro nodo
notify-connected-again = { $node } vuelve a oír a los demás nodos
notify-node-back = { $node } ha vuelto
notify-node-was-dead = { $node } cayó y ha vuelto
notify-node-unfenced = no se pudo cortar la corriente a { $node }
notify-node-left = { $node } se detuvo a propósito
notify-node-stays-off = { $node } sigue apagado y no puede tomar el relevo
notify-link = el enlace { $link } de { $ends } { $over ->
        [true] funciona otra vez
       *[other] no funciona
    }
notify-condition = { $name } está { $over ->
        [true] bien otra vez
       *[other] mal
    } en { $node }
notify-still = todavía: { $text }
notify-and-more = { $text } (y { $more } más)
notify-began = Empezó: { $time }.{ $lasted ->
        [none] {""}
       *[other] {" "}Duró: { $lasted }.
    }
notify-ago = hace { $span }
notify-without-service = Los clientes estuvieron { $span } sin { $group }.
notify-fix-node = Ha fallado en { $node }. Arréglelo allí y luego: sudo latido resource clear { $group }
notify-acknowledge = Se repite cada { $every } hasta que se confirme: sudo latido notify ack '{ $subject }'
notify-sent-by = Clúster { $cluster }, avisa { $node }.
notify-test-title = una prueba de { $node }
notify-test-text = Esto es `latido notify test`. No ha pasado nada.
notify-delayed-title = con { $by } de retraso: { $text }
notify-delayed-text = El servidor de correo no lo aceptó al principio. Puede que ya haya pasado: vea `latido
    status`.
notify-works = funciona
notify-works-again = { $channel }: los avisos vuelven a entregarse
notify-failing = no se pueden entregar los avisos: { $why }
notify-acknowledged = { $by } se ocupa de { $subject }
notify-no-quorum = { $node } no oye a ningún otro nodo y no tiene quórum: { $groups } puede estar sin servicio
notify-began-estimated = El inicio se estima por lo último que escribieron los nodos; puede haber sido más
    tarde.
