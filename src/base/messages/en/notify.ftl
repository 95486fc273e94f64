### Notifications. A first line has to fit the lock screen of a phone.

notify-down = { $groups } { $groups ->
        [one] is
       *[other] are
    } down: { $why }
notify-back = { $group } is back on { $node } after { $lasted } (cause: { $why })
notify-had-outage = { $group } had an outage of { $lasted }{ $node ->
        [none] {""}
       *[other] {" "}and is back on { $node }
    } (cause: { $why })
notify-stopped-in-outage = { $group } was stopped manually after an outage of { $lasted } (cause: { $why })
notify-served = { $group } is served by { $node }
notify-blackout = all nodes were off
notify-all-stopped = Latido was stopped on all nodes
notify-runs-now = { $groups } { $groups ->
        [one] runs
       *[other] run
    } on { $node } now
notify-may-serve = { $here } does not hear { $node }, which may still be serving
notify-not-taken-over = { $groups } { $groups ->
        [one] was
       *[other] were
    } not taken over: { $why }
notify-held = no heartbeat from { $node }, but it seems alive, so { $groups } { $groups ->
        [one] stays
       *[other] stay
    } there
notify-two-owners = { $group } ran on two nodes at the same time{ $node ->
        [none] {""}
       *[other] ; it is served by { $node }
    }
notify-cut-off = { $node } is isolated: no peer is reachable
notify-connected-again = { $node } has reconnected to its peers
notify-node-unheard = { $node } receives no heartbeats from { $peer }, which is running
notify-returned = { $group } has returned to { $node }, its preferred node
notify-node-back = { $node } is back
notify-node-was-unreachable = { $node } was unreachable, and is back
notify-node-resumed = { $node } stood still, and is back
notify-node-unfenced = { $node } could not be fenced
notify-node-left = { $node } was stopped cleanly
notify-node-stays-off = { $node } is still off, and cannot take over
notify-link = link { $link } of { $ends } { $over ->
        [true] works again
       *[other] is down
    }
notify-condition = { $name } is { $over ->
        [true] good again
       *[other] bad
    } on { $node }
notify-problem = { $over ->
        [true] solved on { $node }
       *[other] { $node }
    }: { $code ->
        [awaiting-peer] waiting for the peer before starting any group
        [gate-conflict] another daemon blocks a floating address
        [supervisor-gone] the supervisor has exited
        [files-differ] a service's files differ between the nodes
        [unsafe] the protection against split brain is broken
        [address-conflict] another machine uses a floating address
        [state-dir] the state directory cannot be written
        [runtime-dir] the runtime directory cannot be written
        [config-invalid] the configuration would not load at the next boot
        [packet-loss] a link keeps losing heartbeats
        [companion] a process of Latido does not stay running
        [leftover] a removed resource could not be stopped
        [dns-record] a DNS record cannot be updated
        [standby-differs] something that a takeover needs is missing
        [drill-refused] the scheduled drill was refused twice
        [container-release] a container runs another image than before the takeover
        [configuration] a group is missing from a peer's configuration
        [sync-disk] the disk of replicated files is full or read-only
       *[other] problem { $code }
    }
notify-uplink = { $over ->
        [true] all uplinks work again
       *[other] an uplink is down
    } on { $node }
notify-still = ongoing: { $text }
notify-and-more = { $text } (and { $more } more)
notify-began = Started: { $time }.{ $lasted ->
        [none] {""}
       *[other] {" "}Duration: { $lasted }.
    }
notify-ago = { $span } ago
notify-without-service = { $group } was unavailable for { $span }.
notify-fix-node = It has failed on { $node }. Fix it there, then: `sudo latido resource clear { $group }`
notify-acknowledge = This is repeated every { $every } until it is acknowledged:
    `sudo latido notify ack { $name }`
notify-sent-by = Cluster { $cluster }, sent by { $node }.
notify-test-title = test from { $node }
notify-test-text = This is a test from `latido notify test`. No action is needed.
notify-delayed-title = delayed by { $by }: { $text }
notify-delayed-text = The mail server did not accept this message at first. The problem may be resolved by
    now: see `latido status`.
notify-works = it works
notify-works-again = { $channel }: notifications are delivered again
notify-failing = cannot deliver notifications: { $why }
notify-acknowledged = { $by } acknowledged { $subject }
notify-no-quorum = { $node } is isolated and has no quorum: { $groups } may be down
notify-began-estimated = The start time is estimated from the nodes' last records; it may have been later.
notify-removed = { $name } is no longer configured
notify-watch-over = { $name } no longer fails, or is no longer watched
notify-advice = { $reason ->
        [check] On { $node }, see `latido resource list` and the log of that service.
        [resource] On { $node }, see `latido resource list` and the log of that service.
        [start-failed] On { $node }, see `latido resource list` and the log of that service.
        [tracking] Repair that service on { $node }, and test it there with `latido check --now`.
        [no-proof] Start the other node, or repair the connection. If it is lost, `latido status` on { $node } names the command that serves this copy.
        [unreachable] Check the cable of { $node }, and its switch.
        [outside] Check the firewall of { $node } with `latido doctor`.
        [address-conflict] Give the other machine another address, and keep this one out of the DHCP server's range.
        [lease-over] Start the missing nodes or the witness, or repair the links: `latido status` on { $node } lists them.
       *[other] `latido status` on { $node } says what to do.
    }
notify-in-maintenance = { $node } is in maintenance, so { $group } is neither restarted nor moved. To end that:
    `sudo latido maintenance off --all`
notify-affects = This affects { $groups }.
