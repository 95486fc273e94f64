### El watchdog.

watchdog-timeout-fixed = no se puede fijar su plazo
watchdog-timeout-refused = no admite ningún plazo de hasta { $asked } s
watchdog-timeout-unknown = { $device } no informa de su plazo ({ $answer })
watchdog-timeout-unknown-fix = use otro watchdog: sin eso no se puede contar ninguna concesión
watchdog-stops-on-close = { $device } se para cuando muere quien lo atiende
watchdog-stops-on-close-fix = cargue su controlador con nowayout=1 (`wdctl` lo nombra), o use otro
watchdog-timeout-differs = su plazo es de { $seconds } s, no de { $asked } s
watchdog-twice = puede tardar el doble de su plazo: ya está contado. `latido watchdog test` lo mide
watchdog-no-pretimeout = no tiene aviso previo
watchdog-pretimeout-refused = no admite un aviso previo de { $seconds } s ({ $error })
watchdog-not-stopped = { $device } sigue en marcha: no se puede parar (nowayout)
watchdog-not-stopped-fix = nómbrelo otra vez en [watchdog] y ejecute `latido reload` enseguida, o reinicia
    esta máquina
watchdog-held-by-init = { $device } lo tiene el sistema de arranque ({ $name }, proceso 1;
    RuntimeWatchdogSec=)
watchdog-held-by-init-fix = haga que se lo entreguen: `latido watchdog setup`
watchdog-held-by = { $device } lo tiene { $name } (proceso { $pid })
watchdog-held-by-fix = termine ese programa: a un watchdog lo atiende uno solo
watchdog-held = { $device } lo tiene otro proceso
watchdog-held-fix = averigüe quién (`fuser -v /dev/watchdog*`) y termínelo
watchdog-missing = { $device } no está
watchdog-not-opened = { $device } no se puede abrir ({ $error })
watchdog-see-dmesg = vea el registro del núcleo (`dmesg`)
watchdog-missing-fix = cargue el controlador del watchdog de esta máquina (bcm2835_wdt en una Raspberry Pi,
    iTCO_wdt o sp5100_tco en un PC), o `modprobe softdog`
watchdog-named = { $device } ({ $identity })
watchdog-device = { $measured ->
        [none] { $device } reinicia esta máquina { $bound } después de que el motor respondiera de ella por
            última vez
       *[other] { $device } reinicia esta máquina { $bound } después de que el motor respondiera de ella por
            última vez (su prueba tardó { $measured })
    }
watchdog-manager = { $measured ->
        [none] ninguno; el gestor de servicios reinicia esta máquina { $bound } después de que el motor
            respondiera de ella por última vez, si nada del servicio se resiste a morir
       *[other] ninguno; el gestor de servicios reinicia esta máquina { $bound } después de que el motor
            respondiera de ella por última vez (su prueba tardó { $measured }), si nada del servicio se
            resiste a morir
    }
watchdog-software = { $line }; es un temporizador del núcleo, no hardware
watchdog-line = watchdog: { $line }
watchdog-service-line = gestor de servicios: { $line }
watchdog-none = ninguno; esta máquina se reinicia sola cuando una parada se cuelga, pero nada la termina si
    el propio Latido se cuelga o lo matan
watchdog-service-restarts = un motor que calla durante { $after } se mata y se arranca de nuevo; eso no
    reinicia ninguna máquina, y ninguna concesión cuenta con ello
watchdog-problem-test = se está probando el watchdog: esta máquina está a punto de reiniciarse.
watchdog-problem-keepalive = no se pudo atender al watchdog ({ $error }): está a punto de reiniciar esta
    máquina. Mire su controlador.
watchdog-problem-no-device = sin dispositivo watchdog: { $why }.
watchdog-problem-nowayout = el watchdog no se puede parar (nowayout): `latido stop` termina reiniciando esta
    máquina, a no ser que Latido arranque de nuevo a tiempo. Cargue su controlador con nowayout=0.
watchdog-test-none = este demonio no tiene watchdog
watchdog-test-none-fix = añada [watchdog] a su configuración (docs/hardware.md) y después `latido reload`
watchdog-test-ended = atendido de nuevo
watchdog-test-unsure = esto reinicia esta máquina: lo que funciona aquí termina sin pararse. { $line }
watchdog-test-unsure-fix = mueva primero sus grupos (`latido standby`) y después: `latido watchdog test
    --yes-really`
watchdog-failed-test = { $device } ({ $identity }) no reinició esta máquina cuando se probó: arréglelo, pare
    Latido aquí y repita `latido watchdog test --device { $device }`, o borre { $file }
watchdog-manager-too-short = el gestor de servicios (WatchdogSec={ $limit }) reiniciaría una máquina sana:
    el motor solo le informa con sus latidos, una vez cada { $interval }; ponga WatchdogSec= a más del doble
watchdog-chip = un chip
