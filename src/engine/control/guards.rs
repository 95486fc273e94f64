//! Builders of the reports on reference hosts and on groups that are held back.
use latido_api::Names;
use latido_api::guards::{HeldBack, LifeSign, ReferenceReport};
use latido_core::io::{Doubt, GroupStatus};
use latido_core::time::Instant;
use latido_node::reachability::{ReferenceState, ReferenceStatus};

/// All references, in the order of the configuration.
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
pub(super) fn held_back(known: &GroupStatus, names: &Names) -> Option<HeldBack> {
    let (node, doubt) = known.held_back?;
    let node = names.node(node);
    let (sign, text) = match doubt {
        Doubt::Answers => (LifeSign::Answers, format!("{node} still answers for its addresses")),
        Doubt::Beats => (LifeSign::Beats, format!("the heartbeat wire of {node} still beats")),
        Doubt::References(_, 0) => {
            (LifeSign::OwnNetwork, "this node reaches none of its references: it is us".to_owned())
        }
        Doubt::References(ours, theirs) => (
            LifeSign::OwnNetwork,
            format!("this node reaches {ours} references, {node} reached {theirs}: it is us"),
        ),
    };
    Some(HeldBack { sign: Some(sign), text })
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::NodeId;

    #[test]
    fn what_holds_a_group_back_is_known_again_by_its_sentence() {
        let names = Names { nodes: vec!["pi".into()], ..Names::default() };
        for doubt in
            [Doubt::Answers, Doubt::Beats, Doubt::References(0, 0), Doubt::References(1, 2)]
        {
            let held_back = Some((NodeId::default(), doubt));
            let said = super::held_back(&GroupStatus { held_back, ..Default::default() }, &names);
            let said = said.expect("it is held back");
            let json = serde_json::to_string(&said).expect("written");
            assert_eq!(json, format!("{:?}", said.text), "a text alone, as it was released");
            assert_eq!(serde_json::from_str::<HeldBack>(&json).expect("read"), said);
        }
        assert_eq!(HeldBack::from("a reason of another release").sign, None);
    }
}
