//! The explanation of a decision: the rule of src/core/protocol.md that applied, and the reasoning.
use super::timeline::{StateAtEvent, Timeline};
use super::times::RecordClock;
use latido_api::placement::{describe, handicap_word};
use latido_api::span;
use latido_core::Rule;
use latido_core::health::NodePlacement;
use latido_core::id::{GroupId, NodeId};
use latido_core::io::{Doubt, Event, Proof, Reason, StopReason};
use latido_core::time::{Duration, Instant};
use latido_messages::Message;

/// The numbers and titles of the protocol rules that explanations cite.
const RULES: [(u8, &str); 10] = [
    (8, "Everything is stopped when the lease ends"),
    (9, "A proof covers one incarnation and no more"),
    (11, "A majority is more than half, and each voter counts once"),
    (12, "Terms are never reused"),
    (13, "A group starts only after it has stopped elsewhere"),
    (14, "A node whose frames arrive is not presumed dead"),
    (15, "One ranking decides where a group runs"),
    (16, "A group runs on the best copy of its files"),
    (17, "A switchover completes or does not happen"),
    (3, "A lease expires on the owner first"),
];

/// The peer that an event concerns, if any.
pub(super) fn whom(event: Event) -> Option<NodeId> {
    match event {
        Event::Claim(_, _, Reason::OwnerDead(node))
        | Event::HeldBack(_, node, _)
        | Event::Rival(_, node, ..)
        | Event::FenceFailed(node)
        | Event::FenceUnseen(node) => Some(node),
        _ => None,
    }
}

/// The rules that applied, most important first.
fn numbers(event: Event, rule: Rule) -> &'static [u8] {
    match (event, rule) {
        (Event::Claim(..), Rule::AssumeDead) | (Event::HeldBack(..), _) => &[14],
        (Event::Claim(..), Rule::Fencing) => &[9],
        (Event::Claim(..), Rule::Majority) => &[11, 3],
        (Event::FenceFailed(_) | Event::FenceUnseen(_), _) => &[9],
        (Event::Stopping(_, StopReason::BetterFiles(_)), _) => &[16],
        (Event::SwitchoverRefused(..), _) => &[17],
        (Event::Stopping(..) | Event::Reset(_), _) => &[8],
        (Event::Rival(..), _) => &[12],
        (Event::StopFailed(..), _) => &[13],
        (Event::StartFailed(_) | Event::NobodyAble(_) | Event::Health(..), _) => &[15],
        _ => &[],
    }
}

/// The rules that applied, each as `Rule NUMBER: NAME`.
pub(super) fn cited(known: &StateAtEvent) -> Vec<String> {
    let name = |number: &u8| RULES.iter().find(|rule| rule.0 == *number);
    let numbers = numbers(known.event, known.settings.rule).iter();
    numbers.filter_map(name).map(|(number, name)| format!("Rule {number}: {name}")).collect()
}

/// The reasoning behind the decision, as sentences.
pub(super) fn because(
    timeline: &Timeline,
    known: &StateAtEvent,
    times: RecordClock<'_>,
) -> Vec<String> {
    let StateAtEvent { settings, event, .. } = known;
    match *event {
        Event::Claim(group, _, Reason::OwnerDead(node)) => {
            let mut text = match settings.rule {
                Rule::AssumeDead => presumed_dead(timeline, known, (group, node), times),
                Rule::Fencing => vec![proven(timeline, known, node)],
                Rule::Majority => vec![format!(
                    "The votes held by {} become free when its lease expires. This node then \
                     needs {} of the other voters.",
                    timeline.names.node(node),
                    (settings.nodes + settings.witnesses.len()) / 2
                )],
            };
            text.push(started(timeline, known, group, times));
            text
        }
        Event::Stopping(_, StopReason::LeaseOver) => vec![
            "This node keeps a group only while a majority of voters keep granting it, and their \
             replies stopped. It stops the group early enough to finish before the lease expires."
                .to_owned(),
        ],
        Event::HeldBack(group, node, doubt) => {
            let name = timeline.names.node(node);
            let so = match doubt {
                Doubt::Answers | Doubt::Beats => {
                    format!("So {name} may still be up, with only its heartbeats being lost.")
                }
                Doubt::Blocked => format!("So that resource may still be running on {name}."),
                Doubt::References(..) => {
                    format!(
                        "So this node may be the isolated one, and {name} may still be serving."
                    )
                }
            };
            asked(timeline, known, group, times).into_iter().chain([so]).collect()
        }
        Event::Health(group, _) | Event::NobodyAble(group) => ranking(timeline, known, group),
        Event::Rival(..) => {
            vec![
                "With two owners, the one with the higher term continues and the other stops."
                    .into(),
            ]
        }
        _ => Vec::new(),
    }
}

/// Describes each node's handicaps.
fn ranking(timeline: &Timeline, known: &StateAtEvent, group: GroupId) -> Vec<String> {
    let places = timeline.names.nodes.iter().zip(known.status.groups[group.index()].health.nodes);
    let line = |(node, place): (&String, NodePlacement)| {
        let reasons = place.handicaps.iter().map(|it| describe(handicap_word(it), node));
        match Message::join(reasons, "; ") {
            reasons if reasons.is_empty() => format!("Nothing spoke against {node}."),
            reasons => format!("Against {node}: {reasons}."),
        }
    };
    places.map(line).collect()
}

/// Explains a decision under `assume-dead`: the missing heartbeats, and any evidence that the node
/// was still up.
fn presumed_dead(
    timeline: &Timeline,
    known: &StateAtEvent,
    (group, node): (GroupId, NodeId),
    times: RecordClock<'_>,
) -> Vec<String> {
    let (settings, name) = (&known.settings, timeline.names.node(node));
    let Some(silence) = known.silence(node) else {
        return vec![format!(
            "No heartbeat from {name} is in this record, and `initial_dead` ({}) had expired.",
            span(settings.initial_dead)
        )];
    };
    let mut text = vec![if silence >= settings.dead {
        format!(
            "No heartbeat arrived for `dead` ({}), so the node was presumed dead.",
            span(settings.dead)
        )
    } else {
        format!(
            "A cable to {name} lost its carrier, and the node did not answer on any other link, \
             so the shorter `warn` timeout ({}) applied.",
            span(settings.warn)
        )
    }];
    text.extend(asked(timeline, known, group, times));
    if settings.references > 0 {
        let (ours, theirs) = (known.status.references, known.status.nodes[node.index()].references);
        text.push(format!(
            "This node reached {ours} of {} reference hosts, and {name} had reached {theirs}.",
            settings.references
        ));
    }
    text
}

/// Describes the address probes on the LAN and their result.
fn asked(
    timeline: &Timeline,
    known: &StateAtEvent,
    group: GroupId,
    times: RecordClock<'_>,
) -> Option<String> {
    let asked = known.asked.filter(|asked| asked.groups.contains(group))?;
    let answer = match known.answered.filter(|at| *at >= asked.since) {
        Some(at) => format!("a reply arrived at {}", times.clock(at)),
        None => "no reply".to_owned(),
    };
    let (group, since) = (timeline.names.group(group), times.clock(asked.since));
    Some(format!("The LAN was probed for the addresses of {group} from {since}: {answer}."))
}

/// Describes the proof that the node was down, under the rule `fencing`.
fn proven(timeline: &Timeline, known: &StateAtEvent, node: NodeId) -> String {
    let name = timeline.names.node(node);
    let how = match known.status.nodes[node.index()].proof {
        Some(Proof::Fence) => "its power was switched off",
        Some(Proof::Goodbye) => "it had announced its shutdown",
        Some(Proof::Word) => "an administrator confirmed it was off",
        None => "it no longer owned any groups",
    };
    format!("{name} was known to be running nothing: {how}.")
}

/// Describes how long the group took to start after the claim.
fn started(
    timeline: &Timeline,
    known: &StateAtEvent,
    group: GroupId,
    times: RecordClock<'_>,
) -> String {
    let after = |wanted: fn(Event) -> Option<GroupId>| {
        let events = timeline.events.iter().filter(|(at, _)| *at >= known.at);
        let mut events = events.filter(|(_, event)| wanted(*event) == Some(group));
        events.next().map(|(at, _)| *at)
    };
    let begun = after(|event| match event {
        Event::Starting(group, _) => Some(group),
        _ => None,
    });
    let runs = after(|event| match event {
        Event::Running(group, _) => Some(group),
        _ => None,
    });
    let took = |from: Instant, to: Instant| match to.since(from) {
        Duration::ZERO => "at once".to_owned(),
        time => format!("{} later", span(time)),
    };
    let name = timeline.names.group(group);
    match (begun, runs) {
        (None, _) => format!("{name} had not been started by the end of this record."),
        (Some(begun), None) => format!(
            "After the claim {name} was started {}, at {}; it was not up by the end of this \
             record.",
            took(known.at, begun),
            times.clock(begun)
        ),
        (Some(begun), Some(runs)) => format!(
            "After the claim {name} was started {}, and was up {}, at {}.",
            took(known.at, begun),
            took(begun, runs),
            times.clock(runs)
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Replaces each Markdown link by its text.
    fn without_links(text: &str) -> String {
        let mut parts = text.split("](");
        let mut plain = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            plain.remove(plain.rfind('[').expect("the start of a link"));
            plain += part.split_once(')').expect("the end of a link").1;
        }
        plain
    }

    /// An explanation points to docs/protocol.md, which every node can show.
    #[test]
    fn the_generated_rules_are_current_and_have_the_protocols_titles() {
        const SOURCE: &str = "src/core/protocol.md";
        let protocol = std::fs::read_to_string(latido_testing::repository(SOURCE)).unwrap();
        let (mut rules, mut text) = (RULES, String::new());
        rules.sort_unstable();
        for (number, name) in rules {
            let heading = format!("## Rule {number}: {name}\n");
            let (_, rest) = protocol.split_once(&heading).expect(&heading);
            let (rule, _) = rest.split_once("*Mutation").expect("its mutations");
            text += &(heading + &without_links(rule));
        }
        latido_testing::assert_generated("docs/protocol.md", SOURCE, &text);
    }
}
