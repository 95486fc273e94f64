### The watchdog.

watchdog-timeout-fixed = its timeout cannot be set
watchdog-timeout-refused = it accepts no timeout up to { $asked } s
watchdog-timeout-unknown = { $device } does not report its timeout ({ $answer })
watchdog-timeout-unknown-fix = use another watchdog: without that no lease can be counted
watchdog-stops-on-close = { $device } stops when the process that holds it dies
watchdog-stops-on-close-fix = load its driver with nowayout=1 (`wdctl` names it), or use another
watchdog-timeout-differs = its timeout is { $seconds } s, not { $asked } s
watchdog-twice = it may take twice its timeout: that is counted. `latido watchdog test` measures it
watchdog-no-pretimeout = it has no pretimeout
watchdog-pretimeout-refused = it accepts no pretimeout of { $seconds } s ({ $error })
watchdog-not-stopped = { $device } goes on: it cannot be stopped (nowayout)
watchdog-not-stopped-fix = name it in [watchdog] again and run `latido reload` at once, or it resets this
    machine
watchdog-held-by-init = { $device } is held by the init system ({ $name }, process 1; RuntimeWatchdogSec=)
watchdog-held-by-init-fix = have it handed over: `latido watchdog setup`
watchdog-held-by = { $device } is held by { $name } (process { $pid })
watchdog-held-by-fix = stop that program: only one process can hold a watchdog
watchdog-held = { $device } is held by another process
watchdog-held-fix = find it (`fuser -v /dev/watchdog*`) and stop it
watchdog-missing = { $device } is not there
watchdog-not-opened = { $device } cannot be opened ({ $error })
watchdog-see-dmesg = see the kernel's log (`dmesg`)
watchdog-missing-fix = load the driver of this machine's watchdog (bcm2835_wdt on a Raspberry Pi, iTCO_wdt
    or sp5100_tco on a PC), or `modprobe softdog`
