//! Fencing on the control socket: `fence`, `confirm-dead` and the fence devices in `status`.
use super::report::{NodeReport, Report};
use super::states::{Mismatch, PowerState, SelfTest, StateWord};
pub use crate::report::{DeviceReport, FenceReport, LastReport};
use latido_core::Rule;
use latido_core::io::{self};
use latido_messages::{Message, msg};

impl FenceReport {
    /// Whether any of the node's fence devices passed its latest self-test.
    fn usable(&self) -> bool {
        self.devices.iter().any(|device| device.test == SelfTest::Passed)
    }
}

/// Fencing problems of a node that need attention.
pub(super) fn problems(node: &NodeReport, report: &Report) -> Vec<Message> {
    let (name, fence) = (&node.name, &node.fence);
    let rule = report.quorum.rule == Rule::Fencing;
    let majority = report.quorum.rule == Rule::Majority;
    let mut problems = Vec::new();
    let silent = matches!(node.state.known(), Some(io::NodeState::Dead | io::NodeState::Unknown));
    let open = rule && silent && fence.proof.is_none() && report.ready;
    let advice = match node.refused.as_ref().map(StateWord::known) {
        _ if super::own_links::all_links_down(report) => msg!(fence_advice_deaf, name),
        None | Some(Some(Mismatch::Nodes)) => {
            msg!(fence_advice_confirm, name)
        }
        Some(_) => msg!(fence_advice_heard, name),
    };
    match &fence.last {
        _ if fence.under_way => problems.push(msg!(fence_problem_under_way, name)),
        Some(last) if open && !last.confirmed => problems.push(msg!(
            fence_problem_blocks_takeover,
            name,
            why = report.messages.get(&last.text),
            advice
        )),
        Some(last) if majority && silent && fence.proof.is_none() && !last.confirmed => {
            problems.push(msg!(
                fence_problem_blocks_groups,
                name,
                why = report.messages.get(&last.text)
            ));
        }
        _ if open && !fence.seen => problems.push(msg!(fence_problem_never_seen, name, advice)),
        _ => {}
    }
    if let Some(why) = fence.last.as_ref().and_then(|last| last.stays_off.as_ref())
        && silent
    {
        problems.push(msg!(fence_problem_stays_off, name, why = report.messages.get(why)));
    }
    for device in fence.devices.iter().filter(|device| device.test == SelfTest::Failed) {
        let error = device
            .error
            .as_ref()
            .map(|why| report.messages.get(why))
            .unwrap_or_else(|| msg!(fence_self_test_failed));
        let cost = match (fence.usable(), rule) {
            (true, _) => msg!(fence_other_device_works),
            (false, true) => msg!(fence_no_takeover),
            (false, false) => msg!(fence_no_device_works),
        };
        problems.push(msg!(fence_problem_self_test, device = device.name, name, error, cost));
    }
    let alive = node.is_heard();
    for device in fence.devices.iter().filter(|device| alive && device.test == SelfTest::Passed) {
        let off = device.power.as_ref().is_some_and(|power| *power == PowerState::Off);
        if off && !fence.under_way && fence.last.is_none() {
            problems.push(msg!(fence_problem_wrong_outlet, device = device.name, name));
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
        let problem_text = |node: NodeReport| {
            let report = of(node);
            Message::join(problems(&report.nodes[0], &report), "\n").to_string()
        };
        assert_eq!(problem_text(node("alive", "passed")), "");
        let text = problem_text(node("alive", "failed"));
        assert!(text.contains("would be unable to fence laptop: no route"), "{text}");
        assert!(text.contains("no node would take over from it"), "{text}");
        let mut silent = node("dead", "passed");
        let text = "plug: timed out".to_owned();
        silent.fence.last = Some(LastReport { text, ..Default::default() });
        let text = problem_text(silent.clone());
        assert!(text.contains("takeover is blocked: plug: timed out"), "{text}");
        assert!(text.contains("latido confirm-dead laptop"), "{text}");
        silent.fence.proof = Some("word".into());
        assert_eq!(problem_text(silent), "", "it is proven meanwhile");
        let mut other = node("alive", "passed");
        other.fence.devices[0].power = Some("off".into());
        assert!(problem_text(other).contains("controls a different machine"));
        let mut unseen = node("unknown", "passed");
        unseen.fence.seen = false;
        assert!(problem_text(unseen).contains("latido fence laptop"));
    }
}
