### File systems and DRBD as resources.

mount-occupied = { $other } is mounted on { $there } instead of { $device }: run `umount { $there }` and make
    sure nothing remounts it (/etc/fstab, a systemd unit)
mount-no-directory = cannot create directory { $there }: { $error }
mount-remains = { $device } is still mounted on { $there }, here or in a container
mount-covered = { $over } is mounted over { $source } on { $there }: run `umount { $there }` and make sure
    nothing remounts it
mount-read-only = { $source }, mounted on { $there }, has become read-only: the kernel does that after disk
    errors; see `dmesg`. A volume, or a mount with `fsck = true`, is repaired at its next start
mount-unreadable = cannot read { $source }, mounted on { $there }: { $error }; see `dmesg`
mount-silent = { $source }, mounted on { $there }, does not respond: check the server and the network, or the
    disk (`dmesg`). If it is only slow, raise `monitor_timeout`
mount-no-device = device { $name } does not exist; `lsblk -f` lists the disks
mount-shared = { $disk } is already mounted on { $there }. Only Latido may mount a group's disk: run
    `umount { $there }` and remove it from /etc/fstab; for a second mount point use `options = "bind"`
mount-not-primary = DRBD has not promoted it on this node. Add `{ $entry }` before the mount, in the same
    group
mount-invalid = no { $fs ->
        [none] file system
       *[other] { $fs }
    } found, damaged file system, or unknown option; see `dmesg` for the cause and `blkid { $disk }` for the
    contents
mount-unknown-type = this kernel does not support { $fs ->
        [none] its file system
       *[other] { $fs }
    }: see /proc/filesystems
mount-device-busy = device is busy: `lsblk { $disk }` shows LVM, RAID and DRBD
mount-write-protected = device is write-protected; to mount it read-only, set `options = "ro"`
mount-needs-repair = it needs repair: run `fsck { $disk }`, or set `fsck = true`
mount-kernel-error = { $error }; see `dmesg`
mount-refused = cannot mount { $disk }: { $why }
mount-no-effect = cannot mount { $device } on { $directory }: `mount` exited with code 0, but nothing is
    mounted there; remove options that hide a failure or mount in the background, such as `nofail`
mount-program-failed = cannot mount { $device } on { $directory }: `mount` { $code ->
        [none] was killed by a signal
       *[other] exited with code { $code }
    }: { $text }
mount-no-program = cannot mount { $device }: cannot run `mount`: { $error }
mount-no-fsck = cannot check { $disk }: fsck: { $error }; install it, or remove `fsck = true`
mount-damaged = { $disk } is damaged, and fsck cannot repair it automatically: run `fsck { $disk }`
mount-fsck-failed = cannot check { $disk }: fsck { $code ->
        [none] was killed by a signal
       *[other] exited with code { $code }
    }; see its output above
mount-holder = { $name } (process { $pid }: { $how ->
        [cwd] working directory
        [root] root directory
        [exe] executable
        [fd] open file
       *[other] mapped file
    })
mount-not-unmounted = cannot unmount { $there }: { $error }
mount-more-holders = and { $count } more
mount-busy-unknown = { $there } is still busy, but no process is using it: check for exports (`exportfs`),
    loop devices (`losetup -a`) and swap files (`swapon`)
mount-holders-spared = Latido never kills itself or process 1: keep their files off this mount
mount-holders-stay = they were killed but have not exited: see `dmesg`
mount-busy = { $there } is still busy: { $holders }; { $why }
drbd-not-up = cannot bring up DRBD resource { $name }: { $why }
drbd-taken-down = { $name } was taken down outside Latido
drbd-not-promoted = cannot promote { $name } here: { $why }
drbd-peer-primary = { $name } is still primary on its peer ({ $peer })
drbd-two-primaries = { $why }; { $name } allows two primaries: set `allow-two-primaries no`
drbd-refused = refusing to promote { $name } here: { $why }. Start the node that has the newest data, and DRBD
    copies it automatically. Only if that node is permanently lost, continue with the local data:
    `latido drbd serve { $name }`
drbd-not-demoted = cannot demote { $name }: { $why }; { $by ->
        [none] cannot find what is using it
       *[other] it is used by { $by }
    }
drbd-unwritable = cannot write { $name } here: { $why }
drbd-disk-lost = { $name } has lost its disk, and no peer with its data is reachable
drbd-no-program = { $program } not found: install the package drbd-utils
drbd-user-mount = the mount { $directory }
drbd-user-process = { $name } (process { $pid })
drbd-user-device = the device { $name }
drbd-no-quorum = it has no quorum, so writes hang or fail: `drbdadm status { $name }` shows which peers are
    missing
drbd-suspended = DRBD has suspended its I/O (`suspended:{ $why }`), so writes hang: restore the connection to
    its peer. Run `drbdadm resume-io { $name }` only if you have suspended it yourself
drbd-fails-io = DRBD is failing all I/O (`force-io-failures`): stop whatever still has the device open
drbd-no-disk-yet = it has no disk yet
drbd-peer-awaited = its peer has not responded yet, and may have newer data
drbd-diskless = the local disk is missing. Run `drbdadm adjust { $name }` to reattach it or see the error; a
    new disk needs `drbdadm create-md { $name }` first
drbd-attaching = its disk is being attached
drbd-syncing = its data is still synchronising
drbd-outdated = its data is outdated: another node kept writing without this one
drbd-inconsistent = its data is inconsistent: it was never completely copied to this node
drbd-unconfirmed = its data may be outdated: no peer has responded since it came up
drbd-state-unknown = unknown disk state (DRBD reports `{ $other }`)
drbd-flaw-data = its local data { $disk ->
        [Inconsistent] is being copied or incomplete
        [Outdated] is outdated
        [Diskless] is missing: check the disk
        [Failed] is missing: check the disk
       *[other] may be outdated
    } ({ $disk })
drbd-flaw-no-disk = it has no disk here
drbd-flaw-alone = it is not connected: its peer may have newer data
drbd-no-handler = has no fence-peer handler
drbd-other-handler = has the fence-peer handler `{ $handler }`, which does not call Latido
drbd-no-policy = has no `fencing` policy, so DRBD never calls its fence-peer handler
drbd-weak-policy = has `fencing resource-only`, so an isolated owner keeps writing
drbd-weak-protocol = has `protocol { $protocol }`, so writes complete before the peer has stored them
drbd-needs-quorum = has more than two hosts, and needs `quorum majority`
drbd-unsafe = DRBD resource { $name } { $why }: a takeover can lose writes. `latido check` shows the settings
    that prevent this
drbd-file-system = DRBD resource { $name } has { $fs }: if this node is cut off, its last pending write can
    report success and still be lost. Use ext4, XFS or F2FS
drbd-voter-too-old = { $voter } runs a release that does not record which copy of a disk is stale, so a
    takeover can serve old data: upgrade it
drbd-not-detached = its disk has not been detached yet: see `dmesg`
drbd-copy-waits = this node cannot take over { $name }: { $why ->
        [outdated] { $peer } has written without this node
        [cut-off] this node was cut off or restarted, so { $peer } may have written without this node
        [maybe-image] it was switched off by hand or has another disk, so its copy may be from an old image
        [gave-way] its copy gave way in a split brain, and { $peer } has newer data
        [went-back] its copy is from an old image or snapshot, and { $peer } has newer data
       *[unknown] { $peer } may have written without this node
    }. Start { $peer }, or repair the connection. Only if it is permanently lost:
    `latido { $command } serve { $name }`
health-frozen = its disk takes no writes, because the other copy is lost and its node may still take over. Repair the
    connection between the nodes, or switch the other node off
health-no-proof = the missing node may have newer data
outage-no-proof = the missing node may have had newer data
outage-frozen = its disk took no writes
last-writer-unsaved = cannot write { $path }: { $error }. Until it can, a node may wait for its peer without need. Check
    that disk and its free space
drbd-copy-unsaved = after a reboot, this node would not know whether its copy of { $name } is current: cannot
    write { $why }. Check that disk and its free space
