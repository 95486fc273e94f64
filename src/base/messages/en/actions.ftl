### Why a script, an agent or a program did not start, stop or answer.

action-not-run = could not be run: { $why }
action-timeout = timed out and was killed; { $last ->
        [none] no output
       *[other] last output: { $last }
    }
action-aborted = was aborted
action-lease-over = was aborted when the lease expired
action-exited = exited with code { $code }{ $last ->
        [none] {""}
       *[other] : { $last }
    }
action-signalled = was killed by signal { $signal }{ $last ->
        [none] {""}
       *[other] : { $last }
    }
action-failed = { $action ->
        [status] status action { $how }
        [start] start action { $how }
        [stop] stop action { $how }
        [promote] promote action { $how }
       *[other] demote action { $how }
    }
action-stopped-by-signals = its stop action cannot run, so its processes are ended instead: { $why }
script-unreadable = its script cannot be read: check its disk
action-counts-stopped = considered stopped: { $why }
action-stop-attempt = stop, attempt { $attempt }: { $why }
action-stopped-by-status = stop failed, but status reports stopped, so it is considered stopped; the script
    should exit with 0 when there is nothing to stop
action-never-started = considered stopped: it was not started here
action-no-reader = cannot start the process that reads its output after the script exits: { $error }. A
    service that the script starts may be killed by SIGPIPE when it writes output: restart its group when
    convenient
script-none = no script configured
script-no-service = service { $name } not found: no such executable in { $dirs }, and systemd is not running{ $name ->
        [ldirectord] ; Latido replaces it only with a valid ldirectord.cf: run `latido check`, then reload
       *[other] {""}
    }
script-unusable = the script { $script } { $why }
script-not-found = no executable script { $script } found in { $dirs }{ $script ->
        [ldirectord] ; Latido replaces it only with a valid ldirectord.cf: run `latido check`, then reload
       *[other] {""}
    }
script-unit-skipped = systemd skipped the unit because a condition is not met; see
    `systemctl status { $name }`
script-unit-stopped = systemd reports it is not running; see `journalctl -u { $name }`
script-unit-failed = { $name } has failed ({ $result }){ $last ->
        [none] ; see `journalctl -u { $name }`
       *[other] : { $last }
    }
script-unit-loops = systemd has restarted it { $count } times within a minute; see `journalctl -u { $name }`
script-unit-empty = all its processes have exited; see `journalctl -u { $name }`
script-unit-stuck = systemd has been starting or stopping it for longer than its `start_timeout`
script-unit-unordered = `systemd-run` has failed, so a shutdown may stop { $name } out of order. Run
    `latido stop` before you shut down
script-status-stopped = status reports it is not running
script-cannot-run = cannot be run: { $error }
script-not-a-file = is not a regular file
script-not-executable = is not executable; chmod +x { $path }
script-no-directories = any directory (none is configured)
ocf-unusable = the OCF agent { $agent } { $why }: { $path } ({ $meant ->
        [none] most agents are in the Debian package resource-agents
       *[other] did you mean { $meant }?
    })
ocf-bad-parameters = invalid parameters
ocf-unknown-action = action not implemented
ocf-no-permission = insufficient privileges
ocf-not-installed = a required component is not installed
ocf-not-configured = not configured correctly
ocf-not-running = not running
ocf-promoted = it is promoted
ocf-promoted-failed = promoted, but failed
run-in-background = forked into the background; configure it to stay in the foreground so that Latido detects
    its exit sooner and gets the exit code
run-not-started = cannot run { $program }: { $error }
run-unkillable = it cannot be killed
run-exited = exited with code { $code }{ $last ->
        [none] {""}
       *[other] ; last output: { $last }
    }
run-signalled = killed by signal { $signal }{ $last ->
        [none] {""}
       *[other] ; last output: { $last }
    }
kill-lease-seemed-over = killed because its lease appeared to have expired
kill-lease-over = lease expired: killing its remaining processes
kill-systemd-refuses = systemd did not accept the request to stop its units
kill-still-runs = its processes were killed, but status still reports running: stopping it normally
kill-processes = did not stop: killing its { $left } processes
kill-impossible = some of its processes cannot be killed
stop-terminates = its stop has left { $names } running: sending SIGTERM. If a process is meant to stay,
    start it with LATIDO_KEEP=1 in its environment
stop-still-running = its stop has succeeded, but status still reports running and its processes cannot be
    found: make the stop end the daemon, or raise `stop_timeout`
address-translations-left = translated connections to its addresses may still be answered here: { $error }.
    End them with `conntrack -D --orig-dst ADDRESS`
leftover-stopped = is not in the active configuration but may still be running here: stopping it
resource-stop-failed = stop failed: { $why }
resource-marker-failed = cannot record its state in { $file }: { $error }
ocf-no-tools = { $tools }: { $error }: agents that call Pacemaker's commands may fail
resource-no-priority = resource threads: { $error }
promotable-not-demoted = stopping it: { $why }
promotable-not-notified = the notification that { $node } is promoted { $how }
promotable-stray = it is promoted, but its group is not running here
promotable-failed = { $label } (awaiting promotion here): { $why }
promotable-not-stopped = may keep running here without Latido: { $why }
