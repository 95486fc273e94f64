### The screen of `latido status`. A state has 10 columns.

status-maintenance = MAINTENANCE on { $node }, { $left ->
        [none] until `latido maintenance off`
       *[other] for another { $left }
    }: no action is taken on failures
status-maintenance-others = MAINTENANCE on { $nodes }: no action is taken on failures there, until
    `latido maintenance off --all`
status-problems = PROBLEMS
status-peer-problem = { $node } reports: { $text }
status-daemon = { $node } (this node), { $state ->
        [ending] shutting down
        [ready] ready
       *[other] starting, waiting for its peers
    }, up { $up }, latido { $version }
status-quorum = quorum { $rule }: { $safe ->
        [true] safe
       *[other] NOT safe
    }: { $why }
status-serving = { $groups } { $groups ->
        [one] is
       *[other] are
    } serving on { $node }.
verdict-split-brain = Split brain: possible if { $link ->
        [none] all links fail
       *[other] { $link } fails
    }. To prevent it: { $heartbeat ->
        [true] add a witness or fencing (`latido help rules`)
       *[other] `latido pair --witness USER@HOST`
    }
status-also = also: { $warning }
status-unauthenticated = frames: unauthenticated: any host on these links can take over the groups
status-gate = lease gate: { $active ->
        [true] incomplete
       *[other] off
    }: { $why }. Addresses of a stopped daemon stay reachable for up to a second.
status-column-node = NODE
status-column-state = STATE
status-column-links = LINKS (round trip ± jitter, loss, last frame)
status-column-reference = REFERENCE
status-column-group = GROUP
status-column-owner = OWNER
status-column-term = TERM
status-column-fencing = FENCING
status-column-device = DEVICE
status-events = RECENT EVENTS
status-standby = standby
status-this-node = this node
status-not-heard = no contact
status-node-state = { $state }
status-link-state = { $state }
status-group-state = { $state }
status-health = health: { $state } for { $lasts }{ $planned ->
        [true] {" "}(planned)
       *[other] {""}
    }{ $why ->
        [none] {""}
       *[other] : { $why }
    }
status-lost = { $percent } % lost
status-ago = { $time } ago
status-witness = witness
status-board = firmware { $version }, up { $up }, start { $starts } ({ $cause })
status-no-owner = none
status-term = { $count ->
        [0] never owned
       *[other] { $count }/{ $node }
    }{ $pinned ->
        [true] , moved manually
       *[other] {""}
    }
status-stopped-by-hand = stopped manually; to start it: `latido start --group { $group }`
status-fence-ready = ready, tested{ $ago ->
        [none] {""}
       *[other] {" "}{ $ago } ago
    }
status-fence-failed-test = FAILED its self-test{ $ago ->
        [none] {""}
       *[other] {" "}{ $ago } ago
    }: { $why }
status-fence-testing = self-test running
status-fenced = fenced { $ago } ago by { $device }
status-fence-failed = fencing failed { $ago } ago: { $why }
status-previous-program = a failed upgrade went back to { $path }, but a restart may run the
    packaged program again: install a package that works, then run `latido upgrade`
status-restart-pending = restart pending: { $path } was replaced after the daemon started; run
    `latido upgrade`
status-other-version = { $node } runs version { $version }: `latido upgrade` gives all nodes the same
    one
