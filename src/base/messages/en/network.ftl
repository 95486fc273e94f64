### The machine's own network, readiness, and checks from outside.

address-suspended = waits until { $name } has { $carrier ->
        [true] the machine's own address again
       *[other] a carrier
    }
network-part-lost = { $interface } has lost its { $address ->
        [true] own { $family } address
       *[other] { $family } default route
    }
network-lost = { $what }, so clients beyond the router may get no answer from this node: check DHCP and the
    network manager; if this is intended, run `latido resource clear network:own` there, on owners first
network-accepted = this node no longer expects the addresses and routes that it lacks now
network-back = the machine's own addresses and routes are complete again
standby-prerequisite-down = { $unit } would wait for { $needed }, which has not started: see
    `systemctl status { $needed }`
standby-prerequisite-stopped = { $unit } would wait for { $needed }, which was stopped: run
    `systemctl start { $needed }`
service-wait-ended = { $unit } does not wait any longer for { $target }; `systemctl list-jobs` shows what delays
    that target
warning-not-ready = { $node } is not ready, and gets { $group } only in a takeover: see `latido status` there
warning-guessed-card = this node has never been in the subnet of { $address }, so that address goes on { $card },
    where clients may not reach it. Connect the LAN, or set its `interface`
warning-replacement = { $node } is a new machine: { $group } returns to it only with `latido failback`
health-outside = it does not answer from the network{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-notify = a notify program has failed{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-address-conflict = another machine also uses its address, and some clients reach that one. `latido status` on a
    standby shows the MAC addresses
outage-address-conflict = another machine also used its address
outage-outside = it did not answer from the network
outage-notify = a notify program failed
outside-fails = { $group } passes its checks on its owner, but { $question } no longer passes from { $node }
    ({ $answer }). Check the owner's firewall (`latido doctor`) and switch port, or run `latido switchover` there.
    If { $node } is locked out on purpose, add `outside = false` to the check
outside-no-answer = { $group } passes its checks on its owner, but { $question } has not passed from { $node }
    since it started there ({ $answer }). Check the owner's firewall (`latido doctor`) and switch port
outside-conflict = Some clients do not reach { $group }: { $holders }.
    Give the other machine another address, and keep this one out of the DHCP server's range
outside-two-holders = both { $first } and { $second } use { $address }
outside-unconfirmed = { $group } cannot be confirmed from outside: { $question } has never passed from { $node }
    ({ $answer }). Run `latido doctor` on the owner. If only other machines may connect, add `outside = false`
    to the check
outside-unconfirmed-by = { $group } cannot be confirmed from outside: see `latido status` on { $node }
outside-differs = { $group } has answered from outside on another node, but { $peer } cannot reach it on
    { $node }. See `latido status` on { $peer }, and compare the nodes' firewalls. If { $peer } is locked out on
    purpose, add `outside = false` to the check
outside-port-closed = The firewall of { $node } drops { $port }, so no client reaches { $group }. Open it:
    { $fix }
problem-notify-failed = A notify program of { $group } has failed: { $why }. Repeat it by hand and run
    `latido resource clear { $group }`, or move the group with `latido switchover`
problem-config-invalid = { $file } is invalid or missing, so Latido would not start after a reboot. Run
    `latido check`, and fix the file
problem-runtime-removed = { $path } was removed while the daemon was running. It was recreated, but file sync
    and crash recovery need the other files of its directory: run `latido stop`, and restart the service
problem-runtime-full = The file system of { $directory } is full, so Latido could not reload or restart. Free
    some space there
