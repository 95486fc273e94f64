### Why a group is on one node and not on another.

placement-reason = { $reason ->
        [absent] { $node } is unreachable
        [shutting-down] Latido is stopping on { $node }
        [not-listed] { $node } is not in its `prefer`
        [other-voters] { $node } has a different list of voters
        [blocked] one of its resources could not be stopped
        [no-quorum] { $node } has no quorum
        [old-data] the data on { $node } is not up to date
        [no-network] { $node } has no carrier, or lacks an interface, its address or a kernel module
        [required-check] a required check fails on { $node }
        [retry-pause] it has just failed to start on { $node }
        [unavailable] { $node } reports that it cannot run it
        [not-ordered] an administrator has ordered it away from { $node }
        [had-turn] it has failed on { $node }
        [failed] it has failed on { $node }
        [not-serving] it does not serve its clients on { $node }
        [isolated] { $node } reaches no reference host, or not the router
        [tracked-check] a tracked check fails on { $node }
        [restarting] one of its resources keeps failing on { $node }
        [not-ready] { $node } is not ready for it
        [condition] { $node } lacks something that it needs
        [flapping] { $node } has lost it repeatedly, and must stay healthy for a while first
        [standby] { $node } is in standby
        [maintenance] { $node } is in maintenance
        [warning] { $node } has a warning about its hardware, disk, network or ports
        [fewer-references] { $node } reaches fewer reference hosts
        [replacement] { $node } has replaced a dead node, and has not served it yet
        [not-wished] the last switchover sent it away from { $node }
        [starting] { $node } has just started
        [late] the heartbeat of { $node } is late
        [busy] a notify program is still running on { $node }
        [prefer] { $node } comes later in `prefer`
        [paused] its owner is in maintenance, which pauses moves to { $node }
        [manual-failback] failback to { $node } is manual
       *[soon] it is about to move to { $node }
    }
placement-fix = { $reason ->
        [absent] start Latido on { $node }, or check the links to it
        [shutting-down] start it there again
        [not-listed] add { $node } there, and reload
        [blocked] see `latido status`
        [no-quorum] start another voter, or fix the links to it
        [old-data] see `latido status` on { $node }; `--force` moves a group without its latest files
        [no-network] check its cable, and see `latido status` there
        [required-check] `latido status` there names the check
        [tracked-check] `latido status` there names the check; if only an owner can pass it, use `latido drill --force`
        [retry-pause] fix it there, then run `latido resource clear { $group }`
        [had-turn] fix it there, then run `latido resource clear { $group }`
        [failed] fix it there, then run `latido resource clear { $group }`
        [not-ready] see `latido status` there, and add `--force` only if that cannot damage data
        [standby] run `latido failback` on that node
        [maintenance] `latido maintenance off --all` ends it
        [paused] `latido maintenance off --all` ends it
        [not-wished] `latido failback { $group }` ends that
        [manual-failback] `latido failback { $group }` moves it
        [replacement] `latido takeover { $group }` there moves it
        [late] try again in a moment, and see `latido status`
       *[other] see `latido status` on { $node }
    }
placement-not-on = not on { $node }: { $why }{ $fix ->
        [none] {""}
       *[other] ; { $fix }
    }
placement-ordered = ordered to move to { $node }
placement-moving = group { $group }: moving from { $from } to { $to }: { $why }
placement-checks-fail = { $checks ->
        [none] a tracked check fails
        [one] the tracked check { $checks } fails
       *[other] the tracked checks { $checks } fail
    } on { $nodes }
placement-voters-missing = { $why }; no contact with { $voters }
placement-no-server = a virtual service of { $group } would have no server on { $nodes }
placement-no-server-fix = run `latido balance status` there, or add --force
forecast-no-quorum = without { $node }, only { $votes } of { $voters } voters remain{ $missing ->
        [none] {""}
       *[other] {" "}(no contact with { $missing })
    }: there is no quorum, so { $groups } will stop on all nodes
forecast-uncopied = { $node } is not receiving the files of { $group }, and would serve it without the latest
    changes (files: { $files }): see `latido sync status`
forecast-doubtful = { $group } may be served late, or not at all: { $why }
forecast-unserved = { $group } will not be served{ $why ->
        [none] , because no other node may run it
       *[other] : { $why }
    }
page-not-ready-for = not ready for { $groups }
placement-conditions-bad = { $checks ->
        [one] the condition { $checks } is bad
       *[other] the conditions { $checks } are bad
    } on { $node }
