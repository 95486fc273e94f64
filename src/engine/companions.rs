//! Startup of the companions: processes for work that the engine must not do itself because it is
//! slow or reads untrusted input.
//!
//! `latido watch` runs resource checks: one process for most of them, plus one for each user that
//! check programs run as. `latido desk` serves the status page and metrics and sends notifications.
//! `latido monitor run` monitors services on any host. Only the companions that the configuration
//! needs are started. A separate thread supervises them, and nothing blocks on it.
use super::uplinks::{UplinkRouting, ways_of};
use crate::control::{CompanionReports, Defects};
use latido_api::companion::CHECK_USER;
use latido_api::{Client, EXPIRING, Order, UNNAMED, UNSERVED, UNTOLD, watched};
use latido_config::{NodeConfig, Question, format_duration};
use latido_messages::{Message, msg};
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, Launch, spawn_connected, wait_readable};
use latido_platform::role::CompanionRole;
use latido_platform::thread;
use latido_platform::user::User;
use log::{Level, info, warn};
use std::collections::BTreeSet;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

const STACK: usize = 256 << 10;
/// A companion sends a keepalive every second; after this much silence it counts as hung.
const SILENT: Duration = Duration::from_secs(10);
/// Delay before restarting a companion that died; it doubles each time.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// Memory limit of the web companion in bytes, whatever untrusted clients send.
const DESK_BYTES: u64 = 96 << 20;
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
/// Retry interval for connecting to the control socket, which opens after this thread starts.
const KNOCK: Duration = Duration::from_millis(50);
/// How long the socket may be unreachable before that is reported.
const PATIENCE: Duration = Duration::from_secs(5);

/// How one kind of companion is started, and which requests it may send. It switches user by itself
/// ([`latido_api::companion::Privileges`]).
struct CompanionSpec {
    /// Its name in the log, in the list of defects and on the control socket.
    name: &'static str,
    /// The subcommand of this program.
    command: &'static str,
    /// Describes what does not work while it is down.
    missing: fn() -> Message,
    /// The log level of its output.
    level: Level,
    /// For `limits` and `outlives`, see [`Launch`].
    limits: &'static [(u32, u64)],
    outlives: bool,
    /// The requests allowed on its control socket connection.
    requests: &'static [Order],
}

const CHECKS: CompanionSpec = CompanionSpec {
    name: "checks",
    command: "watch",
    missing: || msg!(companion_no_checks),
    level: Level::Warn,
    limits: &[],
    outlives: false,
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
const DESK: CompanionSpec = CompanionSpec {
    name: "desk",
    command: "desk",
    missing: || msg!(companion_no_desk),
    level: Level::Warn,
    // No core file: its memory holds secrets.
    limits: &[(DATA, DESK_BYTES), (CORE, 0)],
    outlives: false,
    // The actions that the status page offers to logged-in users.
    requests: {
        use Order::*;
        &[
            Status,
            Events,
            Desk,
            Balance,
            Note,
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
    // Its output is routine; problems appear in the status.
    level: Level::Info,
    limits: &[(CORE, 0)],
    outlives: false,
    requests: &[Order::Status, Order::Events, Order::Note, Order::Sync, Order::Told],
};
const UPLINK: CompanionSpec = CompanionSpec {
    name: "uplink",
    command: "uplink run",
    missing: || msg!(companion_no_uplink),
    level: Level::Info,
    limits: &[],
    outlives: false,
    requests: &[Order::Status, Order::Events, Order::Note, Order::Uplink, Order::Told],
};
const MONITOR: CompanionSpec = CompanionSpec {
    name: "monitor",
    command: "monitor run",
    missing: || msg!(companion_no_monitor),
    level: Level::Warn,
    limits: &[(CORE, 0)],
    // It exits by itself when its connection closes, once running alerts have finished.
    outlives: true,
    requests: &[
        Order::Status,
        Order::Note,
        Order::Monitor,
        Order::Warn,
        Order::Told,
        Order::Condition,
    ],
};
const SPECS: [&CompanionSpec; 5] = [&CHECKS, &DESK, &SYNC, &UPLINK, &MONITOR];

/// The requests allowed for the named companion. Unknown names get those of the checks companion.
pub(super) fn allowed_requests(name: Option<&str>) -> &'static [Order] {
    SPECS.into_iter().find(|spec| Some(spec.name) == name).unwrap_or(&CHECKS).requests
}

/// Starts the companions that the configuration needs.
///
/// # Errors
/// The thread cannot be started.
pub(super) fn start(
    config: &NodeConfig,
    (runtime, desk): (&Path, PathBuf),
    node: &str,
    (defects, told): (Defects, CompanionReports),
    ways: Arc<UplinkRouting>,
) -> std::io::Result<()> {
    let checks = users(config, node).into_iter().map(|user| Companion::new(&CHECKS, user, None));
    let monitor = watched::place(&desk);
    let others = [
        (config.desk.is_wanted(), &DESK, Some(desk)),
        (!config.syncs.is_empty(), &SYNC, None),
        (ways_of(config, node).next().is_some(), &UPLINK, None),
        (config.monitor.is_wanted(), &MONITOR, Some(monitor)),
    ];
    let others = others.into_iter().filter(|(wanted, ..)| *wanted);
    let others = others.map(|(_, spec, place)| Companion::new(spec, None, place));
    let mut companions: Vec<Companion> = checks.chain(others).collect();
    if companions.is_empty() {
        return Ok(());
    }
    let runtime: PathBuf = runtime.to_owned();
    thread::start("companions", STACK, move || {
        loop {
            companions.iter_mut().for_each(|companion| companion.look_after(&runtime, &ways));
            let has_ended =
                |spec| companions.iter().any(|one| one.is(spec) && one.process.is_none());
            if has_ended(&SYNC) {
                told.forget_sync_peers();
            }
            if has_ended(&UPLINK) {
                told.forget_uplinks();
            }
            if has_ended(&MONITOR) {
                told.forget_watches();
            }
            for spec in SPECS {
                let those = companions.iter().filter(|companion| companion.is(spec));
                let wrong: Vec<&Message> = those.filter_map(|one| one.wrong.as_ref()).collect();
                match wrong.is_empty() {
                    true => defects.remove(spec.name),
                    false => _ = defects.add(spec.name, Message::join(wrong, "; ")),
                }
            }
            // After a restart, the web companion reports any defects that persist.
            if !companions.iter().any(|one| one.is(&DESK) && one.process.is_some()) {
                [UNTOLD, UNSERVED, UNNAMED, EXPIRING]
                    .iter()
                    .for_each(|defect| defects.remove(defect));
            }
            let due = companions.iter().map(Companion::due).min().unwrap_or(LONGEST_PAUSE);
            let fds: Vec<_> = companions.iter().flat_map(Companion::fds).collect();
            wait_readable(&fds, Some(due));
        }
    })?;
    Ok(())
}

/// One entry per checks companion: the user its programs run as, or `None` for all other checks.
fn users(config: &NodeConfig, node: &str) -> BTreeSet<Option<String>> {
    let me = latido_config::position_of(&config.nodes, node).unwrap_or_default();
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    let user = |question: &Question| match question {
        Question::Exec { user, .. } => user.clone(),
        _ => None,
    };
    resources
        .flat_map(|resource| &resource.checks)
        .chain(config.balance.checks())
        .chain(config.tracked_checks(me).iter().map(|it| &it.track.check))
        .map(|check| user(&check.question))
        .collect()
}

struct Companion {
    spec: &'static CompanionSpec,
    /// For checks: the user that its programs run as.
    user: Option<String>,
    /// The directory that it may write to.
    place: Option<PathBuf>,
    process: Option<CompanionProcess>,
    /// Time of the next start.
    next: Instant,
    pause: Duration,
    /// Exits with code 0 since it last ran for [`SETTLED`].
    clean_exits: u32,
    /// When the control socket became unreachable.
    knocking: Option<Instant>,
    /// Why it is not running, and the consequences.
    wrong: Option<Message>,
}

struct CompanionProcess {
    child: Child,
    output: ScriptOutput,
    started: Instant,
    /// Time of its last keepalive.
    heard: Instant,
}

impl Companion {
    fn new(spec: &'static CompanionSpec, user: Option<String>, place: Option<PathBuf>) -> Self {
        let (next, pause, clean_exits) = (Instant::now(), FIRST_PAUSE, 0);
        let (process, knocking, wrong) = (None, None, None);
        Companion { spec, user, place, process, next, pause, clean_exits, knocking, wrong }
    }

    fn is(&self, spec: &CompanionSpec) -> bool {
        self.spec.name == spec.name
    }

    fn look_after(&mut self, runtime: &Path, ways: &UplinkRouting) {
        let Some(process) = &mut self.process else {
            if Instant::now() >= self.next {
                self.start(runtime, ways);
            }
            return;
        };
        let silent = !process.listen();
        if !silent {
            self.wrong = None;
        }
        let end = process.child.ended();
        if end.is_some() && self.spec.name == UPLINK.name && ways.ended() {
            (self.process, self.next) = (None, Instant::now() + LONGEST_PAUSE);
            return;
        }
        let command = self.spec.command;
        let why = match end {
            Some(ChildExit::Exited(0)) => None,
            Some(ChildExit::Exited(code)) => {
                let last = process.output.last();
                let how = msg!(companion_exit_code, command, code);
                Some(if last.is_empty() { how } else { msg!(labelled, label = how, text = last) })
            }
            Some(ChildExit::Signalled(signal)) => Some(msg!(companion_signal, command, signal)),
            None if silent && process.heard.elapsed() >= SILENT => {
                process.child.kill(Duration::ZERO);
                Some(msg!(companion_silent, command, time = format_duration(SILENT)))
            }
            None => return,
        };
        let lived = process.started.elapsed();
        self.ended(why, lived);
    }

    /// Schedules the next start. `failure` is `None` after exit code 0.
    fn ended(&mut self, failure: Option<Message>, lived: Duration) {
        self.process = None;
        if lived >= SETTLED {
            (self.pause, self.clean_exits) = (FIRST_PAUSE, 0);
        }
        if failure.is_none() && self.clean_exits < CLEAN_EXITS {
            (self.clean_exits, self.next) = (self.clean_exits + 1, Instant::now() + KNOCK);
            return;
        }
        let command = self.spec.command;
        self.fail(&failure.unwrap_or_else(|| msg!(companion_keeps_ending, command)));
    }

    /// Marks it as failed until the next start.
    fn fail(&mut self, why: &Message) {
        let missing = match &self.user {
            Some(user) => msg!(companion_no_user_checks, user),
            None => (self.spec.missing)(),
        };
        let pause = format_duration(self.pause);
        let wrong = msg!(companion_failed, missing, why, pause);
        warn!("{wrong}");
        (self.wrong, self.next) = (Some(wrong), Instant::now() + self.pause);
        self.pause = (self.pause * 2).min(LONGEST_PAUSE);
    }

    fn start(&mut self, runtime: &Path, ways: &UplinkRouting) {
        let connected = Client::connect(runtime).and_then(|it| it.restricted_to(self.spec.name));
        let connection = match connected {
            Ok(connection) => connection,
            Err(error) => {
                let since = *self.knocking.get_or_insert_with(Instant::now);
                self.next = Instant::now() + KNOCK;
                if since.elapsed() >= PATIENCE {
                    self.fail(&error.to_string().into());
                }
                return;
            }
        };
        self.knocking = None;
        match self.spawn(connection, runtime) {
            Ok(process) => {
                info!("process {}: `latido {}`", process.child.pid(), self.spec.command);
                if self.is(&UPLINK) {
                    ways.begun(&process.child);
                }
                self.process = Some(process);
            }
            Err(why) => self.fail(&why),
        }
    }

    fn spawn(
        &self,
        connection: rustix::fd::OwnedFd,
        runtime: &Path,
    ) -> Result<CompanionProcess, Message> {
        let CompanionSpec { command: name, level, limits, outlives, .. } = *self.spec;
        // The companion would report the same error, but only in English.
        self.user.as_ref().map(|name| User::lookup(name, None)).transpose()?;
        if let Some(place) = &self.place {
            let role = if self.is(&DESK) { CompanionRole::Web } else { CompanionRole::Monitor };
            // Without the directory, a restart loses the record of sent notifications.
            if let Err(error) = super::companion_dirs::prepare(place, role) {
                warn!("{}: {error}: make it writable, or use --state-dir", place.display());
            }
        }
        // Not the path: a package upgrade may have replaced the file.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("latido").args(name.split(' '));
        // For the checks, monitors and alerts that it starts.
        command.env(super::RUNTIME_DIR, runtime);
        command.env_remove(CHECK_USER).envs(self.user.iter().map(|user| (CHECK_USER, user)));
        let launch = Launch { limits, outlives, ..Launch::default() };
        let (child, pipe) = spawn_connected(command, connection, &launch).map_err(|error| {
            msg!(companion_cannot_start, command = name, user = self.user, error)
        })?;
        let output = ScriptOutput::new(pipe, self.spec.name, format!("latido {name}"), level);
        let now = Instant::now();
        Ok(CompanionProcess { child, output, started: now, heard: now })
    }

    /// Time until the next start or keepalive deadline.
    fn due(&self) -> Duration {
        let at = self.process.as_ref().map_or(self.next, |process| process.heard + SILENT);
        at.saturating_duration_since(Instant::now())
    }

    fn fds(&self) -> impl Iterator<Item = Option<rustix::fd::BorrowedFd<'_>>> {
        self.process.iter().flat_map(|process| [process.child.fd(), process.output.fd()])
    }
}

impl CompanionProcess {
    /// Logs its output; returns whether it showed that it is alive.
    fn listen(&mut self) -> bool {
        let waiting = self.output.fd().and_then(|pipe| rustix::io::ioctl_fionread(pipe).ok());
        self.output.read();
        let heard = waiting.is_some_and(|bytes| bytes > 0);
        if heard {
            self.heard = Instant::now();
        }
        heard
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_companion_that_keeps_exiting_with_0_backs_off_and_is_a_defect() {
        let mut sync = Companion::new(&SYNC, None, None);
        let mut exit = |lived| {
            sync.ended(None, lived);
            (sync.due() > KNOCK, sync.wrong.take())
        };
        (0..CLEAN_EXITS).for_each(|_| assert_eq!(exit(Duration::ZERO), (false, None)));
        for pause in [FIRST_PAUSE, 2 * FIRST_PAUSE].map(format_duration) {
            let (waits, wrong) = exit(Duration::ZERO);
            let wrong = wrong.expect("a defect");
            assert!(waits && wrong.contains("keeps exiting") && wrong.ends_with(&pause), "{wrong}");
        }
        assert_eq!(exit(SETTLED), (false, None));
    }

    #[test]
    fn no_companion_can_widen_its_rights() {
        assert!(SPECS.iter().all(|spec| !spec.requests.contains(&Order::Restrict)));
        assert_eq!(allowed_requests(Some("desk")), DESK.requests);
        assert_eq!(allowed_requests(Some("unknown")), CHECKS.requests);
    }
}
