### Unreachable nodes, reference hosts, and takeovers that are held back.

silence-why = no valid heartbeat from { $voter }: { $why }
silence-key = its frames on { $link } fail authentication: is the key file the same on both nodes?
    (`latido key list`)
silence-answers = its machine still responds ({ $icmp ->
        [true] ICMP from
       *[false] ARP for
    } { $addresses }), but { $why }
silence-daemon = its daemon is hung or stopped: check `latido status` and the log there
silence-witness = it is stopped, lacks this cluster's key or has no seat in etcd: check `latido witness
    status` there
silence-no-route = this node has no route to { $addresses }: check `ip route` and its gateway
silence-firewall = a firewall on either node drops UDP port { $ports } (`ufw allow { $port }/udp`,
    `firewall-cmd --add-port={ $port }/udp`, or `nft insert rule inet filter input udp dport { $port }
    accept`)
silence-without-udp = no heartbeat arrives: { $daemon }
silence-only-udp = no heartbeat arrives. Usually { $firewall }; or { $daemon }
silence-all-media = no heartbeat arrives on any link: { $daemon }; or { $firewall }
silence-no-references = no reference host responds either (0 of { $count })
silence-no-carrier-here = no carrier here on { $links }
silence-own-fault = the fault is local: check this node's cables and switch
silence-noise = data arrives on { $links }, but no valid frames: mismatched baud rate, a login or kernel
    console, or a bad cable; run `latido link test`
silence-carrier = no carrier on { $links }{ $lines ->
        [none] {""}
       *[other] , the modem lines of { $lines } dropped
    }, and no traffic on any other link: it is powered off or disconnected
silence-lines = the modem lines of { $lines } dropped, and there is no traffic on any other link: it is
    powered off or disconnected
silence-no-address = no traffic on any link, and its address is unknown: is it on, is latido running
    there{ $port ->
        [none] {""}
       *[other] , does a firewall drop UDP port { $port }
    }, are the cables plugged in?
silence-total = no traffic on any link: { $addresses } answers neither ICMP nor ARP{ $count ->
        [0] {""}
       *[other] , while { $reached } of { $count } reference hosts respond
    }; it is powered off or disconnected
silence-no-link = no link of this node works, see the problems above
silence-rejected = it is running, but its frames are rejected; see the problems above
held-back-answers = { $node } still responds on its addresses
held-back-blocked = a resource failed to stop on { $node }, and may still be running
held-back-blocked-problem = { $group } is not taken over: { $why }. Stop it there and start Latido again, or
    switch { $owner } off. If the group still waits then, run `latido confirm-dead { $owner }` here
held-back-beats = the heartbeat wire of { $node } is still active
held-back-references = { $theirs ->
        [0] this node reaches none of its reference hosts
       *[other] this node reaches { $ours } reference hosts, { $node } reached { $theirs }
    }: the fault is local
held-back-rejected = { $group } is not taken over: { $why }. The node is running, but its frames are rejected:
    see the problem of { $owner } in this list.
held-back-problem = { $group } is not taken over although its owner's heartbeats are missing: { $why }. { $suspect ->
        [network] Check this node's network cable and switch
        [copy] First check whether it is the other cluster reported here
       *[links] Check the heartbeat links
    }. To force the takeover, make sure that { $owner } is off (unplug it), then run
    `latido confirm-dead { $owner }` here
references-reached = this node reaches { $ours } of { $all } reference hosts
references-fewer = { $reached }: the fault is local, { $node } reaches { $theirs }. Check this node's network
    cable and switch.
references-none = { $reached }: the fault is local, or all of them are off. Check this node's network cable
    and switch.
references-silent = unreachable reference hosts: { $names }. Check them; if no node reaches them, no group
    moves because of this.
references-all-silent = unreachable reference hosts: { $names }. No node reaches any, so a standby that is cut off
    now would take over. Add a host in the LAN, such as the router.
reference-reached = reachable for { $since }{ $rtt ->
        [none] {""}
       *[other] , round trip { $rtt }
    }
reference-not-reached = unreachable for { $since }{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-unknown = not known yet{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-is-node = { $state }; a cluster node: not counted while a node is unreachable
