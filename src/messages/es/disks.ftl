### Sistemas de ficheros y DRBD como recursos.

mount-occupied = { $other } está montado en { $there }, y no { $device }: `umount { $there }`, y asegúrese de
    que nada lo vuelva a montar: /etc/fstab, una unidad de systemd
mount-no-directory = no se puede crear el directorio { $there }: { $error }
mount-remains = { $device } sigue montado en { $there }, aquí o en un contenedor
mount-covered = { $over } está montado encima de { $source } en { $there }: `umount { $there }`, y asegúrese
    de que nada lo vuelva a montar
mount-read-only = { $source }, montado en { $there }, ha pasado a solo lectura: el núcleo lo hace cuando
    encuentra errores en un disco; `dmesg` dice cuáles. Con `fsck = true` se reparan antes del próximo montaje
mount-unreadable = { $source }, montado en { $there }, no se puede leer: { $error }; quizá `dmesg` diga por
    qué
mount-silent = { $source }, montado en { $there }, no responde: revise el servidor y la red, o el disco
    (`dmesg`). Si solo es lento, aumente `monitor_timeout`
mount-no-device = no existe { $name } en esta máquina; `lsblk -f` enumera sus discos y sus nombres
mount-shared = { $disk } ya está montado en { $there }. Solo Latido puede montar un disco que se mueve:
    `umount { $there }`, y quítelo de /etc/fstab; para un segundo lugar use `options = "bind"`
mount-not-primary = DRBD no lo ha promovido en este nodo. Escriba `{ $entry }` antes del montaje, en el mismo
    grupo
mount-invalid = no contiene { $fs ->
        [none] ningún sistema de ficheros
       *[other] { $fs }
    }, está dañado, o una de las opciones es desconocida; `dmesg` dice qué, y `blkid { $disk }` lo que
    contiene
mount-unknown-type = este núcleo no conoce { $fs ->
        [none] su sistema de ficheros
       *[other] { $fs }
    }: /proc/filesystems
mount-device-busy = otra cosa lo usa: `lsblk { $disk }` muestra LVM, RAID y DRBD
mount-write-protected = solo se puede leer; si eso basta, `options = "ro"`
mount-needs-repair = hay que repararlo: `fsck { $disk }`, o `fsck = true`
mount-kernel-error = { $error }; quizá `dmesg` diga más
mount-refused = { $disk } no se puede montar: { $why }
mount-no-effect = { $device } no se puede montar en { $directory }: `mount` terminó con el código de salida 0,
    pero ahí no hay nada montado; quite las opciones que ocultan un fallo o montan en segundo plano, como
    `nofail`
mount-program-failed = { $device } no se puede montar en { $directory }: `mount` terminó { $code ->
        [none] por una señal
       *[other] con el código de salida { $code }
    }: { $text }
mount-no-program = { $device } no se puede montar: el programa `mount`: { $error }
mount-no-fsck = { $disk } no se puede comprobar: fsck: { $error }; instálelo, o quite `fsck = true`
mount-damaged = { $disk } está dañado, y fsck no lo repara sin hacer preguntas: ejecute `fsck { $disk }`
mount-fsck-failed = { $disk } no se pudo comprobar: fsck terminó { $code ->
        [none] por una señal
       *[other] con el código de salida { $code }
    }; dice por qué más arriba en el registro
mount-holder = { $name } (proceso { $pid }: { $how ->
        [cwd] trabaja ahí
        [root] tiene ahí su raíz
        [exe] se ejecuta desde ahí
        [fd] tiene un fichero abierto
       *[other] tiene un fichero asignado en memoria
    })
mount-not-unmounted = { $there } no se puede desmontar: { $error }
mount-more-holders = y { $count } más
mount-busy-unknown = { $there } sigue ocupado, y no por ningún proceso: vea si está exportado (`exportfs`), o
    si un fichero suyo es un dispositivo loop (`losetup -a`) o de intercambio (`swapon`)
mount-holders-spared = Latido no se termina a sí mismo ni al primer proceso: ahí no puede haber nada suyo
mount-holders-stay = no terminan, aunque se les ha matado: quizá `dmesg` diga por qué
mount-busy = { $there } sigue ocupado: { $holders }; { $why }
drbd-not-up = el recurso DRBD { $name } no se puede activar: { $why }
drbd-taken-down = { $name } se ha desactivado desde fuera de Latido
drbd-not-promoted = aquí no se puede habilitar la escritura en { $name }: { $why }
drbd-peer-primary = todavía se puede escribir en { $name } desde su par ({ $peer })
drbd-two-primaries = { $why }; { $name } permite dos primarios: ponga `allow-two-primaries no`
drbd-refused = aquí no se habilita la escritura en { $name }: { $why }. Arranque el nodo que tiene los datos
    más recientes, y DRBD los copia solo. Únicamente si ese nodo se ha perdido para siempre, siga con los
    datos de este: `drbdadm primary --force { $name }`
drbd-not-demoted = { $name } no se puede liberar: { $why }; { $by ->
        [none] no se ve quién lo usa
       *[other] lo usa { $by }
    }
drbd-unwritable = aquí no se puede escribir en { $name }: { $why }
drbd-disk-lost = { $name } ha perdido su disco, y no responde ningún par con sus datos
drbd-no-program = aquí falta { $program }: instale el paquete drbd-utils
drbd-user-mount = el montaje { $directory }
drbd-user-process = { $name } (proceso { $pid })
drbd-user-device = el dispositivo { $name }
drbd-no-quorum = no tiene cuórum, así que las escrituras se bloquean o fallan: `drbdadm status { $name }`
    muestra qué pares faltan
drbd-suspended = DRBD ha suspendido su E/S (`suspended:{ $why }`), así que las escrituras se bloquean:
    restablezca la conexión con su par, o `drbdadm resume-io { $name }`
drbd-fails-io = DRBD hace fallar toda su E/S (`force-io-failures`): termine lo que aún tenga abierto el
    dispositivo
drbd-no-disk-yet = todavía no tiene disco
drbd-peer-awaited = su par aún no ha respondido, y puede tener datos más recientes
drbd-diskless = aquí falta su disco. `drbdadm adjust { $name }` lo vuelve a conectar, o dice por qué no; un
    disco nuevo para DRBD necesita antes `drbdadm create-md { $name }`
drbd-attaching = se está conectando su disco
drbd-syncing = sus datos aún se están actualizando
drbd-outdated = sus datos están desfasados: otro nodo siguió escribiendo sin este
drbd-inconsistent = sus datos son inconsistentes: nunca se copiaron del todo a este nodo
drbd-unconfirmed = no se sabe si sus datos son los más recientes: ningún par ha respondido desde que se activó
drbd-state-unknown = no se conoce el estado de sus datos (DRBD dice `{ $other }`)
drbd-flaw-data = aquí sus datos { $disk ->
        [Inconsistent] se están copiando o están incompletos
        [Outdated] están desfasados
        [Diskless] faltan: revise el disco
        [Failed] faltan: revise el disco
       *[other] pueden ser viejos
    } ({ $disk })
drbd-flaw-no-disk = aquí no tiene disco
drbd-flaw-alone = no está conectado: su par puede tener datos más recientes
