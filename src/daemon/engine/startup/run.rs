//! The life of one engine: reading the configuration, serving, and the end.
use super::Startup;
use crate::children::programs::Programs;
use crate::children::uplinks::UplinkRouting;
use crate::reload::{leftovers, removed_groups};
use crate::sensors::own_network;
use crate::state::options::{EXIT_AGAIN, EngineOptions};
use crate::state::shared_threads::SharedThreads;
use crate::store::notes::{OwnedResources, note, record_not_stopped};
use crate::store::state_writer::StateWriters;
use crate::store::{adoption, downtime, leases, voters};
use crate::supervisor;
use latido_api::history::{self, Journal};
use latido_api::problems::ProblemKind;
use latido_api::{Level, Names};
use latido_config::NodeConfig;
use latido_config::lease::Silencer;
use latido_core::time::Instant;
use latido_driver::state::Defects;
use latido_messages::Message;
use latido_node::logging;
use latido_node::logging::Logger;
use latido_node::logging::systemd::SdNotify;
use latido_node::run_dir::Adoption;
use latido_node::run_dir::last_good;
use latido_node::run_dir::{self, RuntimeDir};
use latido_platform::signal::Signals;
use latido_platform::{clock, sched, signal};
use latido_resource::kinds::KINDS;
use std::io::Write as _;
use std::sync::Arc;

/// Runs the engine and returns its exit code for the supervisor.
pub fn run(options: &EngineOptions) -> u8 {
    let started = clock::now();
    latido_platform::watchdog::inherit();
    // Rename the process: started as /proc/self/exe, it would be "exe" to `pgrep` and `top`.
    let _ = rustix::thread::set_name(c"latido");
    let again = supervisor::is_started_again();
    latido_import::remember_host_names(&options.state_dir);
    latido_config::node_name::keep_node_name_in(&options.state_dir);
    // Read the file before creating the directory, so that an invalid one leaves nothing behind.
    let read = if again { None } else { read_first(options) };
    if read.is_none() && !again && !can_resume(options) {
        return supervisor::EXIT_CONFIG;
    }
    let runtime = match RuntimeDir::open(&options.runtime_dir) {
        Ok(runtime) => runtime,
        Err(error) if error.busy() => return refuse(supervisor::EXIT_BUSY, &error.to_string()),
        Err(error) => {
            return refuse(final_at_first(again, supervisor::EXIT_BUSY), &error.to_string());
        }
    };
    if read.is_some() {
        last_good::keep_file(&options.source, runtime.path());
    }
    let Some(config) = read.or_else(|| in_force(options, &runtime)) else {
        return supervisor::EXIT_CONFIG;
    };
    let me = match config.local_node(options.node.as_deref()) {
        Ok(me) => me,
        // Report a temporary failure: the host name may be set before the next attempt.
        Err(error) => return refuse(supervisor::EXIT_BUSY, &error),
    };
    // Only the first engine checks for a rival daemon: a restarted one keeps its addresses.
    if !again
        && let Some((other, address)) =
            run_dir::rival(runtime.path(), &supervisor::addresses(&config))
    {
        let why = format!(
            "another latido daemon also manages {address}: {other}. Nothing was changed. Stop it \
             first (`latido stop --runtime-dir {}`), or remove the address from one of the two \
             files",
            other.dir.display()
        );
        return refuse(supervisor::EXIT_BUSY, &why);
    }
    if !again && Adoption::offered(runtime.path()).is_none() {
        match latido_resource::own_address(&config) {
            Ok(None) => {}
            Ok(Some(why)) => return refuse(supervisor::EXIT_CONFIG, &why),
            Err(error) => return refuse(supervisor::EXIT_REFUSED, &error),
        }
    }
    let kept = last_good::is_kept(&options.runtime_dir);
    if !again {
        leftovers::inherit(&config, &runtime);
        if let Err(error) = last_good::keep(&config, &runtime) {
            last_good::forget(&runtime);
            eprintln!("latido: cannot save a copy of the configuration: {error}");
        }
    }
    if again && supervisor::is_gone() {
        let why = "the supervisor was also killed: this engine exits without starting anything";
        return refuse(supervisor::EXIT_BUSY, why);
    }
    match serve(options, &config, me, &runtime, started) {
        Ok(code) => {
            if code == 0 {
                last_good::forget(&runtime);
                KINDS.iter().for_each(|kind| kind.shut_down(&config));
            }
            code
        }
        Err(error) => {
            if !kept && !again {
                // Discard the saved configuration, which never became active.
                last_good::forget(&runtime);
            }
            refuse(final_at_first(again, supervisor::EXIT_REFUSED), &error)
        }
    }
}

/// Whether a daemon's first engine may start although the configuration file is invalid. This is
/// allowed if the previous daemon used the same file and was killed, so that its resources keep
/// running even if the file is being edited.
fn can_resume(options: &EngineOptions) -> bool {
    let same = last_good::source(&options.runtime_dir).as_ref() == Some(&options.source);
    if same {
        eprintln!(
            "latido: the previous daemon was killed: continuing with the last good \
             configuration. Fix the file, then run `latido reload`"
        );
    }
    same
}

/// Reads the configuration file for the first engine. DHCP or a cloud provider may set the host
/// name late in the boot, so under a service manager this waits a while for the host name to match
/// a node.
fn read_first(options: &EngineOptions) -> Option<NodeConfig> {
    const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(10);
    const POLL_INTERVAL: std::time::Duration = std::time::Duration::from_millis(250);
    let (before, begun) = (rustix::system::uname(), std::time::Instant::now());
    let config = read_file(options)?;
    let waits = options.node.is_none() && SdNotify::from_env().is_heard();
    while waits && config.find_node(None).is_err() && begun.elapsed() < TIMEOUT {
        std::thread::sleep(POLL_INTERVAL);
    }
    // Reread the file if the host name has changed, since that selects the per-node values.
    let renamed = rustix::system::uname().nodename() != before.nodename();
    if renamed { read_file(options) } else { Some(config) }
}

/// Reads the configuration file and prints its diagnostics. Returns `None` if the file is invalid.
fn read_file(options: &EngineOptions) -> Option<NodeConfig> {
    let loaded = latido_import::load_as(&options.source, options.node.as_deref());
    latido_config::print_all(&loaded.diagnostics);
    loaded.config
}

/// The configuration for a restarted engine. Prefers the saved copy: the file may be half edited.
fn in_force(options: &EngineOptions, runtime: &RuntimeDir) -> Option<NodeConfig> {
    last_good::recall(&options.source, runtime).or_else(|| {
        eprintln!("latido: the saved configuration is missing: reading the file instead");
        let config = read_file(options)?;
        // Save the configuration, so that the next engine does not warn again.
        let _ = last_good::keep(&config, runtime);
        Some(config)
    })
}

/// The exit code after a failed start. A first engine returns `code`, which ends the supervisor
/// too, since the next would also fail. If an engine has run before, a retry is worthwhile.
fn final_at_first(again: bool, code: u8) -> u8 {
    if again { 1 } else { code }
}

fn refuse(code: u8, why: &str) -> u8 {
    // Not `eprintln!`, which panics if stderr is full.
    let _ = writeln!(std::io::stderr(), "latido: {why}");
    code
}

fn serve(
    options: &EngineOptions,
    config: &NodeConfig,
    me: usize,
    runtime: &RuntimeDir,
    started: Instant,
) -> Result<u8, String> {
    let ctx = |what: &'static str| move |error: std::io::Error| format!("{what}: {error}");
    let wanted = [signal::TERMINATE, signal::INTERRUPT, signal::HANGUP, signal::REPLACE];
    let signals = Signals::install(&wanted).map_err(ctx("cannot handle signals"))?;
    let voters = voters::VoterListFile::new(config, &options.state_dir, me);
    let in_force = voters.check()? == voters::VoterListState::InForce;
    let leases = leases::LeaseNote::read(config, &options.state_dir, me)?;
    // Reject invalid settings before anything has started.
    latido_config::settings(config, me, in_force, Silencer::Lifetime)?;
    let (mut memory, remembered) = runtime.memory().map_err(|error| error.to_string())?;
    let remembered = last_good::rename(remembered, runtime);
    let adoption =
        adoption::begin(config, runtime.path()).map_err(ctx("cannot record the initial state"))?;
    // After an adoption the saved state is stale, because the old daemon has run since.
    let remembered = remembered.filter(|_| adoption.is_none());
    // The previous engine's list is stale.
    let _ = runtime.note_not_stopped(&[]);
    let warnings = note(runtime, &OwnedResources::of(config), supervisor::guardian_pid());
    let log_settings = logging::LogSettings::new(config.log.clone());
    let (logger, notices) =
        logging::start(log_settings, Names::of(config)).map_err(ctx("cannot start logging"))?;
    logger.receive_log(config.log.debug);
    introduce(config, me, &logger);
    let defects = Defects::default();
    keep_history(options, config, me, &logger, &defects).map_err(ctx("cannot open the history"))?;
    let threads = SharedThreads::default();
    let writers = StateWriters { threads: &threads, logger: &logger, defects: &defects };
    let voters = voters.start_writer(writers).map_err(ctx("cannot create a queue"))?;
    warnings.into_iter().for_each(|warning| logger.say(Level::Warning, warning));

    let place = (runtime.path(), &logger);
    let (mut programs, conditions) =
        Programs::new(config, me, place, &defects).map_err(ctx("cannot open a descriptor"))?;
    let routing = UplinkRouting::new(config, &config.nodes[me], runtime.path());
    let routing = Arc::new(routing);
    let startup = Startup {
        options,
        config,
        me,
        runtime,
        logger: &logger,
        threads: &threads,
        defects,
        conditions,
        handle: Default::default(),
        routing,
        adoption,
    };
    let noted = (voters, leases);
    let (mut engine, server) =
        startup.engine(in_force, remembered, noted, signals, notices, started)?;
    if supervisor::is_started_again() {
        resume(&startup).map_err(ctx("cannot start a thread"))?;
    }
    programs.start(config).map_err(ctx("cannot start a thread"))?;
    sched::finish_start_up();
    let code = engine.run(&mut memory);
    if code == EXIT_AGAIN {
        engine.cut_off();
        exit_for_restart(config, &logger);
    }
    if code == 0 {
        record_not_stopped(runtime, config, engine.not_stopped());
        engine.end_record(&logger);
    }
    engine.dismiss(code == 0).end(code == 0, &logger);
    programs.end(code == 0, &logger);
    drop(server);
    if code == 0 {
        restore_machine(&startup);
    }
    logger.finish();
    Ok(code)
}

/// Undoes what the daemon has changed in the kernel, at an orderly shutdown.
fn restore_machine(startup: &Startup<'_>) {
    let runtime = startup.runtime.path();
    startup.routing.end();
    KINDS.iter().for_each(|kind| kind.release(runtime));
    own_network::restore_arp_settings(runtime);
}

/// The further work of an engine that follows a reload or a crash.
fn resume(startup: &Startup<'_>) -> std::io::Result<()> {
    let Startup { config, me, runtime, .. } = *startup;
    last_good::compare(config, me, runtime.path())?;
    removed_groups::watch(config, runtime.path(), startup.handle.clone())
}

/// Starts recording events on disk.
fn keep_history(
    options: &EngineOptions,
    config: &NodeConfig,
    me: usize,
    logger: &Logger,
    defects: &Defects,
) -> std::io::Result<()> {
    let node = config.nodes.get(me).map_or("", String::as_str);
    let place = history::place(&options.state_dir, &config.cluster, node);
    let defects = defects.clone();
    let notify = move |problem: Option<&Message>| match problem {
        Some(why) => _ = defects.set((ProblemKind::StateDir, "history"), why.clone()),
        None => defects.clear((ProblemKind::StateDir, "history")),
    };
    let journal = Journal::open(&place, node, notify)?;
    downtime::note_start(&journal, &options.runtime_dir);
    logger.keep_history(journal);
    Ok(())
}

/// Exits immediately, because the peers get no heartbeats until the next engine starts. The kernel
/// cleans up as after a crash; only the log is flushed.
fn exit_for_restart(config: &NodeConfig, logger: &Logger) -> ! {
    if let Some(priority) = config.realtime {
        sched::hurry(std::process::id(), priority);
    }
    logger.finish_within(config.timing.dead / 4);
    std::process::exit(i32::from(EXIT_AGAIN))
}

/// Logs the node, the quorum rule and its consequences.
fn introduce(config: &NodeConfig, me: usize, logger: &Logger) {
    let name = config.nodes.get(me).map_or("?", String::as_str);
    let version = env!("CARGO_PKG_VERSION");
    let cluster = &config.cluster;
    logger.say(Level::Info, format!("latido {version}: node {name} of cluster {cluster}"));
    match config.rule {
        latido_config::Rule::AssumeDead => logger.say(
            Level::Warning,
            "rule assume-dead: a silent peer is assumed dead; if all links fail, both nodes run \
             every group",
        ),
        latido_config::Rule::Fencing => logger.say(
            Level::Info,
            "rule fencing: no takeover from a silent peer until it is proven to be off",
        ),
        latido_config::Rule::Majority => logger.say(
            Level::Info,
            "rule majority: owning a group requires grants from more than half of the nodes",
        ),
    }
    if !config.keys.authenticated {
        logger.say(
            Level::Warning,
            "unauthenticated: with method crc, anyone on the network can forge heartbeats; add a \
             sha1 key to authkeys",
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::ConfigSource;
    use latido_testing::TempDir;

    #[test]
    fn a_first_engine_without_its_directory_is_not_started_again() {
        let dir = TempDir::new();
        let config = dir.join("latido.toml");
        let keys = dir.join("keys");
        std::fs::write(&keys, format!("use 1\n1 {}\n", "0123456789abcdef".repeat(4)))
            .expect("keys");
        let text = format!(
            "[cluster]\nname = \"t\"\nnodes = [\"a\", \"b\"]\n[quorum]\nrule = \
             \"assume-dead\"\n[keys]\nfile = \"{}\"\n[[link]]\nudp = \"broadcast\"\n\
             interface = \"eth0\"\n",
            keys.display()
        );
        std::fs::write(&config, text).expect("configuration");
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o600);
        std::fs::set_permissions(&keys, private).expect("mode");
        let source = ConfigSource::Latido(config);
        let options = EngineOptions {
            source,
            node: Some("a".into()),
            runtime_dir: "/dev/null/x".into(),
            state_dir: "/dev/null/x".into(),
        };
        assert_eq!(run(&options), supervisor::EXIT_BUSY);
        assert_eq!(final_at_first(true, supervisor::EXIT_BUSY), 1);
    }

    #[test]
    fn what_was_in_force_by_another_file_does_not_stand_in_for_a_missing_one() {
        let dir = TempDir::new();
        std::fs::write(dir.join("last-good.toml"), "").expect("a copy");
        std::fs::write(dir.join("last-good.source"), "latido /elsewhere.toml").expect("its origin");
        let options = EngineOptions {
            source: ConfigSource::Latido(dir.join("missing.toml")),
            node: Some("a".into()),
            runtime_dir: dir.to_path_buf(),
            state_dir: dir.to_path_buf(),
        };
        assert_eq!(run(&options), supervisor::EXIT_CONFIG);
        assert!(!dir.join("lock").exists(), "the runtime directory was not touched");
    }
}
