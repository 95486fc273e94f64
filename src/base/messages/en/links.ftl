### This node's links: why one cannot be opened or carries nothing.

link-retrying = retrying
link-no-interface = interface { $interface } does not exist
link-no-interface-fix = check its name with `ip link`; retrying
link-not-ethernet = { $interface } is not an Ethernet interface
link-not-ethernet-fix = use an interface that has `link/ether` in `ip link`; for others use udp
link-mtu = the MTU of { $interface } is { $mtu } bytes, but a frame may need { $needed }
link-mtu-fix = run `ip link set { $interface } mtu 1500` on both ends of the cable
link-enslaved = { $interface } is a port of { $master }, which receives its traffic
link-enslaved-fix = set `ethernet = "{ $master }"`
link-raw-denied = raw Ethernet on { $interface } is not permitted ({ $error })
link-raw-denied-fix = run latido as root, or grant CAP_NET_RAW
link-no-packet-sockets = this kernel has no packet sockets ({ $error })
link-no-packet-sockets-fix = run `modprobe af_packet`, or use another kind of link
link-raw-error = raw Ethernet on { $interface }: { $error }
link-raw-error-fix = check `ip link show { $interface }`; retrying
link-path-not-utf8 = the path { $device } is not UTF-8
link-path-not-utf8-fix = use another path to the device, such as a symlink in /dev/serial/by-id
link-baud-inexact = { $device } does not support { $baud } baud; the nearest is { $real }
link-baud-inexact-fix = choose a speed that both ends support, such as 115200
link-settings-restored = another program has changed the settings of { $device }; they are restored.
    If this repeats, find it with `fuser -v { $device }`
link-port-shared = { $name } (process { $pid }) has { $device } open too: stop that program
link-limits-fix = raise the limit of open files (`ulimit -n`) or of threads (`ulimit -u`)
link-not-serial = { $device } is not a serial device
link-not-serial-fix = use a device such as /dev/ttyUSB0, /dev/ttyS0 or /dev/serial0
link-no-device = { $device } does not exist
link-no-device-fix = plug the adapter in, or look for its name in /dev/serial/by-id; retrying
link-path-fix = check the path and its permissions
link-device-busy = { $device } is in use by another program
link-device-busy-fix = find it with `fuser -v { $device }`; a login console (getty) is a common cause
link-device-denied = no permission to open { $device } ({ $error })
link-device-denied-fix = run latido as root, or as a member of the device's group (often `dialout`)
link-baud-refused = { $device } does not support { $baud } baud ({ $error })
link-baud-refused-fix = choose a speed that both ends support: 115200 always works, and most USB adapters
    support 921600; a UART runs at its base clock divided by 16 and by an integer
link-device-error = cannot set up { $device }: { $error }
link-device-error-fix = check the adapter (`dmesg`), and that it supports this speed; retrying
link-peer-unknown = cannot resolve { $names }
link-peer-unknown-fix = use the peer's address instead of its name, or put the name in /etc/hosts
link-no-socket = cannot open an { $family } socket: { $error }
link-no-socket-fix = enable { $family } in the kernel or use another kind of link
link-port-denied = UDP port { $port } on { $interface } is not permitted ({ $error })
link-port-denied-fix = run latido as root, or grant CAP_NET_BIND_SERVICE and CAP_NET_RAW
link-port-busy = UDP port { $port } on { $interface } is in use by another program
link-port-busy-fix = find it with `ss -ulnp sport = :{ $port }`, stop it or choose another port
link-unsupported = { $interface } does not currently support this link type ({ $error })
link-unsupported-fix = check `ip addr show { $interface }`: it must exist, have multicast for a multicast
    link, and IPv6 (sysctl disable_ipv6) for an IPv6 link
link-multicast-limit = too many multicast groups on this machine
link-multicast-limit-fix = raise sysctl net.ipv4.igmp_max_memberships
link-udp-error = UDP on { $interface }: { $error }
link-udp-error-fix = check `ip addr show { $interface }`; retrying
link-interface-missing = interface { $name } does not exist; see `ip link` for its name
link-interface-enslaved = { $name } is a port of the { $kind } { $master }, which receives its traffic; use
    { $master } instead
link-interface-raised = { $name } has appeared and was down; brought it up for its link
link-cable-no-address = the direct cable on { $name } carries only heartbeats, because it cannot get an
    address: { $why }
link-cable-no-ipv6 = IPv6 is disabled on it. Set the sysctl net/ipv6/conf/{ $name }/disable_ipv6 to 0, or give
    both ends IPv4 addresses and use `udp` for the link
link-interface-off = { $name } is down; run `ip link set { $name } up`
link-interface-no-carrier = { $name } has no carrier
link-interface-no-address = { $name } has no { $kind } address, but peers send to one; see `ip address`
link-other-end-gone = { $why }: the other end is powered off or the cable is unplugged
link-down-unexplained = no carrier, or the device is missing
link-down-here = link { $link } is down here: { $why }. Check its cable and its name.
link-lossy = link { $link } keeps losing many of the heartbeats from { $nodes } to { $node }, so clients on that
    network may lose packets too. Check the cables, switch ports or Wi-Fi. `latido standby` moves the groups off a node
link-not-direct = link { $link } is not a direct cable: { $nodes } are reachable on it, so there is a switch.
    Remove `direct = true`: its carrier does not indicate a peer's state.
link-all-down = { $cut_off ->
        [true] { $node } is isolated: no
       *[false] no
    } link of this node works, so it cannot reach { $others ->
        [0] any other node
       *[other] { $others }
    }: { $links }. Fix that first: until then the state of { $others ->
        [0] other nodes
       *[other] { $others }
    } is unknown. (A direct cable to a powered-off machine also has no carrier.)
link-cut-off = { $node } is isolated: no peer is reachable, and the fault is local{ $signs ->
        [none] {""}
       *[other] {" "}({ $signs })
    }. Check this node's network cable, switch and firewall. Until then the state of the other nodes and their
    groups is unknown.
modem-no-lines = { $link }: no modem lines seen: the peer is off, or they are not wired
modem-lines = { $link }: modem lines seen: { $wired }{ $down ->
        [none] {""}
       *[other] ; down now: { $down }
    }{ $ignored ->
        [none] {""}
       *[other] ; ignored, they drop too often: { $ignored }
    }
link-no-quorum = { $node } is isolated: it reaches no peer, has no quorum and runs no groups. Either the other
    nodes are off and all services are down, or this node's network has failed. Check their power, and this
    node's network cable, switch and firewall.
