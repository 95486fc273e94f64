//! Builders of the reports on reference hosts and on groups that are held back.
use latido_api::Names;
use latido_api::guards::{HeldBack, ReferenceReport};
use latido_core::io::{Doubt, GroupStatus};
use latido_core::time::Instant;
use latido_messages::{MessageTable, msg};
use latido_node::reachability::{ReferenceState, ReferenceStatus};

/// Reports on all reference hosts, in configuration order.
pub(super) fn references(board: &ReferenceStatus, now: Instant) -> Vec<ReferenceReport> {
    let report = |seen: ReferenceState| ReferenceReport {
        since_ms: seen.reached.map(|_| now.since(seen.since).millis()),
        name: seen.name,
        reached: seen.reached,
        rtt_us: seen.rtt,
        why: seen.why,
        node: seen.node,
    };
    board.look().into_iter().map(report).collect()
}

/// Why a group is not taken over from a silent node.
pub(super) fn held_back(
    known: &GroupStatus,
    names: &Names,
    messages: &mut MessageTable,
) -> Option<HeldBack> {
    let (node, doubt) = known.held_back?;
    let node = names.node(node);
    let why = match doubt {
        Doubt::Answers => msg!(held_back_answers, node),
        Doubt::Blocked => msg!(held_back_blocked, node),
        Doubt::Beats => msg!(held_back_beats, node),
        Doubt::References(ours, theirs) => msg!(held_back_references, node, ours, theirs),
    };
    messages.add(&why);
    Some(HeldBack::of(&why))
}
