### Differences between the configurations of two nodes.

differs-setting = { $what } is { $here } here and { $there } on { $node }
differs-group-setting = { $setting } of group { $group }
differs-value-empty = none
differs-value-missing = nothing
differs-fix-reload = Write the same into both files, then `latido reload` where you changed it.
differs-fix-restart = Write the same into both files, and restart Latido where you changed it: `latido stop`
    there, then start it again (`latido reload` refuses it).
differs-nodes = The files name other nodes: { $what }.{ $majority ->
        [true] {" "}Until they agree neither's vote counts for the other, a group starts only when both
            agree to it, and none moves on its own while both are there.
       *[false] {""}
    } { $fix }
differs-rule = The nodes take over by different rules: { $what }. Each goes by its own. { $fix }
differs-group = The files differ in what a group is: { $what }. Until they agree { $first ->
        [none] the first node
       *[other] { $first }
    } runs such a group by its own file if it can, the other node only in its place, and there is no
    automatic failback. { $fix }
differs-times = The files differ in their times: { $what }. Until they agree the longer time counts, for a
    takeover, too. { $fix }
differs-references = The nodes have other references: { $what }. Until they agree no group moves because
    another node reaches more of them. { $fix }
differs-failback = The files differ in failback: { $what }. The owner's file counts. { $fix }
differs-unknown = { $node } has another configuration, and has not reported yet what differs (an older
    version does not). `latido check --config OURS --config THEIRS` compares two files. { $fix }
differs-group-name = The group { $ours } here and the group { $theirs } on { $node } have { $what } in
    common: only one of the two runs at a time. If its node fails the other one takes over what its own file
    says, and there is no automatic failback. Give the group one name and the same resources. { $fix }
differs-only-in-one = Only the file of { $node } has the groups { $groups }: no other node takes them over.
    { $fix }
differs-missing-groups = { $other } never takes over the groups { $groups }: its file lacks them, that of
    { $node } has them. { $fix }
differs-group-waits = { $group } waits: { $node } has a part of it in a group of another name. Give the
    group one name and one list of resources in both files, then `latido reload` where you changed it.
