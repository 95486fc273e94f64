# Tracked checks.
answer-process-running = running
answer-process-missing = not running
answer-processes-hidden = other users' processes are hidden (hidepid): use an `exec` check with `user = "root"`
answer-interface-up = up
answer-interface-down = { $up ->
        [true] no carrier
       *[false] down
    }
answer-interface-missing = no such interface
answer-file-missing = no such file
answer-file-unreadable = cannot read it: { $error }; make it and its directory readable for all users
answer-file-contains = contains "{ $text }"
stop-reason-tracking = a tracked check fails here
health-tracking = a tracked check fails{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
outage-tracking = a tracked check failed
answer-inverted = { $answer } (inverted)
tracking-inherited = it passed before the reload, and has not passed again yet
tracking-no-result = no result yet
tracking-changed = { $bad ->
        [true] fails
       *[false] passes again
    } ({ $why })
problem-tracking = { $name } fails on { $node } ({ $why }): { $required ->
        [true] { $groups } cannot run there until it passes
       *[false] { $groups } runs there only if no other node passes its checks
    }. Repair the service, and test with `latido check --now`.
problem-check-warning = The check { $command } keeps exiting with code 1, which counts as a warning and
    passes. If it means a failure, add `strict = true` to the check.
status-tracked = { $name } { $state ->
        [good] passes
        [bad] fails
       *[other] has no result yet
    }
status-tracking = on this node: { $checks }
event-group-role = group { $group }: the state for notify programs is { $role }
problem-tracking-elsewhere = { $group } has no healthy standby: { $why }. That node takes over only as a
    last resort: see `latido status` on { $nodes }.
