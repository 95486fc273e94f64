//! The released names of `latido::reference`.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use latido::{config, core, platform, reference};

use crate::unnamed;

use latido::reference as _;
use latido::reference::Board as _;

open_fields!(reference::Asking {});
default!(reference::Asking);

alias!(reference::Board = reference::ReferenceStatus);
open_fields!(reference::Board {});
signature!(reference::Board::gives_way:
    fn(&reference::ReferenceStatus, u32, [u8; 6], &platform::neighbour::Holder) -> bool);
signature!(reference::Board::note_rival: fn(&reference::ReferenceStatus, reference::Rival));
signature!(reference::Board::rivals:
    fn(&reference::ReferenceStatus, core::time::Instant) -> Vec<reference::Rival>);
signature!(reference::Board::look: fn(&reference::ReferenceStatus) -> Vec<reference::Seen>);
signature!(reference::Board::warnings: fn(&reference::ReferenceStatus) -> Vec<String>);

fields!(reference::Case {
    node: core::id::NodeId,
    sources: [Option<SocketAddr>; 8],
    no_carrier: core::id::LinkSet,
    lines_down: core::id::LinkSet,
    unsealed: Option<core::id::LinkId>,
    noise: core::id::LinkSet,
    again: bool,
});

variants!(reference::Cause { Us, Key, Hung, Carrier, Lines, Noise, Silent });
signature!(reference::Cause::word: fn(reference::Cause) -> &'static str);

open_fields!(reference::Echoes {});
signature!(reference::Echoes::open: fn(IpAddr) -> io::Result<reference::Echoes>);
signature!(reference::Echoes::ask: fn(&mut reference::Echoes));
signature!(reference::Echoes::answered: fn(&reference::Echoes) -> bool);

variants!(reference::Finding {
    Reached(u8),
    Apart(u8, u8),
    Confirmed(reference::Asking, u8),
    Answered(core::id::GroupId),
    Contested(core::id::GroupId),
});

fields!(reference::Found {
    node: core::id::NodeId,
    cause: reference::Cause,
    text: String,
    message: unnamed::Message,
});

open_fields!(reference::Guards {});
signature!(reference::Guards::start:
    fn(&config::Config, fn(reference::Finding)) -> io::Result<reference::Guards>);
signature!(reference::Guards::start_noting:
    fn(&config::Config, Option<PathBuf>, fn(reference::Finding)) -> io::Result<reference::Guards>);
signature!(reference::Guards::ask:
    fn(&mut reference::Guards, bool, core::id::GroupSet, core::time::Duration));
signature!(reference::Guards::heard:
    fn(&mut reference::Guards, core::time::Instant, core::id::LinkId, reference::Origin, bool));
signature!(reference::Guards::is_present: fn(&reference::Guards, reference::Asking) -> bool);
signature!(reference::Guards::held_back: fn(&reference::Guards, core::id::GroupId));
signature!(reference::Guards::board: fn(&reference::Guards) -> reference::ReferenceStatus);
signature!(reference::Guards::note_reunion: fn(&reference::Guards, core::time::Instant));

open_fields!(reference::Inquest {});
signature!(reference::Inquest::start: fn(
    &config::Config,
    reference::ReferenceStatus,
    Box<dyn Fn(&reference::Found) + Send>,
) -> io::Result<reference::Inquest>);
signature!(reference::Inquest::open: fn(&reference::Inquest, reference::Case));
signature!(reference::Inquest::close: fn(&reference::Inquest, core::id::NodeId));
signature!(reference::Inquest::board: fn(&reference::Inquest) -> reference::Inquests);

open_fields!(reference::Inquests {});
signature!(reference::Inquests::of:
    fn(&reference::Inquests, core::id::NodeId) -> Option<reference::Found>);
default!(reference::Inquests);

fields!(reference::Origin { address: Option<SocketAddr>, mac: Option<[u8; 6]> });
default!(reference::Origin);

open_fields!(reference::ReferenceStatus {});
signature!(reference::ReferenceStatus::gives_way:
    fn(&reference::ReferenceStatus, u32, [u8; 6], &platform::neighbour::Holder) -> bool);
signature!(reference::ReferenceStatus::note_rival:
    fn(&reference::ReferenceStatus, reference::Rival));
signature!(reference::ReferenceStatus::rivals:
    fn(&reference::ReferenceStatus, core::time::Instant) -> Vec<reference::Rival>);
signature!(reference::ReferenceStatus::look:
    fn(&reference::ReferenceStatus) -> Vec<reference::Seen>);
signature!(reference::ReferenceStatus::warnings: fn(&reference::ReferenceStatus) -> Vec<String>);
default!(reference::ReferenceStatus);
signature!(reference::ReferenceStatus::problems:
    fn(&reference::ReferenceStatus) -> Vec<unnamed::Message>);

open_fields!(reference::Rival {
    group: core::id::GroupId,
    interface: u32,
    holder: platform::neighbour::Holder,
    at: core::time::Instant,
    certain: bool,
});
signature!(reference::Rival::new: fn(
    core::id::GroupId,
    u32,
    platform::neighbour::Holder,
    core::time::Instant,
    bool,
) -> reference::Rival);

fields!(reference::Seen {
    name: String,
    reached: Option<bool>,
    since: core::time::Instant,
    rtt: Option<u64>,
    why: Option<String>,
    addresses: Vec<IpAddr>,
    node: bool,
});
default!(reference::Seen);
