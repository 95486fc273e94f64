//! Built-in resources that need no script: disks, DRBD, containers, routes and source addresses.
//!
//! Each action runs in a separate process, because it may block in the kernel: a hung disk must not
//! block the worker, which enforces the timeout. The worker treats that process like any other
//! program and logs its output.
use super::{compose, drbd, mount, route, source};
use latido_config::{Compose, Mount, ResourceSpec, Route};
use latido_messages::Message;
use latido_platform::output::{RECORD_MARK, ScriptOutput};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

/// The environment variable that passes the resource to the process. An argument would be visible
/// to all users.
const VARIABLE: &str = "LATIDO_RESOURCE";
/// The variable by which the worker asks for a failure's reason as a JSON record too.
const RECORDS: &str = "LATIDO_RECORDS";
/// Exit codes, as defined by LSB for `status`.
const DONE: u8 = 0;
const FAILED: u8 = 1;
const STOPPED: u8 = 3;

/// The resource to act on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Native {
    Mount(Mount, MountContext),
    Drbd(String),
    Route(Route),
    Source(IpAddr),
    Compose(Compose),
}

/// The state that a mount needs besides its configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MountContext {
    /// The directories of the earlier mounts in the same group.
    pub(super) before: Vec<PathBuf>,
    /// The file system was mounted on this node, and no stop has succeeded since.
    pub(super) ran: bool,
}

/// Whether the resource is active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NativeState {
    Running,
    Stopped,
}

/// The result of an action; an error gives the cause and the fix.
pub(super) type NativeResult = Result<(), Message>;

/// The time by which an action must finish.
#[derive(Clone, Copy, Debug)]
pub(super) struct ActionDeadline(Instant);

impl ActionDeadline {
    pub(super) fn within(span: Duration) -> ActionDeadline {
        ActionDeadline(Instant::now() + span)
    }

    pub(super) fn left(self) -> Duration {
        self.0.saturating_duration_since(Instant::now())
    }
}

impl Native {
    /// `None` if this kind of resource is not built in.
    pub(super) fn of(kind: &ResourceSpec) -> Option<Native> {
        Some(match kind {
            ResourceSpec::Mount(mount) => Native::Mount(mount.clone(), MountContext::default()),
            ResourceSpec::Drbd(name) => Native::Drbd(name.clone()),
            ResourceSpec::Route(route) => Native::Route(route.clone()),
            ResourceSpec::Source(address) => Native::Source(*address),
            ResourceSpec::Compose(compose) => Native::Compose(compose.clone()),
            _ => return None,
        })
    }

    /// Builds the command that runs `action`.
    pub(super) fn command(&self, action: &str) -> Command {
        // Use /proc/self/exe: a package upgrade may have replaced the file at our path.
        let mut command = Command::new("/proc/self/exe");
        let json = serde_json::to_string(self).unwrap_or_default();
        command.args(["resource-action", action]).env(VARIABLE, json).env(RECORDS, "1");
        command
    }

    fn act(&self, action: &str, limit: ActionDeadline) -> Result<u8, Message> {
        let done = |done: NativeResult| done.map(|()| DONE);
        match (action, self) {
            ("start", Native::Mount(it, setting)) => done(mount::start(it, setting, limit)),
            ("start", Native::Drbd(name)) => done(drbd::start(name, limit)),
            ("start", Native::Route(route)) => done(route::start(route)),
            ("start", Native::Source(address)) => done(source::start(*address)),
            ("start", Native::Compose(it)) => done(compose::start(it, limit)),
            ("stop", Native::Mount(it, setting)) => done(mount::stop(it, setting, limit)),
            ("stop", Native::Drbd(name)) => done(drbd::stop(name, limit)),
            ("stop", Native::Route(route)) => done(route::stop(route)),
            ("stop", Native::Source(address)) => done(source::stop(*address)),
            ("stop", Native::Compose(it)) => done(compose::stop(it, limit)),
            ("validate", Native::Compose(it)) => done(compose::validate(it, limit)),
            ("status", native) => {
                let found = match native {
                    Native::Mount(it, setting) => mount::status(it, setting, limit),
                    Native::Drbd(name) => drbd::status(name, limit),
                    Native::Route(route) => route::status(route),
                    Native::Source(address) => source::status(*address),
                    Native::Compose(it) => compose::status(it, limit),
                };
                found.map(|found| if found == NativeState::Running { DONE } else { STOPPED })
            }
            (other, _) => Err(format!("unknown action {other}").into()),
        }
    }
}

/// The process's entry point: acts on the resource in its environment and prints any error. Returns
/// the exit code.
pub fn act(action: &str) -> u8 {
    let text = std::env::var(VARIABLE).unwrap_or_default();
    let seconds = std::env::var("LATIDO_TIMEOUT").ok().and_then(|text| text.parse().ok());
    let limit = ActionDeadline::within(Duration::from_secs(seconds.unwrap_or(60)));
    let native: Result<Native, Message> = serde_json::from_str(&text)
        .map_err(|_| "this command is for internal use: see `latido --help`".into());
    match native.and_then(|native| native.act(action, limit)) {
        Ok(code) => code,
        Err(why) => {
            print_reason(&why);
            FAILED
        }
    }
}

/// Passes the reason for the exit code to the worker.
pub(super) fn print_reason(why: &Message) {
    println!("{why}");
    if std::env::var_os(RECORDS).is_some() {
        println!("{}", record(why));
    }
}

fn record(why: &Message) -> String {
    format!("{}{}", char::from(RECORD_MARK), serde_json::to_string(why).unwrap_or_default())
}

/// Returns why the process failed: its JSON record if there is one, otherwise its last output.
pub(super) fn reason(output: &ScriptOutput) -> Message {
    let reason = serde_json::from_slice(output.record()).unwrap_or_else(|_| output.last().into());
    latido_messages::Secrets::registered().hide_in(reason)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_messages::msg;

    #[test]
    fn a_long_reason_reaches_the_worker_as_a_message() {
        let why = msg!(mount_no_device, name = "x".repeat(500));
        let (reader, writer) = rustix::pipe::pipe().expect("a pipe");
        let printed = format!("in English\n{}\n", record(&why));
        rustix::io::write(writer, printed.as_bytes()).expect("written");
        let mut output =
            ScriptOutput::new(reader, "test", "test".into(), log::Level::Debug).with_records();
        output.read();
        assert_eq!((reason(&output), output.last()), (why, "in English"));
    }
}
