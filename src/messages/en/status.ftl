### The screen of `latido status`. A state has 10 columns.

status-maintenance = MAINTENANCE on { $node }, { $left ->
        [none] until `latido maintenance off`
       *[other] for another { $left }
    }: nothing is done about what fails
status-maintenance-others = MAINTENANCE on { $nodes }: nothing is done about what fails there
status-problems = PROBLEMS
status-daemon = { $node } (this node), { $state ->
        [ending] ending
        [ready] ready
       *[other] starting, waits for its peers
    }, up { $up }, latido { $version }
status-quorum = quorum { $rule }: { $safe ->
        [true] safe
       *[other] NOT safe
    }: { $why }
status-also = also: { $warning }
status-unauthenticated = frames: unauthenticated: anybody on these links can take the groups away
status-gate = lease gate: { $active ->
        [true] incomplete
       *[other] off
    }: { $why }. Addresses of a stopped daemon answer for up to a second.
status-column-node = NODE
status-column-state = STATE
status-column-links = LINKS (round trip ± jitter, loss, last frame)
status-column-reference = REFERENCE
status-column-group = GROUP
status-column-owner = OWNER
status-column-term = TERM
status-column-fencing = FENCING
status-column-device = DEVICE
status-events = LAST EVENTS
status-standby = standby
status-this-node = this node
status-not-heard = not heard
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
status-no-owner = nobody
status-term = { $count ->
        [0] never owned
       *[other] { $count }/{ $node }
    }{ $pinned ->
        [true] , moved by hand
       *[other] {""}
    }
status-stopped-by-hand = stopped on purpose, until: latido start --group { $group }
status-fence-ready = ready, tested{ $ago ->
        [none] {""}
       *[other] {" "}{ $ago } ago
    }
status-fence-failed-test = FAILED its self-test{ $ago ->
        [none] {""}
       *[other] {" "}{ $ago } ago
    }: { $why }
status-fence-testing = is being tested
status-fenced = fenced { $ago } ago by { $device }
status-fence-failed = a fence failed { $ago } ago: { $why }
