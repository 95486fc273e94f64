### This node's links: why one cannot be opened or carries nothing.

link-retrying = Latido goes on trying
link-no-interface = there is no interface { $interface } now
link-no-interface-fix = check its name with `ip link`; Latido goes on trying
link-not-ethernet = { $interface } is no Ethernet interface
link-not-ethernet-fix = name an interface that has `link/ether` in `ip link`; for others use udp
link-mtu = { $interface } carries at most { $mtu } bytes (its MTU), a frame may need { $needed }
link-mtu-fix = `ip link set { $interface } mtu 1500`, on both ends of the cable
link-enslaved = { $interface } is a port of { $master }, which takes what arrives
link-enslaved-fix = write `ethernet = "{ $master }"`
link-raw-denied = raw Ethernet on { $interface } is not permitted ({ $error })
link-raw-denied-fix = run latido as root, or grant CAP_NET_RAW
link-no-packet-sockets = this kernel has no packet sockets ({ $error })
link-no-packet-sockets-fix = `modprobe af_packet`, or use another kind of link
link-raw-error = raw Ethernet on { $interface }: { $error }
link-raw-error-fix = check `ip link show { $interface }`; Latido goes on trying
link-path-not-utf8 = the path { $device } is not UTF-8
link-path-not-utf8-fix = name the device by another path, such as a link in /dev/serial/by-id
link-baud-inexact = { $device } cannot do { $baud } baud; the nearest is { $real }
link-baud-inexact-fix = choose a speed that both ends can do, such as 115200
link-limits-fix = raise the limit of open files (`ulimit -n`) or of threads (`ulimit -u`)
link-not-serial = { $device } is not a serial device
link-not-serial-fix = name a device such as /dev/ttyUSB0, /dev/ttyS0 or /dev/serial0
link-no-device = there is no { $device } now
link-no-device-fix = plug the adapter in, or look for its name in /dev/serial/by-id; Latido goes on trying
link-path-fix = check the path and its permissions
link-device-busy = { $device } is in use by another program
link-device-busy-fix = find it with `fuser -v { $device }`; a login console (getty) is a frequent one
link-device-denied = { $device } may not be opened ({ $error })
link-device-denied-fix = run latido as root, or as a member of the device's group (often `dialout`)
link-baud-refused = { $device } does not take { $baud } baud ({ $error })
link-baud-refused-fix = choose a speed that both ends can do: 115200 always works, and most USB adapters
    take 921600; a UART does its base clock divided by 16 and a whole number
link-device-error = { $device } cannot be set up: { $error }
link-device-error-fix = check the adapter (`dmesg`), and that it can do this speed; Latido goes on trying
link-peer-unknown = no address is known for { $names }
link-peer-unknown-fix = write the peer's address instead of its name, or put the name in /etc/hosts
link-no-socket = no { $family } socket: { $error }
link-no-socket-fix = enable { $family } in the kernel or use another kind of link
link-port-denied = UDP port { $port } on { $interface } is not permitted ({ $error })
link-port-denied-fix = run latido as root, or grant CAP_NET_BIND_SERVICE and CAP_NET_RAW
link-port-busy = UDP port { $port } on { $interface } is taken by another program
link-port-busy-fix = find it with `ss -ulnp sport = :{ $port }`, stop it or choose another port
link-unsupported = { $interface } cannot carry this kind of link now ({ $error })
link-unsupported-fix = check `ip addr show { $interface }`: it must exist, have multicast for a multicast
    link, and IPv6 (sysctl disable_ipv6) for an IPv6 link
link-multicast-limit = too many multicast groups on this machine
link-multicast-limit-fix = raise sysctl net.ipv4.igmp_max_memberships
link-udp-error = UDP on { $interface }: { $error }
link-udp-error-fix = check `ip addr show { $interface }`; Latido goes on trying
link-interface-missing = there is no interface { $name }; see `ip link` for its name
link-interface-enslaved = { $name } is a port of the { $kind } { $master }, which takes what arrives; write
    { $master } in its place
link-interface-off = { $name } is switched off; `ip link set { $name } up`
link-interface-no-carrier = { $name } has no carrier
link-interface-no-address = { $name } has no { $kind } address, and the others send to one; see `ip address`
link-other-end-gone = { $why }: the other end is gone (it has no power, or the cable is out)
link-down-unexplained = no carrier, or the device is missing
link-down-here = link { $link } is down here: { $why }. Look at its cable and its name.
link-not-direct = link { $link } is no cable from machine to machine: { $nodes } are heard on it, so there
    is a switch. Remove `direct = true`: its carrier says nothing of another node.
link-all-down = { $cut_off ->
        [true] { $node } is cut off: no
       *[false] no
    } link of this node works, so it cannot hear { $others ->
        [0] any other node
       *[other] { $others }
    }: { $links }. Fix that first: nothing is known of { $others ->
        [0] other nodes
       *[other] { $others }
    } until then. (A cable straight to a machine that is off has no carrier either.)
link-cut-off = { $node } is cut off: it hears no other node, and the fault is on this side{ $signs ->
        [none] {""}
       *[other] {" "}({ $signs })
    }. Look at this node's network cable and switch, and at its firewall. Until then nothing is known of the
    other nodes and of what they run.
modem-no-lines = { $link }: no modem lines seen: the peer is off, or they are not wired
modem-lines = { $link }: modem lines seen: { $wired }{ $down ->
        [none] {""}
       *[other] ; down now: { $down }
    }{ $ignored ->
        [none] {""}
       *[other] ; ignored, they drop too often: { $ignored }
    }
link-no-quorum = { $node } is cut off: it hears no other node, has no quorum and runs nothing. Either the
    other nodes are off, and nothing is served, or this node's network has failed. Look at their power, and at
    this node's network cable, switch and firewall.
