### Tried standbys, learnt ports and drills: src/daemon/engine/sensors/trials and src/daemon/engine/drills.

trial-status = { $state ->
        [tried] { $node } takes over: it has served { $group } as it is now
        [only-started] { $node } should take over: it has started { $group }, but no check or port could judge that
        [before-boot] { $node } should take over, but was tried before its last boot: run `latido drill`
       *[other] { $node } should take over, but is untried with { $group } as it is now: run `latido drill`
    }
trial-in-progress = a drill is in progress on { $node }
trials-unsaved = cannot write { $path }: { $error }. After a restart, this node counts as untried: free
    space or make it writable, or choose another --state-dir
page-second-untried = If { $node } fails, { $peer } should take over. { $doubt }
page-any-untried = If a node fails, another one should take over. { $doubt }
page-doubt = { $state ->
        [only-started] It has started the services, but nothing could judge them: add a `check`.
        [before-boot] It was tried before its last boot: run `latido drill`.
       *[other] That is untried with { $group }: run `latido drill`.
    }
problem-lack = { $group } would not work on { $node }: { $what }.
lack-port = { $holder ->
        [none] another program
       *[other] { $holder }
    } listens on TCP port { $port } there. Stop and disable that, or give it another port
lack-setting = the kernel does not forward packets there, as the owner's does. Put `{ $name } = 1` into a file in
    /etc/sysctl.d, and run `sysctl --system`
lack-module = the kernel module { $name } cannot be loaded there. Install it, or reboot if the kernel was upgraded
lack-chains = Docker's chains are missing from the firewall there, as after a restart of nftables. Run
    `systemctl restart docker`
problem-drill-refused = The last { $count } scheduled drills of { $group } on { $node } were refused: { $why }. Correct that,
    then run `latido drill { $group }`.
outage-drill = a drill
outage-maintenance = a service stopped during maintenance
tracking-owner-only = only the owner can pass this check, so it does not count here

ports-awaited = { $group } runs on { $node }, but not all of { $ports } answer yet
ports-silent = { $group } runs on { $node }, but nothing answers on { $ports }, which answered under the last owner.
    Check the addresses that the service listens on. If it is only slow, raise its `start_timeout`. If the port is
    not needed, add it to the group's `ignore_ports`
ports-unconfirmed = { $ports } of { $group } answered under the last owner, but no standby gets an answer from
    { $node }: check its firewall with `latido doctor`
outside-fails-here = { $group } passes its checks on localhost, but { $question } fails on { $node }
    ({ $answer }). The service probably does not listen on the floating address: make it listen on all addresses
network-detour = packets to { $address } leave by { $interface }, which is not in that network, so clients would get
    no answers. Remove that route (`ip route get { $address }` shows it), as with `tailscale set --accept-routes=false`
netlink-list-sockets = list the TCP sockets

drill-label = drill
drill-passed = { $group } moved to { $node } in { $there } s and served there, and is back on { $origin } after { $back } s
drill-failure = { $group } { $fault ->
        [start] failed to start on { $node }
        [failing] started on { $node }, but did not serve
        [slow] did not serve on { $node } within the time limit
       *[unconfirmed] ran on { $node }, but did not answer the other nodes; check the firewall there
    }{ $detail ->
        [none] {""}
       *[other] {" "}({ $detail })
    }
drill-failed = { $what }; now { $state }
drill-failed-fix = fix it on { $node }, where `latido events` has more, then run `latido drill { $group }` again
problem-drill = A drill has failed: { $what }. A takeover would fail too. Fix it, then run `latido drill { $group }`.
notify-drill = { $over ->
        [true] { $node } has served { $group } since its failed drill
       *[other] a drill of { $group } has failed on { $node }
    }
drill-not-back = { $group } served on { $node }, but does not serve on { $origin } again{ $detail ->
        [none] {""}
       *[other] {" "}({ $detail })
    }
drill-untried = { $group } was not tried on { $node }: { $why }
drill-replaced = another order has ended the drill
drill-interrupted = the drill was interrupted
drill-in-progress = another drill is in progress
drill-not-moved = it did not move{ $why ->
        [none] {""}
       *[other] , because { $why }
    }
drill-not-copied = its latest files could not be copied
drill-not-serving = it must be serving and at rest, but { $state }
drill-no-standby = { $group } has no standby
drill-no-standby-fix = add another node to its `prefer`
drill-no-return = it could not return: { $why }
drill-cannot-restart = a unit, script or image that it was started with is missing on { $node }
drill-not-in-sync = the copy of its data on { $node } is not in sync
drill-not-ready-fix = `latido status` on { $node } says what is missing there
drill-other-release = { $package } is { $version } on { $owner }, but { $other } on { $node }, and could migrate the data
drill-other-release-fix = install the same release on both nodes, or add `--force` if both use one format

apply-drill-question = Try { $groups } on the standby now? Clients see two short interruptions. [y/N]
apply-drill-hint = changed, and untried on the standby: { $groups }. Run `sudo latido drill` when two short
    interruptions are acceptable
apply-drill-begins = drill of { $group }
apply-drill-failed = all nodes have the new file, but the drill of { $group } has not passed
drill-caution = A drill of { $group } runs { $programs } on the standby, which may promote it for good
page-drill-caution = { $verdict } { $caution }.
drill-promotes = it would run { $program } there, which may do what cannot be undone, such as promoting a replica
drill-promotes-fix = if that is harmless, add `--allow { $program }`, or list it under `allow` in [drill]
drill-promotes-question = { $caution }. Run it? [y/N]
apply-drill-promotes = { $caution }. So it is left out: `sudo latido drill { $group }` asks for your consent
