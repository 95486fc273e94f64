//! The state of one group since an order.
use crate::group_problem;
use crate::health::HealthState;
use crate::placement::{describe, rank_of};
use crate::report::{GroupReport, NodeReport, Report};
use latido_core::io::Phase;

/// Where an order sends a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Destination {
    Node(String),
    /// Any node but the one that reports.
    Elsewhere,
    Anywhere,
    Stopped,
}

/// How far a group has come. Each has a text for the administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum GroupOutcome {
    /// No progress. The text is the reason to show if the order times out.
    Waiting(String),
    /// Its files are being copied, while it still runs.
    Copying(String),
    /// It is stopping or starting, which cannot be cancelled.
    UnderWay(String),
    /// It serves by its own checks, and no other node has confirmed that yet.
    Unconfirmed(String),
    Done(String),
    Failed(String),
}

/// A group, as it was before an order.
#[derive(Clone, Debug)]
pub(super) struct OrderedGroup {
    pub(super) before: GroupReport,
    pub(super) to: Destination,
}

/// Starting, stopping, or not yet probed.
pub fn is_under_way(phase: Phase) -> bool {
    matches!(phase, Phase::Unknown | Phase::Starting | Phase::Stopping)
}

/// Whether the owner of a group is copying its files for a switchover.
pub fn is_copying(group: &GroupReport) -> bool {
    group.copies.iter().any(|copy| copy.copying)
}

/// `web is starting (owner: pi)`
pub fn describe_state(group: &GroupReport) -> String {
    let owner = group.owner.as_deref().unwrap_or("none");
    format!("{} is {} (owner: {owner})", group.name, group.state)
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
            return GroupOutcome::Failed(format!("{name} is no longer configured"));
        };
        if group.state == Phase::Blocked || group.local == Phase::Blocked {
            return GroupOutcome::Failed(format!(
                "{name} is blocked on {}: a resource failed to stop. On that node, stop it \
                 manually, then run `latido failback --group {name}`",
                group.owner.as_deref().unwrap_or(&now.node)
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
            _ if is_busy => GroupOutcome::UnderWay(describe_state(group)),
            _ if is_copying(group) => {
                GroupOutcome::Copying(format!("the files of {name} are being copied"))
            }
            Some(node) if group.state == Phase::Running && self.is_destination(node, now) => {
                self.served(group, node)
            }
            Some(node) if group.state == Phase::Running => {
                GroupOutcome::Waiting(format!("{name} stays on {node}{}", self.why_not(group, now)))
            }
            None if now.cut_off && now.quorum.counts_majority() => GroupOutcome::Waiting(format!(
                "{name} cannot start: {}",
                describe("no-quorum", &now.node)
            )),
            _ => GroupOutcome::Waiting(
                group_problem(group, now).unwrap_or_else(|| describe_state(group)),
            ),
        }
    }

    /// Why the group will not be served at its destination.
    fn failure(&self, group: &GroupReport, now: &Report) -> Option<String> {
        let (name, me) = (&group.name, now.node.as_str());
        let running = group.owner.as_deref().filter(|_| group.state == Phase::Running);
        let has_moved = group.term.count != self.before.term.count;
        let fix = format!("then run `latido failback --group {name}`");
        if let Some(owner) = self.copy_refused_by(group) {
            return Some(format!(
                "{name} stays on {owner}: its latest files could not be copied to the other node. \
                 Run `latido sync status` on both nodes for the cause, and `latido sync pending` \
                 to list them. Add --force to move it anyway; they are then saved on {owner} as \
                 conflict copies"
            ));
        }
        Some(match running {
            _ if group.stopped_by_hand => format!("{name} was stopped manually in the meantime"),
            Some(node) if node != me && has_moved && group.may_still_run_on.contains(&now.node) => {
                format!(
                    "{name} runs on {node} now, but a resource failed to stop here and may be \
                     running twice. Stop it manually (see the daemon's log), {fix}"
                )
            }
            _ if group.failed_here && self.to == Destination::Node(me.to_owned()) => {
                let last = group
                    .resources
                    .iter()
                    .find_map(|it| Some((&it.name, it.last_failure.as_ref()?)));
                let why = last.map(|(name, why)| format!(" ({name}: {why})")).unwrap_or_default();
                format!("{name} failed to start here{why}. Fix that, see the daemon's log, {fix}")
            }
            // Unless this node claimed the group again, the failure predates the order, and the
            // peer has yet to try.
            None if group.failed_here
                && group.owner.is_none()
                && has_moved
                && group.term.node == me
                && self.to == Destination::Elsewhere =>
            {
                format!(
                    "{name} is not running on any node: the peer released it, then it failed to \
                     start here. Fix the resource named in both logs, {fix}"
                )
            }
            Some(node)
                if has_moved
                    && !self.is_destination(node, now)
                    && self.before.owner.as_deref() == Some(node) =>
            {
                format!(
                    "{name} came back to {node}{}; see that node's log",
                    self.why_not(group, now)
                )
            }
            _ => return None,
        })
    }

    /// The owner, if it has cancelled the switchover because of the files.
    fn copy_refused_by(&self, group: &GroupReport) -> Option<&str> {
        let owner = self.before.owner.as_deref()?;
        (self.before.copy_on(owner)?.refusals != group.copy_on(owner)?.refusals).then_some(owner)
    }

    /// `: pi is in standby`: why the group is on none of its destinations.
    fn why_not(&self, group: &GroupReport, now: &Report) -> String {
        let ranks = group.health.ranking.iter().filter(|it| self.is_destination(&it.node, now));
        let reasons = ranks.filter_map(|rank| {
            let reason = rank.fault().or(rank.why_not.as_deref())?;
            Some(String::from(describe(reason, &rank.node)))
        });
        let reasons = reasons.collect::<Vec<_>>().join("; ");
        if reasons.is_empty() { reasons } else { format!(": {reasons}") }
    }

    /// The group runs on `node`, which is where it was sent.
    fn served(&self, group: &GroupReport, node: &str) -> GroupOutcome {
        let (name, health) = (&group.name, &group.health);
        let unserved = format!("{name} runs on {node}, but is not served: {}", health.why);
        if health.state == HealthState::Failing {
            return GroupOutcome::Waiting(unserved);
        } else if !health.is_unsaid() && health.state != HealthState::Serving {
            return GroupOutcome::UnderWay(unserved);
        }
        // If outside checks passed before the move, they must pass again.
        let was_confirmed = !self.before.health.confirmed_by.is_empty();
        let has_moved = group.term.count != self.before.term.count;
        if was_confirmed
            && has_moved
            && health.confirmed_by.is_empty()
            && !health.checked_by.is_empty()
        {
            return GroupOutcome::Unconfirmed(format!(
                "{name} runs on {node} and passes its checks there, but {} gets no answer from \
                 it: check the firewall on {node} with `latido doctor`",
                health.checked_by.join(" and ")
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

/// Done once the group is stopped on all nodes, as far as this node knows.
fn stopped(group: &GroupReport, now: &Report) -> GroupOutcome {
    let name = &group.name;
    if !group.may_still_run_on.is_empty() {
        return GroupOutcome::Failed(
            group_problem(group, now).unwrap_or_else(|| describe_state(group)),
        );
    }
    if !group.stopped_by_hand || group.owner.is_some() || group.local != Phase::Stopped {
        return GroupOutcome::UnderWay(describe_state(group));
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
