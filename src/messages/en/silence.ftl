### Why a node is silent, references, and takeovers that are held back.

silence-why = why { $voter } is silent: { $why }
silence-key = frames in its name come on { $link }, but our key does not open them: the same key file on
    both? (`latido key list`)
silence-answers = its machine still answers ({ $icmp ->
        [true] ICMP from
       *[false] ARP for
    } { $addresses }), but { $why }
silence-daemon = its daemon hangs or was stopped: look there at `latido status` and the log
silence-firewall = a firewall, there or here, drops UDP port { $ports } (`ufw allow { $port }/udp`,
    `firewall-cmd --add-port={ $port }/udp`, or `nft insert rule inet filter input udp dport { $port }
    accept`)
silence-without-udp = no heartbeat comes: { $daemon }
silence-only-udp = no heartbeat comes. Mostly { $firewall }; or { $daemon }
silence-all-media = no heartbeat comes on any link: { $daemon }; or { $firewall }
silence-no-references = none of our own references answers either (0 of { $count })
silence-no-carrier-here = no carrier here on { $links }
silence-own-fault = the fault is on this side: look at this node's cables and switch
silence-noise = bytes come on { $links }, but no frames: another speed there, a login or kernel console, or
    a bad cable; `latido link test` shows which
silence-carrier = no carrier on { $links }{ $lines ->
        [none] {""}
       *[other] , the modem lines of { $lines } dropped
    }, and nothing on any other path: its power is off, or its cables are pulled
silence-lines = the modem lines of { $lines } dropped, and nothing comes on any other path: its power is
    off, or its cables are pulled
silence-no-address = nothing comes on any path, and its address is not known: is it on, does latido run
    there{ $port ->
        [none] {""}
       *[other] , does a firewall drop UDP port { $port }
    }, are the cables plugged in?
silence-total = nothing at all on any path: { $addresses } answers neither ICMP nor ARP{ $count ->
        [0] {""}
       *[other] , while { $reached } of our { $count } references answer
    }; its power is off, or every cable to it is cut
silence-no-link = no link of this node works, see the problems above
silence-rejected = it runs, but its frames are rejected, see the problems above
held-back-answers = { $node } still answers for its addresses
held-back-beats = the heartbeat wire of { $node } still beats
held-back-references = { $theirs ->
        [0] this node reaches none of its references
       *[other] this node reaches { $ours } references, { $node } reached { $theirs }
    }: the fault is on this side
held-back-rejected = { $group } is not taken over: { $why }. It runs, but its frames are rejected: see the
    problem of { $owner } in this list.
held-back-problem = { $group } is not taken over although its owner is silent: { $why }. { $suspect ->
        [network] Look at this node's network cable and switch
        [copy] Look first whether it is the other cluster that is reported here
       *[links] Look at the heartbeat links
    }. To take it over all the same: make sure that { $owner } is off (pull its plug), then here: `latido
    confirm-dead { $owner }`
references-reached = this node reaches { $ours } of { $all } references
references-fewer = { $reached }: the fault is on this side, { $node } reaches { $theirs }. Look at this
    node's network cable and switch.
references-none = { $reached }: the fault is on this side, or all of them are off. Look at this node's
    network cable and switch.
references-silent = references that do not answer: { $names }. Look at them; where no node reaches them,
    nothing moves for it.
reference-reached = reached for { $since }{ $rtt ->
        [none] {""}
       *[other] , round trip { $rtt }
    }
reference-not-reached = not reached for { $since }{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-unknown = not known yet{ $why ->
        [none] {""}
       *[other] : { $why }
    }
reference-is-node = { $state }; a node: it does not count when one is silent
