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
