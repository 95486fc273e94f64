### Refusals of commands.

refusal-no-groups = no group is configured
refusal-groups = the groups are: { $groups }
refusal-unknown-group = there is no group { $unknown }
refusal-starting = this node has just started and has not heard its peers yet
refusal-starting-fix = wait until it is ready (at the latest after `initial dead`), then try again
refusal-stopping = this node is shutting down
refusal-stopping-fix = start it again, or ask the other node
refusal-no-taker = no other node can take { $group }
refusal-no-taker-fix = see `latido status`: another node must be alive (not late), not in standby, and able
    to run it; with DRBD, its conditions must be good, too
refusal-not-able = this node cannot run { $name }
refusal-not-able-fix = see `latido status`: after a failed start fix it and `latido failback --group
    { $name }`; without carrier look at the cable; not in `prefer`: add it
refusal-preferred-away = no node that { $group } prefers is alive, willing and able
refusal-preferred-away-fix = see `latido status`; end its standby with `latido failback` there
refusal-stopped-by-hand = { $name } was stopped by hand, on purpose
refusal-stopped-by-hand-fix = start it again, on any node: `latido start --group { $name }`
refusal-older-version = { $name } runs an older version, which would start the group again
refusal-older-version-fix = restart Latido on { $name } with the version that runs here, then try again
refusal-configurations-differ = the nodes' configurations differ
refusal-configurations-differ-fix = copy the same file to every node and run `latido reload` there
refusal-no-key = the running daemon has no key { $key }
refusal-no-key-fix = add it to the key file (`latido key add`), then `latido reload`
refusal-not-a-peer = { $node } is this node, or owns no groups
refusal-not-a-peer-fix = name another node of the cluster
refusal-fencing = node { $node } is being fenced already
refusal-see-status = see `latido status`
refusal-node-alive = node { $node } was heard just now: it is not dead
refusal-node-alive-fix = switch it off first, or use `latido standby` there
refusal-majority-fix = wait: its lease ends by itself, and the majority takes over
refusal-blocked = { $name } is blocked: a resource could not be stopped on its owner
refusal-blocked-fix = stop it there by hand, then `latido failback --group { $name }` there
refusal-majority = under the rule majority a node cannot be confirmed dead by hand
refusal-too-many-fix = end some of them, try again
refusal-engine-silent = the engine has not answered for { $seconds } s
refusal-engine-silent-fix = it hangs or the machine is overloaded: see its log, `latido status` again
refusal-restricted-fix = ask by a connection of your own
refusal-restricted = this connection may not give that command
refusal-engine-busy = the engine is busy
refusal-engine-busy-fix = try again in a moment
refusal-too-many = too many clients
reload-stopped = stopped: { $stopped }
