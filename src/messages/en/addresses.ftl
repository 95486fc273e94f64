### Addresses, routes and source addresses as resources.

address-left-out = left out: { $why }; it comes as soon as it can
address-gate-late = the lease gate has not covered the new interface { $name } in time: see what the log says
    of the lease gate
address-not-announced = not announced: { $error }
address-no-carrier = { $name } has no carrier: nobody can reach it there
address-second-copy = removed a second copy: { $other }
resource-probe-failed = does not work
resource-probe-unknown = it is unknown whether it runs: { $why }
address-left-alone = left alone: { $why }
address-no-promotion = cannot set promote_secondaries ({ $error }): when { $address } is removed, the kernel
    may remove the machine's own address there, too. Set it by hand: `echo 1
    >/proc/sys/net/ipv4/conf/{ $name }/promote_secondaries`
address-own = { $address } is this machine's own address, not one that moves
address-own-dynamic = it came by DHCP or from a router. Give the group an address that no machine has,
    outside of what DHCP gives out
address-own-static = give the group an address that no machine has, or take it out of this machine's network
    configuration. If it was set by hand, or Heartbeat or keepalived has left it: end that program, then
    `ip address del { $address }/{ $prefix } dev { $name }`
address-interface-off = the interface { $name } is switched off; switch it on (ip link set { $name } up), and
    see that it is on after a restart of the machine
address-no-interface = there is no interface { $name } on this machine
address-no-route = no interface is named for { $ip }, and no route leads to it; name the interface, or give
    one of this machine's interfaces an address of that network
address-interface-vanished = the interface with index { $index } has just gone
address-no-packet-socket = addresses will not be announced, neighbours may keep the other node's Ethernet
    address for minutes: no packet socket: { $error }
address-not-renewed = not renewed: { $why }
address-its-interface-off = its interface { $name } is switched off
address-its-interface-gone = its interface { $name } has gone; it returns with that
address-gate-pending = the lease gate has not come to the new { $name } yet
address-withdrawn = removed from { $name }: the engine has not vouched for the group in time
address-not-withdrawn = { $error }; its lifetime ends in a second
address-not-announced-on = not announced on { $name }: { $error }
address-vouched-again = put back: the engine vouches for the group again
address-interface-back = put back: its interface { $name }{ $virtual_mac ->
        [true] {" "}or its virtual MAC
       *[other] {""}
    } had gone and has returned
address-mac-switched-on = its virtual MAC on { $name } was switched off; switched on again
address-taken = was taken away from { $name }{ $times ->
        [one] {""}
       *[other] {" "}{ $times } times since the last such line
    }, { $by }; put back
address-by-kernel = by the kernel (the interface was switched off, the network's first address was removed, it
    was not renewed in time), or by an unknown process
address-by-process = by { $name } (process { $port })
address-by-unknown = by another program (a network manager?)
address-by-ended = by another program (process { $port }, which has ended)
address-claim-virtual = that is its virtual MAC, so the other node has it, too, and both are in service
address-claim-heard = the other node is heard, so it does not own the group as well, or lets go of it right
    now: it is a stranger's machine, or one whose address was not taken off; find it
address-claim-unsure = either a stranger has the same address, or the other node owns the group as well,
    because every heartbeat path between the nodes is cut: the rule assume-dead cannot tell; find the machine
    with that Ethernet address
address-claim-stranger = by the rule of the quorum no other node owns the group now, so we are right: it is a
    stranger's machine, or one whose address was not taken off; find it
address-conflict = conflict: { $mac } on { $name } says that it has { $address }{ $more ->
        [0] {""}
       *[other] {" "}(and { $more } times or more since the last such line)
    }: { $means }; announced again
address-neighbour-unsure = it is unknown whether { $neighbour } has learnt where { $address } lives now: it
    answers ARP, but no ping from { $address } came back. If it answers no pings at all, switch this question
    off with `announce_check = false`; else its packets still go to the other node: look at its ARP table
address-neighbour-silent = { $neighbour } does not answer { $address }, neither ARP nor ping. If it is
    switched off, nothing is to be done; else it may still send to the other node: look at the network
    between, and at its ARP table
route-exists = { $text }: there is another route to the same place with the same metric
    ({ $metric }){ $other ->
        [none] {""}
       *[other] : { $other }
    }. Give this one a `metric` of its own; the lowest one counts
route-refused = { $text }: { $error }{ $fix ->
        [none] {""}
       *[other] ; { $fix }
    }
route-mixed = all addresses of a route are IPv4, or all are IPv6
route-fix-via = the machine after `via` must be on a network of this one: give the interface an address of it
route-fix-interface = switch the interface on: `ip link set INTERFACE up`
route-fix-source = the address after `src` must be one of this machine, started before
source-no-route = this machine has no default route for { $family } that could come from { $address }: see `ip
    route`; a `route` in the same group, before this, can be one
source-not-local = { $address } is no address of this machine: write `{ $entry }` before it, in the same group
    ({ $error })
source-lost = the default route does not come from { $address } any more: the address has gone, or another
    program, such as a DHCP client, has replaced the route
source-no-metric = the IPv6 default route has the metric 1, so no route from { $address } can stand in front
    of it: give it a higher one
