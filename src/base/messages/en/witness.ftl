### The output of `latido witness status`.

witness-active = Witness { $name } is active. Clusters: { $count }, with problems: { $bad }.
witness-inactive = Witness { $name } is not voting here. Clusters: { $count }.
witness-seat-held = Seat { $seat } is held by this process{ $active ->
        [true] {"."}
       *[other] , which waits 15 s until any previous holder is silent.
    }
witness-seat-other = Seat { $seat } { $holder ->
        [none] has no known holder.
       *[other] was last renewed by { $holder }: run this command there to see the sites.
    }
witness-etcd-error = Problem: cannot use etcd: { $why }
witness-etcd-settings = Problem: the reloaded etcd settings fail, so the previous ones are used until
    the next restart: { $why }
witness-reload-error = Problem: the last reload was refused: { $why }
witness-metrics-error = Problem: no metrics: { $why }
witness-cannot-listen = cannot listen on TCP { $address }: { $error }; change `listen` under
    {"[metrics]"} to a free port above 1023
witness-link-down = Problem: link { $link } is not open: see the log.
witness-throttled = Problem: floods from { $senders } are being throttled.
witness-strangers = Frames of clusters without a key here arrive from { $senders }.
witness-unknown-cluster = this witness has no cluster { $name }: check the name, or add its key file
    and run `latido witness reload`
witness-state = { $state ->
        [duplicate] two machines use the name of one node, or of this witness. Stop one of them.
            A cloned site needs its own cluster name and key; candidates need the same `seat`.
        [refused] the key file cannot be used, so the cluster gets no vote. Correct it and run
            `latido witness reload`.
        [wrong-key] frames arrive that the key does not decrypt. Install the output of `latido key
            witness` here, and set `witness = "{ $witness }"` in the nodes' link to this witness.
        [not-listed] a node has no witness called { $witness }. Correct the name on either side.
        [one-way] a node's frames arrive, but it does not acknowledge the answers. Check the
            firewalls on the way back, its `dead` time, and that no second witness has this name.
        [silent] no node is heard. The site or its connection is down. If another candidate hears
            it, check the network and `listen` here, and `peers` there.
        [no-owner] no node that is heard claims one of the groups. It is down or stopped, or its
            owner is not heard: run `latido status` at the site.
        [node-missing] a node is not heard. If it is down, the site depends on this witness.
        [partitioned] the nodes do not hear each other, so the site depends on this witness. Check
            the links between them.
        [flooding] more than 1,000 frames per second arrive. Check the site's `interval` and network.
        [stale-keys] the key file cannot be used; the previous keys work until the next restart.
            Correct it and run `latido witness reload`.
        [starting] no vote yet: earlier votes must expire first (10 s, or the longest lease).
        [standby] the keys are loaded.
       *[other] all nodes are heard.
    }
witness-more = and { $count } more (--all lists them)
witness-node-heard = node { $node } { $address ->
        [none] heard
       *[other] at { $address }
    }
witness-node-silent = node { $node } { $time ->
        [none] not heard
       *[other] silent for { $time }
    }
witness-vote = vote for { $group }: { $node }, for { $time }
witness-no-vote = vote for { $group }: nobody
witness-full-key = full key
