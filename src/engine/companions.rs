//! Startup of the companions: processes that do for the engine what it must not do itself, because
//! it takes long or reads untrusted input.
//!
//! `latido watch` asks the checks of resources: one process for most of them, and one more for each
//! user whose programs are asked. `latido desk` serves the page and the metrics, and tells people
//! what happens. `latido monitor run` watches everybody's services. What the configuration does
//! not ask for is not started. A thread of its own looks after them, and nothing waits for it.
use super::uplinks::{UplinkRouting, ways_of};
use crate::control::{CompanionReports, Defects};
use latido_api::{Client, UNNAMED, UNSERVED, UNTOLD, watched};
use latido_config::{NodeConfig, Question, format_duration};
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, Launch, spawn_connected, wait_readable};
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
/// Between two tries to reach the control socket, which is opened after this thread is started.
const KNOCK: Duration = Duration::from_millis(50);
/// The socket may be out of reach for so long before it is worth a word.
const PATIENCE: Duration = Duration::from_secs(5);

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
    let jobs = users(config).into_iter().map(CompanionKind::Watch);
    let monitor = config.monitor.is_wanted().then(|| CompanionKind::Monitor(watched::place(&desk)));
    let desk = config.desk.is_wanted().then_some(CompanionKind::Desk(desk));
    let sync = (!config.syncs.is_empty()).then_some(CompanionKind::Sync);
    let uplink = ways_of(config, node).next().is_some().then_some(CompanionKind::Uplink);
    let jobs = jobs.chain(desk).chain(sync).chain(uplink).chain(monitor);
    let mut companions: Vec<Companion> = jobs.map(Companion::new).collect();
    if companions.is_empty() {
        return Ok(());
    }
    let runtime: PathBuf = runtime.to_owned();
    thread::start("companions", STACK, move || {
        loop {
            companions.iter_mut().for_each(|companion| companion.look_after(&runtime, &ways));
            if companions
                .iter()
                .any(|one| matches!(one.job, CompanionKind::Sync) && one.process.is_none())
            {
                told.forget_sync_peers();
            }
            for word in ["checks", "desk", "sync", "uplink", "monitor"] {
                let those = companions.iter().filter(|companion| companion.job.word() == word);
                let wrong: Vec<&str> = those.filter_map(|one| one.wrong.as_deref()).collect();
                match wrong.is_empty() {
                    true => defects.remove(word),
                    false => _ = defects.add(word, wrong.join("; ")),
                }
            }
            // It says so again if it is still so.
            let tells = |one: &Companion| one.process.is_some() && one.job.word() == "desk";
            if !companions.iter().any(tells) {
                [UNTOLD, UNSERVED, UNNAMED].iter().for_each(|defect| defects.remove(defect));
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
    resources.flat_map(|resource| &resource.checks).map(|check| user(&check.question)).collect()
}

/// What a companion does.
enum CompanionKind {
    /// Asks the programs of this user; `None`: all other checks.
    Watch(Option<String>),
    /// The page, metrics and notifications. It may write to this directory.
    Desk(PathBuf),
    /// The same files on all nodes of a group.
    Sync,
    /// Ways out to the Internet.
    Uplink,
    /// Everybody's services. It may write to this directory.
    Monitor(PathBuf),
}

impl CompanionKind {
    /// How the log and the list of defects call it.
    fn word(&self) -> &'static str {
        match self {
            CompanionKind::Watch(_) => "checks",
            CompanionKind::Desk(_) => "desk",
            CompanionKind::Sync => "sync",
            CompanionKind::Uplink => "uplink",
            CompanionKind::Monitor(_) => "monitor",
        }
    }

    /// The subcommand of this program.
    fn command(&self) -> &'static str {
        match self {
            CompanionKind::Watch(_) => "watch",
            CompanionKind::Desk(_) => "desk",
            CompanionKind::Sync => "sync run",
            CompanionKind::Uplink => "uplink run",
            CompanionKind::Monitor(_) => "monitor run",
        }
    }

    /// What is missing without it.
    fn missing(&self) -> String {
        match self {
            CompanionKind::Watch(None) => "the checks are not asked".to_owned(),
            CompanionKind::Watch(Some(user)) => {
                format!("the checks by {user}'s programs are not asked")
            }
            CompanionKind::Desk(_) => "page, metrics and notifications are missing".to_owned(),
            CompanionKind::Sync => "files are not copied between the nodes".to_owned(),
            CompanionKind::Uplink => {
                "the ways out are not watched, and stay as they are".to_owned()
            }
            CompanionKind::Monitor(_) => "no service is watched from this node".to_owned(),
        }
    }

    /// What it prints is worth this much of a line in the log.
    fn level(&self) -> Level {
        match self {
            CompanionKind::Watch(_) | CompanionKind::Desk(_) | CompanionKind::Monitor(_) => {
                Level::Warn
            }
            // It is their everyday work that they tell; what needs somebody stands in the status.
            CompanionKind::Sync | CompanionKind::Uplink => Level::Info,
        }
    }

    /// Whom it runs as; `None`: as this process, which is not root: a trial by hand.
    fn user(&self) -> Result<Option<User>, String> {
        match self {
            CompanionKind::Watch(Some(name)) => User::find(name, None).map(Some),
            // It reads and writes everybody's files.
            CompanionKind::Sync => Ok(None),
            // It runs programs as several users, and starts a process without rights for the rest.
            CompanionKind::Monitor(_) => Ok(None),
            _ if rustix::process::geteuid().is_root() => User::without_rights().map(Some),
            _ => Ok(None),
        }
    }
}

struct Companion {
    job: CompanionKind,
    process: Option<CompanionProcess>,
    /// When it is started next.
    next: Instant,
    pause: Duration,
    /// Since when the control socket has been out of reach.
    knocking: Option<Instant>,
    /// Why it does nothing, and what follows.
    wrong: Option<String>,
}

struct CompanionProcess {
    child: Child,
    output: ScriptOutput,
    started: Instant,
    /// When it said last that it lives.
    heard: Instant,
}

impl Companion {
    fn new(job: CompanionKind) -> Companion {
        let next = Instant::now();
        Companion { job, process: None, next, pause: FIRST_PAUSE, knocking: None, wrong: None }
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
        if end.is_some() && matches!(self.job, CompanionKind::Uplink) && ways.ended() {
            (self.process, self.next) = (None, Instant::now() + LONGEST_PAUSE);
            return;
        }
        let why = match end {
            // Its connection has ended: so does the engine, or the socket was made anew.
            Some(ChildExit::Exited(0)) => {
                (self.process, self.next) = (None, Instant::now() + KNOCK);
                return;
            }
            Some(ChildExit::Exited(code)) => {
                let last = process.output.last();
                format!(
                    "has ended with exit code {code}{}{last}",
                    if last.is_empty() { "" } else { ": " }
                )
            }
            Some(ChildExit::Signalled(signal)) => format!("was killed by signal {signal}"),
            None if silent && process.heard.elapsed() >= SILENT => {
                process.child.kill(Duration::ZERO);
                format!("did not answer for {} and was killed", format_duration(SILENT))
            }
            None => return,
        };
        if process.started.elapsed() >= SETTLED {
            self.pause = FIRST_PAUSE;
        }
        self.process = None;
        self.fail(&format!("its process (`latido {}`) {why}", self.job.command()));
    }

    /// It does nothing until the next start.
    fn fail(&mut self, why: &str) {
        let (missing, pause) = (self.job.missing(), format_duration(self.pause));
        let wrong =
            format!("{missing}: {why}; what runs goes on, and a new try follows within {pause}");
        warn!("{wrong}");
        (self.wrong, self.next) = (Some(wrong), Instant::now() + self.pause);
        self.pause = (self.pause * 2).min(LONGEST_PAUSE);
    }

    fn start(&mut self, runtime: &Path, ways: &UplinkRouting) {
        let connected = Client::connect(runtime).and_then(|client| match self.job {
            CompanionKind::Watch(_) => client.restricted(),
            CompanionKind::Desk(_) => client.restricted_to_desk(),
            CompanionKind::Sync | CompanionKind::Uplink | CompanionKind::Monitor(_) => {
                client.restricted_to(self.job.word())
            }
        });
        let connection = match connected {
            Ok(connection) => connection,
            Err(error) => {
                let since = *self.knocking.get_or_insert_with(Instant::now);
                self.next = Instant::now() + KNOCK;
                if since.elapsed() >= PATIENCE {
                    self.fail(&error.to_string());
                }
                return;
            }
        };
        self.knocking = None;
        match self.spawn(connection) {
            Ok(process) => {
                info!("process {}: `latido {}`", process.child.pid(), self.job.command());
                if matches!(self.job, CompanionKind::Uplink) {
                    ways.begun(&process.child);
                }
                self.process = Some(process);
            }
            Err(why) => self.fail(&why),
        }
    }

    fn spawn(&self, connection: rustix::fd::OwnedFd) -> Result<CompanionProcess, String> {
        let user = self.job.user()?;
        if let CompanionKind::Desk(place) | CompanionKind::Monitor(place) = &self.job {
            // Without it it forgets what people were told when it is started anew.
            if let Err(error) = super::web::make_place(place) {
                warn!("{}: {error}: make it writable, or use --state-dir", place.display());
            }
        }
        // Not the path: a package upgrade may have replaced the file.
        let mut command = Command::new("/proc/self/exe");
        let name = self.job.command();
        command.arg0("latido").args(name.split(' '));
        if let CompanionKind::Watch(Some(user)) = &self.job {
            command.arg(format!("--user={user}"));
        }
        command.envs(user.iter().flat_map(User::environment));
        let routes = matches!(self.job, CompanionKind::Uplink);
        let raw_sockets = routes || matches!(self.job, CompanionKind::Watch(None));
        let limits: &[(u32, u64)] = match self.job {
            CompanionKind::Watch(_) | CompanionKind::Uplink => &[],
            CompanionKind::Sync | CompanionKind::Monitor(_) => &[(CORE, 0)],
            // What is in it are secrets: no core file.
            CompanionKind::Desk(_) => &[(DATA, DESK_BYTES), (CORE, 0)],
        };
        // It ends by itself when its connection does, after the alerts that are under way.
        let (user, outlives) = (user.as_ref(), matches!(self.job, CompanionKind::Monitor(_)));
        let launch = Launch { user, raw_sockets, routes, limits, outlives, ..Launch::default() };
        let (child, pipe) = spawn_connected(command, connection, &launch).map_err(|error| {
            let user = user.map_or("this user", |user| &user.name);
            format!("`latido {name}` cannot be started as {user}: {error}")
        })?;
        let output =
            ScriptOutput::new(pipe, self.job.word(), format!("latido {name}"), self.job.level());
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
