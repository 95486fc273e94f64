//! Requests that are answered without the core: conditions, maintenance, single resources, checks.
use super::checks;
use super::facts::Facts;
use latido_api::checks::{CheckFinding, CompanionChecks};
use latido_api::protocol::{ControlReply, ControlRequest, Order};
use latido_api::states::{ResourceKind, StateWord};
use latido_api::{ChecksReport, ConditionReport, Quality, span_message};
use latido_core::cluster_orders::ClusterOrder;
use latido_core::id::{GroupId, GroupSet};
use latido_core::io::Command;
use latido_core::time::Duration;
use latido_messages::msg;
use latido_platform::clock;
use latido_resource::{CheckAnswer, CheckStatus};

/// The exclusive upper limit for a duration in a request, in milliseconds.
const LONGEST: u64 = 366 * 86_400_000;

/// A reply, and an optional order for all nodes.
type DirectAnswer = Result<(ControlReply, Option<ClusterOrder>), ControlReply>;

/// Answers a request directly. Returns `None` if the request needs the engine.
pub(super) fn answer(request: &ControlRequest, facts: &Facts) -> Option<DirectAnswer> {
    Some(match request.command {
        Order::Condition => condition(request, facts).map(|reply| (reply, None)),
        Order::Maintenance => maintenance(request, facts),
        Order::RestartResource => restart(request, facts).map(|reply| (reply, None)),
        Order::ClearResource => clear(request, facts),
        Order::Checked => checked(request, facts).map(|reply| (reply, None)),
        Order::Drain | Order::Enable | Order::ServerChecked => {
            crate::balance::command(request, facts).map(|reply| (reply, None))
        }
        Order::Tracked => Ok((crate::tracking::take_result(request, facts), None)),
        Order::Warn => {
            facts
                .defects
                .add_briefly(request.messages.get(request.why.as_deref().unwrap_or_default()));
            Ok((ControlReply::done(None), None))
        }
        _ => return None,
    })
}

/// Applies a cluster-wide order to this node's resources.
pub(super) fn obey(order: ClusterOrder, facts: &Facts) {
    match order {
        ClusterOrder::ClearFailures(groups) => {
            clear_restarts(groups, facts);
            facts.obstacles.clear_notify_failures();
            groups.iter().for_each(|id| facts.containers.accept_release(id.index()));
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
pub(super) fn list(order: Order, facts: &Facts) -> CompanionChecks {
    let balancer = facts.balancer.as_ref().filter(|_| order == Order::AllChecks);
    let balance = balancer.map(|balancer| balancer.config().tables()).unwrap_or_default();
    let local = ChecksReport {
        ok: true,
        balance,
        tracked: if order == Order::AllChecks { crate::tracking::tasks(facts) } else { Vec::new() },
        checks: checks::current(&facts.checks, &facts.resource_board),
    };
    let outside = facts.outside.as_deref().filter(|_| order == Order::AllChecks);
    CompanionChecks { local, outside: outside.map(|it| it.tasks()).unwrap_or_default() }
}

fn lasts(request: &ControlRequest) -> Result<Option<Duration>, ControlReply> {
    match request.for_ms {
        Some(0 | LONGEST..) => {
            Err(ControlReply::no("duration out of range", "use 1 ms to one year"))
        }
        span => Ok(span.map(Duration::from_millis)),
    }
}

fn condition(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    const SAMPLE: &str = r#"send {"command":"condition","name":"uplink","state":"bad"}"#;
    let name =
        request.name.as_deref().ok_or_else(|| ControlReply::no("a name is required", SAMPLE))?;
    let own = ["health", "failfast", crate::own_network::CONDITION].contains(&name)
        || name.starts_with("drbd:");
    if own || facts.told.has(name) || facts.tracked_as(name).is_some() {
        let why = format!("{name} is set by Latido itself");
        return Err(ControlReply::no(why, "choose another name and add it to the groups' `needs`"));
    }
    let bad = match request.state.as_deref().map(|state| StateWord::from(state).known()) {
        Some(Some(Quality::Good)) => false,
        Some(Some(Quality::Bad)) => true,
        Some(Some(Quality::Unknown)) => {
            facts.conditions.forget(name);
            return Ok(ControlReply::done(Some(format!("{name} is now unknown"))));
        }
        _ => return Err(ControlReply::no("a condition must be good, bad or unknown", SAMPLE)),
    };
    let why = request.messages.get(request.why.as_deref().unwrap_or_default());
    facts
        .conditions
        .set(name, bad, &why, lasts(request)?)
        .map_err(|why| ControlReply::no(why, SAMPLE))?;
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

fn maintenance(request: &ControlRequest, facts: &Facts) -> DirectAnswer {
    let everywhere = request.everywhere;
    let (lasts, note) = match request.state.as_deref() {
        Some("on") => {
            let lasts = lasts(request)?;
            (Some(lasts), msg!(maintenance_begun, everywhere, lasts = lasts.map(span_message)))
        }
        Some("off") => (None, msg!(maintenance_ended, everywhere)),
        _ => {
            let sample = r#"send {"command":"maintenance","state":"on","for_ms":3600000}"#;
            return Err(ControlReply::no("maintenance must be on or off", sample));
        }
    };
    facts.conditions.maintain(lasts);
    let unlimited = Duration::from_micros(u64::MAX);
    let order = ClusterOrder::Maintenance(lasts.map(|lasts| lasts.unwrap_or(unlimited)));
    Ok((ControlReply::noted(&note), everywhere.then_some(order)))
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

fn clear(request: &ControlRequest, facts: &Facts) -> DirectAnswer {
    let name = request.name.as_deref().unwrap_or_default();
    if name == crate::own_network::CONDITION {
        facts.obstacles.accept_losses();
        return Ok((ControlReply::noted(&msg!(network_accepted)), None));
    }
    let named = facts.names.groups.iter().position(|group| group == name).and_then(GroupId::new);
    let id = find(name, facts).map(|(id, ..)| id).or_else(|refusal| named.ok_or(refusal))?;
    let groups = GroupSet::EMPTY.with(id);
    clear_restarts(groups, facts);
    let note = msg!(resource_cleared, group = facts.names.group(id));
    Ok((ControlReply::noted(&note), Some(ClusterOrder::ClearFailures(groups))))
}

fn restart(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    let (id, place, resource) = find(request.name.as_deref().unwrap_or_default(), facts)?;
    let runs = facts.resource_board.of(id.index()).get(place).is_some_and(|known| known.is_up());
    let Some(orders) = facts.orders.as_ref().filter(|_| runs) else {
        let why = msg!(resource_not_here, resource);
        return Err(ControlReply::refused(why, msg!(resource_not_here_fix)));
    };
    orders.restart(id, place);
    Ok(ControlReply::noted(&msg!(resource_restart_begun, resource)))
}

fn checked(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    let finding = request.finding.clone().unwrap_or_default();
    let CheckFinding { place, run, well, times_us, certificate_expires, .. } = finding;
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
    let (question, answer) = (known.check.question.text(), request.messages.get(&finding.text));
    let message = msg!(labelled, label = question, text = answer);
    let answer = match finding.bad_for_ms {
        _ if finding.failed && well => CheckAnswer::Bad,
        ago if finding.failed => {
            let since = clock::now() - Duration::from_millis(ago.unwrap_or(0));
            CheckAnswer::Failed(msg!(resource_check_failed, question, answer), since)
        }
        _ if well => CheckAnswer::Good,
        Some(_) => CheckAnswer::Bad,
        None => CheckAnswer::NotAsked,
    };
    let news = CheckStatus { question, message, times_us, certificate_expires };
    facts.resource_board.note_check((place.0, place.1), place.2, news, well);
    orders.answered(group, (place.1, run), place.2, answer);
    Ok(ControlReply::done(None))
}

/// This node's conditions, for the status report.
pub(super) fn conditions(
    facts: &Facts,
    messages: &mut latido_messages::MessageTable,
) -> Vec<ConditionReport> {
    let mut all = facts.conditions.report_with(&facts.needs, clock::now(), messages);
    // Omit `health`, which is already reported as `unfit`.
    all.retain(|condition| condition.name != "health");
    all.retain(|it| it.name != crate::own_network::CONDITION || it.state == Quality::Bad);
    for condition in &mut all {
        if condition.name == crate::own_network::CONDITION {
            let groups = facts.names.groups.iter().zip(&facts.resources);
            let with_address =
                groups.filter(|it| it.1.iter().any(|it| it.kind == ResourceKind::Address));
            condition.needed_by = with_address.map(|(name, _)| name.clone()).collect();
        }
        condition.required = facts.tracked_as(&condition.name).map(|it| it.is_required());
    }
    all
}
