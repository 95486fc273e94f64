//! The problems reported by all nodes, without duplicates.
use super::serving;
use crate::view::View;
use latido_api::problem_messages;
use latido_api::report::Report;
use latido_messages::{Argument, Message};

/// Something that needs attention.
pub(super) struct Problem<'a> {
    /// The first node that reports the problem.
    pub(super) by: &'a str,
    /// Whether another node reports the problem too.
    pub(super) shared: bool,
    pub(super) message: Message,
}

/// All nodes' problems, most urgent first. A node that is cut off lists only its own.
pub(super) fn all(view: &View) -> Vec<Problem<'_>> {
    let reports = serving::reports(view).take(if view.is_cut_off() { 1 } else { usize::MAX });
    let mut nodes: Vec<(&Report, Vec<Message>)> =
        reports.map(|(report, _)| (report, problem_messages(report))).collect();
    // A node whose clients are without service comes first.
    nodes.sort_by_key(|(report, _)| {
        let mut own = report.groups.iter().filter(|it| it.owner.as_ref() == Some(&report.node));
        report.blocking.is_empty() && !own.any(|group| group.health.is_outage())
    });
    let mut all: Vec<Problem> = Vec::new();
    for (report, messages) in nodes {
        for message in messages {
            match all.iter_mut().find(|known| known.is_same(&report.node, &message)) {
                Some(known) => known.shared = true,
                None => all.push(Problem { by: &report.node, shared: false, message }),
            }
        }
    }
    // Do not also report the web companion of a node that is known to be down.
    let nodes = view.status.iter().flat_map(|status| &status.nodes);
    let away: Vec<&str> =
        nodes.filter(|node| !node.me && !node.is_heard()).map(|node| &*node.name).collect();
    let own = view.troubles.iter().filter(|it| !away.iter().any(|name| it.mentions(name)));
    all.extend(own.map(|it| Problem { by: &view.node, shared: false, message: it.clone() }));
    all
}

impl Problem<'_> {
    /// Whether `node` reports the same problem, or its mirror image with the two nodes swapped.
    fn is_same(&self, node: &str, message: &Message) -> bool {
        node != self.by
            && (alike(&self.message, message, None)
                || self.message.mentions(node)
                    && alike(&self.message, message, Some([self.by, node])))
    }
}

/// Compares ids and arguments, ignoring numbers and durations, and exchanging the `swapped` names.
fn alike(one: &Message, other: &Message, swapped: Option<[&str; 2]>) -> bool {
    if one.source().is_none() {
        return one == other;
    }
    let mut pairs = one.arguments().zip(other.arguments());
    one.id() == other.id() && pairs.all(|((_, a), (_, b))| alike_values(a, b, swapped))
}

fn alike_values(one: &Argument, other: &Argument, swapped: Option<[&str; 2]>) -> bool {
    // A duration such as `12 s` contains a space, unlike an address.
    let is_time = |text: &str| text.starts_with(|c: char| c.is_ascii_digit()) && text.contains(' ');
    match (one, other) {
        (Argument::Number(_), Argument::Number(_)) => true,
        (Argument::Text(a), Argument::Text(b)) => match swapped {
            Some([first, second]) if a == first => b == second,
            Some([first, second]) if a == second => b == first,
            _ => a == b || is_time(a) && is_time(b),
        },
        (Argument::Message(a), Argument::Message(b)) => alike(a, b, swapped),
        (Argument::List(a), Argument::List(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| alike_values(a, b, swapped))
        }
        _ => one == other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_messages::msg;

    #[test]
    fn mirrored_problems_are_merged_but_local_ones_are_not() {
        let about = |node: &str, time: &str| msg!(page_maintenance_until, node, time);
        let known = |message| Problem { by: "pi", shared: false, message };
        assert!(known(about("nas", "3 s")).is_same("debian", &about("nas", "12 s")));
        assert!(known(about("debian", "3 s")).is_same("debian", &about("pi", "4 s")));
        assert!(!known(about("pi", "3 s")).is_same("debian", &about("debian", "3 s")));
        assert!(!known("disk full".into()).is_same("debian", &"disk gone".into()));
    }
}
