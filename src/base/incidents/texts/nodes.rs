//! Log messages about nodes: their links and their fencing.
use latido_api::Level::{self, Error, Notice, Warning};
use latido_core::io::{LinkState, Proof};
use latido_messages::{Message, msg};

pub(super) fn link(node: &str, link: &str, state: LinkState) -> (Level, Message) {
    match state {
        LinkState::Up => (Notice, msg!(event_path_up, link, node)),
        LinkState::OneWay => (Warning, msg!(event_path_one_way, link, node)),
        LinkState::Down => (Warning, msg!(event_path_down, link, node)),
    }
}

pub(super) fn proven(node: &str, proof: Proof) -> (Level, Message) {
    match proof {
        Proof::Fence => (Notice, msg!(event_off_fenced, node)),
        Proof::Goodbye => (Notice, msg!(event_off_goodbye, node)),
        Proof::Word => (Warning, msg!(event_off_confirmed, node)),
    }
}

pub(super) fn refuted(node: &str, proof: Proof) -> (Level, Message) {
    match proof {
        Proof::Fence => (Error, msg!(event_fence_refuted, node)),
        Proof::Goodbye | Proof::Word => (Error, msg!(event_off_refuted, node)),
    }
}
