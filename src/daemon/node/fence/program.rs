//! The invocation of each kind of fence device, and the meaning of its result.
use super::relay::{ActionResult, GpioRelay};
use super::witness::WitnessRelay;
use latido_config::{DeviceKind, DeviceOptions, FenceDevice, Method, Parameters};
use latido_messages::{Message, msg};
use latido_platform::permissions::{reject_untrusted, reject_untrusted_command};
use latido_platform::process::ChildExit;
use latido_platform::user_program;
use std::cell::RefCell;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// Directories that are searched besides `PATH`.
const DIRS: &str = "/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin";
/// The directories in which cluster-glue installs the `stonith` plug-ins.
const PLUGINS: [&str; 2] = ["/usr/lib/stonith/plugins", "/usr/lib64/stonith/plugins"];

/// The device's program, if it uses one.
pub(super) fn name(kind: &DeviceKind) -> Option<&str> {
    match kind {
        DeviceKind::Command(command) => command.first().map(String::as_str),
        DeviceKind::Agent { agent, .. } => Some(agent),
        DeviceKind::Stonith { .. } => Some("stonith"),
        DeviceKind::Gpio(_) | DeviceKind::Witness(_) => None,
    }
}

/// Resolves a program's name like execvp(3), preferring the first executable file.
pub(super) fn locate(name: &str) -> Option<PathBuf> {
    let dirs = if name.contains('/') { String::new() } else { search_path() };
    // Resolve relative directories against `/`, where programs start.
    let paths = dirs.split(':').map(|dir| Path::new("/").join(dir).join(name));
    let mut files = paths.filter(|path| path.is_file());
    let runs =
        |path: &PathBuf| path.metadata().is_ok_and(|it| it.permissions().mode() & 0o111 != 0);
    let first = files.next()?;
    if runs(&first) { Some(first) } else { files.find(runs).or(Some(first)) }
}

/// The reason to refuse a command: its program is writable by other users, or empty. An empty
/// script would succeed, and the node would count as fenced.
pub(super) fn rejection(words: &[String]) -> Option<Message> {
    let (name, arguments) = words.split_first()?;
    let path = locate(name)?;
    if path.metadata().is_ok_and(|file| file.len() == 0) {
        return Some(msg!(fence_program_empty, name));
    }
    let words: Vec<&Path> = [&*path].into_iter().chain(arguments.iter().map(Path::new)).collect();
    let why = reject_untrusted_command(&words).err()?;
    Some(Message::join([name.into(), why], " "))
}

/// Like [`rejection`], for a device. Checks its program and the plug-in that `stonith` loads or
/// runs.
pub(super) fn device_rejection(kind: &DeviceKind) -> Option<Message> {
    if let DeviceKind::Command(words) = kind {
        return rejection(words);
    }
    rejection(&[name(kind)?.to_owned()]).or_else(|| {
        let DeviceKind::Stonith { plugin, .. } = kind else { return None };
        let mut files = vec![format!("stonith2/{}.so", plugin.split('/').next()?)];
        files.push(plugin.replace("rhcs/", "rhcs/fence_"));
        let paths = PLUGINS.iter().flat_map(|dir| files.iter().map(|it| Path::new(dir).join(it)));
        let why = paths.into_iter().find_map(|path| reject_untrusted(&path).err())?;
        Some(Message::join([plugin.into(), why], " "))
    })
}

/// The command for the file that [`rejection`] has checked.
fn located(name: &str) -> Command {
    user_program::command(locate(name).unwrap_or_else(|| name.into()))
}

fn search_path() -> String {
    std::env::var("PATH").map_or(DIRS.to_owned(), |path| format!("{path}:{DIRS}"))
}

/// An action of a fence device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FenceAction {
    /// Switch the node off and confirm that it is off.
    Off,
    /// Switch the node on.
    On,
    /// Power-cycle it.
    Reset,
    /// Report whether it has power.
    Status,
    /// Test the device.
    Monitor,
}

impl FenceAction {
    pub(super) fn word(self) -> &'static str {
        match self {
            FenceAction::Off => "off",
            FenceAction::On => "on",
            FenceAction::Reset => "reset",
            FenceAction::Status => "status",
            FenceAction::Monitor => "monitor",
        }
    }
}

/// A device, with the names of this node and of the node that it fences.
pub(super) struct FenceProgram {
    pub(super) device: FenceDevice,
    pub(super) me: String,
    pub(super) node: String,
    /// The driver, if the device needs no external program.
    pub(super) hand: Option<BuiltinDevice>,
}

/// A device that Latido drives itself.
pub(super) enum BuiltinDevice {
    /// A GPIO relay on this machine.
    Relay(RefCell<GpioRelay>),
    /// A relay on a witness.
    Remote(WitnessRelay),
}

impl BuiltinDevice {
    pub(super) fn act(
        &self,
        action: FenceAction,
        deadline: Instant,
        aborts: &dyn Fn() -> bool,
    ) -> ActionResult {
        match self {
            BuiltinDevice::Relay(relay) => relay.borrow_mut().act(action, deadline, aborts),
            BuiltinDevice::Remote(remote) => remote.act(action, deadline, aborts),
        }
    }
}

impl FenceProgram {
    /// The action that guarantees that the node's resources have stopped.
    pub(super) fn fencing_action(&self) -> FenceAction {
        match self.device.method {
            Method::Off if !self.device.proves_by_reset() => FenceAction::Off,
            Method::Off | Method::Reset => FenceAction::Reset,
        }
    }

    /// Whether `off` must be confirmed by `status`. Agents may exit with 0 as soon as the device
    /// has accepted the command.
    pub(super) fn needs_status(&self) -> bool {
        let input = match &self.device.kind {
            DeviceKind::Agent { .. } => true,
            DeviceKind::Gpio(relay) => relay.sense.is_some(),
            DeviceKind::Command(_) | DeviceKind::Stonith { .. } | DeviceKind::Witness(_) => false,
        };
        input && self.fencing_action() == FenceAction::Off
    }

    /// The command for an action, and its standard input.
    pub(super) fn command(&self, action: FenceAction, limit: Duration) -> (Command, Vec<u8>) {
        let (mut command, input) = match &self.device.kind {
            DeviceKind::Command(words) => {
                let mut command = located(words.first().map_or("", String::as_str));
                command.args(words.iter().skip(1)).args([action.word(), &self.node]);
                (command, Vec::new())
            }
            DeviceKind::Agent { agent, options } => {
                // Some agents accept only this name for a reset.
                let word = if action == FenceAction::Reset { "reboot" } else { action.word() };
                let mut input = format!("action={word}\n");
                for (name, value) in &options.0 {
                    input.push_str(&format!("{name}={}\n", value.replace("{node}", &self.node)));
                }
                (located(agent), input.into_bytes())
            }
            DeviceKind::Stonith { plugin, parameters } => self.stonith(plugin, parameters, action),
            // Relays are driven directly, so this command never runs.
            DeviceKind::Gpio(_) | DeviceKind::Witness(_) => (Command::new("false"), Vec::new()),
        };
        command
            .env("PATH", search_path())
            .env("LATIDO_ACTION", action.word())
            .env("LATIDO_NODE", &self.node)
            .env("LATIDO_FROM", &self.me)
            .env("LATIDO_TIMEOUT", limit.as_secs().max(1).to_string());
        (command, input)
    }

    /// Builds a `stonith` call. Parameters go through the environment or standard input, because
    /// other users can see a command line.
    fn stonith(&self, plugin: &str, from: &Parameters, action: FenceAction) -> (Command, Vec<u8>) {
        let mut command = located("stonith");
        command.args(["-t", plugin]);
        let mut input = Vec::new();
        match from {
            Parameters::Options(DeviceOptions(options)) => {
                command.arg("-E");
                for (name, value) in options {
                    command.env(name, value.replace("{node}", &self.node));
                }
            }
            Parameters::Line(line) => {
                command.args(["-F", "/dev/stdin"]);
                input = format!("{line}\n").into_bytes();
            }
            Parameters::File(path) => {
                command.arg("-F").arg(path);
            }
        }
        match action {
            FenceAction::Monitor | FenceAction::Status => command.arg("-lS"),
            FenceAction::Off | FenceAction::On | FenceAction::Reset => {
                command.args(["-T", action.word(), &self.node])
            }
        };
        (command, input)
    }

    /// The power state from the exit code of an agent's `status`.
    pub(super) fn power(end: ChildExit) -> Option<bool> {
        match end {
            ChildExit::Exited(0) => Some(true),
            ChildExit::Exited(2) => Some(false),
            ChildExit::Exited(_) | ChildExit::Signalled(_) => None,
        }
    }

    /// An error if a `stonith` plug-in's successful `monitor` does not list the node.
    pub(super) fn unknown(&self, printed: &[u8]) -> Option<Message> {
        if !matches!(self.device.kind, DeviceKind::Stonith { .. }) {
            return None;
        }
        let text = String::from_utf8_lossy(printed);
        let mut hosts = text.split_whitespace();
        let known = hosts.any(|word| word.eq_ignore_ascii_case(&self.node));
        (!known).then(|| {
            let hosts: Vec<&str> = text.split_whitespace().take(8).collect();
            let hosts = latido_messages::Secrets::registered().hide(&hosts.join(", "));
            msg!(fence_program_other_hosts, node = self.node, hosts)
        })
    }
}
