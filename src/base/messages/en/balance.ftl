### Load balancing.

balance-no-ipvs = this kernel has no IPVS: try `modprobe ip_vs`; reboot if the kernel was upgraded, or install
    its extra modules
balance-no-scheduler = this kernel has no scheduler { $scheduler }: try `modprobe ip_vs_{ $scheduler }`, or
    choose another
balance-no-ipv6 = this kernel's IPVS has no IPv6: install a kernel with CONFIG_IP_VS_IPV6
balance-not-permitted = IPVS needs root (CAP_NET_ADMIN), outside any unprivileged container
balance-no-forwarding = load balancing with NAT needs IP forwarding: run `sysctl { $name }=1`, and add that
    setting to a file in /etc/sysctl.d
balance-sysctl = cannot set net.ipv4.vs.{ $name } = { $value }: { $error }; set it with `sysctl`, or allow
    Latido to write to /proc/sys
balance-sync-failed = connection sync on { $interface } is not running, so a takeover breaks open connections:
    { $error }; check the interface, or change `sync` in [ipvs]
balance-sync-foreign = another program runs an IPVS sync daemon on { $interface } with ID { $id }: use these
    values in [ipvs], or stop it with `ipvsadm --stop-daemon`
balance-sync-not-from = no test message of connection sync arrives from { $node } on { $interface }, so moving a
    group may break its open connections: let multicast to 224.0.0.81, UDP port 8848, pass the switch and the
    firewalls, or change `sync` in [ipvs]
balance-sync-not-to = connection sync on { $interface } does not reach { $node }, so moving a group there breaks
    its open connections: let multicast to 224.0.0.81, UDP port 8848, pass the switch and the firewalls, or
    change `sync` in [ipvs]
balance-sync-untested = cannot test connection sync on { $interface }: { $error }; check that no other program
    uses UDP port 8848
balance-repaired = { $service } was changed by another program, and has been restored
balance-drains-ended = drains that have ended because their servers were removed: { $count }
balance-drains-lost = cannot read { $path }: { $error }; drained servers are enabled unless a peer knows them
balance-drains-unsaved = cannot save the drained servers in { $path }: { $error }; free space or make it writable
balance-differs = { $node } has other virtual services or servers: compare `latido balance rules` on both
    nodes, correct the files and reload
balance-peer-without = { $node } runs without Latido's load balancing, so drains do not apply there: run
    `latido check` on it, and give it the same configuration
balance-peer-isolated = a virtual service of { $group } would have no server on { $nodes }: run
    `latido balance status` there
balance-unprepared = this node is a real server, but drops the clients that a peer forwards to it: run
    `latido balance real-server { $arguments }`
balance-isolated = a peer can use the real servers, but this node cannot
balance-maintenance = it has a file in the maintenance directory
balance-node-dead = node { $node } is dead
balance-no-result = waiting for its check
balance-no-server = { $service } has no available server{ $fallback ->
        [none] {""}
       *[other] , so its clients get the fallback { $fallback }
    }: { $drained ->
        [none] repair the servers or their check; `latido check --now` tries them
       *[other] use `latido balance enable` for a healthy one that is drained ({ $drained })
    }
balance-full = { $service } refuses new clients, because all its servers have reached max_connections: raise it;
    connections closed in the last two minutes count too
balance-no-address = { $service } gets no clients, because this node lacks that address: correct it, or add it to
    group { $group }
balance-servers-down = { $service }: { $count ->
        [one] server { $names } is down
       *[other] { $count } servers are down ({ $names }); the first
    }: { $why }
balance-servers-up = { $service }: { $count ->
        [one] server { $names } is up again
       *[other] { $count } servers are up again ({ $names })
    }
balance-half-open = its check passes, but no client completes a connection
balance-unanswered = { $service }: no client completes a connection to { $names }, although the check passes:
    { $nat ->
        [true] make the group's address the default gateway there
       *[other] run `latido balance real-server` there, make the service listen on the virtual address
    }, and check the firewalls
balance-check-broken = { $service }: cannot check { $names }: { $why }

## Refusals

balance-none = load balancing is not configured
balance-none-fix = add a [[balance]] table (docs/balance.md), or replace the ldirectord script
    (docs/from-ldirectord.md)
balance-unknown-server = { $server } is not a real server
balance-unknown-server-fix = give an ADDRESS or ADDRESS:PORT from `latido balance status`
balance-last-server = this node sees no available server of { $service } other than { $server }
balance-last-server-fix = enable another one first, or add --force
balance-stays-drained = { $server } stays drained
balance-remove-file = remove its file from { $dir }
balance-omit-port = the whole address was drained: omit the port

## `latido status` and `latido balance status`

balance-heading = LOAD BALANCING
balance-summary = { $available } of { $servers } real servers available, { $down } down, { $drained } drained
balance-service = { $service } (group { $group }, { $scheduler }): { $director ->
        [true] this node is the director
       *[other] standby, no traffic on this node
    }
balance-columns = SERVER STATE METHOD WEIGHT ACTIVE INACTIVE
balance-state = { $state }
balance-sync = Connection sync: { $interface ->
        [none] off
       *[other] { $interface }
    }
balance-sync-confirmed = { $confirmed ->
        [true] confirmed by every running peer
       *[other] not confirmed
    }
