//! Startup of the companions: processes that do for the engine what it must not do itself, because
//! it takes long or reads untrusted input.
//!
//! `latido watch` asks the checks of resources: one process for most of them, and one more for each
//! user whose programs are asked. `latido desk` serves the page and the metrics, and tells people
//! what happens. `latido monitor run` watches everybody's services. What the configuration does
//! not ask for is not started. A thread of its own looks after them, and nothing waits for it.
use super::uplinks::{UplinkRouting, ways_of};
use crate::control::{CompanionReports, Defects};
use latido_api::{Client, EXPIRING, Order, UNNAMED, UNSERVED, UNTOLD, watched};
use latido_config::{NodeConfig, Question, format_duration};
use latido_messages::{Message, msg};
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, Launch, spawn_connected, wait_readable};
use latido_platform::role::CompanionRole;
use latido_platform::sort::CollectTree;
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
/// A companion says each second that it lives; one that is silent for so long hangs.
const SILENT: Duration = Duration::from_secs(10);
/// Before a companion that has died is started again; the pause doubles each time.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// Whatever strangers send it, the desk has no more memory than this, in bytes.
const DESK_BYTES: u64 = 96 << 20;
/// Limits by their numbers, whose type differs between C libraries.
#[allow(clippy::unnecessary_cast)]
const DATA: u32 = libc::RLIMIT_DATA as u32;
#[allow(clippy::unnecessary_cast)]
const CORE: u32 = libc::RLIMIT_CORE as u32;
/// Who has lived for so long has not died of its start.
const SETTLED: Duration = Duration::from_secs(60);
/// So many short runs in a row may end with exit code 0 before that counts as a failure: the
/// monitor exits like that when it is reset, and every companion when its connection ends.
const CLEAN_EXITS: u32 = 3;
/// Between two tries to reach the control socket, which is opened after this thread is started.
const KNOCK: Duration = Duration::from_millis(50);
/// The socket may be out of reach for so long before it is worth a word.
const PATIENCE: Duration = Duration::from_secs(5);

/// How one kind of companion is started, and what it may ask for. It changes its user by itself
/// ([`latido_api::companion::Privileges`]).
struct CompanionSpec {
    /// Its name in the log, in the list of defects and on the control socket.
    name: &'static str,
    /// The subcommand of this program.
    command: &'static str,
    /// What is missing without it.
    missing: fn() -> Message,
    /// The log level of what it prints.
    level: Level,
    /// This and the next: as in [`Launch`].
    limits: &'static [(u32, u64)],
    outlives: bool,
    /// What its connection to the control socket may ask for.
    requests: &'static [Order],
}

const CHECKS: CompanionSpec = CompanionSpec {
    name: "checks",
    command: "watch",
    missing: || msg!(companion_no_checks),
    level: Level::Warn,
    limits: &[],
    outlives: false,
    requests: &[Order::Status, Order::Checks, Order::Checked, Order::Condition],
};
const DESK: CompanionSpec = CompanionSpec {
    name: "desk",
    command: "desk",
    missing: || msg!(companion_no_desk),
    level: Level::Warn,
    // No core file: its memory holds secrets.
    limits: &[(DATA, DESK_BYTES), (CORE, 0)],
    outlives: false,
    // What its page offers to those who have logged in.
    requests: {
        use Order::*;
        &[
            Status,
            Events,
            Desk,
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
    // It prints its everyday work; what needs attention is in the status.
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
    // It ends by itself when its connection does, after the alerts that are under way.
    outlives: true,
    requests: &[Order::Status, Order::Note, Order::Monitor, Order::Told, Order::Condition],
};
const SPECS: [&CompanionSpec; 5] = [&CHECKS, &DESK, &SYNC, &UPLINK, &MONITOR];

/// What the companion of this name may ask for. Any other name gets the requests of the checks.
pub(super) fn allowed_requests(name: Option<&str>) -> &'static [Order] {
    SPECS.into_iter().find(|spec| Some(spec.name) == name).unwrap_or(&CHECKS).requests
}

/// Starts those that the configuration asks for.
///
/// # Errors
/// No thread is to be had.
pub(super) fn start(
    config: &NodeConfig,
    (runtime, desk): (&Path, PathBuf),
    node: &str,
    (defects, told): (Defects, CompanionReports),
    ways: Arc<UplinkRouting>,
) -> std::io::Result<()> {
    let checks = users(config).into_iter().map(|user| Companion::new(&CHECKS, user, None));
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
            // It says so again if it is still so.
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

/// For each companion: the user whose programs it asks; `None` for all other checks.
fn users(config: &NodeConfig) -> BTreeSet<Option<String>> {
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    let user = |question: &Question| match question {
        Question::Exec { user, .. } => user.clone(),
        _ => None,
    };
    resources
        .flat_map(|resource| &resource.checks)
        .map(|check| user(&check.question))
        .collect_tree()
}

struct Companion {
    spec: &'static CompanionSpec,
    /// For checks: the user whose programs it runs.
    user: Option<String>,
    /// The directory that it may write to.
    place: Option<PathBuf>,
    process: Option<CompanionProcess>,
    /// When it is started next.
    next: Instant,
    pause: Duration,
    /// Exits with code 0 since it last ran for [`SETTLED`].
    clean_exits: u32,
    /// Since when the control socket has been out of reach.
    knocking: Option<Instant>,
    /// Why it does nothing, and what follows.
    wrong: Option<Message>,
}

struct CompanionProcess {
    child: Child,
    output: ScriptOutput,
    started: Instant,
    /// When it said last that it lives.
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

    /// It does nothing until the next start.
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
        // It would say the same, but only in English.
        self.user.as_ref().map(|name| User::lookup(name, None)).transpose()?;
        if let Some(place) = &self.place {
            let role = if self.is(&DESK) { CompanionRole::Web } else { CompanionRole::Monitor };
            // Without it it forgets what people were told when it is started anew.
            if let Err(error) = super::companion_dirs::prepare(place, role) {
                warn!("{}: {error}: make it writable, or use --state-dir", place.display());
            }
        }
        // Not the path: a package upgrade may have replaced the file.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("latido").args(name.split(' '));
        // For the checks, monitors and alerts that it starts.
        command.env(super::RUNTIME_DIR, runtime);
        command.args(self.user.iter().map(|user| format!("--user={user}")));
        let launch = Launch { limits, outlives, ..Launch::default() };
        let (child, pipe) = spawn_connected(command, connection, &launch).map_err(|error| {
            msg!(companion_cannot_start, command = name, user = self.user, error)
        })?;
        let output = ScriptOutput::new(pipe, self.spec.name, format!("latido {name}"), level);
        let now = Instant::now();
        Ok(CompanionProcess { child, output, started: now, heard: now })
    }

    /// How long nothing is to be done without news.
    fn due(&self) -> Duration {
        let at = self.process.as_ref().map_or(self.next, |process| process.heard + SILENT);
        at.saturating_duration_since(Instant::now())
    }

    fn fds(&self) -> impl Iterator<Item = Option<rustix::fd::BorrowedFd<'_>>> {
        self.process.iter().flat_map(|process| [process.child.fd(), process.output.fd()])
    }
}

impl CompanionProcess {
    /// Passes on what it has printed; whether it has said that it lives.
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
