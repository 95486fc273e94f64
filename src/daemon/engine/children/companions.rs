//! Startup of the companions: processes for work that the engine must not do itself because it is
//! slow or reads untrusted input.
//!
//! `latido watch` runs resource checks: one process for most of them, plus one for each user that
//! check programs run as. `latido desk` serves the status page and metrics and sends notifications.
//! `latido monitor run` monitors services on any host. `latido tickle` wakes waiting clients after
//! a move. Only the companions that the configuration needs are started. Nothing waits for
//! their supervision.
use super::uplinks::{UplinkRouting, uplinks_of};
use crate::state::companion_reports::CompanionReports;
use crate::state::shared_threads::{Sensor, SharedThreads};
use latido_api::companion::CHECK_USER;
use latido_api::problems::ProblemKind;
use latido_api::{Client, EXPIRING, Order, UNNAMED, UNNOTIFIED, UNSERVED, watched};
use latido_config::{CheckKind, NodeConfig, format_duration};
use latido_driver::state::Defects;
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, Launch, Orphaned, spawn};
use latido_platform::role::CompanionRole;
use latido_platform::supervised::{RespawnPolicy, SupervisedChild, own_command};
use latido_platform::threads;
use latido_platform::user::User;
use log::{Level, info, warn};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A companion sends a keepalive every second; after this much silence it counts as hung.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);
const PAUSES: Backoff = Backoff::millis(1_000, 60_000);
const RESTART: RespawnPolicy = RespawnPolicy {
    pause: |step| PAUSES.nth(step),
    first_step: 0,
    stable_after: SETTLED,
    silence: Some(KEEPALIVE_TIMEOUT),
};
/// Memory limit of the web companion, in bytes. Bounds the memory that untrusted clients can make
/// it use.
const WEB_BYTES: u64 = 96 << 20;
/// Resource limit numbers, whose type differs between C libraries.
#[allow(clippy::unnecessary_cast)]
const DATA: u32 = libc::RLIMIT_DATA as u32;
#[allow(clippy::unnecessary_cast)]
const CORE: u32 = libc::RLIMIT_CORE as u32;
/// A companion that has run this long has started successfully.
const SETTLED: Duration = Duration::from_secs(60);
/// Number of consecutive short runs with exit code 0 that do not yet count as a failure. The
/// monitor exits this way on a reset, and every companion does when its connection closes.
const CLEAN_EXITS: u32 = 3;
/// Retry interval for connecting to the control socket.
const RECONNECT: Duration = Duration::from_millis(50);
/// How long the socket may be unreachable before that is reported.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How one kind of companion is started, and which requests it may send. The companion switches
/// user itself ([`latido_api::companion::Privileges`]).
struct CompanionSpec {
    /// The companion's name in the log, in the list of defects and on the control socket.
    name: &'static str,
    /// The `latido` subcommand that runs the companion.
    command: &'static str,
    /// Describes what does not work while the companion is down.
    missing: fn() -> Message,
    /// The log level of the companion's output.
    level: Level,
    /// For `limits` and `orphaned`, see [`Launch`].
    limits: &'static [(u32, u64)],
    orphaned: Orphaned,
    /// The requests allowed on its control socket connection.
    requests: &'static [Order],
}

const CHECKS: CompanionSpec = CompanionSpec {
    name: "checks",
    command: "watch",
    missing: || msg!(companion_no_checks),
    level: Level::Warn,
    limits: &[],
    orphaned: Orphaned::Killed,
    requests: &[
        Order::Status,
        Order::Checks,
        Order::AllChecks,
        Order::Checked,
        Order::ServerChecked,
        Order::Tracked,
        Order::Warn,
        Order::Condition,
    ],
};
const WEB: CompanionSpec = CompanionSpec {
    name: "desk",
    command: "desk",
    missing: || msg!(companion_no_desk),
    level: Level::Warn,
    // Disable core dumps, because the companion's memory holds secrets.
    limits: &[(DATA, WEB_BYTES), (CORE, 0)],
    orphaned: Orphaned::Killed,
    // The actions that the status page offers to logged-in users.
    requests: {
        use Order::*;
        &[
            Status,
            Events,
            Web,
            Order::Balance,
            Note,
            PeerProblems,
            Standby,
            Takeover,
            Failback,
            Maintenance,
            RestartResource,
            ClearResource,
        ]
    },
};
const SYNC: CompanionSpec = CompanionSpec {
    name: "sync",
    command: "sync run",
    missing: || msg!(companion_no_sync),
    // This companion prints only routine messages. Problems appear in the status.
    level: Level::Info,
    limits: &[(CORE, 0)],
    orphaned: Orphaned::Killed,
    requests: &[Order::Status, Order::Events, Order::Note, Order::Sync, Order::Report],
};
const UPLINK: CompanionSpec = CompanionSpec {
    name: "uplink",
    command: "uplink run",
    missing: || msg!(companion_no_uplink),
    level: Level::Info,
    limits: &[],
    orphaned: Orphaned::Killed,
    requests: &[Order::Status, Order::Events, Order::Note, Order::Uplink, Order::Report],
};
const MONITOR: CompanionSpec = CompanionSpec {
    name: "monitor",
    command: "monitor run",
    missing: || msg!(companion_no_monitor),
    level: Level::Warn,
    limits: &[(CORE, 0)],
    // The monitor exits by itself when its connection closes, once running alerts have finished.
    orphaned: Orphaned::Outlives,
    requests: &[
        Order::Status,
        Order::Note,
        Order::Monitor,
        Order::Warn,
        Order::Report,
        Order::Condition,
    ],
};
const TICKLE: CompanionSpec = CompanionSpec {
    name: "tickle",
    command: "tickle",
    missing: || msg!(companion_no_tickle),
    level: Level::Info,
    limits: &[(CORE, 0)],
    orphaned: Orphaned::Killed,
    requests: &[Order::Status, Order::Tickle, Order::TickleNews, Order::Warn],
};
const SPECS: [&CompanionSpec; 6] = [&CHECKS, &WEB, &SYNC, &UPLINK, &MONITOR, &TICKLE];

/// The requests allowed for the named companion. Unknown names get those of the checks companion.
pub(crate) fn allowed_requests(name: Option<&str>) -> &'static [Order] {
    SPECS.into_iter().find(|spec| Some(spec.name) == name).unwrap_or(&CHECKS).requests
}

/// Starts the companions that the configuration needs.
pub(crate) fn start(
    config: &NodeConfig,
    (runtime, web): (&Path, PathBuf),
    node: &str,
    (defects, reports): (Defects, CompanionReports),
    routing: Arc<UplinkRouting>,
    shared: &SharedThreads,
) {
    let checks = users(config, node).into_iter().map(|user| Companion::new(&CHECKS, user, None));
    let monitor = watched::place(&web);
    let others = [
        (config.web.is_wanted(), &WEB, Some(web)),
        (!config.syncs.is_empty(), &SYNC, None),
        (uplinks_of(config, node).next().is_some(), &UPLINK, None),
        (config.monitor.is_wanted(), &MONITOR, Some(monitor)),
        (super::tickle::is_wanted(config), &TICKLE, None),
    ];
    let others = others.into_iter().filter(|(wanted, ..)| *wanted);
    let others = others.map(|(_, spec, state_dir)| Companion::new(spec, None, state_dir));
    let companions: Vec<Companion> = checks.chain(others).collect();
    if !companions.is_empty() {
        let runtime = runtime.to_owned();
        shared
            .add(threads::UPKEEP, CompanionSet { companions, runtime, defects, reports, routing });
    }
}

struct CompanionSet {
    companions: Vec<Companion>,
    runtime: PathBuf,
    defects: Defects,
    reports: CompanionReports,
    routing: Arc<UplinkRouting>,
}

impl Sensor for CompanionSet {
    fn descriptors(&self) -> Vec<rustix::fd::BorrowedFd<'_>> {
        self.companions.iter().flat_map(Companion::fds).flatten().collect()
    }

    fn poll(&mut self) -> Option<Duration> {
        let CompanionSet { companions, runtime, defects, reports, routing } = self;
        companions.iter_mut().for_each(|companion| companion.supervise(runtime, routing));
        let has_ended = |spec| companions.iter().any(|one| one.is(spec) && !one.child.is_running());
        if has_ended(&SYNC) {
            reports.forget_sync_peers();
        }
        if has_ended(&UPLINK) {
            reports.forget_uplinks();
        }
        if has_ended(&MONITOR) {
            reports.forget_watches();
        }
        for spec in SPECS {
            let those = companions.iter().filter(|companion| companion.is(spec));
            let defect: Vec<&Message> = those.filter_map(|one| one.defect.as_ref()).collect();
            let key = (ProblemKind::Companion, spec.name);
            match defect.is_empty() {
                true => defects.clear(key),
                false => _ = defects.set(key, Message::join(defect, "; ")),
            }
        }
        // After a restart, the web companion reports any defects that persist.
        if !companions.iter().any(|one| one.is(&WEB) && one.child.is_running()) {
            [UNNOTIFIED, UNSERVED, UNNAMED, EXPIRING]
                .iter()
                .for_each(|defect| defects.remove(defect));
        }
        let next = companions.iter().filter_map(|it| it.child.deadline()).min()?;
        Some(next.saturating_duration_since(Instant::now()))
    }
}

/// One entry per checks companion: the user its programs run as, or `None` for all other checks.
fn users(config: &NodeConfig, node: &str) -> BTreeSet<Option<String>> {
    let me = latido_config::position_of(&config.nodes, node).unwrap_or_default();
    let user = |kind: &CheckKind| match kind {
        CheckKind::Exec { user, .. } => user.clone(),
        _ => None,
    };
    config.checks(me).iter().map(|check| user(&check.kind)).collect()
}

struct Companion {
    spec: &'static CompanionSpec,
    /// For a checks companion, the user that the check programs run as.
    user: Option<String>,
    /// The directory that the companion may write to.
    state_dir: Option<PathBuf>,
    child: SupervisedChild,
    /// The number of exits with code 0 since the companion last ran for at least [`SETTLED`].
    clean_exits: u32,
    /// When the control socket became unreachable.
    unreachable_since: Option<Instant>,
    /// Why the companion is not running, and the consequences.
    defect: Option<Message>,
}

impl Companion {
    fn new(spec: &'static CompanionSpec, user: Option<String>, state_dir: Option<PathBuf>) -> Self {
        Companion {
            spec,
            user,
            state_dir,
            child: SupervisedChild::new(RESTART),
            clean_exits: 0,
            unreachable_since: None,
            defect: None,
        }
    }

    fn is(&self, spec: &CompanionSpec) -> bool {
        self.spec.name == spec.name
    }

    fn supervise(&mut self, runtime: &Path, routing: &UplinkRouting) {
        if self.child.is_due() {
            return self.start(runtime, routing);
        }
        let news = self.child.poll();
        self.defect.take_if(|_| news.has_output);
        let (Some(run), command) = (news.ended, self.spec.command) else { return };
        if run.exit.is_some() && self.is(&UPLINK) && routing.ended() {
            return self.child.start_in(PAUSES.longest);
        }
        let failure = match run.exit {
            Some(ChildExit::Exited(0)) => None,
            Some(ChildExit::Exited(code)) => {
                Some(run.explain(msg!(companion_exit_code, command, code)))
            }
            Some(ChildExit::Signalled(signal)) => Some(msg!(companion_signal, command, signal)),
            None => {
                Some(msg!(companion_silent, command, time = format_duration(KEEPALIVE_TIMEOUT)))
            }
        };
        self.ended(failure, run.uptime);
    }

    /// Schedules the next start. `failure` is `None` after exit code 0.
    fn ended(&mut self, failure: Option<Message>, uptime: Duration) {
        if self.child.reset_if_stable(uptime) {
            self.clean_exits = 0;
        }
        if failure.is_none() && self.clean_exits < CLEAN_EXITS {
            self.clean_exits += 1;
            self.child.start_in(RECONNECT);
            return;
        }
        let command = self.spec.command;
        self.fail(&failure.unwrap_or_else(|| msg!(companion_keeps_ending, command)));
    }

    /// Marks the companion as failed until its next start.
    fn fail(&mut self, why: &Message) {
        let missing = match &self.user {
            Some(user) => msg!(companion_no_user_checks, user),
            None => (self.spec.missing)(),
        };
        let pause = format_duration(self.child.back_off());
        let defect = msg!(companion_failed, missing, why, pause);
        warn!("{defect}");
        self.defect = Some(defect);
    }

    fn start(&mut self, runtime: &Path, routing: &UplinkRouting) {
        let connected = Client::connect(runtime).and_then(|it| it.restricted_to(self.spec.name));
        let connection = match connected {
            Ok(connection) => connection,
            Err(error) => {
                let since = *self.unreachable_since.get_or_insert_with(Instant::now);
                self.child.start_in(RECONNECT);
                if since.elapsed() >= CONNECT_TIMEOUT {
                    self.fail(&error.message());
                }
                return;
            }
        };
        self.unreachable_since = None;
        match self.spawn(connection, runtime) {
            Ok((child, output)) => {
                info!("process {}: `latido {}`", child.pid(), self.spec.command);
                if self.is(&UPLINK) {
                    routing.begun(&child);
                }
                self.child.started(child, output);
            }
            Err(why) => self.fail(&why),
        }
    }

    fn spawn(
        &self,
        connection: rustix::fd::OwnedFd,
        runtime: &Path,
    ) -> Result<(Child, ScriptOutput), Message> {
        let CompanionSpec { command: name, level, limits, orphaned, .. } = *self.spec;
        // Look up the user here: the companion would report a failure only in English.
        self.user.as_ref().map(|name| User::lookup(name, None)).transpose()?;
        if let Some(state_dir) = &self.state_dir {
            let role = if self.is(&WEB) { CompanionRole::Web } else { CompanionRole::Monitor };
            // Only warn: without the directory, a restart just forgets which notifications were
            // sent.
            if let Err(error) = super::companion_dirs::prepare(state_dir, role) {
                warn!("{}: {error}: make it writable, or use --state-dir", state_dir.display());
            }
        }
        let mut command = own_command(name);
        // Pass on the runtime directory for the companion's checks, monitors and alerts.
        command.env(super::programs::RUNTIME_DIR, runtime);
        command.env_remove(CHECK_USER).envs(self.user.iter().map(|user| (CHECK_USER, user)));
        let launch = Launch { limits, orphaned, ..Launch::reading(connection) };
        let (child, pipe) = spawn(command, launch).map_err(|error| {
            msg!(companion_cannot_start, command = name, user = self.user, error)
        })?;
        let output = ScriptOutput::new(pipe, self.spec.name, format!("latido {name}"), level);
        Ok((child, output))
    }

    fn fds(&self) -> [Option<rustix::fd::BorrowedFd<'_>>; 2] {
        [self.child.exit_fd(), self.child.output_fd()]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_companion_that_keeps_exiting_with_0_backs_off_and_is_a_defect() {
        let mut sync = Companion::new(&SYNC, None, None);
        let mut exit = |uptime| {
            sync.ended(None, uptime);
            (sync.child.start_at() > Some(Instant::now() + RECONNECT), sync.defect.take())
        };
        (0..CLEAN_EXITS).for_each(|_| assert_eq!(exit(Duration::ZERO), (false, None)));
        for pause in [PAUSES.first, 2 * PAUSES.first].map(format_duration) {
            let (waits, defect) = exit(Duration::ZERO);
            let defect = defect.expect("a defect");
            assert!(
                waits && defect.contains("keeps exiting") && defect.ends_with(&pause),
                "{defect}"
            );
        }
        assert_eq!(exit(SETTLED), (false, None));
    }

    #[test]
    fn no_companion_can_widen_its_rights() {
        assert!(SPECS.iter().all(|spec| !spec.requests.contains(&Order::Restrict)));
        assert_eq!(allowed_requests(Some("desk")), WEB.requests);
        assert_eq!(allowed_requests(Some("unknown")), CHECKS.requests);
    }
}
