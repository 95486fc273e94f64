//! Builder of the fencing report, and the fencing commands of the control socket.
use super::Snapshot;
use super::facts::Facts;
use latido_api::fence::{DeviceReport, FenceReport, LastReport};
use latido_api::protocol::{ControlReply, ControlRequest, Order};
use latido_api::states::{PowerState, SelfTest, StateWord};
use latido_core::Rule;
use latido_core::id::NodeId;
use latido_core::io::Command;
use latido_core::time::Instant;
use latido_node::fence::{NodeFencing, Test};

/// The report about one node.
pub(super) fn report(node: NodeId, snapshot: &Snapshot, facts: &Facts) -> FenceReport {
    let known = &snapshot.status.nodes[node.index()];
    let NodeFencing { devices, last, count, since } = facts.fences.of(node);
    let ago = |at: Instant| snapshot.at.since(at).millis();
    FenceReport {
        devices: devices
            .into_iter()
            .map(|device| {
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
        last: last.map(|last| {
            let (confirmed, text) = match last.outcome {
                Ok(device) => (true, device),
                Err(why) => (false, why),
            };
            LastReport { ago_ms: ago(last.at), confirmed, text, stays_off: last.dark }
        }),
    }
}

/// The core's command for `fence` or `confirm-dead`; without the word that it is meant, what it
/// would do.
pub(super) fn command(request: &ControlRequest, facts: &Facts) -> Result<Command, ControlReply> {
    let nodes = &facts.names.nodes;
    let Some(name) = request.node.as_deref().map(str::to_ascii_lowercase) else {
        return Err(ControlReply::no(
            "no node is named",
            format!("name one: {}", nodes.join(", ")),
        ));
    };
    let found = nodes.iter().position(|node| *node == name).and_then(NodeId::new);
    let Some(node) = found else {
        let known = format!("the nodes are: {}", nodes.join(", "));
        return Err(ControlReply::no(format!("there is no node {name}"), known));
    };
    if request.command == Order::Fence {
        if facts.fences.of(node).devices.is_empty() && name != facts.node {
            return Err(ControlReply::no(
                format!("nothing here can switch {name} off: no [[fence]] device names it"),
                match facts.rule.known() {
                    Some(Rule::Majority) => {
                        "add one (docs/fencing.md); or pull its plug: what it owns is \
                                   taken over when its lease has ended, without a word"
                            .to_owned()
                    }
                    _ => format!(
                        "add one (docs/fencing.md); or pull its plug, then: latido confirm-dead \
                         {name}"
                    ),
                },
            ));
        }
        if !request.sure {
            return Err(ControlReply::no(
                format!(
                    "this would switch the power of {name} off and on, now: all that runs there \
                     ends without being stopped, and what is not saved is lost"
                ),
                format!(
                    "if that is what you want: latido fence {name} --yes-really; to move its \
                     groups in order, there: latido standby"
                ),
            ));
        }
        return Ok(Command::Fence(node));
    }
    if !request.sure {
        return Err(ControlReply::no(
            format!(
                "with this you vouch that {name} is off, or that nothing of the cluster's runs \
                 there any more, nor will before it hears this node again. That it is silent is \
                 not enough: a node whose cables are cut goes on writing. Its groups start here at \
                 once; if you are wrong, they run twice"
            ),
            format!(
                "pull its plug or look at the machine itself, then: latido confirm-dead {name} \
                 --yes-really"
            ),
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
        assert!(why.contains("you vouch that laptop is off"), "{why}");
        assert!(answer.cure.expect("cure").contains("confirm-dead laptop --yes-really"));
        let node = NodeId::new(0).expect("in range");
        assert_eq!(
            ask(Order::ConfirmDead, Some("Laptop"), true),
            Ok(Command::ConfirmDead(node)),
            "names are lower-case"
        );
        for (node, why) in [(Some("pc"), "there is no node pc"), (None, "no node is named")] {
            let answer = ask(Order::Fence, node, true).expect_err("no node");
            assert_eq!(answer.why.as_deref(), Some(why));
        }
        let answer = ask(Order::Fence, Some("laptop"), true).expect_err("no device");
        assert!(answer.why.expect("why").contains("no [[fence]] device names it"));
    }
}
