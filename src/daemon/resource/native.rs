//! Built-in resources that need no script: disks, routes, source addresses and the [`kinds`].
//!
//! Each action runs in a separate process, because it may block in the kernel: a hung disk must not
//! block the worker, which enforces the timeout. The worker treats that process like any other
//! program and logs its output.
use super::{kinds, mount, source};
use latido_config::ResourceSpec;
use latido_driver::{ActionDeadline, NativeAction, NativeState, RECORDS, print_reason};
use latido_messages::Message;
use latido_platform::output::ScriptOutput;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

/// The environment variable that passes the resource to the process. An argument would be visible
/// to all users.
const VARIABLE: &str = "LATIDO_RESOURCE";
/// Exit codes, as defined by LSB for `status`.
const DONE: u8 = 0;
const FAILED: u8 = 1;
const STOPPED: u8 = 3;

/// The resource to act on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Native {
    pub(super) spec: ResourceSpec,
    /// Empty unless it is a mount.
    pub(super) context: MountContext,
}

/// The state that a mount needs besides its configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MountContext {
    /// The directories of the earlier mounts in the same group.
    pub(super) before: Vec<PathBuf>,
    /// The file system was mounted on this node, and no stop has succeeded since.
    pub(super) ran: bool,
}

impl Native {
    /// `None` for the kinds that the worker runs in its own thread.
    pub(super) fn of(spec: &ResourceSpec) -> Option<Native> {
        use ResourceSpec::{Address, Ipvs, Run};
        let has_actions = !matches!(spec, Address(_) | Run(_) | Ipvs(_));
        has_actions.then(|| Native { spec: spec.clone(), context: MountContext::default() })
    }

    /// Builds the command that runs `action`.
    pub(super) fn command(&self, action: &str) -> Command {
        // Use /proc/self/exe: a package upgrade may have replaced the file at our path.
        let mut command = Command::new("/proc/self/exe");
        let json = serde_json::to_string(self).unwrap_or_default();
        command.args(["resource-action", action]).env(VARIABLE, json).env(RECORDS, "1");
        command
    }

    /// Returns the exit code.
    fn act(self, action: &str, limit: ActionDeadline) -> Result<u8, Message> {
        use NativeAction::{Start, Status, Stop, Validate};
        use NativeState::{Running, Stopped};
        let action = match action {
            "start" => Start,
            "stop" => Stop,
            "status" => Status,
            "validate" => Validate,
            other => return Err(format!("unknown action {other}").into()),
        };
        let done = |()| Running;
        let Native { spec, context } = &self;
        let state = match (action, spec, spec.facts().actions) {
            (Start, _, Some(it)) => it.start().map(done),
            (Stop, _, Some(it)) => it.stop().map(done),
            (Status, _, Some(it)) => {
                it.is_running().map(|runs| if runs { Running } else { Stopped })
            }
            (Start, ResourceSpec::Mount(it), _) => mount::start(it, context, limit).map(done),
            (Stop, ResourceSpec::Mount(it), _) => mount::stop(it, context, limit).map(done),
            (Status, ResourceSpec::Mount(it), _) => mount::status(it, context, limit),
            (Start, ResourceSpec::Source(it), _) => source::start(*it).map(done),
            (Stop, ResourceSpec::Source(it), _) => source::stop(*it).map(done),
            (Status, ResourceSpec::Source(it), _) => source::status(*it),
            _ => match kinds::of(spec) {
                Some(driver) => driver.act(action, spec, limit),
                None => Err(format!("{} has no action {action:?}", spec.facts().key).into()),
            },
        }?;
        Ok(if action == Status && state == Stopped { STOPPED } else { DONE })
    }
}

/// The process's entry point: acts on the resource in its environment and prints any error. Returns
/// the exit code.
pub fn act(action: &str) -> u8 {
    let text = std::env::var(VARIABLE).unwrap_or_default();
    let seconds = std::env::var("LATIDO_TIMEOUT").ok().and_then(|text| text.parse().ok());
    let limit = ActionDeadline::within(Duration::from_secs(seconds.unwrap_or(60)));
    let native: Result<Native, Message> = serde_json::from_slice(text.as_bytes())
        .map_err(|_| "this command is for internal use: see `latido --help`".into());
    match native.and_then(|native| native.act(action, limit)) {
        Ok(code) => code,
        Err(why) => {
            print_reason(&why);
            FAILED
        }
    }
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
        let printed = format!("in English\n{}\n", latido_driver::reason_record(&why));
        rustix::io::write(writer, printed.as_bytes()).expect("written");
        let mut output =
            ScriptOutput::new(reader, "test", "test".into(), log::Level::Debug).with_records();
        output.read();
        assert_eq!((reason(&output), output.last()), (why, "in English"));
    }
}
