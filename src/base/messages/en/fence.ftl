### Fencing: devices, their events and problems, and the commands.

fence-agent-for-tests = it is a test agent and does not cut power
fence-agent-cable = it does not cut power, and mistakes a broken cable for a dead node
fence-agent-marks-down = it reports to OpenStack that a node is down, and leaves it running
fence-agent-evacuates = it asks OpenStack to evacuate a node, and leaves it running
fence-agent-ssh = it asks a possibly unresponsive machine to reboot itself
fence-agent-kdump = it only waits for a crash
fence-agent-suicide = it reboots the local machine, not the peer
fence-agent-person = it requires manual confirmation: use `latido confirm-dead`
fence-witness-silent = no response: the witness is unreachable or has no relays (only boards do)
fence-witness-still-on = the relay was switched, but its sense input still detects power: is it wired to this
    node?
fence-witness-no-relay = it has no relay for this node
fence-witness-recently-cut = it has just cut a node's power
fence-witness-just-started = it has just started and may have fenced a node before that
fence-witness-late = timed out
fence-witness-not-holder = it only accepts requests from a node whose lease it voted for
self-fence-replaced = the self_fence command is replaced by a reset until Latido is restarted: { $why }
self-fence-cannot-reset = cannot reset this machine after a resource failed to stop: { $why }; retrying:
    unplug the machine
self-fence-resets = resetting this machine: a resource could not be stopped
self-fence-exited-0 = exited with code 0
program-exit-code = exited with code { $code }
program-exit-signal = killed by signal { $signal }
self-fence-still-runs = it is still running
self-fence-failed = the self_fence command has not brought this machine down after { $time }: { $how };
    retrying: unplug the machine
self-fence-cannot-run = cannot run the self_fence command: { $why }; retrying: unplug the machine
fence-relay-no-pin = no pin
fence-relay-not-switched = cannot switch the relay: { $error }
fence-relay-sense-unreadable = cannot read the sense line: { $error }
fence-relay-still-on = the relay is switched, but the sense line still detects power: is it wired to this
    node?
fence-relay-settle = the timeout is shorter than `settle`
fence-program-empty = { $name } is an empty file and cannot fence: restore it
fence-program-other-hosts = it does not control { $node }; its hosts are: { $hosts }
fence-device-skipped = not used to fence node { $name }: { $why }
fence-confirmed = node { $name } is off: confirmed
fence-try-failed = node { $name } is not confirmed off, attempt { $attempt } of { $tries }: { $why }
fence-failed = node { $name } could not be fenced: every device failed; { $last }
fence-still-on = the device still reports power on
fence-switched-on = node { $name } is powered on again
fence-stays-off = node { $name } is still off: { $why }; power it on manually
fence-test-passed = can fence node { $name }: self-test passed
fence-test-passed-again = can fence node { $name } again: self-test passed
fence-test-failed = would be unable to fence node { $name }: self-test failed: { $why }; fix it now
fence-action-cannot-run = cannot run `{ $action }`: { $error }
fence-action-no-output = no output
fence-action-timeout = `{ $word }` timed out after { $limit }: { $said }
fence-action-exit-code = `{ $word }` exited with code { $code }
fence-action-signal = `{ $word }` was killed by signal { $signal }
fence-advice-deaf = This node receives no heartbeats: check its own links first. If { $name } is definitely
    off, run `latido confirm-dead { $name }`
fence-advice-confirm = If { $name } is definitely off, run `latido confirm-dead { $name }`
fence-advice-heard = It is not off: its frames are still arriving. See the other problems of { $name }
fence-problem-under-way = { $name } is being fenced now.
fence-problem-blocks-takeover = { $name } is unreachable and could not be fenced, so takeover is blocked:
    { $why }. Fix the device: fencing is retried until it works. { $advice }
fence-problem-blocks-groups = { $name } is unreachable and could not be fenced: { $why }. Groups that may
    still be running there will not start until it is fenced. Fix the device: fencing is retried until it
    works; or remove [[fence]] from the configuration, then run `latido reload`
fence-problem-never-seen = { $name } has not been seen since this node started, so it is not fenced and
    takeover is blocked. If it was stopped, start it. To power it off: `latido fence { $name }`. { $advice }
fence-problem-stays-off = { $name } was fenced and is still off: { $why }. Power it on manually.
fence-self-test-failed = its self-test failed
fence-other-device-works = another device can fence it
fence-no-takeover = no node would take over from it
fence-no-device-works = no other device can fence it
fence-problem-self-test = { $device } would be unable to fence { $name }: { $error }; { $cost }. Fix it now.
fence-problem-wrong-outlet = { $device } reports { $name } as powered off, but it is alive: the device
    controls a different machine. Check its outlet or address.
fence-command-no-node = no node specified
fence-command-name-one = specify one of: { $nodes }
fence-command-nodes = the nodes are: { $nodes }
fence-command-unknown-node = node { $name } does not exist
fence-command-no-device = cannot fence { $name }: no [[fence]] device is configured for it
fence-command-no-device-majority = add one (docs/fencing.md), or unplug the node: its groups are taken over
    without confirmation when its lease expires
fence-command-no-device-fix = add one (docs/fencing.md), or unplug the node, then run
    `latido confirm-dead { $name }`
fence-command-unsure = this would power-cycle { $name } immediately, without a clean shutdown; unsaved data
    would be lost
fence-command-unsure-fix = to proceed, run `latido fence { $name } --yes-really`; to move its groups cleanly,
    run `latido standby` there
fence-confirm-unsure = you are confirming that { $name } is off, or that it runs no resources and will start
    none until it reconnects to this node. Being unreachable is not enough: a disconnected node keeps writing.
    Its groups start here immediately; if you are wrong, they run on both nodes
fence-confirm-unsure-fix = unplug it or inspect the machine in person, then run
    `latido confirm-dead { $name } --yes-really`
