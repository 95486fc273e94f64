volume-labelled = volumen { $name }: { $text }
volume-in-sync = sincronizado
volume-syncing = sincronizando, faltan { $left }
volume-one-copy = una sola copia
volume-split-brain = cerebro dividido
volume-down = inactivo
volume-unknown = estado desconocido
volume-space = { $free } libres de { $size }
volume-not-attached = el volumen no está activo aquí: consulte `latido volume status`
volume-not-created = no existe en este nodo: ejecute `latido volume create` en el nodo que tiene los datos
volume-unfinished = `latido volume { $command }` no ha terminado: vuelva a ejecutarlo
volume-attach-failed = no se puede activar: { $why }
volume-storage-missing = falta { $path }: conecte o monte su disco. Si el disco es nuevo, ejecute
    `latido volume create` en el otro nodo
volume-no-direct-io = { $path } no admite E/S directa: indique en `store` un directorio en ext4 o XFS
volume-cloned = esta copia es un clon de la de { $node }: ejecute `latido volume create` en { $node }
volume-record-damaged = no se puede leer { $path }: { $error }. Apártelo y ejecute `latido volume create` en el
    otro nodo
volume-no-program = falta { $program }: instale el paquete { $package }
volume-no-module = el núcleo { $kernel } no tiene el módulo { $module }. Tras actualizar el núcleo, reinicie. En
    Ubuntu, instale el paquete linux-modules-extra-{ $kernel }; en RHEL, kmod-drbd9x de ELRepo
volume-disconnected = no se replica, porque { $peer } no responde en { $address }. Si ese nodo está en marcha,
    revise el cable, y que los cortafuegos permitan este puerto por TCP y UDP, y el protocolo ESP; si su dirección ha
    cambiado, ejecute `latido volume create`
volume-cannot-encrypt = este núcleo no puede cifrar su replicación ({ $why }). Necesita los módulos xfrm_user,
    esp4 o esp6, chacha20poly1305 y seqiv. Para aceptar texto sin cifrar, ponga `encrypt = false` en el volumen
volume-needs-esp = Su cifrado necesita además el puerto UDP { $port } y el protocolo ESP (50) entre los nodos:
    `latido doctor` indica las reglas
volume-no-key-port = no se pueden acordar las claves de cifrado en UDP { $address }: { $error }. Termine el programa
    que ocupa ese puerto
volume-cleartext-peer = su replicación no está cifrada, porque { $peer } ejecuta la versión 0.4.0: ejecute
    `latido upgrade`
volume-cleartext-probe = su replicación aún no está cifrada, porque los paquetes de prueba no van y vuelven de
    { $peer }. Latido debe estar en marcha allí, y ambos cortafuegos deben permitir el puerto UDP { $port } y el
    protocolo ESP (50): `latido doctor` indica las reglas. Para aceptar texto sin cifrar, ponga `encrypt = false` en
    el volumen
volume-peer-stalls = la replicación está en pausa, porque { $peer } tarda demasiado en confirmar las escrituras.
    Revise su disco con `dmesg` y la MTU de la red. Latido lo reintenta en diez minutos como máximo
volume-file-replaced = { $path } o sus metadatos se copiaron o movieron a otro disco mientras estaban en uso, y les
    faltan las escrituras posteriores. Si el otro nodo tiene los datos, reinicie este, borre ese archivo y ejecute
    allí `latido volume create`. Para usar los datos antiguos de todos modos, borre { $marker } tras el reinicio
volume-file-deleted = { $path } se ha borrado o movido, así que esta copia se perderá al reiniciar. Devuélvalo a su
    sitio o, con el volumen sincronizado, reinicie este nodo y ejecute `latido volume create` en el otro
volume-address-lost = no se replica, porque este nodo ya no tiene la dirección { $address }. Revise el cable, o
    ejecute `latido volume create` para usar otra dirección
volume-not-followed = no puede pasar a las nuevas direcciones de los nodos: { $why }. Ejecute
    `latido volume create`
volume-no-node-id = drbdadm no indica qué número tiene este nodo
volume-disk-failed = su disco en { $node } ha fallado y queda una sola copia: consulte `dmesg` allí. Tras la
    reparación, ejecute `latido volume create`
volume-diverged = cerebro dividido: ambos nodos han escrito en él. Elija uno, normalmente el que lo sirve ahora, con
    `latido volume resolve { $name } --keep NODO`, que guarda la otra copia
volume-nearly-full = ha llegado al { $percent } % de su capacidad y puede estar lleno: borre archivos o ejecute
    `latido volume grow { $name } TAMAÑO`
volume-size-differs = tiene { $size }, pero la configuración indica { $wanted }: ejecute
    `latido volume grow { $name } { $larger }`
volume-settings-differ = se creó con otros directorios u otro almacenamiento. Restaure la configuración, o ejecute
    `latido volume remove { $name }` y créelo de nuevo
volume-unlike = { $why }. Iguale los nodos y ejecute `latido volume create` para compararlos de nuevo, o ponga
    `compare = false`
volume-unlike-architecture = los archivos de PostgreSQL no son portables entre { $first } y { $second }
volume-unlike-libc = los índices de PostgreSQL dependen del orden de la biblioteca de C, que es { $first } pero
    { $second }
volume-unlike-locale = PostgreSQL usa la configuración regional { $locale }, que falta en { $node }
    (`dpkg-reconfigure locales`)
volume-unlike-id = sus archivos pertenecen al { $group ->
        [true] grupo
       *[false] usuario
    } { $name } con ID { $id }, que { $other ->
        [none] no existe
       *[other] tiene el ID { $other }
    } en { $node }
volume-value-on = { $value } en { $node }
volume-keeper-ended = nada lo activa ni vuelca sus datos, porque su proceso ha terminado: { $why }. Consulte el registro
volume-notify = El volumen { $name } en { $node } { $over ->
        [true] vuelve a estar bien
       *[false] necesita atención
    }
volume-none = este nodo no tiene volúmenes: consulte `latido volume --help`
volume-interrupted = interrumpido. Repita la orden para continuar: hasta entonces, el grupo puede seguir detenido
volume-no-current-copy = sin copia al día
volume-no-source = no consta que alguna copia esté al día. Ejecute `latido volume serve { $name }` en un nodo cuya copia
    esté completa (`latido drbd status`), o consulte "Rescue" en docs/volumes.md
volume-interface-differs = su `interface` ha cambiado: ejecute `latido volume create`
volume-refused = se rechaza promover { $name } aquí: { $why }. `latido status` indica la solución entre los
    problemas de este nodo
volume-held = no se replica hasta que su copia se compare con la de { $peer }, para lo cual Latido debe estar en
    marcha allí
volume-went-back = la copia de { $node } había retrocedido en el tiempo, como ocurre con una imagen o una
    instantánea. Se está comparando y rellenando, y hasta entonces no cuenta
volume-went-back-diverged = cerebro dividido: una copia ha retrocedido en el tiempo, como ocurre con una imagen o
    una instantánea, y no basta con sustituirla. Elija una con `latido volume resolve { $name } --keep NODO`, que
    guarda la otra
volume-not-compared = una copia que hubiera retrocedido en el tiempo no se detectaría ni se sustituiría: { $why }.
    Compruebe que e2fsprogs está instalado y consulte `dmesg`
