### The lease gate.

gate-needs-rights = requires CAP_BPF and CAP_NET_ADMIN outside of user namespaces (root has them), and before
    Linux 5.11 LimitMEMLOCK=infinity
gate-needs-kernel = requires Linux 5.8 or newer with CONFIG_BPF_SYSCALL, CONFIG_NET_CLS_BPF and
    CONFIG_NET_SCH_INGRESS
gate-too-many-groups = the lease gate supports at most { $groups_max } groups, not { $count }
gate-cannot-make-maps = cannot create the lease gate's maps
gate-cannot-open-netlink = cannot open a netlink socket
gate-cannot-list-loopback = cannot list loopback addresses
gate-cannot-find-previous = cannot look for a previous lease gate
gate-cannot-read-previous = cannot read the previous lease gate
gate-cannot-watch-interfaces = cannot watch the interfaces
gate-cannot-inspect = cannot inspect the lease gate's program
gate-cannot-save-ids = cannot record the lease gate's programs
gate-cannot-make-event = cannot create an event
gate-cannot-start-thread = cannot start the lease gate's thread
gate-cannot-load = cannot load the lease gate's program
gate-bad-jump = cannot load the lease gate's program: invalid jump target
gate-foreign-clock = the clock of this process differs from the kernel's: a program loaded between { $from }
    and { $to } s has load time { $at } s; run outside of time namespaces
gate-no-priority = all filter priorities are in use
gate-not-on = not attached to { $place }
gate-other-hidden = process not visible from here
gate-other-process = process { $pid }
gate-other-fix = stop that process (in its container, if it has one)
gate-other-daemon = another Latido daemon on this machine ({ $who }) is also configured with { $address }: its
    lease gate blocks that address here. Stop one of them: { $fix }
gate-interfaces-unknown = possibly some interfaces (cannot list them: { $error })
gate-no-ethernet = { $interface } of { $address }: it has no MAC address
