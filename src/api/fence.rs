//! Fencing on the control socket: `fence` and `confirm-dead`, and what `status` says of devices.
use super::report::{NodeReport, Report};
use super::states::{Mismatch, PowerState, SelfTest, StateWord};
use latido_core::Rule;
use latido_core::io::{self, Proof};
use serde::{Deserialize, Serialize};

/// What is known of the fencing of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FenceReport {
    /// Its devices, in the order in which they are tried.
    pub devices: Vec<DeviceReport>,
    /// It is being fenced.
    pub under_way: bool,
    /// It certainly runs nothing: `fence`, `goodbye` or `word` (an operator's).
    pub proof: Option<StateWord<Proof>>,
    /// It was seen since this machine's start: it may be fenced without being asked.
    pub seen: bool,
    /// Fences that have come to an end since the engine's start.
    pub count: u32,
    /// The latest of them.
    pub last: Option<LastReport>,
}

/// What is known of one device.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DeviceReport {
    /// How people call it.
    pub name: String,
    /// Its latest self-test: pending, passed or failed.
    pub test: StateWord<SelfTest>,
    /// Why it failed.
    pub error: Option<String>,
    /// How long ago that was.
    pub tested_ago_ms: Option<u64>,
    /// Whether the node has power, as far as the device tells: on or off.
    pub power: Option<StateWord<PowerState>>,
}

/// What a fence came to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastReport {
    /// How long ago it ended.
    pub ago_ms: u64,
    /// The node was certainly off.
    pub confirmed: bool,
    /// The device that confirmed it, or what the last one said.
    pub text: String,
    /// Why it could not be switched on again.
    pub stays_off: Option<String>,
}

impl FenceReport {
    /// Whether a device could fence the node, as far as is known.
    fn usable(&self) -> bool {
        self.devices.iter().any(|device| device.test == SelfTest::Passed)
    }
}

/// What needs somebody about a node's fencing.
pub(super) fn problems(node: &NodeReport, report: &Report) -> Vec<String> {
    let (name, fence) = (&node.name, &node.fence);
    let rule = report.quorum.rule == Rule::Fencing;
    let majority = report.quorum.rule == Rule::Majority;
    let mut problems = Vec::new();
    let silent = matches!(node.state.known(), Some(io::NodeState::Dead | io::NodeState::Unknown));
    let open = rule && silent && fence.proof.is_none() && report.ready;
    let word = match node.refused.as_ref().map(StateWord::known) {
        _ if super::own_links::deaf(report) => format!(
            "This node hears nobody: look at its own links first. If {name} is certainly off: \
             latido confirm-dead {name}"
        ),
        None | Some(Some(Mismatch::Nodes)) => {
            format!("If {name} is certainly off: latido confirm-dead {name}")
        }
        Some(_) => format!("It is not off, for its frames come: see what is said of {name} here"),
    };
    match &fence.last {
        _ if fence.under_way => problems.push(format!("{name} is being fenced now.")),
        Some(last) if open && !last.confirmed => problems.push(format!(
            "{name} is silent and could not be fenced, so nothing is taken over from it: {}. Mend \
             the device: it is tried again and again. {word}",
            last.text
        )),
        Some(last) if majority && silent && fence.proof.is_none() && !last.confirmed => {
            problems.push(format!(
                "{name} is silent and could not be fenced: {}. Groups of which something may still \
                 run there are not started before that. Mend the device: it is tried again and \
                 again; or take [[fence]] out of the configuration, then: latido reload",
                last.text
            ));
        }
        _ if open && !fence.seen => problems.push(format!(
            "{name} was not seen since this node started, so it is not fenced and nothing is taken \
             over from it. If it was stopped, start it. To switch it off: latido fence {name}. \
             {word}"
        )),
        _ => {}
    }
    if let Some(why) = fence.last.as_ref().and_then(|last| last.stays_off.as_ref())
        && silent
    {
        problems.push(format!("{name} was fenced and stays off: {why}. Switch it on by hand."));
    }
    for device in fence.devices.iter().filter(|device| device.test == SelfTest::Failed) {
        let error = device.error.as_deref().unwrap_or("its self-test failed");
        let cost = match (fence.usable(), rule) {
            (true, _) => "another device could",
            (false, true) => "nobody would take over from it",
            (false, false) => "no device could",
        };
        problems.push(format!(
            "{} could not fence {name} if it were needed: {error}; {cost}. Mend it now.",
            device.name
        ));
    }
    let alive = node.is_heard();
    for device in fence.devices.iter().filter(|device| alive && device.test == SelfTest::Passed) {
        let off = device.power.as_ref().is_some_and(|power| *power == PowerState::Off);
        if off && !fence.under_way && fence.last.is_none() {
            problems.push(format!(
                "{} says that {name} is without power, but it is alive: the device switches \
                 another machine. Look at its plug or address.",
                device.name
            ));
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::Quorum;

    fn node(state: &str, test: &str) -> NodeReport {
        let error = (test == "failed").then(|| "no route to host".to_owned());
        let device =
            DeviceReport { name: "plug".into(), test: test.into(), error, ..Default::default() };
        let fence = FenceReport { devices: vec![device], seen: true, ..Default::default() };
        NodeReport { name: "laptop".into(), state: state.into(), fence, ..Default::default() }
    }

    fn of(node: NodeReport) -> Report {
        let quorum = Quorum { rule: "fencing".into(), ..Quorum::default() };
        let nodes = vec![node];
        Report { ready: true, authenticated: true, quorum, nodes, ..Report::default() }
    }

    #[test]
    fn problems_say_what_does_not_happen_and_what_to_do() {
        let told = |node: NodeReport| {
            let report = of(node);
            problems(&report.nodes[0], &report).join("\n")
        };
        assert_eq!(told(node("alive", "passed")), "");
        let text = told(node("alive", "failed"));
        assert!(text.contains("could not fence laptop if it were needed: no route"), "{text}");
        assert!(text.contains("nobody would take over from it"), "{text}");
        let mut silent = node("dead", "passed");
        let text = "plug: timed out".to_owned();
        silent.fence.last = Some(LastReport { text, ..Default::default() });
        let text = told(silent.clone());
        assert!(text.contains("nothing is taken over from it: plug: timed out"), "{text}");
        assert!(text.contains("latido confirm-dead laptop"), "{text}");
        silent.fence.proof = Some("word".into());
        assert_eq!(told(silent), "", "it is proven meanwhile");
        let mut other = node("alive", "passed");
        other.fence.devices[0].power = Some("off".into());
        assert!(told(other).contains("switches another machine"));
        let mut unseen = node("unknown", "passed");
        unseen.fence.seen = false;
        assert!(told(unseen).contains("latido fence laptop"));
    }
}
