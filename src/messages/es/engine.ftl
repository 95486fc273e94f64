### Defectos del motor: acompañantes, programas, archivos de estado, DRBD y la salud de la máquina.

condition-name-invalid = `{ $name }` no sirve como nombre de una condición; use de 1 a 64 bytes sin
    espacios, como `uplink`
condition-too-many = ya hay { $conditions_max } condiciones; use una de ellas
board-start-power = llegó la corriente
board-start-watchdog = su watchdog
board-start-requested = se le ordenó
board-start-pin = su pin de reinicio
state-file-damaged = está dañado, o es de una versión posterior
history-clock-set = se ha puesto en hora el reloj de esta máquina
history-unwritable = el historial no se puede escribir en { $place }: { $error }; libere espacio o
    permita escribir ahí, o
    elija otro sitio con --state-dir
daemon-started = latido { $version } ha arrancado
voters-unsaved = no se puede anotar la lista de votantes en { $path }: { $error }; después del próximo
    arranque este nodo no reclama nada antes de haber oído a todos: libere espacio o permita
    escribir ahí, o elija otro sitio
    con --state-dir
leases-unsaved = no se pueden anotar las concesiones más largas en { $path }: { $error }; hasta que
    funcione, este nodo no da concesiones más largas que las ya anotadas, y no se debe reiniciar con tiempos
    más cortos en su configuración: libere espacio o permita escribir ahí, o elija otro sitio con --state-dir
standby-unsaved = no se pueden anotar la reserva y los grupos parados en { $path }: { $error }; un reinicio
    los olvida: libere espacio o permita escribir ahí, o elija otro sitio con --state-dir
leftover-not-stopped = { $names }: ya no está en el archivo, y no se pudo parar aquí: puede funcionar en dos
    nodos; el registro nombra el recurso: párelo a mano
panel-pin-error = panel, { $key }: { $why }
desk-no-configuration-copy = no queda ninguna copia de la configuración
desk-no-configuration-copy-fix = arranque Latido de nuevo
desk-file-unreadable = { $path }: { $error }: créelo, o nombre otro archivo
unfit-hot = está a { $degrees } °C
unfit-under-voltage = su alimentación es demasiado débil (tensión baja): mire el adaptador y su cable
unfit-throttled = su procesador va frenado, por calor o por tensión
unfit-read-only = { $path } está montado en solo lectura: mire su disco o su tarjeta (`dmesg`)
unfit-disk-errors = sus sistemas de archivos han encontrado { $new } errores: mire su disco o su tarjeta
drbd-watch-down = { $name } está parado aquí: `drbdadm up { $name }`
drbd-watch-split = los datos de { $name } se han separado: se escribió en los dos nodos, en cada uno sin el
    otro
drbd-watch-standalone = { $name } no se copia a ningún otro nodo, porque DRBD ha abandonado la conexión. Si
    alguien lo hizo a mano: `drbdadm connect { $name }`. Si no, se escribió en los dos nodos, en cada uno
    sin el otro
drbd-watch-keep = para conservar los datos de { $node }: `latido drbd resolve { $name } --keep { $node }`
drbd-watch-choose = { $begin }. Elija uno; lo que solo tiene el otro se pierde. En cada nodo, { $choices }
program-daemonized = { $how }; se había ido a segundo plano: dígale que se quede en primer plano
program-cannot-run = no se puede ejecutar: { $error }
program-given-up = el programa { $path } ya no se arranca (muere demasiado seguido): { $why }. Arréglelo; en
    cuanto cambie su archivo (`touch { $path }`) se vuelve a arrancar
program-failfast = failfast: { $why }. Otro nodo toma los grupos de este, si alguno puede; pueden volver
    cuando haya funcionado { $seconds } s
companion-exit-code = su proceso (`latido { $command }`) ha terminado con el código de salida { $code }
companion-keeps-ending = su proceso (`latido { $command }`) termina una y otra vez, o pierde su conexión con
    el motor
companion-signal = su proceso (`latido { $command }`) murió por la señal { $signal }
companion-silent = su proceso (`latido { $command }`) no respondió en { $time } y se le mató
companion-cannot-start = { $user ->
        [none] `latido { $command }` no se puede arrancar como este usuario: { $error }
       *[other] `latido { $command }` no se puede arrancar como { $user }: { $error }
    }
companion-no-checks = no se hacen las comprobaciones
companion-no-user-checks = no se hacen las comprobaciones con los programas de { $user }
companion-no-desk = faltan la página, las métricas y los avisos
companion-no-sync = los archivos no se copian entre los nodos
companion-no-uplink = las conexiones a Internet no se vigilan, y se quedan como están
companion-no-monitor = no se vigila ningún servicio desde este nodo
companion-failed = { $missing }: { $why }; lo que está en marcha sigue, y se vuelve a intentar en { $pause }
    como mucho
