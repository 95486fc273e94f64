//! A group's ranking in a report: why it is on one node and not on the others (docs/placement.md).
use crate::report::GroupReport;
pub use crate::report::NodeRank;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::ranking::WhyNot;
use latido_messages::{Message, msg};

impl NodeRank {
    /// Its heaviest handicap among these.
    pub fn heaviest_of(&self, among: Handicaps) -> Option<&'static str> {
        among.iter().map(handicap_word).find(|word| self.handicaps.iter().any(|it| it == word))
    }

    /// The handicaps that decide its rank.
    pub(crate) fn lasting_handicaps(&self) -> Handicaps {
        let has = |one: &Handicap| self.handicaps.iter().any(|it| it == handicap_word(*one));
        Handicaps::of(&Vec::from_iter(Handicap::ALL.iter().copied().filter(has)))
            .without(Handicaps::DELAYS)
    }

    /// Why a failback to this node would be refused. Unlike other orders, a failback is refused by
    /// any bad condition.
    pub(crate) fn failback_objection(&self) -> Option<&str> {
        let condition = handicap_word(Handicap::Condition);
        self.objection.as_deref().or(self.why_not.as_deref().filter(|why| *why == condition))
    }

    /// The reason why it may not run the group, or would not serve it.
    pub fn fault(&self) -> Option<&'static str> {
        self.heaviest_of(Handicaps::VETOES.or(Handicaps::FAULTS))
    }
}

/// The keyword of a handicap in reports and events.
pub fn handicap_word(handicap: Handicap) -> &'static str {
    match handicap {
        Handicap::Absent => "absent",
        Handicap::ShuttingDown => "shutting-down",
        Handicap::NotListed => "not-listed",
        Handicap::OtherVoters => "other-voters",
        Handicap::Blocked => "blocked",
        Handicap::NoQuorum => "no-quorum",
        Handicap::OldData => "old-data",
        Handicap::NoNetwork => "no-network",
        Handicap::RequiredCheck => "required-check",
        Handicap::RetryPause => "retry-pause",
        Handicap::Unavailable => "unavailable",
        Handicap::NotOrdered => "not-ordered",
        Handicap::HadTurn => "had-turn",
        Handicap::NotServing => "not-serving",
        Handicap::Isolated => "isolated",
        Handicap::TrackedCheck => "tracked-check",
        Handicap::Failed => "failed",
        Handicap::Restarting => "restarting",
        Handicap::NotReady => "not-ready",
        Handicap::Condition => "condition",
        Handicap::Flapping => "flapping",
        Handicap::Standby => "standby",
        Handicap::Maintenance => "maintenance",
        Handicap::Warning => "warning",
        Handicap::FewerReferences => "fewer-references",
        Handicap::Replacement => "replacement",
        Handicap::NotWished => "not-wished",
        Handicap::Starting => "starting",
        Handicap::Late => "late",
        Handicap::Busy => "busy",
    }
}

/// The keyword for [`NodeRank::why_not`].
pub fn why_not_word(why: WhyNot) -> &'static str {
    match why {
        WhyNot::Handicap(handicap) => handicap_word(handicap),
        WhyNot::NotPreferred => "prefer",
        WhyNot::Paused => "paused",
        WhyNot::ManualFailback => "manual-failback",
        WhyNot::Soon => "soon",
    }
}

/// The keyword as a phrase about `node`.
pub fn describe(reason: &str, node: &str) -> Message {
    msg!(placement_reason, reason, node)
}

/// The advice for a reason keyword.
pub fn advise(reason: &str, node: &str, group: &str) -> Message {
    msg!(placement_fix, reason, node, group)
}

/// The rank of one node, if it is in the group's `prefer`.
pub fn rank_of<'a>(group: &'a GroupReport, node: &str) -> Option<&'a NodeRank> {
    group.health.ranking.iter().find(|rank| rank.node == node)
}

/// Why the group is not on each other node, with the fix if that takes a command.
pub fn explanations(group: &GroupReport) -> impl Iterator<Item = Message> {
    const LASTING: [&str; 8] = [
        "had-turn",
        "failed",
        "standby",
        "maintenance",
        "paused",
        "replacement",
        "not-wished",
        "manual-failback",
    ];
    let ordered = group.health.ordered.iter().filter(|_| group.health.drill.is_none());
    let ordered = ordered.map(|node| msg!(placement_ordered, node));
    ordered.chain(group.health.ranking.iter().filter_map(|rank| {
        let unowned = || rank.fault().filter(|_| group.owner.is_none() && !group.stopped_by_hand);
        let (node, reason) = (&rank.node, rank.why_not.as_deref().or_else(unowned)?);
        // Just say "blocked": the problem reported for the failed stop has the advice.
        let reason = if group.may_still_run_on.contains(node) { "blocked" } else { reason };
        let fix = LASTING.contains(&reason).then(|| advise(reason, node, &group.name));
        Some(msg!(placement_not_on, node, why = describe(reason, node), fix))
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_messages::Language;

    #[test]
    fn every_reason_has_its_phrase_and_is_in_the_manual() {
        let path = latido_testing::repository("docs/placement.md");
        let manual = std::fs::read_to_string(path).unwrap();
        let handicaps = Handicap::ALL.iter().copied().map(WhyNot::Handicap);
        let others = [WhyNot::NotPreferred, WhyNot::Paused, WhyNot::ManualFailback];
        for word in handicaps.chain(others).map(why_not_word) {
            assert!(manual.contains(&format!("`{word}`")), "{word}");
            for language in [Language::English, Language::Spanish] {
                let phrase = |word| describe(word, "pi").render(language);
                assert_ne!(phrase(word), phrase("soon"), "{word}");
            }
        }
    }
}
