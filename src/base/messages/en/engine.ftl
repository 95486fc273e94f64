### Defects of the engine: companions, programs, state files, DRBD and the health of the machine.

condition-name-invalid = `{ $name }` is not a valid condition name; use 1 to 64 bytes without spaces, such as
    `uplink`
condition-too-many = limit of { $conditions_max } conditions reached; reuse an existing one
board-start-power = power came on
board-start-watchdog = its watchdog
board-start-requested = it was told to
board-start-pin = its reset pin
state-file-damaged = it is corrupt or from a newer version
history-clock-set = this machine's clock was set
history-unwritable = cannot write the history to { $place }: { $error }; free space or make it writable, or
    choose another --state-dir
outages-unreadable = cannot read the past outages in { $path }: { $error }; restore that file from a backup, or
    remove it to go on without them
daemon-started = latido { $version } has started
voters-unsaved = cannot save the list of voters in { $path }: { $error }; after the next start this node
    claims no groups until it has heard from every node: free space or make it writable, or choose another
    --state-dir
leases-unsaved = cannot save the longest leases in { $path }: { $error }; until this is fixed, this node
    grants no leases longer than those already saved, and must not be rebooted with shorter times in its
    configuration: free space or make it writable, or choose another --state-dir
standby-unsaved = cannot save standby and stopped groups in { $path }: { $error }; they will be lost on
    reboot: free space or make it writable, or choose another --state-dir
leftover-not-stopped = { $names }: no longer configured, but failed to stop here and may be running on two
    nodes; find the resource in the log and stop it manually
panel-pin-error = panel, { $key }: { $why }
desk-no-configuration-copy = no copy of the configuration is left
desk-no-configuration-copy-fix = restart Latido
desk-file-unreadable = { $path }: { $error }: create it, or specify another file
unfit-hot = overheating ({ $degrees } °C)
unfit-under-voltage = under-voltage: check the power supply and its cable
unfit-throttled = CPU throttled due to heat or low voltage
unfit-read-only = { $path } is mounted read-only: check its disk or card (`dmesg`)
unfit-disk-errors = { $new } file system errors: check its disk or card
drbd-watch-down = { $name } is down here: run `drbdadm up { $name }`
drbd-watch-split = split brain on { $name }: both nodes were written to independently
drbd-watch-standalone = { $name } is not being replicated: DRBD dropped the connection. If it was disconnected
    manually, run `drbdadm connect { $name }`. Otherwise this is a split brain: both nodes were written to
    independently
drbd-watch-keep = to keep the data of { $node }: `latido drbd resolve { $name } --keep { $node }`
drbd-watch-choose = { $begin }. Choose one node; changes made only on the other will be lost. On each node,
    { $choices }
program-daemonized = { $how }; it forked into the background: configure it to stay in the foreground
program-cannot-run = it cannot be run: { $error }
program-given-up = program { $path } is no longer restarted (respawning too fast): { $why }. Fix it; once its
    file has changed (`touch { $path }`), it is restarted
program-failfast = failfast: { $why }. Another node takes this node's groups over, if one can; they may return
    once the program has run for { $seconds } s
companion-exit-code = its process (`latido { $command }`) exited with code { $code }
companion-keeps-ending = its process (`latido { $command }`) keeps exiting or losing its connection to the
    engine
companion-signal = its process (`latido { $command }`) was killed by signal { $signal }
companion-silent = its process (`latido { $command }`) did not respond for { $time } and was killed
companion-cannot-start = { $user ->
        [none] cannot start `latido { $command }` as this user: { $error }
       *[other] cannot start `latido { $command }` as { $user }: { $error }
    }
companion-no-checks = checks are not running
companion-no-user-checks = check programs of user { $user } are not running
companion-no-desk = status page, metrics and notifications are unavailable
companion-no-sync = files are not being synchronised
companion-no-uplink = uplinks are not being monitored or switched
companion-no-monitor = this node is not monitoring any watched service
companion-no-tickle = clients that wait on an open connection will not be woken after a move
companion-failed = { $missing }: { $why }; running services are not affected; restarting it within { $pause }
adoption-awaits-peer = There is no standby: `latido adopt` has not finished. The other node may still run
    keepalived or Heartbeat, so this node takes over nothing until it hears Latido there. If the command was
    interrupted, run `latido adopt --undo`. If the other node is powered off and stays off, remove { $file }
    and run `systemctl restart latido`.
old-daemon-conflict = { $name } { $pid ->
        [none] starts at boot with { $path }
       *[other] is running (process { $pid })
    } and also manages { $address }: it cannot hear Latido, so the address would get two owners
old-daemon-fix = { $name ->
        [ucarp] stop ucarp and remove its settings on all nodes
       *[other] run `systemctl disable --now { $name }` on all nodes; or, if it still runs the pair, replace
            it without an outage with `latido adopt PEER`
    }
old-daemon-problem = { $problem }. Fix: { $fix }
