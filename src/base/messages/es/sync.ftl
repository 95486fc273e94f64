### Archivos que se copian entre nodos.

sync-root-missing-on = { $root } no existe en { $owner }: móntelo allí, o créelo
sync-owner-cannot-read = { $owner } no puede leer { $path }: { $error }; revíselo allí con `ls -ld` y
    `dmesg`
sync-rsync-missing = aquí falta rsync: apt install rsync
sync-rsync-missing-on = falta rsync en { $owner }: allí, apt install rsync
sync-no-common-protocol = no hay ningún protocolo común
sync-rsync-incompatible = el rsync de { $owner } y el de aquí son incompatibles: { $why }; actualícelos
sync-owner-stalled = { $owner } lleva una hora sin enviar nada: revise su disco
sync-rsync-killed = rsync terminó por la señal { $signal }
sync-rsync-code = código { $code } de rsync
sync-connection-broke = la conexión con { $owner } se cortó: { $why }
sync-disk-full = el disco de { $place } está lleno ({ $none ->
        [true] no quedan inodos
       *[other] { $mib } MiB libres
    }): libere espacio allí
sync-quota = la cuota de { $place } está agotada: auméntela, o libere espacio
sync-read-only = { $place } es de solo lectura: el kernel hace eso cuando el disco falla; consulte `dmesg`, y
    vuelva a montarlo
sync-disk-warning = { $place } está lleno o es de solo lectura, así que { $group } prefiere otro nodo:
    libere espacio, o vea `dmesg`
sync-disk-fails = el disco de { $place } falla: consulte `dmesg`
sync-unwritable-immutable = no se puede escribir { $path }: { $why }; `lsattr` muestra si es inmutable
sync-unwritable = no se puede escribir { $path }: { $why }
sync-state-disk-full = el disco de { $place } está lleno, así que no se pueden guardar copias de
    conflicto: libere espacio allí
sync-record-unsaved = no se puede registrar la antigüedad de los archivos de { $group }, así que tras un
    reinicio podrían servirse otros más antiguos: { $why }; permita la escritura
sync-root-empty = { $root } está vacío en { $owner }, y los archivos de aquí se conservan: monte su disco en
    { $owner }, o consulte las opciones con `latido sync resolve`
sync-mass-deletion = a { $owner } le faltan { $files } de los { $here } archivos de { $root }, y no consta
    que se hayan borrado: no se copia nada hasta que usted decida con `latido sync resolve`
sync-mount-in-the-way = { $dir } no es un directorio en { $owner }, y aquí tiene un disco montado dentro:
    `umount { $disk }`
sync-target-unmounted = { $root } no recibe archivos, porque un disco suyo no está montado aquí: `mount
    { $disk }`
sync-late-files-restored = { $group }: se { $files ->
        [one] restauró 1 archivo
       *[other] restauraron { $files } archivos
    } que solo tenía { $node }, como { $first }
sync-late-files-failed = { $group }: no se pueden restaurar en { $owner } los archivos que nunca recibió
    ({ $why }): ejecute `latido sync resolve --merge`
sync-saved-own = { $group }: hay copias de conflicto de { $files ->
        [one] 1 archivo
       *[other] { $files } archivos
    } que { $owner } nunca recibió, como { $first }: consulte `latido sync kept`
sync-saved-lost = { $group }: hay copias de conflicto de { $files ->
        [one] 1 archivo
       *[other] { $files } archivos
    } que { $owner } puede haber perdido, como { $first }: consulte `latido sync kept`
sync-undeleted = { $group }: { $files ->
        [one] 1 archivo borrado aquí ha vuelto
       *[other] { $files } archivos borrados aquí han vuelto
    } desde { $owner }, como { $first }: consulte `latido sync resolve`
sync-conflict-unsaved = { $path } no se puede guardar como copia de conflicto, así que no se sobrescribe:
    { $error }; libere espacio en { $place }
sync-conflicts-limit = { $path } difiere del archivo de { $owner } y no se sobrescribe, porque las copias de
    conflicto de { $group } superarían kept_mib = { $limit }: auméntelo, o consulte las opciones con
    `latido sync resolve`
sync-conflicts-unwritable = no se pueden escribir las copias de conflicto, así que no se sobrescribe nada:
    { $error }; libere espacio en { $place }
sync-no-thread = no se puede iniciar un hilo: { $error }
sync-flush-failed = los archivos no se pueden escribir en el disco: { $error }
sync-newer-files-gone = { $group }: los archivos que han desaparecido aquí eran más recientes que los que
    sirve { $node }. Si su disco se puede volver a montar, hágalo: pasarán a ser copias de conflicto
sync-went-back = { $group }: la copia de { $node } ha retrocedido en el tiempo, como al restaurar una imagen o
    una instantánea. Se sustituye por los archivos de { $good }; lo escrito en ella desde entonces pasa a ser
    copias de conflicto
sync-went-back-chosen = { $group }: la copia de { $node } ha retrocedido en el tiempo, pero se ha elegido. Los
    archivos que sustituye en { $me } pasan a ser copias de conflicto
sync-ssh-missing = aquí falta ssh: apt install openssh-client
sync-ssh-not-started = no se puede iniciar ssh: { $error }
sync-unreachable = inaccesible
sync-silent = lleva 20 s sin responder
sync-connection-ended = la conexión ha terminado
sync-key-rejected = { $last } (si se reinstaló uno de los dos, ejecute `latido sync setup` en ambos)
sync-unexpected-answer = respuesta inesperada: { $answer }
sync-refused = rechazado: { $why }
sync-old-term = envía con el mandato { $term }, y el actual es { $present }: consulte `latido status` allí
sync-settings-differ = sus `{ $key }` de [[sync]] son [{ $theirs }], y aquí son [{ $ours }]: escriba lo mismo
    en ambos archivos, y después ejecute `latido reload`
sync-bad-changes = su lista de cambios no se puede leer: { $error }
sync-behind = { $text }{ $files ->
        [0] {""}
        [one] : falta 1 archivo ({ $mib } MiB)
       *[other] : faltan { $files } archivos ({ $mib } MiB)
    }; consulte `latido sync status`
sync-not-receiving = de { $owner } no llegan archivos: { $why }
sync-older = sus archivos son { $age } más antiguos que los de { $owner }
sync-not-compared = hace { $age } que sus archivos no se comparan con los de { $owner }
sync-no-address = no se conoce ninguna dirección de { $node }, porque no llegan latidos por UDP: añada su
    dirección a [[sync]]: `hosts = ["192.0.2.7"]`
sync-port-closed = { $node } funciona, pero nada escucha en { $address }, puerto TCP { $port }: su
    configuración necesita el mismo [[sync]]; después ejecute `latido reload` allí
sync-port-closed-stopped = nada escucha en { $address }, puerto TCP { $port }: arranque Latido en
    { $node }
sync-port-filtered = { $address } no responde en el puerto TCP { $port }: si { $node } funciona, lo
    bloquea un cortafuegos. Allí: `ufw allow { $port }/tcp`, o `firewall-cmd --permanent
    --add-port={ $port }/tcp && firewall-cmd --reload`, o `nft insert rule inet filter input tcp dport
    { $port } accept`
sync-cannot-connect = no se puede conectar con { $node }: { $why }
sync-keys-unknown = { $node } y { $me } no conocen la clave del otro: ejecute `latido sync setup` en ambos
sync-peer-gone = { $node } ha cerrado la conexión: { $why }
sync-program-missing = aquí falta { $name }: `{ $install } { $package }`
sync-package-missing = aquí falta { $name }: instale { $package }
sync-bad-key = { $file } no es una clave pública: borre { $dir }, y ejecute `latido sync setup` en todos
    los nodos
sync-bad-path = { $path }: ssh no puede leer una ruta así: no use comillas, `\`, `%` ni `$` en el nombre
    del clúster ni en --state-dir
sync-keygen-failed = ssh-keygen no puede crear una clave: { $why }
sync-state-unwritable = { $path }: { $error }: no se pueden copiar archivos hasta que se pueda escribir en
    { $dir }
sync-port-taken = los otros nodos no pueden obtener archivos de aquí: no se puede abrir el puerto TCP
    { $port }: { $error }; `ss -ltnp sport = :{ $port }` muestra qué lo usa
sync-not-sending = desde aquí no se envían archivos: { $why }
sync-hosts-deny = desde aquí no se envían archivos: sshd rechaza a los otros nodos, como indica
    /etc/hosts.deny: añádalos a /etc/hosts.allow: `sshd: 192.0.2.7`
sync-unlock-root = `usermod -p '*' root` lo desbloquea, sin contraseña
sync-see-sshd-config = consulte sshd_config(5)
sync-root-denied = desde aquí no se envían archivos: sshd no deja entrar a root ({ $why }): { $fix }
sync-sshd-config = sshd rechaza su configuración: { $why }
sync-root-shell = el shell de root es { $shell }, con el que sshd no puede iniciar nada: `usermod -s
    /bin/sh root`
sync-source-full = el disco de { $disk } está lleno: libere espacio allí; los archivos que hayan quedado
    truncados se copian tal cual
sync-source-part-unmounted = { $path } no se envía, porque un disco que contiene no está montado: `mount
    { $disk }`, o borre ese directorio si ningún nodo necesita sus archivos
sync-source-unmounted = { $path } no se envía, porque su disco no está montado: `mount { $disk }`. Si ha
    retirado ese disco, quítelo de /etc/fstab y reinicie Latido
sync-source-not-directory = no se envía nada de `paths`, porque { $path } no es un directorio ni un archivo
    normal: indique su destino o su directorio superior
sync-target-disk-lost = no se reciben archivos, porque el disco de { $disk } ya no está montado: móntelo, o
    ejecute `rmdir { $disk }` para usar el disco que hay debajo
sync-target-lossy = el sistema de archivos de { $path } ignora las mayúsculas o los permisos, como FAT, así que se
    perderían o se expondrían archivos: formatéelo como ext4
sync-no-room-for-order = { $group }: no hay espacio para preparar { $mib } MiB, así que sus archivos se actualizan
    por pasos, y un relevo podría servir entretanto archivos viejos y nuevos: libere espacio en este nodo
sync-unknown-account = { $path } pertenece a { $name } en { $owner }, pero a { $other } aquí, donde no existe
    { $name }: ejecute aquí `{ $add } { $name }` y luego `latido sync now`, o añada la ruta a `no_warn`
sync-other-uid = el usuario { $name } tiene el UID { $theirs } en { $owner } y { $ours } aquí, así que no sería dueño
    de { $path } tras un relevo: ejecute aquí `usermod -u { $theirs } { $name }`, o añada la ruta a `no_warn`
sync-other-gid = el grupo { $name } tiene el GID { $theirs } en { $owner } y { $ours } aquí, así que no sería dueño
    de { $path } tras un relevo: ejecute aquí `groupmod -g { $theirs } { $name }`, o añada la ruta a `no_warn`
sync-system-accounts = no se reemplaza { $path }, porque cambiarían las cuentas de sistema { $names }: iguálelas en
    todos los nodos, o quite el archivo de `paths`
sync-database = un relevo puede dañar la base de datos { $kind } { $path }{ $more ->
        [0] {""}
       *[other] {" "}y { $more } más
    }: use un volumen (docs/volumes.md), o añada "{ $name }" a `exclude` y copie un volcado. Si no está en uso, añádala a
    `no_warn`
sync-mapped-file = no se sabe si las copias de { $path } están al día, porque un programa lo escribe mediante un
    mapa de memoria: use un volumen (docs/volumes.md), o añada "{ $name }" a `exclude` o a `no_warn`
sync-source-missing = no se envía ninguno de los `paths`, porque { $path } no existe: créelo o monte su
    disco
sync-receiver-is-better = { $node } tiene archivos más recientes o completos que el propietario, y los
    conserva
sync-release-too-old = { $node } ejecuta una versión anterior a la 0.4.0, por lo que no se copian
    archivos: actualícelo
sync-may-be-older = sus archivos son copias de los de { $owner }, y pueden ser más antiguos
sync-unverified = sus archivos son copias de los de { $owner }, y no se han comparado desde el arranque
sync-not-a-receiver = según la configuración de { $me }, { $node } no recibe archivos de { $group }
sync-unwatched = los archivos de { $group } no se vigilan: { $error }: consulte `latido sync status`
sync-starts-on-old-files = { $group } arranca aquí: { $why }
sync-wrong-name = { $node } dice llamarse { $name }
sync-not-owner = { $me } no es el propietario de { $group }
sync-make-writable = { $place }: { $error }: permita la escritura
sync-peer-lags = los archivos de { $group } en { $node } llevan más de { $lag } de retraso, y si tomara el
    grupo se perdería lo que le falta: `latido sync pending` lo enumera, `latido status` en { $node } dice
    por qué
sync-started-uncompared = sus archivos pueden ser más antiguos que los de { $node }: todavía no se habían
    comparado
sync-started-lagging = sus archivos son los que { $node } tenía hace { $lag } s
sync-started-lacking = falta lo que { $node } escribió en sus últimos { $lag } s: { $files } archivos,
    { $kib } KiB. Cuando vuelva { $node }, se restaurarán los archivos nuevos, y los demás cambios se
    guardarán como copias de conflicto (`latido sync kept`)
copies-better-elsewhere = { $name } no se ejecuta en ningún nodo: { $node } tiene archivos más recientes o
    completos que { $me }, y no lo arranca. Consulte `latido status` en { $node }; mientras tanto sus archivos
    se copian aquí.
copies-unsure-waits = { $name } no se ejecuta en ningún nodo: puede haber archivos más recientes en { $away }.
    Encienda { $away } y arranque Latido allí, o repare la conexión. Si no es posible: `latido sync resolve --group
    { $name } --keep { $me }`
copies-incomplete-waits = { $name } no se ejecuta en ningún nodo: { $me } no tiene todos sus archivos, y no
    hay contacto con { $away }. Encienda { $away } y arranque Latido allí. Si sus archivos se han perdido para
    siempre, restaure aquí una copia de seguridad, y después:
    `latido sync resolve --group { $name } --keep { $me }`
copies-conflicts = { $node } tiene copias de conflicto de archivos de { $name } que nadie ha revisado:
    `latido sync kept --all-nodes` las enumera, `latido sync resolve` muestra las opciones.
copies-owner-damaged = { $name } funciona en { $node }, donde han desaparecido casi todos sus archivos:
    monte su disco, o arranque un nodo que los tenga. Si se borraron a propósito: `latido sync resolve
    --group { $name } --keep { $node }`
copies-standby-damaged = han desaparecido archivos de { $name } en { $node }, así que no puede
    hacerse cargo: revise su disco. Se vuelven a copiar desde el propietario.
copies-standby-incomplete = { $node } todavía no ha recibido todos los archivos de { $name }, así que no
    puede hacerse cargo: `latido sync status` muestra el progreso.
copies-unsure-serves = { $name } funciona en { $me } con archivos que quizá no estén al
    día: puede haber otros más recientes en { $away }. Encienda { $away } y arranque Latido
    allí. Si no es posible: `latido sync resolve --group { $name } --keep { $me }`
sync-column-group = ARCHIVOS DE
sync-column-state = ESTADO
sync-line = { $sends ->
        [true] hacia
       *[other] desde
    } { $node }{ $connected ->
        [true] {""}
       *[other] , sin conexión
    }: { $missing }
sync-line-left = { $files ->
        [one] 1 archivo
       *[other] { $files } archivos
    } por copiar{ $size }
sync-line-no-receiver = ningún otro nodo los recibe
sync-line-no-sender = ningún nodo envía: los archivos quedan como están
sync-line-conflicts = copias de conflicto de { $files ->
        [one] 1 archivo
       *[other] { $files } archivos
    }: latido sync kept
sync-line-complete = al día
sync-line-no-change = no hay cambios pendientes
sync-line-behind = { $lag } de retraso, { $left }
sync-line-comparing = se está comparando todo
sync-line-comparing-left = comparando, { $left }
sync-line-uncompared = todavía no se ha comparado nada
sync-line-behind-at-least = al menos { $lag } de retraso, { $left }
sync-source-emptied = no se envía nada, porque han desaparecido archivos de { $group }
sync-source-altered = algunos archivos de { $group } faltan aquí o son más antiguos de lo que eran: arranque
    un nodo que los tenga, o acéptelo con `latido sync resolve`
sync-directories-unwatched = { $unwatched } de { $directories } directorios por debajo de { $paths } no se
    vigilan, así que sus cambios se envían tarde; aumente el límite con
    `sysctl fs.inotify.max_user_watches={ $enough }`
sync-cannot-watch = los archivos no se pueden vigilar, así que sus cambios no se envían: { $error }; si hay
    demasiados archivos abiertos, aumente el límite con `sysctl fs.inotify.max_user_instances=1024`
