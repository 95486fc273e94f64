### Las salvaguardas de un cambio de configuración, y el almacenamiento que olvida.

guard-unchanged = no se ha cambiado nada: { $what }
guard-reload-fix = { $fix }{ $may_force ->
        [true] ; o use `latido reload --force`
       *[other] {""}
    }
guard-would-refuse = `latido reload` y `latido apply` rechazarían este archivo: { $what }
guard-trial-failed = ha fallado el proceso que prueba el archivo nuevo
guard-trial-failed-fix = compruebe `ulimit -u` y la memoria libre, y recargue de nuevo
guard-outage-fix = corríjalo y pruebe `latido check --now`
guard-volume = volumen { $name }: { $why }
guard-volume-dropped = el volumen { $name } contiene datos, pero este archivo no se lo asigna a este
    nodo: restaure su entrada, o ejecute `latido volume remove { $name }`
guard-volume-fix = consulte docs/volumes.md
guard-other-members = funciona con otro nombre de clúster, otros nodos u otros testigos
guard-other-members-fix = `latido node add` y `latido node remove` cambian un nodo cada vez, y `latido
    pair --witness HOST` añade un primer testigo. Para otros cambios, detenga antes Latido en todos los nodos
guard-other-voters = la lista de votantes es distinta
guard-other-voters-fix = { $in_steps ->
        [true] la lista solo puede cambiar de un votante en uno: añada uno y después quite otro;
            cada vez, detenga Latido en todos los nodos, cambie la lista en todos y vuelva a
            iniciarlo
       *[other] corrija este archivo si es erróneo; si no, detenga Latido en todos los nodos, cambie
            la lista en todos y vuelva a iniciarlo
    }
guard-other-name = ningún otro nodo conoce el clúster por su nuevo nombre
guard-other-name-fix = detenga Latido en todos los nodos, cambie el nombre en todos y vuelva a
    iniciarlo
guard-sync-renamed = para renombrar { $group } o quitar su [[sync]] hacen falta todos los nodos: uno
    ausente podría servir archivos anticuados al volver
guard-sync-renamed-fix = espere a que Latido funcione en { $nodes }, o añada --force a `apply` o
    `reload`
guard-sync-path = { $path } no existe, así que no se copia ningún archivo de { $group }
guard-sync-path-fix = créelo en el propietario, o corrija `paths` en [[sync]]
storage-file = { $purpose ->
        [configuration] la configuración{" "}
        [keys] las claves{" "}
        [users] el archivo de usuarios{" "}
        [state] el directorio de estado{" "}
        [volume] los archivos de volúmenes{" "}
        [sync] la ruta replicada{" "}
        [program] el programa{" "}
       *[other] {""}
    }{ $path }{ $changed ->
        [true] {" "}(ya hay cambios)
       *[other] {""}
    }
storage-forgets = { $mount } { $fs ->
        [overlay] es un overlay que guarda sus cambios en memoria
       *[other] está en memoria ({ $fs })
    }, así que un arranque desharía todos los cambios en { $files }
storage-forgets-fix = { $fs ->
        [overlay] monte ahí una partición con escritura, o haga los cambios con el overlay
            desactivado
       *[other] monte ahí una partición con escritura, o use una ruta en un disco
    }; consulte docs/raspberry-pi.md
status-forgets = Almacenamiento de { $node }: { $what }. Solución: { $fix }.
