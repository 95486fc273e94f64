### Differences between the configurations of two nodes.

differs-setting = { $what } is { $here } here and { $there } on { $node }
differs-group-setting = { $setting } of group { $group }
differs-value-empty = none
differs-value-missing = not set
differs-fix-reload = Run `latido apply` on the node with the right file. Or make both files match,
    then run `latido reload` on the changed node.
differs-fix-restart = Make both files match, then restart Latido on the changed node: run `latido stop` and
    start it again (`latido reload` rejects this change).
differs-nodes = The node lists differ: { $what }.{ $majority ->
        [true] {" "}Until they match, the nodes ignore each other's votes, a group starts only when both
            agree, and none moves automatically while both are up.
       *[false] {""}
    } { $fix }
differs-rule = The takeover rules differ: { $what }. Each node follows its own. { $fix }
differs-group = The group definitions differ: { $what }. Until they match, { $first ->
        [none] the first node
       *[other] { $first }
    } runs the group with its own definition if it can, the other node is only a fallback, and there is no
    automatic failback. { $fix }
differs-times = The timing settings differ: { $what }. Until they match, the longer time applies, also to
    takeovers. { $fix }
differs-references = The reference hosts differ: { $what }. Until they match, no group moves because another
    node reaches more of them. { $fix }
differs-failback = The failback settings differ: { $what }. The owner's setting applies. { $fix }
differs-unknown = { $node } has a different configuration and has not reported the details yet.
    `latido check --config OURS --config THEIRS` compares two files. { $fix }
differs-group-name = Group { $ours } here and group { $theirs } on { $node } share { $what }, so only one runs
    at a time. If its node fails, the other takes over with its own definition; there is no automatic
    failback. Use the same group name and resources. { $fix }
differs-only-in-one = Groups { $groups } are configured only on { $node }: no other node will take them over.
    { $fix }
differs-missing-groups = { $other } will never take over groups { $groups }: they are configured on { $node }
    but not on { $other }. { $fix }
differs-group-waits = { $group } is waiting: { $node } has some of its resources in a differently named group.
    Use the same name and resources in both files, then run `latido reload` on the changed node.
