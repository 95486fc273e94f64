### Events of nodes and links.

voter-name = { $witness ->
        [true] witness
       *[false] node
    } { $name }
event-node-seen = { $voter } is heard, but does not hear us yet
event-node-alive = { $voter } is alive
event-node-late = { $voter } is late: silent for { $silence }; if this repeats, `dead` is too short for
    these links
event-node-dead = { $voter } is dead: silent on every link for { $silence }; look at its power and its
    cables
event-node-deaf = { $voter } does not hear us, but we hear it: look at our transmitting side and at its
    firewall
event-node-left = node { $node } said goodbye: it owns nothing now
event-node-restarted = node { $node }: its daemon was restarted
event-config-differs = the configuration of node { $node } differs from ours in what decides who runs what;
    `latido status` names it. Write the same into both, then `latido reload`; where that is not enough,
    `latido status` says so
event-config-agrees = the configuration of node { $node } agrees with ours
event-node-key = { $voter } seals its frames with key { $key } from now on
event-node-wrong-key = frames of node { $node } come on link { $link }, but our key does not open them: is
    the key file the same on both nodes?
event-node-twins = two machines send under the name { $node }: only the one that was started last is
    listened to; stop one of them, or give it a name of its own
event-fencing = node { $node }: fencing it: its power is switched off
event-fence-waits = node { $node }: silent: it is fenced in { $delay }, unless it fences this node first
event-fence-failed = node { $node }: it could not be fenced: what waits for that is not taken over, and the
    fence is tried again; look at the fence device. `latido status` says what else helps
event-fence-unseen = node { $node }: silent, and not seen since this machine started: it is not fenced, and
    nothing is taken from it. If it is certainly off: `latido confirm-dead { $node }`; to switch it off:
    `latido fence { $node }`
event-fence-late = node { $node }: the fence was confirmed, but the node has come back meanwhile: it proves
    nothing
event-off-fenced = node { $node }: fenced: its power was certainly off, it runs nothing
event-off-goodbye = node { $node }: said goodbye: it runs nothing
event-off-confirmed = node { $node }: an operator vouches that it is off and runs nothing
event-fence-refuted = node { $node }: the device said that its power was off, but it has run all the time:
    the device is not trusted any more; find out what it switches, then try it: `latido fence { $node }`
event-off-refuted = node { $node }: was said to be off, but it has run all the time
event-path-up = link { $link } to { $node } works both ways
event-path-one-way = link { $link } to { $node } works one way only: look at its cable and firewalls; if
    several do at once, at the order of the links in both configurations
event-path-down = link { $link } to { $node } is silent: look at its cable; other links go on
event-link-open = link { $link } is open
event-link-lost = link { $link } is lost here: look at its cable and interface
event-link-hung-up = link { $link }: the peer's modem lines have dropped (its power, its program, or the
    cable): it is asked on every link
event-link-no-carrier = link { $link }: no carrier: the other end has no power, or the cable is out; the
    peer is asked on every other link
event-link-error = link { $link }: { $error }; Latido goes on trying
event-link-stranger = link { $link }: { $stranger }
event-copy-origin = link { $link }: the frames of the other cluster that is called "{ $cluster }", too, come
    from { $sender ->
        [none] an unknown machine
       *[other] { $sender }
    }
event-ready = ready: from now on this node claims groups
event-voters-in-force = every node has shown this list of voters: it is in force
event-stalled = this node stood still for { $time }: it does not count its peers as dead for that; look for
    what held it up (load, a paused machine)
event-state-not-saved = this node's state could not be written to the runtime directory: it grants nothing
    new until that works; make room there
event-clone = node { $node } has heard a frame of ours that we have not sent: a second machine runs under
    our name (a clone or a restored snapshot); stop one of them
event-namesake = another machine sends with our key as node { $node }: is it running under this name
    (--node, `uname -n`)? Or it replays what we sent before a restart
event-overflow = { $count } events were lost: too many at once
event-overslept = the engine woke { $time } too late: the machine is overloaded or paused
event-supervisor-gone = the supervisor is gone: what runs here goes on, but the engine is not restarted if
    it dies; `latido stop`, then start the service again at a quiet moment. (A service manager ends all of
    it now, and restarts the service.)
event-runtime-dir-error = cannot write to the runtime directory: { $error }; make room there
event-asked-to-end = asked to end: handing over and releasing
log-file-write-failed = log file { $path }: { $error }; lines are missing there: make room (`df`) or fix its
    directory
log-file-open-failed = log file { $path }: { $error }; the log goes on without it: make its directory
    writable
