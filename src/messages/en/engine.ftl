### Defects of the engine: companions, programs, state files, DRBD and the health of the machine.

condition-name-invalid = `{ $name }` is not a valid condition name; use 1 to 64 bytes without blanks, such
    as `uplink`
condition-too-many = there are { $conditions_max } conditions already; use one of them
board-start-power = power came on
board-start-watchdog = its watchdog
board-start-requested = it was told to
board-start-pin = its reset pin
state-file-damaged = it is damaged, or of a later version
history-clock-set = this machine's clock was set
history-unwritable = the history cannot be written to { $place }: { $error }; free space or make it
    writable, or
    choose another one with --state-dir
daemon-started = latido { $version } has started
voters-unsaved = cannot save the list of voters in { $path }: { $error }; after the next start this node
    claims nothing before it has heard every node: free space or make it writable, or choose another one with
    --state-dir
leases-unsaved = cannot save the longest leases in { $path }: { $error }; until that works this node grants
    no leases longer than those noted before, and must not be rebooted with shorter times in its
    configuration: free space or make it writable, or choose another one with --state-dir
standby-unsaved = cannot save standby and stopped groups in { $path }: { $error }; a reboot forgets them:
    free space or make it writable, or choose another one with --state-dir
leftover-not-stopped = { $names }: not in the file any more, and could not be stopped here: it may run on
    two nodes; the log names the resource: stop it by hand
panel-pin-error = panel, { $key }: { $why }
desk-no-configuration-copy = no copy of the configuration is left
desk-no-configuration-copy-fix = restart Latido
desk-file-unreadable = { $path }: { $error }: create it, or name another file
unfit-hot = it is { $degrees } °C hot
unfit-under-voltage = its supply is too weak (under-voltage): look at the adapter and its cable
unfit-throttled = its processor is slowed down, for heat or voltage
unfit-read-only = { $path } is mounted read-only: look at its disk or card (`dmesg`)
unfit-disk-errors = its file systems met { $new } errors: look at its disk or card
drbd-watch-down = { $name } is down here: `drbdadm up { $name }`
drbd-watch-split = the data of { $name } is split: both nodes were written without each other
drbd-watch-standalone = { $name } is copied to no other node, because DRBD has given up the connection. If
    it was disconnected by hand: `drbdadm connect { $name }`. Otherwise both nodes were written without each
    other
drbd-watch-keep = to keep the data of { $node }: `latido drbd resolve { $name } --keep { $node }`
drbd-watch-choose = { $begin }. Choose one; what only the other one has is lost. On each node, { $choices }
program-daemonized = { $how }; it had gone into the background: configure it to stay in the foreground
program-cannot-run = it cannot be run: { $error }
program-given-up = program { $path } is not started any more (respawning too fast): { $why }. Fix it; once
    its file has changed (`touch { $path }`), it is restarted
program-failfast = failfast: { $why }. Another node takes this node's groups over, if one can; they may come
    back once it has run for { $seconds } s
companion-exit-code = its process (`latido { $command }`) has ended with exit code { $code }
companion-keeps-ending = its process (`latido { $command }`) keeps ending, or losing its connection to the
    engine
companion-signal = its process (`latido { $command }`) was killed by signal { $signal }
companion-silent = its process (`latido { $command }`) did not answer for { $time } and was killed
companion-cannot-start = { $user ->
        [none] `latido { $command }` cannot be started as this user: { $error }
       *[other] `latido { $command }` cannot be started as { $user }: { $error }
    }
companion-no-checks = the checks are not run
companion-no-user-checks = the checks by { $user }'s programs are not run
companion-no-desk = page, metrics and notifications are missing
companion-no-sync = files are not copied between the nodes
companion-no-uplink = the uplinks are not watched, and stay as they are
companion-no-monitor = no service is watched from this node
companion-failed = { $missing }: { $why }; running services are not affected, and it is restarted within
    { $pause }
