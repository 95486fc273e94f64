### Whether a group can have two owners, and what would prevent it.

safety-majority = one owner in every partition: all { $count } voters are heard and agree, frames are
    sealed; each node vouches for its own gate and clock
safety-majority-gate = one owner in every partition: all { $count } voters are heard and agree, every
    address falls silent with its lease, frames are sealed; each node vouches for its own gate and clock
safety-majority-lifetime = one owner in every partition: all { $count } voters are heard and agree, every
    lease waits until the kernel has dropped the addresses, frames are sealed; each node vouches for its own
    gate and clock
safety-fencing = nobody takes over from a silent node before its power is proven to be off: a device for it
    has passed its self-test, frames are sealed; each node vouches for its own gate and clock
safety-witness = witness { $name }
safety-voter-never-heard = { $who } was never heard
safety-voter-deaf = { $who } does not hear this node
safety-voter-stopped = { $who } was stopped
safety-voter-silent = { $who } is silent
safety-assume-dead = when every path between the nodes is cut, both take all groups
safety-assume-dead-fix = a third voter and the rule majority would end that
safety-unsealed = frames are not sealed: any host on a link can take the groups away
safety-unsealed-fix = make a key with `latido keygen` for all nodes
safety-two-voters = { $all } voters have no majority without both
safety-two-voters-fix = add a third one
safety-unheard = { $heard } of { $all } voters are heard: { $who }
safety-unheard-fix = look at its power, its cables and its key
safety-other-voters = { $name } has another list of voters (`nodes`, witnesses): its vote does not count
    here, nor ours there, and neither starts a group before the other one has agreed
safety-other-voters-fix = write the same list into every file, and restart Latido where you changed it
    (`latido reload` refuses that)
safety-new-voters = the list of voters is new, and not every voter has been heard with it yet
safety-new-voters-fix = nothing is claimed until all were heard: start Latido on all of them
safety-fence-lied = { $name } was reported off, and was not: its fence device lied
safety-fence-lied-fix = find out what the device switches (docs/fencing.md); it is trusted again after
    `latido fence { $name }`, or a restart here
safety-namesake = { $name } hears another machine under this node's name
safety-namesake-fix = stop the other one, or give it a name of its own (--node)
safety-twins = two machines send under the name { $name }
safety-twins-fix = stop one of them, or give it a name of its own
safety-no-proof-fix = use an outlet, a relay or a management board (docs/fencing.md)
safety-test-pending = { $device }: its self-test has not ended yet
safety-no-device = none is configured
safety-cannot-fence = a group never has two owners, but if { $name } fell silent now nobody would take over:
    no device could fence it ({ $states })
safety-cannot-fence-fix = look at the device; its self-test is repeated
safety-other-configuration = { $name } has another configuration: what belongs to one group here may belong
    to another there
safety-other-configuration-fix = copy the file and `latido reload`
safety-unsaved = this node's state cannot be written to its runtime directory
safety-unsaved-fix = it grants nothing new until that works: make room there
safety-gate-unknown = it is not known where the lease gate is
safety-gate-unknown-fix = ask again
safety-gate-gaps = the lease gate is not on { $places }: an address of a stopped daemon answers there for up
    to { $lifetime }
safety-gate-gaps-fix = fix that; or restart Latido here at a quiet moment: then its leases wait
safety-gate-missing-fix = see docs/gate.md for what it takes
safety-and-more = { $first } and { $count } more
safety-no-watchdog-fix = use a watchdog, or a fence device for every node (docs/fencing.md)
safety-releases = what cannot be stopped is released all the same: { $name } may run twice
safety-releases-fix = leave stop_failure = "release" out
safety-clock-slewed = this machine's clock is made to run { $percent } % wrong; the leases allow for 1 %
safety-clock-slewed-fix = limit it (chrony: `maxslewrate 5000`), or wait until the time is right
safety-clock-unknown = how fast this machine's clock is made to run is not known ({ $why })
safety-clock-unknown-fix = allow adjtimex(2), which changes nothing here
safety-no-watchdog = nothing ends { $name } when the lease is over, if the daemon was killed or hangs, or a
    stop hangs
safety-no-proof = { $device } proves nothing: { $what }
safety-gate-missing = there is no lease gate ({ $why }): an address of a stopped daemon answers for up to
    { $lifetime }
