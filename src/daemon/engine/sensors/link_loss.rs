//! The check for links that work, but keep losing heartbeats, as over a damaged cable.
//!
//! The loss rate in the status also counts a past outage. So loss is a problem only if it occurs in
//! several samples in a row.
use crate::state::facts::Facts;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::problems::ProblemKind;
use latido_api::report::{PeerLinkReport, Report};
use latido_core::io::LinkState;
use latido_messages::{Message, msg};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const DEFECT: (ProblemKind, &str) = (ProblemKind::PacketLoss, "");
const INTERVAL: Duration = Duration::from_secs(9);
/// A sample is bad if this share of its heartbeats was lost.
const BAD_PERCENT: u64 = 25;
/// So many bad samples in a row start the problem, and so many good ones end it.
const SAMPLES: u8 = 3;

/// The loss from one peer on one link.
#[derive(Default)]
struct LossHistory {
    /// The link's counters at the last sample.
    sent: u64,
    lost: u64,
    is_lossy: bool,
    /// The samples in a row that contradict `is_lossy`.
    contrary: u8,
}

impl LossHistory {
    fn sample(&mut self, link: &PeerLinkReport) {
        let sent = link.sent.saturating_sub(std::mem::replace(&mut self.sent, link.sent));
        let lost = link.lost.saturating_sub(std::mem::replace(&mut self.lost, link.lost));
        let is_bad = link.state == LinkState::Up && lost > 0 && lost * 100 >= sent * BAD_PERCENT;
        self.contrary = if is_bad == self.is_lossy { 0 } else { self.contrary + 1 };
        if self.contrary >= SAMPLES {
            (self.is_lossy, self.contrary) = (is_bad, 0);
        }
    }
}

/// The loss on all links, by the names of the peer and the link.
#[derive(Default)]
pub(crate) struct LinkLoss {
    paths: BTreeMap<(String, String), LossHistory>,
    sampled_at: Option<Instant>,
}

impl LinkLoss {
    /// Takes a sample if one is due, and sets or clears the defect.
    pub(crate) fn check(&mut self, facts: &Facts) {
        if self.sampled_at.get_or_insert_with(Instant::now).elapsed() < INTERVAL {
            return;
        }
        self.sampled_at = Some(Instant::now());
        let Some(status) = facts.engine.status() else { return };
        match self.problem(&status) {
            Some(problem) if facts.defects.set(DEFECT, problem.clone()) => {
                log_event(Level::Warning, &facts.node, &problem);
            }
            Some(_) => {}
            None => facts.defects.clear(DEFECT),
        }
    }

    fn problem(&mut self, status: &Report) -> Option<Message> {
        for peer in status.nodes.iter().chain(&status.witnesses) {
            for link in &peer.links {
                self.paths.entry((peer.name.clone(), link.name.clone())).or_default().sample(link);
            }
        }
        let lossy = || self.paths.iter().filter(|(_, it)| it.is_lossy).map(|(names, _)| names);
        let (_, link) = lossy().next()?;
        let nodes = Vec::from_iter(lossy().filter(|it| it.1 == *link).map(|it| it.0.as_str()));
        Some(msg!(link_lossy, link, nodes, node = status.node))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether there is a problem after each sample of 100 heartbeats with these losses.
    fn problems<const N: usize>(losses: [u64; N]) -> [bool; N] {
        let (mut loss, mut sent, mut lost) = (LinkLoss::default(), 0, 0);
        losses.map(|more| {
            (sent, lost) = (sent + 100, lost + more);
            let state = if more == 100 { "down" } else { "up" };
            let link =
                serde_json::json!({ "name": "eth0", "state": state, "sent": sent, "lost": lost });
            let status = serde_json::json!({ "nodes": [{ "name": "pi", "links": [link] }] });
            loss.problem(&serde_json::from_value(status).expect("a report")).is_some()
        })
    }

    #[test]
    fn lasting_loss_is_a_problem_and_an_outage_is_not() {
        let (no, yes) = (false, true);
        assert_eq!(problems([40, 40, 40, 9, 40, 0, 0, 0]), [no, no, yes, yes, yes, yes, yes, no]);
        assert_eq!(problems([0, 60, 100, 100, 70, 0]), [no; 6]);
        assert_eq!(problems([10; 5]), [no; 5]);
    }
}
