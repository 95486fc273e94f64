### Files that are copied between nodes.

sync-root-missing-on = { $root } does not exist on { $owner }: mount it there, or create it
sync-owner-cannot-read = { $owner } cannot read { $path }: { $error }; check there with `ls -ld` and `dmesg`
sync-rsync-missing = rsync is not installed here: apt install rsync
sync-rsync-missing-on = rsync is not installed on { $owner }; on that node: apt install rsync
sync-no-common-protocol = no common protocol
sync-rsync-incompatible = the rsync versions here and on { $owner } are incompatible: { $why }; update them
sync-owner-stalled = { $owner } has sent nothing for an hour: check its disk
sync-rsync-killed = rsync was killed by signal { $signal }
sync-rsync-code = rsync exit code { $code }
sync-connection-broke = lost the connection to { $owner }: { $why }
sync-disk-full = the disk of { $place } is full ({ $none ->
        [true] no inodes are left
       *[other] { $mib } MiB free
    }): free up space there
sync-quota = the quota of { $place } is exceeded: raise it, or free up space
sync-read-only = { $place } is read-only: the kernel does that when the disk fails; see `dmesg`, then
    mount it again
sync-disk-warning = { $place } is full or read-only, so { $group } prefers another node: free up space
    there, or see `dmesg`
sync-disk-fails = the disk of { $place } is failing: see `dmesg`
sync-unwritable-immutable = cannot write { $path }: { $why }; `lsattr` shows whether it is immutable
sync-unwritable = cannot write { $path }: { $why }
sync-state-disk-full = the disk of { $place } is full, so no conflict copy can be saved: free up space there
sync-record-unsaved = cannot record the age of the files of { $group }, so older files may be served after a
    reboot: { $why }; make it writable
sync-root-empty = { $root } is empty on { $owner }, so the local files are kept: mount its disk on { $owner },
    or see the options with `latido sync resolve`
sync-mass-deletion = { $owner } is missing { $files } of the { $here } files in { $root }, and their deletion
    was not observed: nothing is copied until you decide with `latido sync resolve`
sync-mount-in-the-way = { $dir } is not a directory on { $owner }, but contains a mount point here: run
    `umount { $disk }`
sync-target-unmounted = { $root } is not synchronised because one of its disks is not mounted here: run
    `mount { $disk }`
sync-late-files-restored = { $group }: restored { $files ->
        [one] 1 file
       *[other] { $files } files
    } that only { $node } had, such as { $first }
sync-late-files-failed = { $group }: cannot restore on { $owner } the files that it never received ({ $why }): run
    `latido sync resolve --merge`
sync-saved-own = { $group }: saved conflict copies of { $files ->
        [one] 1 file
       *[other] { $files } files
    } that { $owner } never received, such as { $first }: see `latido sync kept`
sync-saved-lost = { $group }: saved conflict copies of { $files ->
        [one] 1 file
       *[other] { $files } files
    } that { $owner } may have lost, such as { $first }: see `latido sync kept`
sync-undeleted = { $group }: { $files ->
        [one] 1 file
       *[other] { $files } files
    } deleted here reappeared from { $owner }, such as { $first }: see `latido sync resolve`
sync-conflict-unsaved = cannot save { $path } as a conflict copy, so it is not overwritten: { $error }; free
    up space in { $place }
sync-conflicts-limit = { $path } differs from the file on { $owner } and is not overwritten, because the
    conflict copies of { $group } would exceed kept_mib = { $limit }: raise the limit, or see the options with
    `latido sync resolve`
sync-conflicts-unwritable = cannot write conflict copies, so nothing is overwritten: { $error }; free up space
    in { $place }
sync-no-thread = cannot start a thread: { $error }
sync-flush-failed = cannot flush the files to disk: { $error }
sync-newer-files-gone = { $group }: the files that have disappeared here were newer than those that { $node }
    serves. Remount their disk if possible: they then become conflict copies
sync-went-back = { $group }: the copy on { $node } went back in time, as after restoring an image or a
    snapshot. It is replaced with the files of { $good }; what was written to it since becomes conflict copies
sync-went-back-chosen = { $group }: the copy on { $node } went back in time, but was chosen. The files that it
    replaces on { $me } become conflict copies
sync-ssh-missing = ssh is not installed here: apt install openssh-client
sync-ssh-not-started = cannot start ssh: { $error }
sync-unreachable = unreachable
sync-silent = no response for 20 s
sync-connection-ended = connection closed
sync-key-rejected = { $last } (if either node was reinstalled, run `latido sync setup` on both)
sync-unexpected-answer = unexpected response: { $answer }
sync-refused = refused: { $why }
sync-old-term = it is sending with term { $term }, but the current term is { $present }: see `latido status`
    there
sync-settings-differ = `{ $key }` in [[sync]] is [{ $theirs }] there and [{ $ours }] here: make both files
    match, then run `latido reload`
sync-bad-changes = cannot read its list of changes: { $error }
sync-behind = { $text }{ $files ->
        [0] {""}
        [one] : 1 file ({ $mib } MiB) is missing
       *[other] : { $files } files ({ $mib } MiB) are missing
    }; see `latido sync status`
sync-not-receiving = not receiving files from { $owner }: { $why }
sync-older = its files are { $age } older than those of { $owner }
sync-not-compared = its files have not been compared with those of { $owner } for { $age }
sync-no-address = the address of { $node } is unknown because no heartbeats arrive over UDP: add it
    to [[sync]]: `hosts = ["192.0.2.7"]`
sync-port-closed = { $node } is running, but nothing is listening on { $address }, TCP port { $port }: its
    configuration needs the same [[sync]]; then run `latido reload` there
sync-port-closed-stopped = nothing is listening on { $address }, TCP port { $port }: start Latido on { $node }
sync-port-filtered = { $address } does not respond on TCP port { $port }: if { $node } is running, a firewall
    is blocking the port. On that node, run `ufw allow { $port }/tcp`, or `firewall-cmd --permanent
    --add-port={ $port }/tcp && firewall-cmd --reload`, or `nft insert rule inet filter input tcp dport
    { $port } accept`
sync-cannot-connect = cannot connect to { $node }: { $why }
sync-keys-unknown = { $node } and { $me } do not know each other's keys: run `latido sync setup` on both
sync-peer-gone = { $node } has closed the connection: { $why }
sync-program-missing = { $name } is not installed here: run `{ $install } { $package }`
sync-package-missing = { $name } is not installed here: install { $package }
sync-bad-key = { $file } is not a public key: remove { $dir }, and run `latido sync setup` on all nodes
sync-bad-path = { $path }: ssh cannot use this path: keep quotes, `\`, `%` and `$` out of the cluster's name
    and of --state-dir
sync-keygen-failed = ssh-keygen cannot create a key: { $why }
sync-state-unwritable = { $path }: { $error }: files cannot be copied until { $dir } can be written
sync-port-taken = the other nodes cannot fetch files here: cannot open TCP port { $port }: { $error };
    `ss -ltnp sport = :{ $port }` shows what is using it
sync-not-sending = cannot send files: { $why }
sync-hosts-deny = cannot send files: sshd rejects the other nodes because of /etc/hosts.deny; add them to
    /etc/hosts.allow: `sshd: 192.0.2.7`
sync-unlock-root = `usermod -p '*' root` unlocks it, without a password
sync-see-sshd-config = see sshd_config(5)
sync-root-denied = cannot send files: sshd denies root login ({ $why }): { $fix }
sync-sshd-config = sshd rejects its configuration: { $why }
sync-root-shell = root's shell is { $shell }, so sshd cannot run commands: run `usermod -s /bin/sh root`
sync-source-full = the disk of { $disk } is full: free up space there; truncated files are copied as they are
sync-source-part-unmounted = { $path } is not sent, because a disk in it is not mounted: run
    `mount { $disk }`, or remove that directory if no node needs its files
sync-source-unmounted = { $path } is not sent, because its disk is not mounted: run `mount { $disk }`. If you
    have retired that disk, take it out of /etc/fstab and restart Latido
sync-source-not-directory = none of the `paths` is sent, because { $path } is neither a directory nor a regular
    file: specify its target or its parent directory
sync-target-disk-lost = no files are received, because the disk at { $disk } is no longer mounted: mount it, or
    run `rmdir { $disk }` to use the disk underneath
sync-target-lossy = the file system of { $path } ignores case or permissions, as FAT does, so files would be lost
    or exposed: format it as ext4
sync-no-room-for-order = { $group }: there is no room to stage { $mib } MiB, so its files are updated in steps, and
    a takeover meanwhile may serve a mixture of old and new files: free up space on this node
sync-unknown-account = { $path } belongs to { $name } on { $owner }, but to { $other } here, where there is no
    { $name }: run `{ $add } { $name }` here and then `latido sync now`, or add the path to `no_warn`
sync-other-uid = the user { $name } has UID { $theirs } on { $owner } and { $ours } here, so it would not own
    { $path } after a takeover: run `usermod -u { $theirs } { $name }` here, or add the path to `no_warn`
sync-other-gid = the group { $name } has GID { $theirs } on { $owner } and { $ours } here, so it would not own
    { $path } after a takeover: run `groupmod -g { $theirs } { $name }` here, or add the path to `no_warn`
sync-system-accounts = { $path } is not replaced, because that would change the system accounts { $names }: make
    them the same on all nodes, or remove the file from `paths`
sync-database = a takeover can corrupt the { $kind } database { $path }{ $more ->
        [0] {""}
       *[other] {" "}and { $more } more
    }: use a volume (docs/volumes.md), or add "{ $name }" to `exclude` and copy a dump. If it is not in use, add it to
    `no_warn`
sync-mapped-file = it is unknown whether the copies of { $path } are up to date, because a program writes to it
    through a memory map: use a volume (docs/volumes.md), or add "{ $name }" to `exclude` or `no_warn`
sync-source-missing = none of the `paths` is sent, because { $path } does not exist: create it, or mount its
    disk
sync-receiver-is-better = { $node } has newer or more complete files than the owner, and keeps them
sync-release-too-old = { $node } runs a release older than 0.4.0, so no files are copied: upgrade it
sync-may-be-older = its files are copies of those on { $owner }, and may be older
sync-unverified = its files are copies of those on { $owner }, and have not been compared since startup
sync-not-a-receiver = { $me } is not configured to send files of { $group } to { $node }
sync-unwatched = the files of { $group } are not watched: { $error }: see `latido sync status`
sync-starts-on-old-files = { $group } starts here: { $why }
sync-wrong-name = { $node } identifies itself as { $name }
sync-not-owner = { $me } does not own { $group }
sync-make-writable = { $place }: { $error }: make it writable
sync-peer-lags = the files of { $group } on { $node } are more than { $lag } behind, and a takeover would lose
    the pending changes: `latido sync pending` lists them, `latido status` on { $node } shows why
sync-started-uncompared = its files may be older than those on { $node }: they have not been compared yet
sync-started-lagging = its files are those that { $node } had { $lag } s ago
sync-started-lacking = the changes made on { $node } in its last { $lag } s are missing: { $files } files,
    { $kib } KiB. When { $node } is back, new files are restored, and other changes are saved as
    conflict copies (`latido sync kept`)
copies-better-elsewhere = { $name } is not running on any node: { $node } has newer or more complete files
    than { $me }, but is not starting it. See `latido status` on { $node }; meanwhile its files are copied
    here.
copies-unsure-waits = { $name } is not running on any node: { $away } may have newer files. Power on { $away } and
    start Latido there, or repair the connection. If you cannot: `latido sync resolve --group { $name } --keep { $me }`
copies-incomplete-waits = { $name } is not running on any node: { $me } does not have all its files, and
    { $away } { $away ->
        [one] is
       *[other] are
    } unreachable. Power on { $away } and start Latido there. If its files are permanently lost, restore a
    backup here, then: `latido sync resolve --group { $name } --keep { $me }`
copies-conflicts = { $node } has unreviewed conflict copies for { $name }: `latido sync kept --all-nodes`
    lists them, `latido sync resolve` shows the options.
copies-owner-damaged = { $name } is running on { $node }, where most of its files have disappeared: mount
    their disk, or start a node that has them. If they were deleted intentionally: `latido sync resolve --group
    { $name } --keep { $node }`
copies-standby-damaged = files of { $name } have disappeared on { $node }, so it cannot take over: check
    its disk. They are copied again from the owner.
copies-standby-incomplete = { $node } has not received all files of { $name } yet, so it cannot take over:
    `latido sync status` shows the progress.
copies-unsure-serves = { $name } is running on { $me } with files that are not known to be
    current: { $away } may have newer ones. Power on { $away } and start Latido there. If you cannot: `latido
    sync resolve --group { $name } --keep { $me }`
sync-column-group = FILES OF
sync-column-state = STATE
sync-line = { $sends ->
        [true] to
       *[other] from
    } { $node }{ $connected ->
        [true] {""}
       *[other] , not connected
    }: { $missing }
sync-line-left = { $files ->
        [one] 1 file
       *[other] { $files } files
    } to copy{ $size }
sync-line-no-receiver = no receiving node
sync-line-no-sender = no sending node: files are left unchanged
sync-line-conflicts = conflict copies of { $files ->
        [one] 1 file
       *[other] { $files } files
    }: latido sync kept
sync-line-complete = up to date
sync-line-no-change = no pending changes
sync-line-behind = { $lag } behind, { $left }
sync-line-comparing = comparing all files
sync-line-comparing-left = comparing, { $left }
sync-line-uncompared = not compared yet
sync-line-behind-at-least = at least { $lag } behind, { $left }
sync-source-emptied = nothing is sent, because files of { $group } have disappeared
sync-source-altered = some files of { $group } are missing here or older than they were: start a node that
    has them, or accept that with `latido sync resolve`
sync-directories-unwatched = { $unwatched } of { $directories } directories below { $paths } are not watched,
    so their changes are sent late; raise the limit with `sysctl fs.inotify.max_user_watches={ $enough }`
sync-cannot-watch = cannot watch the files, so their changes are not sent: { $error }; if too many files are
    open, raise the limit with `sysctl fs.inotify.max_user_instances=1024`
