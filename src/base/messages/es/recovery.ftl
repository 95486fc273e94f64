### La vigilancia de los recursos y su recuperación.

resource-works-again = vuelve a funcionar
resource-restarted-by-hand = se está reiniciando manualmente o por una actualización de paquetes: Latido
    espera
resource-stopped-by-hand = se detuvo manualmente, y Latido lo arranca; use `latido maintenance on` o
    `latido stop --group { $group }` para dejarlo detenido
resource-left-in-maintenance = { $why }; no se interviene por `latido maintenance on`
resource-left-reported = { $why }; no se interviene por on_failure = "report"
resource-restarting = { $why }; se reinicia ({ $count } de { $most } veces en { $window })
resource-restarts-used = { $why }; ya se reinició { $count } veces en { $window }: el grupo pasa a otro nodo,
    o se reintenta aquí si ninguno puede ejecutarlo
resource-restart-failed = { $why }; no ha funcionado desde que arrancó: el grupo pasa a otro nodo, o se
    reintenta aquí si ninguno puede ejecutarlo
resource-left-as-is = { $why }; se deja como está
resource-stop-wanted = se está deteniendo el grupo
resource-not-stopped = no se pudo detener { $resource }: { $why }
resource-not-started = no se pudo arrancar{ $resource ->
        [none] {""}
       *[other] {" "}{ $resource }
    }: { $why }
resource-check-failed = comprobación { $question }: { $answer }
resource-check-not-asked = no se pudo comprobar: { $why }
resource-not-promoted = funciona, y ya no está promovido
resource-put-back = se había quitado, y se restaura
resource-ended = ha terminado
resource-status-not-run = no se pudo consultar su estado: { $error }
resource-status-timeout = la consulta de estado superó el tiempo límite
resource-status-unknown = la consulta de estado no es concluyente{ $output ->
        [none] {""}
       *[other] : { $output }
    }
resource-status-failed = la consulta de estado indica un fallo{ $output ->
        [none] {""}
       *[other] : { $output }
    }
resource-stray-restarted = ya se ejecutaba cuando llegó su grupo: se reinicia para que use los archivos y las
    direcciones actuales
resource-stray-stopped = se ejecuta aquí sin su grupo: se detiene
resource-stray = se ejecuta aquí sin su grupo. Solo Latido puede arrancarlo: use `systemctl disable` si
    arranca con la máquina
watched-by-latido = el propio Latido, que la repone
watched-by-nothing = nada: `monitor = false`
watched-by-both = sus procesos y su estado
watched-by-processes = sus procesos
watched-by-status = su estado
watched-by-status-later = su estado, en cuanto diga que funciona
watched-by-silent-status = nada: su estado nunca ha dicho que funciona
watched-by-no-status = nada: su script no conoce `status`
resource-problem-failed = { $resource } no funciona en { $node } desde hace { $lasts }: { $why }. Latido lo
    reinicia{ $stays ->
        [true] , porque ningún otro nodo puede ejecutar el grupo
       *[other] {""}
    }. Revise su registro, corríjalo y después ejecute `latido resource restart { $resource }`
resource-problem-left = { $resource } no funciona en { $node }, y no se hace nada por { $maintenance ->
        [true] el mantenimiento
       *[other] on_failure = "report"
    }: { $why }
resource-problem-unwatched = no se puede vigilar { $resource }: { $why }
resource-problem-stray = { $resource } se ejecuta en { $node } sin su grupo: solo Latido puede arrancarlo.
    Deténgalo allí; si arranca con la máquina: `systemctl disable { $name }`
resource-problem-certificate = { $days ->
        [expired] El certificado de { $question } ({ $resource }) ha caducado
       *[other] El certificado de { $question } ({ $resource }) caduca en { $days } días
    }. Renuévelo.
resource-none-such = { $count ->
        [0] no hay ningún recurso { $name }
       *[other] { $count } grupos tienen un recurso { $name }
    }
resource-none-such-fix = `latido resource list` los enumera: escriba GRUPO/NOMBRE
resource-not-here = { $resource } no se ejecuta aquí
resource-not-here-fix = diríjase al nodo propietario de su grupo, cuando `latido resource list` lo muestre en marcha
resource-cleared = se han borrado los fallos de { $group } en todos los nodos accesibles
resource-restart-begun = se está reiniciando { $resource }, con lo que depende de él: consulte
    `latido resource list`
maintenance-begun = no se actúa ante los fallos { $everywhere ->
        [true] en ningún nodo
       *[other] aquí
    }, { $lasts ->
        [none] hasta `latido maintenance off{ $everywhere ->
            [true] {" "}--all
           *[other] {""}
        }`
       *[other] durante { $lasts }
    }
maintenance-ended = lo que falle { $everywhere ->
        [true] en cualquier nodo
       *[other] aquí
    } vuelve a reiniciarse o moverse
resource-start-failed = falló el arranque: { $why }
