//! The real-time loop: feeds the core, carries out what it says.
//!
//! One thread, which never blocks and allocates nothing after its start. Everything that can block
//! (scripts, opening of links, files, people) belongs to other threads, which report through
//! bounded mailboxes.
mod admin_state;
mod child_roles;
mod companion_dirs;
mod companions;
pub mod control;
mod downtime;
mod drbd;
mod event_loop;
mod external_inputs;
mod file_sync;
mod gate;
mod health;
mod interfaces;
mod keys;
mod last_good;
mod leases;
mod leftovers;
mod mon;
mod notes;
mod panel;
mod programs;
mod recorder_dumps;
mod reload;
mod reload_conflicts;
mod removed_groups;
mod resource_changes;
mod roles;
mod standby;
mod startup;
mod state_writer;
pub mod supervisor;
mod systemd_status;
mod uplinks;
mod voters;
mod watchdog;
mod web;
mod wires;
pub mod witness;

pub use child_roles::run_child_role;
pub use last_good::source as kept_source;
pub use latido_config::core_config;
pub use watchdog::MANAGER_REBOOTS;

use crate::control::Defects;
use latido_api::history::{self, Journal};
use latido_api::{Level, Names};
use latido_config::lease::Silencer;
use latido_config::{ConfigSource, NodeConfig};
use latido_core::id::GroupId;
use latido_core::time::Instant;
use latido_messages::Message;
use latido_node::logging;
use latido_node::logging::Logger;
use latido_node::logging::systemd::SdNotify;
use latido_node::run_dir::{self, RuntimeDir};
use latido_platform::signal::Signals;
use latido_platform::{clock, sched, signal};
use notes::{OwnedResources, note, tell_not_stopped};
use programs::Programs;
pub use programs::RUNTIME_DIR;
use startup::Startup;
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use uplinks::UplinkRouting;
pub use uplinks::remove_left as remove_left_ways;

/// Exit code of an engine that wants to be started again at once, with what it has learnt.
pub const EXIT_AGAIN: u8 = supervisor::EXIT_AGAIN;

/// What `latido run` was told.
#[derive(Clone, Debug)]
pub struct EngineOptions {
    /// The configuration.
    pub source: ConfigSource,
    /// This node's name, if not `uname -n`.
    pub node: Option<String>,
    /// The runtime directory.
    pub runtime_dir: PathBuf,
    /// Where the list of voters in force is noted.
    pub state_dir: PathBuf,
}

/// Runs the engine until it ends; the exit code is for the supervisor.
// Not inlined: packaging/link looks for it by its name.
#[inline(never)]
pub fn run(options: &EngineOptions) -> u8 {
    let started = clock::now();
    latido_platform::watchdog::inherit();
    // It was started as /proc/self/exe, and `pgrep`, `top` and `killall` would know it as "exe".
    let _ = rustix::thread::set_name(c"latido");
    let again = supervisor::is_started_again();
    // Before the directory is touched: a first engine whose file is bad leaves no trace.
    let read = if again { None } else { read_file(options) };
    if read.is_none() && !again && !goes_on(options) {
        return supervisor::EXIT_CONFIG;
    }
    let runtime = match RuntimeDir::open(&options.runtime_dir) {
        Ok(runtime) => runtime,
        Err(error) if error.busy() => return refuse(supervisor::EXIT_BUSY, &error.to_string()),
        Err(error) => {
            return refuse(final_at_first(again, supervisor::EXIT_BUSY), &error.to_string());
        }
    };
    let Some(config) = read.or_else(|| in_force(options, &runtime)) else {
        return supervisor::EXIT_CONFIG;
    };
    let me = match find_me(&config, options, !again) {
        Ok(me) => me,
        // The next one may find the machine's name set.
        Err(error) => return refuse(supervisor::EXIT_BUSY, &error),
    };
    // An engine's successor keeps what is its own.
    if !again
        && let Some((other, address)) =
            run_dir::rival(runtime.path(), &supervisor::addresses(&config))
    {
        let why = format!(
            "another latido has {address}, too: {other}. Nothing was changed. End it first \
             (`latido stop --runtime-dir {}`), or take the address out of one of the two files",
            other.dir.display()
        );
        return refuse(supervisor::EXIT_BUSY, &why);
    }
    if !again {
        match latido_node::resource::own_address(&config) {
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
            eprintln!("latido: cannot keep a copy of the configuration: {error}");
        }
    }
    if again && supervisor::is_gone() {
        let why = "its supervisor was killed, too: this engine ends before it has begun anything";
        return refuse(supervisor::EXIT_BUSY, why);
    }
    match serve(options, &config, me, &runtime, started) {
        Ok(code) => {
            if code == 0 {
                last_good::forget(&runtime);
            }
            code
        }
        Err(error) => {
            if !kept && !again {
                // It was never in force.
                last_good::forget(&runtime);
            }
            refuse(final_at_first(again, supervisor::EXIT_REFUSED), &error)
        }
    }
}

/// Whether a first engine may do without its file: the daemon before it ran by this same one and
/// was killed. What ran then goes on, whoever is editing the file just now.
fn goes_on(options: &EngineOptions) -> bool {
    let same = last_good::source(&options.runtime_dir).as_ref() == Some(&options.source);
    if same {
        eprintln!(
            "latido: the daemon before this one was killed: this one goes on by the configuration \
             that was in force. Mend the file, then `latido reload`"
        );
    }
    same
}

/// This machine's place among the nodes. Where DHCP or the cloud names machines, a boot may be too
/// early: the `first` engine of a service, which is started again each time it ends, looks for a
/// while.
fn find_me(config: &NodeConfig, options: &EngineOptions, first: bool) -> Result<usize, String> {
    const PATIENCE: std::time::Duration = std::time::Duration::from_secs(10);
    const LOOK: std::time::Duration = std::time::Duration::from_millis(250);
    let begun = std::time::Instant::now();
    loop {
        let found = config.local_node(options.node.as_deref());
        let waits = first && options.node.is_none() && SdNotify::from_env().is_heard();
        if found.is_ok() || !waits || begun.elapsed() >= PATIENCE {
            return found;
        }
        std::thread::sleep(LOOK);
    }
}

/// The configuration as it is written; `None`: it is not valid, which was said.
fn read_file(options: &EngineOptions) -> Option<NodeConfig> {
    let loaded = latido_config::load(&options.source);
    latido_config::print_all(&loaded.diagnostics);
    loaded.config
}

/// What an engine's successor goes on by: the file may be half edited, and waits for a reload.
fn in_force(options: &EngineOptions, runtime: &RuntimeDir) -> Option<NodeConfig> {
    last_good::recall(&options.source, runtime).or_else(|| {
        eprintln!("latido: no copy of the configuration in force is left: the file is read");
        let config = read_file(options)?;
        // Told once is enough.
        let _ = last_good::keep(&config, runtime);
        Some(config)
    })
}

/// What is refused to the first engine would be refused to the next: `code` ends the supervisor
/// too. Where one has run before, it is worth while to try again.
fn final_at_first(again: bool, code: u8) -> u8 {
    if again { 1 } else { code }
}

fn refuse(code: u8, why: &str) -> u8 {
    // Not `eprintln!`: a stderr that is full must not end this in another way.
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
    let say = |what: &'static str| move |error: std::io::Error| format!("{what}: {error}");
    let wanted = [signal::TERMINATE, signal::INTERRUPT, signal::HANGUP];
    let signals = Signals::install(&wanted).map_err(say("cannot take signals"))?;
    let voters = voters::VoterListFile::new(config, &options.state_dir, me);
    let in_force = voters.look()? == voters::VoterListState::InForce;
    let leases = leases::LeaseNote::read(config, &options.state_dir, me)?;
    // Refused, if at all, before anything has begun.
    latido_config::settings(config, me, in_force, Silencer::Lifetime)?;
    let (mut memory, remembered) = runtime.memory().map_err(|error| error.to_string())?;
    let remembered = last_good::rename(remembered, runtime);
    // What a predecessor has left is no longer news.
    let _ = runtime.note_not_stopped(&[]);
    let warnings = note(runtime, &OwnedResources::of(config), supervisor::guardian_pid());
    let teller_settings = logging::LogSettings::new(config.log.clone());
    let (teller, tongue) =
        logging::start(teller_settings, Names::of(config)).map_err(say("cannot start the log"))?;
    teller.receive_log(config.log.debug);
    introduce(config, me, &teller);
    let defects = Defects::default();
    keep_history(options, config, me, &teller, &defects).map_err(say("cannot keep the history"))?;
    let voters =
        voters.notary(teller.clone(), defects.clone()).map_err(say("cannot start a thread"))?;
    warnings.into_iter().for_each(|warning| teller.say(Level::Warning, warning));

    let place = (runtime.path(), &teller);
    let (mut programs, conditions) =
        Programs::new(config, me, place, &defects).map_err(say("no descriptor"))?;
    let ways = UplinkRouting::new(config, &config.nodes[me], runtime.path());
    let ways = Arc::new(ways);
    let startup =
        Startup { options, config, me, runtime, teller: &teller, defects, conditions, ways };
    let noted = (voters, leases);
    let (mut engine, server) =
        startup.engine(in_force, remembered, noted, signals, tongue, started)?;
    if supervisor::is_started_again() {
        last_good::compare(config).map_err(say("cannot start a thread"))?;
        removed_groups::watch(config, runtime.path()).map_err(say("cannot start a thread"))?;
    }
    programs.start(config).map_err(say("cannot start a thread"))?;
    sched::give_back_stack(sched::STACK_BYTES);
    sched::give_back_unlocked_code();
    let code = engine.run(&mut memory);
    if code == EXIT_AGAIN {
        engine.cut_off();
        make_way(config, &teller);
    }
    if code == 0 {
        tell_not_stopped(runtime, config, engine.not_stopped());
    }
    engine.dismiss(code == 0).end(code == 0, &teller);
    programs.end(code == 0, &teller);
    drop(server);
    if code == 0 {
        startup.ways.end();
    }
    teller.finish();
    Ok(code)
}

/// From here on what happens is noted on disk.
fn keep_history(
    options: &EngineOptions,
    config: &NodeConfig,
    me: usize,
    teller: &Logger,
    defects: &Defects,
) -> std::io::Result<()> {
    let node = config.nodes.get(me).map_or("", String::as_str);
    let place = history::place(&options.state_dir, &config.cluster, node);
    let defects = defects.clone();
    let tell = move |trouble: Option<&Message>| match trouble {
        Some(why) => _ = defects.add("history", why.clone()),
        None => defects.remove("history"),
    };
    let journal = Journal::open(&place, node, tell)?;
    downtime::note_start(&journal, &options.runtime_dir);
    teller.keep_history(journal);
    Ok(())
}

/// Ends this process at once: until its successor speaks, the peers hear nothing. What its threads
/// hold the kernel takes away, as after a crash; only what was told is still written.
fn make_way(config: &NodeConfig, teller: &Logger) -> ! {
    if let Some(priority) = config.realtime {
        sched::hurry(std::process::id(), priority);
    }
    teller.finish_within(config.timing.dead / 4);
    std::process::exit(i32::from(EXIT_AGAIN))
}

/// The first lines of the log: who runs here, by which rule, and what that costs.
fn introduce(config: &NodeConfig, me: usize, teller: &Logger) {
    let name = config.nodes.get(me).map_or("?", String::as_str);
    let version = env!("CARGO_PKG_VERSION");
    let cluster = &config.cluster;
    teller.say(Level::Info, format!("latido {version}: node {name} of cluster {cluster}"));
    match config.rule {
        latido_config::Rule::AssumeDead => teller.say(
            Level::Warning,
            "rule assume-dead: a silent peer is assumed dead; with every path cut, both nodes own \
             everything",
        ),
        latido_config::Rule::Fencing => teller.say(
            Level::Info,
            "rule fencing: nobody takes over from a silent peer before it is proven to be off",
        ),
        latido_config::Rule::Majority => teller.say(
            Level::Info,
            "rule majority: a group belongs to whom more than half of the nodes grant it",
        ),
    }
    if !config.keys.authenticated {
        teller.say(
            Level::Warning,
            "unauthenticated: method crc, anybody on the network can make heartbeats; give \
             authkeys a sha1 key",
        );
    }
}

/// Every group's number.
fn group_ids(groups: usize) -> impl Iterator<Item = GroupId> {
    GroupId::all().take(groups)
}

#[cfg(test)]
mod tests {
    use super::*;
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
