//! DRBD resources (8.4 and 9). A resource is made writable on its group's owner, and only if the
//! data there is known to be the newest.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod events;
mod release;
mod settings;
mod state;

use crate::volume::{self, VolumeRecord};
pub use events::DrbdEvents;
use latido_config::Rule;
use latido_messages::{Message, msg};
use latido_platform::process_list::holders;
pub use release::{rejoin, release, unreleasable_file_system};
pub use settings::DrbdSettings;
use state::Ready;
pub use state::{DrbdPeer, DrbdResource, DrbdState};

use latido_driver::{ActionDeadline, NativeResult, NativeState};
use latido_platform::clock;
use latido_platform::mount_table::MountTable;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The socket in the runtime directory through which the `fence-peer` handler reaches the daemon.
pub const HANDLER_SOCKET: &str = "drbd.sock";
/// The first word of the line with which `latido drbd serve` ends a doubt, on [`HANDLER_SOCKET`].
pub const ACCEPT: &str = "accept!";
/// The handler's exit code for a peer that was not fenced. DRBD then changes nothing.
pub const UNFENCED: u8 = 1;
/// The handler's exit code for an outdated peer. Only with it does DRBD promote a disk that has not
/// been connected since it came up.
pub const OUTDATED: u8 = 4;
/// Exists while the DRBD module is loaded.
const MODULE: &str = "/sys/module/drbd";
/// The major number of DRBD devices.
const MAJOR: u32 = 147;
/// Polling and retry interval.
const PAUSE: Duration = Duration::from_millis(250);
/// How long a start waits for a connection or the end of a resync. By default, DRBD tries to
/// connect every 10 s.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long a stop waits for the device to be closed.
const BUSY: Duration = Duration::from_secs(2);
/// Part of an action's timeout reserved for reporting the error.
const RESERVE: Duration = Duration::from_secs(1);
/// Time after boot during which the peers may not have connected yet, in microseconds.
const YOUNG: u64 = 120_000_000;

pub(crate) fn start(name: &str, limit: ActionDeadline) -> NativeResult {
    if VolumeRecord::exists(name) {
        VolumeRecord::usable(name)?;
    }
    let was_down = current_state(name)?.is_none();
    if was_down && let Err(why) = bring_up(name) {
        // Another process may have brought it up meanwhile.
        current_state(name)?.ok_or_else(|| msg!(drbd_not_up, name, why))?;
    }
    let settings = std::cell::LazyCell::new(|| DrbdSettings::read(name));
    let young = (was_down || clock::now().micros() < YOUNG)
        && !settings.as_ref().is_some_and(DrbdSettings::has_policy);
    let asks_voters = || settings.as_ref().is_some_and(|it| it.flaw(Rule::Majority).is_none());
    let begun = Instant::now();
    loop {
        let data = current_state(name)?.ok_or_else(|| msg!(drbd_taken_down, name))?;
        let obstacle = data.obstacle();
        if data.primary && obstacle.is_none() {
            return Ok(());
        }
        let waited = begun.elapsed() >= TIMEOUT;
        let (why, lasts) = match data.ready(young && !waited) {
            // The data is current, so report the obstacle instead of the advice for outdated data.
            _ if obstacle.is_some() && (data.primary || data.is_up_to_date()) => {
                (unwritable(name, &obstacle.unwrap_or_default()), waited)
            }
            Ready::Yes => match run("drbdadm", &["primary", name]) {
                Ok(_) => return Ok(()),
                Err(_) if !data.is_connected() && asks_voters() => {
                    (refusal(name, &msg!(drbd_flaw_alone)), waited)
                }
                Err(why) => (msg!(drbd_not_promoted, name, why), false),
            },
            Ready::Taken(peer) => {
                let why = msg!(drbd_peer_primary, name, peer);
                if allows_two(name) {
                    (msg!(drbd_two_primaries, why, name), false)
                } else if run("drbdadm", &["primary", name]).is_ok() {
                    // A promotion attempt makes DRBD check at once whether a silent peer is alive.
                    return Ok(());
                } else {
                    (why, false)
                }
            }
            // After a blackout, the handler agrees if this copy is known to be current.
            Ready::Soon(_)
                if waited
                    && data.is_consistent()
                    && asks_voters()
                    && run("drbdadm", &["primary", name]).is_ok() =>
            {
                return Ok(());
            }
            Ready::Soon(why) => (refusal(name, &why), waited),
            Ready::No(why) => (refusal(name, &why), true),
        };
        if lasts || limit.left() <= RESERVE {
            return Err(why);
        }
        std::thread::sleep(PAUSE);
    }
}

fn bring_up(name: &str) -> NativeResult {
    match VolumeRecord::exists(name) {
        true => volume::attach_ready(name),
        false => run("drbdadm", &["up", name]).map(drop),
    }
}

/// The message for a refused promotion. A volume's fix depends on its peer, and is in the status.
fn refusal(name: &str, why: &Message) -> Message {
    match VolumeRecord::exists(name) {
        true => msg!(volume_refused, name, why),
        false => msg!(drbd_refused, name, why),
    }
}

pub(crate) fn stop(name: &str, limit: ActionDeadline) -> NativeResult {
    let begun = Instant::now();
    loop {
        let Some(data) = current_state(name)?.filter(|data| data.primary) else { return Ok(()) };
        let Err(why) = run("drbdadm", &["secondary", name]) else { return Ok(()) };
        if begun.elapsed() >= BUSY || limit.left() <= RESERVE {
            let users: Vec<Message> =
                data.volumes.iter().flat_map(|volume| users(&volume.minor)).collect();
            let by = (!users.is_empty()).then(|| Message::join(users, ", "));
            return Err(msg!(drbd_not_demoted, name, why, by));
        }
        std::thread::sleep(PAUSE);
    }
}

fn unwritable(name: &str, why: &Message) -> Message {
    msg!(drbd_unwritable, name, why)
}

pub(crate) fn status(name: &str, limit: ActionDeadline) -> Result<NativeState, Message> {
    loop {
        let Some(data) = current_state(name)?.filter(|data| data.primary) else {
            return Ok(NativeState::Stopped);
        };
        // With `fencing resource-and-stonith`, I/O is suspended until the fence-peer handler exits.
        if data.suspended.as_deref() != Some("fencing") || limit.left() <= RESERVE {
            return evaluate(&data);
        }
        std::thread::sleep(PAUSE);
    }
}

/// Checks that a primary resource is usable and writable.
fn evaluate(data: &DrbdResource) -> Result<NativeState, Message> {
    let name = &data.name;
    if !data.is_usable() {
        return Err(msg!(drbd_disk_lost, name));
    }
    data.obstacle().map_or(Ok(NativeState::Running), |why| Err(unwritable(name, &why)))
}

/// The current state of a resource; `None`: it is down.
fn current_state(name: &str) -> Result<Option<DrbdResource>, Message> {
    Ok(picture()?.of(name))
}

/// The state of all resources that are up.
pub fn picture() -> Result<DrbdState, Message> {
    let mut state = DrbdState::default();
    if is_loaded() {
        let text = run("drbdsetup", &["events2", "--now", "--statistics"])?;
        text.lines().for_each(|line| state.read(line));
    }
    Ok(state)
}

/// Whether the DRBD module is loaded. Running DRBD's tools to find out would load it.
pub fn is_loaded() -> bool {
    Path::new(MODULE).exists()
}

/// How many sectors this node has written to a DRBD device since it came up; 0 while it is down.
pub fn sectors_written(minor: &str) -> u64 {
    let counters = std::fs::read_to_string(format!("/sys/block/drbd{minor}/stat"));
    counters.ok().and_then(|it| it.split_whitespace().nth(6)?.parse().ok()).unwrap_or(0)
}

/// Whether the active configuration allows two primaries.
fn allows_two(name: &str) -> bool {
    let shown = run("drbdsetup", &["show", name]).unwrap_or_default();
    let mut lines = shown.lines().map(str::trim);
    lines.any(|line| line.starts_with("allow-two-primaries") && line.contains("yes"))
}

/// Runs a DRBD tool. Returns its output, or why it failed.
pub fn run(program: &str, args: &[&str]) -> Result<String, Message> {
    let mut command = Command::new(program);
    command.args(args).env("DRBD_DONT_WARN_ON_VERSION_MISMATCH", "1").stdin(Stdio::null());
    let output = latido_platform::permissions::admit(&mut command)
        .and_then(|()| command.output())
        .map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => {
                msg!(drbd_no_program, program)
            }
            _ => msg!(labelled, label = program, text = error),
        })?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() {
        return Ok(text(&output.stdout));
    }
    let why = reason(&text(&output.stderr));
    Err(why.unwrap_or_else(|| format!("{program}: {}", output.status)).into())
}

/// The error message of a DRBD tool, without the lines about its subcommands.
fn reason(printed: &str) -> Option<String> {
    let lines = printed.lines().map(str::trim);
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with("Command '"));
    let lines: Vec<&str> = lines.take(4).collect();
    (!lines.is_empty()).then(|| lines.join("; "))
}

/// The users of a device: file systems, stacked devices and processes.
fn users(minor: &str) -> Vec<Message> {
    let mounts = MountTable::read().unwrap_or_default();
    let mounted =
        mounts.iter().filter(|one| one.disk.0 == MAJOR && minor.parse() == Ok(one.disk.1));
    let mounted = mounted.map(|one| msg!(drbd_user_mount, directory = one.directory));
    let entries = |path: String| {
        let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
        entries.map(|entry| entry.file_name().to_string_lossy().into_owned())
    };
    let above = entries(format!("/sys/block/drbd{minor}/holders"));
    let path = Path::new("/dev").join(format!("drbd{minor}"));
    let processes = holders(|link| std::fs::read_link(link).is_ok_and(|target| target == path));
    let processes = processes.map(|it| msg!(drbd_user_process, name = it.name, pid = it.pid));
    mounted.chain(above.map(|name| msg!(drbd_user_device, name))).chain(processes).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_told_without_the_commands_behind_it() {
        let printed = "0: State change failed: (-12) Device is held open by someone\n\
                       Command 'drbdsetup-84 secondary 0' terminated with exit code 11\n";
        let text = "0: State change failed: (-12) Device is held open by someone";
        assert_eq!(reason(printed).as_deref(), Some(text));
        assert_eq!(reason("Command 'drbdsetup-84 down r0' terminated with exit code 10\n"), None);
    }
}
