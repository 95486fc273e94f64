### `latido upgrade`, `latido uninstall` y `latido bug-report`.

upgrade-no-program = ningún programa nuevo funciona en { $label } ({ $machine }): añada `--program`
    con el archivo latido-VERSIÓN-{ $target }
members-no-unit = Latido no se arrancó con su unidad o su script de arranque: deténgalo antes
members-unknown = --without { $name }: ningún otro nodo o testigo tiene este nombre
members-unreachable = { $why }. Para usar otro destino, añada USUARIO@HOST. Para omitir una máquina,
    añada `--without NOMBRE`
members-wrong-machine = { $destination } es { $name }, que no es otra máquina de este clúster
members-skipped = { $name }: omitido, porque es una placa o un testigo compartido
upgrade-up-to-date = nada que hacer: ya se usa { $version }
upgrade-done = { $version } está en { $names }
upgrade-failback = Para devolver los grupos a sus nodos preferidos cuando le convenga: `latido
    failback`
upgrade-step-versions = pasar de { $old } a { $version }
upgrade-step-packaged = usar { $program } tal como lo instaló el gestor de paquetes
upgrade-step-move = mover { $group } a { $node }, lo que lo interrumpe brevemente
upgrade-step-stopped = dejar Latido detenido
upgrade-step-in-place = sustituir el motor en marcha, lo que no interrumpe nada
upgrade-step-restart = reiniciar { $unit }
upgrade-all-packaged = { $program } pertenece a un paquete: instale el paquete nuevo en cada máquina
    y ejecute `latido upgrade` sin --program
upgrade-not-installed = { $program } no existe: use `latido pair` para instalar una máquina
upgrade-old-package = su paquete tiene { $found }: instale antes allí el paquete de { $version }, lo
    que no reinicia nada
upgrade-mixed-programs = su programa nuevo es { $found }, no { $version }: indique en `--program`
    archivos de una misma versión
upgrade-node-too-old = { $node } ejecuta una versión anterior a { $oldest }, que no puede funcionar
    junto a esta: actualice antes todos los nodos a { $oldest }, con el programa de esa versión
upgrade-program-too-old = el programa nuevo es { $version }, que no puede funcionar junto a este:
    vuelva antes a { $oldest } y continúe con el programa de esa versión
upgrade-problem = { $node }: problema: { $what }
upgrade-check-failed = el `latido check` del programa nuevo falla:{"\u000A"}{ $output }
upgrade-stranded = ningún otro nodo puede asumir { $groups } durante el reinicio
upgrade-edited = el reinicio cargaría cambios de { $path } que nunca se aplicaron: ejecute antes
    `latido apply`
upgrade-unsteady = Latido no se mantiene en marcha
upgrade-other-program = el demonio no ha arrancado desde { $program }
upgrade-no-vote = todavía no vota
upgrade-not-ready = { $node } no podría asumir { $name }
upgrade-not-copied = los archivos de { $name } no se están copiando
upgrade-begun = Actualizando { $node }
upgrade-left = conserva el programa nuevo
upgrade-back-packaged = ha vuelto a { $version }, pero solo hasta su próximo arranque: instale allí
    el paquete anterior
upgrade-back = ha vuelto a { $version }
upgrade-unreachable = inaccesible; vuelve atrás por sí sola si su actualización quedó a medias.
    Repita la orden cuando vuelva
uninstall-failed = { $why }{"\u000A"}No se ha borrado ningún archivo. Donde se detuvo Latido,
    `systemctl enable --now latido` (o `latido-witness`) lo arranca de nuevo.
uninstall-failed-alone = { $why }{"\u000A"}Puede que { $node } ya dé servicio sin Latido: NO vuelva
    a arrancar Latido. Para terminar, ejecute `latido uninstall` en cada máquina.
uninstall-done = Latido se ha quitado de { $names }, salvo lo que el plan conserva
uninstall-both-roles = ejecuta un nodo y un testigo: detenga antes el que pertenece a otro clúster
uninstall-others-stay = Las otras máquinas conservan Latido e indican que falta esta. --all lo
    desinstala también de ellas.
uninstall-loses-vote = { $cluster } pierde el voto de este testigo. { $missing ->
        [none] Un par detendrá todos los grupos en cuanto falle cualquiera de los nodos.
       *[other] No hay contacto con { $missing }, así que un par detiene todos los grupos AHORA.
    }
uninstall-service-ends = Los clientes de { $groups } se quedan sin servicio.
uninstall-could-keep = `--keep-serving { $node }` lo evita.
uninstall-not-removed = { $why }{"\u000A"}Latido ya está detenido y deshabilitado en { $names }.
    Corrija la causa y repita la orden para terminar.
uninstall-not-moved = { $why }{"\u000A"}No se ha borrado nada. Para desinstalar de todos modos,
    ejecute antes `latido stop`.
uninstall-step-stop = detener y deshabilitar { $unit }
uninstall-step-address = quitar la dirección { $address } de { $card }
uninstall-step-card = desactivar { $card }
uninstall-step-remove = borrar { $path }
uninstall-step-keep = conservar { $what }
uninstall-kept-config = /etc/latido, con la configuración y las claves
uninstall-kept-state = { $path }, con el historial y las copias de conflicto
uninstall-kept-users = los usuarios de sistema latido-*, dueños de algunos de estos archivos
uninstall-kept-files = los archivos replicados de { $group }
uninstall-kept-package = el paquete: quítelo con el gestor de paquetes, como en `apt remove latido`
uninstall-last-owner = { $group } se ejecutó por última vez en { $node }, que tiene sus datos más
    recientes
uninstall-stopped = { $node }: { $unit } detenido
uninstall-needs-systemd = --keep-serving necesita systemd, que arrancaría las direcciones y los servicios
uninstall-unknown-node = --keep-serving { $name }: ningún nodo con este nombre está en marcha con un
    latido.toml
uninstall-second-owner = --keep-serving necesita todos los nodos: { $node } conservaría Latido y
    sería un segundo propietario
uninstall-still-standalone = { $unit }, de `latido uninstall --keep-serving`, haría de esta máquina
    un segundo propietario en su próximo arranque. Ejecute allí `systemctl disable --now { $unit }`,
    detenga sus servicios y vuelva a intentarlo
uninstall-unsupported = --keep-serving solo admite direcciones sin `virtual_mac` y servicios de
    systemd, no { $resource } de { $group }. Desinstale sin esa opción y arranque ese grupo a mano
    (docs/uninstall.md)
uninstall-step-unit = escribir y habilitar { $path }, que activa esto en cada arranque: { $all }
uninstall-keeps-serving = { $node } sigue dando servicio, tras un reinicio de sus
    servicios:{"\u000A  "}{ $steps }
uninstall-no-address = { $address } no está en una interfaz con un nombre sencillo: consulte `latido
    status`
uninstall-interrupted = interrumpido: lo detenido o borrado sigue así. Repita la orden para terminar
bug-report-needs-root = solo root puede leer los secretos que hay que ocultar: use sudo
bug-report-failed = no se puede crear { $path }: { $error }; indique otro archivo
bug-report-written = se ha escrito { $path }. Léalo antes de compartirlo: contiene nombres,
    direcciones y la salida de sus scripts
uninstall-volume = solo Latido puede montar el volumen { $name }: ejecute antes `latido volume
    remove { $name }`
