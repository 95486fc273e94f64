//! The released names of `latido::resource`.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use latido::{config, core, platform, resource};

use crate::unnamed;

use latido::resource as _;
use latido::resource::Report as _;

signature!(resource::act: fn(&str) -> u8);
signature!(resource::answer: fn(&str, &[String]) -> Option<u8>);
signature!(resource::described: fn(&config::Ocf) -> Option<String>);
signature!(resource::is_same: fn(&config::Resource, &config::Resource) -> bool);
signature!(resource::missing: fn(&config::Config) -> Vec<String>);
signature!(resource::own_address: fn(&config::Config) -> Result<Option<String>, String>);
signature!(resource::processes_of: fn(&config::Resource) -> Option<(String, Option<String>)>);
signature!(resource::read_on: fn(&Path));
signature!(resource::refuse_own: fn(&config::Config) -> Result<(), String>);
signature!(resource::started_at_boot: fn(&config::Config) -> Vec<(String, String)>);

open_fields!(resource::Board {});
signature!(resource::Board::of: fn(&resource::Board, usize) -> Vec<resource::Known>);
signature!(resource::Board::checked: fn(&resource::Board, usize, usize, usize, (String, bool)));
default!(resource::Board);
signature!(resource::Board::note_check:
    fn(&resource::Board, (usize, usize), usize, unnamed::CheckStatus, bool));

fields!(resource::Contest {
    group: core::id::GroupId,
    interface: u32,
    ours: [u8; 6],
    holder: platform::neighbour::Holder,
    heard: bool,
});

variants!(resource::Health {
    NotAsked,
    Runs,
    Stopped,
    Failed(String),
    LeftAlone(String),
    Unknown(String),
    Stray,
    Unpromoted,
});
default!(resource::Health);

fields!(resource::JobResult {
    group: core::id::GroupId,
    job: core::id::JobId,
    outcome: core::io::Outcome,
});

fields!(resource::Known {
    health: resource::Health,
    since: core::time::Instant,
    restarts: u32,
    run: u64,
    means: String,
    last: Option<(core::time::Instant, String)>,
    checks: Vec<(String, bool)>,
    check_details: Vec<unnamed::CheckStatus>,
    checks_patience: Option<core::time::Duration>,
    messages: unnamed::MessageTable,
});
signature!(resource::Known::is_up: fn(&resource::Known) -> bool);
default!(resource::Known);

open_fields!(resource::Leftovers {});
signature!(resource::Leftovers::new: fn(
    Vec<config::Group>,
    Box<dyn Fn(&[config::Group]) -> io::Result<()> + Send + Sync>,
) -> resource::Leftovers);
signature!(resource::Leftovers::begin:
    fn(&resource::Leftovers, Vec<config::Group>) -> io::Result<()>);
signature!(resource::Leftovers::has: fn(&resource::Leftovers, &config::Resource) -> bool);
signature!(resource::Leftovers::settle: fn(&resource::Leftovers));
signature!(resource::Leftovers::forget:
    fn(&resource::Leftovers, &str, Box<dyn Fn(&config::Resource) -> bool + 'a>));

variants!(resource::Moment { Begins, Ended });

open_fields!(resource::Orders {});
signature!(resource::Orders::restart: fn(&resource::Orders, core::id::GroupId, usize));
signature!(resource::Orders::clear: fn(&resource::Orders, core::id::GroupId, usize));
signature!(resource::Orders::checked:
    fn(&resource::Orders, core::id::GroupId, (usize, u64), usize, Option<String>));
signature!(resource::Orders::maintain: fn(&resource::Orders, bool));
signature!(resource::Orders::tell_roles: fn(&resource::Orders, core::id::GroupId, resource::Roles));
signature!(resource::Orders::clear_group: fn(&resource::Orders, core::id::GroupId));
signature!(resource::Orders::answered:
    fn(&resource::Orders, core::id::GroupId, (usize, u64), usize, unnamed::CheckAnswer));
signature!(resource::Orders::wake: fn(&resource::Orders, core::id::GroupId));

open_fields!(resource::Parts {});
signature!(resource::Parts::change:
    fn(&resource::Parts, Vec<resource::Step>) -> Result<Vec<String>, String>);
signature!(resource::Parts::take_back: fn(&resource::Parts) -> Result<(), String>);

alias!(resource::Report = resource::JobResult);
fields!(resource::Report {
    group: core::id::GroupId,
    job: core::id::JobId,
    outcome: core::io::Outcome,
});

open_fields!(resource::Resources {});
signature!(resource::Resources::tell_carrier: fn(
    &resource::Resources,
    Box<dyn Fn(&str, resource::Moment, Duration, &dyn Fn() -> bool) + Send + Sync>,
));
signature!(resource::Resources::orders: fn(&resource::Resources) -> resource::Orders);
signature!(resource::Resources::parts: fn(&resource::Resources) -> resource::Parts);
signature!(resource::Resources::new: fn(
    &[config::Group],
    resource::Who<'_>,
    Arc<[AtomicU64]>,
    fn(resource::JobResult),
) -> io::Result<resource::Resources>);
signature!(resource::Resources::with_priority: fn(
    &[config::Group],
    resource::Who<'_>,
    Arc<[AtomicU64]>,
    fn(resource::JobResult),
    Option<u8>,
) -> io::Result<resource::Resources>);
signature!(resource::Resources::start:
    fn(&resource::Resources, core::id::GroupId, core::id::JobId));
signature!(resource::Resources::stop: fn(&resource::Resources, core::id::GroupId, core::id::JobId));
signature!(resource::Resources::probe:
    fn(&resource::Resources, core::id::GroupId, core::id::JobId));
signature!(resource::Resources::announce: fn(&resource::Resources, core::id::GroupId));
signature!(resource::Resources::set_heard: fn(&resource::Resources, bool));
signature!(resource::Resources::tell_contests:
    fn(&resource::Resources, Box<dyn Fn(resource::Contest) + Send + Sync>));
signature!(resource::Resources::wait_for: fn(&resource::Resources, platform::gate::Cover));
signature!(resource::Resources::keep_output: fn(&resource::Resources, &Path));
signature!(resource::Resources::tell_scripts: fn(&resource::Resources, &[(String, String)]));
signature!(resource::Resources::tell_troubles:
    fn(&resource::Resources, Box<dyn Fn(resource::Trouble) + Send + Sync>));
signature!(resource::Resources::set_lease:
    fn(&resource::Resources, core::id::GroupId, Option<core::time::Instant>));
signature!(resource::Resources::board: fn(&resource::Resources) -> resource::Board);
signature!(resource::Resources::clear_up: fn(&resource::Resources, &Arc<resource::Leftovers>));
signature!(resource::Resources::cut_off: fn(&resource::Resources));
signature!(resource::Resources::shutdown: fn(resource::Resources));
signature!(resource::Resources::trust_gate: fn(&resource::Resources, &platform::gate::Ungated));
signature!(resource::Resources::balance_with: fn(&resource::Resources, Arc<unnamed::Balancer>));
signature!(resource::Resources::tell_health: fn(
    &resource::Resources,
    Box<dyn Fn(core::id::GroupId, unnamed::LocalHealth) + Send + Sync + 'static>,
));

fields!(resource::Roles { wanted: bool, promoted: Option<String>, others: Vec<String> });

fields!(resource::Seen { nodes: Vec<(String, bool)>, groups: Vec<(String, String)> });
signature!(resource::Seen::write: fn(&resource::Seen, &Path) -> io::Result<()>);
default!(resource::Seen);

fields!(resource::Step { gone: Vec<bool>, next: config::Group, new: Vec<bool> });

fields!(resource::Trouble { group: core::id::GroupId, failing: Option<Duration> });

fields!(resource::Who<'a> { node: &'a str, ha_dir: Option<&'a Path>, rule: config::Rule });
