### The watchdog.

watchdog-timeout-fixed = cannot set its timeout
watchdog-timeout-refused = it accepts no timeout up to { $asked } s
watchdog-timeout-unknown = { $device } does not report its timeout ({ $answer })
watchdog-timeout-unknown-fix = use another watchdog: lease times depend on a known timeout
watchdog-stops-on-close = { $device } stops when the process that holds it dies
watchdog-stops-on-close-fix = load its driver with nowayout=1 (`wdctl` names it), or use another
watchdog-timeout-differs = its timeout is { $seconds } s, not { $asked } s
watchdog-twice = it may take twice its timeout to fire; Latido allows for that. `latido watchdog test`
    measures it
watchdog-no-pretimeout = it has no pretimeout
watchdog-pretimeout-refused = it rejects a pretimeout of { $seconds } s ({ $error })
watchdog-not-stopped = { $device } is still armed: it cannot be stopped (nowayout)
watchdog-not-stopped-fix = add it back to [watchdog] and run `latido reload` immediately, or it will reset
    this machine
watchdog-held-by-init = { $device } is held by the init system ({ $name }, process 1; RuntimeWatchdogSec=)
watchdog-held-by-init-fix = run `latido watchdog setup` to free it for Latido
watchdog-held-by = { $device } is held by { $name } (process { $pid })
watchdog-held-by-fix = stop that program: only one process can hold a watchdog
watchdog-held = { $device } is held by another process
watchdog-held-fix = find it (`fuser -v /dev/watchdog*`) and stop it
watchdog-missing = { $device } does not exist
watchdog-not-opened = cannot open { $device } ({ $error })
watchdog-see-dmesg = see the kernel's log (`dmesg`)
watchdog-missing-fix = load the driver of this machine's watchdog (bcm2835_wdt on a Raspberry Pi, iTCO_wdt
    or sp5100_tco on a PC), or `modprobe softdog`
watchdog-named = { $device } ({ $identity })
watchdog-device = { $measured ->
        [none] { $device } resets this machine { $bound } after the engine's last keepalive
       *[other] { $device } resets this machine { $bound } after the engine's last keepalive (its test took
            { $measured })
    }
watchdog-manager = { $measured ->
        [none] none; the service manager resets this machine { $bound } after the engine's last keepalive, if
            all of the service's processes can be killed
       *[other] none; the service manager resets this machine { $bound } after the engine's last keepalive
            (its test took { $measured }), if all of the service's processes can be killed
    }
watchdog-software = { $line }; it is a kernel timer, not hardware
watchdog-line = watchdog: { $line }
watchdog-service-line = service manager: { $line }
watchdog-none = none; this machine reboots itself when a stop hangs, but nothing resets it when Latido itself
    hangs or is killed
watchdog-service-restarts = the engine is killed and restarted if unresponsive for { $after }; this does not
    reset the machine, so it does not replace a watchdog
watchdog-problem-test = the watchdog is being tested: this machine is about to be reset.
watchdog-problem-keepalive = cannot feed the watchdog ({ $error }): it is about to reset this machine. Check
    its driver.
watchdog-problem-no-device = no watchdog device: { $why }.
watchdog-problem-nowayout = the watchdog cannot be stopped (nowayout): `latido stop` will reset this machine
    unless Latido is restarted in time. Load its driver with nowayout=0.
watchdog-test-none = this daemon has no watchdog
watchdog-test-none-fix = add [watchdog] to its configuration (docs/hardware.md), then run `latido reload`
watchdog-test-ended = feeding the watchdog again
watchdog-test-unsure = this resets the machine without a clean shutdown. { $line }
watchdog-test-unsure-fix = move its groups first (`latido standby`), then run
    `latido watchdog test --yes-really`
watchdog-failed-test = { $device } ({ $identity }) did not reset this machine when it was tested: fix that,
    stop Latido here and repeat `latido watchdog test --device { $device }`, or remove { $file }
watchdog-manager-too-short = the service manager (WatchdogSec={ $limit }) would reset a healthy machine: the
    engine reports to it only with its heartbeats, every { $interval }; set WatchdogSec= to more than twice
    that
watchdog-chip = a chip
watchdog-chip-disarms = the chip is not used, because the pin { $pin } would disarm it if Latido were killed: wire
    that input permanently active, and remove `enable`
