### Sistemas de archivos y DRBD como recursos.

mount-occupied = { $other } está montado en { $there }, y no { $device }: `umount { $there }`, y asegúrese de
    que nada lo vuelva a montar: /etc/fstab, una unidad de systemd
mount-no-directory = no se puede crear el directorio { $there }: { $error }
mount-remains = { $device } sigue montado en { $there }, aquí o en un contenedor
mount-covered = { $over } está montado encima de { $source } en { $there }: `umount { $there }`, y asegúrese
    de que nada lo vuelva a montar
mount-read-only = { $source }, montado en { $there }, ha pasado a solo lectura: el kernel lo hace cuando
    encuentra errores en un disco; `dmesg` dice cuáles. Un volumen, o un montaje con `fsck = true`, se repara
    en su próximo arranque
mount-unreadable = { $source }, montado en { $there }, no se puede leer: { $error }; consulte `dmesg`
mount-silent = { $source }, montado en { $there }, no responde: revise el servidor y la red, o el disco
    (`dmesg`). Si solo es lento, aumente `monitor_timeout`
mount-no-device = no existe { $name } en esta máquina; `lsblk -f` enumera sus discos y sus nombres
mount-shared = { $disk } ya está montado en { $there }. Solo Latido puede montar el disco de un grupo:
    `umount { $there }`, y quítelo de /etc/fstab; para un segundo punto de montaje use `options = "bind"`
mount-not-primary = DRBD no lo ha promovido en este nodo. Escriba `{ $entry }` antes del montaje, en el mismo
    grupo
mount-invalid = no contiene { $fs ->
        [none] ningún sistema de archivos
       *[other] { $fs }
    }, está dañado, o una de las opciones es desconocida; `dmesg` dice qué, y `blkid { $disk }` lo que
    contiene
mount-unknown-type = este kernel no admite { $fs ->
        [none] su sistema de archivos
       *[other] { $fs }
    }: consulte /proc/filesystems
mount-device-busy = dispositivo ocupado: `lsblk { $disk }` muestra LVM, RAID y DRBD
mount-write-protected = protegido contra escritura; para montarlo en solo lectura, use `options = "ro"`
mount-needs-repair = hay que repararlo: `fsck { $disk }`, o `fsck = true`
mount-kernel-error = { $error }; consulte `dmesg`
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
mount-damaged = { $disk } está dañado, y fsck no lo repara automáticamente: ejecute `fsck { $disk }`
mount-fsck-failed = { $disk } no se pudo comprobar: fsck terminó { $code ->
        [none] por una señal
       *[other] con el código de salida { $code }
    }; dice por qué más arriba en el registro
mount-holder = { $name } (proceso { $pid }: { $how ->
        [cwd] directorio de trabajo
        [root] directorio raíz
        [exe] ejecutable
        [fd] archivo abierto
       *[other] archivo asignado en memoria
    })
mount-not-unmounted = { $there } no se puede desmontar: { $error }
mount-more-holders = y { $count } más
mount-busy-unknown = { $there } sigue ocupado, y no por ningún proceso: vea si está exportado (`exportfs`), o
    si un archivo suyo es un dispositivo loop (`losetup -a`) o de intercambio (`swapon`)
mount-holders-spared = Latido nunca se termina a sí mismo ni al proceso 1: mantenga sus archivos fuera de este
    montaje
mount-holders-stay = no terminan, aunque se les ha matado: consulte `dmesg`
mount-busy = { $there } sigue ocupado: { $holders }; { $why }
drbd-not-up = el recurso DRBD { $name } no se puede activar: { $why }
drbd-taken-down = { $name } se ha desactivado desde fuera de Latido
drbd-not-promoted = no se puede promover { $name } aquí: { $why }
drbd-peer-primary = { $name } sigue siendo primario en su par ({ $peer })
drbd-two-primaries = { $why }; { $name } permite dos primarios: ponga `allow-two-primaries no`
drbd-refused = se rechaza promover { $name } aquí: { $why }. Arranque el nodo que tiene los datos más
    recientes, y DRBD los copia automáticamente. Únicamente si ese nodo se ha perdido para siempre, siga con
    los datos de este: `latido drbd serve { $name }`
drbd-not-demoted = { $name } no se puede degradar: { $why }; { $by ->
        [none] no se encuentra qué lo usa
       *[other] lo usa { $by }
    }
drbd-unwritable = aquí no se puede escribir en { $name }: { $why }
drbd-disk-lost = { $name } ha perdido su disco, y no responde ningún par con sus datos
drbd-no-program = aquí falta { $program }: instale el paquete drbd-utils
drbd-user-mount = el montaje { $directory }
drbd-user-process = { $name } (proceso { $pid })
drbd-user-device = el dispositivo { $name }
drbd-no-quorum = no tiene quórum, así que las escrituras se bloquean o fallan: `drbdadm status { $name }`
    muestra qué pares faltan
drbd-suspended = DRBD ha suspendido su E/S (`suspended:{ $why }`), así que las escrituras se bloquean:
    restablezca la conexión con su par. Ejecute `drbdadm resume-io { $name }` solo si la ha suspendido usted
drbd-fails-io = DRBD hace fallar toda su E/S (`force-io-failures`): detenga lo que aún tenga abierto el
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
drbd-no-handler = no tiene manejador fence-peer
drbd-other-handler = tiene el manejador fence-peer `{ $handler }`, que no llama a Latido
drbd-no-policy = no tiene política `fencing`, así que DRBD nunca llama a su manejador fence-peer
drbd-weak-policy = tiene `fencing resource-only`, así que un propietario aislado sigue escribiendo
drbd-weak-protocol = tiene `protocol { $protocol }`, así que las escrituras terminan antes de que el par las
    guarde
drbd-needs-quorum = tiene más de dos equipos, y necesita `quorum majority`
drbd-unsafe = el recurso DRBD { $name } { $why }: un relevo puede perder escrituras. `latido check` muestra
    los ajustes que lo evitan
drbd-file-system = el recurso DRBD { $name } tiene { $fs }: si este nodo queda aislado, su última escritura
    pendiente puede darse por buena y perderse. Use ext4, XFS o F2FS
drbd-voter-too-old = { $voter } ejecuta una versión que no registra qué copia de un disco está obsoleta, así
    que un relevo puede servir datos antiguos: actualícelo
drbd-not-detached = su disco aún no se ha separado: consulte `dmesg`
drbd-copy-waits = este nodo no puede asumir { $name }: { $why ->
        [outdated] { $peer } ha escrito sin este nodo
        [cut-off] este nodo quedó aislado o se reinició, y es posible que { $peer } haya escrito sin él
        [maybe-image] se apagó a mano o tiene otro disco, y su copia puede proceder de una imagen antigua
        [gave-way] su copia cedió en un cerebro dividido, y { $peer } tiene datos más recientes
        [went-back] su copia procede de una imagen o instantánea antigua, y { $peer } tiene datos más recientes
       *[unknown] es posible que { $peer } haya escrito sin este nodo
    }. Arranque { $peer } o repare la conexión. Únicamente si se ha perdido para siempre:
    `latido { $command } serve { $name }`
health-frozen = su disco no admite escrituras, porque se ha perdido la otra copia y su nodo aún podría asumirlo. Repare
    la conexión entre los nodos, o apague el otro nodo
health-no-proof = el nodo ausente puede tener datos más recientes
outage-no-proof = el nodo ausente podía tener datos más recientes
outage-frozen = su disco no admitía escrituras
last-writer-unsaved = no se puede escribir { $path }: { $error }. Mientras tanto, un nodo puede esperar al otro sin
    necesidad. Compruebe ese disco y su espacio libre
drbd-copy-unsaved = tras un reinicio, este nodo no sabría si su copia de { $name } está al día: no se puede
    escribir { $why }. Compruebe ese disco y su espacio libre
