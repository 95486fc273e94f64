//! Drill steps that need a person at the machines: cables, LEDs and the button.
use super::disruptive_steps::{moved, restore};
use super::{Drill, DrillOutcome};
use latido_api::report::Report;
use latido_config::{Medium, NodeConfig, ResourceSpec};
use latido_core::io::{LinkState, NodeState};

const HANDS: &str = "manual step; requires --hands";

/// Prompts the administrator to pull and reconnect each cable. The cable's link must go down, with
/// no other effect.
pub(super) fn cables(drill: &Drill, report: &Report) -> DrillOutcome {
    if !drill.args.hands {
        return DrillOutcome::LeftOut(HANDS.into());
    }
    // Test only the links to the peer, not those that lead only to a witness.
    let peer = report.nodes.iter().find(|node| !node.me);
    let links = peer.map_or(&[][..], |peer| &peer.links);
    if links.len() < 2 {
        return DrillOutcome::LeftOut(
            "pulling the only link would cause a network partition".into(),
        );
    }
    for link in links {
        // Pulling a cable may move a group, so restore the initial state each time.
        let tried = drill
            .settled()
            .and_then(|now| cable(drill, &link.name, &now))
            .and_then(|now| restore(drill, report, &now));
        if let Err(why) = tried {
            return DrillOutcome::failed(why, "check the cable's label; see docs/link-test.md");
        }
    }
    let names: Vec<&str> = links.iter().map(|link| link.name.as_str()).collect();
    DrillOutcome::Passed(format!("each link went down and recovered: {}", names.join(", ")))
}

fn cable(drill: &Drill, link: &str, before: &Report) -> Result<Report, String> {
    let wait = drill.args.wait;
    drill.ask(&format!("pull the cable of {link} (within {wait} s)"));
    drill.until(|now| (!carries(now, link)).then_some(())).ok_or_else(|| {
        format!("{link} is still up after {wait} s: the wrong cable was pulled, or none")
    })?;
    let alone =
        |now: &Report| now.nodes.iter().any(|node| !node.me && node.state == NodeState::Dead);
    drill.ask(&format!("{link} is down. Plug it in again"));
    let mut partitioned = false;
    drill
        .until(|now| {
            partitioned |= alone(now);
            carries(now, link).then_some(())
        })
        .ok_or_else(|| format!("{link} has not come back after {wait} s"))?;
    drill.ask(&format!("{link} is back"));
    if partitioned {
        return Err(format!("without {link} the nodes lost contact: the other links do not work"));
    }
    let after = drill.settled()?;
    // A group is expected to leave a node that its clients cannot reach.
    let serves = drill.config.as_ref().is_none_or(|config| serves(config, link));
    match moved(before, &after) {
        Some(moved) if !serves => Err(format!("without {link}, which serves no client, {moved}")),
        _ => Ok(after),
    }
}

/// Whether this link works in both directions to some peer.
fn carries(report: &Report, link: &str) -> bool {
    let paths = report.nodes.iter().filter(|node| !node.me).flat_map(|node| &node.links);
    paths.filter(|path| path.name == link).any(|path| path.state == LinkState::Up)
}

/// Whether clients reach a floating address through this link's interface.
fn serves(config: &NodeConfig, link: &str) -> bool {
    let medium = config.links.iter().find(|one| one.name == link).map(|link| &link.medium);
    let Some(interface) = medium.and_then(Medium::interface) else { return false };
    let resources = config.groups.iter().flat_map(|group| &group.resources);
    resources.into_iter().any(|resource| match &resource.kind {
        // If the address names no interface, routing may choose this link's interface.
        ResourceSpec::Address(address) => {
            address.interface.as_ref().is_none_or(|name| name == interface)
        }
        _ => false,
    })
}

/// Tests that the panel button causes exactly one switchover. LEDs have to be checked visually.
pub(super) fn panel(drill: &Drill, report: &Report) -> DrillOutcome {
    let Some(panel) = drill.config.as_ref().map(|config| &config.panel) else {
        return DrillOutcome::LeftOut("cannot read the configuration".into());
    };
    if panel.button.is_none() {
        return DrillOutcome::LeftOut(
            "no button in [panel]; for LEDs, see docs/hardware-tests.md".into(),
        );
    }
    if !drill.args.hands {
        return DrillOutcome::LeftOut(HANDS.into());
    }
    let wait = drill.args.wait;
    drill.ask(&format!("hold this node's button for three seconds (within {wait} s)"));
    let Some(moved) = drill.until(|now| moved(report, now)) else {
        let why = format!("nothing has moved after {wait} s");
        return DrillOutcome::failed(why, "check the log for an unusable pin or a refused command");
    };
    drill.ask("release the button");
    let after = match drill.settled() {
        Ok(after) => after,
        Err(why) => return DrillOutcome::failed(why, "see `latido status` and the log"),
    };
    let once = after.groups.iter().zip(&report.groups);
    if let Some((group, _)) =
        once.into_iter().find(|(now, then)| now.term.count > then.term.count + 1)
    {
        let why = format!("{} has moved more than once", group.name);
        return DrillOutcome::failed(why, "check whether the button bounces for more than 60 ms");
    }
    match restore(drill, report, &after) {
        Ok(()) => DrillOutcome::Passed(format!("{moved}, once, and back")),
        Err(why) => DrillOutcome::failed(why, "see `latido status` and the log"),
    }
}
