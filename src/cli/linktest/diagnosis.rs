//! Interpretation of a link test's findings, with advice.
use super::LinkTest;
use super::probe::Findings;
use latido_api::span;
use latido_config::Medium;
use latido_core::time::Duration;
use latido_inspect::serial_port::LineLevels;
use latido_node::link::OpenError;
use latido_platform::process_list::ListedProcess;
use serde::Serialize;

/// The machine-readable fault. The names are stable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LinkFault {
    /// No fault: both directions work.
    None,
    /// No fault: a loopback plug or similar returns what is sent.
    Loopback,
    /// Another program is using the port.
    Held,
    /// The link cannot be opened.
    NotOpened,
    /// The link was lost during the test.
    Lost,
    /// Nothing is received.
    Silence,
    /// The interface has no carrier.
    NoCarrier,
    /// The received bytes are not frames.
    Noise,
    /// Frames arrive at a different speed.
    WrongSpeed,
    /// We receive the peer's frames, but it does not receive ours.
    NotHeard,
    /// Only this end's own frames are received.
    OwnEcho,
    /// Only one direction works; which one is unknown.
    OneWay,
    /// Frames fail authentication.
    WrongKey,
    /// Frames arrive from another cluster.
    OtherCluster,
    /// Frames arrive from another version of Latido.
    OtherVersion,
    /// Frames arrive, but cannot be decrypted without a configuration.
    NoKey,
}

/// The result of a test.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LinkVerdict {
    /// The link works.
    pub(crate) ok: bool,
    /// The link's name.
    pub(crate) link: String,
    /// The diagnosed fault.
    pub(crate) fault: LinkFault,
    /// A description of the result.
    pub(crate) text: String,
    /// Possible causes, most likely first.
    pub(crate) hints: Vec<String>,
    /// The speed at which serial frames arrive, if it is not the configured one.
    pub(crate) works_at: Option<u32>,
    /// The peers that receive our frames, with round-trip times in microseconds.
    pub(crate) heard_by: Vec<(String, Option<u64>)>,
    /// The result comes from the running daemon; nothing was sent.
    pub(crate) by_daemon: bool,
}

/// The context needed to interpret the findings.
#[derive(Clone, Debug)]
pub(super) struct TestContext {
    link: String,
    medium: Medium,
    nodes: Vec<String>,
    cluster: Option<String>,
    pub(super) baud: Option<u32>,
    pub(super) lines: Option<LineLevels>,
    pub(super) console: bool,
    pub(super) carrier: Option<bool>,
    pub(super) tried: Vec<u32>,
    pub(super) works_at: Option<u32>,
}

impl TestContext {
    pub(super) fn new(plan: &LinkTest) -> TestContext {
        let baud = match &plan.link.medium {
            Medium::Serial { baud, .. } => Some(*baud),
            _ => None,
        };
        let config = plan.config.as_ref().map(|(config, _)| config);
        let name = |index: usize| {
            let witness = || {
                let number = |place: &usize| {
                    latido_core::Config::witness(*place).map(|node| node.index()) == Some(index)
                };
                let config = config?;
                config.witnesses.get((0..config.witnesses.len()).find(number)?)
            };
            let found = config.and_then(|config| config.nodes.get(index)).or_else(witness);
            found.cloned().unwrap_or_else(|| format!("node {index}"))
        };
        TestContext {
            link: plan.link.name.clone(),
            medium: plan.link.medium.clone(),
            nodes: (0..latido_core::limits::VOTERS_MAX).map(name).collect(),
            cluster: config.map(|config| config.cluster.clone()),
            baud,
            lines: None,
            console: false,
            carrier: None,
            tried: Vec::new(),
            works_at: None,
        }
    }

    fn serial(&self) -> bool {
        self.baud.is_some()
    }

    fn is_udp(&self) -> bool {
        use Medium::{Broadcast, Multicast, Unicast};
        matches!(self.medium, Broadcast { .. } | Multicast { .. } | Unicast { .. })
    }

    fn verdict(
        &self,
        fault: LinkFault,
        text: impl Into<String>,
        hints: Vec<String>,
    ) -> LinkVerdict {
        LinkVerdict {
            ok: matches!(fault, LinkFault::None | LinkFault::Loopback),
            link: self.link.clone(),
            fault,
            text: text.into(),
            hints,
            works_at: self.works_at,
            heard_by: Vec::new(),
            by_daemon: false,
        }
    }

    /// Describes the state of the modem lines.
    fn describe_lines(&self) -> Option<String> {
        let lines = self.lines?;
        let all = [("CTS", lines.cts), ("DSR", lines.dsr), ("DCD", lines.dcd)];
        let on: Vec<&str> = all.iter().filter(|(_, on)| *on).map(|(name, _)| *name).collect();
        Some(if on.is_empty() {
            "no modem line (CTS, DSR, DCD) is on: they are not wired (three-wire cable), or the \
             other end is not open"
                .to_owned()
        } else {
            format!("{} on: the other end is connected, and a program has it open", on.join(", "))
        })
    }

    /// The firewall hint for a UDP link.
    fn firewall(&self, whose: &str) -> Option<String> {
        let port = match &self.medium {
            Medium::Broadcast { port, .. }
            | Medium::Multicast { port, .. }
            | Medium::Unicast { port, .. } => *port,
            _ => return None,
        };
        let interface = self.medium.interface().unwrap_or("the interface");
        Some(format!(
            "{whose} firewall may block UDP port {port}: allow it on the peer's interface and \
             here on {interface} (nft list ruleset; with firewalld: firewall-cmd \
             --add-port={port}/udp)"
        ))
    }
}

pub(super) fn held(context: &TestContext, holder: &ListedProcess) -> LinkVerdict {
    let ListedProcess { pid, name, .. } = holder;
    let device = &context.link;
    let tty = device.rsplit('/').next().unwrap_or(device);
    let fix = match name.as_str() {
        "agetty" | "getty" | "login" => {
            format!("a login console: systemctl disable --now serial-getty@{tty}.service")
        }
        "latido" => {
            "Latido itself: pass its --runtime-dir to query it, or run `latido stop` (for a \
             witness, stop the process)"
                .to_owned()
        }
        "ModemManager" => "systemctl disable --now ModemManager, or have udev ignore this \
                           adapter (ID_MM_DEVICE_IGNORE)"
            .to_owned(),
        _ => format!("stop it, or see what starts it: systemctl status {pid}"),
    };
    let text = format!("{device} is held by {name} (process {pid}), which would consume the input");
    context.verdict(LinkFault::Held, text, vec![fix])
}

pub(super) fn not_opened(context: &TestContext, error: &OpenError) -> LinkVerdict {
    context.verdict(LinkFault::NotOpened, error.why.clone(), vec![error.fix.clone()])
}

/// The most specific diagnosis that the findings allow.
pub(super) fn diagnose(context: &TestContext, found: &Findings) -> LinkVerdict {
    let mut verdict = main_fault(context, found);
    if !verdict.ok {
        verdict.hints.extend(context.describe_lines());
        if context.console {
            verdict.hints.push(format!(
                "{} is a kernel console, which causes noise: remove `console={}` from the kernel \
                 command line (/proc/consoles)",
                context.link,
                context.link.rsplit('/').next().unwrap_or(&context.link)
            ));
        }
    }
    verdict
}

fn main_fault(context: &TestContext, found: &Findings) -> LinkVerdict {
    if let Some(why) = &found.lost {
        let hint = "check the connector and `dmesg`".to_owned();
        return context.verdict(
            LinkFault::Lost,
            format!("lost during the test: {why}"),
            vec![hint],
        );
    }
    let places = 0..found.heard.len();
    let heard: Vec<usize> = places.clone().filter(|at| found.heard[*at] > 0).collect();
    let by: Vec<usize> = places.filter(|at| found.hears_us[*at].is_some()).collect();
    if !by.is_empty() {
        return works(context, found, &by);
    }
    if !heard.is_empty() {
        let names = join(context, &heard);
        let text = format!(
            "one direction only: frames from {names} arrive, but ours are not received there"
        );
        let mut hints: Vec<String> = context.firewall(&format!("{names}'s")).into_iter().collect();
        if context.serial() {
            hints.push("the wire from our TX to its RX is broken, missing or miswired".into());
        }
        return context.verdict(LinkFault::NotHeard, text, hints);
    }
    if found.unopened.is_some() || found.other_cluster.is_some() || found.other_version > 0 {
        return foreign_frames(context, found);
    }
    if found.namesakes > 0 {
        let text = "received frames with this node's name that this test did not send";
        let hint = "a daemon runs here but was not found (pass its --runtime-dir), or another \
                    machine uses this name (--node, `uname -n`)";
        return context.verdict(LinkFault::OtherCluster, text, vec![hint.to_owned()]);
    }
    if found.own > 0 {
        return own(context, found);
    }
    if found.damaged > 0 {
        return noise(context);
    }
    silence(context, found)
}

fn works(context: &TestContext, found: &Findings, by: &[usize]) -> LinkVerdict {
    let text = format!("works both ways with {}", join(context, by));
    let mut verdict = context.verdict(LinkFault::None, text, Vec::new());
    let micros = |at: &usize| found.hears_us[*at].and_then(|span| span.as_micros().try_into().ok());
    verdict.heard_by = by.iter().map(|at| (context.nodes[*at].clone(), micros(at))).collect();
    for (name, micros) in &verdict.heard_by {
        if let Some(micros) = micros {
            let round_trip = span(Duration::from_micros(*micros));
            verdict.text.push_str(&format!("; round trip with {name} {round_trip}"));
        }
    }
    if context.serial() && found.own > 0 {
        verdict.hints.push("our own frames also come back: a harmless RS-485 adapter echo".into());
    }
    if found.damaged > 0 {
        verdict.hints.push(format!(
            "also received {} bursts of noise: check the ground wire and the cable length",
            found.damaged
        ));
    }
    verdict
}

/// Diagnoses Latido frames with a different key, cluster or version.
fn foreign_frames(context: &TestContext, found: &Findings) -> LinkVerdict {
    let Some(cluster) = &context.cluster else {
        let text = "Latido frames arrive, so this direction works; they cannot be decrypted \
                    without a configuration";
        let hint = "pass --config FILE or --ha-dir DIR to supply the key".to_owned();
        return context.verdict(LinkFault::NoKey, text, vec![hint]);
    };
    if let Some((number, known)) = found.unopened {
        let text = if known {
            format!("frames of this cluster arrive, but their key {number} differs from ours")
        } else {
            format!("frames of this cluster arrive, but their key {number} is missing here")
        };
        let hint = "both nodes need the same key file: run `latido key list`".to_owned();
        return context.verdict(LinkFault::WrongKey, text, vec![hint]);
    }
    match found.other_cluster {
        Some((tag, true)) => {
            let theirs = latido_config::other_spelling(cluster, tag)
                .map_or(format!("by another name (hash {tag:08x})"), |name| format!("\"{name}\""));
            let text = format!(
                "the peer has the right key, but calls its cluster {theirs}, not \"{cluster}\""
            );
            let hint = "set the same [cluster] name on both nodes".to_owned();
            context.verdict(LinkFault::OtherCluster, text, vec![hint])
        }
        Some((tag, false)) => {
            let text = format!(
                "only frames of another cluster arrive (hash {tag:08x}), with a different key"
            );
            let hint =
                "the cable goes to the wrong machine, or both cluster name and key differ there"
                    .to_owned();
            context.verdict(LinkFault::OtherCluster, text, vec![hint])
        }
        None => {
            let text = "frames of another version of Latido arrive";
            let hint = "install the same version on both nodes".to_owned();
            context.verdict(LinkFault::OtherVersion, text, vec![hint])
        }
    }
}

fn own(context: &TestContext, found: &Findings) -> LinkVerdict {
    if context.serial() {
        let text = format!(
            "own echo: {} of {} frames come back, and nothing else: a loopback plug, or an \
             echoing RS-485 adapter with no peer. The port itself works",
            found.own, found.sent
        );
        return context.verdict(LinkFault::Loopback, text, Vec::new());
    }
    let text = "only our own frames come back: the network reflects them, and no peer responds";
    let hint = "check for a switch loop, and that Latido or this test is running on the peer";
    context.verdict(LinkFault::OwnEcho, text, vec![hint.to_owned()])
}

fn noise(context: &TestContext) -> LinkVerdict {
    let baud = context.baud.unwrap_or_default();
    if let Some(speed) = context.works_at {
        let text = format!("wrong speed: only noise at {baud} baud, but frames at {speed} baud");
        let hint =
            format!("use the same speed at both ends: `baud = {speed}` here, or {baud} there");
        return context.verdict(LinkFault::WrongSpeed, text, vec![hint]);
    }
    let mut text = format!("noise: bytes arrive at {baud} baud, but no complete frame");
    if !context.tried.is_empty() {
        text.push_str(&format!(", nor at any of {} other speeds", context.tried.len()));
    }
    let hints = [
        "the other end may be a login console (getty), a kernel console or a modem",
        "a missing ground wire (GND to GND), or 3.3 V wired to RS-232 without a level shifter",
        "two RS-485 nodes that send at the same time, or A and B swapped",
    ];
    context.verdict(LinkFault::Noise, text, hints.map(str::to_owned).to_vec())
}

fn silence(context: &TestContext, found: &Findings) -> LinkVerdict {
    if context.carrier == Some(false) {
        let interface = context.medium.interface().unwrap_or_default();
        let text = format!("{interface} has no carrier");
        let hint = format!("check the cable and the switch; run `ip link set {interface} up`");
        return context.verdict(LinkFault::NoCarrier, text, vec![hint]);
    }
    let runs = "is Latido or this test running on this link at the other end?".to_owned();
    let mut hints = vec![runs];
    let mut text = format!("nothing received, not even noise ({} frames sent)", found.sent);
    if context.serial() {
        hints.push("TX must go to RX and RX to TX: a null-modem cable, not a straight one".into());
        hints.push("is it the right port? dmesg | grep tty".into());
        hints.push(
            "to test this end alone, connect its TX to its RX (pins 2 and 3 of a DB9)".into(),
        );
    } else {
        if let Some(refusal) = found.refusal {
            text = format!("nothing received, and the kernel refuses to send: {refusal}");
            hints
                .insert(0, "the local firewall drops outgoing frames, or there is no route".into());
        }
        hints.extend(context.firewall("a"));
        if context.is_udp() {
            hints.push(
                "is the peer's link of the same type? With --peer it must be `udp = \
                 \"unicast\"`, otherwise \"broadcast\""
                    .into(),
            );
        }
        hints.push("do both ends use the same interface, network and VLAN?".into());
    }
    context.verdict(LinkFault::Silence, text, hints)
}

fn join(context: &TestContext, places: &[usize]) -> String {
    let names = places.iter().filter_map(|at| context.nodes.get(*at)).map(String::as_str);
    names.collect::<Vec<_>>().join(" and ")
}
