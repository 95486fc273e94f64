### `latido upgrade`, `latido uninstall` and `latido bug-report`.

upgrade-no-program = no new program runs on { $label } ({ $machine }): add `--program` with the
    release's file latido-VERSION-{ $target }
members-no-unit = Latido was not started by its unit or init script: stop it first
members-unknown = --without { $name }: no other node or witness has this name
members-unreachable = { $why }. To use another destination, add USER@HOST. To skip a machine, add
    `--without NAME`
members-wrong-machine = { $destination } is { $name }, which is not another machine of this cluster
members-skipped = { $name }: skipped, because it is a board or a shared witness
upgrade-up-to-date = nothing to do: { $version } is in use already
upgrade-done = { $version } is on { $names }
upgrade-failback = To return the groups to their preferred nodes when it suits you: `latido
    failback`
upgrade-step-versions = go from { $old } to { $version }
upgrade-step-packaged = use { $program } as the package manager has installed it
upgrade-step-move = move { $group } to { $node }, which interrupts it briefly
upgrade-step-stopped = leave Latido stopped
upgrade-step-in-place = replace the engine in place, which interrupts nothing
upgrade-step-restart = restart { $unit }
upgrade-all-packaged = { $program } belongs to a package: install the new package on each machine,
    then run `latido upgrade` without --program
upgrade-not-installed = { $program } does not exist: use `latido pair` to set up a machine
upgrade-old-package = its package has { $found }: install the package of { $version } there first,
    which restarts nothing
upgrade-mixed-programs = its new program is { $found }, not { $version }: give `--program` the files
    of one release
upgrade-node-too-old = { $node } runs a release before { $oldest }, which cannot run beside this one:
    upgrade all nodes to { $oldest } first, with the program of that release
upgrade-program-too-old = the new program is { $version }, which cannot run beside this one: go back
    to { $oldest } first, and continue with the program of that release
upgrade-problem = { $node }: problem: { $what }
upgrade-check-failed = the new program's `latido check` fails:{"\u000A"}{ $output }
upgrade-stranded = no other node can take { $groups } during the restart
upgrade-edited = the restart would load edits of { $path } that were never applied: run `latido
    apply` first
upgrade-unsteady = Latido does not keep running
upgrade-other-program = the daemon has not started from { $program }
upgrade-no-vote = it does not vote yet
upgrade-not-ready = { $node } could not take { $name }
upgrade-not-copied = the files of { $name } are not being copied
upgrade-begun = Upgrading { $node }
upgrade-left = keeps the new program
upgrade-back-packaged = went back to { $version }, but only until its next boot: install the
    previous package there
upgrade-back = went back to { $version }
upgrade-unreachable = unreachable; it goes back by itself if its upgrade was unfinished. Run the
    command again when it is back
uninstall-failed = { $why }{"\u000A"}No file was removed. Where Latido was stopped, `systemctl
    enable --now latido` (or `latido-witness`) starts it again.
uninstall-failed-alone = { $why }{"\u000A"}{ $node } may already serve without Latido, so do NOT
    start Latido again. To finish, run `latido uninstall` on each machine.
uninstall-done = Latido is removed from { $names }, except for what the plan keeps
uninstall-both-roles = it runs both a node and a witness: stop the one that belongs to another
    cluster first
uninstall-others-stay = The other machines keep Latido, and report this one as missing. --all
    uninstalls it from them too.
uninstall-loses-vote = { $cluster } loses this witness's vote. { $missing ->
        [none] A pair then stops all groups as soon as either node fails.
       *[other] { $missing } is not heard, so a pair stops all groups NOW.
    }
uninstall-service-ends = The clients of { $groups } lose their service.
uninstall-could-keep = `--keep-serving { $node }` prevents that.
uninstall-not-removed = { $why }{"\u000A"}Latido is already stopped and disabled on { $names }. Fix
    the cause, and run the command again to finish.
uninstall-not-moved = { $why }{"\u000A"}Nothing was removed. To uninstall anyway, run `latido stop`
    first.
uninstall-step-stop = stop and disable { $unit }
uninstall-step-address = remove the address { $address } from { $card }
uninstall-step-card = take { $card } down
uninstall-step-remove = remove { $path }
uninstall-step-keep = keep { $what }
uninstall-kept-config = /etc/latido, with the configuration and the keys
uninstall-kept-state = { $path }, with the history and the conflict copies
uninstall-kept-users = the system users latido-*, which own some of these files
uninstall-kept-files = the replicated files of { $group }
uninstall-kept-package = the package: remove it with the package manager, as in `apt remove latido`
uninstall-last-owner = { $group } last ran on { $node }, which has its newest data
uninstall-stopped = { $node }: stopped { $unit }
uninstall-needs-systemd = --keep-serving needs systemd, which would start the addresses and services
uninstall-unknown-node = --keep-serving { $name }: no node of this name is running with a
    latido.toml
uninstall-second-owner = --keep-serving needs all nodes: { $node } would keep Latido, and become a
    second owner
uninstall-still-standalone = { $unit }, from `latido uninstall --keep-serving`, would make this
    machine a second owner at its next boot. Run `systemctl disable --now { $unit }` there, stop its
    services, and try again
uninstall-unsupported = --keep-serving handles only addresses without `virtual_mac` and systemd
    services, not { $resource } of { $group }. Uninstall without it, and start that group by hand
    (docs/uninstall.md)
uninstall-step-unit = write and enable { $path }, which starts these at each boot: { $all }
uninstall-keeps-serving = { $node } keeps serving, after one restart of its
    services:{"\u000A  "}{ $steps }
uninstall-no-address = { $address } is not on an interface with a plain name: see `latido status`
uninstall-interrupted = interrupted: what was stopped or removed stays so. Run the command again to
    finish
bug-report-needs-root = only root can read the secrets that must be hidden: use sudo
bug-report-failed = cannot create { $path }: { $error }; name another file
bug-report-written = wrote { $path }. Read it before you share it: it has names, addresses and the
    output of your scripts
uninstall-volume = only Latido can mount the volume { $name }: run `latido volume remove { $name }`
    first
