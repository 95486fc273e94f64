//! Log messages about groups: who claims, starts and stops them, and what keeps two nodes from
//! owning one.
use super::text::{LogMessage, say};
use latido_api::Level::{Error, Notice};
use latido_api::{Names, span};
use latido_core::id::{NodeId, Term};
use latido_core::io::{Doubt, Held, Reason, StopReason};

pub(super) fn claimed(group: &str, term: Term, reason: Reason, names: &Names) -> LogMessage {
    let why = match reason {
        Reason::Free => "nobody owns it".to_owned(),
        Reason::OwnerDead(node) => format!("its owner {} is dead", names.node(node)),
        Reason::HandedOver => "it was handed over".to_owned(),
    };
    let term = names.term(term);
    say(Notice, format!("group {group}: claimed by this node, {term}: {why}"))
}

pub(super) fn claim_withdrawn(group: &str) -> LogMessage {
    say(
        Notice,
        format!(
            "group {group}: claim withdrawn: another node's is better, or a majority did not \
             grant it in time"
        ),
    )
}

pub(super) fn adopted(group: &str, term: &str) -> LogMessage {
    say(Notice, format!("group {group}: found running here and kept, {term}"))
}

pub(super) fn completing(group: &str, term: &str) -> LogMessage {
    say(Notice, format!("group {group}: kept here; what is missing of it is started, {term}"))
}

pub(super) fn stopping(group: &str, reason: StopReason, names: &Names) -> LogMessage {
    let why = match reason {
        StopReason::LeaseOver => "our lease is over".to_owned(),
        StopReason::Rival(node) => format!("node {} owns it by a higher term", names.node(node)),
        StopReason::BetterFiles(node) => {
            format!("node {} has newer or more complete files", names.node(node))
        }
        StopReason::HandOver => "it goes to another node".to_owned(),
        StopReason::Connected => "it goes to a better connected node".to_owned(),
        StopReason::StartFailed => "a start failed".to_owned(),
        StopReason::Leftover => {
            "found running without right, or half started, when the daemon started".to_owned()
        }
        StopReason::Shutdown => "the daemon is ending".to_owned(),
        StopReason::Again => "a stop that failed is tried again".to_owned(),
        StopReason::ByHand => "somebody wants it stopped".to_owned(),
        StopReason::Contested => "another machine, which may be the other node, has its address, \
                                  too: one of the two has to give way"
            .to_owned(),
        StopReason::Failing => {
            "a resource has failed too often here: it goes to another node".to_owned()
        }
        StopReason::Unsuited => {
            "a condition that it needs is bad here: it goes to another node".to_owned()
        }
    };
    say(Notice, format!("group {group}: stopping here: {why}"))
}

pub(super) fn switchover_refused(group: &str, node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "group {group}: not handed over to node {node}: its newest files could not be copied \
             there; see `latido sync status`"
        ),
    )
}

/// Somebody has stopped a group on purpose, or started it again.
pub(super) fn by_hand(group: &str, stopped: bool) -> LogMessage {
    let text = match stopped {
        true => format!(
            "group {group}: stopped by hand; it stays so on all nodes until `latido start --group \
             {group}`"
        ),
        false => format!("group {group}: may run again"),
    };
    say(Notice, text)
}

pub(super) fn start_failed(group: &str) -> LogMessage {
    say(
        Error,
        format!(
            "group {group}: start failed on this node; it is left to others. The lines around \
             this one name the resource; once it is mended: `latido failback --group {group}`"
        ),
    )
}

/// `released`: it was given away all the same.
pub(super) fn stop_failed(group: &str, released: bool) -> LogMessage {
    let text = match released {
        true => format!(
            "group {group}: a resource could not be stopped here; released all the same, so it \
             may run twice: stop it by hand"
        ),
        false => format!(
            "group {group}: blocked: a resource could not be stopped here, and no other node may \
             start it; stop it by hand, then `latido failback --group {group}`"
        ),
    };
    say(Error, text)
}

pub(super) fn reset(group: &str) -> LogMessage {
    let why = "it could not be stopped in time: this machine resets itself";
    say(Error, format!("group {group}: {why}"))
}

pub(super) fn nobody_able(group: &str) -> LogMessage {
    let why = "no node is able and willing to run it; see `latido status`";
    say(Error, format!("group {group}: {why}"))
}

pub(super) fn held_back(group: &str, node: &str, doubt: Doubt) -> LogMessage {
    let why = match doubt {
        Doubt::Answers => format!(
            "heartbeats lost, but node {node} still answers for its addresses: not taken over; \
             look at the heartbeat links"
        ),
        Doubt::Beats => format!(
            "heartbeats lost, but the heartbeat wire of node {node} still beats: its daemon runs, \
             the links are the fault; not taken over yet, look at them"
        ),
        Doubt::References(_, 0) => format!(
            "node {node} was never heard, and this node reaches none of its references: it is us; \
             not taken over. Look at this node's network"
        ),
        Doubt::References(ours, theirs) => format!(
            "heartbeats of node {node} lost, but this node reaches {ours} references, and that \
             one reached {theirs}: it is us; not taken over. Look at this node's network"
        ),
    };
    say(
        Error,
        format!(
            "group {group}: {why}. If {node} is certainly off (pull its plug), take it over all \
             the same: `latido confirm-dead {node}`"
        ),
    )
}

pub(super) fn rival(
    group: &str,
    node: NodeId,
    term: Term,
    held: Held,
    names: &Names,
) -> LogMessage {
    say(
        Error,
        format!(
            "group {group}: node {} owned it at the same time as we did: it for {}, we for {}; {} \
             wins, the other lets go. Was every link cut?",
            names.node(node),
            span(held.theirs),
            span(held.ours),
            names.term(term)
        ),
    )
}
