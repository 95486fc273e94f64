### Whether a group can have two owners, and what would prevent it.

safety-majority = one owner in every partition: all { $count } voters are reachable and agree, frames are
    authenticated; each node verifies its own gate and clock
safety-majority-gate = one owner in every partition: all { $count } voters are reachable and agree, every
    address is blocked when its lease expires, frames are authenticated; each node verifies its own gate and
    clock
safety-majority-lifetime = one owner in every partition: all { $count } voters are reachable and agree, every
    lease waits until the kernel has dropped the addresses, frames are authenticated; each node verifies its
    own gate and clock
safety-fencing = no takeover from an unreachable node until it is confirmed powered off: its fence device has
    passed its self-test, frames are authenticated; each node verifies its own gate and clock
safety-witness = witness { $name }
safety-voter-never-heard = { $who } has never been seen
safety-voter-deaf = { $who } is not receiving this node's heartbeats
safety-voter-stopped = { $who } was stopped
safety-voter-silent = { $who } is unreachable
safety-assume-dead = if all links between the nodes fail, both run all groups (split brain)
safety-assume-dead-fix = add a third voter and use the majority rule
safety-shared-disk = if all links fail, both nodes write to the disk { $disk }, and corrupt it
safety-shared-disk-fix = add a `stonith` device (docs/fencing.md). If each node has its own disk, convert the
    files with `latido migrate`, which accepts such disks
safety-unsealed = frames are not authenticated: any host on a link can take over the groups
safety-unsealed-fix = create a key with `latido keygen` for all nodes
safety-two-voters = with { $all } voters, a majority requires both
safety-two-voters-fix = add a third one
safety-unheard = { $heard } of { $all } voters are reachable: { $who }
safety-unheard-fix = check its power, cables and key
safety-other-voters = { $name } has a different list of voters (`nodes`, witnesses): the nodes ignore each
    other's votes, and neither starts a group before the other one has agreed
safety-other-voters-fix = use the same list in every file, and restart Latido where you changed it
    (`latido reload` rejects this change)
safety-new-voters = the list of voters is new, and not every voter has confirmed it yet
safety-new-voters-fix = no group is claimed until every node has: start Latido on each. If a node is off
    for good, run `latido confirm-dead NODE`
safety-fence-lied = the fence device wrongly reported { $name } as off
safety-fence-lied-fix = find out what the device controls (docs/fencing.md); it is trusted again after
    `latido fence { $name }`, or a restart here
safety-namesake = { $name } sees another machine using this node's name
safety-namesake-fix = stop the other one, or give it its own name (--node)
safety-twins = two machines are using the name { $name }
safety-twins-fix = stop or rename one of them
safety-no-proof-fix = use a switched outlet, a relay or a management controller (docs/fencing.md)
safety-test-pending = { $device }: its self-test has not finished yet
safety-no-device = none is configured
safety-cannot-fence = a group never has two owners, but if { $name } failed now, no node would take over: no
    device could fence it ({ $states })
safety-cannot-fence-fix = check the device; its self-test is repeated
safety-other-configuration = { $name } has a different configuration: a resource may belong to different
    groups on the two nodes
safety-other-configuration-fix = copy the file and run `latido reload`
safety-unsaved = cannot write this node's state to its runtime directory
safety-unsaved-fix = no new leases are granted until this is fixed: free up space there
safety-gate-unknown = it is unknown which interfaces the lease gate covers
safety-gate-unknown-fix = try again
safety-gate-gaps = the lease gate is not attached to { $places }: an address of a stopped daemon stays
    reachable there for up to { $lifetime }
safety-gate-gaps-fix = fix that; or restart Latido here when convenient, so that its leases allow for that
    delay
safety-gate-missing-fix = see docs/gate.md for the requirements
safety-and-more = { $first } and { $count } more
safety-no-watchdog-fix = use a watchdog, or a fence device for every node (docs/fencing.md)
safety-releases = a group is released even if it fails to stop: { $name } may run on two nodes
safety-releases-fix = remove stop_failure = "release"
safety-clock-slewed = this machine's clock is being slewed by { $percent } %; the leases allow for 1 %
safety-clock-slewed-fix = limit it (chrony: `maxslewrate 5000`), or wait until the clock is synchronised
safety-clock-unknown = cannot read this machine's clock slew rate ({ $why })
safety-clock-unknown-fix = allow adjtimex(2); Latido uses it only to read
safety-no-watchdog = nothing stops { $name } when the lease expires, if the daemon was killed or hangs, or a
    stop hangs
safety-no-proof = { $device } cannot confirm power-off: { $what }
safety-gate-missing = there is no lease gate ({ $why }): an address of a stopped daemon stays reachable for up
    to { $lifetime }
