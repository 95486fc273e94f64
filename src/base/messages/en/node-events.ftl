### Events of nodes and links.

voter-name = { $witness ->
        [true] witness
       *[false] node
    } { $name }
event-node-seen = { $voter } is heard, but does not hear us yet
event-node-alive = { $voter } is alive
event-node-late = { $voter } is late: no heartbeat for { $silence }; if this repeats, `dead` is too short for
    these links
event-node-dead = { $voter } is dead: no heartbeat on any link for { $silence }; check its power and cables
event-witness-dead = { $voter } is dead: no heartbeat on any link for { $silence }; check that it is running and
    reachable, and that it has this cluster's key (`latido witness status` there)
event-node-deaf = { $voter } does not hear us, but we receive its heartbeats: check our outgoing traffic and
    its firewall
event-node-left = node { $node } said goodbye: it left the cluster and owns no groups
event-node-restarted = node { $node }: its daemon was restarted
event-config-differs = the configuration of node { $node } differs from ours in settings that affect group
    placement. Make both match, then run `latido reload`; `latido status` shows the difference and any further
    steps
event-config-agrees = the configuration of node { $node } agrees with ours
event-node-key = { $voter } now uses key { $key } for its frames
event-node-wrong-key = frames from node { $node } on link { $link } fail authentication: is the key file the
    same on both nodes?
event-node-twins = two machines send under the name { $node }: only the one started last is accepted; stop
    or rename one of them
event-fencing = node { $node }: fencing it: cutting its power
event-fence-waits = node { $node }: silent: fencing it in { $delay }, unless it fences this node first
event-fence-failed = node { $node }: it could not be fenced: retrying; takeovers that require fencing are
    blocked. Check the fence device; `latido status` lists other options
event-fence-unseen = node { $node }: silent, and not seen since this machine started: it is not fenced, and
    takeover is blocked. If it is definitely off, run `latido confirm-dead { $node }`; to power it off:
    `latido fence { $node }`
event-fence-late = node { $node }: the fence was confirmed, but the node has rejoined in the meantime:
    confirmation ignored
event-off-fenced = node { $node }: fenced: power-off confirmed, it runs no resources
event-off-goodbye = node { $node }: said goodbye: it left the cluster and runs no resources
event-off-confirmed = node { $node }: an administrator confirmed that it is off and runs no resources
event-fence-refuted = node { $node }: the device said that its power was off, but it kept running: the fence
    device is no longer trusted; check what it controls, then test it with `latido fence { $node }`
event-off-refuted = node { $node }: was said to be off, but kept running
event-path-up = link { $link } to { $node } works both ways
event-path-one-way = link { $link } to { $node } works one way only: check its cable and firewalls; if several
    links are affected, check the order of the links in both configurations
event-path-down = link { $link } to { $node } is silent: check its cable
event-link-open = link { $link } is open
event-link-lost = link { $link } is lost here: check its cable and interface
event-link-hung-up = link { $link }: the peer's modem lines have dropped (its power, its daemon, or the
    cable): probing it on all links
event-link-no-carrier = link { $link }: no carrier: the other end has no power, or the cable is unplugged;
    probing the peer on all other links
event-link-error = link { $link }: { $error }; retrying
event-link-stranger = link { $link }: { $stranger }
event-copy-origin = link { $link }: frames of the other cluster named "{ $cluster }" come from { $sender ->
        [none] an unknown machine
       *[other] { $sender }
    }
event-ready = ready: this node can now claim groups
event-voters-in-force = all nodes have confirmed the list of voters: it is now in effect
event-stalled = this node stood still for { $time }; its peers are not declared dead because of this. Check
    for high load or a paused machine
event-state-not-saved = this node's state could not be written to the runtime directory: no new leases are
    granted until this is fixed; free up space there
event-clone = node { $node } has heard a frame of ours that we did not send: a second machine is using this
    node's name (a clone or restored snapshot); stop one of them
event-namesake = another machine sends with our key as node { $node }: it has the same name (--node, `uname
    -n`), or is replaying frames from before a restart
event-overflow = { $count } events were lost: too many at once
event-overslept = the engine woke { $time } too late: the machine is overloaded or paused
event-supervisor-gone = the supervisor has exited: resources keep running, but the engine will not be
    restarted if it dies; when convenient, run `latido stop` and start the service again. (A service manager
    stops everything now and restarts the service.)
event-runtime-dir-error = cannot write to the runtime directory: { $error }; free up space there
event-asked-to-end = shutdown requested: moving and releasing groups
log-file-write-failed = log file { $path }: { $error }; lines were lost: free up space (`df`) or fix its
    directory
log-file-open-failed = log file { $path }: { $error }; logging continues without it: make its directory
    writable
