### The health of groups.

health-check = { $resource } fails its check{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-resource = { $resource } has failed{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-unreachable = no network connection{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-starting = it is starting{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-no-answer = { $resource } has not worked since its start{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-restart = { $resource } is being restarted{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-unchecked = Latido has just started and has not checked it yet
health-switchover = switchover to another node
health-shutdown = Latido was stopped{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-stalled = { $node ->
        [none] its node
       *[other] { $node }
    } stood still
health-by-hand = it was stopped manually
health-boot = the nodes have just started
health-owner-dead = { $node } is dead
health-start-failed = it failed to start{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-stop-failed = it failed to stop{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }
health-no-quorum = { $node ->
        [none] its owner's lease
       *[other] the lease of { $node }
    } expired: it lost quorum or stalled
health-condition = its node lacks something that it needs
health-two-owners = split brain
health-better-files = another node has newer files
health-no-node = no node can run it
health-cut-off = this node is isolated
health-silent = { $node } is unreachable and may still be running it
health-line = { $group } is { $state }{ $node ->
        [none] {""}
       *[other] {" "}on { $node }
    }{ $why ->
        [none] {""}
       *[other] {" "}({ $why })
    }
health-problem = { $group } has been unavailable for { $lasts }: { $why }.{ $node ->
        [none] {""}
       *[other] {" "}See `latido resource list` on { $node }.
    }
health-event-outage = group { $group }: unavailable: { $why }
health-event-resumed = group { $group }: { $node } stood still while { $other } took it over; one of them
    releases it now. Check { $node } for a suspend, a paused machine or high load
health-event-unknown = group { $group }: health unknown: this node is isolated
health-event-serving = group { $group }: served by { $node }{ $lasted ->
        [none] {""}
       *[other] , after an outage of { $lasted }
    }
health-resource-number = its newly configured resource number { $number }
