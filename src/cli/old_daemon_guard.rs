//! Protection against a keepalived, ucarp or Heartbeat that manages one of Latido's addresses.
use latido_api::Client;
use latido_config::ConfigSource;
use latido_engine::supervisor;
use latido_import::load_without_keys;
use latido_inspect::old_daemons::{OldDaemon, OldProgram, conflict};
use latido_messages::{Message, msg};
use latido_node::run_dir::Adoption;
use latido_platform::threads;
use std::path::Path;
use std::time::{Duration, Instant};

/// Seconds between looks at the other daemons' traces while Latido runs.
const LOOK_SECONDS: u32 = 10;
/// A search reads all processes and whole configurations. One that has found no conflict is
/// repeated after this time, or when a trace or Latido's configuration changes.
const SEARCH_AGAIN: Duration = Duration::from_secs(120);

fn find(source: &ConfigSource, daemons: Vec<OldDaemon>) -> Option<Message> {
    let daemons = Some(daemons).filter(|all| !all.is_empty())?;
    let (problem, fix) = conflict(&daemons, &load_without_keys(source).config?)?;
    Some(msg!(old_daemon_problem, problem, fix))
}

/// Refuses the engine's first start if a conflicting daemon is found. A conflicting daemon that
/// appears later is reported in the status.
// If inlined, this function's stack frame would stay in use for as long as the engine runs.
#[inline(never)]
pub(super) fn start(source: &ConfigSource, runtime: &Path) -> Result<(), Message> {
    if !supervisor::is_started_again() && Adoption::offered(runtime).is_none() {
        // Ignore stopped services that the guard drop-in blocks. If Latido refused too, nothing
        // would serve.
        let mut daemons = OldDaemon::all();
        daemons.retain(|it| it.pid.is_some() || !it.program.guard_file().exists());
        find(source, daemons).map_or(Ok(()), Err)?;
    }
    if OldProgram::ALL.into_iter().any(OldProgram::is_installed) {
        let (source, runtime) = (source.clone(), runtime.to_owned());
        // Ignore the error: the engine itself reports when threads cannot start.
        let _ = threads::OLD_DAEMONS.start(move || watch(&source, &runtime));
    }
    Ok(())
}

fn watch(source: &ConfigSource, runtime: &Path) {
    let mut problem = None;
    let mut harmless = None;
    loop {
        match &problem {
            Some(problem) => warn(problem, runtime),
            None => std::thread::sleep(Duration::from_secs(LOOK_SECONDS.into())),
        }
        let traces = OldProgram::ALL.map(OldProgram::traces);
        let state = (traces, source.path().metadata().and_then(|it| it.modified()).ok());
        if harmless.is_some_and(|(seen, until)| seen == state && Instant::now() < until) {
            continue;
        }
        let is_suspected = traces.iter().any(Option::is_some);
        problem = is_suspected.then(|| find(source, OldDaemon::all())).flatten();
        harmless = problem.is_none().then(|| (state, Instant::now() + SEARCH_AGAIN));
    }
}

/// Shows the problem in the status until the next look.
fn warn(problem: &Message, runtime: &Path) {
    for _ in 0..LOOK_SECONDS {
        // Ignore the error: the engine may be shutting down.
        let _ = Client::connect(runtime).and_then(|mut client| client.warn(problem));
        std::thread::sleep(Duration::from_secs(1));
    }
}
