### Events of groups.

event-claimed-free = group { $group }: claimed by this node, term { $term }: it has no owner
event-claimed-takeover = group { $group }: claimed by this node, term { $term }: its owner { $node } is dead
event-claimed-switchover = group { $group }: claimed by this node, term { $term }: switchover
event-claim-withdrawn = group { $group }: claim withdrawn: another node's claim takes precedence, or a
    majority did not grant it in time
event-group-starting = group { $group }: starting here
event-group-running = group { $group }: running here, term { $term }
event-group-adopted = group { $group }: found running here and kept, term { $term }
event-group-completing = group { $group }: kept here; starting its missing resources, term { $term }
event-group-stopping = group { $group }: stopping here: { $why }
stop-reason-lease-over = the lease expired
stop-reason-rival = node { $node } owns it with a higher term
stop-reason-better-files = node { $node } has newer or more complete files
stop-reason-no-proof = this node has lost its peer and its network, so the peer may have taken over
stop-reason-switchover = switchover to another node
event-group-returning = group { $group }: failback to { $node }, which it prefers and which can serve again
stop-reason-connected = moving to a better connected node
stop-reason-start-failed = a start failed
stop-reason-leftover = found at daemon startup, either partly started or running without ownership
stop-reason-shutdown = the daemon is shutting down
stop-reason-retry = retrying a failed stop
stop-reason-by-hand = requested by an administrator
stop-reason-contested = address conflict with another machine, possibly the peer: one of them must release the
    address
stop-reason-failing = it does not serve its clients here: moving to another node
stop-reason-condition = something that it needs is missing here: moving to another node
event-group-released = group { $group }: stopped here and released
event-switchover-refused = group { $group }: not handed over to node { $node }: its newest files could not
    be copied there; see `latido sync status`
event-group-stopped-by-hand = group { $group }: stopped by hand; it stays stopped on all nodes until `latido
    start --group { $group }`
event-group-may-run = group { $group }: may run again
event-group-start-failed = group { $group }: start failed on this node; other nodes may take over. See the
    nearby log lines for the resource; fix it, then run `latido resource clear { $group }`
event-group-stop-failed = group { $group }: a resource could not be stopped here; released anyway, so it may
    run on two nodes: stop it manually
event-group-blocked = group { $group }: blocked: a resource could not be stopped here, and no other node may
    start it; stop it manually, then run `latido failback --group { $group }`
event-group-reset = group { $group }: it could not be stopped in time: resetting this machine
event-group-nowhere = group { $group }: no node is able and willing to run it; see `latido status`
event-held-back = group { $group }: { $why }. If { $node } is definitely off (unplug it), force the takeover:
    `latido confirm-dead { $node }`
event-held-back-answers = heartbeats lost, but node { $node } still answers for its addresses: not taken
    over; check the heartbeat links
event-held-back-beats = heartbeats lost, but the heartbeat wire of node { $node } is still active, so its
    daemon is running; not taken over yet; check the links
event-held-back-no-references = node { $node } was never heard, and this node reaches none of its reference
    hosts: the fault is local; not taken over. Check this node's network
event-held-back-references = heartbeats of node { $node } lost, but this node reaches { $ours } reference
    hosts and the peer reached { $theirs }: the fault is local; not taken over. Check this node's network
event-split-brain = group { $group }: node { $node } owned it at the same time as we did (split brain): for
    { $theirs } there, { $ours } here; term { $term } wins, the other node releases it. Were all links down?
