### Fencing: devices, their events and problems, and the commands.

fence-agent-for-tests = it switches nothing: it is made for tests
fence-agent-cable = it switches nothing: it takes a cut cable for a dead node
fence-agent-marks-down = it reports to OpenStack that a node is down, and leaves it running
fence-agent-evacuates = it asks OpenStack to move what runs on a node, and leaves it running
fence-agent-ssh = it asks a machine that may not answer any more to restart itself
fence-agent-kdump = it only waits for a crash
fence-agent-suicide = it restarts the machine that runs it, not the other one
fence-agent-person = it asks a person: use `latido confirm-dead`
fence-witness-silent = it has not answered: it is not heard, or it has no relays (only a board has)
fence-witness-still-on = the relay was switched, but its sense input still says power: is it wired to this
    node?
fence-witness-no-relay = it has no relay for this node
fence-witness-recently-cut = it has cut a node's power just now
fence-witness-just-started = it has started just now, and may have cut a node before
fence-witness-late = it was not done in time
fence-witness-not-holder = it obeys only a node that holds a lease by its vote
self-fence-replaced = the self_fence command is replaced by a reset until Latido is restarted: { $why }
self-fence-cannot-reset = this machine must reset itself (a resource could not be stopped), and cannot:
    { $why }; it is tried again: pull the plug
self-fence-resets = this machine resets itself: a resource could not be stopped
self-fence-exited-0 = it ended with exit code 0
program-exit-code = it ended with exit code { $code }
program-exit-signal = it was killed by signal { $signal }
self-fence-still-runs = it still runs
self-fence-failed = the self_fence command has not ended this machine after { $time }: { $how }; it is tried
    again: pull the plug
self-fence-cannot-run = the self_fence command cannot be run: { $why }; it is tried again: pull the plug
fence-relay-no-pin = no pin
fence-relay-not-switched = the relay cannot be switched: { $error }
fence-relay-sense-unreadable = the sense line cannot be read: { $error }
fence-relay-still-on = the relay is switched, but the sense line still says power: is it wired to this node?
fence-relay-settle = the time limit is shorter than `settle`
fence-program-empty = { $name } is an empty file and cannot fence: restore it
fence-program-other-hosts = it does not switch { $node }; it named: { $hosts }
fence-device-skipped = not used to fence node { $name }: { $why }
fence-confirmed = node { $name } is off: confirmed
fence-try-failed = node { $name } is not proven to be off, try { $attempt } of { $tries }: { $why }
fence-failed = node { $name } could not be fenced: every device failed; { $last }
fence-still-on = the device still says that it is on
fence-switched-on = node { $name } is switched on again
fence-stays-off = node { $name } stays off: { $why }; switch it on by hand
fence-test-passed = could fence node { $name }: self-test passed
fence-test-passed-again = could fence node { $name } again: self-test passed
fence-test-failed = could not fence node { $name } if it were needed: the self-test failed: { $why }; fix it
    now
fence-action-cannot-run = `{ $action }` could not be run: { $error }
fence-action-no-output = it had printed nothing
fence-action-timeout = `{ $word }` was not done within { $limit }: { $said }
fence-action-exit-code = `{ $word }` ended with exit code { $code }
fence-action-signal = `{ $word }` was killed by signal { $signal }
fence-advice-deaf = This node hears nobody: look at its own links first. If { $name } is certainly off:
    `latido confirm-dead { $name }`
fence-advice-confirm = If { $name } is certainly off: `latido confirm-dead { $name }`
fence-advice-heard = It is not off, because its frames arrive: see the other problems of { $name }
fence-problem-under-way = { $name } is being fenced now.
fence-problem-blocks-takeover = { $name } is silent and could not be fenced, so nothing is taken over from
    it: { $why }. Fix the device: fencing is retried until it works. { $advice }
fence-problem-blocks-groups = { $name } is silent and could not be fenced: { $why }. Groups of which
    something may still run there are not started before that. Fix the device: fencing is retried until it
    works; or take [[fence]] out of the configuration, then: `latido reload`
fence-problem-never-seen = { $name } was not seen since this node started, so it is not fenced and nothing
    is taken over from it. If it was stopped, start it. To switch it off: `latido fence { $name }`.
    { $advice }
fence-problem-stays-off = { $name } was fenced and stays off: { $why }. Switch it on by hand.
fence-self-test-failed = its self-test failed
fence-other-device-works = another device could
fence-no-takeover = no node would take over from it
fence-no-device-works = no device could
fence-problem-self-test = { $device } could not fence { $name } if it were needed: { $error }; { $cost }.
    Fix it now.
fence-problem-wrong-outlet = { $device } says that { $name } is without power, but it is alive: the device
    switches another machine. Look at its plug or address.
fence-command-no-node = no node is named
fence-command-name-one = name one: { $nodes }
fence-command-nodes = the nodes are: { $nodes }
fence-command-unknown-node = there is no node { $name }
fence-command-no-device = nothing here can switch { $name } off: no [[fence]] device names it
fence-command-no-device-majority = add one (docs/fencing.md); or pull its plug: what it owns is taken over
    when its lease has ended, without a confirmation
fence-command-no-device-fix = add one (docs/fencing.md); or pull its plug, then: `latido confirm-dead
    { $name }`
fence-command-unsure = this would switch the power of { $name } off and on, now: all that runs there ends
    without being stopped, and what is not saved is lost
fence-command-unsure-fix = if that is what you want: `latido fence { $name } --yes-really`; to move its
    groups in order, there: `latido standby`
fence-confirm-unsure = with this you confirm that { $name } is off, or that no resource runs there any more,
    and none will before it hears this node again. That it is silent is not enough: a node whose cables are
    cut goes on writing. Its groups start here at once; if you are wrong, they run twice
fence-confirm-unsure-fix = pull its plug or look at the machine itself, then: `latido confirm-dead { $name }
    --yes-really`
