### Why a script, an agent or a program did not start, stop or answer.

action-not-run = could not be run: { $why }
action-timeout = ran out of time and was killed; { $last ->
        [none] it had printed nothing
       *[other] it had printed last: { $last }
    }
action-aborted = was aborted
action-lease-over = was aborted at the end of the lease
action-exited = ended with exit code { $code }{ $last ->
        [none] {""}
       *[other] : { $last }
    }
action-signalled = was killed by signal { $signal }{ $last ->
        [none] {""}
       *[other] : { $last }
    }
action-failed = { $action ->
        [status] its status { $how }
        [start] its start { $how }
        [stop] its stop { $how }
        [promote] its promotion { $how }
       *[other] its demotion { $how }
    }
action-counts-stopped = counts as stopped: { $why }
action-stop-attempt = stop, attempt { $attempt }: { $why }
action-stopped-by-status = counts as stopped, its status says so, though its stop failed; the script should
    end with 0 when there is nothing to stop
action-never-started = counts as stopped: it was not started here
action-no-reader = cannot start the process that reads its output after the script has ended: { $error }. A
    service that the script starts may be killed by SIGPIPE when it prints something: restart its group at a
    quiet moment
script-none = it has no script
script-no-service = there is no service { $name }: no executable of that name in { $dirs }, and systemd does
    not run here
script-unusable = the script { $script } { $why }
script-not-found = there is no executable script { $script } in { $dirs }
script-unit-skipped = systemd has left it out, because a condition of its unit is not met here: `systemctl
    status { $name }` names it
script-unit-stopped = systemd says that it does not run; `journalctl -u { $name }` shows why
script-status-stopped = its status says that it does not run
script-cannot-run = cannot be run: { $error }
script-not-a-file = is not a regular file
script-not-executable = is not executable; chmod +x { $path }
script-no-directories = any directory (none is configured)
ocf-unusable = the OCF agent { $agent } { $why }: { $path } ({ $meant ->
        [none] Debian's package resource-agents has most
       *[other] did you mean { $meant }?
    })
ocf-bad-parameters = its parameters are invalid
ocf-unknown-action = it does not know this action
ocf-no-permission = it lacks the permission for that
ocf-not-installed = something that it needs is not installed here
ocf-not-configured = it is not configured correctly
ocf-not-running = it does not run
ocf-promoted = it is promoted
ocf-promoted-failed = it is promoted and does not work
run-in-background = it has gone into the background; its end is noticed sooner, and with its exit code, if it
    is configured to stay in the foreground
run-not-started = { $program } cannot be run: { $error }
run-unkillable = it cannot be killed
run-exited = it ended with exit code { $code }{ $last ->
        [none] {""}
       *[other] ; it had printed last: { $last }
    }
run-signalled = it was killed by signal { $signal }{ $last ->
        [none] {""}
       *[other] ; it had printed last: { $last }
    }
kill-lease-seemed-over = it was killed because its lease seemed to be over
kill-lease-over = its lease is over: what is left of it is killed
kill-systemd-refuses = systemd does not take the order to stop its units
kill-still-runs = its processes were killed, and its status says that it runs: it is stopped in order
kill-processes = does not stop: its { $left } processes are killed
kill-impossible = some of its processes cannot be killed
leftover-stopped = is not in the configuration in force and may run here all the same: it is stopped
resource-stop-failed = stop failed: { $why }
resource-marker-failed = whether it runs cannot be recorded in { $file }: { $error }
ocf-no-tools = { $tools }: { $error }: agents that call Pacemaker's commands may fail
resource-no-priority = for the resources' threads: { $error }
promotable-not-demoted = is stopped: { $why }
promotable-not-notified = the notification that { $node } is promoted { $how }
promotable-stray = it is promoted, and its group does not run here
promotable-failed = { $label }, which waits here for its promotion: { $why }
promotable-not-stopped = may go on here without Latido: { $why }
