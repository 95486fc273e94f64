### Lo que haría fallar un relevo en este nodo.

problem-not-ready = { $node } no puede asumir { $group }: { $why }. Corríjalo antes de que haga falta { $node }.
standby-obstacle = un relevo fallaría aquí: { $why }
standby-ready = este nodo vuelve a estar listo para un relevo
notify-not-ready = { $node } { $over ->
        [true] vuelve a poder asumir { $group }
       *[other] no puede asumir { $group }
    }
standby-program = el programa { $program } { $why }
standby-check-program = la comprobación { $program } { $why }
standby-no-interpreter = { $program } necesita el intérprete { $interpreter }, que no está instalado
standby-no-directory = falta el directorio { $directory } de { $program }
standby-no-file = { $program } necesita { $path }, que no existe
standby-closed-directory = no se puede iniciar: su usuario no puede entrar en { $directory }; muévalo a
    /usr/local/bin
standby-no-command = la orden `{ $command }` no está instalada
standby-only-script = systemd no tiene la unidad { $unit }, pero hay un script de arranque: cambie `service` por
    `script = "{ $script }"`
standby-no-unit = systemd no tiene la unidad { $unit }
standby-unit-masked = la unidad { $unit } está enmascarada: instale su paquete, o `systemctl unmask { $unit }`
standby-unit-broken = systemd no puede cargar la unidad { $unit }: consulte `systemctl status { $unit }`
standby-unit-program = el programa { $program } de la unidad { $unit } { $why }
standby-agent-incomplete = el agente indica que falta instalar algo: { $why }
standby-device-path = no existe { $name }: configure `device = "{ $path }"`
standby-no-helper = mount.{ $fs } no está instalado (paquete { $package } de Debian)
standby-no-credentials = falta el archivo de credenciales { $path }
standby-no-module = el kernel en marcha no tiene módulo para { $name }: instálelo, o reinicie tras actualizar
    el kernel
standby-drbd-undefined = DRBD no puede leer el recurso { $name }: { $why }
