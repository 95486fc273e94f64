### Machines that have our key, our name or one of our addresses.

stranger-copied = another cluster is on this network that has our name, "{ $ours }", and our key, but other
    nodes (a copied file?); its frames are ignored. Give one of the two another name in [cluster], and a key
    of its own
stranger-cluster-name = calls its cluster "{ $name }"
stranger-cluster-hash = calls its cluster by another name (its hash is { $theirs }, that of ours is
    { $ours })
stranger-same-voters = { $node } has the right key, but { $theirs }; this node calls it "{ $ours }": write
    the same name on both
stranger-other-voters = another machine has our key, but { $theirs } and has other nodes; this node's is
    "{ $ours }": if it is meant to be of this cluster, write the same name and nodes on both; if not, give
    it a key of its own
stranger-other-node-names = a machine runs with our cluster's name and key, but its file has other node
    names than this one ({ $nodes }): most likely { $node }, with or without a domain or with other capitals
    there. Write the same names into both files, each as `uname -n` prints it on that node, and restart
    Latido where you changed them. Only if it is another cluster (a copied file): give that one another name
    in [cluster], and a key of its own
stranger-with-sender = { $stranger }. Its frames come from { $sender }
stranger-mac = Ethernet address { $mac }
rival-router = { $address } of { $group } is the address of this network's router: { $mac } on
    { $interface } has it, too; { $fix }.
rival-router-fix = leave the router as it is, write an address that no machine has into the files of all
    nodes, then `latido reload` on each
rival-machine = another machine has { $address } of { $group }, too: { $mac } on { $interface } says so
    (last { $last } s ago); clients may reach the wrong one. Find it{ $silent ->
        [none] {""}
       *[other] {" "}(it may be { $silent }, which is not heard)
    }, and take the address away there; or give the group another one.
rival-proxy-arp = a machine on { $interface } ({ $mac }) answers ARP for addresses that are not its own: a
    router with proxy ARP, or an access point? Its answers do not hold back a takeover, but clients may send
    to it instead of to the owner: switch proxy ARP off there
rival-probed-router = besides its owner another machine on { $interface } ({ $mac }) answers for
    { $address }: it is this network's router; { $fix }
rival-probed = besides its owner another machine on { $interface } ({ $mac }) answers for { $addresses }, so
    clients may send to the wrong one: find the machine with that Ethernet address. If it is the owner
    itself (`ip link` there), leave it as it is; else take the address or the ARP entry away there
