//! Readiness of programs, scripts and OCF agents.
use super::{EarlierResources, Inspection, Readiness};
use crate::ocf::{self, Agent};
use crate::script::{ScriptKind, executable_by};
use latido_config::{ResourceSpec, RunSpec};
use latido_messages::msg;
use latido_platform::permissions::is_interpreter;
use latido_platform::process::{ChildExit, Launch, spawn};
use latido_platform::runner::CapturedOutput;
use latido_platform::user::User;
use latido_platform::user_program;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

/// Timeout of an agent's `validate-all`.
const VALIDATION: Duration = Duration::from_secs(10);
/// The text that `check_binary` of resource-agents prints before the name of a missing command.
const NO_COMMAND: &str = "couldn't find command: ";

pub(super) fn run(run: &RunSpec, earlier: &EarlierResources) -> Readiness {
    let program = run.command.first().map_or("", String::as_str);
    if !earlier.hides(Path::new(program)) {
        let user = run.user.as_deref().or(Some("root"));
        executable_by(&run.command, user, run.directory.as_deref().unwrap_or(Path::new("/")))
            .and_then(|()| reachable(Path::new(program), user))
            .map_err(|why| msg!(standby_program, program, why))?;
        interpreter(Path::new(program), earlier)?;
        script_argument(&run.command, earlier)?;
    }
    if run.user.is_some() || run.group.is_some() {
        let user = User::lookup(run.user.as_deref().unwrap_or("root"), run.group.as_deref());
        user.map_err(|text| msg!(labelled, label = program, text))?;
    }
    match run.directory.as_ref().filter(|it| !it.is_dir() && !earlier.may_bring(it)) {
        Some(directory) => Err(msg!(standby_no_directory, directory, program)),
        None => Ok(()),
    }
}

/// The readiness of a check program.
pub(super) fn check(
    command: &[String],
    user: Option<&str>,
    earlier: &EarlierResources,
) -> Readiness {
    let program = command.first().map_or("", String::as_str);
    if !earlier.hides(Path::new(program)) {
        executable_by(command, user, Path::new("/"))
            .and_then(|()| reachable(Path::new(program), user))
            .map_err(|why| msg!(standby_check_program, program, why))?;
        interpreter(Path::new(program), earlier)?;
        script_argument(command, earlier)?;
    }
    let user = user.map(|user| User::lookup(user, None)).transpose();
    user.map(drop).map_err(|text| msg!(labelled, label = program, text))
}

pub(super) fn script(
    kind: &ResourceSpec,
    earlier: &EarlierResources,
    how: Inspection,
) -> Readiness {
    if matches!(kind, ResourceSpec::Script { script, .. } if earlier.hides(script)) {
        return Ok(());
    }
    match (ScriptKind::locate(kind), how) {
        (Err(why), Inspection::Files) => Err(why),
        (Ok(ScriptKind::Script { path, .. }), Inspection::Files) => interpreter(&path, earlier),
        (Ok(ScriptKind::Unit(name)), Inspection::Programs) => super::unit::unit(&name, earlier),
        (Ok(ScriptKind::Agent(agent)), Inspection::Programs) => validate(&agent, earlier),
        _ => Ok(()),
    }
}

/// Checks that `user` can traverse all parent directories of a program. `None`: the default user
/// for programs.
fn reachable(program: &Path, user: Option<&str>) -> Readiness {
    let uid = user.and_then(User::local).map(|user| user.uid);
    let is_other = |owner| uid.map_or(user.is_none() && owner == 0, |uid| uid != 0 && uid != owner);
    // Any group execute bit counts as access: it may be the mask of an access control list.
    let is_closed = |dir: &&Path| {
        dir.metadata().is_ok_and(|meta| meta.mode() & 0o011 == 0 && is_other(meta.uid()))
    };
    let closed = program.ancestors().find(is_closed);
    closed.map_or(Ok(()), |directory| Err(msg!(standby_closed_directory, directory)))
}

/// Checks that the script in a command such as `sh /opt/start.sh` exists.
fn script_argument(command: &[String], earlier: &EarlierResources) -> Readiness {
    match command {
        [program, script, ..] if is_interpreter(Path::new(program)) => {
            file(script, program, earlier)
        }
        _ => Ok(()),
    }
}

/// Checks that a required file or directory exists. Relative paths are skipped.
pub(super) fn file(path: &str, needed_by: &str, earlier: &EarlierResources) -> Readiness {
    let path = Path::new(path);
    // Skip files in /run, which are created when a service starts.
    let is_due = path.is_absolute() && !path.starts_with("/run") && !earlier.may_bring(path);
    match is_due && path.try_exists().is_ok_and(|exists| !exists) {
        true => Err(msg!(standby_no_file, program = needed_by, path)),
        false => Ok(()),
    }
}

/// Checks the interpreter in a script's `#!` line, including one run through `env`.
pub(super) fn interpreter(program: &Path, earlier: &EarlierResources) -> Readiness {
    let mut head = Vec::new();
    let _ = std::fs::File::open(program).and_then(|file| file.take(256).read_to_end(&mut head));
    let head = String::from_utf8_lossy(&head);
    // Like the kernel, treat the CR of a Windows line ending as part of the name.
    let line = head.strip_prefix("#!").and_then(|rest| rest.split('\n').next()).unwrap_or_default();
    let mut words = line.split([' ', '\t']).filter(|word| !word.is_empty());
    let needed = match words.next() {
        Some("/usr/bin/env") => words.next().filter(|word| !word.starts_with('-')),
        first => first,
    };
    let is_missing = |name: &&str| {
        user_program::find(name.as_ref(), &latido_driver::machine::SYSTEM_DIRS).is_none()
            && !earlier.may_bring(Path::new(name))
    };
    match needed.filter(is_missing) {
        Some(name) => Err(msg!(
            standby_no_interpreter,
            program,
            interpreter = name.escape_debug().to_string()
        )),
        None => Ok(()),
    }
}

/// Runs the agent's `validate-all`. "Not installed" may refer to a file on the group's disk, so
/// after another resource only a missing command counts.
fn validate(agent: &Agent, earlier: &EarlierResources) -> Readiness {
    if agent.is_promotable() {
        // Skip a promotable agent: it also runs on a standby, and is monitored there.
        return Ok(());
    }
    let mut command = agent.command("validate-all");
    command.env("OCF_RESOURCE_INSTANCE", agent.instance("standby"));
    let Ok((mut child, pipe)) = spawn(command, Launch::default()) else { return Ok(()) };
    let mut output = CapturedOutput::tail(pipe, 1 << 10);
    let end = child.run_until(Instant::now() + VALIDATION, Duration::ZERO, &mut output);
    if end != Some(ChildExit::Exited(ocf::NOT_INSTALLED)) {
        return Ok(());
    }
    let text = agent.secrets().hide(&output.text());
    match text.lines().find_map(|line| Some(line.split_once(NO_COMMAND)?.1.trim())) {
        // Pacemaker's commands may be missing: Latido emulates them for a running agent.
        Some(command) if command.contains("crm") || command.ends_with("attrd_updater") => Ok(()),
        Some(command) if earlier.may_bring(Path::new(command)) => Ok(()),
        Some(command) => Err(msg!(standby_no_command, command)),
        None if earlier.opaque || earlier.mounted => Ok(()),
        None => {
            let last = text.lines().next_back().unwrap_or_default();
            let why = last.rsplit_once("ERROR: ").map_or(last, |(_, why)| why).trim();
            Err(msg!(standby_agent_incomplete, why))
        }
    }
}
