//! Log messages about groups: claims, starts, stops and split-brain protection.
use latido_api::{Names, span_message};
use latido_core::id::{NodeId, Term};
use latido_core::io::{Doubt, Held, Reason, StopReason};
use latido_messages::{Message, msg};

/// Formats a term, such as `4/pi`.
pub(super) fn term_name(term: Term, names: &Names) -> String {
    format!("{}/{}", term.count, names.node(term.node))
}

pub(super) fn claimed(group: &str, term: Term, reason: Reason, names: &Names) -> Message {
    let term = term_name(term, names);
    match reason {
        Reason::Free => msg!(event_claimed_free, group, term),
        Reason::OwnerDead(id) => msg!(event_claimed_takeover, group, term, node = names.node(id)),
        Reason::HandedOver => msg!(event_claimed_switchover, group, term),
    }
}

pub(super) fn stopping(group: &str, reason: StopReason, names: &Names) -> Message {
    let why = match reason {
        StopReason::LeaseOver => msg!(stop_reason_lease_over),
        StopReason::Rival(id) => msg!(stop_reason_rival, node = names.node(id)),
        StopReason::BetterFiles(id) => msg!(stop_reason_better_files, node = names.node(id)),
        StopReason::HandOver => msg!(stop_reason_switchover),
        StopReason::Connected => msg!(stop_reason_connected),
        StopReason::StartFailed => msg!(stop_reason_start_failed),
        StopReason::Leftover => msg!(stop_reason_leftover),
        StopReason::Shutdown => msg!(stop_reason_shutdown),
        StopReason::Again => msg!(stop_reason_retry),
        StopReason::ByHand => msg!(stop_reason_by_hand),
        StopReason::Contested => msg!(stop_reason_contested),
        StopReason::Failing => msg!(stop_reason_failing),
        StopReason::Unsuited => msg!(stop_reason_condition),
        StopReason::NoProof => msg!(stop_reason_no_proof),
        StopReason::Tracking => msg!(stop_reason_tracking),
    };
    msg!(event_group_stopping, group, why)
}

pub(super) fn held_back(group: &str, node: &str, doubt: Doubt) -> Message {
    let why = match doubt {
        Doubt::Answers => msg!(event_held_back_answers, node),
        Doubt::Blocked => msg!(held_back_blocked, node),
        Doubt::Beats => msg!(event_held_back_beats, node),
        Doubt::References(_, 0) => msg!(event_held_back_no_references, node),
        Doubt::References(ours, theirs) => msg!(event_held_back_references, node, ours, theirs),
    };
    msg!(event_held_back, group, why, node)
}

pub(super) fn rival(group: &str, node: NodeId, term: Term, held: Held, names: &Names) -> Message {
    let (theirs, ours) = (span_message(held.theirs), span_message(held.ours));
    let (node, term) = (names.node(node), term_name(term, names));
    msg!(event_split_brain, group, node, theirs, ours, term)
}
