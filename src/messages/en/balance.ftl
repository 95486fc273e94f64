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
balance-repaired = { $service } was changed by another program, and has been restored
balance-drains-lost = cannot read { $path }: { $error }; drained servers are enabled unless a peer knows them
balance-drains-unsaved = cannot save the drained servers in { $path }: { $error }; free space or make it writable
balance-differs = { $node } has other virtual services or servers: compare `latido balance rules` on both
    nodes, correct the files and reload
balance-isolated = a peer can use the real servers, but this node cannot
balance-maintenance = it has a file in the maintenance directory
balance-node-dead = node { $node } is dead
balance-no-result = waiting for its check
balance-no-server = { $service } has no available server{ $fallback ->
        [none] {""}
       *[other] , so its clients get the fallback { $fallback }
    }: see `latido balance status`
balance-servers-down = { $service }: { $count ->
        [one] server { $names } is down
       *[other] { $count } servers are down ({ $names })
    }: { $why }
balance-servers-up = { $service }: { $count ->
        [one] server { $names } is up again
       *[other] { $count } servers are up again ({ $names })
    }
balance-check-broken = the servers of { $service } cannot be checked: { $why }

## Refusals

balance-none = load balancing is not configured
balance-none-fix = add a [[balance]] table: see docs/balance.md
balance-unknown-server = { $server } is not a real server
balance-unknown-server-fix = give an ADDRESS or ADDRESS:PORT from `latido balance status`
balance-last-server = { $server } is the last available server of { $service }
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
