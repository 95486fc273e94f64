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
watchdog-named = { $device } ({ $identity })
watchdog-device = { $measured ->
        [none] { $device } ends this machine { $bound } after the engine last vouched for it
       *[other] { $device } ends this machine { $bound } after the engine last vouched for it (its test took
            { $measured })
    }
watchdog-manager = { $measured ->
        [none] none; the service manager ends this machine { $bound } after the engine last vouched for it,
            if nothing of the service resists being killed
       *[other] none; the service manager ends this machine { $bound } after the engine last vouched for it
            (its test took { $measured }), if nothing of the service resists being killed
    }
watchdog-software = { $line }; it is a timer of the kernel, not hardware
watchdog-line = watchdog: { $line }
watchdog-service-line = service manager: { $line }
watchdog-none = none; this machine reboots itself when a stop hangs, but nothing ends it when Latido itself
    hangs or is killed
watchdog-service-restarts = an engine that is silent for { $after } is killed and restarted; that resets no
    machine, and no lease counts with it
watchdog-problem-test = the watchdog is being tested: this machine is about to be reset.
watchdog-problem-keepalive = the watchdog could not be petted ({ $error }): it is about to reset this
    machine. Look at its driver.
watchdog-problem-no-device = no watchdog device: { $why }.
watchdog-problem-nowayout = the watchdog cannot be stopped (nowayout): `latido stop` ends in a reset of this
    machine unless Latido is restarted in time. Load its driver with nowayout=0.
watchdog-test-none = this daemon keeps no watchdog
watchdog-test-none-fix = add [watchdog] to its configuration (docs/hardware.md), then `latido reload`
watchdog-test-ended = petted again
watchdog-test-unsure = this resets this machine: what runs here ends without being stopped. { $line }
watchdog-test-unsure-fix = move its groups first (`latido standby`), then: `latido watchdog test
    --yes-really`
watchdog-failed-test = { $device } ({ $identity }) has not reset this machine when it was tested: fix that,
    stop Latido here and repeat `latido watchdog test --device { $device }`, or remove { $file }
watchdog-manager-too-short = the service manager (WatchdogSec={ $limit }) would reset a healthy machine: the
    engine reports to it only with its heartbeats, once in { $interval }; set WatchdogSec= to more than
    twice that
watchdog-chip = a chip
