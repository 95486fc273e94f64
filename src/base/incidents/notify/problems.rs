//! Problems as incidents. The table of problems says which are notified.
use super::incident::{EventClass, EventWeight, Incident, IncidentEvent, IncidentLine};
use super::ledger::IncidentLog;
use latido_api::problems::{NodeProblem, ProblemKind, ProblemNotice, ProblemState, of_node};
use latido_api::report::Report;
use latido_core::mutation::{Mutation, on};
use latido_messages::{Message, msg};

/// The beginnings of the names of some kinds. Real conditions have no spaces in their names.
const STANDBY: &str = "standby for ";
const DRILL: &str = "drill on ";
const VOLUME: &str = "volume ";

fn is_notified(kind: ProblemKind) -> bool {
    matches!(kind.policy().notice, ProblemNotice::After(_))
}

/// The name under which a problem is notified and acknowledged.
fn name(problem: &NodeProblem) -> String {
    let subject = &problem.subject;
    match problem.kind {
        ProblemKind::Condition | ProblemKind::Machine => subject.clone(),
        ProblemKind::NotReady => format!("{STANDBY}{subject}"),
        ProblemKind::Volume => format!("{VOLUME}{subject}"),
        ProblemKind::DrillFailed => {
            let (group, node) = subject.rsplit_once('/').unwrap_or_default();
            format!("{DRILL}{node} of {group}")
        }
        kind => kind.policy().code.to_owned(),
    }
}

impl Incident {
    /// For a problem: its kind, its name and its node.
    pub(super) fn problem(&self) -> Option<(ProblemKind, &str, &str)> {
        let ("condition", rest) = self.kind() else { return None };
        let (name, node) = rest.rsplit_once('/')?;
        // Stored data: a ledger from before 0.4.0 has no codes.
        let prefixes = [
            (STANDBY, ProblemKind::NotReady),
            (DRILL, ProblemKind::DrillFailed),
            (VOLUME, ProblemKind::Volume),
        ];
        let by_prefix = prefixes.into_iter().find(|(prefix, _)| name.starts_with(prefix));
        let kind = match (ProblemKind::of_code(name), self.code.as_str()) {
            (kind, "") if kind != ProblemKind::Other && is_notified(kind) => kind,
            (_, "") => by_prefix.map_or(ProblemKind::Condition, |(_, kind)| kind),
            (_, code) => ProblemKind::of_code(code),
        };
        Some((kind, name, node))
    }
}

/// The headline for a problem's incident.
pub(super) fn headline((kind, name, node): (ProblemKind, &str, &str), over: bool) -> Message {
    let after = |prefix| name.strip_prefix(prefix).unwrap_or(name);
    match kind {
        ProblemKind::DrillFailed => {
            let (node, group) = after(DRILL).split_once(" of ").unwrap_or_default();
            msg!(notify_drill, node, group, over)
        }
        ProblemKind::Volume => msg!(volume_notify, name = after(VOLUME), node, over),
        ProblemKind::NotReady => msg!(notify_not_ready, node, group = after(STANDBY), over),
        ProblemKind::UplinkDown => msg!(notify_uplink, node, over),
        ProblemKind::Condition | ProblemKind::Machine => msg!(notify_condition, name, node, over),
        kind => msg!(notify_problem, code = kind.policy().code, node, over),
    }
}

/// The problems that the reporting node notifies. Of a failed drill, that is the node that ran it.
pub(super) fn own(report: &Report) -> Vec<NodeProblem> {
    let trials =
        report.groups.iter().flat_map(|group| group.trials.iter().map(move |it| (group, it)));
    let theirs =
        trials.filter(|(_, it)| it.drilled_by.as_ref().is_some_and(|by| *by != report.node));
    let theirs = Vec::from_iter(theirs.map(|(group, it)| format!("{}/{}", group.name, it.node)));
    let mut all = of_node(report);
    all.retain(|it| it.kind != ProblemKind::DrillFailed || !theirs.contains(&it.subject));
    let is_own = |it: &NodeProblem| it.subject.ends_with(&format!("/{}", report.node));
    all.retain(|it| it.kind != ProblemKind::StandbyDiffers || is_own(it));
    all
}

impl IncidentLog {
    /// The groups that a peer is not ready for, as its problems. They are notified on its behalf if
    /// it is out of reach or cannot deliver.
    pub(super) fn problems_of_peer(
        &self,
        report: &Report,
        node: &str,
        can_send: bool,
    ) -> Vec<NodeProblem> {
        let groups =
            report.groups.iter().filter(|it| it.health.not_ready.iter().any(|it| it == node));
        let problems = groups.map(|it| {
            ProblemKind::NotReady.about(&it.name, msg!(warning_not_ready, group = it.name, node))
        });
        let is_open =
            |it: &NodeProblem| self.open(&format!("condition:{}/{node}", name(it))).is_some();
        problems.filter(|it| !can_send || is_open(it)).collect()
    }

    /// Opens and ends the incidents of `node` to match its problems. Returns whether any changed.
    pub(super) fn follow_problems(
        &mut self,
        node: &str,
        problems: &[NodeProblem],
        now: f64,
    ) -> bool {
        let mut changed = false;
        let (bad, unknown): (Vec<_>, Vec<_>) = problems
            .iter()
            .filter(|it| is_notified(it.kind))
            .partition(|it| it.state == ProblemState::Bad);
        for problem in &bad {
            let subject = format!("condition:{}/{node}", name(problem));
            if self.open(&subject).is_none() {
                let code = problem.kind.policy().code.to_owned();
                let mut incident = Incident { code, ..Incident::new(&subject, now) };
                let event = IncidentEvent::new("bad", EventClass::Condition, EventWeight::Minor);
                incident.add(IncidentEvent { at: now, ..event });
                let alike = bad.iter().filter(|it| name(it) == name(problem));
                alike.for_each(|it| {
                    incident.add_line(IncidentLine::new(node, it.message.clone(), now))
                });
                self.incidents.push(incident);
                changed = true;
            }
        }
        for incident in self.incidents.iter_mut().filter(|one| one.ended.is_none()) {
            let Some((kind, known, _)) = incident.problem().filter(|it| it.2 == node) else {
                continue;
            };
            let is_it =
                |it: &&NodeProblem| it.kind == kind && it.subject.is_empty() || name(it) == known;
            // Keeping one open that nobody has heard of would turn a brief fault into an alarm.
            let may_last = !incident.notified.is_empty()
                && unknown.iter().any(is_it)
                && !on(Mutation::UnknownIsGood);
            if !may_last && bad.iter().all(|it| name(it) != known) {
                (incident.ended, changed) = (Some(now.max(incident.began + 1e-3)), true);
            }
        }
        changed
    }
}
