### Connections to the Internet.

uplink-no-interface = there is no interface { $name }
uplink-interface-off = { $name } is switched off
uplink-no-carrier = { $name } has no carrier: look at its cable
uplink-no-address = { $name } has no IPv4 address
uplink-gateway-elsewhere = { $name } has no address in the network of the router { $gateway }: correct
    `gateway` or `interface`
uplink-no-gateway = { $name } has no default route of its own that names its router: write `gateway`
uplink-targets-near = all its `targets` are on this side of the router: name others
uplink-targets-silent = its `targets` are silent, and its router may answer for the name servers
uplink-no-name-server = no name server answers ({ $why })
uplink-no-target = no target is configured
uplink-silent = nothing answers
uplink-line-dead = its router answers, nothing beyond does
uplink-router-silent = its router { $router } does not answer
uplink-untested = not tested yet
uplink-rp-filter = a VPN, or another uplink in the same network, leads elsewhere, and a strict rp_filter
    drops the answers: `sysctl -w net/ipv4/conf/{ $interface }/rp_filter=2`
uplink-no-thread = a thread cannot be started: { $error }
uplink-answers = { $who } answers
uplink-cannot-switch = the uplink cannot be changed: { $why }; until then it stays as it is
uplink-untestable = uplink { $name } cannot be tested: { $why }
uplink-down = uplink { $name } does not work: { $why }
uplink-none = no uplink works: { $why }
uplink-restored = using uplink { $name } again
uplink-selected = switched to uplink { $name }: it was selected by hand
uplink-back = back to { $name }
uplink-switched = switched to uplink { $name }: { $why }
uplink-recovering = { $name } works again: used in { $time } if it keeps working
uplink-used = using { $name } for { $time }
uplink-used-by-hand = using { $name } for { $time }, by hand (`latido uplink auto` ends that)
uplink-used-instead = using { $name } for { $time }; { $wanted } is wanted by hand (`latido uplink auto`
    ends that)
uplink-undecided = not known yet: this machine's own routes decide
uplink-not-best = not the best one: { $why }
uplink-vpn-first = the default route by { $name } counts as a VPN's and comes first; if { $name } is a line,
    add an [[uplink]] for it
uplink-route-overridden = this machine's default route by { $name } is used only while no uplink works:
    no [[uplink]] names { $name }
uplink-ipv6-by = IPv6 leaves by { $name }: { $used } has no IPv6 router
uplink-ipv6-refused = IPv6 connections are refused, so that programs use IPv4: { $used } has no IPv6 router
uplink-ipv6-shared = IPv6 is not switched for { $name }, which shares { $interface } with another uplink: write
    `gateway6`
uplink-no-reply-marks = replies of forwarded connections may leave by the wrong uplink: { $why }; the kernel
    needs nftables and conntrack, or write `policy = false`
