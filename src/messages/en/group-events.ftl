### Events of groups.

event-claimed-free = group { $group }: claimed by this node, term { $term }: nobody owns it
event-claimed-takeover = group { $group }: claimed by this node, term { $term }: its owner { $node } is dead
event-claimed-switchover = group { $group }: claimed by this node, term { $term }: it was handed over
event-claim-withdrawn = group { $group }: claim withdrawn: another node's is better, or a majority did not
    grant it in time
event-group-starting = group { $group }: starting here
event-group-running = group { $group }: running here, term { $term }
event-group-adopted = group { $group }: found running here and kept, term { $term }
event-group-completing = group { $group }: kept here; what is missing of it is started, term { $term }
event-group-stopping = group { $group }: stopping here: { $why }
stop-reason-lease-over = our lease is over
stop-reason-rival = node { $node } owns it by a higher term
stop-reason-better-files = node { $node } has newer or more complete files
stop-reason-switchover = it goes to another node
stop-reason-connected = it goes to a better connected node
stop-reason-start-failed = a start failed
stop-reason-leftover = found running although this node does not own it, or half started, when the daemon
    started
stop-reason-shutdown = the daemon is ending
stop-reason-retry = a stop that failed is tried again
stop-reason-by-hand = an operator wants it stopped
stop-reason-contested = another machine, which may be the other node, has its address, too: one of the two
    has to give way
stop-reason-failing = a resource has failed here, and restarts have not helped: it goes to another node
stop-reason-condition = a condition that it needs is bad here: it goes to another node
event-group-released = group { $group }: stopped here and released
event-switchover-refused = group { $group }: not handed over to node { $node }: its newest files could not
    be copied there; see `latido sync status`
event-group-stopped-by-hand = group { $group }: stopped by hand; it stays so on all nodes until `latido
    start --group { $group }`
event-group-may-run = group { $group }: may run again
event-group-start-failed = group { $group }: start failed on this node; it is left to others. The lines
    around this one name the resource; once it is fixed: `latido failback --group { $group }`
event-group-stop-failed = group { $group }: a resource could not be stopped here; released all the same, so
    it may run twice: stop it by hand
event-group-blocked = group { $group }: blocked: a resource could not be stopped here, and no other node may
    start it; stop it by hand, then `latido failback --group { $group }`
event-group-reset = group { $group }: it could not be stopped in time: this machine resets itself
event-group-nowhere = group { $group }: no node is able and willing to run it; see `latido status`
event-held-back = group { $group }: { $why }. If { $node } is certainly off (pull its plug), take it over
    all the same: `latido confirm-dead { $node }`
event-held-back-answers = heartbeats lost, but node { $node } still answers for its addresses: not taken
    over; look at the heartbeat links
event-held-back-beats = heartbeats lost, but the heartbeat wire of node { $node } still beats: its daemon
    runs, the links are the fault; not taken over yet, look at them
event-held-back-no-references = node { $node } was never heard, and this node reaches none of its
    references: the fault is on this side; not taken over. Look at this node's network
event-held-back-references = heartbeats of node { $node } lost, but this node reaches { $ours } references,
    and that one reached { $theirs }: the fault is on this side; not taken over. Look at this node's network
event-split-brain = group { $group }: node { $node } owned it at the same time as we did: it for
    { $theirs }, we for { $ours }; term { $term } wins, the other lets go. Was every link cut?
