//! The explanation of a decision: which rule of docs/protocol.md decided, and what followed from
//! what was known.
use super::timeline::{StateAtEvent, Timeline};
use super::times::RecordClock;
use latido_api::span;
use latido_core::Rule;
use latido_core::id::{GroupId, NodeId};
use latido_core::io::{Doubt, Event, Proof, Reason, StopReason};
use latido_core::time::{Duration, Instant};

/// The rules that are cited, by their numbers and names.
const RULES: [(u8, &str); 10] = [
    (8, "Everything is stopped when the lease ends"),
    (9, "A proof covers one incarnation and no more"),
    (11, "A majority is more than half, and each voter counts once"),
    (12, "A term never comes again"),
    (13, "Nothing is started beside what still runs"),
    (14, "Who speaks is not dead"),
    (15, "What fails does not go round"),
    (16, "A group runs on the best copy of its files"),
    (17, "A switchover completes or does not happen"),
    (3, "A grant names the frame that set its end"),
];

/// Whose silence an event is about, if it is about that.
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

/// The rules that decided, the most important one first.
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
        (Event::StartFailed(_) | Event::NobodyAble(_), _) => &[15],
        _ => &[],
    }
}

/// `Rule 14: Who speaks is not dead`.
pub(super) fn cited(known: &StateAtEvent) -> Vec<String> {
    let name = |number: &u8| RULES.iter().find(|rule| rule.0 == *number);
    let numbers = numbers(known.event, known.settings.rule).iter();
    numbers.filter_map(name).map(|(number, name)| format!("Rule {number}: {name}")).collect()
}

/// What followed from what was known, in sentences.
pub(super) fn because(
    story: &Timeline,
    known: &StateAtEvent,
    times: RecordClock<'_>,
) -> Vec<String> {
    let StateAtEvent { settings, event, .. } = known;
    match *event {
        Event::Claim(group, _, Reason::OwnerDead(node)) => {
            let mut text = match settings.rule {
                Rule::AssumeDead => presumed_dead(story, known, (group, node), times),
                Rule::Fencing => vec![proven(story, known, node)],
                Rule::Majority => vec![format!(
                    "The votes that {} had are free when its lease has ended. From then on this \
                     node needs {} of the other voters.",
                    story.names.node(node),
                    (settings.nodes + settings.witnesses.len()) / 2
                )],
            };
            text.push(started(story, known, group, times));
            text
        }
        Event::Stopping(_, StopReason::LeaseOver) => vec![
            "This node keeps a group only while more than half of the voters go on granting it; \
             their answers stopped coming. It stops early enough to have ended when the lease does."
                .to_owned(),
        ],
        Event::HeldBack(group, node, doubt) => {
            let name = story.names.node(node);
            let so = match doubt {
                Doubt::Answers | Doubt::Beats => {
                    format!("So {name} may still be there, and only its heartbeats are lost.")
                }
                Doubt::References(..) => {
                    format!("So this node may be the one that is cut off, and {name} may serve.")
                }
            };
            asked(story, known, group, times).into_iter().chain([so]).collect()
        }
        Event::Rival(..) => {
            vec!["Of two owners the one with the higher term goes on, the other one stops.".into()]
        }
        _ => Vec::new(),
    }
}

/// Under `assume-dead`: the silence, and what could have spoken against it.
fn presumed_dead(
    story: &Timeline,
    known: &StateAtEvent,
    (group, node): (GroupId, NodeId),
    times: RecordClock<'_>,
) -> Vec<String> {
    let (settings, name) = (&known.settings, story.names.node(node));
    let Some(silence) = known.silence(node) else {
        return vec![format!(
            "{name} was not heard in all these minutes, and `initial_dead` ({}) was over.",
            span(settings.initial_dead)
        )];
    };
    let mut text = vec![if silence >= settings.dead {
        format!(
            "Nothing was heard for `dead`, {}: then a node is presumed dead.",
            span(settings.dead)
        )
    } else {
        format!(
            "A cable to {name} had gone dark, and it did not answer on any other link: then a \
             silence of `warn` ({}) is enough.",
            span(settings.warn)
        )
    }];
    text.extend(asked(story, known, group, times));
    if settings.references > 0 {
        let (ours, theirs) = (known.status.references, known.status.nodes[node.index()].references);
        text.push(format!(
            "This node reached {ours} of {} references, and {name} had reached {theirs}.",
            settings.references
        ));
    }
    text
}

/// What the LAN was asked, and what it answered.
fn asked(
    story: &Timeline,
    known: &StateAtEvent,
    group: GroupId,
    times: RecordClock<'_>,
) -> Option<String> {
    let asked = known.asked.filter(|asked| asked.groups.contains(group))?;
    let answer = match known.answered.filter(|at| *at >= asked.since) {
        Some(at) => format!("an answer came at {}", times.clock(at)),
        None => "nobody answered".to_owned(),
    };
    let (group, since) = (story.names.group(group), times.clock(asked.since));
    Some(format!("The LAN was asked for the addresses of {group} since {since}: {answer}."))
}

/// Under `fencing`: how it is certain.
fn proven(story: &Timeline, known: &StateAtEvent, node: NodeId) -> String {
    let name = story.names.node(node);
    let how = match known.status.nodes[node.index()].proof {
        Some(Proof::Fence) => "its power was switched off",
        Some(Proof::Goodbye) => "it had said goodbye",
        Some(Proof::Word) => "an operator vouched for it",
        None => "nothing of it was left",
    };
    format!("It was certain that {name} ran nothing: {how}.")
}

/// What it waited for after the claim.
fn started(
    story: &Timeline,
    known: &StateAtEvent,
    group: GroupId,
    times: RecordClock<'_>,
) -> String {
    let after = |wanted: fn(Event) -> Option<GroupId>| {
        let events = story.events.iter().filter(|(at, _)| *at >= known.at);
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
    let name = story.names.group(group);
    match (begun, runs) {
        (None, _) => format!("{name} had not been started when this record ends."),
        (Some(begun), None) => format!(
            "After the claim {name} was started {}, at {}; it was not up when this record ends.",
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

    #[test]
    fn the_rules_have_the_names_of_the_protocols_description() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/protocol.md");
        let text = std::fs::read_to_string(path).expect(path);
        for (number, name) in RULES {
            let heading = format!("### Rule {number}: {name}\n");
            assert!(text.contains(&heading), "{heading}");
        }
    }
}
