//! The texts of the core's events. Each names the node, link or group, the cause and the remedy.
mod groups;
pub(crate) mod health;
mod nodes;
mod strangers;

pub use strangers::other_cluster;

use latido_api::{Level, Names, span_message as span};
use latido_core::io::Event;
use latido_messages::{Message, msg};

/// The level and message of an event. The match arms are grouped by subject.
pub fn describe(event: Event, names: &Names) -> (Level, Message) {
    use Level::{Error, Info, Notice, Warning};
    let (n, v) = (|id| names.node(id), |id| names.voter_message(id));
    let (l, g, t) = (|id| names.link(id), |id| names.group(id), |it| groups::term_name(it, names));
    match event {
        // Events about another node or a witness.
        Event::NodeSeen(id) => (Info, msg!(event_node_seen, voter = v(id))),
        Event::NodeAlive(id) => (Notice, msg!(event_node_alive, voter = v(id))),
        Event::NodeLate(id, time) => {
            (Warning, msg!(event_node_late, voter = v(id), silence = span(time)))
        }
        Event::NodeDead(id, time) if names.is_witness(id) => {
            (Error, msg!(event_witness_dead, voter = v(id), silence = span(time)))
        }
        Event::NodeDead(id, time) => {
            (Error, msg!(event_node_dead, voter = v(id), silence = span(time)))
        }
        Event::NodeDeaf(id) => (Error, msg!(event_node_deaf, voter = v(id))),
        Event::NodeLeft(id) => (Notice, msg!(event_node_left, node = n(id))),
        Event::NodeRestarted(id) => (Notice, msg!(event_node_restarted, node = n(id))),
        Event::ConfigurationDiffers(id) => (Error, msg!(event_config_differs, node = n(id))),
        Event::ConfigurationAgrees(id) => (Notice, msg!(event_config_agrees, node = n(id))),
        Event::PeerKey(id, key) => (Notice, msg!(event_node_key, voter = v(id), key)),
        Event::Unsealed(id, on) => (Error, msg!(event_node_wrong_key, node = n(id), link = l(on))),
        Event::Twins(id) => (Error, msg!(event_node_twins, node = n(id))),
        Event::Fencing(id) => (Warning, msg!(event_fencing, node = n(id))),
        Event::FenceWaits(id, time) => {
            (Warning, msg!(event_fence_waits, node = n(id), delay = span(time)))
        }
        Event::FenceFailed(id) => (Error, msg!(event_fence_failed, node = n(id))),
        Event::FenceUnseen(id) => (Error, msg!(event_fence_unseen, node = n(id))),
        Event::FenceLate(id) => (Warning, msg!(event_fence_late, node = n(id))),
        Event::Proven(id, proof) => nodes::proven(n(id), proof),
        Event::Refuted(id, proof) => nodes::refuted(n(id), proof),
        // Links.
        Event::PeerLink(id, on, state) => nodes::link(n(id), l(on), state),
        Event::LinkUp(id) => (Notice, msg!(event_link_open, link = l(id))),
        Event::LinkDown(id) => (Warning, msg!(event_link_lost, link = l(id))),
        Event::HungUp(id) => (Warning, msg!(event_link_hung_up, link = l(id))),
        Event::CarrierLost(id) => (Warning, msg!(event_link_no_carrier, link = l(id))),
        Event::OtherCluster(id, stranger) => (Error, strangers::heard(l(id), stranger, names)),
        // Groups.
        Event::Claim(id, term, reason) => (Notice, groups::claimed(g(id), term, reason, names)),
        Event::ClaimWithdrawn(id) => (Notice, msg!(event_claim_withdrawn, group = g(id))),
        Event::Starting(id, _) => (Info, msg!(event_group_starting, group = g(id))),
        Event::Running(id, of) => (Notice, msg!(event_group_running, group = g(id), term = t(of))),
        Event::Adopted(id, of) => (Notice, msg!(event_group_adopted, group = g(id), term = t(of))),
        Event::Completing(id, of) => {
            (Notice, msg!(event_group_completing, group = g(id), term = t(of)))
        }
        Event::Stopping(id, reason) => (Notice, groups::stopping(g(id), reason, names)),
        Event::Released(id) => (Notice, msg!(event_group_released, group = g(id))),
        Event::ByHand(id, true) => (Notice, msg!(event_group_stopped_by_hand, group = g(id))),
        Event::ByHand(id, false) => (Notice, msg!(event_group_may_run, group = g(id))),
        Event::StartFailed(id) => (Error, msg!(event_group_start_failed, group = g(id))),
        Event::StopFailed(id, true) => (Error, msg!(event_group_stop_failed, group = g(id))),
        Event::StopFailed(id, false) => (Error, msg!(event_group_blocked, group = g(id))),
        Event::Reset(id) => (Error, msg!(event_group_reset, group = g(id))),
        Event::SwitchoverRefused(id, to) => {
            (Error, msg!(event_switchover_refused, group = g(id), node = n(to)))
        }
        Event::NobodyAble(id) => (Error, msg!(event_group_nowhere, group = g(id))),
        Event::HeldBack(id, from, doubt) => (Error, groups::held_back(g(id), n(from), doubt)),
        Event::Rival(id, by, term, held) => (Error, groups::rival(g(id), by, term, held, names)),
        Event::Health(id, change) => health::changed(id, change, names),
        // Events about this node.
        Event::Ready => (Notice, msg!(event_ready)),
        Event::InForce => (Notice, msg!(event_voters_in_force)),
        Event::Stalled(by) => (Warning, msg!(event_stalled, time = span(by))),
        Event::NotRemembered => (Error, msg!(event_state_not_saved)),
        Event::Clone(reporter) => (Error, msg!(event_clone, node = n(reporter))),
        Event::Namesake(me) => (Error, msg!(event_namesake, node = n(me))),
        Event::Lost(count) => (Warning, msg!(event_overflow, count)),
    }
}
