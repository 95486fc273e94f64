volume-labelled = volume { $name }: { $text }
volume-in-sync = in sync
volume-syncing = syncing, { $left } left
volume-one-copy = one copy
volume-split-brain = split brain
volume-down = down
volume-unknown = state unknown
volume-space = { $free } of { $size } free
volume-not-attached = the volume is not attached here: see `latido volume status`
volume-not-created = it does not exist on this node: run `latido volume create` on the node that has the data
volume-unfinished = `latido volume { $command }` has not finished: run it again
volume-attach-failed = cannot attach it: { $why }
volume-storage-missing = { $path } is missing: connect or mount its disk. For a new disk, run
    `latido volume create` on the other node
volume-no-direct-io = { $path } does not support direct I/O: set `store` to a directory on ext4 or XFS
volume-cloned = this copy is a clone of the one on { $node }: run `latido volume create` on { $node }
volume-record-damaged = cannot read { $path }: { $error }. Move it away, and run `latido volume create` on the
    other node
volume-no-program = { $program } is missing: install the package { $package }
volume-no-module = the kernel { $kernel } has no module { $module }. After a kernel update, reboot. On Ubuntu,
    install the package linux-modules-extra-{ $kernel }; on RHEL, ELRepo's kmod-drbd9x
volume-disconnected = it is not replicated, because { $peer } does not answer at { $address }. If that node is
    running, check the cable, and that the firewalls allow this port for TCP and UDP, and the protocol ESP; if its
    address has changed, run `latido volume create`
volume-cannot-encrypt = this kernel cannot encrypt its replication ({ $why }). It needs the modules xfrm_user,
    esp4 or esp6, chacha20poly1305 and seqiv. To accept cleartext, set `encrypt = false` in the volume
volume-needs-esp = Its encryption also needs UDP port { $port } and the protocol ESP (50) between the nodes:
    `latido doctor` names the rules
volume-no-key-port = cannot agree on encryption keys at UDP { $address }: { $error }. End the program that has this port
volume-cleartext-peer = its replication is not encrypted, because { $peer } runs version 0.4.0: run `latido upgrade`
volume-cleartext-probe = its replication is not encrypted yet, because no test packet passes to and from { $peer }.
    Latido must run there, and both firewalls must allow UDP port { $port } and the protocol ESP (50):
    `latido doctor` names the rules. To accept cleartext, set `encrypt = false` in the volume
volume-peer-stalls = replication is paused, because { $peer } is too slow to confirm writes. Check its disk with
    `dmesg`, and the network's MTU. Latido tries again within ten minutes
volume-file-replaced = { $path } or its metadata was copied or moved to another disk while in use, and lacks the
    later writes. If the other node has the data, reboot this one, delete that file and run `latido volume create`
    there. To use the old data anyway, delete { $marker } after the reboot
volume-file-deleted = { $path } was deleted or moved, so this copy ends with the next reboot. Move it back. Or, while
    the volume is in sync, reboot this node and run `latido volume create` on the other one
volume-address-lost = it is not replicated, because this node no longer has the address { $address }. Check the
    cable, or run `latido volume create` to use another address
volume-not-followed = it cannot move to the nodes' new addresses: { $why }. Run `latido volume create`
volume-no-node-id = drbdadm does not say which number this node has
volume-disk-failed = its disk on { $node } has failed, so it has one copy: see `dmesg` there. After the repair,
    run `latido volume create`
volume-diverged = split brain: both nodes have written to it. Choose one, usually the node that serves it now, with
    `latido volume resolve { $name } --keep NODE`, which saves the other copy
volume-nearly-full = it has reached { $percent } % of its capacity, and may be full: delete files, or run
    `latido volume grow { $name } SIZE`
volume-size-differs = it has { $size }, but the configuration says { $wanted }: run
    `latido volume grow { $name } { $larger }`
volume-settings-differ = it was created with other directories or storage. Change the configuration back, or run
    `latido volume remove { $name }` and create it again
volume-unlike = { $why }. Make the nodes alike and run `latido volume create` to compare them again, or set
    `compare = false`
volume-unlike-architecture = PostgreSQL's files are not portable between { $first } and { $second }
volume-unlike-libc = PostgreSQL's indexes depend on the sort order of the C library, which is { $first } but
    { $second }
volume-unlike-locale = PostgreSQL uses the locale { $locale }, which { $node } lacks (`dpkg-reconfigure locales`)
volume-unlike-id = its files belong to the { $group ->
        [true] group
       *[false] user
    } { $name } with ID { $id }, which { $other ->
        [none] does not exist
       *[other] has ID { $other }
    } on { $node }
volume-value-on = { $value } on { $node }
volume-keeper-ended = nothing attaches or flushes it, because its process has ended: { $why }. See the log
volume-notify = Volume { $name } on { $node } { $over ->
        [true] is fine again
       *[false] needs attention
    }
volume-none = this node has no volume: see `latido volume --help`
volume-interrupted = interrupted. Run the command again to continue: until then, the group may stay stopped
volume-no-current-copy = no current copy
volume-no-source = neither copy is known to be current. Run `latido volume serve { $name }` on a node whose copy is
    complete (`latido drbd status`), or see "Rescue" in docs/volumes.md
volume-interface-differs = its `interface` has changed: run `latido volume create`
volume-refused = refusing to promote { $name } here: { $why }. `latido status` names the remedy among this node's
    problems
volume-held = it is not replicated until its copy has been compared with that of { $peer }, which needs Latido to
    run there
volume-went-back = the copy on { $node } had gone back in time, as from an image or a snapshot. It is being
    compared and filled again, and does not count until then
volume-went-back-diverged = split brain: one copy has gone back in time, as from an image or a snapshot, and cannot
    simply be replaced. Choose one with `latido volume resolve { $name } --keep NODE`, which saves the other copy
volume-not-compared = a copy that has gone back in time would not be noticed or replaced: { $why }. Check that
    e2fsprogs is installed, and see `dmesg`
