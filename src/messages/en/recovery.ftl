### The monitoring of resources, and their recovery.

resource-works-again = works again
resource-restarted-by-hand = is being restarted by hand or by a package upgrade: Latido waits for that
resource-stopped-by-hand = was stopped by hand, and Latido starts it; use `latido maintenance on` or `latido
    stop --group { $group }` to keep it stopped
resource-left-in-maintenance = { $why }; left alone, because of `latido maintenance on`
resource-left-reported = { $why }; left alone, because of on_failure = "report"
resource-restarting = { $why }; restarted ({ $count } of { $most } times within { $window })
resource-restarts-used = { $why }; it was restarted { $count } times within { $window } already: the group
    goes to another node, or is retried here if none can run it
resource-restart-failed = { $why }; it has not worked since it was started: the group goes to another node, or
    is retried here if none can run it
resource-left-as-is = { $why }; it is left as it is
resource-stop-wanted = the group is being stopped
resource-not-stopped = { $resource } could not be stopped: { $why }
resource-not-started = { $resource ->
        [none] it
       *[other] { $resource }
    } could not be started: { $why }
resource-check-failed = check { $question }: { $answer }
resource-check-not-asked = not asked: { $why }
resource-not-promoted = it runs, and is not promoted any more
resource-put-back = it was removed, and is put back
resource-ended = it has ended
resource-status-not-run = its status could not be run: { $error }
resource-status-timeout = its status does not answer in time
resource-status-unknown = its status cannot tell whether it runs{ $output ->
        [none] {""}
       *[other] : { $output }
    }
resource-status-failed = its status says that it does not work{ $output ->
        [none] {""}
       *[other] : { $output }
    }
resource-stray-stopped = runs here although its group does not: stopped
resource-stray = runs here although its group does not. Only Latido may start it: `systemctl disable` it, if
    it starts with the machine
watched-by-latido = Latido itself, which puts it back
watched-by-nothing = nothing: `monitor = false`
watched-by-both = its processes and its status
watched-by-processes = its processes
watched-by-status = its status
watched-by-status-later = its status, once that says that it runs
watched-by-silent-status = nothing: its status has never said that it runs
watched-by-no-status = nothing: its script does not know `status`
resource-problem-failed = { $resource } does not work on { $node }, for { $lasts }: { $why }. Latido restarts
    it{ $stays ->
        [true] , because no other node can run the group
       *[other] {""}
    }. Look at its own log, fix it, then: `latido resource restart { $resource }`
resource-problem-left = { $resource } does not work on { $node }, and nothing is done about it because of
    { $maintenance ->
        [true] the maintenance
       *[other] on_failure = "report"
    }: { $why }
resource-problem-unwatched = { $resource } cannot be watched: { $why }
resource-problem-stray = { $resource } runs on { $node } although the group does not: only Latido may start
    it. Stop it there; if it starts with the machine: `systemctl disable { $name }`
resource-problem-certificate = { $days ->
        [expired] The certificate of { $question } ({ $resource }) has expired
       *[other] The certificate of { $question } ({ $resource }) expires in { $days } days
    }. Renew it.
resource-none-such = { $count ->
        [0] there is no resource { $name }
       *[other] { $count } groups have a resource { $name }
    }
resource-none-such-fix = `latido resource list` names them: write GROUP/NAME
resource-not-here = { $resource } does not run here
resource-not-here-fix = ask the node that owns its group: `latido status`
resource-cleared = the failures of { $group } are forgotten on all nodes that are heard
resource-restart-begun = { $resource } is being restarted, with what depends on it: see `latido resource list`
maintenance-begun = nothing is done about what fails { $everywhere ->
        [true] on any node
       *[other] here
    }, { $lasts ->
        [none] until `latido maintenance off`
       *[other] for { $lasts }
    }
maintenance-ended = what fails { $everywhere ->
        [true] on any node
       *[other] here
    } is restarted or moved again
resource-start-failed = start failed: { $why }
