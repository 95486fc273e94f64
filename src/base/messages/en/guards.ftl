### The guards of a configuration change, and storage that forgets.

guard-unchanged = nothing was changed: { $what }
guard-reload-fix = { $fix }{ $may_force ->
        [true] ; or use `latido reload --force`
       *[other] {""}
    }
guard-would-refuse = `latido reload` and `latido apply` would refuse this file: { $what }
guard-trial-failed = the process that tests the new file has failed
guard-trial-failed-fix = check `ulimit -u` and free memory, and reload again
guard-outage-fix = correct it and try `latido check --now`
guard-volume = volume { $name }: { $why }
guard-volume-dropped = the volume { $name } holds data, but this file does not give it to this node:
    put its entry back, or run `latido volume remove { $name }`
guard-volume-fix = see docs/volumes.md
guard-other-members = it is running with another cluster name, other nodes or other witnesses
guard-other-members-fix = `latido node add` and `latido node remove` change one node at a time, and
    `latido pair --witness HOST` adds a first witness. For other changes, stop Latido on all nodes first
guard-other-voters = the list of voters differs
guard-other-voters-fix = { $in_steps ->
        [true] the list may change by one voter at a time: add one first, then remove another; for
            each, stop Latido on all nodes, change the list everywhere, and start it again
       *[other] fix this file if it is wrong; otherwise stop Latido on all nodes, change the list
            everywhere, and start it again
    }
guard-other-name = no other node knows the cluster by its new name
guard-other-name-fix = stop Latido on all nodes, change the name everywhere, and start it again
guard-sync-renamed = renaming { $group } or removing its [[sync]] needs all nodes: an absent node
    could serve outdated files when it returns
guard-sync-renamed-fix = wait until Latido runs on { $nodes }, or add --force to `apply` or `reload`
guard-sync-path = { $path } does not exist, so no file of { $group } is copied
guard-sync-path-fix = create it on the owner, or correct `paths` in [[sync]]
storage-file = { $purpose ->
        [configuration] the configuration{" "}
        [keys] the keys{" "}
        [users] the user file{" "}
        [state] the state directory{" "}
        [volume] the volume files{" "}
        [sync] the replicated path{" "}
        [program] the program{" "}
       *[other] {""}
    }{ $path }{ $changed ->
        [true] {" "}(already changed)
       *[other] {""}
    }
storage-forgets = { $mount } is { $fs ->
        [overlay] an overlay that keeps its changes in memory
       *[other] in memory ({ $fs })
    }, so a boot would undo all changes to { $files }
storage-forgets-fix = { $fs ->
        [overlay] mount a writable partition there, or make changes while the overlay is off
       *[other] mount a writable partition there, or use a path on a disk
    }; see docs/raspberry-pi.md
status-forgets = Storage of { $node }: { $what }. Fix: { $fix }.
