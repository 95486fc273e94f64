//! Fencing: devices that switch a node's power off, and what a machine does to itself.
use super::diagnostic::{At, Diagnostics, Located};
use super::raw::Raw;
use super::suggest::did_you_mean;
use super::{GroupConfig, NodeConfig, Rule, StopFailure, fence_agents, format_duration};
use latido_core::witness::power::RELAYS;
use latido_messages::Message;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

/// How long one try may take unless something else is written.
pub const TIMEOUT: Duration = Duration::from_secs(10);
/// How often a device is tried unless something else is written.
pub const TRIES: u32 = 1;
/// Between two self-tests unless something else is written.
pub(super) const TEST_EVERY: Duration = Duration::from_secs(600);
/// How long the self-fence command takes at most unless something else is written.
pub(super) const TAKES: Duration = Duration::from_secs(1);
/// How long what is stored in a node keeps it running unless something else is written.
pub(super) const SETTLE: Duration = Duration::from_secs(1);
/// How long a witness takes to switch a relay, to see that the power is off, and to answer.
const WITNESS_TAKES: Duration = Duration::from_secs(2);
/// Devices of one configuration.
const DEVICES_MAX: usize = 32;

/// Everything about fencing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fencing {
    /// The devices, in the order in which they are tried.
    pub devices: Vec<FenceDevice>,
    /// How long the node that is not the first to shoot waits.
    pub delay: Duration,
    /// How this machine ends itself when a resource cannot be stopped.
    pub own: Option<SelfFence>,
}

/// Something that switches the power of nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceDevice {
    /// Whose power: indices into [`NodeConfig::nodes`].
    pub nodes: Vec<usize>,
    /// What it is.
    pub kind: DeviceKind,
    /// How it makes sure that a node runs nothing.
    pub method: Method,
    /// How long one try may take: switching off and the confirmation.
    pub timeout: Duration,
    /// How often it is tried before the next device is.
    pub tries: u32,
    /// Between two self-tests.
    pub test_every: Duration,
    /// Whether the node is switched on again.
    pub on: bool,
}

/// What is called.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeviceKind {
    /// An external command (docs/fencing.md).
    Command(Vec<String>),
    /// A program of fence-agents: options on its standard input.
    Agent {
        /// Name or path.
        agent: String,
        /// Its options.
        options: DeviceOptions,
    },
    /// A plug-in of cluster-glue's `stonith`.
    Stonith {
        /// Its type, such as `external/ipmi`.
        plugin: String,
        /// How it is configured.
        parameters: Parameters,
    },
    /// A relay on a pin of this machine.
    Gpio(Relay),
    /// A relay of the witness of this name: each node has its own there.
    Witness(String),
}

/// A relay in a node's power line: active cuts the power.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relay {
    /// The pin that drives it.
    pub pin: String,
    /// The power comes back by itself after so long; `None`: it is held off until it is to come.
    pub pulse: Option<Duration>,
    /// The pin that reads active while the node has power.
    pub sense: Option<String>,
    /// How long the node may run on after its power is cut.
    pub settle: Duration,
}

/// How a device makes sure that a node runs nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Method {
    /// Off, confirmed, then on.
    #[default]
    Off,
    /// One action that does all of it, for devices that know no other.
    Reset,
}

/// Names and values; among them are passwords, so that they never show.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct DeviceOptions(pub Vec<(String, String)>);

impl fmt::Debug for DeviceOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|(name, _)| name)).finish()
    }
}

/// How a `stonith` plug-in is configured.
#[derive(Clone, PartialEq, Eq)]
pub enum Parameters {
    /// By names and values.
    Options(DeviceOptions),
    /// By values in the plug-in's order.
    Line(String),
    /// By a file with such a line.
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

/// How this machine ends itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SelfFence {
    /// Full path and arguments.
    pub command: Vec<String>,
    /// The machine runs nothing any more so long after the command began.
    pub takes: Duration,
}

/// What was written about fencing.
pub(super) struct RawFencing {
    pub(super) devices: Vec<RawDevice>,
    /// There are more that could not be read, which has been reported.
    pub(super) unread: bool,
    pub(super) delay: Option<Located<Duration>>,
    pub(super) own: Option<SelfFence>,
    /// Where `stop_failure` or the rule stands.
    pub(super) stop_failure_at: At,
    pub(super) rule_at: At,
}

impl RawFencing {
    /// No fencing at all.
    pub(super) fn none(at: At) -> Self {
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

/// A device as written.
pub(super) struct RawDevice {
    pub(super) at: At,
    pub(super) nodes: Vec<Located<String>>,
    /// Its nodes are not known yet: the indices have no meaning.
    pub(super) device: FenceDevice,
}

/// The `stop_failure` that holds if none is written: it keeps the promise of the rule by the means
/// that this machine has.
pub(super) fn default_stop_failure(rule: Rule, self_fence: bool) -> StopFailure {
    match rule {
        Rule::AssumeDead => StopFailure::Release,
        Rule::Fencing => StopFailure::Fence,
        Rule::Majority if self_fence => StopFailure::Reset,
        Rule::Majority => StopFailure::Block,
    }
}

impl FenceDevice {
    /// How people call it; without anything secret.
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

    /// The program of others that is called, by its name; `None`: the device is ours or the user's.
    fn program(&self) -> Option<&str> {
        match &self.kind {
            DeviceKind::Agent { agent, .. } => Some(agent),
            DeviceKind::Stonith { plugin, .. } => Some(plugin),
            DeviceKind::Command(_) | DeviceKind::Gpio(_) | DeviceKind::Witness(_) => None,
        }
    }

    /// Why its word proves nothing, if it is a device of that kind.
    pub fn proves_nothing(&self) -> Option<&'static str> {
        self.program().and_then(fence_agents::no_proof).map(|why| why.english())
    }

    /// The same as a message.
    pub fn why_no_proof(&self) -> Option<Message> {
        let why = self.program().and_then(fence_agents::no_proof)?;
        Some(Message::new(why.id(), why.english(), &[]))
    }

    /// Whether what it confirms lets a group start elsewhere: not where it switches no power.
    pub fn counts(&self) -> bool {
        self.program().is_none_or(fence_agents::counts)
    }

    /// Whether it proves something by a reset alone.
    pub fn proves_by_reset(&self) -> bool {
        self.program().is_some_and(fence_agents::proves_by_reset)
    }

    /// Whether nobody here knows what it does: its word is taken on trust.
    pub fn is_taken_on_trust(&self) -> bool {
        self.program().is_some_and(|name| !fence_agents::is_known(name))
    }

    /// The longest time until it has confirmed or failed for good.
    pub fn longest(&self) -> Duration {
        self.timeout.saturating_mul(self.tries)
    }
}

impl NodeConfig {
    /// The devices that switch `node`, in their order.
    pub fn devices_of(&self, node: usize) -> impl Iterator<Item = &FenceDevice> {
        self.fencing.devices.iter().filter(move |device| device.nodes.contains(&node))
    }

    /// Whether `node` is switched off and on under `majority` once nobody hears it any more.
    pub fn is_cycled(&self, node: usize) -> bool {
        let proves = |device: &FenceDevice| device.proves_nothing().is_none();
        self.rule == Rule::Majority && self.devices_of(node).any(proves)
    }

    /// Whether `group` is started only when the other nodes that can be switched off are stopped or
    /// off: something of it may go on there when the daemon was killed or hangs.
    pub fn waits_for_power(&self, group: &GroupConfig) -> bool {
        let lasts = group.resources.iter().any(|resource| !resource.is_address());
        let cycled = (0..self.nodes.len()).any(|node| self.is_cycled(node));
        lasts && cycled && self.watchdog.is_none()
    }

    /// The longest time that fencing `node` takes, all devices failing but the last.
    pub fn fence_time(&self, node: usize) -> Duration {
        self.devices_of(node).map(FenceDevice::longest).sum()
    }

    /// The same for the node that takes longest.
    pub fn longest_fence(&self) -> Duration {
        (0..self.nodes.len()).map(|node| self.fence_time(node)).max().unwrap_or_default()
    }
}

/// Checks what was written.
pub(super) fn check(raw: &Raw, report: &mut Diagnostics) {
    let fencing = &raw.fencing;
    let known: Vec<&str> = raw.nodes.iter().map(|node| node.value.as_str()).collect();
    let witnesses: Vec<&str> = raw.witnesses.iter().map(|one| one.value.as_str()).collect();
    if let Some(extra) = fencing.devices.get(DEVICES_MAX) {
        let message = format!("{} devices: at most {DEVICES_MAX}", fencing.devices.len());
        report.error(extra.at, message, "remove some");
    }
    let before = report.errors();
    for device in &fencing.devices {
        check_device(device, &known, &witnesses, report);
    }
    let errors = fencing.unread || report.errors() > before;
    let without = |node: &&&str| !fencing.devices.iter().any(|device| device.switches(node));
    let without: Vec<&str> = known.iter().filter(without).copied().collect();
    let cure = "add a [[fence]] table with its `node` (docs/fencing.md)";
    match raw.rule {
        Rule::Fencing if !errors => {
            for node in &without {
                let message = format!("nothing can switch {node} off: no device names it");
                report.error(fencing.rule_at, message, cure);
            }
            if without.is_empty() {
                check_delay(raw, report);
            }
        }
        Rule::Fencing => {}
        Rule::AssumeDead | Rule::Majority => {
            if let Some(delay) = &fencing.delay {
                let message = "`fence_delay` means nothing without the rule fencing";
                report.error(delay.at, message, "remove it, or write `rule = \"fencing\"`");
            }
        }
    }
    if let (Rule::AssumeDead, Some(first)) = (raw.rule, fencing.devices.first()) {
        let message = "under assume-dead nobody is fenced before a takeover: this device is used \
                       only by hand, with `latido fence`";
        report.warning(first.at, message, "write `rule = \"fencing\"` to be safe in a partition");
    }
    match raw.stop_failure {
        StopFailure::Reset if fencing.own.is_none() && raw.watchdog.is_none() => {
            let message = "stop_failure = \"reset\", but nothing says how this machine resets";
            let cure = "add `[watchdog]`, or `[self_fence]` with a command such as \
                        `[\"/sbin/reboot\", \"-f\", \"-n\"]`";
            report.error(fencing.stop_failure_at, message, cure);
        }
        StopFailure::Fence if raw.rule != Rule::Fencing => {
            let message = "stop_failure = \"fence\" needs the rule fencing: under this one nobody \
                           shoots";
            let cure = "write \"reset\" (this machine resets itself) or \"block\"";
            report.error(fencing.stop_failure_at, message, cure);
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
            let cure = did_you_mean(&node.value, known, &all);
            report.error(node.at, format!("there is no node {}", node.value), cure);
        }
        if raw.nodes[..index].iter().any(|other| other.value == node.value) {
            report.error(node.at, format!("{} is there twice", node.value), "name it once");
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
        "use a device that cuts power: an outlet, a relay or a management board (docs/fencing.md)";
    if let Some(what) = fence_agents::not_power(name) {
        let message = format!("{name} {what}: the node keeps its power and goes on running");
        report.error(raw.at, message, power);
    }
    if let Some(what) = raw.device.proves_nothing() {
        let then = if raw.device.counts() { "" } else { ". Nobody takes over on its word" };
        report.warning(raw.at, format!("{name} proves nothing: {what}{then}"), power);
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
        let cure = did_you_mean(name, witnesses, &all);
        report.error(raw.at, format!("there is no witness {name}"), cure);
    }
    if nodes.len() > RELAYS {
        let message = format!("a witness has relays for {RELAYS} nodes, not for {}", nodes.len());
        report.error(raw.at, message, "use an outlet or a management board (docs/fencing.md)");
    }
    if raw.device.timeout < WITNESS_TAKES {
        let message = format!(
            "the time limit ({}) ends before a witness can say that the power is off",
            format_duration(raw.device.timeout)
        );
        let cure = format!("`timeout`: {} or more", format_duration(WITNESS_TAKES));
        report.error(raw.at, message, cure);
    }
}

fn check_relay(raw: &RawDevice, relay: &Relay, report: &mut Diagnostics) {
    let takes = relay.settle + relay.pulse.unwrap_or_default();
    if raw.device.timeout <= takes {
        let message = format!(
            "the time limit ({}) ends before the relay has done its work ({})",
            format_duration(raw.device.timeout),
            format_duration(takes)
        );
        report.error(raw.at, message, "a longer `timeout`, or a shorter `settle` or `pulse`");
    }
    if relay.sense.is_none() {
        let message = "nothing tells whether this relay has cut the power: that it was switched \
                       counts as the proof";
        let cure = "wire the node's power to a pin and name it as `sense`";
        report.warning(raw.at, message, cure);
    }
}

/// Two that shoot each other leave nobody.
fn check_delay(raw: &Raw, report: &mut Diagnostics) {
    let Some(delay) = &raw.fencing.delay else { return };
    if !raw.timing.readable {
        return;
    }
    let (least, sum) = least_delay(raw);
    let dead = raw.timing.dead.value;
    let show = format_duration;
    let cure = format!("{} or more, or leave it out", show(least + dead));
    if delay.value <= least {
        let message = format!(
            "fence_delay ({}) must exceed the longest fence and two intervals, {sum} = {}, or the \
             nodes may shoot each other",
            show(delay.value),
            show(least)
        );
        report.error(delay.at, message, cure);
    } else if delay.value < least + dead {
        let message = format!(
            "fence_delay ({}) is shorter than the longest fence, two intervals and dead ({} + {}): \
             a node that notices late may be shot by the one that it is about to shoot",
            show(delay.value),
            show(least),
            show(dead)
        );
        report.warning(delay.at, message, cure);
    }
}

/// What the delay must exceed, and the sum in words.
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

/// The checked fencing. `nodes` are sorted.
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
