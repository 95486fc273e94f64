### Refusals of commands.

refusal-no-groups = no group is configured
refusal-groups = the groups are: { $groups }
refusal-unknown-group = group { $unknown } does not exist
refusal-starting = this node has just started and has not heard from its peers yet
refusal-starting-fix = wait until it is ready (at the latest after `initial dead`), then try again
refusal-stopping = this node is shutting down
refusal-stopping-fix = start it again, or use the other node
refusal-no-taker = no other node can take over { $group }
refusal-not-able = this node cannot run { $name }
refusal-preferred-away = no preferred node of { $group } is available
refusal-failback-others = { $advice }. `latido failback GROUP` moves only another group, and also ends this
    node's standby
refusal-stopped-by-hand = { $name } was stopped manually
refusal-stopped-by-hand-fix = start it again, on any node: `latido start --group { $name }`
refusal-configurations-differ = the nodes' configurations differ
refusal-configurations-differ-fix = copy the same file to every node and run `latido reload` there
refusal-no-key = the running daemon has no key { $key }
refusal-no-key-fix = add it to the key file (`latido key add`), then run `latido reload`
refusal-not-a-peer = { $node } is this node, or owns no groups
refusal-not-a-peer-fix = specify another cluster node
refusal-fencing = node { $node } is already being fenced
refusal-see-status = see `latido status`
refusal-node-alive = node { $node } is not dead: it just sent a heartbeat
refusal-node-alive-fix = power it off first, or run `latido standby` there
refusal-majority-fix = its groups start elsewhere when its lease expires, if more than half of the
    voters are running: `latido status` shows which one is missing
refusal-blocked = { $name } is blocked: a resource could not be stopped on its owner
refusal-blocked-fix = stop it there manually, then run `latido failback --group { $name }` there
refusal-majority = under the majority rule, confirming a node dead frees none of its votes
refusal-too-many-fix = close some clients and try again
refusal-engine-silent = the engine has not responded for { $seconds } s
refusal-engine-silent-fix = it is hung or the machine is overloaded: check its log and retry `latido status`
refusal-restricted-fix = use a separate connection
refusal-restricted = command not permitted on this connection
refusal-engine-busy = the engine is busy
refusal-engine-busy-fix = try again in a moment
refusal-too-many = too many clients
reload-longer-lease = { $groups } may restart once, because the new resources need a longer
    lease{ $stopped ->
        [none] {""}
       *[other] ; stopped: { $stopped }
    }
reload-stopped = stopped: { $stopped }
