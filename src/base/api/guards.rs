//! Reference hosts, and takeovers held back under `assume-dead`, for `latido status`.
use super::report::{GroupReport, NodeReport, Report};
use super::states::Mismatch;
pub use crate::report::ReferenceReport;
pub use crate::report::{HeldBack, LifeSign};
use crate::span_message;
use latido_core::Rule;
use latido_core::time::Duration;
use latido_messages::{Message, ids, msg};
use std::fmt;

impl HeldBack {
    /// Derives the sign from the message's id.
    pub fn of(why: &Message) -> HeldBack {
        let signs = [
            (ids::held_back_answers, LifeSign::Answers),
            (ids::held_back_beats, LifeSign::Beats),
            (ids::held_back_references, LifeSign::OwnNetwork),
        ];
        let sign = signs.into_iter().find(|(id, _)| why.is(*id)).map(|(_, sign)| sign);
        HeldBack { sign, text: why.to_string() }
    }
}

impl From<String> for HeldBack {
    fn from(text: String) -> HeldBack {
        HeldBack { sign: None, text }
    }
}

impl From<&str> for HeldBack {
    fn from(text: &str) -> HeldBack {
        text.to_owned().into()
    }
}

impl From<HeldBack> for String {
    fn from(held_back: HeldBack) -> String {
        held_back.text
    }
}

impl std::ops::Deref for HeldBack {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for HeldBack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

/// Restores each [`HeldBack::sign`], which JSON omits, from the report's messages.
pub(super) fn restore_signs(report: &mut Report) {
    for why in report.groups.iter_mut().filter_map(|group| group.held_back.as_mut()) {
        *why = HeldBack::of(&report.messages.get(why));
    }
}

/// The references other than cluster nodes, whose silence is reported separately.
fn external_references(report: &Report) -> impl Iterator<Item = &ReferenceReport> {
    report.references.iter().filter(|one| !one.node)
}

fn count_reached(report: &Report) -> usize {
    external_references(report).filter(|one| one.reached == Some(true)).count()
}

/// Describes how many references this node reaches; `None` unless at least one is unreachable.
pub(super) fn reached(report: &Report) -> Option<Message> {
    let (ours, all) = (count_reached(report), external_references(report).count());
    external_references(report)
        .any(|one| one.reached == Some(false))
        .then(|| msg!(references_reached, ours, all))
}

pub(super) fn reference_problem(report: &Report) -> Option<Message> {
    let (reached, ours) = (reached(report)?, count_reached(report));
    let others = report.nodes.iter().filter(|node| !node.me && node.is_heard());
    let best = others.max_by_key(|node| node.references);
    let nodes = report.references.len() - external_references(report).count();
    let theirs = best.map_or(0, |node| usize::from(node.references).saturating_sub(nodes));
    Some(match best {
        Some(node) if theirs > ours => msg!(references_fewer, reached, node = node.name, theirs),
        None if ours == 0 => msg!(references_none, reached),
        _ => {
            let name = |one: &ReferenceReport| match &one.why {
                Some(why) => format!("{} ({why})", one.name),
                None => one.name.clone(),
            };
            let silent = external_references(report).filter(|one| one.reached == Some(false));
            let names = Message::join(silent.map(name), ", ");
            match ours {
                0 if report.quorum.rule == Rule::AssumeDead => {
                    msg!(references_all_silent, names)
                }
                _ => msg!(references_silent, names),
            }
        }
    })
}

pub(super) fn held_back_problem(group: &GroupReport, report: &Report) -> Option<Message> {
    let why = report.messages.get(group.held_back.as_ref()?);
    // Takeovers are held back only in two-node clusters, so there is exactly one other node.
    let other = report.nodes.iter().find(|node| !node.me);
    let owner = other.map_or("NODE", |node| &node.name);
    // With a different node list, the sender may be another cluster with a copied configuration.
    let runs = |node: &NodeReport| node.refused.as_ref().is_some_and(|it| *it != Mismatch::Nodes);
    if other.is_some_and(runs) {
        return Some(msg!(held_back_rejected, group = group.name, why, owner));
    }
    if why.is(ids::held_back_blocked) {
        return Some(msg!(held_back_blocked_problem, group = group.name, why, owner));
    }
    let suspect = if super::own_links::all_links_down(report) || why.is(ids::held_back_references) {
        "network"
    } else if report.copied {
        "copy"
    } else {
        "links"
    };
    Some(msg!(held_back_problem, group = group.name, why, suspect, owner))
}

/// The status line for a reference, without indentation.
pub fn line(reference: &ReferenceReport) -> Message {
    let since = reference.since_ms.map(|ms| span_message(Duration::from_millis(ms)));
    let rtt = reference.rtt_us.map(|us| span_message(Duration::from_micros(us)));
    let why = &reference.why;
    let state = match reference.reached {
        Some(true) => msg!(reference_reached, since, rtt),
        Some(false) => msg!(reference_not_reached, since, why),
        None => msg!(reference_unknown, why),
    };
    if reference.node { msg!(reference_is_node, state) } else { state }
}
