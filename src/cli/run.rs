//! The `latido run` command, which runs the daemon in the foreground.
use clap::Args;
use latido_config::ConfigSource;
use latido_engine::supervisor::{self, LeaseGuard, RestartPolicy, SupervisorPlan};
use latido_node::logging::systemd::SdNotify;
use latido_platform::gate::Tag;
use latido_platform::other_daemons::{Presence, ProcessRole};
use latido_platform::signal::{self, Signals};
use std::ffi::OsString;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::process::ExitCode;

/// The variable in which the unit sets the exit code for configuration errors.
const CONFIG_CODE: &str = "LATIDO_CONFIG_CODE";

const AFTER: &str = "\
Without --config or --ha-dir, uses /etc/latido/latido.toml if it exists, otherwise /etc/ha.d.

Signals:
  SIGTERM, SIGINT   move the groups to another node, release everything and exit
  SIGHUP            same as `latido reload`; an invalid file is reported and changes nothing.
                    Log rotation needs no signal: a moved log file is recreated

Exit codes: 0 clean shutdown, 1 failed (the last lines say why), 2 usage error. With
LATIDO_CONFIG_CODE=N in the environment, an invalid configuration, which no restart would fix,
exits with N instead of 1";

/// Arguments of `latido run`.
#[derive(Args, Clone, Debug, PartialEq, Eq)]
#[command(after_help = AFTER)]
pub struct RunArgs {
    /// Configuration file.
    #[arg(long, value_name = "FILE", conflicts_with = "ha_dir")]
    pub config: Option<PathBuf>,
    /// Directory with Heartbeat's ha.cf, haresources and authkeys.
    #[arg(long, value_name = "DIR")]
    pub ha_dir: Option<PathBuf>,
    /// With --ha-dir: use the scripts in resource.d even where Latido has a built-in equivalent
    /// (Filesystem, drbddisk, IPsrcaddr, LVM, Raid1, MailTo, SendArp).
    #[arg(long, requires = "ha_dir")]
    pub prefer_scripts: bool,
    /// This node's name in the configuration [default: `uname -n`].
    #[arg(long, value_name = "NAME")]
    pub node: Option<String>,
    /// Directory for the control socket and runtime state; each daemon needs its own.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::DEFAULT_DIR)]
    pub runtime_dir: PathBuf,
    /// Directory for state that must survive a reboot, such as the voters under the majority rule.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::STATE_DIR)]
    pub state_dir: PathBuf,
}

impl RunArgs {
    /// The selected configuration.
    ///
    /// # Errors
    /// No configuration was given or found at the default paths; the message gives the fix.
    pub fn source(&self) -> Result<ConfigSource, String> {
        ConfigSource::find(self.config.clone(), self.ha_dir.clone())
            .map(|source| source.with_scripts(self.prefer_scripts))
    }

    /// The engine's command line.
    fn engine(&self) -> Vec<OsString> {
        let mut args: Vec<OsString> = vec!["engine".into()];
        // Use a single argument, because a value may begin with a dash.
        let mut pair = |name: &str, value: OsString| {
            let mut arg = OsString::from(name);
            arg.push("=");
            arg.push(value);
            args.push(arg);
        };
        if let Some(config) = &self.config {
            pair("--config", config.into());
        }
        if let Some(dir) = &self.ha_dir {
            pair("--ha-dir", dir.into());
        }
        if let Some(node) = &self.node {
            pair("--node", node.into());
        }
        pair("--runtime-dir", (&self.runtime_dir).into());
        pair("--state-dir", (&self.state_dir).into());
        args.extend(self.prefer_scripts.then(|| "--prefer-scripts".into()));
        args
    }
}

/// Runs the supervisor process.
pub(super) fn run(args: &RunArgs) -> ExitCode {
    // Check this first: even if our own files are invalid, we must not disturb a running daemon.
    if let Some(other) = latido_node::run_dir::occupied(&args.runtime_dir) {
        super::complain(format_args!(
            "another latido is running on this machine: {other}. Nothing was changed. Use \
             `latido status` to inspect it, `latido reload` to reload its configuration, or \
             `latido stop` to stop it"
        ));
        return ExitCode::from(super::FAILED);
    }
    undo_interrupted_change(args);
    let wanted =
        [signal::TERMINATE, signal::INTERRUPT, signal::HANGUP, signal::CHILD, signal::REPLACE];
    let signals = match Signals::install(&wanted) {
        Ok(signals) => signals,
        Err(error) => {
            super::complain(format_args!("cannot handle signals: {error}; see `ulimit -n`"));
            return ExitCode::from(super::FAILED);
        }
    };
    let plan = SupervisorPlan {
        // Use /proc/self/exe, so that a restart after a crash keeps this version even if a package
        // upgrade has replaced the file.
        program: "/proc/self/exe".into(),
        args: args.engine(),
        hold_back: true,
        refused: refused(),
        patience: RestartPolicy::default(),
    };
    let mut hands = LeaseGuard::new(args.runtime_dir.clone());
    let _shown = show(args, ProcessRole::Supervisor);
    let code = supervisor::run(&plan, &signals, &mut hands);
    latido_api::watched::wait_for_last_alerts(&args.runtime_dir);
    if code != 0 && reboots_on_failure() {
        // Report readiness before exiting: systemd treats any earlier exit as a failure, which
        // would cause a reboot loop.
        SdNotify::from_env().ready();
    }
    ExitCode::from(code)
}

/// Returns to the file that the other nodes have, after a power cut during `apply` or `node`.
fn undo_interrupted_change(args: &RunArgs) {
    let Ok(ConfigSource::Latido(path)) = args.source() else { return };
    let (undone, path) = (latido_deploy::undo_interrupted(&path), path.display());
    match undone {
        Ok(None) => {}
        Ok(Some(kept)) => super::complain(format_args!(
            "a change to {path} was interrupted, and is rolled back, as on the other nodes. To \
             repeat it: latido apply --file {}",
            kept.display()
        )),
        Err(error) => super::complain(format_args!(
            "cannot roll back an interrupted change to {path}: {error}; compare it with the \
             other nodes' files"
        )),
    }
}

/// The exit code for errors that no restart would fix. The service units set it with
/// `LATIDO_CONFIG_CODE`, to distinguish a configuration error from a program failure.
pub(super) fn refused() -> u8 {
    let asked = std::env::var(CONFIG_CODE).ok().and_then(|code| code.parse().ok());
    asked.filter(|code| *code != 0 && !reboots_on_failure()).unwrap_or(super::FAILED)
}

/// Whether `latido watchdog setup --manager` is in effect.
fn reboots_on_failure() -> bool {
    std::env::var_os(latido_engine::MANAGER_REBOOTS).is_some()
}

/// Advertises that the runtime directory is in use. If that fails, only its lock keeps other
/// daemons out.
fn show(args: &RunArgs, part: ProcessRole) -> Option<Presence> {
    // Create the directory first, because the tag depends on its resolved path. The engine reports
    // a failure.
    let _ = std::fs::DirBuilder::new().recursive(true).mode(0o755).create(&args.runtime_dir);
    Presence::show(Tag::of_directory(&args.runtime_dir), part).ok()
}

/// Runs the engine process.
pub(super) fn engine(args: &RunArgs) -> ExitCode {
    latido_platform::sched::keep_for_myself();
    latido_platform::closer::connect();
    let _shown = show(args, ProcessRole::Engine);
    // If the file is missing because it is being replaced, use the saved copy of the active
    // configuration.
    let source = args
        .source()
        .or_else(|error| latido_node::run_dir::last_good::source(&args.runtime_dir).ok_or(error));
    let source = match source {
        Ok(source) => source,
        Err(error) => {
            super::complain(error);
            return ExitCode::from(supervisor::EXIT_CONFIG);
        }
    };
    if let Err(why) = super::old_daemon_guard::start(&source, &args.runtime_dir) {
        super::complain(format_args!("not started: {why}"));
        return ExitCode::from(supervisor::EXIT_CONFIG);
    }
    let options = latido_engine::EngineOptions {
        source,
        node: args.node.clone(),
        runtime_dir: args.runtime_dir.clone(),
        state_dir: args.state_dir.clone(),
    };
    ExitCode::from(latido_engine::run(&options))
}

#[cfg(test)]
mod tests {
    use crate::cli::{Cli, CliCommand};
    use clap::Parser;

    #[test]
    fn the_engine_is_told_what_run_was_told() {
        for line in [
            "latido run",
            "latido run --config /a/b.toml --node pi --runtime-dir /run/x --state-dir /x",
            "latido run --ha-dir=/etc/ha.d --node=-odd",
            "latido run --ha-dir /etc/ha.d --prefer-scripts",
        ] {
            let CliCommand::Run(run) = Cli::try_parse_from(line.split(' ')).expect(line).command
            else {
                panic!()
            };
            let mut again = run.engine();
            assert_eq!(again[0], "engine");
            // `engine` takes the same arguments as `run`.
            again.splice(..1, ["latido".into(), "run".into()]);
            let CliCommand::Run(engine) = Cli::try_parse_from(again).expect(line).command else {
                panic!()
            };
            assert_eq!(run, engine, "{line}");
        }
        assert!(Cli::try_parse_from(["latido", "run", "--config", "a", "--ha-dir", "b"]).is_err());
    }
}
