### Errors of the operating system: users, permissions, scheduling, pins and virtual MACs.

mount-table-unreadable = cannot read /proc/self/mountinfo to see what is mounted; mount /proc
program-world-writable = was not run: { $path } is world-writable, so any user could run code as root; chmod
    o-w { $path }
program-group-writable = was not run: { $path } is group-writable, so its group could run code as root; chmod
    g-w { $path }
program-foreign-owner = was not run: { $path } is owned by uid { $uid }, who could run code as root; move the
    program to a root-owned directory, or chown -h root { $path }
user-not-entered = cannot change to the user { $name }: { $error }; Latido needs CAP_SETUID and CAP_SETGID
user-unknown = user { $name } does not exist on this machine (`getent passwd { $name }`)
user-group-unknown = group { $name } does not exist on this machine (`getent group { $name }`)
virtual-mac-foreign = interface { $name } already exists and does not belong to Latido: remove it
virtual-mac-not-made = cannot create a virtual MAC on { $interface }: { $error }
virtual-mac-gone = { $name } has disappeared
sched-refused = cannot get { $what }: { $why }; { $fix }
sched-priority = real-time priority { $priority }
sched-priority-range = choose a priority from 1 to 99
sched-priority-fix = run latido as root or grant CAP_SYS_NICE (in a systemd unit: LimitRTPRIO=99; with
    cgroup v1 the group needs cpu.rt_runtime_us > 0); until then a busy machine delays heartbeats, so keep
    `dead` above 1 s. Where it cannot be granted, as in an unprivileged container, set `realtime = false`
sched-memory-lock = memory lock
sched-memory-lock-fix = grant CAP_IPC_LOCK or raise the limit, now { $limit } (in a systemd unit:
    LimitMEMLOCK=infinity); until then a machine that swaps delays heartbeats
pin-fix-missing = run `gpioinfo` to list the pins
pin-fix-busy = `gpioinfo` shows which program holds it
platform-run-as-root = run as root
pin-fix-other = see `gpioinfo` and the kernel's log
pin-error = pin { $pin }: { $error }; { $fix }
pin-invalid = invalid pin `{ $text }`
pin-no-line = no such GPIO line
