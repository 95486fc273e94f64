//! The released names of `latido::flight`.

use std::io;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use latido::{core, flight};

use latido::flight as _;
use latido::flight::records as _;

variants!(flight::Difference {
    Said {
        at: core::time::Instant,
        recorded: Option<core::io::Output>,
        replayed: Option<core::io::Output>,
    },
    State { at: core::time::Instant },
});

fields!(flight::Head {
    version: String,
    boot: String,
    at: core::time::Instant,
    wall: u64,
    node: String,
    cluster: String,
    nodes: Vec<String>,
    witnesses: Vec<String>,
    links: Vec<String>,
    groups: Vec<String>,
    reasons: Vec<flight::Reason>,
});
signature!(flight::Head::wall_at: fn(&flight::Head, core::time::Instant) -> u64);
default!(flight::Head);

fields!(flight::Part { began: core::time::Instant, state: Vec<u8>, steps: Vec<u8> });

fields!(flight::Reason { at: core::time::Instant, text: String });
default!(flight::Reason);

open_fields!(flight::Record { head: flight::Head });
signature!(flight::Record::new: fn(flight::Head, usize, Vec<flight::Part>) -> flight::Record);
signature!(flight::Record::encode: fn(&flight::Record) -> Vec<u8>);
signature!(flight::Record::decode: fn(&[u8]) -> Result<flight::Record, flight::Unreadable>);
signature!(flight::Record::began: fn(&flight::Record) -> core::time::Instant);
signature!(flight::Record::span: fn(&flight::Record) -> core::time::Duration);
signature!(flight::Record::replay: fn(
    &flight::Record,
    Box<dyn FnMut(&flight::Step<'_>, &mut core::Cluster) + 'a>,
) -> Result<flight::Replayed, flight::Unreadable>);

open_fields!(flight::Recorded {});
signature!(flight::Recorded::new: fn(core::Cluster) -> flight::Recorded);
signature!(flight::Recorded::tape: fn(&flight::Recorded) -> flight::Tape);
signature!(flight::Recorded::handle:
    fn(&mut flight::Recorded, core::time::Instant, core::io::Input<'_>));
signature!(flight::Recorded::poll:
    fn(&mut flight::Recorded, &mut core::wire::FrameBuf) -> Option<core::io::Output>);
signature!(flight::Recorded::received:
    fn(&mut flight::Recorded) -> Option<core::quality::Reception>);
signature!(flight::Recorded::keep: fn(&mut flight::Recorded));
alias!(<flight::Recorded as Deref>::Target = core::Cluster);

fields!(flight::Replayed { inputs: u64, outputs: u64, difference: Option<flight::Difference> });
default!(flight::Replayed);

fields!(flight::Step<'a> { at: core::time::Instant, what: flight::What<'a> });

open_fields!(flight::Tape {});
signature!(flight::Tape::copy: fn(&flight::Tape) -> Vec<flight::Part>);
default!(flight::Tape);

variants!(flight::Unreadable { Format, Damaged, Version(String) });

variants!(flight::What<'a> { Told(core::io::Input<'a>), Said(core::io::Output) });

signature!(flight::records::all: fn(&Path) -> Vec<(u32, PathBuf)>);
signature!(flight::records::dir: fn(&Path) -> PathBuf);
signature!(flight::records::find: fn(&Path, &str, core::time::Instant) -> Option<(u32, PathBuf)>);
signature!(flight::records::next: fn(&Path) -> io::Result<PathBuf>);
signature!(flight::records::read: fn(&Path) -> io::Result<flight::Record>);
signature!(flight::records::thin_out: fn(&Path, usize));
