### Services' files, and the rest of what `latido apply` does besides latido.toml.

files-changed-on-one = { $node } has changed { $files }, and a takeover would not keep that: run `latido apply` on
    { $node }
files-changed-on-both = both nodes have changed { $files }: run `latido apply { $copy }` on the one with the right
    version, or add the path to `ignore` in [service_files]
files-too-many = the services have more than { $limit } files, so { $path } is not compared: add what is not
    configuration to `ignore` in [service_files]
files-changed-there = { $node } has changed { $path }: run `latido apply` there, or add `{ $copy }` to overwrite it
files-other-release = { $path } is not copied, because { $source } has { $here ->
        [none] no package for it
       *[other] { $here }
    } and { $node } has { $there ->
        [none] no package for it
       *[other] { $there }
    }: install the same release on both, then run `latido apply { $copy }` on { $source }
files-no-owner = { $path } is not copied, because { $node } lacks its owner: run `sudo { $kind ->
        [group] groupadd
       *[passwd] useradd
    } --system { $account }` there, then `latido apply { $copy }`
files-by-hand = { $why }: copy it by hand
files-test-failed = `{ $command }` fails, so the service could not start with these files. Correct them, or add `--force`: { $said }
files-not-loaded = { $node } runs { $groups } with the old files until you reload the service there, or the group moves, as in a drill
files-not-compared = --copy { $path }: that is no file of a service; list it in `add` in [service_files]
files-old-release = { $node }: its Latido cannot compare services' files: `latido upgrade` gives all nodes the same version
files-of-machine = { $node }: these files have always differed, and stay unless you add `--copy PATH`: { $files }{ $more ->
        [0] {""}
       *[other] {""} ({ $more } more)
    }
files-planned = { $node }: { $action ->
        [create] create
        [remove] remove
       *[replace] replace
    } { $path }
files-refused = warning: { $why }
files-taken-back = The other nodes have their old services' files again. Your edits here are kept.
files-not-taken-back = Not all services' files could be restored ({ $error }). The old ones are in { $directory }
files-unchecked = the nodes are checked only once they have these files
apply-event = { $user } applied changes to { $files }
apply-sync-question = Begin to copy the files? [y/N]
apply-sync-later = to begin the replication of files, run `sudo latido sync setup` on every node
apply-sync-failed = all nodes have the new file, but replication is not set up: { $why }. Correct that, and run
    `sudo latido sync setup` on every node
apply-sync-incomplete = the first copy of the files of { $group } is not complete
apply-drill-later = no drill now ({ $why }): run `sudo latido drill` when `latido sync status` shows "up to date"
guard-new-check = { $why }, although the group is serving
