### Defectos del motor: acompañantes, programas, archivos de estado, DRBD y la salud de la máquina.

condition-name-invalid = `{ $name }` no sirve como nombre de una condición; use de 1 a 64 bytes sin
    espacios, como `uplink`
condition-too-many = ya hay { $conditions_max } condiciones; use una de ellas
board-start-power = encendido
board-start-watchdog = su watchdog
board-start-requested = reinicio solicitado
board-start-pin = su pin de reinicio
state-file-damaged = está dañado, o es de una versión posterior
history-clock-set = se ha puesto en hora el reloj de esta máquina
history-unwritable = el historial no se puede escribir en { $place }: { $error }; libere espacio o permita
    escribir ahí, o elija otro directorio con --state-dir
outages-unreadable = no se pueden leer las caídas anteriores en { $path }: { $error }; restaure ese archivo de
    una copia de seguridad, o bórrelo para seguir sin ellas
daemon-started = latido { $version } ha arrancado
voters-unsaved = no se puede guardar la lista de votantes en { $path }: { $error }; después del próximo
    arranque este nodo no reclama grupos hasta contactar con todos los nodos: libere espacio o permita
    escribir ahí, o elija otro directorio con --state-dir
leases-unsaved = no se pueden guardar las concesiones más largas en { $path }: { $error }; hasta que funcione,
    este nodo no da concesiones más largas que las ya anotadas, y no se debe reiniciar con tiempos más cortos
    en su configuración: libere espacio o permita escribir ahí, o elija otro directorio con --state-dir
standby-unsaved = no se pueden guardar la reserva y los grupos detenidos en { $path }: { $error }; se perderán
    al reiniciar: libere espacio o permita escribir ahí, o elija otro directorio con --state-dir
leftover-not-stopped = { $names }: ya no está en el archivo, y no se pudo detener aquí: puede funcionar en dos
    nodos; el registro indica el recurso: deténgalo manualmente
panel-pin-error = panel, { $key }: { $why }
desk-no-configuration-copy = no queda ninguna copia de la configuración
desk-no-configuration-copy-fix = reinicie Latido
desk-file-unreadable = { $path }: { $error }: créelo, o indique otro archivo
unfit-hot = sobrecalentamiento ({ $degrees } °C)
unfit-under-voltage = tensión baja: revise la fuente de alimentación y su cable
unfit-throttled = CPU limitada por temperatura o tensión baja
unfit-read-only = { $path } está montado en solo lectura: revise su disco o su tarjeta (`dmesg`)
unfit-disk-errors = { $new } errores del sistema de archivos: revise su disco o su tarjeta
drbd-watch-down = { $name } está detenido aquí: `drbdadm up { $name }`
drbd-watch-split = split brain en { $name }: se escribió en ambos nodos por separado
drbd-watch-standalone = { $name } no se replica: DRBD ha cerrado la conexión. Si se desconectó manualmente,
    ejecute `drbdadm connect { $name }`. Si no, es un split brain: se escribió en ambos nodos por separado
drbd-watch-keep = para conservar los datos de { $node }: `latido drbd resolve { $name } --keep { $node }`
drbd-watch-choose = { $begin }. Elija uno; lo que solo tiene el otro se pierde. En cada nodo, { $choices }
program-daemonized = { $how }; pasó a segundo plano: configúrelo para que siga en primer plano
program-cannot-run = no se puede ejecutar: { $error }
program-given-up = el programa { $path } ya no se arranca (se reinicia con demasiada frecuencia): { $why }.
    Corríjalo; en cuanto cambie su archivo (`touch { $path }`) se vuelve a arrancar
program-failfast = failfast: { $why }. Otro nodo toma los grupos de este, si alguno puede; pueden volver
    cuando haya funcionado { $seconds } s
companion-exit-code = su proceso (`latido { $command }`) ha terminado con el código de salida { $code }
companion-keeps-ending = su proceso (`latido { $command }`) termina una y otra vez, o pierde su conexión con
    el motor
companion-signal = su proceso (`latido { $command }`) terminó por la señal { $signal }
companion-silent = su proceso (`latido { $command }`) no respondió en { $time } y se terminó a la fuerza
companion-cannot-start = { $user ->
        [none] `latido { $command }` no se puede arrancar como este usuario: { $error }
       *[other] `latido { $command }` no se puede arrancar como { $user }: { $error }
    }
companion-no-checks = no se hacen las comprobaciones
companion-no-user-checks = no se hacen las comprobaciones con los programas de { $user }
companion-no-desk = la página de estado, las métricas y las notificaciones no están disponibles
companion-no-sync = los archivos no se copian entre los nodos
companion-no-uplink = las conexiones a Internet no se vigilan, y se quedan como están
companion-no-monitor = no se vigila ningún servicio desde este nodo
companion-no-tickle = tras un traslado no se despertará a los clientes que esperan en una conexión abierta
companion-failed = { $missing }: { $why }; los servicios en marcha no se ven afectados; se reiniciará en
    { $pause } como máximo
adoption-awaits-peer = No hay nodo de reserva: `latido adopt` no ha terminado. Puede que el otro nodo siga
    ejecutando keepalived o Heartbeat, así que este nodo no se hace cargo de nada hasta que oiga a Latido allí.
    Si la orden se interrumpió, ejecute `latido adopt --undo`. Si el otro nodo está apagado y seguirá así,
    borre { $file } y ejecute `systemctl restart latido`.
old-daemon-conflict = { $name } { $pid ->
        [none] se inicia en el arranque con { $path }
       *[other] está en ejecución (proceso { $pid })
    } y también gestiona { $address }: no oye a Latido, así que la dirección tendría dos propietarios
old-daemon-fix = { $name ->
        [ucarp] detenga ucarp y quite su configuración en todos los nodos
       *[other] ejecute `systemctl disable --now { $name }` en todos los nodos; o, si aún lleva la pareja,
            sustitúyalo sin corte con `latido adopt PEER`
    }
old-daemon-problem = { $problem }. Solución: { $fix }
