### Connections to the Internet.

uplink-no-interface = interface { $name } does not exist
uplink-interface-off = { $name } is down
uplink-no-carrier = { $name } has no carrier: check its cable
uplink-no-address = { $name } has no IPv4 address
uplink-gateway-elsewhere = { $name } has no address in the network of the router { $gateway }: correct
    `gateway` or `interface`
uplink-no-gateway = { $name } has no default route with a gateway: set `gateway`
uplink-targets-near = all its `targets` are on this side of the router: choose hosts beyond it
uplink-targets-silent = its `targets` do not respond, and DNS replies may come from its router
uplink-no-name-server = no name server responds ({ $why })
uplink-no-target = no target is configured
uplink-silent = no response
uplink-line-dead = its router responds, but no host beyond it does
uplink-router-silent = its router { $router } does not respond
uplink-untested = not tested yet
uplink-rp-filter = a VPN, or another uplink in the same network, routes traffic elsewhere, and a strict
    rp_filter drops the replies: run `sysctl -w net/ipv4/conf/{ $interface }/rp_filter=2`
uplink-no-thread = cannot start a thread: { $error }
uplink-answers = { $who } responds
uplink-cannot-switch = cannot switch uplinks: { $why }; keeping the current one
uplink-untestable = cannot test uplink { $name }: { $why }
uplink-down = uplink { $name } is down: { $why }
uplink-none = all uplinks are down: { $why }
uplink-restored = using uplink { $name } again
uplink-selected = switched to uplink { $name }: it was selected manually
uplink-back = back to { $name }
uplink-switched = switched to uplink { $name }: { $why }
uplink-recovering = { $name } has recovered: switching to it in { $time } if it stays up
uplink-used = using { $name } for { $time }
uplink-used-by-hand = using { $name } for { $time }, selected manually (undo with `latido uplink auto`)
uplink-used-instead = using { $name } for { $time }; { $wanted } was selected manually (undo with
    `latido uplink auto`)
uplink-undecided = not selected yet: this machine's own routes apply
uplink-not-best = not the preferred uplink: { $why }
uplink-vpn-first = the default route via { $name } is treated as a VPN and takes precedence; if { $name } is
    an uplink, add an [[uplink]] for it
uplink-route-overridden = this machine's default route via { $name } is used only while no uplink works:
    no [[uplink]] is configured for { $name }
uplink-ipv6-by = IPv6 is routed via { $name }: { $used } has no IPv6 router
uplink-ipv6-refused = IPv6 connections are refused, so that programs use IPv4: { $used } has no IPv6 router
uplink-ipv6-shared = IPv6 is not switched for { $name }, which shares { $interface } with another uplink: set
    `gateway6`
uplink-no-reply-marks = replies of forwarded connections may leave by the wrong uplink: { $why }; the kernel
    needs nftables and conntrack, or set `policy = false`
