//! The released names of `latido::platform`.

use std::collections::BTreeSet;
use std::ffi::CStr;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::{BorrowedFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;
use std::time::{Duration, Instant, SystemTime};

use latido::{core, platform};
use rustix::io::Errno;

use crate::unnamed;

use latido::platform as _;
use latido::platform::bpf as _;
use latido::platform::calendar as _;
use latido::platform::changes as _;
use latido::platform::clock as _;
use latido::platform::closer as _;
use latido::platform::estate as _;
use latido::platform::family as _;
use latido::platform::filter as _;
use latido::platform::firmware as _;
use latido::platform::gate as _;
use latido::platform::gpio as _;
use latido::platform::gpio::Input as _;
use latido::platform::gpio::Output as _;
use latido::platform::health as _;
use latido::platform::icmp as _;
use latido::platform::local as _;
use latido::platform::mailbox as _;
use latido::platform::modem as _;
use latido::platform::modem::ModemLines as _;
use latido::platform::namespace as _;
use latido::platform::neighbour as _;
use latido::platform::netlink as _;
use latido::platform::netlink::Result as _;
use latido::platform::output as _;
use latido::platform::packet as _;
use latido::platform::prepared as _;
use latido::platform::presence as _;
use latido::platform::process as _;
use latido::platform::reset as _;
use latido::platform::sched as _;
use latido::platform::signal as _;
use latido::platform::slew as _;
use latido::platform::tap as _;
use latido::platform::terminal as _;
use latido::platform::thread as _;
use latido::platform::tty as _;
use latido::platform::user as _;
use latido::platform::virtual_mac as _;
use latido::platform::watchdog as _;
use latido::platform::watchdog::Board as _;
use latido::platform::watchdog::Driver as _;
use latido::platform::ways as _;
use latido::platform::words as _;

signature!(platform::bpf::attached: fn(u32, platform::bpf::Direction) -> io::Result<Vec<u32>>);
signature!(platform::bpf::detach_by_id: fn(u32, platform::bpf::Direction, u32) -> io::Result<bool>);

variants!(platform::bpf::Direction { Ingress, Egress });
constant!(platform::bpf::Direction::BOTH: [platform::bpf::Direction; 2]);

fields!(platform::bpf::LoadError { error: io::Error, log: String });

open_fields!(platform::bpf::Map {});
signature!(platform::bpf::Map::hash: fn(&str, u32) -> io::Result<platform::bpf::Map>);
signature!(platform::bpf::Map::shared: fn(&str, u32) -> io::Result<platform::bpf::Map>);
signature!(platform::bpf::Map::insert: fn(&platform::bpf::Map, &[u8; 16], u32) -> io::Result<()>);
signature!(platform::bpf::Map::get: fn(&platform::bpf::Map, &[u8; 16]) -> io::Result<Option<u32>>);
signature!(platform::bpf::Map::read: fn(&platform::bpf::Map) -> io::Result<[u8; 4]>);
signature!(platform::bpf::Map::name: fn(&platform::bpf::Map) -> io::Result<String>);
signature!(platform::bpf::Map::words:
    fn(&platform::bpf::Map, usize) -> io::Result<platform::bpf::SharedWords>);

open_fields!(platform::bpf::Program {});
signature!(platform::bpf::Program::load:
    fn(&str, &[[u8; 8]], &CStr) -> Result<platform::bpf::Program, platform::bpf::LoadError>);
signature!(platform::bpf::Program::id: fn(&platform::bpf::Program) -> io::Result<u32>);
signature!(platform::bpf::Program::loaded_at: fn(&platform::bpf::Program) -> io::Result<u64>);
signature!(platform::bpf::Program::find: fn(u32) -> io::Result<Option<platform::bpf::Program>>);
signature!(platform::bpf::Program::name: fn(&platform::bpf::Program) -> io::Result<String>);
signature!(platform::bpf::Program::maps:
    fn(&platform::bpf::Program) -> io::Result<Vec<platform::bpf::Map>>);
signature!(platform::bpf::Program::run:
    fn(&platform::bpf::Program, &[u8], u32) -> io::Result<(i32, u32)>);
signature!(platform::bpf::Program::attach: fn(
    &platform::bpf::Program,
    u32,
    platform::bpf::Direction,
    Option<&platform::bpf::Program>,
) -> io::Result<()>);
signature!(platform::bpf::Program::detach:
    fn(&platform::bpf::Program, u32, platform::bpf::Direction) -> io::Result<()>);

open_fields!(platform::bpf::SharedWords {});
signature!(platform::bpf::SharedWords::set: fn(&platform::bpf::SharedWords, usize, u32));
signature!(platform::bpf::SharedWords::get: fn(&platform::bpf::SharedWords, usize) -> u32);

signature!(platform::calendar::first_of: fn(i32, u32) -> f64);
signature!(platform::calendar::is_set: fn(Duration) -> bool);
signature!(platform::calendar::midnight: fn(f64) -> f64);
signature!(platform::calendar::month_of: fn(f64) -> (i32, u32));

fields!(platform::calendar::Calendar {
    year: i32,
    month: i32,
    day: i32,
    hour: i32,
    minute: i32,
    second: i32,
    millis: u32,
});
signature!(platform::calendar::Calendar::local:
    fn(SystemTime) -> Option<platform::calendar::Calendar>);

signature!(platform::changes::disks_below: fn(&Path) -> BTreeSet<PathBuf>);
signature!(platform::changes::missing_mount: fn(&Path) -> Option<PathBuf>);
signature!(platform::changes::mount_of: fn(&Path) -> Option<PathBuf>);

fields!(platform::changes::Change { path: PathBuf, what: platform::changes::What });

open_fields!(platform::changes::Changes {});
signature!(platform::changes::Changes::watch:
    fn(&[PathBuf]) -> io::Result<platform::changes::Changes>);
signature!(platform::changes::Changes::waker:
    fn(&platform::changes::Changes) -> Arc<platform::process::Wake>);
signature!(platform::changes::Changes::read:
    fn(&mut platform::changes::Changes, Duration) -> io::Result<platform::changes::Seen>);
signature!(platform::changes::Changes::coverage:
    fn(&platform::changes::Changes) -> platform::changes::Coverage);
signature!(platform::changes::Changes::dirs:
    fn(&platform::changes::Changes) -> unnamed::WatchedDirs);

fields!(platform::changes::Coverage {
    means: platform::changes::Means,
    directories: usize,
    unwatched: usize,
});

variants!(platform::changes::Means { Fanotify, Inotify });

fields!(platform::changes::Seen {
    changes: Vec<platform::changes::Change>,
    lost: bool,
    replaced: bool,
});
default!(platform::changes::Seen);

variants!(platform::changes::What { Entry, Tree, Moved { from: PathBuf } });

constant!(platform::clock::BOOT_ID: &'static str);
signature!(platform::clock::boot: fn() -> io::Result<String>);
signature!(platform::clock::now: fn() -> core::time::Instant);

signature!(platform::closer::connect: fn());
signature!(platform::closer::prepare: fn(&mut Command) -> io::Result<platform::closer::Closer>);

open_fields!(platform::closer::Closer {});

signature!(platform::estate::find_heir: fn());
signature!(platform::estate::settle: fn(&mut Command) -> io::Result<platform::closer::Closer>);

alias!(platform::estate::Settled = platform::closer::Closer);
open_fields!(platform::estate::Settled {});

constant!(platform::family::MARK: &'static str);

open_fields!(platform::family::Family {});
signature!(platform::family::Family::new: fn(&str, &str) -> platform::family::Family);
signature!(platform::family::Family::at: fn(&str) -> Option<platform::family::Family>);
signature!(platform::family::Family::begins_with: fn(&mut platform::family::Family, i32));
signature!(platform::family::Family::mark: fn(&platform::family::Family) -> Option<&str>);
signature!(platform::family::Family::processes: fn(&platform::family::Family) -> Vec<i32>);
signature!(platform::family::Family::is_empty: fn(&platform::family::Family) -> bool);
signature!(platform::family::Family::is_frozen: fn(&platform::family::Family) -> bool);
signature!(platform::family::Family::heads:
    fn(&platform::family::Family) -> Vec<platform::family::Head>);
signature!(platform::family::Family::terminate: fn(&platform::family::Family));
signature!(platform::family::Family::kill: fn(&platform::family::Family));
signature!(platform::family::Family::leave: fn(&platform::family::Family));
signature!(platform::family::Family::enter: fn(&platform::family::Family));

open_fields!(platform::family::Head {});
signature!(platform::family::Head::has_ended: fn(&platform::family::Head) -> bool);
signature!(platform::family::Head::pid: fn(&platform::family::Head) -> i32);

constant!(platform::filter::FRAME_MIN: u32);
constant!(platform::filter::TAGS_MAX: usize);

variants!(platform::filter::Cast { Unicast, Many });

fields!(platform::filter::EthernetForm {
    ethertype: u16,
    vlan: Option<u16>,
    mark: [u8; 2],
    frame_at: u32,
});

open_fields!(platform::filter::HeaderFilter {});
signature!(platform::filter::HeaderFilter::new: fn(u8, &[u32]) -> platform::filter::HeaderFilter);
signature!(platform::filter::HeaderFilter::with_strangers:
    fn(platform::filter::HeaderFilter) -> platform::filter::HeaderFilter);
signature!(platform::filter::HeaderFilter::attach: fn(
    &platform::filter::HeaderFilter,
    &socket2::Socket,
    platform::filter::Cast,
) -> io::Result<()>);
signature!(platform::filter::HeaderFilter::attach_ethernet: fn(
    &platform::filter::HeaderFilter,
    OwnedFd,
    u32,
    &platform::filter::EthernetForm,
) -> io::Result<()>);
signature!(platform::filter::HeaderFilter::any_cluster: fn(u8) -> platform::filter::HeaderFilter);

signature!(platform::firmware::throttled: fn() -> Option<u32>);

constant!(platform::gate::ADDRESSES_MAX: usize);
signature!(platform::gate::look_after_others:
    fn(platform::gate::Tag, &[IpAddr]) -> io::Result<platform::gate::Others>);
signature!(platform::gate::places: fn(platform::gate::Tag) -> io::Result<Vec<String>>);
signature!(platform::gate::strangers: fn(platform::gate::Tag) -> io::Result<Vec<String>>);
signature!(platform::gate::sweep: fn(platform::gate::Tag) -> io::Result<()>);
signature!(platform::gate::sweep_directory: fn(&Path) -> io::Result<()>);
signature!(platform::gate::try_out: fn() -> Result<(), platform::gate::Unavailable>);

open_fields!(platform::gate::Cover {});
signature!(platform::gate::Cover::wait: fn(&platform::gate::Cover, Duration) -> bool);

open_fields!(platform::gate::Gate {});
signature!(platform::gate::Gate::open: fn(
    platform::gate::Tag,
    &[Vec<IpAddr>],
) -> Result<platform::gate::Gate, platform::gate::Unavailable>);
signature!(platform::gate::Gate::open_in:
    fn(&Path, &[Vec<IpAddr>]) -> Result<platform::gate::Gate, platform::gate::Unavailable>);
signature!(platform::gate::Gate::ungated: fn(&platform::gate::Gate) -> &platform::gate::Ungated);
signature!(platform::gate::Gate::watch_others:
    fn(&platform::gate::Gate, Box<dyn Fn(platform::gate::Others) + Send + Sync>));
signature!(platform::gate::Gate::cover: fn(&platform::gate::Gate) -> platform::gate::Cover);
signature!(platform::gate::Gate::vouch: fn(&platform::gate::Gate, usize, core::time::Instant));
signature!(platform::gate::Gate::close: fn(&platform::gate::Gate, usize));
signature!(platform::gate::Gate::remove: fn(platform::gate::Gate) -> io::Result<()>);
signature!(platform::gate::Gate::open_for: fn(
    &Path,
    &[Vec<IpAddr>],
    (core::id::GroupSet, core::time::Instant),
) -> Result<platform::gate::Gate, platform::gate::Unavailable>);

fields!(platform::gate::Others { removed: Vec<String>, in_the_way: Vec<_> });
default!(platform::gate::Others);

open_fields!(platform::gate::Tag {});
signature!(platform::gate::Tag::of: fn(&[u8]) -> platform::gate::Tag);
signature!(platform::gate::Tag::of_directory: fn(&Path) -> platform::gate::Tag);

open_fields!(platform::gate::Unavailable {});
signature!(platform::gate::Unavailable::message:
    fn(&platform::gate::Unavailable) -> &unnamed::Message);

open_fields!(platform::gate::Ungated {});
signature!(platform::gate::Ungated::list: fn(&platform::gate::Ungated) -> Vec<String>);
default!(platform::gate::Ungated);
signature!(platform::gate::Ungated::places: fn(&platform::gate::Ungated) -> Vec<unnamed::Message>);

signature!(platform::gpio::input:
    fn(&platform::gpio::Pin, platform::gpio::Rest) -> io::Result<Box<dyn platform::gpio::Input>>);
signature!(platform::gpio::output:
    fn(&platform::gpio::Pin) -> io::Result<Box<dyn platform::gpio::Output>>);

signature!(platform::gpio::Input::is_active:
    fn(&mut (dyn platform::gpio::Input + 'static)) -> io::Result<bool>);
const _: () = {
    struct Own;
    impl platform::gpio::Input for Own {
        fn is_active(&mut self) -> io::Result<bool> {
            crate::any()
        }
    }
};

signature!(platform::gpio::Output::set:
    fn(&mut (dyn platform::gpio::Output + 'static), bool) -> io::Result<()>);
const _: () = {
    struct Own;
    impl platform::gpio::Output for Own {
        fn set(&mut self, _: bool) -> io::Result<()> {
            crate::any()
        }
    }
};

open_fields!(platform::gpio::Pin {});
signature!(platform::gpio::Pin::parse: fn(&str) -> Option<platform::gpio::Pin>);

variants!(platform::gpio::Rest { Active, Inactive });

fields!(platform::health::Feeling {
    temperature: Option<i64>,
    under_voltage: Option<bool>,
    throttled: Option<bool>,
    read_only: Vec<String>,
    disk_errors: Option<u64>,
});
default!(platform::health::Feeling);

open_fields!(platform::health::Senses {});
signature!(platform::health::Senses::at: fn(&Path) -> platform::health::Senses);
signature!(platform::health::Senses::feel:
    fn(&platform::health::Senses, &[String]) -> platform::health::Feeling);
signature!(platform::health::Senses::throttled: fn(&platform::health::Senses) -> Option<u32>);
signature!(platform::health::Senses::bearable: fn(&platform::health::Senses, u32) -> u32);
default!(platform::health::Senses);

open_fields!(platform::health::Unfit {});
signature!(platform::health::Unfit::list: fn(&platform::health::Unfit) -> Vec<String>);
signature!(platform::health::Unfit::note: fn(&platform::health::Unfit, Vec<String>));
default!(platform::health::Unfit);
signature!(platform::health::Unfit::reasons: fn(&platform::health::Unfit) -> Vec<unnamed::Message>);

open_fields!(platform::icmp::Echo {});
signature!(platform::icmp::Echo::open: fn(bool, u16) -> io::Result<platform::icmp::Echo>);
signature!(platform::icmp::Echo::send: fn(&platform::icmp::Echo, IpAddr, &[u8]) -> io::Result<()>);
signature!(platform::icmp::Echo::send_to:
    fn(&platform::icmp::Echo, SocketAddr, &[u8]) -> io::Result<()>);
signature!(platform::icmp::Echo::receive:
    fn(&platform::icmp::Echo, &'a mut [u8]) -> io::Result<Option<(IpAddr, &'a [u8])>>);

signature!(platform::local::addresses: fn() -> Result<Vec<IpAddr>, Errno>);
signature!(platform::local::listed: fn(&str) -> Vec<IpAddr>);

signature!(platform::mailbox::mailbox:
    fn(usize) -> io::Result<(platform::mailbox::Mailbox<u8>, platform::mailbox::Sender<u8>)>);

open_fields!(platform::mailbox::Mailbox<u8> {});
signature!(platform::mailbox::Mailbox::hush: fn(&platform::mailbox::Mailbox<u8>));
signature!(platform::mailbox::Mailbox::take: fn(&platform::mailbox::Mailbox<u8>) -> Option<u8>);

open_fields!(platform::mailbox::Sender<u8> {});
signature!(platform::mailbox::Sender::put: fn(&platform::mailbox::Sender<u8>, u8) -> bool);

signature!(platform::modem::kernel_rs485: fn(BorrowedFd<'_>) -> bool);
signature!(platform::modem::read: fn(BorrowedFd<'_>) -> io::Result<platform::modem::Lines>);
signature!(platform::modem::set: fn(BorrowedFd<'_>, platform::modem::Own, bool) -> io::Result<()>);

fields!(platform::modem::FileLines { 0: PathBuf });
signature!(platform::modem::FileLines: fn(PathBuf) -> platform::modem::FileLines);

open_fields!(platform::modem::Lines {});
constant!(platform::modem::Lines::NONE: platform::modem::Lines);
constant!(platform::modem::Lines::CTS: platform::modem::Lines);
constant!(platform::modem::Lines::DSR: platform::modem::Lines);
constant!(platform::modem::Lines::DCD: platform::modem::Lines);
signature!(platform::modem::Lines::with:
    fn(platform::modem::Lines, platform::modem::Lines) -> platform::modem::Lines);
signature!(platform::modem::Lines::without:
    fn(platform::modem::Lines, platform::modem::Lines) -> platform::modem::Lines);
signature!(platform::modem::Lines::is_empty: fn(platform::modem::Lines) -> bool);
signature!(platform::modem::Lines::bits: fn(platform::modem::Lines) -> u8);
signature!(platform::modem::Lines::from_bits: fn(u8) -> platform::modem::Lines);
signature!(platform::modem::Lines::names:
    fn(platform::modem::Lines) -> impl Iterator<Item = &'static str>);
default!(platform::modem::Lines);

signature!(platform::modem::ModemLines::read:
    fn(&mut (dyn platform::modem::ModemLines + 'static)) -> io::Result<platform::modem::Lines>);
const _: () = {
    struct Own;
    impl platform::modem::ModemLines for Own {
        fn read(&mut self) -> io::Result<platform::modem::Lines> {
            crate::any()
        }
    }
};

variants!(platform::modem::Own { Both, Rts });

signature!(platform::namespace::in_mounts_of:
    fn(i32, Box<dyn FnOnce() -> u8 + Send + 'a>) -> io::Result<u8>);
signature!(platform::namespace::new_machine: fn() -> io::Result<()>);
signature!(platform::namespace::new_network: fn() -> io::Result<()>);
signature!(platform::namespace::new_pids_for_children: fn() -> io::Result<()>);
signature!(platform::namespace::new_user: fn() -> io::Result<()>);

constant!(platform::neighbour::ADVERTISEMENT: [(u32, u8); 2]);
constant!(platform::neighbour::ARP_SENDER_AT: u32);
constant!(platform::neighbour::ETHERTYPE_ARP: u16);
constant!(platform::neighbour::ETHERTYPE_IPV6: u16);
constant!(platform::neighbour::TARGET_END_AT: u32);
signature!(platform::neighbour::holder: fn(&[u8]) -> Option<platform::neighbour::Holder>);
signature!(platform::neighbour::learnt: fn(IpAddr) -> Option<[u8; 6]>);
signature!(platform::neighbour::probe: fn([u8; 6], IpAddr) -> Vec<u8>);
signature!(platform::neighbour::show: fn([u8; 6]) -> String);

fields!(platform::neighbour::Holder { address: IpAddr, mac: [u8; 6], sender: [u8; 6] });

fields!(platform::netlink::Address {
    index: u32,
    address: IpAddr,
    prefix: u8,
    broadcast: Option<IpAddr>,
    label: Option<String>,
    scope: platform::netlink::Scope,
    flags: platform::netlink::Flags,
    lifetime: platform::netlink::Lifetime,
});
signature!(platform::netlink::Address::new: fn(u32, IpAddr, u8) -> platform::netlink::Address);
signature!(platform::netlink::Address::is_the_machines: fn(&platform::netlink::Address) -> bool);
constant!(platform::netlink::Address::RENEWED: u32);

variants!(platform::netlink::Change {
    Link { index: u32, name: platform::netlink::Name, carrier: bool, up: bool, gone: bool },
    Address { index: u32, address: IpAddr, prefix: u8, added: bool, by: u32 },
    Overrun,
});

open_fields!(platform::netlink::Error {});
signature!(platform::netlink::Error::errno: fn(&platform::netlink::Error) -> Errno);

fields!(platform::netlink::Filter {
    priority: u16,
    all_protocols: bool,
    kind: String,
    handle: u32,
    name: String,
    program: Option<u32>,
});

fields!(platform::netlink::Flags { 0: u32 });
signature!(platform::netlink::Flags: fn(u32) -> platform::netlink::Flags);
constant!(platform::netlink::Flags::NONE: platform::netlink::Flags);
constant!(platform::netlink::Flags::SECONDARY: platform::netlink::Flags);
constant!(platform::netlink::Flags::NODAD: platform::netlink::Flags);
constant!(platform::netlink::Flags::DADFAILED: platform::netlink::Flags);
constant!(platform::netlink::Flags::DEPRECATED: platform::netlink::Flags);
constant!(platform::netlink::Flags::TENTATIVE: platform::netlink::Flags);
constant!(platform::netlink::Flags::PERMANENT: platform::netlink::Flags);
signature!(platform::netlink::Flags::contains:
    fn(platform::netlink::Flags, platform::netlink::Flags) -> bool);
default!(platform::netlink::Flags);
constant!(platform::netlink::Flags::NOPREFIXROUTE: platform::netlink::Flags);

fields!(platform::netlink::Hook { index: u32, egress: bool });

variants!(platform::netlink::Ipv4Setting {
    RpFilter,
    ArpAnnounce,
    ArpIgnore,
    PromoteSecondaries,
    SrcValidMark,
});

fields!(platform::netlink::Lifetime { preferred: u32, valid: u32 });
constant!(platform::netlink::Lifetime::FOREVER: platform::netlink::Lifetime);

fields!(platform::netlink::Link {
    index: u32,
    name: String,
    mac: Option<[u8; 6]>,
    up: bool,
    carrier: bool,
    oper_state: platform::netlink::OperState,
    loopback: bool,
    no_arp: bool,
    mtu: u32,
    master: Option<u32>,
    kind: Option<String>,
    parent: Option<u32>,
    alias: Option<String>,
});
signature!(platform::netlink::Link::is_vpn: fn(&platform::netlink::Link) -> bool);
signature!(platform::netlink::Link::may_be_vpn: fn(&platform::netlink::Link) -> bool);

variants!(platform::netlink::LinkKind<'a> {
    Bridge,
    Dummy,
    Veth { peer: &'a str, peer_namespace: Option<platform::netlink::Namespace<'a>> },
    Macvlan { parent: u32 },
});

open_fields!(platform::netlink::Monitor {});
signature!(platform::netlink::Monitor::open: fn() -> io::Result<platform::netlink::Monitor>);
signature!(platform::netlink::Monitor::links_only: fn() -> io::Result<platform::netlink::Monitor>);
signature!(platform::netlink::Monitor::fd: fn(&platform::netlink::Monitor) -> BorrowedFd<'_>);
signature!(platform::netlink::Monitor::next:
    fn(&mut platform::netlink::Monitor) -> Option<platform::netlink::Change>);
signature!(platform::netlink::Monitor::routing: fn() -> io::Result<platform::netlink::Monitor>);

open_fields!(platform::netlink::Name {});
signature!(platform::netlink::Name::as_str: fn(&platform::netlink::Name) -> &str);
default!(platform::netlink::Name);

variants!(platform::netlink::Namespace<'a> { Fd(BorrowedFd<'a>), Pid(u32) });

variants!(platform::netlink::OperState {
    Unknown,
    NotPresent,
    Down,
    LowerLayerDown,
    Testing,
    Dormant,
    Up,
});
default!(platform::netlink::OperState);

alias!(platform::netlink::Result<u8> = Result<u8, platform::netlink::Error>);

fields!(platform::netlink::Route {
    index: u32,
    prefix: u8,
    gateway: Option<IpAddr>,
    source: Option<IpAddr>,
    local: bool,
});

fields!(platform::netlink::Rule {
    priority: u32,
    from: Option<(Ipv4Addr, u8)>,
    to: Option<(Ipv4Addr, u8)>,
    mark: Option<u32>,
    own: bool,
    table: u32,
    longer_than: Option<u32>,
    mask: u32,
    inverted: bool,
    ipv6: bool,
    from6: Option<(Ipv6Addr, u8)>,
});
signature!(platform::netlink::Rule::new: fn(u32, u32) -> platform::netlink::Rule);

variants!(platform::netlink::Scope { Global, Link, Host });
default!(platform::netlink::Scope);

open_fields!(platform::netlink::Socket {});
signature!(platform::netlink::Socket::add_address: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::Address,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::replace_address: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::Address,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::delete_address: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::Address,
) -> platform::netlink::Result<bool>);
signature!(platform::netlink::Socket::addresses: fn(
    &mut platform::netlink::Socket,
) -> platform::netlink::Result<Vec<platform::netlink::Address>>);
signature!(platform::netlink::Socket::add_clsact:
    fn(&mut platform::netlink::Socket, u32) -> platform::netlink::Result<bool>);
signature!(platform::netlink::Socket::delete_clsact:
    fn(&mut platform::netlink::Socket, u32) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::filters: fn(
    &mut platform::netlink::Socket,
    platform::netlink::Hook,
) -> platform::netlink::Result<Vec<platform::netlink::Filter>>);
signature!(platform::netlink::Socket::put_filter: fn(
    &mut platform::netlink::Socket,
    platform::netlink::Hook,
    (u16, u32),
    &str,
    OwnedFd,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::delete_filter: fn(
    &mut platform::netlink::Socket,
    platform::netlink::Hook,
    u16,
    u32,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::links:
    fn(&mut platform::netlink::Socket) -> platform::netlink::Result<Vec<platform::netlink::Link>>);
signature!(platform::netlink::Socket::link: fn(
    &mut platform::netlink::Socket,
    &str,
) -> platform::netlink::Result<Option<platform::netlink::Link>>);
signature!(platform::netlink::Socket::link_by_index: fn(
    &mut platform::netlink::Socket,
    u32,
) -> platform::netlink::Result<Option<platform::netlink::Link>>);
signature!(platform::netlink::Socket::set_up:
    fn(&mut platform::netlink::Socket, u32, bool) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::rename:
    fn(&mut platform::netlink::Socket, u32, &str) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::set_mac:
    fn(&mut platform::netlink::Socket, u32, [u8; 6]) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::set_alias:
    fn(&mut platform::netlink::Socket, u32, &str) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::ipv4_setting: fn(
    &mut platform::netlink::Socket,
    u32,
    platform::netlink::Ipv4Setting,
) -> platform::netlink::Result<Option<u32>>);
signature!(platform::netlink::Socket::routes_ipv6:
    fn(&mut platform::netlink::Socket, u32) -> platform::netlink::Result<bool>);
signature!(platform::netlink::Socket::set_ipv4: fn(
    &mut platform::netlink::Socket,
    u32,
    &[(platform::netlink::Ipv4Setting, u32)],
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::move_to: fn(
    &mut platform::netlink::Socket,
    u32,
    platform::netlink::Namespace<'_>,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::add_link: fn(
    &mut platform::netlink::Socket,
    &str,
    platform::netlink::LinkKind<'_>,
) -> platform::netlink::Result<u32>);
signature!(platform::netlink::Socket::set_master:
    fn(&mut platform::netlink::Socket, u32, Option<u32>) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::set_isolated:
    fn(&mut platform::netlink::Socket, u32, bool) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::delete_link:
    fn(&mut platform::netlink::Socket, u32) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::gateways: fn(&mut platform::netlink::Socket) -> Vec<IpAddr>);
signature!(platform::netlink::Socket::route_to: fn(
    &mut platform::netlink::Socket,
    IpAddr,
    Option<u32>,
) -> platform::netlink::Result<Option<platform::netlink::Route>>);
signature!(platform::netlink::Socket::route_from: fn(
    &mut platform::netlink::Socket,
    IpAddr,
    IpAddr,
) -> platform::netlink::Result<Option<platform::netlink::Route>>);
signature!(platform::netlink::Socket::add_route: fn(
    &mut platform::netlink::Socket,
    (IpAddr, u8),
    Option<IpAddr>,
    u32,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::add_default_route:
    fn(&mut platform::netlink::Socket, IpAddr, u32) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::own_rules:
    fn(&mut platform::netlink::Socket) -> platform::netlink::Result<Vec<platform::netlink::Rule>>);
signature!(platform::netlink::Socket::add_rule:
    fn(&mut platform::netlink::Socket, &platform::netlink::Rule) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::delete_rule: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::Rule,
) -> platform::netlink::Result<bool>);
signature!(platform::netlink::Socket::routes: fn(
    &mut platform::netlink::Socket,
    bool,
) -> platform::netlink::Result<Vec<platform::netlink::TableRoute>>);
signature!(platform::netlink::Socket::add_table_route: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::TableRoute,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::replace_route: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::TableRoute,
) -> platform::netlink::Result<()>);
signature!(platform::netlink::Socket::delete_route: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::TableRoute,
) -> platform::netlink::Result<bool>);
signature!(platform::netlink::Socket::open: fn() -> io::Result<platform::netlink::Socket>);
signature!(platform::netlink::Socket::neighbour_mac:
    fn(&mut platform::netlink::Socket, u32, IpAddr) -> platform::netlink::Result<Option<[u8; 6]>>);
signature!(platform::netlink::Socket::prepend_route: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::TableRoute,
) -> platform::netlink::Result<()>);

open_fields!(platform::netlink::TableRoute {});
constant!(platform::netlink::TableRoute::MAIN: u32);
signature!(platform::netlink::TableRoute::new: fn(IpAddr, u8) -> platform::netlink::TableRoute);
signature!(platform::netlink::TableRoute::to: fn(&platform::netlink::TableRoute) -> (IpAddr, u8));
signature!(platform::netlink::TableRoute::is_ours: fn(&platform::netlink::TableRoute) -> bool);
signature!(platform::netlink::TableRoute::moved:
    fn(&platform::netlink::TableRoute, u32) -> platform::netlink::TableRoute);
signature!(platform::netlink::TableRoute::gateway:
    fn(&platform::netlink::TableRoute) -> Option<IpAddr>);
signature!(platform::netlink::TableRoute::index: fn(&platform::netlink::TableRoute) -> Option<u32>);
signature!(platform::netlink::TableRoute::source:
    fn(&platform::netlink::TableRoute) -> Option<IpAddr>);
signature!(platform::netlink::TableRoute::tuning:
    fn(&platform::netlink::TableRoute) -> Option<&[u8]>);
signature!(platform::netlink::TableRoute::metric: fn(&platform::netlink::TableRoute) -> u32);
signature!(platform::netlink::TableRoute::table: fn(&platform::netlink::TableRoute) -> u32);
signature!(platform::netlink::TableRoute::set_gateway:
    fn(&mut platform::netlink::TableRoute, IpAddr));
signature!(platform::netlink::TableRoute::set_index: fn(&mut platform::netlink::TableRoute, u32));
signature!(platform::netlink::TableRoute::set_source:
    fn(&mut platform::netlink::TableRoute, Option<IpAddr>));
signature!(platform::netlink::TableRoute::set_metric: fn(&mut platform::netlink::TableRoute, u32));
signature!(platform::netlink::TableRoute::set_table: fn(&mut platform::netlink::TableRoute, u32));
signature!(platform::netlink::TableRoute::is_from_keepalived:
    fn(&platform::netlink::TableRoute) -> bool);
signature!(platform::netlink::TableRoute::set_drops:
    fn(&mut platform::netlink::TableRoute, unnamed::DropRoute));
signature!(platform::netlink::TableRoute::has_type_of:
    fn(&platform::netlink::TableRoute, &platform::netlink::TableRoute) -> bool);
signature!(platform::netlink::TableRoute::source_copy:
    fn(&platform::netlink::TableRoute, IpAddr, u32) -> platform::netlink::TableRoute);
signature!(platform::netlink::TableRoute::is_source_copy:
    fn(&platform::netlink::TableRoute) -> bool);
signature!(platform::netlink::TableRoute::unreachable6: fn() -> platform::netlink::TableRoute);
signature!(platform::netlink::TableRoute::expiring:
    fn(platform::netlink::TableRoute, u32) -> platform::netlink::TableRoute);
signature!(platform::netlink::TableRoute::seconds_left:
    fn(&platform::netlink::TableRoute) -> Option<u32>);
signature!(platform::netlink::TableRoute::is_main_default:
    fn(&platform::netlink::TableRoute) -> bool);
signature!(platform::netlink::TableRoute::leads_like:
    fn(&platform::netlink::TableRoute, &platform::netlink::TableRoute) -> bool);
signature!(platform::netlink::TableRoute::is_like:
    fn(&platform::netlink::TableRoute, &platform::netlink::TableRoute) -> bool);

open_fields!(platform::output::Output {});
signature!(platform::output::Output::new:
    fn(OwnedFd, &'static str, String, _) -> platform::output::Output);
signature!(platform::output::Output::fd: fn(&platform::output::Output) -> Option<BorrowedFd<'_>>);
signature!(platform::output::Output::pipe: fn(&platform::output::Output) -> Option<&OwnedFd>);
signature!(platform::output::Output::head: fn(&platform::output::Output) -> &[u8]);
signature!(platform::output::Output::last: fn(&platform::output::Output) -> &str);
signature!(platform::output::Output::read: fn(&mut platform::output::Output));
signature!(platform::output::Output::finish: fn(&mut platform::output::Output));
signature!(platform::output::Output::with_records:
    fn(platform::output::Output) -> platform::output::Output);
signature!(platform::output::Output::record: fn(&platform::output::Output) -> &[u8]);

fields!(platform::packet::Hardware { index: i32, kind: u16, mac: Option<[u8; 6]> });

open_fields!(platform::packet::Socket {});
signature!(platform::packet::Socket::sender: fn() -> io::Result<platform::packet::Socket>);
signature!(platform::packet::Socket::receiver:
    fn(u32, u16) -> io::Result<platform::packet::Socket>);
signature!(platform::packet::Socket::listen:
    fn(&platform::packet::Socket, u32, u16) -> io::Result<()>);
signature!(platform::packet::Socket::ignore_outgoing:
    fn(&platform::packet::Socket) -> io::Result<()>);
signature!(platform::packet::Socket::hardware:
    fn(&platform::packet::Socket) -> io::Result<platform::packet::Hardware>);
signature!(platform::packet::Socket::only:
    fn(&platform::packet::Socket, &[(u32, u8)], u32, &[u32]) -> io::Result<()>);
signature!(platform::packet::Socket::send:
    fn(&platform::packet::Socket, u32, &[u8]) -> io::Result<()>);
signature!(platform::packet::Socket::receive:
    fn(&platform::packet::Socket, &'a mut [u8]) -> io::Result<Option<&'a [u8]>>);

open_fields!(platform::prepared::Prepared {});
signature!(platform::prepared::Prepared::new:
    fn(&[String], &[(&str, &str)]) -> io::Result<platform::prepared::Prepared>);
signature!(platform::prepared::Prepared::run:
    fn(&platform::prepared::Prepared) -> io::Result<platform::prepared::Running>);

open_fields!(platform::prepared::Running {});
signature!(platform::prepared::Running::ended:
    fn(&platform::prepared::Running) -> Option<platform::process::End>);
signature!(platform::prepared::Running::kill: fn(&platform::prepared::Running));

signature!(platform::presence::directories: fn() -> Vec<PathBuf>);
signature!(platform::presence::is_there: fn(platform::gate::Tag) -> bool);
signature!(platform::presence::of: fn(platform::gate::Tag) -> Option<platform::presence::Process>);

variants!(platform::presence::Part { Supervisor, Engine });

open_fields!(platform::presence::Presence {});
signature!(platform::presence::Presence::show:
    fn(platform::gate::Tag, platform::presence::Part) -> io::Result<platform::presence::Presence>);

fields!(platform::presence::Process { pid: Option<u32> });

signature!(platform::process::file_of: fn(&[u8]) -> io::Result<OwnedFd>);
signature!(platform::process::printed_by: fn(Command, Duration) -> Option<String>);
signature!(platform::process::spawn:
    fn(Command) -> io::Result<(platform::process::Child, OwnedFd)>);
signature!(platform::process::spawn_as:
    fn(Command, &platform::process::Launch<'_>) -> io::Result<(platform::process::Child, OwnedFd)>);
signature!(platform::process::spawn_between: fn(
    Command,
    OwnedFd,
    OwnedFd,
    &platform::process::Launch<'_>,
) -> io::Result<platform::process::Child>);
signature!(platform::process::spawn_connected: fn(
    Command,
    OwnedFd,
    &platform::process::Launch<'_>,
) -> io::Result<(platform::process::Child, OwnedFd)>);
signature!(platform::process::spawn_serving: fn(
    Command,
    OwnedFd,
    &platform::process::Launch<'_>,
) -> io::Result<(platform::process::Child, OwnedFd)>);
signature!(platform::process::spawn_to_stay:
    fn(Command, OwnedFd, OwnedFd) -> io::Result<platform::process::Child>);
signature!(platform::process::spawn_told:
    fn(Command, &[u8]) -> io::Result<(platform::process::Child, OwnedFd)>);
signature!(platform::process::wait_readable: fn(&[Option<BorrowedFd<'_>>], Option<Duration>));

open_fields!(platform::process::Child {});
signature!(platform::process::Child::pid: fn(&platform::process::Child) -> i32);
signature!(platform::process::Child::id: fn(&platform::process::Child) -> i32);
signature!(platform::process::Child::fd: fn(&platform::process::Child) -> Option<BorrowedFd<'_>>);
signature!(platform::process::Child::ended:
    fn(&mut platform::process::Child) -> Option<platform::process::End>);
signature!(platform::process::Child::wait_for_news:
    fn(&platform::process::Child, Option<BorrowedFd<'_>>, &platform::process::Wake, Duration));
signature!(platform::process::Child::kill: fn(&mut platform::process::Child, Duration) -> bool);
signature!(platform::process::Child::kill_group: fn(&platform::process::Child));
signature!(platform::process::Child::run_until: fn(
    &mut platform::process::Child,
    Instant,
    Duration,
    &mut (),
) -> Option<platform::process::End>);
signature!(platform::process::Child::supervise: fn(
    &mut platform::process::Child,
    &mut (),
    Option<BorrowedFd<'_>>,
    Box<dyn FnMut(&(), Instant) -> Result<Instant, u8> + 'a>,
) -> Result<Option<platform::process::End>, u8>);

variants!(platform::process::End { Exited(i32), Signalled(i32) });

open_fields!(platform::process::Group {});
signature!(platform::process::Group::set: fn(&platform::process::Group, &platform::process::Child));
signature!(platform::process::Group::clear: fn(&platform::process::Group));
signature!(platform::process::Group::is_set: fn(&platform::process::Group) -> bool);
signature!(platform::process::Group::cut_off: fn(&platform::process::Group));
default!(platform::process::Group);

fields!(platform::process::Launch<'a> {
    family: Option<&'a platform::family::Family>,
    user: Option<&'a platform::user::User>,
    raw_sockets: bool,
    routes: bool,
    directory: Option<&'a Path>,
    limits: &'a [(u32, u64)],
    outlives: bool,
    asked: bool,
    errors: Option<BorrowedFd<'a>>,
});
default!(platform::process::Launch<'a>);

open_fields!(platform::process::Wake {});
signature!(platform::process::Wake::new: fn() -> io::Result<platform::process::Wake>);
signature!(platform::process::Wake::set: fn(&platform::process::Wake));
signature!(platform::process::Wake::clear: fn(&platform::process::Wake));

signature!(platform::reset::now: fn() -> String);

constant!(platform::sched::STACK_BYTES: usize);
signature!(platform::sched::give_back_stack: fn(usize));
signature!(platform::sched::hurry: fn(u32, u8));
signature!(platform::sched::inherited: fn(Box<dyn FnOnce() -> u8 + 'a>) -> u8);
signature!(platform::sched::keep_for_myself: fn());
signature!(platform::sched::lend: fn(u32, Option<u8>) -> Result<(), Errno>);
signature!(platform::sched::lock_memory: fn() -> Result<(), platform::sched::Refused>);
signature!(platform::sched::ordinary: fn());
signature!(platform::sched::own: fn() -> Option<u8>);
signature!(platform::sched::prefault_stack: fn());
signature!(platform::sched::realtime: fn(u8) -> Result<(), platform::sched::Refused>);

open_fields!(platform::sched::Refused { what: String, why: Errno, cure: String });
signature!(platform::sched::Refused::message: fn(&platform::sched::Refused) -> &unnamed::Message);

constant!(platform::signal::CHILD: i32);
constant!(platform::signal::HANGUP: i32);
constant!(platform::signal::INTERRUPT: i32);
constant!(platform::signal::TERMINATE: i32);
signature!(platform::signal::ended_child: fn() -> Option<i32>);
signature!(platform::signal::hold_back_in: fn(&mut Command, &'static [i32]));

open_fields!(platform::signal::Signals {});
signature!(platform::signal::Signals::install: fn(&[i32]) -> io::Result<platform::signal::Signals>);
signature!(platform::signal::Signals::from_pipe:
    fn() -> io::Result<(platform::signal::Signals, OwnedFd)>);
signature!(platform::signal::Signals::take: fn(&platform::signal::Signals) -> Option<i32>);

signature!(platform::slew::look: fn() -> io::Result<platform::slew::Slew>);

fields!(platform::slew::Slew { ppm: u64 });
default!(platform::slew::Slew);

constant!(platform::tap::OFFLOAD_HEADER: usize);
constant!(platform::tap::TAP_FRAME_MAX: usize);

open_fields!(platform::tap::Tap {});
signature!(platform::tap::Tap::open: fn(&str) -> io::Result<platform::tap::Tap>);
signature!(platform::tap::Tap::receive: fn(&platform::tap::Tap, &mut [u8]) -> io::Result<usize>);
signature!(platform::tap::Tap::send: fn(&platform::tap::Tap, &[u8]) -> io::Result<()>);

signature!(platform::terminal::ask_secret: fn(&str) -> io::Result<String>);
signature!(platform::terminal::is_there: fn() -> bool);

signature!(platform::thread::lock: fn(&Mutex<u8>) -> MutexGuard<'_, u8>);
signature!(platform::thread::start:
    fn(&'a str, usize, Box<dyn FnOnce() -> u8 + Send>) -> io::Result<JoinHandle<u8>>);

signature!(platform::tty::descriptor: fn(&_) -> BorrowedFd<'_>);

signature!(platform::user::behind: fn(&OwnedFd) -> Option<String>);

fields!(platform::user::User { name: String, uid: u32, gid: u32, groups: Vec<u32>, home: String });
signature!(platform::user::User::find:
    fn(&str, Option<&str>) -> Result<platform::user::User, String>);
signature!(platform::user::User::without_rights: fn() -> Result<platform::user::User, String>);
signature!(platform::user::User::environment: fn(&platform::user::User) -> [(&str, &str); 3]);
signature!(platform::user::User::does:
    fn(&platform::user::User, &(dyn Fn() -> io::Result<()> + Sync)) -> io::Result<()>);
signature!(platform::user::User::lookup:
    fn(&str, Option<&str>) -> Result<platform::user::User, unnamed::Message>);
signature!(platform::user::User::local: fn(&str) -> Option<platform::user::User>);
signature!(platform::user::User::unprivileged:
    fn() -> Result<platform::user::User, unnamed::Message>);

signature!(platform::virtual_mac::ensure: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::Link,
    [u8; 6],
    IpAddr,
    Option<&platform::netlink::Link>,
) -> Result<(platform::netlink::Link, bool), String>);
signature!(platform::virtual_mac::is_ours: fn(&platform::netlink::Link) -> bool);
signature!(platform::virtual_mac::name: fn([u8; 6]) -> String);
signature!(platform::virtual_mac::remove:
    fn(&mut platform::netlink::Socket, [u8; 6]) -> Result<bool, String>);
signature!(platform::virtual_mac::remove_link:
    fn(&mut platform::netlink::Socket, &platform::netlink::Link) -> Result<(), String>);
signature!(platform::virtual_mac::set_back:
    fn(&mut platform::netlink::Socket, &platform::netlink::Link) -> Result<(), String>);

constant!(platform::watchdog::APART: Duration);
signature!(platform::watchdog::expected: fn(&Path, Duration) -> Duration);
signature!(platform::watchdog::holder: fn(&Path) -> Option<platform::watchdog::Holder>);
signature!(platform::watchdog::inherit: fn());
signature!(platform::watchdog::kept_by_init: fn(&Path) -> Duration);
signature!(platform::watchdog::known: fn(&Path) -> platform::watchdog::Known);
signature!(platform::watchdog::measured: fn(&Path, &str) -> Option<platform::watchdog::Measured>);
signature!(platform::watchdog::open: fn(
    &platform::watchdog::Wanted,
) -> Result<platform::watchdog::Armed, platform::watchdog::Refused>);
signature!(platform::watchdog::software: fn() -> Option<PathBuf>);
signature!(platform::watchdog::stop: fn(&Path) -> Result<(), platform::watchdog::Refused>);

variants!(platform::watchdog::Applies {
    Nothing,
    Device(platform::watchdog::Info),
    Manager(Duration),
    Reboot,
});
default!(platform::watchdog::Applies);

open_fields!(platform::watchdog::Armed<platform::watchdog::Kernel> {});
signature!(platform::watchdog::Armed::arm: fn(
    platform::watchdog::Kernel,
    Option<bool>,
    &platform::watchdog::Wanted,
) -> Result<platform::watchdog::Armed<platform::watchdog::Kernel>, platform::watchdog::Refused>);
signature!(platform::watchdog::Armed::info:
    fn(&platform::watchdog::Armed<platform::watchdog::Kernel>) -> &platform::watchdog::Info);
signature!(platform::watchdog::Armed::count:
    fn(&mut platform::watchdog::Armed<platform::watchdog::Kernel>, &platform::watchdog::Measured));
signature!(platform::watchdog::Armed::pet:
    fn(&platform::watchdog::Armed<platform::watchdog::Kernel>) -> io::Result<()>);
signature!(platform::watchdog::Armed::disarm:
    fn(platform::watchdog::Armed<platform::watchdog::Kernel>) -> bool);
signature!(platform::watchdog::Armed::leave:
    fn(platform::watchdog::Armed<platform::watchdog::Kernel>, Duration));

alias!(platform::watchdog::Board = platform::watchdog::WatchdogStatus);
open_fields!(platform::watchdog::Board {});
signature!(platform::watchdog::Board::fact:
    fn(&platform::watchdog::WatchdogStatus) -> platform::watchdog::Fact);
signature!(platform::watchdog::Board::choose:
    fn(&platform::watchdog::WatchdogStatus, platform::watchdog::Fact));
signature!(platform::watchdog::Board::works: fn(&platform::watchdog::WatchdogStatus) -> bool);
signature!(platform::watchdog::Board::is_held_back:
    fn(&platform::watchdog::WatchdogStatus) -> bool);
signature!(platform::watchdog::Board::hold_back: fn(&platform::watchdog::WatchdogStatus, bool));
signature!(platform::watchdog::Board::errno: fn(&platform::watchdog::WatchdogStatus) -> i32);
signature!(platform::watchdog::Board::note: fn(&platform::watchdog::WatchdogStatus, i32));

open_fields!(platform::watchdog::Drawer {});
signature!(platform::watchdog::Drawer::new: fn() -> io::Result<platform::watchdog::Drawer>);
signature!(platform::watchdog::Drawer::variable:
    fn(&platform::watchdog::Drawer) -> (&'static str, String));

signature!(platform::watchdog::Driver::support:
    fn(&(dyn platform::watchdog::Driver + 'static)) -> io::Result<platform::watchdog::Support>);
signature!(platform::watchdog::Driver::boot_status:
    fn(&(dyn platform::watchdog::Driver + 'static)) -> io::Result<u32>);
signature!(platform::watchdog::Driver::set_timeout:
    fn(&(dyn platform::watchdog::Driver + 'static), u32) -> io::Result<()>);
signature!(platform::watchdog::Driver::timeout:
    fn(&(dyn platform::watchdog::Driver + 'static)) -> io::Result<u32>);
signature!(platform::watchdog::Driver::set_pretimeout:
    fn(&(dyn platform::watchdog::Driver + 'static), u32) -> io::Result<()>);
signature!(platform::watchdog::Driver::pretimeout:
    fn(&(dyn platform::watchdog::Driver + 'static)) -> io::Result<u32>);
signature!(platform::watchdog::Driver::pet:
    fn(&(dyn platform::watchdog::Driver + 'static)) -> io::Result<()>);
signature!(platform::watchdog::Driver::allow_close:
    fn(&(dyn platform::watchdog::Driver + 'static)) -> io::Result<()>);
const _: () = {
    struct Own;
    impl platform::watchdog::Driver for Own {
        fn support(&self) -> io::Result<platform::watchdog::Support> {
            crate::any()
        }
        fn boot_status(&self) -> io::Result<u32> {
            crate::any()
        }
        fn set_timeout(&self, _: u32) -> io::Result<()> {
            crate::any()
        }
        fn timeout(&self) -> io::Result<u32> {
            crate::any()
        }
        fn set_pretimeout(&self, _: u32) -> io::Result<()> {
            crate::any()
        }
        fn pretimeout(&self) -> io::Result<u32> {
            crate::any()
        }
        fn pet(&self) -> io::Result<()> {
            crate::any()
        }
        fn allow_close(&self) -> io::Result<()> {
            crate::any()
        }
    }
};

fields!(platform::watchdog::Fact {
    applies: platform::watchdog::Applies,
    bound: Option<Duration>,
    passed_over: Vec<String>,
    restarts_after: Option<Duration>,
    messages: unnamed::MessageTable,
});
default!(platform::watchdog::Fact);

fields!(platform::watchdog::Holder { pid: u32, name: String });
signature!(platform::watchdog::Holder::is_init: fn(&platform::watchdog::Holder) -> bool);

fields!(platform::watchdog::Info {
    device: PathBuf,
    identity: String,
    timeout: Duration,
    said: Duration,
    measured: Option<Duration>,
    pretimeout: Option<Duration>,
    stoppable: bool,
    software: bool,
    bitten: bool,
    remarks: Vec<String>,
    messages: unnamed::MessageTable,
});
signature!(platform::watchdog::Info::count:
    fn(&mut platform::watchdog::Info, &platform::watchdog::Measured));
default!(platform::watchdog::Info);

open_fields!(platform::watchdog::Kernel {});

fields!(platform::watchdog::Known {
    identity: Option<String>,
    timeout: Option<u32>,
    nowayout: Option<bool>,
});
signature!(platform::watchdog::Known::bound: fn(&platform::watchdog::Known) -> Option<Duration>);
default!(platform::watchdog::Known);

open_fields!(platform::watchdog::Marks {});
signature!(platform::watchdog::Marks::begin:
    fn(&Path, &str, Duration) -> io::Result<platform::watchdog::Marks>);
signature!(platform::watchdog::Marks::mark: fn(&mut platform::watchdog::Marks) -> io::Result<()>);
signature!(platform::watchdog::Marks::never: fn(platform::watchdog::Marks) -> io::Result<()>);

variants!(platform::watchdog::Measured { Resets(Duration, Duration, Duration), Never(PathBuf) });

open_fields!(platform::watchdog::Refused {
    why: String,
    cure: String,
    holder: Option<platform::watchdog::Holder>,
});
signature!(platform::watchdog::Refused::message:
    fn(&platform::watchdog::Refused) -> &unnamed::Message);

fields!(platform::watchdog::Support { options: u32, identity: String });
default!(platform::watchdog::Support);

fields!(platform::watchdog::Wanted {
    device: PathBuf,
    timeout: Duration,
    pretimeout: Option<Duration>,
});

open_fields!(platform::watchdog::WatchdogStatus {});
signature!(platform::watchdog::WatchdogStatus::fact:
    fn(&platform::watchdog::WatchdogStatus) -> platform::watchdog::Fact);
signature!(platform::watchdog::WatchdogStatus::choose:
    fn(&platform::watchdog::WatchdogStatus, platform::watchdog::Fact));
signature!(platform::watchdog::WatchdogStatus::works:
    fn(&platform::watchdog::WatchdogStatus) -> bool);
signature!(platform::watchdog::WatchdogStatus::is_held_back:
    fn(&platform::watchdog::WatchdogStatus) -> bool);
signature!(platform::watchdog::WatchdogStatus::hold_back:
    fn(&platform::watchdog::WatchdogStatus, bool));
signature!(platform::watchdog::WatchdogStatus::errno:
    fn(&platform::watchdog::WatchdogStatus) -> i32);
signature!(platform::watchdog::WatchdogStatus::note: fn(&platform::watchdog::WatchdogStatus, i32));
default!(platform::watchdog::WatchdogStatus);

constant!(platform::ways::WAYS_MAX: usize);
signature!(platform::ways::remove:
    fn(&mut platform::netlink::Socket) -> platform::netlink::Result<bool>);
signature!(platform::ways::set_route: fn(
    &mut platform::netlink::Socket,
    usize,
    Option<&platform::netlink::TableRoute>,
) -> platform::netlink::Result<()>);
signature!(platform::ways::set_rules:
    fn(&mut platform::netlink::Socket, &[platform::ways::Way]) -> platform::netlink::Result<()>);
signature!(platform::ways::table: fn(usize) -> u32);
signature!(platform::ways::use_route: fn(
    &mut platform::netlink::Socket,
    &platform::netlink::TableRoute,
) -> platform::netlink::Result<()>);
signature!(platform::ways::used: fn(
    &mut platform::netlink::Socket,
) -> platform::netlink::Result<Option<platform::netlink::TableRoute>>);

fields!(platform::ways::Way {
    network: Option<(Ipv4Addr, u8)>,
    only_to: Vec<Ipv4Addr>,
    networks6: Vec<(Ipv6Addr, u8)>,
    forwards: bool,
});
default!(platform::ways::Way);

open_fields!(platform::words::Words {});
signature!(platform::words::Words::map: fn(&OwnedFd, usize) -> io::Result<platform::words::Words>);
signature!(platform::words::Words::get: fn(&platform::words::Words, usize) -> u64);
signature!(platform::words::Words::set: fn(&platform::words::Words, usize, u64));
