### What would make a takeover fail on this node.

problem-not-ready = { $node } cannot take over { $group }: { $why }. Fix that before { $node } is needed.
standby-obstacle = a takeover would fail here: { $why }
standby-ready = this node is ready for a takeover again
notify-not-ready = { $node } { $over ->
        [true] can take over { $group } again
       *[other] cannot take over { $group }
    }
standby-program = the program { $program } { $why }
standby-check-program = the check { $program } { $why }
standby-no-interpreter = { $program } needs the interpreter { $interpreter }, which is not installed
standby-no-directory = the directory { $directory } of { $program } is missing
standby-no-file = { $program } needs { $path }, which is missing
standby-closed-directory = cannot be started: its user cannot enter { $directory }; move it to /usr/local/bin
standby-no-command = the command `{ $command }` is not installed
standby-only-script = systemd has no unit { $unit }, but there is an init script: replace `service` with
    `script = "{ $script }"`
standby-no-unit = systemd has no unit { $unit }
standby-unit-masked = the unit { $unit } is masked: install its package, or run `systemctl unmask { $unit }`
standby-unit-broken = systemd cannot load the unit { $unit }: see `systemctl status { $unit }`
standby-unit-program = the program { $program } of the unit { $unit } { $why }
standby-agent-incomplete = the agent reports a missing dependency: { $why }
standby-device-path = { $name } does not exist: set `device = "{ $path }"`
standby-no-helper = mount.{ $fs } is not installed (Debian package { $package })
standby-no-credentials = the credentials file { $path } is missing
standby-no-module = the running kernel has no module for { $name }: install it, or reboot after a kernel upgrade
standby-drbd-undefined = DRBD cannot read the resource { $name }: { $why }
