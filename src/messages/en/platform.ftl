### Errors of the operating system: users, permissions, scheduling, pins and virtual MACs.

mount-table-unreadable = cannot read /proc/self/mountinfo to see what is mounted; mount /proc
program-world-writable = is not run: everybody can change { $path }, and so run anything as root; chmod o-w
    { $path }
program-group-writable = is not run: the group of { $path } can change it, and so run anything as root;
    chmod g-w { $path }
program-foreign-owner = is not run: { $path } belongs to the user with the id { $uid }, who could run
    anything as root; move the program to a place of root's, or chown -h root { $path }
user-not-entered = cannot change to the user { $name }: { $error }; Latido needs CAP_SETUID and CAP_SETGID
user-unknown = there is no user { $name } on this machine (`getent passwd { $name }`)
user-group-unknown = there is no group { $name } on this machine (`getent group { $name }`)
virtual-mac-foreign = there is an interface { $name } that is not ours: remove it
virtual-mac-not-made = no virtual MAC on { $interface }: { $error }
virtual-mac-gone = { $name } has just gone
sched-refused = no { $what }: { $why }; { $fix }
sched-priority = real-time priority { $priority }
sched-priority-range = choose a priority from 1 to 99
sched-priority-fix = run latido as root or grant CAP_SYS_NICE (in a systemd unit: LimitRTPRIO=99; with
    cgroup v1 the group needs cpu.rt_runtime_us > 0); until then a busy machine delays heartbeats, so keep
    `dead` above 1 s
sched-memory-lock = memory lock
sched-memory-lock-fix = grant CAP_IPC_LOCK or raise the limit, now { $limit } (in a systemd unit:
    LimitMEMLOCK=infinity); until then a machine that swaps delays heartbeats
pin-fix-missing = see `gpioinfo` for what there is
pin-fix-busy = `gpioinfo` shows which program holds it
platform-run-as-root = run as root
pin-fix-other = see `gpioinfo` and the kernel's log
pin-error = pin { $pin }: { $error }; { $fix }
pin-invalid = `{ $text }` is not a pin
pin-no-line = there is no such line
