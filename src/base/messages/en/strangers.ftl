### Machines that have our key, our name or one of our addresses.

stranger-copied = another cluster on this network has our name, "{ $ours }", and our key, but different nodes
    (a copied configuration?); its frames are ignored. Give one of them a different name in [cluster] and its
    own key. If it is a node that was removed, run `latido uninstall` there
stranger-cluster-name = calls its cluster "{ $name }"
stranger-cluster-hash = has a different cluster name (hash { $theirs }, ours is { $ours })
stranger-same-voters = { $node } has the right key, but { $theirs }; this node calls it "{ $ours }": set the
    same name on both
stranger-other-voters = another machine has our key, but { $theirs } and has different nodes; this cluster is
    "{ $ours }": if it belongs to this cluster, set the same name and nodes on both; if not, give it its own
    key
stranger-other-node-names = a machine uses our cluster's name and key, but its node names differ from ours
    ({ $nodes }): most likely { $node }, with or without a domain or in different case. Use the same names in
    both files, each as `uname -n` prints it on that node, and restart Latido where you changed them. Only if
    it is another cluster (a copied file): give that one another name in [cluster], and its own key
stranger-with-sender = { $stranger }. Its frames come from { $sender }
stranger-mac = MAC address { $mac }
rival-router = { $address } of { $group } is the address of this network's router: { $mac } on
    { $interface } has it, too; { $fix }.
rival-router-fix = leave the router unchanged, configure an unused address on all nodes, then run
    `latido reload` on each
rival-machine = another machine is also using { $address } of { $group }: { $mac } on { $interface } (last
    seen { $last } s ago); clients may reach the wrong one. Find it{ $silent ->
        [none] {""}
       *[other] {" "}(it may be { $silent }, which is unreachable)
    } and remove the address, or give the group another one.
rival-proxy-arp = a machine on { $interface } ({ $mac }) answers ARP for addresses that are not its own: a
    router with proxy ARP, or an access point? Its answers do not block a takeover, but clients may send to it
    instead of to the owner: disable proxy ARP there
rival-probed-router = a machine other than the owner on { $interface } ({ $mac }) answers for { $address }: it
    is this network's router; { $fix }
rival-probed = a machine other than the owner on { $interface } ({ $mac }) answers for { $addresses }, so
    clients may send to the wrong one: find the machine with that MAC address. If it is the owner itself
    (`ip link` there), ignore this; otherwise remove the address or ARP entry there
