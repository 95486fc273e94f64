//! The program behind a service or script: its command line, and the meaning of its status.
use super::native::Native;
use super::ocf::Agent;
use super::systemd::{SystemdService, UnitState, start_command, stop_command, unit_of_script};
use latido_config::ResourceSpec;
pub(super) use latido_driver::machine::{code_lines, text_of};
use latido_messages::{Message, msg};
use latido_platform::output::ScriptOutput;
use latido_platform::permissions::{
    reject_untrusted, reject_untrusted_command_in, reject_world_writable,
};
use latido_platform::process::ChildExit;
use latido_platform::systemd;
use latido_platform::user_program;
use rustix::fd::OwnedFd;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const INIT_D: &str = "/etc/init.d";

/// The program that runs a resource's actions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ScriptKind {
    /// A script, called as `script args… action`.
    Script {
        path: PathBuf,
        args: Vec<String>,
        /// Written for Heartbeat, so its output decides the status.
        heartbeat: bool,
        /// The unit to which the script delegates. It is queried directly, because the script's
        /// `status` would print the journal.
        unit: Option<String>,
    },
    /// A systemd unit.
    Unit(String),
    /// An OCF agent.
    Agent(Agent),
    /// A built-in resource.
    Native(Native),
}

/// The result of a status action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ScriptStatus {
    Running,
    /// It is running but not promoted, which counts as stopped for its group.
    Unpromoted,
    Stopped,
    /// It has failed, and may be partly running.
    Failed,
    /// The status is unknown. This counts as stopped only if the resource has not run here.
    Unknown,
}

/// The unit that may have a resource's processes. Any init script may hand over to the unit of its
/// name, also in ways that [`ScriptKind::unit`] does not recognise.
pub(super) fn unit_of(kind: &ResourceSpec) -> Option<String> {
    match kind {
        ResourceSpec::Service { .. } | ResourceSpec::Script { .. } => {
            let program = ScriptKind::locate(kind).ok()?;
            let by_name = || match &program {
                ScriptKind::Script { path, .. } if systemd::is_running() => {
                    path.strip_prefix(INIT_D).ok()?.to_str()
                }
                _ => None,
            };
            program.unit().or_else(by_name).map(str::to_owned)
        }
        _ => None,
    }
}

impl ScriptKind {
    /// Finds the program of a service or script.
    pub(super) fn locate(kind: &ResourceSpec) -> Result<ScriptKind, Message> {
        Self::locate_with(kind, Path::new(systemd::BOOTED_DIR), Path::new(INIT_D))
    }

    fn locate_with(
        kind: &ResourceSpec,
        systemd: &Path,
        init_d: &Path,
    ) -> Result<ScriptKind, Message> {
        match kind {
            ResourceSpec::Ocf(ocf) => Agent::locate(ocf).map(ScriptKind::Agent),
            ResourceSpec::Service { name, script_dirs } => {
                if let Some(path) = search(Path::new(name), script_dirs)? {
                    return Ok(ScriptKind::script(path, &[]));
                }
                if systemd.exists() {
                    return Ok(ScriptKind::Unit(name.clone()));
                }
                let mut dirs = script_dirs.clone();
                if !dirs.iter().any(|dir| dir == init_d) {
                    dirs.push(init_d.into());
                }
                match search(Path::new(name), &dirs)? {
                    Some(path) => Ok(ScriptKind::script(path, &[])),
                    None => Err(msg!(script_no_service, name, dirs = list(&dirs))),
                }
            }
            ResourceSpec::Script { script, args, script_dirs } => {
                if script.components().count() > 1 || script.is_absolute() {
                    return match executable(script) {
                        Ok(()) => Ok(ScriptKind::script(script.clone(), args)),
                        Err(why) => Err(msg!(script_unusable, script, why)),
                    };
                }
                match search(script, script_dirs)? {
                    Some(path) => Ok(ScriptKind::script(path, args)),
                    None => Err(msg!(script_not_found, script, dirs = list(script_dirs))),
                }
            }
            _ => Native::of(kind).map(ScriptKind::Native).ok_or_else(|| msg!(script_none)),
        }
    }

    fn script(path: PathBuf, args: &[String]) -> Self {
        let heartbeat = path.parent().is_some_and(|dir| dir.ends_with("resource.d"));
        let may_hand_over = args.is_empty()
            && systemd::is_running()
            && path.canonicalize().is_ok_and(|real| real.starts_with(INIT_D));
        let unit = may_hand_over.then(|| unit_of_script(&path)).flatten();
        ScriptKind::Script { path, args: args.to_vec(), heartbeat, unit }
    }

    /// The script of a resource, if its file is gone or cannot be read, as on a failed disk.
    pub(super) fn vanished(kind: &ResourceSpec) -> Option<ScriptKind> {
        let (name, args, dirs) = match kind {
            ResourceSpec::Service { name, script_dirs } if !systemd::is_running() => {
                (Path::new(name), &[][..], [script_dirs, &[INIT_D.into()][..]].concat())
            }
            ResourceSpec::Script { script, args, script_dirs } => {
                (script.as_path(), &args[..], script_dirs.clone())
            }
            _ => return None,
        };
        let is_readable = |path: PathBuf| {
            path.is_file() && std::fs::File::open(path).and_then(|mut it| it.read(&mut [0])).is_ok()
        };
        let own = (name.components().count() > 1).then(|| name.to_owned());
        let mut places = own.into_iter().chain(dirs.iter().map(|dir| dir.join(name)));
        (!places.any(is_readable)).then(|| ScriptKind::script(name.to_owned(), args))
    }

    /// The unit whose properties are its status.
    pub(super) fn unit(&self) -> Option<&str> {
        match self {
            ScriptKind::Unit(name) | ScriptKind::Script { unit: Some(name), .. } => Some(name),
            _ => None,
        }
    }

    /// The file of a script or an agent.
    pub(super) fn file(&self) -> Option<&Path> {
        match self {
            ScriptKind::Script { path, .. } => Some(path),
            ScriptKind::Agent(agent) => Some(agent.path()),
            ScriptKind::Unit(_) | ScriptKind::Native(_) => None,
        }
    }

    /// The command for an action (`start`, `stop`, `status`).
    pub(super) fn command(&self, action: &str) -> Command {
        match (action, self.unit()) {
            ("status", Some(unit)) => SystemdService::command(unit),
            ("start", Some(unit)) => start_command(unit, &self.own_command(action)),
            ("stop", Some(unit)) => stop_command(unit, &self.own_command(action)),
            _ => self.own_command(action),
        }
    }

    fn own_command(&self, action: &str) -> Command {
        match self {
            // An empty script is a placeholder: each action succeeds.
            ScriptKind::Script { path, .. } if path.metadata().is_ok_and(|it| it.len() == 0) => {
                Command::new("true")
            }
            ScriptKind::Script { path, args, .. } => {
                let mut command = user_program::command(path);
                command.args(args).arg(action);
                command
            }
            ScriptKind::Unit(name) => systemd::command(&[action, "--", name]),
            ScriptKind::Agent(agent) => agent.command(action),
            ScriptKind::Native(native) => native.command(action),
        }
    }

    /// Whether the resource runs on every node and is promoted on the group's owner.
    pub(super) fn is_promotable(&self) -> bool {
        matches!(self, ScriptKind::Agent(agent) if agent.is_promotable())
    }

    /// Whether it is of a kind that keeps its processes in a unit of its own.
    pub(super) fn has_own_unit(&self) -> bool {
        matches!(self, ScriptKind::Native(it) if crate::kinds::unit(&it.spec).is_some())
    }

    /// Creates the reader for an action's output.
    pub(super) fn output(&self, pipe: OwnedFd, label: &str, level: log::Level) -> ScriptOutput {
        let output = ScriptOutput::new(pipe, "resource", label.to_owned(), level);
        if matches!(self, ScriptKind::Native(_)) { output.with_records() } else { output }
    }

    /// The last output, with the meaning of the exit code.
    pub(super) fn explain(&self, end: ChildExit, output: &ScriptOutput) -> Message {
        match self {
            ScriptKind::Agent(_) => super::ocf::explain(end, output.last()),
            ScriptKind::Native(_) => super::native::reason(output),
            _ => output.last().into(),
        }
    }

    /// Interprets a status. Heartbeat (`we_own_resource` in its ResourceManager) ignores the exit
    /// code: output that matches `*[Nn][Oo][Tt]\ *[Rr]unning*` is stopped, otherwise `running`,
    /// `Running` or `OK` is running, and anything else is stopped. For other scripts the LSB exit
    /// code counts too: 3 is always stopped, because some print a journal with arbitrary words, and
    /// 0 is running unless they print `stopped`. The status is unknown if a script prints none of
    /// these words and has itself failed ([`status_failed`]).
    pub(super) fn state(&self, end: ChildExit, printed: &[u8]) -> ScriptStatus {
        let has = |word: &str| printed.windows(word.len()).any(|part| part == word.as_bytes());
        match self {
            ScriptKind::Unit(_) | ScriptKind::Script { unit: Some(_), .. } => {
                match SystemdService::from_output(printed) {
                    None => ScriptStatus::Unknown,
                    Some(service) if service.is_stopped() => ScriptStatus::Stopped,
                    Some(service) if service.state() == UnitState::Down => ScriptStatus::Failed,
                    Some(_) => ScriptStatus::Running,
                }
            }
            ScriptKind::Agent(agent) => agent.state(end),
            ScriptKind::Native(_) => match end {
                ChildExit::Exited(0) => ScriptStatus::Running,
                ChildExit::Exited(3) => ScriptStatus::Stopped,
                ChildExit::Exited(_) | ChildExit::Signalled(_) => ScriptStatus::Failed,
            },
            ScriptKind::Script { heartbeat: false, .. } if end == ChildExit::Exited(3) => {
                ScriptStatus::Stopped
            }
            ScriptKind::Script { heartbeat, .. } => {
                // For other scripts the words must be adjacent, because some print a long report.
                let beside = ["not running", "Not running", "not Running", "Not Running"];
                let denied = *heartbeat && denies(printed) || beside.iter().any(|words| has(words));
                if denied {
                    ScriptStatus::Stopped
                } else if has("running") || has("Running") || has("OK") {
                    ScriptStatus::Running
                } else if has("stopped") || has("Stopped") {
                    ScriptStatus::Stopped
                } else if status_failed(end, *heartbeat && has("ERROR:")) {
                    ScriptStatus::Unknown
                } else if *heartbeat || end != ChildExit::Exited(0) {
                    ScriptStatus::Stopped
                } else {
                    ScriptStatus::Running
                }
            }
        }
    }
}

/// Whether a script has the word `status` outside its comments, or passes its argument to another
/// program. Binary and unreadable files are assumed to support `status`.
pub(super) fn knows_status(path: &Path) -> bool {
    let Some(text) = text_of(path) else { return true };
    code_lines(&text).any(|line| may_handle_status(line) || line.contains("init-functions"))
}

fn may_handle_status(line: &str) -> bool {
    // Buildroot's scripts keep exit codes in a variable of that name.
    let variables = ["status=", "$status", "${status}", "local status"];
    let line = variables.iter().fold(line.to_owned(), |line, it| line.replace(it, ""));
    let has = |words: &[&str]| words.iter().any(|word| line.contains(word));
    let passes_on = has(&["$@", "$*", "$1"]) && has(&["exec ", "init.d/", "resource.d/"]);
    passes_on && !has(&["start-stop-daemon"])
        || has(&["status", "init-d-script", "openrc-run", "rc.common"])
}

/// Whether a script for a daemon lists its actions itself, and `status` is not among them. Its exit
/// code for that word then says nothing about the daemon.
pub(super) fn omits_status(path: &Path) -> bool {
    let text = text_of(path).unwrap_or_default();
    let selects_stop = |line: &str| {
        let line = line.replace(['"', '\'', ' '], "");
        ["stop)", "stop|", "=stop]"].iter().any(|it| line.contains(it))
    };
    code_lines(&text).any(selects_stop)
        && !code_lines(&text).any(may_handle_status)
        && controls_daemon(path)
}

/// Whether a script keeps track of a process or ends one, unlike a script for a single action.
pub(super) fn controls_daemon(path: &Path) -> bool {
    mentions(path, &["start-stop-daemon", "pidfile", ".pid", "pidof", "pgrep", "kill"])
}

/// Whether a script's start must leave a process: it both starts and stops one by that tool.
pub(super) fn requires_daemon(path: &Path) -> bool {
    let text = text_of(path).unwrap_or_default();
    let calls = |options: [&str; 2]| {
        let mut calls = code_lines(&text).filter(|line| line.contains("start-stop-daemon"));
        calls.any(|line| line.split_whitespace().any(|word| options.contains(&word)))
    };
    calls(["-S", "--start"]) && calls(["-K", "--stop"])
}

/// Whether a script's `status` can report on its daemon. Some scripts always report "stopped", so
/// that they are always started.
pub(super) fn reports_on_daemon(path: &Path) -> bool {
    controls_daemon(path)
        && mentions(path, &["status"])
        && mentions(path, &["running", "status_of_proc", "--status", "kill -0"])
}

/// Whether a script's `status` can tell that its daemon has ended, if only by its exit code.
pub(super) fn reports_daemons_end(path: &Path) -> bool {
    let text = text_of(path).unwrap_or_default();
    let branch = code_lines(&text).skip_while(|line| !line.contains("status")).take(3);
    let searches = |line: &str| ["pgrep", "pidof", "is-active"].iter().any(|it| line.contains(it));
    let has_code = mentions(path, &["exit 3", "return 3"]) && knows_status(path);
    reports_on_daemon(path)
        || controls_daemon(path) && has_code && !omits_status(path)
        || branch.into_iter().any(searches)
}

fn mentions(script: &Path, words: &[&str]) -> bool {
    let text = text_of(script).unwrap_or_default().to_ascii_lowercase();
    code_lines(&text).any(|line| words.iter().any(|word| line.contains(word)))
}

/// Whether the status action itself has failed. In LSB, 1 to 3 mean "not running" and 4 "unknown";
/// the shell exits with 126 or 127 if it cannot run a command. Heartbeat's scripts pass on OCF
/// codes, where 7 is "not running", and print `ERROR:` (`error`) with the others.
fn status_failed(end: ChildExit, error: bool) -> bool {
    match end {
        ChildExit::Exited(0 | 7) => false,
        ChildExit::Exited(1..=3) => error,
        ChildExit::Exited(_) | ChildExit::Signalled(_) => true,
    }
}

/// Whether a status matches the shell's `*[Nn][Oo][Tt]\ *[Rr]unning*`.
fn denies(printed: &[u8]) -> bool {
    let not = printed.windows(4).position(|part| part.eq_ignore_ascii_case(b"not "));
    let rest = not.and_then(|at| printed.get(at + 4..)).unwrap_or_default();
    rest.windows(7).any(|part| matches!(part, b"running" | b"Running"))
}

/// Finds the first executable file of this name in `dirs`. Fails if that file is untrusted.
fn search(name: &Path, dirs: &[PathBuf]) -> Result<Option<PathBuf>, Message> {
    let found = dirs.iter().map(|dir| dir.join(name)).find(|path| can_run(path).is_ok());
    found.map(|path| reject_untrusted(&path).map(|()| path)).transpose()
}

/// Checks that root may run the file.
pub(super) fn executable(path: &Path) -> Result<(), Message> {
    can_run(path).and_then(|()| reject_untrusted(path))
}

/// Checks that `user` may run a command line. `None`: the default user for programs.
pub(super) fn executable_by(
    command: &[String],
    user: Option<&str>,
    directory: &Path,
) -> Result<(), Message> {
    let path = Path::new(command.first().map_or("", String::as_str));
    can_run(path)?;
    match user.and_then(latido_platform::user::User::local).is_some_and(|user| user.uid == 0) {
        true => reject_untrusted_command_in(command, directory),
        false => reject_world_writable(path),
    }
}

fn can_run(path: &Path) -> Result<(), Message> {
    match path.metadata() {
        Err(error) => Err(msg!(script_cannot_run, error)),
        Ok(meta) if !meta.is_file() => Err(msg!(script_not_a_file)),
        Ok(meta) if meta.permissions().mode() & 0o111 == 0 => {
            Err(msg!(script_not_executable, path))
        }
        Ok(_) => Ok(()),
    }
}

fn list(dirs: &[PathBuf]) -> Message {
    let names: Vec<String> = dirs.iter().map(|dir| dir.display().to_string()).collect();
    if names.is_empty() { msg!(script_no_directories) } else { names.join(", ").into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    fn program(path: &str) -> ScriptKind {
        let mut script = ScriptKind::script(path.into(), &[]);
        // Ignore the unit: the test machine may have an init script of that name.
        if let ScriptKind::Script { unit, .. } = &mut script {
            *unit = None;
        }
        script
    }

    #[test]
    fn an_empty_script_succeeds_without_being_executed() {
        let dir = TempDir::new();
        std::fs::write(dir.join("empty"), "").expect("written");
        let mut start = ScriptKind::script(dir.join("empty"), &[]).command("start");
        assert!(start.status().expect("it runs").success());
    }

    #[test]
    fn heartbeat_scripts_are_judged_by_their_words_alone() {
        let script = program("/etc/ha.d/resource.d/apache");
        for (printed, code, state) in [
            ("INFO:  Running OK", 7, ScriptStatus::Running),
            ("apache is not running", 0, ScriptStatus::Stopped),
            ("apache is Not Running (OK)", 0, ScriptStatus::Stopped),
            ("apache is NOT running", 0, ScriptStatus::Stopped),
            ("apache is not currently\nrunning", 0, ScriptStatus::Stopped),
            ("apache is NOT RUNNING", 0, ScriptStatus::Stopped),
            ("notably, it is running", 0, ScriptStatus::Running),
            ("OK", 1, ScriptStatus::Running),
            ("running (Primary)", 3, ScriptStatus::Running),
            ("", 0, ScriptStatus::Stopped),
            ("stopped", 0, ScriptStatus::Stopped),
            ("INFO:  Resource is stopped", 7, ScriptStatus::Stopped),
            ("", 1, ScriptStatus::Stopped),
            ("ERROR:  Program is not installed", 5, ScriptStatus::Unknown),
            ("ERROR:  Generic error", 1, ScriptStatus::Unknown),
        ] {
            assert_eq!(
                script.state(ChildExit::Exited(code), printed.as_bytes()),
                state,
                "{printed}"
            );
        }
    }

    #[test]
    fn other_scripts_have_an_exit_code_too() {
        let script = program("/etc/init.d/vsftpd");
        for (printed, code, state) in [
            ("", 0, ScriptStatus::Running),
            ("", 3, ScriptStatus::Stopped),
            ("", 1, ScriptStatus::Stopped),
            ("journal: everything OK, running", 3, ScriptStatus::Stopped),
            ("vsftpd is not running", 0, ScriptStatus::Stopped),
            ("vsftpd is running", 0, ScriptStatus::Running),
            ("stopped", 0, ScriptStatus::Stopped),
            ("vsftpd is up", 0, ScriptStatus::Running),
            ("could not access PID file for vsftpd", 4, ScriptStatus::Unknown),
            ("vsftpd is not running", 4, ScriptStatus::Stopped),
            ("pidof: not found", 127, ScriptStatus::Unknown),
            (
                "nfsd is running, replication not set up, mountd is running",
                0,
                ScriptStatus::Running,
            ),
        ] {
            assert_eq!(
                script.state(ChildExit::Exited(code), printed.as_bytes()),
                state,
                "{printed}"
            );
        }
        assert_eq!(script.state(ChildExit::Signalled(9), b""), ScriptStatus::Unknown);
    }

    #[test]
    fn a_script_for_a_daemon_may_omit_its_status() {
        let dir = TempDir::new();
        let kill = "kill $(cat /run/a.pid)";
        for (text, expected) in [
            (format!("case $1 in\nstart) a;;\nstop) {kill};;\n*) exit 1;;\nesac"), true),
            (format!("[ \"$1\" = stop ] && {kill}"), true),
            (format!(". /lib/lsb/init-functions\ncase $1 in 'stop') {kill};; esac"), true),
            (
                format!(
                    "stop() {{ {kill}; status=$?; return \"$status\"; }}\n\
                     case $1 in start|stop|restart) $1;; esac"
                ),
                true,
            ),
            ("case $1 in stop) start-stop-daemon -K --exec /bin/a -- \"$@\";; esac".into(), true),
            (format!("case $1 in stop) {kill};; status) pidof a;; esac"), false),
            (format!("case $1 in stop) {kill};; *) exec /opt/a \"$@\";; esac"), false),
            ("pidfile=/run/a.pid\n. /etc/rc.subr\nrun_rc_command $1".into(), false),
            ("case $1 in start) nft -f /etc/a;; stop) nft flush ruleset;; esac".into(), false),
        ] {
            std::fs::write(dir.join("script"), &text).expect("written");
            assert_eq!(omits_status(&dir.join("script")), expected, "{text}");
        }
    }

    #[test]
    fn services_are_looked_for_in_order() {
        let root = TempDir::new();
        let (first, second) = (root.join("resource.d"), root.join("init.d"));
        for dir in [&first, &second] {
            std::fs::create_dir_all(dir).expect("a directory");
        }
        let put = |path: &Path, mode| {
            std::fs::write(path, "#!/bin/sh\n").expect("written");
            std::fs::set_permissions(path, PermissionsExt::from_mode(mode)).expect("mode");
        };
        put(&first.join("web"), 0o644);
        put(&second.join("web"), 0o755);
        let none = root.join("none");
        let kind = |name: &str| ResourceSpec::Service {
            name: name.into(),
            script_dirs: vec![first.clone(), second.clone()],
        };
        let found = ScriptKind::locate_with(&kind("web"), &root, &none);
        assert_eq!(found, Ok(program(second.join("web").to_str().expect("text"))));
        let found = ScriptKind::locate_with(&kind("mail"), &root, &none);
        assert_eq!(found, Ok(ScriptKind::Unit("mail".into())), "systemd runs");
        let why = ScriptKind::locate_with(&kind("mail"), &none, &none).expect_err("nothing there");
        for words in ["mail", "resource.d", "init.d", "systemd"] {
            assert!(why.contains(words), "{why}");
        }
        let kind =
            ResourceSpec::Script { script: first.join("web"), args: vec![], script_dirs: vec![] };
        let why = ScriptKind::locate_with(&kind, &none, &none).expect_err("not executable");
        assert!(why.contains("chmod +x"), "{why}");
    }
}
