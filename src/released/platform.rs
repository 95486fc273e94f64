//! The released items of `latido-platform`.

pub mod bpf {
    pub use latido_platform::bpf::{LoadError, Map, SharedWords, attached, detach_by_id};

    pub use latido_platform::bpf::BpfDirection as Direction;

    renamed! {
        Program = latido_platform::bpf::BpfProgram;
    }
}

pub mod calendar {
    pub use latido_platform::calendar::{Calendar, first_of, is_set, midnight, month_of};
}

pub mod changes {
    pub use latido_platform::changes::{Coverage, Means, disks_below, missing_mount, mount_of};

    pub use latido_platform::changes::FsChangeKind as What;

    renamed! {
        Change = latido_platform::changes::FsChange;
        Changes = latido_platform::changes::FsWatcher;
        Seen = latido_platform::changes::FsChanges;
    }
}

pub mod clock {
    pub use latido_platform::clock::{BOOT_ID, boot, now};
}

pub mod closer {
    pub use latido_platform::closer::{Closer, connect, prepare};
}

#[deprecated = "use `closer`"]
pub mod estate {

    pub use latido_platform::closer::{connect as find_heir, prepare as settle};

    renamed! {
        Settled = latido_platform::closer::Closer;
    }
}

pub mod family {
    pub use latido_platform::process_tree::{Family, MARK};

    renamed! {
        Head = latido_platform::process_tree::WatchedProcess;
    }
}

pub mod filter {
    pub use latido_platform::filter::{Cast, EthernetForm, FRAME_MIN, HeaderFilter, TAGS_MAX};
}

pub mod firmware {
    pub use latido_platform::firmware::throttled;
}

pub mod gate {
    pub use latido_platform::gate::{
        Cover, Gate, Others, Tag, Unavailable, Ungated, look_after_others, places, strangers,
        sweep, sweep_directory, try_out,
    };

    /// The maximum number of addresses per group in the first version of the lease gate.
    #[deprecated = "the gate is as large as the configuration needs"]
    pub const ADDRESSES_MAX: usize = 8;
}

pub mod gpio {
    pub use latido_platform::gpio::{Pin, Rest, input, output};

    pub use latido_platform::gpio::{GpioInput as Input, GpioOutput as Output};
}

pub mod health {
    pub use latido_platform::health::Unfit;

    renamed! {
        Feeling = latido_platform::health::HealthSample;
        Senses = latido_platform::health::HealthSensors;
    }
}

pub mod icmp {

    renamed! {
        Echo = latido_platform::icmp::IcmpSocket;
    }
}

pub mod local {
    pub use latido_platform::local_addresses::{addresses, listed};
}

pub mod mailbox {
    pub use latido_platform::mailbox::{Mailbox, Sender, mailbox};
}

pub mod modem {
    pub use latido_platform::modem::{FileLines, Lines, ModemLines, kernel_rs485, read, set};

    pub use latido_platform::modem::OwnLines as Own;
}

pub mod namespace {
    pub use latido_platform::namespace::{
        in_mounts_of, new_machine, new_network, new_pids_for_children, new_user,
    };
}

pub mod neighbour {
    pub use latido_platform::neighbour::{
        ADVERTISEMENT, ARP_SENDER_AT, ETHERTYPE_ARP, ETHERTYPE_IPV6, TARGET_END_AT, holder, learnt,
        probe, show,
    };

    renamed! {
        Holder = latido_platform::neighbour::AddressHolder;
    }
}

pub mod netlink {
    pub use latido_platform::netlink::{
        Flags, Hook, Ipv4Setting, Lifetime, LinkKind, OperState, Scope, TableRoute,
    };

    pub use latido_platform::netlink::{NamespaceRef as Namespace, NetChange as Change};

    renamed! {
        Address = latido_platform::netlink::IfAddress;
        Error = latido_platform::netlink::NetlinkError;
        Filter = latido_platform::netlink::TcFilter;
        Link = latido_platform::netlink::Interface;
        Monitor = latido_platform::netlink::NetlinkMonitor;
        Name = latido_platform::netlink::IfName;
        Result<T> = latido_platform::netlink::NetlinkResult<T>;
        Route = latido_platform::netlink::KernelRoute;
        Rule = latido_platform::netlink::RoutingRule;
        Socket = latido_platform::netlink::NetlinkSocket;
    }
}

pub mod output {

    renamed! {
        Output = latido_platform::output::ScriptOutput;
    }
}

pub mod packet {
    pub use latido_platform::packet::Hardware;

    renamed! {
        Socket = latido_platform::packet::PacketSocket;
    }
}

pub mod prepared {
    pub use latido_platform::prepared_command::Prepared;

    renamed! {
        Running = latido_platform::prepared_command::RunningCommand;
    }
}

pub mod presence {
    pub use latido_platform::other_daemons::{Presence, directories, is_there, of};

    pub use latido_platform::other_daemons::ProcessRole as Part;

    renamed! {
        Process = latido_platform::other_daemons::DaemonProcess;
    }
}

pub mod process {
    pub use latido_platform::process::{
        Child, Launch, Wake, file_of, printed_by, spawn, spawn_as, spawn_between, spawn_connected,
        spawn_serving, spawn_to_stay, spawn_told, wait_readable,
    };

    pub use latido_platform::process::ChildExit as End;

    renamed! {
        Group = latido_platform::process::ProcessGroup;
    }
}

pub mod reset {
    pub use latido_platform::reset::now;
}

pub mod sched {
    pub use latido_platform::sched::{
        STACK_BYTES, give_back_stack, hurry, inherited, keep_for_myself, lend, lock_memory,
        ordinary, own, prefault_stack, realtime,
    };

    renamed! {
        Refused = latido_platform::sched::SchedError;
    }
}

pub mod signal {
    pub use latido_platform::signal::{
        CHILD, HANGUP, INTERRUPT, Signals, TERMINATE, ended_child, hold_back_in,
    };
}

pub mod slew {
    pub use latido_platform::slew::{Slew, look};
}

pub mod tap {
    pub use latido_platform::tap::{OFFLOAD_HEADER, TAP_FRAME_MAX, Tap};
}

pub mod terminal {
    pub use latido_platform::terminal::{ask_secret, is_there};
}

pub mod thread {
    pub use latido_platform::thread::{lock, start};
}

pub mod tty {
    pub use latido_platform::tty::descriptor;
}

pub mod user {
    pub use latido_platform::user::{User, behind};
}

pub mod virtual_mac {
    use latido_platform::netlink::{Interface, NetlinkSocket};
    use latido_platform::virtual_mac;
    use std::net::IpAddr;

    pub use latido_platform::virtual_mac::{is_ours, name};

    /// [`virtual_mac::ensure`] with its error in English.
    pub fn ensure(
        socket: &mut NetlinkSocket,
        parent: &Interface,
        mac: [u8; 6],
        address: IpAddr,
        former: Option<&Interface>,
    ) -> Result<(Interface, bool), String> {
        Ok(virtual_mac::ensure(socket, parent, mac, address, former)?)
    }

    /// [`virtual_mac::remove`] with its error in English.
    pub fn remove(socket: &mut NetlinkSocket, mac: [u8; 6]) -> Result<bool, String> {
        Ok(virtual_mac::remove(socket, mac)?)
    }

    /// [`virtual_mac::remove_link`] with its error in English.
    pub fn remove_link(socket: &mut NetlinkSocket, link: &Interface) -> Result<(), String> {
        Ok(virtual_mac::remove_link(socket, link)?)
    }

    /// [`virtual_mac::set_back`] with its error in English.
    pub fn set_back(socket: &mut NetlinkSocket, link: &Interface) -> Result<(), String> {
        Ok(virtual_mac::set_back(socket, link)?)
    }
}

pub mod watchdog {
    pub use latido_platform::watchdog::{
        APART, Applies, Armed, Driver, Fact, Kernel, Support, WatchdogStatus, expected, holder,
        inherit, kept_by_init, known, measured, open, software, stop,
    };

    pub use latido_platform::watchdog::ResetResult as Measured;

    renamed! {
        Drawer = latido_platform::watchdog::FdStore;
        Holder = latido_platform::watchdog::WatchdogHolder;
        Info = latido_platform::watchdog::ArmedInfo;
        Known = latido_platform::watchdog::SysfsInfo;
        Marks = latido_platform::watchdog::ResetTest;
        Refused = latido_platform::watchdog::WatchdogError;
        Wanted = latido_platform::watchdog::WatchdogRequest;
        Board = latido_platform::watchdog::WatchdogStatus;
    }
}

pub mod ways {
    pub use latido_platform::uplink_routes::{
        WAYS_MAX, remove, set_route, set_rules, table, use_route, used,
    };

    renamed! {
        Way = latido_platform::uplink_routes::UplinkRules;
    }
}

pub mod words {

    renamed! {
        Words = latido_platform::mapped_words::MappedWords;
    }
}
