//! The released names of `latido::supervisor`.

use std::ffi::OsString;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::time::Duration;

use latido::{config, platform, runtime, supervisor, tell};

use latido::supervisor as _;
use latido::supervisor::Hands as _;

constant!(supervisor::EXIT_AGAIN: u8);
constant!(supervisor::EXIT_BUSY: u8);
constant!(supervisor::EXIT_CONFIG: u8);
constant!(supervisor::EXIT_REFUSED: u8);
signature!(supervisor::addresses: fn(&config::Config) -> Vec<runtime::NotedAddress>);
signature!(supervisor::guardian: fn() -> Option<OwnedFd>);
signature!(supervisor::guardian_pid: fn() -> Option<u32>);
signature!(supervisor::is_gone: fn() -> bool);
signature!(supervisor::is_started_again: fn() -> bool);
signature!(supervisor::release_addresses: fn(&config::Config) -> Result<Vec<String>, String>);
signature!(supervisor::release_noted: fn(&Path) -> Result<Vec<String>, String>);
signature!(supervisor::run:
    fn(&supervisor::Plan, &platform::signal::Signals, &mut dyn supervisor::Hands) -> u8);
signature!(supervisor::services: fn(&config::Config) -> Vec<runtime::NotedService>);

open_fields!(supervisor::Guard {});
signature!(supervisor::Guard::new: fn(PathBuf) -> supervisor::Guard);

signature!(supervisor::Hands::release:
    fn(&mut (dyn supervisor::Hands + 'static)) -> Result<Vec<String>, String>);
signature!(supervisor::Hands::say: fn(&mut (dyn supervisor::Hands + 'static), tell::Level, &str));
signature!(supervisor::Hands::begin:
    fn(&mut (dyn supervisor::Hands + 'static)) -> Option<Duration>);
signature!(supervisor::Hands::look: fn(&mut (dyn supervisor::Hands + 'static)) -> Option<Duration>);
const _: () = {
    struct Own;
    impl supervisor::Hands for Own {
        fn release(&mut self) -> Result<Vec<String>, String> {
            crate::any()
        }
        fn say(&mut self, _: tell::Level, _: &str) {
            crate::any()
        }
    }
};

fields!(supervisor::Patience {
    quick: Duration,
    free: u32,
    first_wait: Duration,
    longest_wait: Duration,
    release_from: Duration,
});
default!(supervisor::Patience);

fields!(supervisor::Plan {
    program: PathBuf,
    args: Vec<OsString>,
    hold_back: bool,
    refused: u8,
    patience: supervisor::Patience,
});

fields!(supervisor::Release { runtime_dir: PathBuf });
