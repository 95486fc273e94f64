### The commands that work over ssh: `latido pair`, `latido apply`, and what they share.

deploy-continue = Continue? [y/N]
deploy-not-confirmed = not confirmed: nothing was changed (--yes skips the question)
deploy-health = { $name } is { $state }{ $why ->
        [none] { $owner ->
            [none] {""}
           *[other] {" "}on { $owner }
        }
       *[other] {" "}({ $why })
    }
deploy-finding = { $node }: { $serious ->
        [true] problem
       *[other] warning
    }: { $what }{"\u000A    "}fix: { $fix }
deploy-interrupted = interrupted: each machine undoes its unfinished changes now. You can run the
    command again
deploy-sudo-password = sudo needs a password
deploy-sudo-missing = sudo is missing
deploy-no-directory = cannot upload Latido to { $label }: /var/tmp, /tmp and /usr/bin are full,
    read-only or mounted with `noexec`
deploy-upload-failed = { $lost }, or cannot write to { $dir } on { $label }: is the disk full?
apply-reloaded = { $node }: { $result }
pair-next-sync = Next: run `latido apply` here, and `latido sync setup` on every node
pair-next-apply = Next: run `latido apply` here
pair-moved = { $done }
deploy-this-machine = this machine
deploy-incompatible = { $program } on { $label } is incompatible ({ $found }): install version
    { $version } there first
deploy-cannot-run = cannot run { $program }: { $error }
deploy-no-login = cannot log in to { $label }: check that `ssh { $label }` works
deploy-password = {"["}sudo] password on { $label }:{" "}
deploy-no-password = cannot read the password: { $error }
deploy-not-root = cannot become root on { $label } ({ $why }): log in as root, or as a user who may
    use sudo. To enter a password, run this command in a terminal
deploy-using = { $label } ({ $machine }): using { $name }
deploy-using-copy = { $label } ({ $machine }): using a copy of this program
deploy-untrusted = { $name } is skipped, because another user can change it: if you trust it, name
    it with `--program`
deploy-other-version = { $name } is skipped, because it is { $version }: rebuild it
deploy-no-program = Latido is not installed on { $label }, and no program here runs on that machine
    ({ $machine }). Install Latido's package there. Or run `packaging/release { $target }` in
    Latido's sources, then repeat this command in that directory, or with `--program DIRECTORY`
deploy-cannot-read = cannot read { $name }: { $error }
deploy-not-a-program = { $name } is not a Linux program: give `--program` the release's file
    latido-VERSION-{ $target }, not an archive or a package
deploy-upload-broken = the uploaded program fails on { $label }: { $output }
deploy-lost = lost the connection to { $label }
deploy-stopped = Latido has stopped: see `journalctl -u latido`
deploy-same-name = two of the machines are called { $name }: check that HOST is another machine, and
    give each its own name with `hostnamectl set-hostname NAME`
deploy-busy = another `latido pair`, `adopt`, `apply` or `upgrade` is still running
deploy-waiting = { $busy }; waiting for it
deploy-timeout = timed out after { $seconds } s: { $what }
deploy-lost-at-end = { $lost } in the last step, so it may roll back: run the command again
deploy-rolling-back = Failed. Rolling back.
deploy-rolled-back = rolled back
deploy-unreachable = unreachable; it rolls back by itself unless it has lost power. Run the command
    again when it is back
deploy-test-needs-version = the test needs this version of Latido on all nodes
deploy-no-own-address = it has no own address in the subnet of { $address }
deploy-firewall-untested = { $node }: its firewall was not tested: { $why }
deploy-port-closed = { $node }: warning: { $port } is closed: test packets from { $sender } do not
    arrive, so clients may not be served here{"\u000A    "}fix: { $fix }
deploy-no-firewall = no firewall was found there: allow { $port } on the switch or access point
deploy-dry-run = dry run, nothing was changed
deploy-fix-or-force = fix the problems above, or add --force to ignore them
deploy-unchanged = { $why }{"\u000A"}Nothing was changed.
deploy-connecting = Connecting to { $destination }
deploy-detour = { $destination } does not answer: trying the same machine at { $address }
deploy-planned = Planned on { $node }:{"\u000A  "}{ $steps }
deploy-not-heard = no heartbeats arrive from { $node }
deploy-step-install = install { $program }
deploy-step-write = write { $path }
apply-heartbeat = it uses Heartbeat's files: run `latido migrate` first
apply-not-paired = { $path } does not exist: run `latido pair` first
apply-no-file = { $path } does not exist
apply-modified = { $path } was modified meanwhile: check it and retry
apply-skipped = { $node }: skipped; run `latido apply` here again when it is back
apply-done = updated { $nodes }
apply-not-running = { $node }: Latido is not running; start it with `systemctl start latido`
apply-written = { $node }: file written; Latido is not running; start it with `systemctl start
    latido`
apply-earlier-edits = the file has no changes, but earlier edits were never applied. Run `latido
    apply --file { $edited }`, or delete that file
apply-up-to-date = nothing to do: the nodes already have this file
apply-unknown-node = --without { $node }: the nodes are { $nodes }
apply-unreachable = { $why }. To use another destination: `latido apply USER@HOST`. To skip a node
    that is down: `latido apply --without NODE`
apply-wrong-machine = { $destination } is { $name }, which is not another node to update
apply-changes = Changes on { $nodes }:{"\u000A"}{ $diff }{"\u000A"}
apply-diverged = { $node }: warning: its file already differs from this node's, and may be the newer
    one. Check the changes above.
apply-other-edits = { $path } has other edits that were not applied. Copy what you need from it into
    your version, then add --force to overwrite it
apply-missed-update = its file was updated while this node was down. Run `latido apply` there, or
    add --force to undo that update
apply-no-guards = its Latido cannot check the change: `latido upgrade` gives all nodes the same version
apply-check-passed = { $node }: check passed
apply-retry = The old file is restored. Your edits are in { $edited }{"\u000A"}To retry: latido
    apply --file { $edited }
apply-still-edited = { $why }{"\u000A"}Nothing was applied, but this node reads its file at the next
    start.
apply-applying = Applying. After an interruption, your edits are in { $edited }
apply-after-rollback = {"\u000A"}After the rollback: { $still }. See `latido status`.
apply-edits-saved = { $node }: unapplied edits are saved in { $edited }
apply-edits-moved = { $node }: earlier edits are now in { $edited }.{ $number }
apply-checks-pending = not all checks have passed: { $health }
pair-not-running = no pair is running here: name the other machine, as in `latido pair pi`
pair-setting-up = Setting up. Ctrl-C undoes all changes.
pair-no-init = it has neither systemd nor OpenRC nor /etc/init.d: set it up by hand (docs/by-hand.md)
pair-heartbeat = it has Heartbeat's files: see docs/from-heartbeat.md
pair-other-source = Latido is running with { $source }: stop it first
pair-dhcp-on-cable = { $name }: warning: a network manager waits for DHCP on the direct
    cable{"\u000A    "}fix: { $advice }
pair-step-raise = bring { $name } up whenever Latido starts
pair-step-start = start { $unit }
pair-step-enable = enable { $unit }
pair-needs-address = a new pair needs a floating address: add --address 192.168.0.20/24, with an
    unused address of your LAN
pair-exists = { $file } already exists, and does not contain { $other }. To change a pair, edit that
    file and run `latido apply`
pair-edited = { $file } has changed since Latido loaded it: run `latido apply` there first, or
    `latido reload` if the other node is down
pair-namesake = another machine is still running as { $node }: switch it off
pair-files-differ = the machines have different versions of { $file }: run `latido apply` on the one
    with the right file, or stop Latido on the other one and remove its file
pair-missing = { $path } is missing
pair-keys-differ = the machines have different keys in { $path }: remove the wrong file, or start
    Latido on the machine with the right one
pair-unknown-witness = the existing configuration has no witness of this name, or no UDP
    link to it: see docs/witness.md
pair-witness-namesake = another witness of this name is running: switch it off
pair-other-cluster = /etc/latido has the files of another cluster. Remove them, or see
    docs/witness-by-hand.md to share a witness
pair-complete = Everything is already installed and running. To change the version, use `latido
    upgrade`.
pair-using-file = {"\u000A"}Using { $file } from { $node }{"\u000A"}{ $diff }
pair-then-sync = Then `latido sync setup`, which starts file replication.
pair-then-switchover = Then a switchover to the other node and back, as a test.
pair-nightly-drill = At 04:00, Latido will try a standby that has booted or changed, with two short interruptions.
    --no-drill leaves that out.
pair-address-of-daemon = --address is in use on this machine, where { $name } is running. To replace
    { $name } and keep its addresses, run `latido adopt` instead
pair-address-in-use = --address is in use on this machine: choose an unused one
pair-started = { $node }: started { $unit }
pair-no-link = no link to the other node works
pair-checks-passed = { $node }: `latido check` and `latido doctor` passed
pair-sync-ready = File replication is set up; `latido sync status` shows progress.
pair-testing = Testing a switchover
pair-running = { $one } and { $other } are running
pair-problem = Problem: { $problem }
pair-page = Status page: { $url }
pair-witness-added = The witness { $witness } { $safe ->
        [true] prevents split brain now
       *[other] votes now, but split brain is possible until you have fixed the above
    }
pair-next-service = Next: add a service to /etc/latido/latido.toml and run `latido apply`
pair-next-test = To test the pair when it suits you: `latido switchover`
pair-fix-manager = set { $card } to unmanaged in the network manager
pair-fix-dhcpcd = add `denyinterfaces { $card }` at the top of /etc/dhcpcd.conf, and run `dhcpcd
    --rebind`
pair-fix-ifupdown = write `iface { $card } inet manual` in /etc/network/interfaces
pair-port-skipped = Skipped a port on { $error }
pair-address-on = { $address } on { $card }
pair-no-subnet = no connected interface is in the subnet of the floating address (it has { $own }).
    Choose an unused address in a subnet that both nodes share
pair-found = Found { $what }: { $one } on { $here }, { $other } on { $there }
pair-lan = the LAN
pair-serial = a serial cable
pair-crossover = a crossover cable
pair-second-path = a second path through the LAN
pair-no-frames = no test frames from { $sender } arrive on { $card }. Allow { $port } in the
    firewall of each machine, and check that no other program uses that port
pair-fix-on = {"\u000A    "}fix on { $node }: { $fix }
pair-unicast = warning: broadcasts do not arrive, so the file lists each machine's present address
    for unicast. These addresses must not change.{"\u000A  "}{ $why }
pair-dhcp-lease = { $node }: warning: { $address } is a DHCP lease{"\u000A    "}fix: reserve it in
    the router, or make it static
pair-serial-skipped = { $node }: serial port not tried: { $why }
pair-try-serial = Look for a new cable by sending test frames to { $ports }? [y/N]
pair-no-answer = { $node }: tried { $ports }: nothing arrives there
pair-on-switch = { $node }: tried { $port }: it is connected to the LAN, not to the other node
pair-looped = { $node }: tried { $port }: it receives its own frames. Its TX wire leads to its own RX
pair-one-way = The cable works only from { $sender } ({ $from }) to { $receiver } ({ $to }). Check the wire from
    { $start } on { $receiver } to { $end } on { $sender }, and run this command again
pair-wire-sends = { $place ->
        [header] pin 8 (TXD, GPIO 14)
       *[other] TX
    }
pair-wire-receives = { $place ->
        [header] pin 10 (RXD, GPIO 15)
       *[other] RX
    }
pair-no-serial-port = { $node }: serial ports not tried, because { $other } has no free one: { $ports }
pair-uart-needs = { $node }: for a cable on pins 8 and 10 ({ $port }), in /boot/firmware: { $steps }
pair-check-wires = For a serial cable, connect TX to RX, RX to TX and ground to ground (on a Pi: pins 8, 10 and 6)
pair-port-renamed = { $node }: { $new } replaces { $old }
pair-one-node = Latido runs on only one node: run this command without --witness first
pair-witness-rule = only a pair with the rule `assume-dead` gets a witness this way. For other
    clusters, see docs/witness-by-hand.md
pair-witness-wait = Waiting { $seconds } s, until the third voter votes
pair-witness-heard = { $node }: reloaded, and hears { $witness }
deploy-step-reload = reload Latido
adopt-step-replace = stop and disable { $old }; start and enable Latido with { $source }
adopt-step-keep = keep { $group } running here{ $pinned ->
        [true] , until `latido failback`
       *[other] {""}
    }
adopt-restarts-services = Unlike { $old }, Latido restarts a service that has stopped. A job that stops one, as for a
    backup, must first run `latido maintenance on`.
adopt-order = The standby is replaced first; until the end there is none.
pair-voter-ports = Allow UDP port 694 in the firewalls of all three machines; for a witness 695, if
    the nodes' own link is unicast
pair-stranger = { $name } is not one of the nodes ({ $nodes }). To add it as a further node: `latido
    node add { $host }`. A replacement needs the name of the node that it replaces: run `hostnamectl
    set-hostname NAME` on it, and create /etc/cloud/cloud-init.disabled if it has cloud-init
node-not-running = Latido is not running here: run this command on a running node
node-present = nothing to do: { $name } is a node already
node-replace = { $name } is a node already. To set it up again: `latido pair { $host }`
node-no-lan = without a floating address, the LAN is unknown: add the node to `nodes` in latido.toml,
    and run this command again
node-unknown = { $name } is not a node: the nodes are { $nodes }
node-last-two = a cluster needs two nodes. To replace one: `latido pair HOST`. To end the cluster:
    `latido uninstall`
node-self = a node cannot remove itself: run this command on a node that stays
node-one-at-a-time = latido.toml has other changes to the nodes, the witnesses or the cluster's name:
    take them back, and change one node at a time
node-needs-all = all nodes that stay must be running, and { $node } is not heard: start it first. If it
    is gone for good, replace it with `latido pair HOST`
node-lists-differ = the nodes are running with different lists of nodes or witnesses, so `latido status` may
    mix up their names. Correct { $path } on the node with the wrong list, and restart Latido there
node-in-use = Latido is running or enabled there: run `latido uninstall` on it first
node-step-stop = stop { $unit }
node-step-disable = disable { $unit }
node-no-outage = The groups keep running.
node-outage = All groups are stopped and started again: clients are without service for { $waits ->
        [true] about ten seconds
       *[other] a few seconds
    }.
node-two-voters = Two voters are left, so the rule becomes `{ $rule }`: see docs/rules.md.
node-added = { $name } is a node now. To try it: `latido drill`
node-removed = { $name } is removed. { $reached ->
        [true] It keeps its files and the cluster's key
       *[other] It was not reached: if it returns, run `latido uninstall` on it. It has the cluster's key
    }: `latido key --help` shows how to change that
node-port-closed = { $node }: { $port } is closed, so the heartbeats of { $sender } would not arrive{"\u000A    "}fix: { $fix }
