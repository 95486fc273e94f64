//! The search for a script's daemon outside the resource's control group.
//!
//! It is there if it ran before Latido did, if an administrator has restarted it, or if `su` has
//! moved it into a login session.
use super::script::{ScriptKind, code_lines, text_of};
use super::stop_targets::{ShellVariables, StopTarget, stop_targets};
use latido_platform::clock;
use latido_platform::process_list::ListedProcess;
use rustix::fs::{Mode, OFlags};
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

/// The number of bytes that are read from a PID file.
const PID_FILE_READ: u64 = 64;
/// The error in comparing a file's age with a process's. Some file systems store only seconds.
const AGE_ERROR: Duration = Duration::from_secs(2);

/// The processes that the script would signal at its stop. `by_name` allows a search by the name of
/// their program. No file below `disks` is read: those may hang, and an unmount ends its users.
pub(super) fn signalled_by(
    program: &ScriptKind,
    by_name: bool,
    disks: &[&Path],
) -> Vec<ListedProcess> {
    let is_safe = |path: &Path| path.is_absolute() && !disks.iter().any(|it| path.starts_with(it));
    let read = |path: &Path| (is_safe(path) && path.is_file()).then(|| text_of(path)).flatten();
    let Some(text) = program.file().and_then(read) else { return Vec::new() };
    let mut found = Vec::new();
    for target in stop_targets(&text, variables(program), |file| read(Path::new(file))) {
        match target {
            StopTarget::PidFile(file) if is_safe(&file) => found.extend(named_in(&file, &text)),
            StopTarget::Program(name) if by_name => {
                found.extend(ListedProcess::all().filter(|process| is_called(process, &name)));
            }
            _ => {}
        }
    }
    let spared = [1, std::process::id(), std::os::unix::process::parent_id()];
    found.retain(|process| !spared.contains(&process.pid.unsigned_abs()));
    found
}

/// The arguments and the environment of the script's stop.
fn variables(program: &ScriptKind) -> ShellVariables {
    let command = program.command("stop");
    let text = |word: &std::ffi::OsStr| word.to_string_lossy().into_owned();
    let set = command.get_envs().filter_map(|(name, value)| Some((text(name), text(value?))));
    let arguments = if let ScriptKind::Script { args, .. } = program { &args[..] } else { &[] };
    set.chain((1..).zip(arguments).map(|(number, it): (u32, _)| (number.to_string(), it.clone())))
        .collect()
}

fn is_called(process: &ListedProcess, name: &str) -> bool {
    match name.starts_with('/') {
        true => {
            process.executable().is_some_and(|it| Path::new(name).canonicalize().ok() == Some(it))
        }
        false => process.name == name,
    }
}

/// The process in a PID file, unless the file is stale or could be forged.
fn named_in(path: &Path, script: &str) -> Option<ListedProcess> {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let file = File::from(rustix::fs::open(path, flags, Mode::empty()).ok()?);
    let about = file.metadata().ok().filter(|it| it.is_file() && it.mode() & 0o002 == 0)?;
    let text = std::io::read_to_string(file.take(PID_FILE_READ)).ok()?;
    let process = ListedProcess::of(text.split_whitespace().next()?.parse().ok()?)?;
    // Another user must not make root kill a process that is not that user's.
    let is_trusted = about.uid() == 0 || process.user() == Some(about.uid());
    // A process that is younger than the file has only been given the same number. But a file also
    // seems older after the clock was set, as on a board without a battery.
    let age = Duration::from_micros(clock::now().since(process.started).micros());
    let is_older = about.modified().ok()?.elapsed().unwrap_or_default() <= age + AGE_ERROR;
    let lines = code_lines(script).filter(|line| !line.starts_with("#!"));
    let mut words =
        lines.flat_map(|it| it.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c)));
    (is_trusted && (is_older || words.any(|word| word == process.name))).then_some(process)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_stale_or_writable_pid_file_names_no_process() {
        let dir = latido_testing::TempDir::new();
        let (path, me) = (dir.join("pid"), std::process::id());
        std::fs::write(&path, format!("{me}\n")).expect("written");
        let process = named_in(&path, "").expect("this process");
        assert_eq!(process.pid.unsigned_abs(), me);
        let file = File::open(&path).expect("there");
        file.set_modified(std::time::UNIX_EPOCH).expect("set");
        assert_eq!(named_in(&path, "DAEMON=/usr/sbin/other"), None);
        let script = format!("DAEMON=/usr/sbin/{}", process.name);
        assert!(named_in(&path, &script).is_some(), "the clock was set");
        file.set_permissions(PermissionsExt::from_mode(0o666)).expect("set");
        assert_eq!(named_in(&path, &script), None);
    }
}
