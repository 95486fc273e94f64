//! The released names of `latido::history`.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use latido::{history, platform};

use crate::unnamed;

use latido::history as _;

constant!(history::BATCH: usize);
constant!(history::ELSEWHERE: &'static str);
constant!(history::EVENTS: [(&'static str, &'static str); 30]);
signature!(history::availability:
    fn(&[history::Record], &str, history::Span) -> history::Availability);
signature!(history::merge: fn(Vec<Vec<history::Record>>) -> Vec<history::Record>);
signature!(history::others: fn(&Path) -> Vec<Vec<history::Record>>);
signature!(history::place: fn(&Path, &str, &str) -> PathBuf);
signature!(history::places: fn(&Path) -> Vec<PathBuf>);
signature!(history::read: fn(&Path) -> Vec<history::Record>);
signature!(history::settle_times: fn(&mut [history::Record]));

fields!(history::Availability {
    known: history::Span,
    outages: Vec<history::Outage>,
    moves: BTreeMap<String, u32>,
});
signature!(history::Availability::down: fn(&history::Availability, bool) -> f64);
signature!(history::Availability::ratio: fn(&history::Availability) -> Option<f64>);
signature!(history::Availability::nines: fn(&history::Availability) -> Option<f64>);
signature!(history::Availability::longest: fn(&history::Availability) -> Option<&history::Outage>);
signature!(history::Availability::day: fn(&history::Availability, history::Span) -> history::Day);
signature!(history::Availability::reaches:
    fn(&history::Availability, history::Objective) -> Option<bool>);
default!(history::Availability);
signature!(history::Availability::until_removed:
    fn(history::Availability) -> history::Availability);

fields!(history::Day { span: history::Span, known: f64, unplanned: f64, planned: f64 });
default!(history::Day);

open_fields!(history::Journal {});
signature!(history::Journal::start:
    fn(&Path, &str, Box<dyn Fn(Option<&str>) + Send>) -> io::Result<history::Journal>);
signature!(history::Journal::note: fn(&history::Journal, history::Record) -> u64);
signature!(history::Journal::place: fn(&history::Journal) -> &Path);
signature!(history::Journal::last: fn(&history::Journal) -> u64);
signature!(history::Journal::since: fn(&history::Journal, u64) -> Vec<history::Record>);
signature!(history::Journal::listen:
    fn(&history::Journal) -> io::Result<Arc<platform::process::Wake>>);
signature!(history::Journal::finish: fn(&history::Journal, Duration));
signature!(history::Journal::open: fn(
    &Path,
    &str,
    Box<dyn Fn(Option<&unnamed::Message>) + Send + 'static>,
) -> io::Result<history::Journal>);

fields!(history::Objective { 0: f64 });
signature!(history::Objective: fn(f64) -> history::Objective);
default!(history::Objective);

fields!(history::Outage { span: history::Span, lasts: bool, planned: bool, cause: String });
default!(history::Outage);

fields!(history::Record {
    number: u64,
    node: String,
    time: f64,
    boot: String,
    up_us: u64,
    event: String,
    level: String,
    group: Option<String>,
    peer: Option<String>,
    link: Option<String>,
    term: Option<history::Term>,
    cause: Option<String>,
    took_ms: Option<f64>,
    lost_ms: Option<f64>,
    by: Option<String>,
    text: String,
    message: Option<unnamed::MessageSource>,
    resource: Option<String>,
});
signature!(history::Record::new: fn(&str, &str, &'a str) -> history::Record);
signature!(history::Record::is_of_group: fn(&history::Record) -> bool);
default!(history::Record);
signature!(history::Record::saying: fn(&str, &str, &unnamed::Message) -> history::Record);
signature!(history::Record::says: fn(&history::Record) -> unnamed::Message);

open_fields!(history::Ring {});
signature!(history::Ring::new: fn(PathBuf, u64) -> history::Ring);
signature!(history::Ring::append: fn(&history::Ring, &[history::Record]) -> io::Result<()>);
signature!(history::Ring::last: fn(&history::Ring) -> Option<(u64, bool)>);
signature!(history::Ring::read: fn(&history::Ring) -> Vec<history::Record>);
signature!(history::Ring::each: fn(&history::Ring, Box<dyn FnMut(history::Record) + 'a>));

fields!(history::Span { from: f64, to: f64 });
signature!(history::Span::seconds: fn(&history::Span) -> f64);
signature!(history::Span::within: fn(&history::Span, history::Span) -> history::Span);
default!(history::Span);

fields!(history::Term { count: u32, node: String });
default!(history::Term);
