//! The released names of `latido::monitor`.

use std::path::Path;

use latido::{history, monitor};

use latido::monitor as _;

signature!(monitor::downtimes: fn(&Path, history::Span) -> Vec<(String, history::Availability)>);
signature!(monitor::run: fn() -> u8);
signature!(monitor::run_watcher: fn() -> u8);

fields!(monitor::Trap {
    watch: String,
    service: String,
    status: i32,
    summary: String,
    detail: String,
});
signature!(monitor::Trap::datagram: fn(&monitor::Trap, u64, Option<(&str, &str)>) -> String);
signature!(monitor::Trap::command: fn(&monitor::Trap) -> String);
default!(monitor::Trap);
