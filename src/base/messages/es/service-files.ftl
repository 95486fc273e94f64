### Services' files, and the rest of what `latido apply` does besides latido.toml.

files-changed-on-one = { $node } ha cambiado { $files }, y un relevo no lo conservaría: ejecute `latido apply` en
    { $node }
files-changed-on-both = ambos nodos han cambiado { $files }: ejecute `latido apply { $copy }` en el que tenga la
    versión correcta, o añada la ruta a `ignore` en [service_files]
files-too-many = los servicios tienen más de { $limit } archivos, así que { $path } no se compara: añada lo que no sea
    configuración a `ignore` en [service_files]
files-changed-there = { $node } ha cambiado { $path }: ejecute allí `latido apply`, o añada `{ $copy }` para sobrescribirlo
files-other-release = { $path } no se copia, porque { $source } { $here ->
        [none] no tiene su paquete
       *[other] tiene { $here }
    } y { $node } { $there ->
        [none] no tiene su paquete
       *[other] tiene { $there }
    }: instale la misma versión en ambos, y ejecute `latido apply { $copy }` en { $source }
files-no-owner = { $path } no se copia, porque en { $node } no existe su propietario: ejecute allí `sudo { $kind ->
        [group] groupadd
       *[passwd] useradd
    } --system { $account }`, y luego `latido apply { $copy }`
files-by-hand = { $why }: cópielo a mano
files-test-failed = `{ $command }` falla, así que el servicio no arrancaría con estos archivos. Corríjalos, o añada `--force`: { $said }
files-not-loaded = { $node } ejecuta { $groups } con los archivos anteriores hasta que recargue allí el servicio, o el grupo se mueva, como en un simulacro
files-not-compared = --copy { $path }: no es un archivo de un servicio; inclúyalo en `add` en [service_files]
files-old-release = { $node }: su Latido no puede comparar los archivos de los servicios: `latido upgrade` da a todos los
    nodos la misma versión
files-of-machine = { $node }: estos archivos siempre han sido distintos, y se conservan salvo que añada `--copy PATH`:
    { $files }{ $more ->
        [0] {""}
       *[other] {""} ({ $more } más)
    }
files-planned = { $node }: { $action ->
        [create] crear
        [remove] eliminar
       *[replace] reemplazar
    } { $path }
files-refused = aviso: { $why }
files-taken-back = Los demás nodos vuelven a tener los archivos anteriores de sus servicios. Aquí se conservan sus cambios.
files-not-taken-back = No se han podido restaurar todos los archivos de los servicios ({ $error }). Los anteriores están en
    { $directory }
files-unchecked = los nodos solo se comprueban cuando tienen estos archivos
apply-event = { $user } ha aplicado cambios en { $files }
apply-sync-question = ¿Empezar a copiar los archivos? [s/N]
apply-sync-later = para iniciar la replicación de archivos, ejecute `sudo latido sync setup` en cada nodo
apply-sync-failed = todos los nodos tienen el archivo nuevo, pero la replicación no está preparada: { $why }. Corríjalo y
    ejecute `sudo latido sync setup` en cada nodo
apply-sync-incomplete = la primera copia de los archivos de { $group } no está completa
apply-drill-later = ahora no hay simulacro ({ $why }): ejecute `sudo latido drill` cuando `latido sync status` muestre "up to date"
guard-new-check = { $why }, aunque el grupo está dando servicio
