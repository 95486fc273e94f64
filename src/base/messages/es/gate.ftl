### La compuerta.

gate-needs-rights = necesita CAP_BPF y CAP_NET_ADMIN fuera de los espacios de nombres de usuario (root los
    tiene), y antes de Linux 5.11 LimitMEMLOCK=infinity
gate-needs-kernel = necesita Linux 5.8 o posterior con CONFIG_BPF_SYSCALL, CONFIG_NET_CLS_BPF y
    CONFIG_NET_SCH_INGRESS
gate-too-many-groups = la compuerta admite como máximo { $groups_max } grupos, no { $count }
gate-cannot-make-maps = no se pueden crear los mapas de la compuerta
gate-cannot-open-netlink = no se puede abrir un socket netlink
gate-cannot-list-loopback = no se pueden buscar direcciones en el bucle local
gate-cannot-find-previous = no se puede buscar una compuerta anterior
gate-cannot-read-previous = no se puede leer la compuerta anterior
gate-cannot-watch-interfaces = no se pueden vigilar las interfaces
gate-cannot-inspect = no se puede inspeccionar el programa de la compuerta
gate-cannot-save-ids = no se pueden guardar los programas de la compuerta
gate-cannot-make-event = no se puede crear un evento
gate-cannot-start-thread = no se puede arrancar el hilo de la compuerta
gate-cannot-load = no se puede cargar el programa de la compuerta
gate-bad-jump = no se puede cargar el programa de la compuerta: destino de salto no válido
gate-foreign-clock = el reloj de este proceso no es el del kernel: un programa cargado entre { $from } y
    { $to } s se cargó a los { $at } s; ejecútelo fuera de los espacios de nombres de tiempo
gate-no-priority = todas las prioridades de filtro están en uso
gate-not-on = no cubre { $place }
gate-other-hidden = no se ve desde aquí
gate-other-process = proceso { $pid }
gate-other-fix = detenga ese proceso (en su contenedor, si lo tiene)
gate-other-daemon = otro Latido funciona en esta máquina ({ $who }) y también tiene { $address } en su
    configuración: su compuerta bloquea aquí esa dirección. Detenga uno de los dos: { $fix }
gate-interfaces-unknown = quizá algunas interfaces: no se pueden enumerar: { $error }
gate-no-ethernet = { $interface }, de { $address }: no tiene dirección MAC
