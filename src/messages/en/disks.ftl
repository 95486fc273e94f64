### File systems and DRBD as resources.

mount-occupied = { $other } is mounted on { $there }, and not { $device }: `umount { $there }`, and see to it
    that nothing mounts it again: /etc/fstab, a systemd unit
mount-no-directory = the directory { $there } cannot be made: { $error }
mount-remains = { $device } is still mounted on { $there }, here or in a container
mount-covered = { $over } is mounted over { $source } on { $there }: `umount { $there }`, and see to it that
    nothing mounts it again
mount-read-only = { $source }, mounted on { $there }, has become read-only: the kernel does that when it finds
    errors on a disk; `dmesg` says which. `fsck = true` has them repaired before the next mount
mount-unreadable = { $source }, mounted on { $there }, cannot be read: { $error }; `dmesg` may say why
mount-silent = { $source }, mounted on { $there }, does not answer: check the server and the network, or the
    disk (`dmesg`). If it is only slow, raise `monitor_timeout`
mount-no-device = there is no { $name } on this machine; `lsblk -f` lists its disks and their names
mount-shared = { $disk } is mounted on { $there } already. Latido alone may mount a disk that moves: `umount
    { $there }`, and take it out of /etc/fstab; for a second place use `options = "bind"`
mount-not-primary = DRBD has not promoted it on this node. Write `{ $entry }` before the mount, in the same
    group
mount-invalid = there is no { $fs ->
        [none] file system
       *[other] { $fs }
    } on it, it is damaged, or one of the options is unknown; `dmesg` says which, and `blkid { $disk }` what
    is on it
mount-unknown-type = this kernel does not know { $fs ->
        [none] its file system
       *[other] { $fs }
    }: /proc/filesystems
mount-device-busy = something else uses it: `lsblk { $disk }` shows LVM, RAID and DRBD
mount-write-protected = it can only be read; if that is enough, `options = "ro"`
mount-needs-repair = it must be repaired: `fsck { $disk }`, or `fsck = true`
mount-kernel-error = { $error }; `dmesg` may say more
mount-refused = { $disk } cannot be mounted: { $why }
mount-no-effect = { $device } cannot be mounted on { $directory }: `mount` ended with exit code 0, but nothing
    is mounted there; remove options that hide a failure or mount in the background, such as `nofail`
mount-program-failed = { $device } cannot be mounted on { $directory }: `mount` ended { $code ->
        [none] by a signal
       *[other] with exit code { $code }
    }: { $text }
mount-no-program = { $device } cannot be mounted: the program `mount`: { $error }
mount-no-fsck = { $disk } cannot be checked: fsck: { $error }; install it, or leave out `fsck = true`
mount-damaged = { $disk } is damaged, and fsck does not repair that without questions: run `fsck { $disk }`
mount-fsck-failed = { $disk } could not be checked: fsck ended with { $code ->
        [none] a signal
       *[other] exit code { $code }
    }; it says why above
mount-holder = { $name } (process { $pid }: { $how ->
        [cwd] works there
        [root] has its root there
        [exe] is run from it
        [fd] has a file open
       *[other] has a file mapped
    })
mount-not-unmounted = { $there } cannot be unmounted: { $error }
mount-more-holders = and { $count } more
mount-busy-unknown = { $there } stays busy, and no process keeps it so: see whether it is exported
    (`exportfs`), or a file of it is a loop device (`losetup -a`) or swap (`swapon`)
mount-holders-spared = Latido does not end itself, nor the first process: nothing of theirs may be there
mount-holders-stay = they do not end, though they were killed: `dmesg` may say why
mount-busy = { $there } stays busy: { $holders }; { $why }
drbd-not-up = DRBD resource { $name } cannot be brought up: { $why }
drbd-taken-down = { $name } was taken down outside Latido
drbd-not-promoted = { $name } cannot be made writable here: { $why }
drbd-peer-primary = { $name } is still writable on its peer ({ $peer })
drbd-two-primaries = { $why }; { $name } allows two primaries: set `allow-two-primaries no`
drbd-refused = { $name } is not made writable here: { $why }. Start the node that has the newest data, and
    DRBD copies it by itself. Only if that node is lost for good, go on with the data of this one: `drbdadm
    primary --force { $name }`
drbd-not-demoted = { $name } cannot be given up: { $why }; { $by ->
        [none] no user of it can be found
       *[other] it is used by { $by }
    }
drbd-unwritable = { $name } cannot be written here: { $why }
drbd-disk-lost = { $name } has lost its disk, and no peer with its data answers
drbd-no-program = there is no { $program } here: install the package drbd-utils
drbd-user-mount = the mount { $directory }
drbd-user-process = { $name } (process { $pid })
drbd-user-device = the device { $name }
drbd-no-quorum = it has no quorum, so that writes hang or fail: `drbdadm status { $name }` shows which peers
    are missing
drbd-suspended = DRBD has suspended its I/O (`suspended:{ $why }`), so that writes hang: restore the
    connection to its peer, or `drbdadm resume-io { $name }`
drbd-fails-io = DRBD fails all its I/O (`force-io-failures`): end what still has the device open
drbd-no-disk-yet = it has no disk yet
drbd-peer-awaited = its peer has not answered yet, and may have newer data
drbd-diskless = its disk is missing here. `drbdadm adjust { $name }` attaches it again, or says why not; a
    disk that is new to DRBD needs `drbdadm create-md { $name }` before
drbd-attaching = its disk is being attached
drbd-syncing = its data is still being brought up to date
drbd-outdated = its data is outdated: another node went on writing without this one
drbd-inconsistent = its data is inconsistent: it was never completely copied to this node
drbd-unconfirmed = it is unknown whether its data is the newest: no peer has answered since it is up
drbd-state-unknown = the state of its data is unknown (DRBD says `{ $other }`)
drbd-flaw-data = its data here { $disk ->
        [Inconsistent] is being copied or incomplete
        [Outdated] is outdated
        [Diskless] is missing: look at the disk
        [Failed] is missing: look at the disk
       *[other] may be old
    } ({ $disk })
drbd-flaw-no-disk = it has no disk here
drbd-flaw-alone = it is not connected: its peer may have newer data
