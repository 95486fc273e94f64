//! Diagnosis of a link from the running daemon's report. A separate test would consume the daemon's
//! input.
use super::{LinkFault, LinkVerdict};
use latido_api::report::{LinkReport, NodeReport, Report};
use latido_core::io::LinkState;

/// Diagnoses a link from the daemon's report, or returns `None` if the daemon has no such link.
/// `means` returns true for the name of the link under test.
pub(crate) fn diagnose_links(report: &Report, means: impl Fn(&str) -> bool) -> Option<LinkVerdict> {
    let link = report.links.iter().find(|link| means(&link.name))?;
    Some(diagnose(link, report))
}

fn diagnose(link: &LinkReport, report: &Report) -> LinkVerdict {
    let verdict = |fault, text: String, hints: &[&str]| LinkVerdict {
        ok: fault == LinkFault::None,
        link: link.name.clone(),
        fault,
        text,
        hints: hints.iter().map(|hint| (*hint).to_owned()).collect(),
        works_at: None,
        heard_by: Vec::new(),
        by_daemon: true,
    };
    if !link.up {
        let why = link.error.as_deref().unwrap_or("no carrier, or the device is missing");
        return verdict(
            LinkFault::NotOpened,
            format!("the running daemon cannot use it: {why}"),
            &[],
        );
    }
    let all = || report.nodes.iter().chain(&report.witnesses).filter(|node| !node.me);
    let state = |node: &NodeReport| {
        let path = node.links.iter().find(|path| path.name == link.name);
        let state = path.and_then(|path| path.state.known()).unwrap_or_default();
        (state, path.and_then(|path| path.rtt_us).filter(|_| state == LinkState::Up))
    };
    let up: Vec<_> = all().filter(|node| state(node).0 == LinkState::Up).collect();
    if !up.is_empty() {
        let names: Vec<&str> = up.iter().map(|node| node.name.as_str()).collect();
        let text = format!(
            "the running daemon reports that it works both ways with {}",
            names.join(" and ")
        );
        let heard_by = up.iter().map(|node| (node.name.clone(), state(node).1)).collect();
        return LinkVerdict { heard_by, ..verdict(LinkFault::None, text, &[]) };
    }
    const STOP: &str = "for more detail, run `latido stop` here and repeat this test";
    if let Some(node) = all().find(|node| state(node).0 == LinkState::OneWay) {
        let text =
            format!("the running daemon reports one direction only, to or from {}", node.name);
        let hints = ["check the wiring and firewall for the other direction", STOP];
        return verdict(LinkFault::OneWay, text, &hints);
    }
    let missing = |node: &NodeReport| !node.is_accounted_for();
    if all().any(missing) {
        if let Some(stranger) = &report.stranger {
            return verdict(LinkFault::OtherCluster, stranger.clone(), &[]);
        }
        if report.counters.unsealed > 0 {
            let text = "frames on some link fail authentication with our key".to_owned();
            let hints = ["both nodes need the same key file: run `latido key list`", STOP];
            return verdict(LinkFault::WrongKey, text, &hints);
        }
    }
    let text = "the running daemon receives nothing on it".to_owned();
    let hints =
        ["is Latido running on this link at the other end?", "check the cable and firewalls", STOP];
    verdict(LinkFault::Silence, text, &hints)
}
