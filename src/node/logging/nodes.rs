//! Log messages about nodes: whether they are there, what their files and keys say, and their
//! fencing.
use super::text::{LogMessage, say};
use latido_api::Level::{Error, Notice, Warning};
use latido_api::span;
use latido_core::io::{LinkState, Proof};
use latido_core::time::Duration;

/// `voter`: what it is, and its name.
pub(super) fn late(voter: &str, silence: Duration) -> LogMessage {
    say(
        Warning,
        format!(
            "{voter} is late: silent for {}; if this repeats, `dead` is too short for these links",
            span(silence)
        ),
    )
}

pub(super) fn dead(voter: &str, silence: Duration) -> LogMessage {
    say(
        Error,
        format!(
            "{voter} is dead: silent on every link for {}; look at its power and its cables",
            span(silence)
        ),
    )
}

pub(super) fn deaf(voter: &str) -> LogMessage {
    say(
        Error,
        format!(
            "{voter} does not hear us, but we hear it: look at our transmitting side and at its \
             firewall"
        ),
    )
}

pub(super) fn configuration_differs(node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "the configuration of node {node} differs from ours in what decides who runs what; \
             `latido status` names it. Write the same into both, then `latido reload`; where that \
             is not enough, `latido status` says so"
        ),
    )
}

pub(super) fn unsealed(node: &str, link: &str) -> LogMessage {
    say(
        Error,
        format!(
            "frames of node {node} come on link {link}, but our key does not open them: is the \
             key file the same on both nodes?"
        ),
    )
}

pub(super) fn twins(node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "two machines send under the name {node}: only the one that was started last is \
             listened to; stop one of them, or give it a name of its own"
        ),
    )
}

pub(super) fn link(node: &str, link: &str, state: LinkState) -> LogMessage {
    match state {
        LinkState::Up => say(Notice, format!("link {link} to {node} works both ways")),
        LinkState::OneWay => say(
            Warning,
            format!(
                "link {link} to {node} works one way only: look at its cable and firewalls; if \
                 several do at once, at the order of the links in both configurations"
            ),
        ),
        LinkState::Down => say(
            Warning,
            format!("link {link} to {node} is silent: look at its cable; other links go on"),
        ),
    }
}

pub(super) fn fencing(node: &str) -> LogMessage {
    say(Warning, format!("node {node}: fencing it: its power is switched off"))
}

pub(super) fn fence_waits(node: &str, delay: Duration) -> LogMessage {
    let delay = span(delay);
    let text = format!("node {node}: silent: it is fenced in {delay}, unless it shoots first");
    say(Warning, text)
}

pub(super) fn fence_failed(node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "node {node}: it could not be fenced: what waits for that is not taken over, and the \
             fence is tried again; look at the fence device. `latido status` says what else helps"
        ),
    )
}

pub(super) fn fence_unseen(node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "node {node}: silent, and not seen since this machine started: it is not fenced, and \
             nothing is taken from it. If it is certainly off: `latido confirm-dead {node}`; to \
             switch it off: `latido fence {node}`"
        ),
    )
}

pub(super) fn fence_late(node: &str) -> LogMessage {
    say(
        Warning,
        format!(
            "node {node}: the fence was confirmed, but the node has come back meanwhile: it \
             proves nothing"
        ),
    )
}

pub(super) fn proven(node: &str, proof: Proof) -> LogMessage {
    let (level, how) = match proof {
        Proof::Fence => (Notice, "fenced: its power was certainly off, it runs nothing"),
        Proof::Goodbye => (Notice, "said goodbye: it runs nothing"),
        Proof::Word => (Warning, "an operator vouches that it is off and runs nothing"),
    };
    say(level, format!("node {node}: {how}"))
}

pub(super) fn refuted(node: &str, proof: Proof) -> LogMessage {
    let text = match proof {
        Proof::Fence => format!(
            "node {node}: the device said that its power was off, but it has run all the time: \
             its word does not count any more; find out what it switches, then try it: `latido \
             fence {node}`"
        ),
        Proof::Goodbye | Proof::Word => {
            format!("node {node}: was said to be off, but it has run all the time")
        }
    };
    say(Error, text)
}
