### Las órdenes que usan ssh: `latido pair`, `latido apply` y lo que comparten.

deploy-continue = ¿Continuar? [s/N]
deploy-not-confirmed = sin confirmar: no se ha cambiado nada (--yes omite la pregunta)
deploy-health = { $name } está { $state ->
        [serving] en servicio
        [starting] arrancando
        [failing] fallando
        [down] sin servicio
        [stopped] detenido
       *[other] en un estado desconocido
    }{ $why ->
        [none] { $owner ->
            [none] {""}
           *[other] {" "}en { $owner }
        }
       *[other] {" "}({ $why })
    }
deploy-finding = { $node }: { $serious ->
        [true] problema
       *[other] aviso
    }: { $what }{"\u000A    "}solución: { $fix }
deploy-interrupted = interrumpido: cada máquina deshace ahora sus cambios sin terminar. Puede
    repetir la orden
deploy-sudo-password = sudo pide una contraseña
deploy-sudo-missing = falta sudo
deploy-no-directory = no se puede subir Latido a { $label }: /var/tmp, /tmp y /usr/bin están llenos,
    son de solo lectura o están montados con `noexec`
deploy-upload-failed = { $lost }, o no se puede escribir en { $dir } de { $label }: ¿está lleno el
    disco?
apply-reloaded = { $node }: configuración recargada ({ $result })
pair-next-sync = A continuación: ejecute `latido apply` aquí y `latido sync setup` en cada nodo
pair-next-apply = A continuación: ejecute `latido apply` aquí
pair-moved = prueba superada ({ $done })
deploy-this-machine = esta máquina
deploy-incompatible = { $program } de { $label } es incompatible ({ $found }): instale antes allí la
    versión { $version }
deploy-cannot-run = no se puede ejecutar { $program }: { $error }
deploy-no-login = no se puede entrar en { $label }: compruebe que `ssh { $label }` funciona
deploy-password = {"["}sudo] contraseña en { $label }:{" "}
deploy-no-password = no se puede leer la contraseña: { $error }
deploy-not-root = no se puede ser root en { $label } ({ $why }): entre como root o como un usuario
    que pueda usar sudo. Para escribir una contraseña, ejecute esta orden en un terminal
deploy-using = { $label } ({ $machine }): se usa { $name }
deploy-using-copy = { $label } ({ $machine }): se usa una copia de este programa
deploy-untrusted = se omite { $name } porque otro usuario puede modificarlo: si confía en él,
    indíquelo con `--program`
deploy-other-version = se omite { $name } porque es { $version }: vuelva a compilarlo
deploy-no-program = Latido no está instalado en { $label }, y ningún programa de aquí funciona en
    esa máquina ({ $machine }). Instale allí el paquete de Latido. O ejecute `packaging/release
    { $target }` en las fuentes de Latido y repita esta orden en ese directorio, o con `--program
    DIRECTORIO`
deploy-cannot-read = no se puede leer { $name }: { $error }
deploy-not-a-program = { $name } no es un programa de Linux: indique en `--program` el archivo
    latido-VERSIÓN-{ $target }, no un archivo comprimido ni un paquete
deploy-upload-broken = el programa subido falla en { $label }: { $output }
deploy-lost = se ha perdido la conexión con { $label }
deploy-stopped = Latido se ha detenido: consulte `journalctl -u latido`
deploy-same-name = dos de las máquinas se llaman { $name }: compruebe que HOST es otra máquina y dé
    a cada una su nombre con `hostnamectl set-hostname NOMBRE`
deploy-busy = sigue en marcha otro `latido pair`, `adopt`, `apply` o `upgrade`
deploy-waiting = { $busy }; esperando a que termine
deploy-timeout = tiempo agotado tras { $seconds } s: { $what }
deploy-lost-at-end = { $lost } en el último paso, así que puede deshacer sus cambios: repita la
    orden
deploy-rolling-back = Ha fallado. Deshaciendo los cambios.
deploy-rolled-back = cambios deshechos
deploy-unreachable = inaccesible; deshace sus cambios por sí sola, salvo que se haya quedado sin
    corriente. Repita la orden cuando vuelva
deploy-test-needs-version = la prueba necesita esta versión de Latido en todos los nodos
deploy-no-own-address = no tiene dirección propia en la subred de { $address }
deploy-firewall-untested = { $node }: no se ha probado su cortafuegos: { $why }
deploy-port-closed = { $node }: aviso: { $port } está cerrado: no llegan los paquetes de prueba de
    { $sender }, así que puede que aquí no se atienda a los clientes{"\u000A    "}solución: { $fix }
deploy-no-firewall = allí no se ha encontrado ningún cortafuegos: permita { $port } en el switch o
    el punto de acceso
deploy-dry-run = simulacro: no se ha cambiado nada
deploy-fix-or-force = corrija los problemas anteriores, o añada --force para ignorarlos
deploy-unchanged = { $why }{"\u000A"}No se ha cambiado nada.
deploy-connecting = Conectando con { $destination }
deploy-detour = { $destination } no responde: se prueba la misma máquina en { $address }
deploy-planned = Previsto en { $node }:{"\u000A  "}{ $steps }
deploy-not-heard = no llegan latidos de { $node }
deploy-step-install = instalar { $program }
deploy-step-write = escribir { $path }
apply-heartbeat = usa los archivos de Heartbeat: ejecute antes `latido migrate`
apply-not-paired = { $path } no existe: ejecute antes `latido pair`
apply-no-file = { $path } no existe
apply-modified = { $path } ha cambiado entretanto: revíselo y repita la orden
apply-skipped = { $node }: omitido; repita aquí `latido apply` cuando vuelva
apply-done = nodos actualizados: { $nodes }
apply-not-running = { $node }: Latido no está en marcha; arránquelo con `systemctl start latido`
apply-written = { $node }: archivo escrito; Latido no está en marcha; arránquelo con `systemctl
    start latido`
apply-earlier-edits = el archivo no tiene cambios, pero hay cambios anteriores sin aplicar. Ejecute
    `latido apply --file { $edited }` o borre ese archivo
apply-up-to-date = nada que hacer: los nodos ya tienen este archivo
apply-unknown-node = --without { $node }: los nodos son { $nodes }
apply-unreachable = { $why }. Para usar otro destino: `latido apply USUARIO@HOST`. Para omitir un
    nodo caído: `latido apply --without NODO`
apply-wrong-machine = { $destination } es { $name }, que no es otro nodo por actualizar
apply-changes = Cambios en { $nodes }:{"\u000A"}{ $diff }{"\u000A"}
apply-diverged = { $node }: aviso: su archivo ya difiere del de este nodo y puede ser el más
    reciente. Revise los cambios anteriores.
apply-other-edits = { $path } tiene otros cambios sin aplicar. Copie a su versión lo que necesite y
    añada --force para sobrescribirlo
apply-missed-update = su archivo se actualizó mientras este nodo estaba caído. Ejecute allí `latido
    apply`, o añada --force para deshacer esa actualización
apply-no-guards = su Latido no puede comprobar el cambio: `latido upgrade` pone la misma versión en todos los
    nodos
apply-check-passed = { $node }: comprobación superada
apply-retry = Se ha restaurado el archivo anterior. Sus cambios están en { $edited }{"\u000A"}Para
    reintentarlo: latido apply --file { $edited }
apply-still-edited = { $why }{"\u000A"}No se ha aplicado nada, pero este nodo leerá su archivo en el
    próximo arranque.
apply-applying = Aplicando. Si se interrumpe, sus cambios están en { $edited }
apply-after-rollback = {"\u000A"}Tras deshacer los cambios: { $still }. Consulte `latido status`.
apply-edits-saved = { $node }: los cambios sin aplicar están guardados en { $edited }
apply-edits-moved = { $node }: los cambios anteriores están ahora en { $edited }.{ $number }
apply-checks-pending = faltan comprobaciones por superar: { $health }
pair-not-running = aquí no funciona ninguna pareja: indique la otra máquina, como en `latido pair
    pi`
pair-setting-up = Instalando. Ctrl-C deshace todos los cambios.
pair-no-init = no tiene systemd, OpenRC ni /etc/init.d: haga la instalación a mano (docs/by-hand.md)
pair-heartbeat = tiene archivos de Heartbeat: consulte docs/from-heartbeat.md
pair-other-source = Latido está en marcha con { $source }: deténgalo antes
pair-dhcp-on-cable = { $name }: aviso: un gestor de red espera DHCP en el cable
    directo{"\u000A    "}solución: { $advice }
pair-step-raise = activar { $name } cada vez que arranque Latido
pair-step-start = arrancar { $unit }
pair-step-enable = habilitar { $unit }
pair-needs-address = una pareja nueva necesita una dirección flotante: añada --address
    192.168.0.20/24, con una dirección libre de su LAN
pair-exists = { $file } ya existe y no contiene { $other }. Para cambiar una pareja, edite ese
    archivo y ejecute `latido apply`
pair-edited = { $file } ha cambiado desde que Latido lo cargó: ejecute antes allí `latido apply`, o
    `latido reload` si el otro nodo está caído
pair-namesake = otra máquina sigue funcionando como { $node }: apáguela
pair-files-differ = las máquinas tienen versiones distintas de { $file }: ejecute `latido apply` en
    la que tiene el archivo correcto, o detenga Latido en la otra y borre su archivo
pair-missing = falta { $path }
pair-keys-differ = las máquinas tienen claves distintas en { $path }: borre el archivo incorrecto, o
    arranque Latido en la máquina que tiene el correcto
pair-unknown-witness = la configuración existente no tiene un testigo con este nombre, o no tiene un
    enlace UDP hacia él: consulte docs/witness.md
pair-witness-namesake = hay otro testigo en marcha con este nombre: apáguelo
pair-other-cluster = /etc/latido tiene los archivos de otro clúster. Bórrelos, o consulte
    docs/witness-by-hand.md para compartir un testigo
pair-complete = Todo está ya instalado y en marcha. Para cambiar de versión, use `latido upgrade`.
pair-using-file = {"\u000A"}Se usa { $file } de { $node }{"\u000A"}{ $diff }
pair-then-sync = Después, `latido sync setup`, que inicia la replicación de archivos.
pair-then-switchover = Después, como prueba, un traspaso al otro nodo y otro de vuelta.
pair-nightly-drill = A las 04:00, Latido probará la reserva si ha arrancado de nuevo o ha cambiado, con dos
    interrupciones breves. --no-drill lo omite.
pair-address-of-daemon = --address está en uso en esta máquina, donde funciona { $name }. Para
    sustituir { $name } y conservar sus direcciones, ejecute `latido adopt`
pair-address-in-use = --address está en uso en esta máquina: elija una dirección libre
pair-started = { $node }: { $unit } arrancado
pair-no-link = no funciona ningún enlace con el otro nodo
pair-checks-passed = { $node }: `latido check` y `latido doctor` superados
pair-sync-ready = La replicación de archivos está lista; `latido sync status` muestra su avance.
pair-testing = Probando un traspaso
pair-running = { $one } y { $other } están en marcha
pair-problem = Problema: { $problem }
pair-page = Página de estado: { $url }
pair-witness-added = El testigo { $witness } { $safe ->
        [true] impide ahora que haya dos propietarios
       *[other] ya vota, pero puede haber dos propietarios hasta que corrija lo anterior
    }
pair-next-service = A continuación: añada un servicio a /etc/latido/latido.toml y ejecute `latido
    apply`
pair-next-test = Para probar la pareja cuando le convenga: `latido switchover`
pair-fix-manager = marque { $card } como no gestionada en el gestor de red
pair-fix-dhcpcd = añada `denyinterfaces { $card }` al principio de /etc/dhcpcd.conf y ejecute
    `dhcpcd --rebind`
pair-fix-ifupdown = escriba `iface { $card } inet manual` en /etc/network/interfaces
pair-port-skipped = Se ha omitido un puerto de { $error }
pair-address-on = { $address } en { $card }
pair-no-subnet = ninguna interfaz conectada está en la subred de la dirección flotante (tiene
    { $own }). Elija una dirección libre de una subred común a ambos nodos
pair-found = Se ha encontrado { $what }: { $one } en { $here }, { $other } en { $there }
pair-lan = la LAN
pair-serial = un cable serie
pair-crossover = un cable cruzado
pair-second-path = un segundo camino por la LAN
pair-no-frames = no llegan tramas de prueba de { $sender } a { $card }. Permita { $port } en el
    cortafuegos de cada máquina y compruebe que ningún otro programa usa ese puerto
pair-fix-on = {"\u000A    "}solución en { $node }: { $fix }
pair-unicast = aviso: no llegan las difusiones, así que el archivo indica la dirección actual de
    cada máquina para unicast. Estas direcciones no deben cambiar.{"\u000A  "}{ $why }
pair-dhcp-lease = { $node }: aviso: { $address } viene de DHCP{"\u000A    "}solución: resérvela en
    el router o hágala estática
pair-serial-skipped = { $node }: puerto serie sin probar: { $why }
pair-try-serial = ¿Buscar un cable nuevo enviando tramas de prueba a { $ports }? [s/N]
pair-no-answer = { $node }: se ha probado { $ports }: no llega nada
pair-on-switch = { $node }: se ha probado { $port }: está conectado a la LAN, no al otro nodo
pair-looped = { $node }: se ha probado { $port }: recibe sus propias tramas. Su hilo TX va a su propio RX
pair-one-way = El cable solo funciona de { $sender } ({ $from }) a { $receiver } ({ $to }). Revise el hilo que va de
    { $start } en { $receiver } a { $end } en { $sender }, y repita esta orden
pair-wire-sends = { $place ->
        [header] la patilla 8 (TXD, GPIO 14)
       *[other] TX
    }
pair-wire-receives = { $place ->
        [header] la patilla 10 (RXD, GPIO 15)
       *[other] RX
    }
pair-no-serial-port = { $node }: puertos serie sin probar, porque { $other } no tiene ninguno libre: { $ports }
pair-uart-needs = { $node }: para un cable en las patillas 8 y 10 ({ $port }), en /boot/firmware: { $steps }
pair-check-wires = Para un cable serie, una TX con RX, RX con TX y masa con masa (en una Pi: patillas 8, 10 y 6)
pair-port-renamed = { $node }: { $new } sustituye a { $old }
pair-one-node = Latido funciona solo en un nodo: ejecute antes esta orden sin --witness
pair-witness-rule = solo una pareja con la regla `assume-dead` recibe así un testigo. Para otros
    clústeres, consulte docs/witness-by-hand.md
pair-witness-wait = Esperando { $seconds } s, hasta que vote el tercer votante
pair-witness-heard = { $node }: recargado; oye a { $witness }
deploy-step-reload = recargar Latido
adopt-step-replace = detener y deshabilitar { $old }; iniciar y habilitar Latido con { $source }
adopt-step-keep = mantener { $group } en marcha aquí{ $pinned ->
        [true] , hasta `latido failback`
       *[other] {""}
    }
adopt-restarts-services = A diferencia de { $old }, Latido reinicia un servicio que se ha detenido. Una tarea que
    detenga uno, como una copia de seguridad, debe ejecutar antes `latido maintenance on`.
adopt-order = Primero se sustituye el nodo en espera; hasta el final no hay ninguno.
pair-voter-ports = Permita el puerto UDP 694 en los cortafuegos de las tres máquinas; para un testigo
    el 695, si el enlace de los nodos es unicast
pair-stranger = { $name } no es uno de los nodos ({ $nodes }). Para añadirlo como un nodo más: `latido
    node add { $host }`. Un sustituto necesita el nombre del nodo al que sustituye: ejecute en él
    `hostnamectl set-hostname NAME`, y cree /etc/cloud/cloud-init.disabled si tiene cloud-init
node-not-running = Latido no está en marcha aquí: ejecute este comando en un nodo en marcha
node-present = nada que hacer: { $name } ya es un nodo
node-replace = { $name } ya es un nodo. Para instalarlo de nuevo: `latido pair { $host }`
node-no-lan = sin una dirección flotante no se conoce la LAN: añada el nodo a `nodes` en latido.toml
    y repita este comando
node-unknown = { $name } no es un nodo: los nodos son { $nodes }
node-last-two = un clúster necesita dos nodos. Para sustituir uno: `latido pair HOST`. Para deshacer el
    clúster: `latido uninstall`
node-self = un nodo no puede quitarse a sí mismo: ejecute este comando en un nodo que se queda
node-one-at-a-time = latido.toml tiene otros cambios en los nodos, los testigos o el nombre del clúster:
    deshágalos y cambie un solo nodo cada vez
node-needs-all = todos los nodos que se quedan deben estar en marcha, y no se oye a { $node }: inícielo
    primero. Si ya no existe, sustitúyalo con `latido pair HOST`
node-lists-differ = los nodos funcionan con listas distintas de nodos o testigos, así que `latido status` puede
    confundir sus nombres. Corrija { $path } en el nodo con la lista equivocada, y reinicie Latido en él
node-in-use = Latido está en marcha o habilitado allí: ejecute primero `latido uninstall` en esa máquina
node-step-stop = detener { $unit }
node-step-disable = deshabilitar { $unit }
node-no-outage = Los grupos siguen en marcha.
node-outage = Todos los grupos se detienen y se inician de nuevo: los clientes quedan sin servicio { $waits ->
        [true] unos diez segundos
       *[other] unos segundos
    }.
node-two-voters = Quedan dos votantes, así que la regla pasa a ser `{ $rule }`: vea docs/rules.md.
node-added = { $name } ya es un nodo. Para probarlo: `latido drill`
node-removed = Se ha quitado { $name }. { $reached ->
        [true] Conserva sus archivos y la clave del clúster
       *[other] No se pudo contactar: si vuelve, ejecute en él `latido uninstall`. Tiene la clave del clúster
    }: `latido key --help` muestra cómo cambiarla
node-port-closed = { $node }: { $port } está cerrado, así que no llegarían los latidos de { $sender }{"\u000A    "}solución: { $fix }
