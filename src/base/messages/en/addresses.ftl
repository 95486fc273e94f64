### Addresses, routes and source addresses as resources.

address-left-out = skipped: { $why }; it will be added as soon as possible
address-gate-late = the lease gate was not attached to the new interface { $name } in time: check the log for
    lease gate errors
address-not-announced = not announced: { $error }
address-second-copy = removed a duplicate: { $other }
resource-probe-failed = has failed
resource-probe-unknown = cannot determine whether it is running: { $why }
address-left-alone = left unchanged: { $why }
address-no-promotion = cannot set promote_secondaries ({ $error }): when { $address } is removed, the kernel
    may remove the machine's own address there, too. Set it manually: `echo 1
    >/proc/sys/net/ipv4/conf/{ $name }/promote_secondaries`
address-own = { $address } is this machine's own address, not a floating address
address-own-dynamic = it was assigned by DHCP or a router. Give the group an unused address outside the DHCP
    range
address-own-static = give the group an unused address, or remove this one from this machine's network
    configuration. If it was set manually or left by Heartbeat or keepalived, stop that program and run `ip
    address del { $address }/{ $prefix } dev { $name }`
address-interface-off = interface { $name } is down; bring it up (ip link set { $name } up) and make sure it
    comes up at boot
address-no-interface = interface { $name } does not exist on this machine
address-no-route = no interface specified for { $ip } and no route to it; specify the interface, or give a
    local interface an address in that network
address-interface-vanished = the interface with index { $index } has disappeared
address-no-packet-socket = cannot open a packet socket: { $error }; addresses will not be announced, so
    neighbours may cache the peer's MAC address for minutes
address-not-renewed = not renewed: { $why }
address-its-interface-off = interface { $name } is down
address-its-interface-gone = interface { $name } has disappeared; the address is restored when it returns
address-gate-pending = the lease gate is not attached to the new { $name } yet
address-withdrawn = removed from { $name }: the engine did not confirm ownership of the group in time
address-not-withdrawn = { $error }; it expires in a second
address-not-announced-on = not announced on { $name }: { $error }
address-vouched-again = restored: the engine confirmed ownership of the group again
address-interface-back = restored: interface { $name }{ $virtual_mac ->
        [true] {" "}or its virtual MAC
       *[other] {""}
    } has reappeared
address-mac-switched-on = its virtual MAC on { $name } was down; brought it back up
address-taken = was removed from { $name }{ $times ->
        [one] {""}
       *[other] {" "}{ $times } times since the last report
    } { $by }; restored
address-by-kernel = by the kernel (interface down, primary address removed, or not renewed in time) or an
    unknown process
address-by-process = by { $name } (process { $port })
address-by-unknown = by another program (a network manager?)
address-by-ended = by another program (process { $port }, which has exited)
address-claim-virtual = that is its virtual MAC, so the peer also has the address and both nodes are active
address-claim-heard = the peer is reachable, so it does not own the group or is releasing it now: look for a
    host outside the cluster, or one with a leftover address
address-claim-unsure = either another host uses the address, or all heartbeat links are down and the peer also
    owns the group (split brain): assume-dead cannot distinguish these; find the host with that MAC address
address-claim-stranger = the quorum rule excludes another owner of the group: look for a host outside the
    cluster, or one with a leftover address
address-conflict = conflict: { $mac } on { $name } claims { $address }{ $more ->
        [0] {""}
       *[other] {" "}(and at least { $more } more times since the last report)
    }: { $means }; announced again
address-neighbour-unsure = cannot verify that { $neighbour } has learnt the new location of { $address }: it
    answers ARP, but not pings from { $address }. If it never answers pings, set `announce_check = false`;
    otherwise it still sends to the other node: check its ARP table
address-neighbour-silent = { $neighbour } answers neither ARP nor ping from { $address }. If it is powered
    off, ignore this; otherwise it may still send to the other node: check the network path and its ARP table
route-exists = { $text }: a route with the same destination and metric ({ $metric }) already exists{ $other ->
        [none] {""}
       *[other] : { $other }
    }. Set a different `metric`; the lowest wins
route-refused = { $text }: { $error }{ $fix ->
        [none] {""}
       *[other] ; { $fix }
    }
route-mixed = a route cannot mix IPv4 and IPv6 addresses
route-fix-via = the `via` gateway must be on a local network: give the interface an address in that network
route-fix-interface = bring the interface up: `ip link set INTERFACE up`
route-fix-source = the `src` address must be local and start before the route
source-no-route = no { $family } default route can use { $address } as its source: see `ip route`, or add a
    `route` earlier in the same group
source-not-local = { $address } is not a local address: add `{ $entry }` earlier in the same group
    ({ $error })
source-lost = the default route no longer uses source { $address }: the address was removed, or another
    program, such as a DHCP client, replaced the route
source-no-metric = the IPv6 default route has metric 1, so no route from { $address } can take precedence:
    raise its metric
