//! The released names of `latido::board`.

use std::path::Path;

use latido::{board, config};

use latido::board as _;
use latido::board::card as _;
use latido::board::card::Done as _;
use latido::board::doctor as _;

signature!(board::all: fn() -> Vec<board::Profile>);
signature!(board::detect: fn(&Path) -> (Option<String>, Option<board::Profile>));
signature!(board::first_config: fn(&board::Profile, &board::Wish) -> String);
signature!(board::named: fn(&str) -> Result<board::Profile, String>);

fields!(board::Gpio {
    label: String,
    owner: u32,
    standby: u32,
    alarm: u32,
    button: u32,
    relay: u32,
    sense: u32,
    beat_out: u32,
    beat_in: u32,
    watchdog: Option<u32>,
});

fields!(board::Profile {
    name: String,
    title: String,
    models: Vec<String>,
    targets: Vec<String>,
    interfaces: Vec<String>,
    uart: board::Uart,
    watchdog: board::Watchdog,
    gpio: Option<board::Gpio>,
    traps: Vec<board::Trap>,
});

fields!(board::Trap { what: String, cure: String });

fields!(board::Uart {
    device: String,
    max: u32,
    level: String,
    pins: String,
    boot: Vec<String>,
    console: Vec<String>,
    services: Vec<String>,
});

fields!(board::Watchdog { device: String, driver: String, max: String });

fields!(board::Wish {
    cluster: String,
    nodes: [String; 2],
    interface: String,
    address: String,
    serial: bool,
    keys: String,
});

signature!(board::card::add: fn(
    &board::Profile,
    &Path,
    &Path,
    &board::card::Cargo<'_>,
) -> Result<board::card::Done, String>);

fields!(board::card::Cargo<'a> {
    program: &'a Path,
    config: Option<&'a Path>,
    keys: Option<&'a Path>,
    enable: bool,
});

alias!(board::card::Done = Vec<String>);

signature!(board::doctor::look:
    fn(&Path, Option<&board::Profile>, Option<&config::Config>) -> Vec<board::doctor::Finding>);

fields!(board::doctor::Finding {
    topic: &'static str,
    level: board::doctor::Level,
    what: String,
    cure: String,
});

variants!(board::doctor::Level { Good, Note, Warning, Fault });
signature!(board::doctor::Level::word: fn(board::doctor::Level) -> &'static str);
