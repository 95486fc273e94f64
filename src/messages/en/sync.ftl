### Files that are copied between nodes.

sync-root-missing-on = { $root } is not there on { $owner }: mount it there, or create it
sync-owner-cannot-read = { $owner } cannot read { $path }: { $error }; look there, with `ls -ld` and
    `dmesg`
sync-rsync-missing = rsync is missing here: apt install rsync
sync-rsync-missing-on = rsync is missing on { $owner }: there, apt install rsync
sync-no-common-protocol = no common protocol
sync-rsync-incompatible = the rsync of { $owner } and the one here are incompatible: { $why }; update them
sync-owner-stalled = { $owner } has sent nothing for an hour: look at its disk
sync-rsync-killed = rsync was ended by signal { $signal }
sync-rsync-code = rsync code { $code }
sync-connection-broke = the connection to { $owner } broke: { $why }
sync-disk-full = the disk of { $place } is full ({ $none ->
        [true] no inodes are left
       *[other] { $mib } MiB free
    }): make room there
sync-quota = the quota of { $place } is used up: raise it, or make room
sync-read-only = { $place } is read-only: the kernel does that when the disk fails; see `dmesg`, then
    mount it again
sync-disk-fails = the disk of { $place } fails: see `dmesg`
sync-unwritable-immutable = { $path } cannot be written: { $why }; `lsattr` shows whether it is immutable
sync-unwritable = { $path } cannot be written: { $why }
sync-state-disk-full = the disk of { $place } is full, so no conflict copy can be saved: make room there
sync-record-unsaved = the age of the files of { $group } cannot be recorded, so that after a reboot older
    ones may be served: { $why }; make it writable
sync-root-empty = { $root } is empty on { $owner }, and the files here stay: mount its disk on { $owner },
    or see the choices with `latido sync resolve`
sync-mass-deletion = { $owner } lacks { $files } of the { $here } files in { $root }, and their deletion
    was not observed: nothing is copied until you decide with `latido sync resolve`
sync-mount-in-the-way = { $dir } is not a directory on { $owner }, and here a disk is mounted in it:
    `umount { $disk }`
sync-target-unmounted = { $root } gets no files, because a disk of it is not mounted here: `mount
    { $disk }`
sync-saved-own = { $group }: { $files ->
        [one] 1 file
       *[other] { $files } files
    } that { $owner } has never received saved as conflict copies, such as { $first }: see `latido sync
    kept`
sync-saved-lost = { $group }: { $files ->
        [one] 1 file
       *[other] { $files } files
    } that { $owner } may have lost saved as conflict copies, such as { $first }: see `latido sync kept`
sync-undeleted = { $group }: { $files ->
        [one] 1 file
       *[other] { $files } files
    } deleted here came back from { $owner }, such as { $first }: see `latido sync resolve`
sync-conflict-unsaved = { $path } cannot be saved as a conflict copy, so it is not overwritten:
    { $error }; make room in { $place }
sync-conflicts-limit = { $path } differs from the file on { $owner } and is not overwritten, because the
    conflict copies of { $group } would exceed kept_mib = { $limit }: raise that, or see the choices with
    `latido sync resolve`
sync-conflicts-unwritable = conflict copies cannot be written, so nothing is overwritten: { $error }; make
    room in { $place }
sync-no-thread = a thread cannot be started: { $error }
sync-flush-failed = the files cannot be written to the disk: { $error }
sync-newer-files-gone = { $group }: the files that have disappeared here were newer than those that
    { $node } serves. If their disk can be mounted again, do it: they become conflict copies
sync-ssh-missing = ssh is missing here: apt install openssh-client
sync-ssh-not-started = ssh cannot be started: { $error }
sync-unreachable = there is no way to reach it
sync-silent = it has been silent for 20 s
sync-connection-ended = the connection has ended
sync-key-rejected = { $last } (if one of the two was reinstalled, run `latido sync setup` on both)
sync-unexpected-answer = it answers something else: { $answer }
sync-refused = it refuses: { $why }
sync-old-term = it sends by term { $term }, and the present one is { $present }: see `latido status` there
sync-settings-differ = its `{ $key }` of [[sync]] are [{ $theirs }], here they are [{ $ours }]: write the
    same into both files, then `latido reload`
sync-bad-changes = its list of changes cannot be read: { $error }
sync-behind = { $text }{ $files ->
        [0] {""}
        [one] : 1 file ({ $mib } MiB) is missing
       *[other] : { $files } files ({ $mib } MiB) are missing
    }; see `latido sync status`
sync-not-receiving = no files come from { $owner }: { $why }
sync-older = its files are { $age } older than those of { $owner }
sync-not-compared = for { $age } its files have not been compared with those of { $owner }
sync-no-address = no address of { $node } is known, as no heartbeats come by UDP: add its address
    to [[sync]]: `hosts = ["192.0.2.7"]`
sync-port-closed = { $node } runs, but nobody listens at { $address }, TCP port { $port }: its
    configuration needs the same [[sync]]; then `latido reload` there
sync-port-closed-stopped = nobody listens at { $address }, TCP port { $port }: start Latido on { $node }
sync-port-filtered = { $address } does not answer at TCP port { $port }: if { $node } runs, a firewall
    drops it. There: `ufw allow { $port }/tcp`, or `firewall-cmd --permanent --add-port={ $port }/tcp &&
    firewall-cmd --reload`, or `nft insert rule inet filter input tcp dport { $port } accept`
sync-cannot-connect = cannot connect to { $node }: { $why }
sync-keys-unknown = { $node } and { $me } do not know each other's keys: run `latido sync setup` on both
sync-peer-gone = { $node } has closed the connection: { $why }
sync-program-missing = { $name } is missing here: `{ $install } { $package }`
sync-package-missing = { $name } is missing here: install { $package }
sync-bad-key = { $file } is not a public key: remove { $dir }, and run `latido sync setup` on all nodes
sync-bad-path = { $path }: ssh cannot read such a path: keep quotes, `\`, `%` and `$` out of the cluster's
    name and of --state-dir
sync-keygen-failed = ssh-keygen cannot create a key: { $why }
sync-state-unwritable = { $path }: { $error }: files cannot be copied until { $dir } can be written
sync-port-taken = the other nodes cannot fetch files here: TCP port { $port } cannot be opened:
    { $error }; `ss -ltnp sport = :{ $port }` shows who has it
sync-not-sending = no files are sent from here: { $why }
sync-hosts-deny = no files are sent from here: sshd turns the other nodes away, as /etc/hosts.deny says:
    name them in /etc/hosts.allow: `sshd: 192.0.2.7`
sync-unlock-root = `usermod -p '*' root` unlocks it, without a password
sync-see-sshd-config = see sshd_config(5)
sync-root-denied = no files are sent from here: sshd does not let root in, as { $why }: { $fix }
sync-sshd-config = sshd refuses its configuration: { $why }
sync-root-shell = root's shell is { $shell }, by which sshd can start nothing: `usermod -s /bin/sh root`
sync-source-full = the disk of { $disk } is full: make room there; files that were cut short by it are
    copied as they are
sync-source-part-unmounted = { $path } is not sent, because a disk in it is not mounted: `mount
    { $disk }`, or remove that directory if no node needs its files
sync-source-unmounted = { $path } is not sent, because its disk is not mounted: `mount { $disk }`
sync-source-not-directory = none of the `paths` is sent, because { $path } is no directory: name the one
    that contains it
sync-source-missing = none of the `paths` is sent, because { $path } is not there: create it, or mount its
    disk
sync-receiver-is-better = { $node } has better files than the owner, and keeps them
sync-may-be-older = its files are copies of those on { $owner }, and may be older
sync-unverified = its files are copies of those on { $owner }, and were not compared since the start
sync-not-a-receiver = by the configuration of { $me }, { $node } gets no files of { $group }
sync-unwatched = the files of { $group } are not watched: { $error }: see `latido sync status`
sync-starts-on-old-files = { $group } starts here: { $why }
sync-wrong-name = { $node } calls itself { $name }
sync-not-owner = { $me } does not own { $group }
sync-make-writable = { $place }: { $error }: make it writable
sync-peer-lags = the files of { $group } on { $node } are more than { $lag } behind, and a takeover would
    lose what it lacks: `latido sync pending` lists it, `latido status` on { $node } says why
sync-started-uncompared = its files may be older than those on { $node }: they were not compared with them
    yet
sync-started-lagging = its files are those that { $node } had { $lag } s ago
sync-started-lacking = what { $node } wrote in its last { $lag } s is missing: { $files } files, { $kib }
    KiB. It is saved as conflict copies when { $node } is back (`latido sync kept`)
copies-better-elsewhere = { $name } runs nowhere: { $node } has better files than { $me }, and does not
    start it. See `latido status` on { $node }; meanwhile its files are copied here.
copies-unsure-waits = { $name } runs nowhere: { $away } may have newer files, and `when_unsure` says to
    wait. Switch on { $away } and start Latido there. If that cannot be done: latido sync resolve --group
    { $name } --keep { $me }
copies-incomplete-waits = { $name } runs nowhere: { $me } does not have all its files, and { $away }
    { $away ->
        [one] is
       *[other] are
    } not heard. Switch on { $away } and start Latido there. If its files are lost for good, restore a
    backup here, then: latido sync resolve --group { $name } --keep { $me }
copies-conflicts = { $node } has conflict copies of files of { $name } that nobody has reviewed: `latido
    sync kept --all-nodes` lists them, `latido sync resolve` shows the choices.
copies-owner-damaged = { $name } runs on { $node }, where most of its files have disappeared: mount their
    disk, or start a node that has them. If they are meant to be gone: latido sync resolve --group
    { $name } --keep { $node }
copies-standby-damaged = most files of { $name } have disappeared on { $node }, so it cannot take over:
    look at its disk. They are copied again from the owner.
copies-standby-incomplete = { $node } has not received all files of { $name } yet, so it cannot take over:
    `latido sync status` shows how far they are.
copies-unsure-serves = { $name } runs on { $me } with files that were not compared since Latido started:
    { $away } may have newer ones. Switch on { $away } and start Latido there. If that cannot be done:
    latido sync resolve --group { $name } --keep { $me }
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
sync-line-no-receiver = no other node gets them
sync-line-no-sender = nobody sends: the files stay as they are
sync-line-conflicts = conflict copies of { $files ->
        [one] 1 file
       *[other] { $files } files
    }: latido sync kept
sync-line-complete = all there
sync-line-no-change = no change is waiting
sync-line-behind = { $lag } behind, { $left }
sync-line-comparing = everything is being compared
sync-line-comparing-left = being compared, { $left }
sync-line-uncompared = nothing was compared yet
sync-line-behind-at-least = at least { $lag } behind, { $left }
sync-source-emptied = nothing is sent, because most files of { $group } are missing
sync-source-altered = some files of { $group } are missing here or older than they were: start a node that
    has them, or accept that with `latido sync resolve`
sync-directories-unwatched = { $unwatched } of { $directories } directories below { $paths } are not
    watched, so that their changes are sent late; allow more with `sysctl
    fs.inotify.max_user_watches={ $enough }`
sync-cannot-watch = the files cannot be watched, so that their changes are not sent: { $error }; if too
    many files are open, allow more with `sysctl fs.inotify.max_user_instances=1024`
