### Errores del sistema operativo: usuarios, permisos, planificación, pines y MAC virtuales.

mount-table-unreadable = no se puede leer /proc/self/mountinfo para ver qué está montado; monte /proc
program-world-writable = no se ejecuta: cualquiera puede modificar { $path } y ejecutar así lo que quiera
    como root; chmod o-w { $path }
program-group-writable = no se ejecuta: el grupo de { $path } puede modificarlo y ejecutar así lo que quiera
    como root; chmod g-w { $path }
program-foreign-owner = no se ejecuta: { $path } pertenece al usuario con el id { $uid }, que podría ejecutar
    lo que quiera como root; mueva el programa a un lugar de root, o chown -h root { $path }
user-not-entered = no se puede cambiar al usuario { $name }: { $error }; Latido necesita CAP_SETUID y CAP_SETGID
user-unknown = no hay ningún usuario { $name } en esta máquina (`getent passwd { $name }`)
user-group-unknown = no hay ningún grupo { $name } en esta máquina (`getent group { $name }`)
virtual-mac-foreign = hay una interfaz { $name } que no es nuestra: quítela
virtual-mac-not-made = sin MAC virtual en { $interface }: { $error }
virtual-mac-gone = { $name } acaba de desaparecer
sched-refused = sin { $what }: { $why }; { $fix }
sched-priority = prioridad de tiempo real { $priority }
sched-priority-range = elija una prioridad de 1 a 99
sched-priority-fix = ejecute latido como root o conceda CAP_SYS_NICE (en una unidad de systemd:
    LimitRTPRIO=99; con cgroup v1 el grupo necesita cpu.rt_runtime_us > 0); hasta entonces una máquina
    ocupada retrasa los latidos, así que deje `dead` por encima de 1 s. Si no se puede conceder, como en un
    contenedor sin privilegios, ponga `realtime = false`
sched-memory-lock = bloqueo de memoria
sched-memory-lock-fix = conceda CAP_IPC_LOCK o aumente el límite, ahora { $limit } (en una unidad de systemd:
    LimitMEMLOCK=infinity); hasta entonces una máquina que usa la partición de intercambio retrasa los latidos
pin-fix-missing = liste los pines con `gpioinfo`
pin-fix-busy = `gpioinfo` muestra qué programa lo usa
platform-run-as-root = ejecútelo como root
pin-fix-other = consulte `gpioinfo` y el registro del kernel
pin-error = pin { $pin }: { $error }; { $fix }
pin-invalid = `{ $text }` no es un pin
pin-no-line = no existe esa línea
