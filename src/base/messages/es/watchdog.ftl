### El watchdog.

watchdog-timeout-fixed = no se puede fijar su tiempo de espera
watchdog-timeout-refused = no admite ningún tiempo de espera de hasta { $asked } s
watchdog-timeout-unknown = { $device } no informa de su tiempo de espera ({ $answer })
watchdog-timeout-unknown-fix = use otro watchdog: las concesiones requieren un tiempo de espera conocido
watchdog-stops-on-close = { $device } se detiene cuando muere el proceso que lo tiene abierto
watchdog-stops-on-close-fix = cargue su controlador con nowayout=1 (`wdctl` lo nombra), o use otro
watchdog-timeout-differs = su tiempo de espera es de { $seconds } s, no de { $asked } s
watchdog-twice = puede tardar el doble de su tiempo de espera: Latido lo tiene en cuenta.
    `latido watchdog test` lo mide
watchdog-no-pretimeout = no tiene pretimeout
watchdog-pretimeout-refused = no admite un pretimeout de { $seconds } s ({ $error })
watchdog-not-stopped = { $device } sigue en marcha: no se puede detener (nowayout)
watchdog-not-stopped-fix = vuelva a añadirlo a [watchdog] y ejecute `latido reload` enseguida, o reiniciará
    esta máquina
watchdog-held-by-init = { $device } lo tiene el sistema de arranque ({ $name }, proceso 1;
    RuntimeWatchdogSec=)
watchdog-held-by-init-fix = libérelo para Latido con `latido watchdog setup`
watchdog-held-by = { $device } lo tiene { $name } (proceso { $pid })
watchdog-held-by-fix = detenga ese programa: solo un proceso puede abrir un watchdog
watchdog-held = { $device } lo tiene otro proceso
watchdog-held-fix = identifíquelo (`fuser -v /dev/watchdog*`) y deténgalo
watchdog-missing = { $device } no existe
watchdog-not-opened = { $device } no se puede abrir ({ $error })
watchdog-see-dmesg = consulte el registro del kernel (`dmesg`)
watchdog-missing-fix = cargue el controlador del watchdog de esta máquina (bcm2835_wdt en una Raspberry Pi,
    iTCO_wdt o sp5100_tco en un PC), o `modprobe softdog`
watchdog-named = { $device } ({ $identity })
watchdog-device = { $measured ->
        [none] { $device } reinicia esta máquina { $bound } después del último keepalive del motor
       *[other] { $device } reinicia esta máquina { $bound } después del último keepalive del motor (su prueba
            tardó { $measured })
    }
watchdog-manager = { $measured ->
        [none] ninguno; el gestor de servicios reinicia esta máquina { $bound } después del último keepalive
            del motor, si se pueden terminar todos los procesos del servicio
       *[other] ninguno; el gestor de servicios reinicia esta máquina { $bound } después del último keepalive
            del motor (su prueba tardó { $measured }), si se pueden terminar todos los procesos del servicio
    }
watchdog-software = { $line }; es un temporizador del kernel, no hardware
watchdog-line = watchdog: { $line }
watchdog-service-line = gestor de servicios: { $line }
watchdog-none = ninguno; esta máquina se reinicia sola cuando una parada se cuelga, pero nada la reinicia si
    el propio Latido se cuelga o lo matan
watchdog-service-restarts = si el motor no responde durante { $after }, se termina y se reinicia; eso no
    reinicia la máquina, así que no sustituye a un watchdog
watchdog-problem-test = se está probando el watchdog: esta máquina está a punto de reiniciarse.
watchdog-problem-keepalive = no se pudo alimentar el watchdog ({ $error }): está a punto de reiniciar esta
    máquina. Revise su controlador.
watchdog-problem-no-device = sin dispositivo watchdog: { $why }.
watchdog-problem-nowayout = el watchdog no se puede detener (nowayout): `latido stop` termina reiniciando esta
    máquina, a no ser que Latido arranque de nuevo a tiempo. Cargue su controlador con nowayout=0.
watchdog-test-none = este demonio no tiene watchdog
watchdog-test-none-fix = añada [watchdog] a su configuración (docs/hardware.md) y después ejecute
    `latido reload`
watchdog-test-ended = se vuelve a alimentar el watchdog
watchdog-test-unsure = esto reinicia la máquina sin una parada ordenada. { $line }
watchdog-test-unsure-fix = mueva primero sus grupos (`latido standby`) y después ejecute
    `latido watchdog test --yes-really`
watchdog-failed-test = { $device } ({ $identity }) no reinició esta máquina cuando se probó: corríjalo,
    detenga Latido aquí y repita `latido watchdog test --device { $device }`, o borre { $file }
watchdog-manager-too-short = el gestor de servicios (WatchdogSec={ $limit }) reiniciaría una máquina sana:
    el motor solo le informa con sus latidos, una vez cada { $interval }; ponga WatchdogSec= a más del doble
watchdog-chip = un chip
watchdog-chip-disarms = no se usa el chip, porque el pin { $pin } lo desarmaría si se matara a Latido: conecte esa
    entrada para que esté siempre activa, y quite `enable`
