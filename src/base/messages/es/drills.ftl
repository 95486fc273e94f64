### Reservas probadas, puertos aprendidos y simulacros: src/daemon/engine/sensors/trials y src/daemon/engine/drills.

trial-status = { $state ->
        [tried] { $node } toma el relevo: ya ha servido { $group } tal como es ahora
        [only-started] { $node } debería tomar el relevo: ha arrancado { $group }, pero ninguna comprobación ni puerto
            pudo juzgarlo
        [before-boot] { $node } debería tomar el relevo, pero se probó antes de su último arranque: ejecute `latido drill`
       *[other] { $node } debería tomar el relevo, pero no se ha probado con { $group } tal como es ahora: ejecute
            `latido drill`
    }
trial-in-progress = hay un simulacro en curso en { $node }
trials-unsaved = no se puede escribir { $path }: { $error }. Tras un reinicio, este nodo contará como no probado:
    libere espacio o permita escribir ahí, o elija otro directorio con --state-dir
page-second-untried = Si { $node } falla, { $peer } debería tomar el relevo. { $doubt }
page-any-untried = Si un nodo falla, otro debería tomar el relevo. { $doubt }
page-doubt = { $state ->
        [only-started] Ha arrancado los servicios, pero nada pudo juzgarlos: añada un `check`.
        [before-boot] Se probó antes de su último arranque: ejecute `latido drill`.
       *[other] No se ha probado con { $group }: ejecute `latido drill`.
    }
problem-lack = { $group } no funcionaría en { $node }: { $what }.
lack-port = { $holder ->
        [none] otro programa
       *[other] { $holder }
    } escucha allí en el puerto TCP { $port }. Deténgalo y deshabilítelo, o asígnele otro puerto
lack-setting = allí el núcleo no reenvía paquetes, y el del propietario sí. Ponga `{ $name } = 1` en un archivo de
    /etc/sysctl.d, y ejecute `sysctl --system`
lack-module = allí no se puede cargar el módulo del núcleo { $name }. Instálelo, o reinicie si se actualizó el núcleo
lack-chains = allí faltan las cadenas de Docker en el cortafuegos, como tras reiniciar nftables. Ejecute
    `systemctl restart docker`
problem-drill-refused = Se rechazaron los últimos { $count } simulacros programados de { $group } en { $node }: { $why }.
    Corríjalo y ejecute `latido drill { $group }`.
outage-drill = un simulacro
outage-maintenance = un servicio se detuvo durante el mantenimiento
tracking-owner-only = solo el propietario puede pasar esta comprobación, así que aquí no cuenta

ports-awaited = { $group } se ejecuta en { $node }, pero aún no responde todo esto: { $ports }
ports-silent = { $group } se ejecuta en { $node }, pero nada responde en { $ports }, que respondía con el propietario
    anterior. Revise en qué direcciones escucha el servicio. Si solo es lento, aumente su `start_timeout`. Si el
    puerto no hace falta, añádalo a `ignore_ports` del grupo
ports-unconfirmed = { $ports } de { $group } respondía con el propietario anterior, pero ninguna reserva obtiene
    respuesta de { $node }: revise su cortafuegos con `latido doctor`
outside-fails-here = { $group } pasa sus comprobaciones en localhost, pero { $question } falla en { $node }
    ({ $answer }). Probablemente el servicio no escucha en la dirección flotante: haga que escuche en todas
network-detour = los paquetes a { $address } salen por { $interface }, que no está en esa red, así que los clientes no
    recibirían respuesta. Quite esa ruta (`ip route get { $address }` la muestra), por ejemplo con
    `tailscale set --accept-routes=false`
netlink-list-sockets = listar los sockets TCP

drill-label = simulacro
drill-passed = { $group } pasó a { $node } en { $there } s y dio servicio allí, y ha vuelto a { $origin } en { $back } s
drill-failure = { $group } { $fault ->
        [start] no pudo arrancar en { $node }
        [failing] arrancó en { $node }, pero no dio servicio
        [slow] no dio servicio en { $node } dentro del plazo
       *[unconfirmed] se ejecutó en { $node }, pero no respondió a los demás nodos; revise allí el cortafuegos
    }{ $detail ->
        [none] {""}
       *[other] {" "}({ $detail })
    }
drill-failed = { $what }; ahora: { $state }
drill-failed-fix = corríjalo en { $node }, donde `latido events` da más detalles, y repita `latido drill { $group }`
problem-drill = Ha fallado un simulacro: { $what }. Un relevo también fallaría. Corríjalo y ejecute
    `latido drill { $group }`.
notify-drill = { $over ->
        [true] { $node } ha servido { $group } después de su simulacro fallido
       *[other] ha fallado un simulacro de { $group } en { $node }
    }
drill-not-back = { $group } dio servicio en { $node }, pero no vuelve a darlo en { $origin }{ $detail ->
        [none] {""}
       *[other] {" "}({ $detail })
    }
drill-untried = { $group } no se ha probado en { $node }: { $why }
drill-replaced = otra orden ha terminado el simulacro
drill-interrupted = se interrumpió el simulacro
drill-in-progress = hay otro simulacro en curso
drill-not-moved = no se movió{ $why ->
        [none] {""}
       *[other] , porque { $why }
    }
drill-not-copied = no se pudieron copiar sus últimos archivos
drill-not-serving = tiene que estar dando servicio y en reposo, pero: { $state }
drill-no-standby = { $group } no tiene ningún nodo de reserva
drill-no-standby-fix = añada otro nodo a su `prefer`
drill-no-return = no podría volver: { $why }
drill-cannot-restart = en { $node } falta una unidad, un script o una imagen con que se arrancó
drill-not-in-sync = la copia de sus datos en { $node } no está sincronizada
drill-not-ready-fix = `latido status` en { $node } dice qué falta allí
drill-other-release = { $package } es { $version } en { $owner }, pero { $other } en { $node }, y podría migrar los datos
drill-other-release-fix = instale la misma versión en ambos nodos, o añada `--force` si las dos usan el mismo formato

apply-drill-question = ¿Probar ahora { $groups } en la reserva? Los clientes verán dos interrupciones breves. [s/N]
apply-drill-hint = ha cambiado y no se ha probado en la reserva: { $groups }. Ejecute `sudo latido drill` cuando
    pueda permitirse dos interrupciones breves
apply-drill-begins = simulacro de { $group }
apply-drill-failed = todos los nodos tienen el archivo nuevo, pero el simulacro de { $group } no se ha superado
drill-caution = Un simulacro de { $group } ejecuta { $programs } en la reserva, lo que puede promoverla para siempre
page-drill-caution = { $verdict } { $caution }.
drill-promotes = ejecutaría allí { $program }, que puede hacer algo irreversible, como promover una réplica
drill-promotes-fix = si es inofensivo, añada `--allow { $program }`, o inclúyalo en `allow` de [drill]
drill-promotes-question = { $caution }. ¿Ejecutarlo? [s/N]
apply-drill-promotes = { $caution }. Por eso se omite: `sudo latido drill { $group }` pide su consentimiento
