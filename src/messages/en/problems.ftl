### Problems of this node, of groups and of other nodes.

problem-sentence = { $text }.
problem-unfit = { $node } is not fit: { $why }. Its groups go to another node, if one can.
problem-standby = { $node } is in standby and takes nothing while another node can. `latido status` there
    says whether it is fit; to end the standby, there: `latido failback`
problem-condition-bad = { $name } is bad on { $node }{ $why ->
        [none] {""}
       *[other] {" "}({ $why })
    }: { $groups } goes to a node where it is not, if one can run it
problem-condition-unknown = nothing reports whether { $name } is good on { $node }, which { $groups } needs:
    does the program that sets it still run? (`latido condition { $name } good`)
problem-supervisor-gone = the supervisor is gone: the engine is not restarted if it dies. At a quiet moment:
    `latido stop`, then start the service again.
problem-namesake = another machine sends with our key as { $node } (last heard at { $time }): is it running
    under this name (--node, `uname -n`)? Rename one of them.
problem-group-blocked = { $group } is blocked on { $node }: a resource could not be stopped, so nobody may
    start it. Stop it there by hand, then there: `latido failback --group { $group }`
problem-group-failed = { $group } has failed on this node{ $why ->
        [none] ; its log names the resource
       *[other] {" "}({ $why })
    }. Fix it, then: `latido resource clear { $group }`
problem-group-unable = { $group } cannot run on this node: an interface of its addresses is missing, off or
    without carrier. Look at its name in the configuration and at the LAN cable.
problem-group-no-candidate = { $group } runs nowhere: no node is alive, willing and able. Look at the
    problems below, at failed starts and at standby.
problem-group-minority = { $group } runs nowhere: { $votes } of { $voters } votes are there, { $needed } are
    needed. Start another voter, or fix the links to it.
problem-group-not-in-files = { $group } runs nowhere: it needs a majority of the votes, and a node whose
    file lacks it gives none ({ $nodes }). Write it into that file, too, then there: `latido reload`
problem-group-no-vote-yet = { $group } runs nowhere yet: this node gives no vote for another { $time }.
    After a start it waits until every lease that it may have granted before has expired (docs/rules.md).
problem-group-not-yet = { $group } runs nowhere yet.
problem-group-silent-owner = { $group } runs on no node that is heard both ways; { $node }, which { $dead ->
        [true] is silent
       *[false] does not hear us
    }, may still run it.{ $left ->
        [none] {""}
       *[other] {" "}It starts here within { $left }, if a majority of the votes is there.
    }
problem-group-no-standby = No other node could take over { $group }: { $nodes } { $nodes ->
        [one] says that it
       *[other] say that they
    } cannot run it. Mostly a start has failed there, or an interface of its addresses is missing or without
    carrier: `latido status` on { $nodes } names it.
problem-group-left-over = { $group } { $owner ->
        [none] may still run on { $node }, in part
       *[other] may run twice, on { $node } and on { $owner }
    }
problem-group-left-at-end = { $risk }: a resource could not be stopped on { $node } when Latido ended there;
    its log names it. Stop it there by hand, then start Latido there again
problem-group-not-stopped = { $risk }: a resource could not be stopped on { $node }, whose log names it.
    { $here ->
        [true] Stop it here by hand, then here
       *[false] Stop it there by hand, then there
    }: `latido failback --group { $group }`
problem-a-while = a while
problem-witness = witness { $name } { $state ->
        [dead] is dead: silent on every link for { $silence }.
        [seen] is heard but does not hear us.
       *[unknown] was never heard: does it run, with this cluster's key and name, on one of these links?
    } Look at its power and its cables; { $spare ->
        [none] too few voters are left: every group is stopped, or about to be
        [0] another failure stops every group
       *[other] { $left } of { $voters } voters are left, { $spare } more may fail
    }.
problem-node-unsealed = frames arrive that our key does not open ({ $count } so far): is the key file the
    same on { $node } and here?
problem-node-our-name = { $node } is not heard, but another machine sends with our key as { $me }: most
    likely that is { $node }, with a card or a disk that was copied from { $me }. Give it its own name there
    (`hostnamectl hostname { $node }`, or --node { $node }), then restart Latido there. Until then it
    cannot take over.
problem-node-other-names = { $node } { $restarted ->
        [true] was restarted
       *[false] runs
    }, most likely, but its file has other node names: see above. Until that is fixed there is no second
    node. If it does not run, look at its power and its cables.
problem-node-other-cluster = { $node } { $restarted ->
        [true] was restarted
       *[false] runs
    }, but calls its cluster by another name than this node, so neither hears the other one. Write the same
    name into both files, and restart Latido where you changed it. Until then it cannot take over.
problem-node-other-key = { $node } { $restarted ->
        [true] was restarted
       *[false] runs
    }, but our key does not open its frames. Copy the key file of the node that serves to the other one,
    then there: `latido reload`. Until then it cannot take over.
problem-node-if-running = If it runs: look at the firewalls (UDP port 694, if no other is configured),
    { $heartbeat ->
        [true] at authkeys, and at the `node` lines of ha.cf: they must be the same on both nodes, each name
            as `uname -n` prints it there
       *[false] at the key and at the [cluster] name
    }.
problem-node-foreign = { $node } is not heard, but frames of another cluster come ({ $count } so far). With
    Heartbeat's files a cluster is called after its nodes, so that is most likely { $node }: write the same
    `node` lines into ha.cf on both nodes, each name as `uname -n` prints it there, and restart Latido where
    you changed them. If it is another cluster, look at the power, the cables and the firewalls of
    { $node }.
problem-node-hung = { $node } is dead: no heartbeat on any link for { $silence }, but its machine answers.
    Look at the firewalls and at its daemon; until it is back it cannot take over.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-dead = { $node } is dead: silent on every link for { $silence }. Look at its power and its
    cables; until it is back it cannot take over.{ $hint ->
        [none] {""}
       *[other] {" "}{ $hint }
    }
problem-node-late = { $node } is late: silent for { $silence }. Watch it.
problem-node-left = { $node } was stopped on purpose. Start it again: until then it cannot take over.
problem-node-deaf = { $node } is heard but does not hear us. Look at our transmitting side and its
    firewall.{ $owns ->
        [true] {" "}Until it does, it may own what runs here, too.
        [false] {" "}Until it does, this node takes nothing over.
       *[none] {""}
    }
problem-node-never-heard = { $node } was never heard. Is latido running there, do both files name the same
    port, do firewalls let it through (UDP port 694, if no other is configured), are cables and keys the
    same?
problem-links-crossed = links { $links } to { $node } each work one way only, yet { $node } and we hear each
    other: does its configuration list the links in another order? A link is known by its place. `latido
    check --config OURS --config THEIRS` compares; else look at cables and firewalls.
problem-link-broken = link { $link } to { $node } { $one_way ->
        [true] works one way only
       *[false] is silent
    }; other links go on. Look at its cable and firewalls, and at the port and the links in the file of
    { $node }.
