//! Builder of the fencing report, and the fencing commands of the control socket.
use crate::state::engine_channel::Snapshot;
use crate::state::facts::Facts;
use latido_api::fence::{DeviceReport, FenceReport, LastReport};
use latido_api::protocol::{ControlReply, ControlRequest, Order};
use latido_api::states::{PowerState, SelfTest, StateWord};
use latido_core::Rule;
use latido_core::id::NodeId;
use latido_core::io::Command;
use latido_core::time::Instant;
use latido_messages::{MessageTable, msg};
use latido_node::fence::{NodeFencing, Test};

/// The fencing report for one node.
pub(super) fn report(
    node: NodeId,
    snapshot: &Snapshot,
    facts: &Facts,
    messages: &mut MessageTable,
) -> FenceReport {
    let known = &snapshot.status.nodes[node.index()];
    let NodeFencing { devices, last, count, since } = facts.fences.of(node);
    let ago = |at: Instant| snapshot.at.since(at).millis();
    FenceReport {
        devices: devices
            .into_iter()
            .map(|mut device| {
                messages.absorb(&mut device.messages);
                let (test, error) = match device.test {
                    Test::Pending => (SelfTest::Pending, None),
                    Test::Good => (SelfTest::Passed, None),
                    Test::Failed(why) => (SelfTest::Failed, Some(why)),
                };
                let power = |on| if on { PowerState::On } else { PowerState::Off };
                let power = device.power.map(power).map(StateWord::Known);
                let tested_ago_ms = device.tested.map(ago);
                DeviceReport { name: device.name, test: test.into(), error, tested_ago_ms, power }
            })
            .collect(),
        under_way: known.fencing || since.is_some(),
        proof: known.proof.map(StateWord::Known),
        seen: known.seen,
        count,
        last: last.map(|mut last| {
            messages.absorb(&mut last.messages);
            let (confirmed, text) = match last.outcome {
                Ok(device) => (true, device),
                Err(why) => (false, why),
            };
            LastReport { ago_ms: ago(last.at), confirmed, text, stays_off: last.dark }
        }),
    }
}

/// The core's command for `fence` or `confirm-dead`. An unconfirmed request gets a reply that
/// describes what it would do.
pub(super) fn command(request: &ControlRequest, facts: &Facts) -> Result<Command, ControlReply> {
    let nodes = &facts.names.nodes;
    let Some(name) = request.node.as_deref().map(str::to_ascii_lowercase) else {
        return Err(ControlReply::refused(
            msg!(fence_command_no_node),
            msg!(fence_command_name_one, nodes = nodes.join(", ")),
        ));
    };
    let found = nodes.iter().position(|node| *node == name).and_then(NodeId::new);
    let Some(node) = found else {
        let known = msg!(fence_command_nodes, nodes = nodes.join(", "));
        return Err(ControlReply::refused(msg!(fence_command_unknown_node, name), known));
    };
    if request.command == Order::Fence {
        if facts.fences.of(node).devices.is_empty() && name != facts.node {
            return Err(ControlReply::refused(
                msg!(fence_command_no_device, name),
                match facts.rule.known() {
                    Some(Rule::Majority) => {
                        msg!(fence_command_no_device_majority)
                    }
                    _ => msg!(fence_command_no_device_fix, name),
                },
            ));
        }
        if !request.sure {
            return Err(ControlReply::refused(
                msg!(fence_command_unsure, name),
                msg!(fence_command_unsure_fix, name),
            ));
        }
        return Ok(Command::Fence(node));
    }
    if !request.sure {
        return Err(ControlReply::refused(
            msg!(fence_confirm_unsure, name),
            msg!(fence_confirm_unsure_fix, name),
        ));
    }
    Ok(Command::ConfirmDead(node))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::Names;

    fn facts() -> Facts {
        let nodes = vec!["laptop".to_owned(), "pi".to_owned()];
        Facts { names: Names { nodes, ..Names::default() }, node: "pi".into(), ..Facts::default() }
    }

    fn ask(command: Order, node: Option<&str>, sure: bool) -> Result<Command, ControlReply> {
        let node = node.map(str::to_owned);
        command_of(&ControlRequest { node, sure, ..ControlRequest::of(command) })
    }

    fn command_of(request: &ControlRequest) -> Result<Command, ControlReply> {
        command(request, &facts())
    }

    #[test]
    fn without_the_word_one_is_told_what_it_means() {
        let answer = ask(Order::ConfirmDead, Some("laptop"), false).expect_err("not sure");
        let why = answer.why.expect("why");
        assert!(why.contains("you are confirming that laptop is off"), "{why}");
        assert!(answer.fix.expect("cure").contains("confirm-dead laptop --yes-really"));
        let node = NodeId::new(0).expect("in range");
        assert_eq!(
            ask(Order::ConfirmDead, Some("Laptop"), true),
            Ok(Command::ConfirmDead(node)),
            "names are lower-case"
        );
        for (node, why) in [(Some("pc"), "node pc does not exist"), (None, "no node specified")] {
            let answer = ask(Order::Fence, node, true).expect_err("no node");
            assert_eq!(answer.why.as_deref(), Some(why));
        }
        let answer = ask(Order::Fence, Some("laptop"), true).expect_err("no device");
        assert!(answer.why.expect("why").contains("no [[fence]] device is configured for it"));
    }
}
