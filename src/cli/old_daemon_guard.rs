//! Protection against a keepalived, ucarp or Heartbeat that manages one of Latido's addresses.
use latido_api::Client;
use latido_config::ConfigSource;
use latido_engine::{Adoption, supervisor};
use latido_import::load_without_keys;
use latido_inspect::old_daemons::{OldDaemon, OldProgram, conflict};
use latido_messages::{Message, msg};
use latido_platform::thread;
use std::path::Path;
use std::time::Duration;

/// Seconds between searches for a conflicting daemon while Latido runs.
const SEARCH_SECONDS: u32 = 10;
const STACK: usize = 512 << 10;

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
        let _ = thread::start("old daemons", STACK, move || watch(&source, &runtime));
    }
    Ok(())
}

fn watch(source: &ConfigSource, runtime: &Path) {
    std::thread::sleep(Duration::from_secs(SEARCH_SECONDS.into()));
    loop {
        let is_suspected = OldProgram::ALL.into_iter().any(OldProgram::may_be_active);
        let Some(problem) = is_suspected.then(|| find(source, OldDaemon::all())).flatten() else {
            std::thread::sleep(Duration::from_secs(SEARCH_SECONDS.into()));
            continue;
        };
        for _ in 0..SEARCH_SECONDS {
            // Ignore the error: the engine may be shutting down.
            let _ = Client::connect(runtime).and_then(|mut client| client.warn(&problem));
            std::thread::sleep(Duration::from_secs(1));
        }
    }
}
