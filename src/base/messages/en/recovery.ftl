### The monitoring of resources, and their recovery.

resource-works-again = has recovered
resource-restarted-by-hand = is being restarted manually or by a package upgrade: waiting
resource-stopped-by-hand = was stopped manually, so Latido is restarting it; use `latido maintenance on` or
    `latido stop --group { $group }` to keep it stopped
resource-left-in-maintenance = { $why }; no action taken because of `latido maintenance on`
resource-left-reported = { $why }; no action taken because of on_failure = "report"
resource-restarting = { $why }; restarting (attempt { $count } of { $most } within { $window })
resource-restarts-used = { $why }; already restarted { $count } times within { $window }: the group moves to
    another node, or is retried here if none can run it
resource-restart-failed = { $why }; it has not worked since it was started: the group moves to another node,
    or is retried here if none can run it
resource-left-as-is = { $why }; no action taken
resource-stop-wanted = the group is being stopped
resource-not-stopped = { $resource } could not be stopped: { $why }
resource-not-started = { $resource ->
        [none] it
       *[other] { $resource }
    } could not be started: { $why }
resource-check-failed = check { $question }: { $answer }
resource-check-not-asked = not checked: { $why }
resource-not-promoted = running, but no longer promoted
resource-put-back = it was removed; restoring it
resource-ended = it has exited
resource-status-not-run = cannot run the status action: { $error }
resource-status-timeout = status action timed out
resource-status-unknown = status reports an unknown state{ $output ->
        [none] {""}
       *[other] : { $output }
    }
resource-status-failed = status reports a failure{ $output ->
        [none] {""}
       *[other] : { $output }
    }
resource-stray-restarted = was already running when its group arrived: restarting it, so that it uses the current files
    and addresses
resource-stray-stopped = is running here without its group: stopping it
resource-stray = is running here without its group. Only Latido may start it: if it starts at boot, use
    `systemctl disable`
watched-by-latido = Latido itself, which restores it
watched-by-nothing = nothing: `monitor = false`
watched-by-both = its processes and its status
watched-by-processes = its processes
watched-by-status = its status
watched-by-status-later = its status, once it reports running
watched-by-silent-status = nothing: its status has never reported running
watched-by-no-status = nothing: its script has no `status` action
resource-problem-failed = { $resource } has been failing on { $node } for { $lasts }: { $why }. Latido is
    restarting it{ $stays ->
        [true] , because no other node can run the group
       *[other] {""}
    }. Check its log, fix it, then run `latido resource restart { $resource }`
resource-problem-left = { $resource } has failed on { $node }; no action is taken because of { $maintenance ->
        [true] maintenance mode
       *[other] on_failure = "report"
    }: { $why }
resource-problem-unwatched = cannot monitor { $resource }: { $why }
resource-problem-stray = { $resource } is running on { $node } without its group: only Latido may start it.
    Stop it there; if it starts at boot, run `systemctl disable { $name }`
resource-problem-certificate = { $days ->
        [expired] The certificate of { $question } ({ $resource }) has expired
       *[other] The certificate of { $question } ({ $resource }) expires in { $days } days
    }. Renew it.
resource-none-such = { $count ->
        [0] resource { $name } does not exist
       *[other] { $count } groups have a resource { $name }
    }
resource-none-such-fix = see `latido resource list` and specify GROUP/NAME
resource-not-here = { $resource } is not running here
resource-not-here-fix = run this on the node that owns its group, once `latido resource list` shows it as running
resource-cleared = cleared the failures of { $group } on all reachable nodes
resource-restart-begun = restarting { $resource } and its dependents: see `latido resource list`
maintenance-begun = no action is taken on failures { $everywhere ->
        [true] on any node
       *[other] here
    }, { $lasts ->
        [none] until `latido maintenance off{ $everywhere ->
            [true] {" "}--all
           *[other] {""}
        }`
       *[other] for { $lasts }
    }
maintenance-ended = resources that fail { $everywhere ->
        [true] on any node
       *[other] here
    } are restarted or moved again
resource-start-failed = start failed: { $why }
