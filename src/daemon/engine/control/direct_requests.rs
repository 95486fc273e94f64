//! Requests that are answered without the core: conditions, maintenance, single resources, checks.
use super::command::{CONDITION_SAMPLE, DirectCommand, LONGEST};
use super::{history, link_stats, watchdog};
use crate::state::facts::Facts;
use crate::state::{checks, companion_reports};
use latido_api::checks::{CheckFinding, CompanionChecks};
use latido_api::history::Journal;
use latido_api::protocol::ControlReply;
use latido_api::tickle::TickleNews;
use latido_api::{ChecksReport, ConditionReport, Quality, span_message};
use latido_core::cluster_orders::ClusterOrder;
use latido_core::id::{GroupId, GroupSet};
use latido_core::io::Command;
use latido_core::time::Duration;
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_resource::{CheckAnswer, CheckStatus};
use serde::Serialize;

/// The reply to a [`DirectCommand`].
#[derive(Serialize)]
#[serde(untagged)]
pub(super) enum DirectReply {
    Plain(ControlReply),
    Advice(Box<latido_api::MeasuredReport>),
    Checks(CompanionChecks),
    Tickle(TickleNews),
}

/// Returns the reply, and an optional order for all nodes.
pub(super) fn answer(
    command: DirectCommand<'_>,
    journal: Option<&Journal>,
    facts: &Facts,
) -> (DirectReply, Option<ClusterOrder>) {
    let mut order = None;
    let reply = match command {
        DirectCommand::Advise => {
            return (DirectReply::Advice(Box::new(link_stats::report(facts, clock::now()))), None);
        }
        DirectCommand::Checks { all } => return (DirectReply::Checks(list(all, facts)), None),
        DirectCommand::TickleNews => {
            return (DirectReply::Tickle(companion_reports::tickle_news(facts)), None);
        }
        DirectCommand::Note(event) => Ok(history::note(event, journal, facts)),
        DirectCommand::Report(news) => Ok(companion_reports::store_report(news, journal, facts)),
        DirectCommand::PeerProblems(node, rows, messages) => {
            Ok(companion_reports::store_peer_problems(node, rows, messages, facts))
        }
        DirectCommand::Watchdog { begins, is_sure } => {
            Ok(watchdog::test(&facts.watchdog, begins, is_sure))
        }
        DirectCommand::Condition { name, state, why, lasts } => {
            condition(name, state, (&why, lasts), facts)
        }
        DirectCommand::Maintenance { lasts, everywhere } => {
            let unlimited = Duration::from_micros(u64::MAX);
            let span = lasts.map(|lasts| lasts.unwrap_or(unlimited));
            order = everywhere.then_some(ClusterOrder::Maintenance(span));
            Ok(maintenance(lasts, everywhere, facts))
        }
        DirectCommand::RestartResource(name) => restart(name, facts),
        DirectCommand::ClearResource(name) => clear(name, facts).map(|(reply, groups)| {
            order = groups.map(ClusterOrder::ClearFailures);
            reply
        }),
        DirectCommand::Checked(finding, answer) => checked(finding, &answer, facts),
        DirectCommand::Tracked(result) => Ok(crate::state::tracking::take_result(result, facts)),
        DirectCommand::Warn(why) => {
            facts.defects.add_briefly(why);
            Ok(ControlReply::done(None))
        }
    };
    (DirectReply::Plain(reply.unwrap_or_else(|refusal| refusal)), order)
}

/// Applies a cluster-wide order to this node's resources.
pub(super) fn obey(order: ClusterOrder, facts: &Facts) {
    match order {
        ClusterOrder::ClearFailures(groups) => {
            clear_restarts(groups, facts);
            facts.obstacles.clear_notify_failures();
            for kind in facts.kinds.iter() {
                groups.iter().for_each(|id| kind.clear(id.index()));
            }
        }
        ClusterOrder::Maintenance(lasts) => {
            let is_limited = |lasts: &Duration| lasts.millis() < LONGEST;
            facts.conditions.maintain(lasts.map(|lasts| Some(lasts).filter(is_limited)));
        }
    }
}

/// Side effects of a core command: a failback clears restart counts as well as failures.
pub(super) fn prepare(command: Command, facts: &Facts) {
    if let Command::Failback(groups) = command {
        clear_restarts(groups, facts);
    }
}

fn clear_restarts(groups: GroupSet, facts: &Facts) {
    facts.orders.iter().for_each(|orders| groups.iter().for_each(|id| orders.clear_group(id)));
}

/// Lists the checks that the companion must run.
fn list(all: bool, facts: &Facts) -> CompanionChecks {
    let mut local = ChecksReport {
        ok: true,
        tracked: if all { crate::state::tracking::tasks(facts) } else { Vec::new() },
        checks: checks::current(&facts.checks, &facts.resource_board),
        ..ChecksReport::default()
    };
    facts.kinds.iter().filter(|_| all).for_each(|kind| kind.add_checks(&mut local));
    let outside = facts.outside.as_deref().filter(|_| all);
    CompanionChecks { local, outside: outside.map(|it| it.tasks()).unwrap_or_default() }
}

fn condition(
    name: &str,
    state: Quality,
    (why, lasts): (&Message, Option<Duration>),
    facts: &Facts,
) -> Result<ControlReply, ControlReply> {
    let own = ["health", "failfast", crate::sensors::own_network::CONDITION].contains(&name)
        || latido_resource::kinds::KINDS.iter().any(|kind| kind.sets_condition(name));
    if own || facts.reported.has(name) || facts.tracked_as(name).is_some() {
        let why = format!("{name} is set by Latido itself");
        return Err(ControlReply::no(why, "choose another name and add it to the groups' `needs`"));
    }
    if state == Quality::Unknown {
        facts.conditions.forget(name);
        return Ok(ControlReply::done(Some(format!("{name} is now unknown"))));
    }
    let set = facts.conditions.set(name, state == Quality::Bad, why, lasts);
    set.map_err(|why| ControlReply::no(why, CONDITION_SAMPLE))?;
    let by: Vec<&str> = facts
        .needs
        .iter()
        .filter(|(_, names)| names.iter().any(|needed| needed == name))
        .map(|(group, _)| group.as_str())
        .collect();
    let note = match by.is_empty() {
        true => format!("no group needs {name} (`needs` of a [[group]])"),
        false => format!("needed by {}", by.join(", ")),
    };
    Ok(ControlReply::done(Some(note)))
}

fn maintenance(lasts: Option<Option<Duration>>, everywhere: bool, facts: &Facts) -> ControlReply {
    facts.conditions.maintain(lasts);
    ControlReply::noted(&match lasts {
        Some(lasts) => msg!(maintenance_begun, everywhere, lasts = lasts.map(span_message)),
        None => msg!(maintenance_ended, everywhere),
    })
}

/// Finds a resource by name or `GROUP/NAME`. Returns its group, index and full name.
fn find(name: &str, facts: &Facts) -> Result<(GroupId, usize, String), ControlReply> {
    let mut found = Vec::new();
    for (id, resources) in GroupId::all().zip(&facts.resources) {
        for (place, resource) in resources.iter().enumerate() {
            let title = format!("{}/{}", facts.names.group(id), resource.name);
            let own = name.strip_prefix(&format!("{}/", facts.names.group(id))).unwrap_or(name);
            let is_full_name = facts.resource_board.has_full_name((id.index(), place), own);
            if resource.name == name || title == name || is_full_name {
                found.push((id, place, title));
            }
        }
    }
    let count = found.len();
    found.pop().filter(|_| count == 1).ok_or_else(|| {
        ControlReply::refused(msg!(resource_none_such, count, name), msg!(resource_none_such_fix))
    })
}

/// Also returns the group whose failures all nodes must forget.
fn clear(name: &str, facts: &Facts) -> Result<(ControlReply, Option<GroupSet>), ControlReply> {
    if name == crate::sensors::own_network::CONDITION {
        facts.obstacles.accept_losses();
        return Ok((ControlReply::noted(&msg!(network_accepted)), None));
    }
    let named = facts.names.groups.iter().position(|group| group == name).and_then(GroupId::new);
    let id = find(name, facts).map(|(id, ..)| id).or_else(|refusal| named.ok_or(refusal))?;
    let groups = GroupSet::EMPTY.with(id);
    clear_restarts(groups, facts);
    let note = msg!(resource_cleared, group = facts.names.group(id));
    Ok((ControlReply::noted(&note), Some(groups)))
}

fn restart(name: &str, facts: &Facts) -> Result<ControlReply, ControlReply> {
    let (id, place, resource) = find(name, facts)?;
    let runs = facts.resource_board.of(id.index()).get(place).is_some_and(|known| known.is_up());
    let Some(orders) = facts.orders.as_ref().filter(|_| runs) else {
        let why = msg!(resource_not_here, resource);
        return Err(ControlReply::refused(why, msg!(resource_not_here_fix)));
    };
    orders.restart(id, place);
    Ok(ControlReply::noted(&msg!(resource_restart_begun, resource)))
}

fn checked(
    finding: CheckFinding,
    answer: &Message,
    facts: &Facts,
) -> Result<ControlReply, ControlReply> {
    let CheckFinding { place, run, passed, times_us, certificate_expires, .. } = finding;
    let known = facts.checks.iter().find(|check| check.place == place);
    let (Some(known), Some(group), Some(orders)) = (known, checks::group_of(place), &facts.orders)
    else {
        return Err(ControlReply::no("no such check", "request the list again"));
    };
    // Ignore a result from before the resource's last restart.
    if facts.resource_board.of(place.0).get(place.1).is_none_or(|known| known.run != run) {
        return Err(ControlReply::no(
            "the check predates the resource's last start",
            "request the list again",
        ));
    }
    let kind = known.check.kind.text();
    let message = msg!(labelled, label = kind, text = answer);
    let answer = match finding.bad_for_ms {
        _ if finding.failed && passed => CheckAnswer::Bad,
        ago if finding.failed => {
            let since = clock::now() - Duration::from_millis(ago.unwrap_or(0));
            CheckAnswer::Failed(msg!(resource_check_failed, question = kind, answer), since)
        }
        _ if passed => CheckAnswer::Good,
        Some(_) => CheckAnswer::Bad,
        None => CheckAnswer::NotRun,
    };
    let news = CheckStatus { kind, message, times_us, certificate_expires };
    facts.resource_board.note_check((place.0, place.1), place.2, news, passed);
    orders.answered(group, (place.1, run), place.2, answer);
    Ok(ControlReply::done(None))
}

/// This node's conditions, for the status report.
pub(super) fn conditions(
    facts: &Facts,
    messages: &mut latido_messages::MessageTable,
) -> Vec<ConditionReport> {
    let mut all = facts.conditions.report(&facts.needs, clock::now(), messages);
    // Omit `health`, which is already reported as `unfit`.
    all.retain(|condition| condition.name != "health");
    all.retain(|it| it.name != crate::sensors::own_network::CONDITION || it.state == Quality::Bad);
    for condition in &mut all {
        if condition.name == crate::sensors::own_network::CONDITION {
            let groups = facts.names.groups.iter().zip(&facts.resources);
            let with_address = groups.filter(|it| it.1.iter().any(|it| it.kind == "address"));
            condition.needed_by = with_address.map(|(name, _)| name.clone()).collect();
        }
        condition.required = facts.tracked_as(&condition.name).map(|it| it.is_required());
    }
    all
}
