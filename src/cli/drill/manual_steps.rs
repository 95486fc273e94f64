//! Drill steps that need a person at the machines: cables, the button, and restarts.
use super::disruptive_steps::{moved, restore};
use super::{Drill, DrillOutcome, DrillResults, line};
use latido_api::Order;
use latido_api::report::Report;
use latido_config::{Medium, NodeConfig, ResourceSpec};
use latido_core::io::{LinkState, NodeState};
use std::time::Instant;

const HANDS: &str = "manual step; requires --hands";
/// A boot may take this many times `--wait`.
const BOOT_WAITS: u32 = 5;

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

/// Prompts for a reboot of the other node.
pub(super) fn reboot(drill: &Drill, report: &Report) -> DrillOutcome {
    restart(drill, report, ("run `sudo reboot` on", "Wait for its boot"))
}

/// Prompts for a power cycle of the other node.
pub(super) fn replug(drill: &Drill, report: &Report) -> DrillOutcome {
    restart(drill, report, ("unplug the power of", "Wait ten seconds, and plug it in again"))
}

/// Tests that the other node boots while its cables are attached to this running one. A serial
/// cable can feed a board that is off enough current to keep it from starting.
fn restart(drill: &Drill, report: &Report, (action, then): (&str, &str)) -> DrillOutcome {
    let peer = report.nodes.iter().find(|node| !node.me).filter(|_| drill.args.hands);
    let Some(peer) = peer else { return DrillOutcome::LeftOut(HANDS.into()) };
    let (node, wait) = (&peer.name, drill.args.wait);
    let links = Vec::from_iter(peer.links.iter().filter(|it| it.state == LinkState::Up));
    let links = Vec::from_iter(links.iter().map(|link| link.name.as_str()));
    let look = |now: &Report| now.nodes.iter().find(|it| it.name == *node).cloned();
    let see_status = |why: String| (why, "see `latido status` and the log");
    let test = || {
        let theirs = report.groups.iter().filter(|group| group.owner.as_ref() == Some(node));
        let theirs = Vec::from_iter(theirs.map(|group| group.name.clone()));
        if !theirs.is_empty() {
            drill.order(Order::Takeover, &theirs).map_err(see_status)?;
        }
        drill.ask(&format!("{action} {node}, and leave its other cables (within {wait} s)"));
        if drill.until(|now| look(now).filter(|it| !it.is_heard())).is_none() {
            restore(drill, report, &drill.settled().map_err(see_status)?).map_err(see_status)?;
            return Err((format!("{node} is still running after {wait} s"), "repeat the drill"));
        }
        drill.ask(&format!("{node} is off. {then}"));
        let off = Instant::now();
        let is_back =
            drill.within(BOOT_WAITS * drill.timeout(), |now| look(now).filter(|it| it.is_heard()));
        let seconds = off.elapsed().as_secs();
        is_back.ok_or((
            format!("{node} has not come back after {seconds} s"),
            "if it boots without the serial cable, see docs/cables.md; else enable Latido there",
        ))?;
        let has_links = drill.until(|now| links.iter().all(|it| carries(now, it)).then_some(()));
        has_links.ok_or_else(|| see_status(format!("{node} is back, but a link is not")))?;
        restore(drill, report, &drill.settled().map_err(see_status)?).map_err(see_status)?;
        Ok(format!("{node} was back after {seconds} s, with {}", links.join(", ")))
    };
    test().map_or_else(|(why, fix)| DrillOutcome::failed(why, fix), DrillOutcome::Passed)
}

/// The machine and the results, to be pasted into a report.
pub(super) fn hardware_report(done: &DrillResults) -> String {
    let model = latido_inspect::board::detect("/".as_ref()).0;
    let system = std::fs::read_to_string("/etc/os-release").unwrap_or_default();
    let system = system.lines().find_map(|line| line.strip_prefix("PRETTY_NAME="));
    let kernel = rustix::system::uname();
    format!(
        "\nFor a report on this hardware, copy these lines. They name your nodes and groups.\n\n\
         ```text\nlatido {} for {}\nboard:  {}\nsystem: {}\nkernel: {} {}\n\n{}```\n",
        env!("CARGO_PKG_VERSION"),
        std::env::consts::ARCH,
        model.as_deref().unwrap_or("unknown"),
        system.unwrap_or("unknown").trim_matches('"'),
        kernel.release().to_string_lossy(),
        kernel.machine().to_string_lossy(),
        String::from_iter(done.iter().map(|(name, outcome)| line(name, outcome)))
    )
}
