//! Log messages about this node itself, and about its links.
use super::text::{LogMessage, say};
use latido_api::Level::{Error, Notice, Warning};
use latido_api::span;
use latido_core::time::Duration;

pub(super) fn link_down(link: &str) -> LogMessage {
    say(Warning, format!("link {link} is lost here: look at its cable and interface"))
}

pub(super) fn hung_up(link: &str) -> LogMessage {
    say(
        Warning,
        format!(
            "link {link}: the peer's modem lines have dropped (its power, its program, or the \
             cable): it is asked on every link"
        ),
    )
}

pub(super) fn carrier_lost(link: &str) -> LogMessage {
    say(
        Warning,
        format!(
            "link {link}: no carrier: the other end has no power, or the cable is out; the peer \
             is asked on every other link"
        ),
    )
}

pub(super) fn in_force() -> LogMessage {
    say(Notice, "every node has shown this list of voters: it is in force")
}

pub(super) fn stalled(by: Duration) -> LogMessage {
    say(
        Warning,
        format!(
            "this node stood still for {}: it doubts itself, not its peers; look for what held it \
             up (load, a paused machine)",
            span(by)
        ),
    )
}

pub(super) fn not_remembered() -> LogMessage {
    say(
        Error,
        "what this node must not forget could not be written to the runtime directory: it grants \
         nothing new until that works; make room there",
    )
}

/// `node` has told.
pub(super) fn cloned(node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "node {node} has heard a frame of ours that we have not sent: a second machine runs \
             under our name (a clone or a restored snapshot); stop one of them"
        ),
    )
}

/// `node` is our own name.
pub(super) fn namesake(node: &str) -> LogMessage {
    say(
        Error,
        format!(
            "somebody else sends with our key as node {node}: is another machine running under \
             this name (--node, `uname -n`)? Or somebody replays what we sent before a restart"
        ),
    )
}
