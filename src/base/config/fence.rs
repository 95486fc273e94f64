//! Fencing: devices that power a node off, and self-fencing.
use super::diagnostic::{At, Diagnostics, Located};
use super::raw::Raw;
use super::suggest::did_you_mean;
use super::{GroupConfig, NodeConfig, Rule, StopFailure, fence_agents, format_duration};
use latido_core::witness::power::RELAYS;
use latido_messages::Message;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

/// Default timeout of one attempt.
pub const TIMEOUT: Duration = Duration::from_secs(10);
/// Default number of attempts per device.
pub const TRIES: u32 = 1;
/// Default interval between self-tests.
pub const TEST_EVERY: Duration = Duration::from_secs(600);
/// Default for the longest time that the self-fence command takes.
pub(super) const TAKES: Duration = Duration::from_secs(1);
/// Default for how long a node keeps running on stored energy after a power cut.
pub(super) const SETTLE: Duration = Duration::from_secs(1);
/// The time that a witness needs to switch a relay, confirm that the power is off, and reply.
const WITNESS_TAKES: Duration = Duration::from_secs(2);
/// Maximum number of fence devices.
const DEVICES_MAX: usize = 32;

/// The fencing configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fencing {
    /// The devices, in the order in which they are tried.
    pub devices: Vec<FenceDevice>,
    /// How long the lower-priority node waits before it fences.
    pub delay: Duration,
    /// How this machine fences itself when a resource cannot be stopped.
    pub own: Option<SelfFence>,
}

/// A device that switches the power of nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceDevice {
    /// The target nodes: indices into [`NodeConfig::nodes`].
    pub nodes: Vec<usize>,
    /// The device type.
    pub kind: DeviceKind,
    /// The fencing method.
    pub method: Method,
    /// The timeout of one attempt, covering power-off and confirmation.
    pub timeout: Duration,
    /// The number of attempts before the next device is tried.
    pub tries: u32,
    /// The interval between self-tests.
    pub test_every: Duration,
    /// Whether the node is powered on again after fencing.
    pub on: bool,
}

/// The type of a fence device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeviceKind {
    /// An external command (docs/fencing.md).
    Command(Vec<String>),
    /// An agent from the fence-agents package, which reads its options from standard input.
    Agent {
        /// The agent's name or path.
        agent: String,
        /// The agent's options.
        options: DeviceOptions,
    },
    /// A plug-in of cluster-glue's `stonith`.
    Stonith {
        /// The plug-in type, such as `external/ipmi`.
        plugin: String,
        /// The plug-in's parameters.
        parameters: Parameters,
    },
    /// A relay on a pin of this machine.
    Gpio(Relay),
    /// A relay on the named witness. The witness has one relay per node.
    Witness(String),
}

/// A relay in a node's power line. Activating it cuts the power.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relay {
    /// The pin that drives the relay.
    pub pin: String,
    /// The time after which power returns automatically. With `None`, power stays off until it is
    /// switched on.
    pub pulse: Option<Duration>,
    /// The pin that reads active while the node has power.
    pub sense: Option<String>,
    /// How long the node may keep running after its power is cut.
    pub settle: Duration,
}

/// How a device fences a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Method {
    /// Power off, confirm, power on.
    #[default]
    Off,
    /// A single reset action, for devices that support nothing else.
    Reset,
}

/// Option names and values. `Debug` hides the values, which may be passwords.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct DeviceOptions(pub Vec<(String, String)>);

impl fmt::Debug for DeviceOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|(name, _)| name)).finish()
    }
}

/// The parameters of a `stonith` plug-in.
#[derive(Clone, PartialEq, Eq)]
pub enum Parameters {
    /// Name-value pairs.
    Options(DeviceOptions),
    /// A line of positional values, in the order that the plug-in expects.
    Line(String),
    /// A file that contains a line of positional values.
    File(PathBuf),
}

impl fmt::Debug for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Parameters::Options(options) => options.fmt(f),
            Parameters::Line(_) => f.write_str("Line"),
            Parameters::File(path) => path.fmt(f),
        }
    }
}

/// How this machine fences itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SelfFence {
    /// Full path and arguments.
    pub command: Vec<String>,
    /// The longest time from the start of the command until the machine is down.
    pub takes: Duration,
}

/// The fencing configuration before validation.
pub struct RawFencing {
    /// The devices, in the order in which they are tried.
    pub devices: Vec<RawDevice>,
    /// Some devices could not be read; their errors have been reported.
    pub unread: bool,
    /// The fencing delay, if set.
    pub delay: Option<Located<Duration>>,
    /// The self-fencing method, if set.
    pub own: Option<SelfFence>,
    /// The location of `stop_failure`.
    pub stop_failure_at: At,
    /// The location of the quorum rule.
    pub rule_at: At,
}

impl RawFencing {
    /// Creates a configuration without fencing.
    pub fn none(at: At) -> Self {
        RawFencing {
            devices: Vec::new(),
            unread: false,
            delay: None,
            own: None,
            stop_failure_at: at,
            rule_at: at,
        }
    }
}

/// A fence device as parsed, before validation.
pub struct RawDevice {
    /// Its location.
    pub at: At,
    /// The nodes that it fences.
    pub nodes: Vec<Located<String>>,
    /// The device's settings, with `nodes` not yet resolved.
    pub device: FenceDevice,
}

/// The default `stop_failure`, chosen to uphold the guarantee of `rule`. `self_fence` is whether
/// this machine can reset itself.
pub fn default_stop_failure(rule: Rule, self_fence: bool) -> StopFailure {
    match rule {
        Rule::Fencing => StopFailure::Fence,
        Rule::Majority if self_fence => StopFailure::Reset,
        Rule::AssumeDead | Rule::Majority => StopFailure::Block,
    }
}

impl FenceDevice {
    /// The display name, which contains no secrets.
    pub fn name(&self) -> String {
        match &self.kind {
            DeviceKind::Command(command) => command.first().cloned().unwrap_or_default(),
            DeviceKind::Agent { agent, options } => {
                let place = |(name, _): &&(String, String)| {
                    matches!(name.as_str(), "ip" | "ipaddr" | "ipport" | "device" | "host")
                };
                let plug = |(name, _): &&(String, String)| matches!(name.as_str(), "plug" | "port");
                let mut text = agent.rsplit('/').next().unwrap_or(agent).to_owned();
                let (place, plug) = (options.0.iter().find(place), options.0.iter().find(plug));
                for (_, value) in place.into_iter().chain(plug) {
                    text.push(' ');
                    text.push_str(value);
                }
                text
            }
            DeviceKind::Stonith { plugin, .. } => format!("stonith {plugin}"),
            DeviceKind::Gpio(relay) => format!("relay {}", relay.pin),
            DeviceKind::Witness(name) => format!("witness {name}"),
        }
    }

    /// The name of the third-party agent or plug-in; `None` for built-in devices and custom
    /// commands.
    fn program(&self) -> Option<&str> {
        match &self.kind {
            DeviceKind::Agent { agent, .. } => Some(agent),
            DeviceKind::Stonith { plugin, .. } => Some(plugin),
            DeviceKind::Command(_) | DeviceKind::Gpio(_) | DeviceKind::Witness(_) => None,
        }
    }

    /// The reason why success of this device does not prove that the node is off, if there is one.
    pub fn proves_nothing(&self) -> Option<&'static str> {
        self.program().and_then(fence_agents::no_proof).map(|why| why.english())
    }

    /// Like `proves_nothing`, as a translatable message.
    pub fn why_no_proof(&self) -> Option<Message> {
        let why = self.program().and_then(fence_agents::no_proof)?;
        Some(Message::new(why.id(), why.english(), &[]))
    }

    /// Whether a confirmation from this device permits a takeover. False if the device does not
    /// switch power.
    pub fn counts(&self) -> bool {
        self.program().is_none_or(fence_agents::counts)
    }

    /// Whether only the device's reset action proves that the node was fenced.
    pub fn proves_by_reset(&self) -> bool {
        self.program().is_some_and(fence_agents::proves_by_reset)
    }

    /// Whether the agent is unknown to Latido, so that its result is taken on trust.
    pub fn is_taken_on_trust(&self) -> bool {
        self.program().is_some_and(|name| !fence_agents::is_known(name))
    }

    /// The maximum total duration of all attempts with this device.
    pub fn longest(&self) -> Duration {
        self.timeout.saturating_mul(self.tries)
    }
}

impl NodeConfig {
    /// The devices that can fence `node`, in the order in which they are tried.
    pub fn devices_of(&self, node: usize) -> impl Iterator<Item = &FenceDevice> {
        self.fencing.devices.iter().filter(move |device| device.nodes.contains(&node))
    }

    /// Whether `node` is power-cycled under `majority` when no node can reach it.
    pub fn is_cycled(&self, node: usize) -> bool {
        let proves = |device: &FenceDevice| device.proves_nothing().is_none();
        self.rule == Rule::Majority && self.devices_of(node).any(proves)
    }

    /// Whether `group` starts only once the other fenceable nodes are stopped or off. This is
    /// needed if the group's resources may keep running on a node whose daemon is killed or hangs.
    pub fn waits_for_power(&self, group: &GroupConfig) -> bool {
        let lasts = group.resources.iter().any(|resource| resource.outlasts_daemon());
        let cycled = (0..self.nodes.len()).any(|node| self.is_cycled(node));
        lasts && cycled && self.watchdog.is_none()
    }

    /// The worst-case time to fence `node`, when only the last device succeeds.
    pub fn fence_time(&self, node: usize) -> Duration {
        self.devices_of(node).map(FenceDevice::longest).sum()
    }

    /// The longest `fence_time` of any node.
    pub fn longest_fence(&self) -> Duration {
        (0..self.nodes.len()).map(|node| self.fence_time(node)).max().unwrap_or_default()
    }
}

/// Validates the settings.
pub(super) fn check(raw: &Raw, report: &mut Diagnostics) {
    let fencing = &raw.fencing;
    let known: Vec<&str> = raw.nodes.iter().map(|node| node.value.as_str()).collect();
    let witnesses: Vec<&str> = raw.witnesses.iter().map(|one| one.value.as_str()).collect();
    if let Some(extra) = fencing.devices.get(DEVICES_MAX) {
        let message =
            format!("{} fence devices: the limit is {DEVICES_MAX}", fencing.devices.len());
        report.error(extra.at, message, "remove some");
    }
    let before = report.errors();
    for device in &fencing.devices {
        check_device(device, &known, &witnesses, report);
    }
    let errors = fencing.unread || report.errors() > before;
    let without = |node: &&&str| !fencing.devices.iter().any(|device| device.switches(node));
    let without: Vec<&str> = known.iter().filter(without).copied().collect();
    let fix = "add a [[fence]] table with its `node` (docs/fencing.md)";
    match raw.rule {
        Rule::Fencing if !errors => {
            for node in &without {
                let message = format!("node {node} has no fence device");
                report.error(fencing.rule_at, message, fix);
            }
            if without.is_empty() {
                check_delay(raw, report);
            }
        }
        Rule::Fencing => {}
        Rule::AssumeDead | Rule::Majority => {
            if let Some(delay) = &fencing.delay {
                let message = "`fence_delay` requires the rule fencing";
                report.error(delay.at, message, "remove it, or write `rule = \"fencing\"`");
            }
        }
    }
    if let (Rule::AssumeDead, Some(first)) = (raw.rule, fencing.devices.first()) {
        let message = "assume-dead does not fence before a takeover: this device is used only \
                       manually, with `latido fence`";
        report.warning(first.at, message, "write `rule = \"fencing\"` to prevent split brain");
    }
    match raw.stop_failure {
        StopFailure::Reset if fencing.own.is_none() && raw.watchdog.is_none() => {
            let message = "stop_failure = \"reset\", but no reset method is configured";
            let fix = "add `[watchdog]`, or `[self_fence]` with a command such as \
                        `[\"/sbin/reboot\", \"-f\", \"-n\"]`";
            report.error(fencing.stop_failure_at, message, fix);
        }
        StopFailure::Fence if raw.rule != Rule::Fencing => {
            let message = "stop_failure = \"fence\" requires the rule fencing";
            let fix = "write \"reset\" (this machine resets itself) or \"block\"";
            report.error(fencing.stop_failure_at, message, fix);
        }
        _ => {}
    }
}

impl RawDevice {
    fn switches(&self, node: &str) -> bool {
        self.nodes.iter().any(|one| one.value == node)
    }
}

fn check_device(raw: &RawDevice, known: &[&str], witnesses: &[&str], report: &mut Diagnostics) {
    for (index, node) in raw.nodes.iter().enumerate() {
        if !known.contains(&node.value.as_str()) {
            let all = format!("write one of the nodes: {}", known.join(", "));
            let fix = did_you_mean(&node.value, known, &all);
            report.error(node.at, format!("unknown node {}", node.value), fix);
        }
        if raw.nodes[..index].iter().any(|other| other.value == node.value) {
            report.error(node.at, format!("{} appears twice", node.value), "list it once");
        }
    }
    let name = match &raw.device.kind {
        DeviceKind::Command(_) => return,
        DeviceKind::Gpio(relay) => return check_relay(raw, relay, report),
        DeviceKind::Witness(name) => return check_witness(raw, name, (known, witnesses), report),
        DeviceKind::Agent { agent, .. } => agent.rsplit('/').next().unwrap_or(agent),
        DeviceKind::Stonith { plugin, .. } => plugin,
    };
    let power =
        "use a device that cuts power: a switched outlet, a relay or a BMC (docs/fencing.md)";
    if let Some(what) = fence_agents::not_power(name) {
        let message = format!("{name} {what}: the node stays powered and keeps running");
        report.error(raw.at, message, power);
    }
    if let Some(what) = raw.device.proves_nothing() {
        let then = if raw.device.counts() { "" } else { ". Its result does not permit a takeover" };
        report.warning(raw.at, format!("{name} cannot confirm power-off: {what}{then}"), power);
    }
}

fn check_witness(
    raw: &RawDevice,
    name: &str,
    (nodes, witnesses): (&[&str], &[&str]),
    report: &mut Diagnostics,
) {
    if !witnesses.contains(&name) {
        let all = match witnesses {
            [] => "add `[[witness]]` with its `name` (docs/witness-board.md)".to_owned(),
            all => format!("write one of the witnesses: {}", all.join(", ")),
        };
        let fix = did_you_mean(name, witnesses, &all);
        report.error(raw.at, format!("unknown witness {name}"), fix);
    }
    if nodes.len() > RELAYS {
        let message = format!("a witness has relays for {RELAYS} nodes, not for {}", nodes.len());
        report.error(raw.at, message, "use a switched outlet or a BMC (docs/fencing.md)");
    }
    if raw.device.timeout < WITNESS_TAKES {
        let message = format!(
            "the timeout ({}) expires before a witness can confirm power-off",
            format_duration(raw.device.timeout)
        );
        let fix = format!("set `timeout` to {} or more", format_duration(WITNESS_TAKES));
        report.error(raw.at, message, fix);
    }
}

fn check_relay(raw: &RawDevice, relay: &Relay, report: &mut Diagnostics) {
    let takes = relay.settle + relay.pulse.unwrap_or_default();
    if raw.device.timeout <= takes {
        let message = format!(
            "the timeout ({}) expires before the relay has finished ({})",
            format_duration(raw.device.timeout),
            format_duration(takes)
        );
        report.error(raw.at, message, "increase `timeout`, or shorten `settle` or `pulse`");
    }
    if relay.sense.is_none() {
        let message =
            "this relay cannot confirm power-off: switching it is assumed to cut the power";
        let fix = "wire the node's power to a pin and set `sense` to that pin";
        report.warning(raw.at, message, fix);
    }
}

/// Checks that the delay keeps the nodes from fencing each other.
fn check_delay(raw: &Raw, report: &mut Diagnostics) {
    let Some(delay) = &raw.fencing.delay else { return };
    if !raw.timing.readable {
        return;
    }
    let (least, sum) = least_delay(raw);
    let dead = raw.timing.dead.value;
    let show = format_duration;
    let fix = format!("use {} or more, or omit it", show(least + dead));
    if delay.value <= least {
        let message = format!(
            "fence_delay ({}) must exceed the longest fencing time plus two intervals, {sum} = \
             {}, or the nodes may fence each other",
            show(delay.value),
            show(least)
        );
        report.error(delay.at, message, fix);
    } else if delay.value < least + dead {
        let message = format!(
            "fence_delay ({}) is shorter than the longest fencing time plus two intervals plus \
             dead ({} + {}): if one node detects a failure late, they may fence each other",
            show(delay.value),
            show(least),
            show(dead)
        );
        report.warning(delay.at, message, fix);
    }
}

/// The time that the delay must exceed, and its calculation as text.
fn least_delay(raw: &Raw) -> (Duration, String) {
    let of = |node: &Located<String>| {
        let devices: Vec<&FenceDevice> = raw
            .fencing
            .devices
            .iter()
            .filter(|device| device.switches(&node.value))
            .map(|device| &device.device)
            .collect();
        let time: Duration = devices.iter().map(|device| device.longest()).sum();
        let words: Vec<String> = devices
            .iter()
            .map(|one| format!("{} x {} ({})", one.tries, format_duration(one.timeout), one.name()))
            .collect();
        (time, words.join(" + "))
    };
    let longest = raw.nodes.iter().map(of).max_by_key(|(time, _)| *time);
    let (time, words) = longest.unwrap_or_default();
    let interval = raw.timing.interval.value;
    (time + interval * 2, format!("{words} + 2 x {}", format_duration(interval)))
}

/// Builds the validated fencing configuration. `nodes` are sorted.
pub(super) fn make(raw: &Raw, nodes: &[String]) -> Fencing {
    let delay = match (&raw.fencing.delay, raw.rule) {
        (Some(delay), _) => delay.value,
        (None, Rule::Fencing) => least_delay(raw).0 + raw.timing.dead.value,
        (None, Rule::AssumeDead | Rule::Majority) => Duration::ZERO,
    };
    let device = |device: &RawDevice| {
        let place = |node: &Located<String>| nodes.iter().position(|one| *one == node.value);
        FenceDevice {
            nodes: device.nodes.iter().filter_map(place).collect(),
            ..device.device.clone()
        }
    };
    Fencing {
        devices: raw.fencing.devices.iter().map(device).collect(),
        delay,
        own: raw.fencing.own.clone(),
    }
}
