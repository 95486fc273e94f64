//! `latido witness`: a voter that runs no groups, for one cluster or for thousands.
//!
//! It keeps no state on disk. After a start it does not vote until any earlier grants have expired,
//! unless its predecessor was stopped cleanly and has handed them over.
//!
//! ```text
//!  nodes ◄──► network ◄──► event_loop ──► fleet ──► one site for each cluster
//!                              ▲
//!                              │ short jobs
//!  commands ──► socket ──► control ◄── companions: etcd, metrics
//! ```
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod companions;
mod control;
mod event_loop;
mod fleet;
mod floods;
mod messages;
mod network;
mod restart;
mod routes;
mod site;
mod socket;

use control::WitnessControl;
use event_loop::WitnessLoop;
use fleet::Fleet;
use latido_api::Names;
use latido_api::witness::HandOver;
use latido_config::{Diagnostic, Log, WitnessConfig};
use latido_node::logging;
use latido_platform::mailbox::mailbox;
use latido_platform::process::Wake;
use latido_platform::signal::{self, Signals};
use latido_platform::{clock, sched};
use log::{info, warn};
use network::WitnessNetwork;
use restart::{RestartFile, WitnessLegacy};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

/// The lowest real-time priority, which is enough to preempt ordinary processes.
const PRIORITY: u8 = 1;
/// The stack size of the threads other than the event loop, in bytes.
const STACK: usize = 512 << 10;

/// A closure that calls [`WitnessConfig::load`].
pub type WitnessLoader =
    Box<dyn Fn() -> (Result<WitnessConfig, String>, Vec<Diagnostic>) + Send + Sync>;

/// Runs until SIGTERM or SIGINT, and calls `load` for each reload. Returns the exit code.
///
/// # Errors
/// The witness cannot start.
pub fn serve(
    config: WitnessConfig,
    load: WitnessLoader,
    runtime_dir: Option<PathBuf>,
    debug: u8,
) -> Result<u8, String> {
    let describe = |what: &'static str| move |error: io::Error| format!("{what}: {error}");
    let wanted = [signal::TERMINATE, signal::INTERRUPT, signal::HANGUP];
    let signals = Signals::install(&wanted).map_err(describe("cannot handle signals"))?;
    let settings = logging::LogSettings::new(Log { debug, ..Log::default() });
    let (logger, _) =
        logging::start(settings, Names::default()).map_err(describe("cannot start logging"))?;
    logger.receive_log(debug);
    let network = WitnessNetwork::open(&config)?;
    let restart = runtime_dir.as_deref().and_then(|dir| RestartFile::new(dir, &config));
    let legacy = restart.as_ref().and_then(RestartFile::take);
    introduce(&config, legacy.is_some());
    let mut fleet = Fleet::new(&config, logger.clone(), debug > 0);
    let (jobs, sender) = mailbox(8).map_err(describe("cannot create a queue"))?;
    let reload = Arc::new(Wake::new().map_err(describe("cannot create a queue"))?);
    let control = Arc::new(WitnessControl::new(config, load, sender, &mut fleet));
    match legacy {
        Some((WitnessLegacy::Votes(votes), _)) => fleet.inherit(votes, clock::now()),
        Some((WitnessLegacy::Seat(holder), at)) => _ = control.predecessor.set((holder, at)),
        None => {}
    }
    // Other threads start before the priority is raised, so that they do not inherit it.
    socket::start(control.clone(), runtime_dir.as_deref(), reload.clone())
        .and_then(|()| companions::start(&control))
        .map_err(describe("cannot start a thread"))?;
    become_real_time();
    let engine = WitnessLoop { fleet, network, signals, jobs, reload };
    let ended = event_loop::run(engine).map_err(describe("the event loop failed"));
    logger.say(latido_api::Level::Notice, "shutting down: this witness no longer votes");
    let ended = ended.map(|fleet| hand_over(fleet, &control, restart.as_ref()));
    logger.finish();
    ended.map(|()| 0)
}

/// Leaves the votes to the next start, or to the next holder of the seat.
fn hand_over(fleet: Fleet, control: &WitnessControl, restart: Option<&RestartFile>) {
    let now = clock::now();
    let legacy = match fleet.hand_over(now) {
        None => return,
        Some((None, votes)) => WitnessLegacy::Votes(votes),
        Some((Some(tenure), votes)) => {
            control.release_seat(HandOver { tenure, votes });
            WitnessLegacy::Seat(tenure.holder)
        }
    };
    if let Some(file) = restart {
        file.leave(legacy, now);
    }
}

fn introduce(config: &WitnessConfig, is_restarted: bool) {
    let when = match &config.etcd {
        Some(etcd) => format!("it votes only while it holds seat {} in etcd", etcd.seat),
        None if is_restarted => "it continues with the votes from before its restart".to_owned(),
        None => "it keeps no state, so it does not vote for the first 10 s".to_owned(),
    };
    let (version, name) = (env!("CARGO_PKG_VERSION"), &config.name);
    let (clusters, links) = (config.cluster_summary(), config.link_summary());
    info!("latido {version}: witness {name} of {clusters}, on {links}; {when}");
    for served in config.clusters.iter().filter(|served| !served.keys.authenticated) {
        warn!("cluster {}: unauthenticated: anyone can forge frames", served.cluster);
    }
}

/// Requests real-time priority and locked memory. Neither is required: a late vote makes a takeover
/// slow, but not unsafe.
fn become_real_time() {
    sched::prefault_stack();
    let refused = [sched::realtime(PRIORITY), sched::lock_memory()];
    for refused in refused.into_iter().filter_map(Result::err) {
        warn!("{refused}");
    }
}
