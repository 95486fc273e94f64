//! The released names of `latido::link`.

use std::io;
use std::net::SocketAddr;
use std::os::fd::BorrowedFd;
use std::path::Path;
use std::time::Duration;

use latido::{config, core, link, platform};
use rustix::io::Errno;

use crate::unnamed;

use latido::link as _;

signature!(link::unsuitable: fn(&config::Link) -> Option<link::OpenError>);

open_fields!(link::Cable {});
signature!(link::Cable::open: fn(&Path, u32) -> Result<link::Cable, String>);
signature!(link::Cable::identity: fn(
    &mut link::Cable,
    Box<dyn Fn(&core::provision::Identity) -> bool + 'a>,
) -> Result<core::provision::Identity, String>);
signature!(link::Cable::ask: fn(
    &mut link::Cable,
    &core::provision::BoardRequest,
    Duration,
) -> Result<Option<core::provision::BoardAnswer>, String>);

fields!(link::LinesSeen {
    wired: platform::modem::Lines,
    up: platform::modem::Lines,
    ignored: platform::modem::Lines,
});
signature!(link::LinesSeen::dropped: fn(&link::LinesSeen) -> platform::modem::Lines);
default!(link::LinesSeen);

variants!(link::Loss { Interface, HangUp, Failed(Errno) });

fields!(link::OpenError { link: String, why: String, cure: String, message: unnamed::Message });

open_fields!(link::Opener {});
signature!(link::Opener::new:
    fn(Vec<config::Link>, platform::filter::HeaderFilter, Option<u8>) -> io::Result<link::Opener>);
signature!(link::Opener::fd: fn(&link::Opener) -> BorrowedFd<'_>);
signature!(link::Opener::take:
    fn(&mut link::Opener) -> Option<(core::id::LinkId, Result<link::Port, link::OpenError>)>);
signature!(link::Opener::reopen: fn(&link::Opener, core::id::LinkId, link::Port));

open_fields!(link::Port {});
signature!(link::Port::open:
    fn(&config::Link, &platform::filter::HeaderFilter) -> Result<link::Port, link::OpenError>);
signature!(link::Port::fd: fn(&link::Port) -> BorrowedFd<'_>);
signature!(link::Port::receive:
    fn(&mut link::Port, &mut [u8; core::limits::FRAME_MAX]) -> link::Received);
signature!(link::Port::source: fn(&link::Port) -> Option<SocketAddr>);
signature!(link::Port::source_mac: fn(&link::Port) -> Option<[u8; 6]>);
signature!(link::Port::send: fn(&mut link::Port, &[u8]) -> link::Sent);
signature!(link::Port::wants_write: fn(&link::Port) -> bool);
signature!(link::Port::flush: fn(&mut link::Port) -> link::Sent);
signature!(link::Port::is_serial: fn(&link::Port) -> bool);
signature!(link::Port::bits_per_second: fn(&link::Port) -> Option<u32>);
signature!(link::Port::lines: fn(&link::Port) -> Option<link::LinesSeen>);
signature!(link::Port::still_valid: fn(&link::Port) -> bool);
signature!(link::Port::tally: fn(&link::Port) -> link::Tally);

variants!(link::Received { Frame(usize), Nothing, Lines(bool), Lost(link::Loss) });

variants!(link::Sent { Done, Busy, Lost(link::Loss) });

fields!(link::Tally { received: u64, sent: u64, busy: u64, refusal: Option<Errno>, damaged: u64 });
default!(link::Tally);
