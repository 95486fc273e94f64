//! The state of one group since an order.
use crate::group_problem_message;
use crate::health::HealthState;
use crate::placement::{describe, rank_of};
use crate::report::{GroupReport, NodeReport, Report};
use latido_core::io::Phase;
use latido_messages::{Message, msg};

/// Where an order sends a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Destination {
    Node(String),
    /// Any node but the one that reports.
    Elsewhere,
    Anywhere,
    Stopped,
}

/// A group's progress since an order. Each variant has a text for the administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum GroupOutcome {
    /// No progress. The text is the reason to show if the order times out.
    Waiting(Message),
    /// Its files are being copied, while it still runs.
    Copying(Message),
    /// It is stopping or starting, which cannot be cancelled.
    UnderWay(Message),
    /// It serves by its own checks, and no other node has confirmed that yet.
    Unconfirmed(Message),
    Done(String),
    Failed(Message),
}

/// A group, as it was before an order.
#[derive(Clone, Debug)]
pub(super) struct OrderedGroup {
    pub(super) before: GroupReport,
    pub(super) to: Destination,
}

/// Whether a group in this phase is starting, stopping, or not yet probed.
pub fn is_under_way(phase: Phase) -> bool {
    matches!(phase, Phase::Unknown | Phase::Starting | Phase::Stopping)
}

/// Whether the owner of a group is copying its files for a switchover.
pub fn is_copying(group: &GroupReport) -> bool {
    group.copies.iter().any(|copy| copy.copying)
}

/// `web is starting (owner: pi)`
pub fn describe_state(group: &GroupReport) -> String {
    state_message(group).into()
}

fn state_message(group: &GroupReport) -> Message {
    let owner = group.owner.as_deref().unwrap_or("none");
    msg!(order_group_state, name = group.name, state = group.state.as_str(), owner)
}

impl OrderedGroup {
    fn is_destination(&self, node: &str, now: &Report) -> bool {
        match &self.to {
            Destination::Node(target) => node == target,
            Destination::Elsewhere => node != now.node,
            Destination::Anywhere => true,
            Destination::Stopped => false,
        }
    }

    /// Whether one of its destinations owns it.
    pub(super) fn has_arrived(&self, now: &Report) -> bool {
        let group = now.groups.iter().find(|group| group.name == self.before.name);
        group.and_then(|it| it.owner.as_deref()).is_some_and(|node| self.is_destination(node, now))
    }

    pub(super) fn outcome(&self, now: &Report) -> GroupOutcome {
        let name = &self.before.name;
        let Some(group) = now.groups.iter().find(|group| group.name == *name) else {
            return GroupOutcome::Failed(msg!(order_unconfigured, name));
        };
        if group.state == Phase::Blocked || group.local == Phase::Blocked {
            return GroupOutcome::Failed(msg!(
                order_blocked,
                name,
                node = group.owner.as_deref().unwrap_or(&now.node)
            ));
        }
        if self.to == Destination::Stopped {
            return stopped(group, now);
        }
        if let Some(why) = self.failure(group, now) {
            return GroupOutcome::Failed(why);
        }
        let is_busy =
            [&group.state, &group.local].iter().any(|it| it.known().is_some_and(is_under_way));
        match group.owner.as_deref() {
            _ if is_busy => GroupOutcome::UnderWay(state_message(group)),
            _ if is_copying(group) => GroupOutcome::Copying(msg!(order_copying, name)),
            Some(node) if group.state == Phase::Running && self.is_destination(node, now) => {
                self.served(group, node, now)
            }
            Some(node) if group.state == Phase::Running => {
                GroupOutcome::Waiting(msg!(order_stays, name, node, why = self.why_not(group, now)))
            }
            None if now.cut_off && now.quorum.counts_majority() => GroupOutcome::Waiting(msg!(
                order_cannot_start,
                name,
                why = describe("no-quorum", &now.node)
            )),
            _ => GroupOutcome::Waiting(
                group_problem_message(group, now).unwrap_or_else(|| state_message(group)),
            ),
        }
    }

    /// Why the group will not be served at its destination.
    fn failure(&self, group: &GroupReport, now: &Report) -> Option<Message> {
        let (name, me) = (&group.name, now.node.as_str());
        let running = group.owner.as_deref().filter(|_| group.state == Phase::Running);
        let has_moved = group.term.count != self.before.term.count;
        let fix = msg!(order_then_failback, name);
        if let Some(owner) = self.copy_refused_by(group) {
            return Some(msg!(order_not_copied, name, owner));
        }
        Some(match running {
            _ if group.stopped_by_hand => msg!(order_stopped_meanwhile, name),
            Some(node) if node != me && has_moved && group.may_still_run_on.contains(&now.node) => {
                msg!(order_runs_twice, name, node, fix)
            }
            _ if group.failed_here && self.to == Destination::Node(me.to_owned()) => {
                let last = group
                    .resources
                    .iter()
                    .find_map(|it| Some((&it.name, it.last_failure.as_ref()?)));
                let why = last
                    .map(|(name, why)| msg!(order_last_failure, name, why = now.messages.get(why)))
                    .unwrap_or_default();
                msg!(order_start_failed, name, why, fix)
            }
            // Unless this node claimed the group again, the failure predates the order, and the
            // peer has yet to try.
            None if group.failed_here
                && group.owner.is_none()
                && has_moved
                && group.term.node == me
                && self.to == Destination::Elsewhere =>
            {
                msg!(order_runs_nowhere, name, fix)
            }
            Some(node)
                if has_moved
                    && !self.is_destination(node, now)
                    && self.before.owner.as_deref() == Some(node) =>
            {
                msg!(order_came_back, name, node, why = self.why_not(group, now))
            }
            _ => return None,
        })
    }

    /// The owner, if it has cancelled the switchover because of the files.
    fn copy_refused_by(&self, group: &GroupReport) -> Option<&str> {
        let owner = self.before.owner.as_deref()?;
        (self.before.copy_on(owner)?.refusals != group.copy_on(owner)?.refusals).then_some(owner)
    }

    /// Whether only a target's recent start or stop delays the move. The target itself then sees
    /// no reason for the delay.
    pub(super) fn awaits_start(&self, now: &Report) -> bool {
        let groups = now.groups.iter().filter(|group| group.name == self.before.name);
        let mut ranks = groups.flat_map(|group| &group.health.ranking);
        ranks.any(|it| {
            self.is_destination(&it.node, now)
                && matches!(it.why_not.as_deref(), Some("starting" | "busy" | "soon"))
        })
    }

    /// Why the group is on none of its destinations, as a suffix such as `: pi is in standby`.
    fn why_not(&self, group: &GroupReport, now: &Report) -> Message {
        let ranks = group.health.ranking.iter().filter(|it| self.is_destination(&it.node, now));
        let reasons = ranks.filter_map(|rank| {
            let reason = rank.fault().or(rank.why_not.as_deref())?;
            Some(describe(reason, &rank.node))
        });
        let reasons = Message::join(reasons, "; ");
        if reasons.is_empty() { reasons } else { msg!(labelled, label = "", text = reasons) }
    }

    /// The outcome for a group that runs on `node`, its destination.
    fn served(&self, group: &GroupReport, node: &str, now: &Report) -> GroupOutcome {
        let (name, health) = (&group.name, &group.health);
        let unserved = msg!(order_unserved, name, node, why = now.messages.get(&health.why));
        if health.state == HealthState::Failing {
            return GroupOutcome::Waiting(unserved);
        } else if health.state != HealthState::Serving {
            return GroupOutcome::UnderWay(unserved);
        }
        if group.ports.awaited {
            let ports = group.ports.learnt.clone();
            return GroupOutcome::UnderWay(msg!(ports_awaited, group = name, node, ports));
        }
        // If outside checks passed before the move, they must pass again.
        let was_confirmed = !self.before.health.confirmed_by.is_empty();
        let has_moved = group.term.count != self.before.term.count;
        if was_confirmed
            && has_moved
            && health.confirmed_by.is_empty()
            && !health.checked_by.is_empty()
        {
            let peers = health.checked_by.iter().flat_map(|it| [msg!(list_and), it.into()]).skip(1);
            return GroupOutcome::Unconfirmed(msg!(
                order_unconfirmed,
                name,
                node,
                peers = Message::join(peers, "")
            ));
        }
        let preferred = group.prefer.first().and_then(|first| rank_of(group, first));
        let skipped =
            preferred.filter(|rank| self.to == Destination::Anywhere && rank.node != node);
        GroupOutcome::Done(match skipped.and_then(|it| Some(describe(it.fault()?, &it.node))) {
            _ if self.to == Destination::Elsewhere => format!("{name} moved to {node}"),
            Some(why) => format!("{name} runs on {node} ({why})"),
            None => format!("{name} runs on {node}"),
        })
    }
}

/// Returns the outcome of a stop order, which is done once the group is stopped on all nodes, as
/// far as this node knows.
fn stopped(group: &GroupReport, now: &Report) -> GroupOutcome {
    let name = &group.name;
    if !group.may_still_run_on.is_empty() {
        return GroupOutcome::Failed(
            group_problem_message(group, now).unwrap_or_else(|| state_message(group)),
        );
    }
    if !group.stopped_by_hand || group.owner.is_some() || group.local != Phase::Stopped {
        return GroupOutcome::UnderWay(state_message(group));
    }
    let is_away = |node: &&NodeReport| {
        !node.me && !node.is_accounted_for() && group.prefer.contains(&node.name)
    };
    let away: Vec<&str> = now.nodes.iter().filter(is_away).map(|node| node.name.as_str()).collect();
    GroupOutcome::Done(match away.is_empty() {
        true => format!("{name} is stopped"),
        false => format!(
            "{name} is stopped here ({}: unreachable, will be updated on return)",
            away.join(" and ")
        ),
    })
}
