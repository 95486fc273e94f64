### Problems of this node, of groups and of other nodes.

problem-sentence = { $text }.
problem-unfit = { $node } is unhealthy: { $why }. Its groups move to another node if possible.
problem-standby = { $node } is in standby and takes groups only as a last resort. On that node, run
    `latido status` to check its health, or leave standby with `latido failback`
problem-condition-bad = { $name } is bad on { $node }{ $why ->
        [none] {""}
       *[other] {" "}({ $why })
    }: { $groups } runs there only if no other node is better
problem-condition-unknown = condition { $name }, required by { $groups }, is unknown on { $node }: is the
    program that sets it still running? (`latido condition { $name } good`)
problem-supervisor-gone = the supervisor has exited: the engine will not be restarted if it dies. When
    convenient, run `latido stop` and start the service again.
problem-namesake = another machine is sending as { $node } with our key (last seen at { $time }): does it have
    the same name (--node, `uname -n`)? Rename one of them.
problem-group-blocked = { $group } is blocked on { $node }: a resource could not be stopped, so no node may
    start the group. Stop the resource manually, then run `latido failback --group { $group }` there
problem-group-failed = { $group } has failed on this node{ $why ->
        [none] ; `latido events` shows why
       *[other] {" "}({ $why })
    }. Fix it, then run `latido resource clear { $group }`
problem-group-unable = { $group } cannot run on this node: { $why ->
        [none] it has no network for its addresses. Check the LAN cable
       *[other] { $why }
    }.
unable-no-interface = there is no interface { $interface }. Check its name in the configuration
unable-interface-down = { $interface } is down. Run `ip link set { $interface } up`
unable-no-carrier = { $interface } has no carrier. Check the LAN cable
unable-no-subnet = no interface is in the network of { $address }. Check the LAN cable and DHCP. If this node
    has moved to another subnet, name the address's `interface`
unable-no-own-address = its interface is waiting for this machine's own address. Check DHCP
problem-group-no-candidate = { $group } is not running on any node: none is available. Check the problems
    below, failed starts and standby.
problem-group-minority = { $group } is not running on any node: no quorum ({ $votes } of { $voters } votes,
    { $needed } required). Start another voter, or fix the links to it.
problem-group-not-in-files = { $group } is not running on any node: it needs a majority, and nodes that do not
    have it configured ({ $nodes }) do not vote for it. Add it to their configuration, then run
    `latido reload` there
problem-group-no-vote-yet = { $group } is not running on any node yet: this node must wait another { $time }
    before voting. After startup it waits until every lease that it may have granted before has expired
    (docs/rules.md).
problem-group-not-yet = { $group } is not running on any node yet.
problem-group-silent-owner = { $group } is not running on any connected node; { $node }, which { $dead ->
        [true] is unreachable
       *[false] is not receiving our heartbeats
    }, may still be running it.{ $left ->
        [none] {""}
       *[other] {" "}It starts here within { $left } if there is quorum.
    }
problem-group-no-standby = No other node could take over { $group }: { $why ->
        [none] it cannot run on { $nodes }
       *[other] { $why }
    }. See `latido status` on { $nodes }.
problem-group-left-over = { $group } { $owner ->
        [none] may still be partly running on { $node }
       *[other] may be running on both { $node } and { $owner }
    }
problem-group-left-at-end = { $risk }: a resource could not be stopped on { $node } when Latido shut down; see
    that node's log. Stop the resource manually, then start Latido there again
problem-group-not-stopped = { $risk }: a resource could not be stopped on { $node }; see that node's log.
    { $here ->
        [true] Stop it manually, then run on this node
       *[false] Stop it manually, then run on that node
    }: `latido failback --group { $group }`
problem-a-while = a while
problem-witness = witness { $name } { $state ->
        [dead] is dead: no heartbeat on any link for { $silence }.
        [seen] is sending heartbeats, but not receiving ours.
       *[unknown] has never been seen.
    } It answers only if it has this cluster's key and name: see `latido witness status` there. If it has
    them, or is a board, check the network and its power; { $spare ->
        [none] too few voters are left: every group is stopped, or about to be
        [0] another failure stops every group
       *[other] { $left } of { $voters } voters are left, { $spare } more may fail
    }.
problem-witness-waits = witness { $name } has just started, and cannot vote yet. That usually takes ten seconds. Do not
    stop or restart a node until then.
problem-node-unsealed = incoming frames fail authentication ({ $count } so far): is the key file the same on
    { $node } and here?
problem-node-our-name = no valid heartbeat from { $node }, but another machine is sending as { $me } with our key: most
    likely that is { $node }, with a card or disk cloned from { $me }. Give it its own name
    (`hostnamectl hostname { $node }`, or --node { $node }), then restart Latido there. Until then it cannot
    take over.
problem-node-other-names = most likely { $node } { $restarted ->
        [true] was restarted
       *[false] is running
    }, but is configured with different node names: see above. Until that is fixed there is no second node. If
    it is not running, check its power and cables.
problem-node-other-cluster = { $node } { $restarted ->
        [true] was restarted
       *[false] is running
    }, but has a different cluster name, so the nodes ignore each other. Set the same name in both files, and
    restart Latido where you changed it. Until then it cannot take over.
problem-node-other-key = { $node } { $restarted ->
        [true] was restarted
       *[false] is running
    }, but its frames fail authentication. Copy the key file from the active node to the other one, then run
    `systemctl restart latido` there. Until then it cannot take over.
problem-node-if-running = If it is running, check the firewalls (UDP port 694 by default), { $heartbeat ->
        [true] authkeys and the `node` lines of ha.cf: they must be the same on both nodes, each name as
            `uname -n` prints it there
       *[false] the key and the [cluster] name
    }.
problem-node-foreign = no valid heartbeat from { $node }, but frames from another cluster are arriving ({ $count } so
    far). With Heartbeat's files a cluster is named after its nodes, so that is most likely { $node }: put the
    same `node` lines into ha.cf on both nodes, each name as `uname -n` prints it there, and restart Latido
    where you changed them. If it is another cluster, check the power, the cables and the firewalls of
    { $node }.
problem-node-hung = { $node } is dead: no heartbeat on any link for { $silence }, but its machine responds.
    Check the firewalls and its daemon; until it is back it cannot take over.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-dead = { $node } is dead: no heartbeat on any link for { $silence }. Check its power and cables;
    until it is back it cannot take over.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-unheard = { $node } receives no heartbeats from { $peer }, which is running. Check the links
    between the two, and their firewalls.
problem-node-late = { $node } is late: no heartbeat for { $silence }. Keep an eye on it.
problem-node-left = { $node } was stopped cleanly. Start it again: until then it cannot take over.
problem-node-deaf = { $node } is sending heartbeats, but not receiving ours. Check our outgoing traffic and
    its firewall.{ $owns ->
        [true] {" "}Until this is fixed, it may also own the groups running here.
        [false] {" "}Until this is fixed, this node will not take over.
       *[none] {""}
    }
problem-node-never-heard = { $node } has never been seen. Check that latido is running there, that both nodes
    use the same port and key, that firewalls allow the port (UDP port 694 by default), and the cabling.
problem-links-crossed = links { $links } to { $node } each work one way only, yet heartbeats pass in both
    directions: does { $node } list the links in a different order? Links are matched by position. Compare
    with `latido check --config OURS --config THEIRS`; otherwise check cables and firewalls.
problem-link-broken = link { $link } to { $node } { $one_way ->
        [true] works one way only
       *[false] is down
    }; other links still work. Check its cable and firewalls, and the port and links configured on { $node }.
