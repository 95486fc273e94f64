### The lease gate.

gate-needs-rights = it takes CAP_BPF and CAP_NET_ADMIN outside of user namespaces (root has them), and
    before Linux 5.11 LimitMEMLOCK=infinity
gate-needs-kernel = it takes Linux 5.8 or newer with CONFIG_BPF_SYSCALL, CONFIG_NET_CLS_BPF and
    CONFIG_NET_SCH_INGRESS
gate-too-many-groups = the lease gate is for { $groups_max } groups, not for { $count }
gate-cannot-make-maps = cannot make the lease gate's maps
gate-cannot-open-netlink = cannot open a netlink socket
gate-cannot-list-loopback = cannot look for addresses on the loopback
gate-cannot-find-previous = cannot look for a previous lease gate
gate-cannot-read-previous = cannot read the previous lease gate
gate-cannot-watch-interfaces = cannot watch the interfaces
gate-cannot-inspect = cannot look at the lease gate's program
gate-cannot-save-ids = cannot record the lease gate's programs
gate-cannot-make-event = cannot make an event
gate-cannot-start-thread = cannot start the lease gate's thread
gate-cannot-load = cannot load the lease gate's program
gate-bad-jump = cannot load the lease gate's program: a jump in it goes nowhere
gate-foreign-clock = the clock of this process is not the kernel's: a program loaded between { $from } and
    { $to } s was loaded at { $at } s; run outside of time namespaces
gate-no-priority = every priority is taken by a filter
gate-not-on = not on { $place }
gate-other-hidden = which cannot be seen from here
gate-other-process = process { $pid }
gate-other-fix = end that process (in its container, if it has one)
gate-other-daemon = another Latido runs on this machine ({ $who }) and has { $address } in its
    configuration, too: its lease gate silences that address here. End one of the two: { $fix }
gate-interfaces-unknown = some interfaces, perhaps: they cannot be listed: { $error }
gate-no-ethernet = { $interface } of { $address }: it has no Ethernet address
