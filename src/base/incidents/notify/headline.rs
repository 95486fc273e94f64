//! The headline of an incident notification, based on the state at the time of sending.
use super::incident::Incident;
use super::message::{Importance, seconds};
use super::outage::OutageFacts;
use super::pending::IncidentUpdate;
use super::real_servers;
use super::snapshot::ServingSnapshot;
use latido_api::health::{HealthState, is_planned};
use latido_messages::{Message, msg};

/// The headline and its importance.
pub(super) fn of(part: &IncidentUpdate, snapshot: &ServingSnapshot) -> (Importance, Message) {
    let incident = &part.incident;
    let (kind, name) = incident.kind();
    let over = incident.ended.is_some();
    let has = |prefix: &str| incident.events.iter().any(|event| event.key.starts_with(prefix));
    let text = match (kind, &incident.outage) {
        _ if has(super::ledger::REMOVED) => msg!(notify_removed, name),
        // The failure ended without an upalert.
        ("watch", _) if incident.ended > Some(incident.began) && !has("up:") => {
            msg!(notify_watch_over, name)
        }
        (_, Some(facts)) => outage(part, facts, snapshot),
        ("node", _) => node(part, name, snapshot),
        ("group", _) => group(incident, name, snapshot),
        (real_servers::KIND, _) => real_servers::headline(incident),
        ("link", _) => {
            let (ends, link) = name.split_once('/').unwrap_or(("", name));
            msg!(notify_link, link, ends = Vec::from_iter(ends.split(' ')), over)
        }
        _ => incident
            .problem()
            .map_or_else(|| last_line(incident), |it| super::problems::headline(it, over)),
    };
    let is_one_off = incident.is_one_off();
    let is_up = incident.events.last().is_some_and(|event| event.key.starts_with("up:"));
    let importance = match snapshot.is_urgent(incident) {
        true => Importance::Urgent,
        false if kind == "watch" && is_up || has(super::events::RETURN) => Importance::Info,
        false if incident.needs_attention() && (!over || is_one_off) => Importance::Warning,
        false if failed_node(incident, snapshot).is_some() => Importance::Warning,
        false => Importance::Info,
    };
    (importance, if part.again { msg!(notify_still, text) } else { text })
}

/// The node that a group moved away from after failing there, and that still needs fixing.
pub(super) fn failed_node<'a>(
    incident: &'a Incident,
    snapshot: &ServingSnapshot,
) -> Option<&'a str> {
    let has_failed = |it: &&OutageFacts| {
        ["check", "resource", "start-failed", "outside", "notify"].contains(&&*it.cause)
    };
    let before = incident.outage.as_ref().filter(has_failed)?.owner.as_deref()?;
    let now = snapshot.group(incident.kind().1)?.server()?;
    (now != before).then_some(before)
}

fn last_line(incident: &Incident) -> Message {
    incident.lines.last().map(super::incident::IncidentLine::says).unwrap_or_default()
}

fn outage(part: &IncidentUpdate, facts: &OutageFacts, snapshot: &ServingSnapshot) -> Message {
    let incident = &part.incident;
    let group = incident.kind().1;
    let now = snapshot.group(group);
    let detailed = |why: &Message, is_check: bool| match incident.bad_answer().filter(|_| is_check)
    {
        Some(answer) => msg!(labelled, label = why, text = answer),
        None => why.clone(),
    };
    if incident.ended.is_none() {
        // While the group is starting, the failure that caused the outage is more informative.
        let is_informative = |it: &&super::snapshot::GroupService| {
            matches!(it.health, HealthState::Failing | HealthState::Down) && !it.planned
                || it.health == HealthState::Starting && is_planned(&facts.cause)
        };
        let why = match now.filter(is_informative) {
            Some(now) => detailed(&now.why, now.reason == "check"),
            None => detailed(&facts.why, facts.cause == "check"),
        };
        return msg!(notify_down, groups = vec![group], why);
    }
    let (node, why) =
        (now.and_then(|it| it.server()), detailed(&facts.why, facts.cause == "check"));
    let lasted = seconds(facts.lost);
    match node {
        Some(node) if facts.lost == 0.0 => msg!(notify_served, group, node),
        Some(node) if part.known => msg!(notify_back, group, node, lasted, why),
        _ if now.is_some_and(|it| it.health == HealthState::Stopped) => {
            msg!(notify_stopped_in_outage, group, lasted, why)
        }
        _ => msg!(notify_had_outage, group, node, lasted, why),
    }
}

fn node(part: &IncidentUpdate, node: &str, snapshot: &ServingSnapshot) -> Message {
    let incident = &part.incident;
    let has = |key: &str| incident.events.iter().any(|event| event.key == key);
    // Its end may only be presumed, or the node may be gone again.
    let ended = incident.ended.filter(|_| snapshot.running.iter().any(|it| it == node));
    let why = match ended {
        None if snapshot.no_quorum => {
            let groups = Vec::from_iter(snapshot.groups.iter().map(|group| &*group.name));
            return msg!(notify_no_quorum, node = snapshot.node, groups);
        }
        None if snapshot.cut_off => return msg!(notify_cut_off, node = snapshot.node),
        Some(_) if has(super::snapshot::CUT_OFF) => {
            return msg!(notify_connected_again, node = snapshot.node);
        }
        Some(_) if has(super::ledger::STALLED) && part.known => {
            return msg!(notify_node_resumed, node);
        }
        Some(_) if has(super::ledger::STALLED) => msg!(notify_node_resumed, node),
        Some(_) if part.known || has("left") => return msg!(notify_node_back, node),
        Some(_) => msg!(notify_node_was_unreachable, node),
        None if has("unfenced") => msg!(notify_node_unfenced, node),
        None if snapshot.unheard.iter().any(|it| it == node) => {
            msg!(notify_node_unheard, node = snapshot.node, peer = node)
        }
        None if snapshot.deaf.iter().any(|it| it == node) => {
            msg!(notify_node_unheard, node, peer = snapshot.node)
        }
        None if has("dead") => msg!(health_owner_dead, node),
        None if has(super::snapshot::STAYS_OFF) => msg!(notify_node_stays_off, node),
        None if has("left") => msg!(notify_node_left, node),
        None => msg!(health_owner_dead, node),
    };
    let all = snapshot.affected_groups(incident);
    let idle = all.iter().filter(|one| one.is_unserved() && ended.is_none());
    let groups: Vec<&str> = idle.map(|one| &*one.name).collect();
    if !groups.is_empty() {
        let is_held = groups.iter().all(|group| has(&format!("held:{group}")));
        let is_known = all.iter().all(|one| one.health != HealthState::Unknown);
        return match (is_held, is_known) {
            (true, _) => msg!(notify_held, node, groups),
            (false, true) => msg!(notify_down, groups, why),
            (false, false) if has("unfenced") => msg!(notify_not_taken_over, groups, why),
            (false, false) => {
                let why = msg!(notify_may_serve, node, here = snapshot.node);
                msg!(notify_not_taken_over, groups, why)
            }
        };
    }
    // Usually all groups move to the same node.
    let news = || incident.events.iter().filter(|event| !part.old_news.contains(&event.key));
    let taken = |group: &str| news().any(|event| event.taken() == Some(group));
    let moved: Vec<_> = all.iter().filter(|one| taken(&one.name)).collect();
    let mut owners: Vec<&str> = moved.iter().filter_map(|one| one.server()).collect();
    // Skip the dead node: it served these groups between an earlier failure and this one.
    owners.retain(|owner| *owner != node || ended.is_some());
    owners.sort();
    owners.dedup();
    let runs = owners.iter().map(|node| {
        let its = moved.iter().filter(|one| one.server() == Some(node));
        msg!(notify_runs_now, groups = Vec::from_iter(its.map(|one| &*one.name)), node)
    });
    let runs = Message::join(runs, "; ");
    if runs.is_empty() { why } else { msg!(labelled, label = runs, text = why) }
}

/// The headline for a group incident other than an outage.
fn group(incident: &Incident, group: &str, snapshot: &ServingSnapshot) -> Message {
    let has = |prefix: &str| incident.events.iter().any(|event| event.key.starts_with(prefix));
    match snapshot.group(group).and_then(|it| it.server()) {
        node if has("two:") => msg!(notify_two_owners, group, node),
        Some(node) if has(super::events::RETURN) => msg!(notify_returned, group, node),
        Some(node) if has("switchover:") => msg!(notify_runs_now, groups = vec![group], node),
        // Stored data: a ledger from before 0.4.0 has outages as such incidents.
        Some(node) if incident.ended > Some(incident.began) => msg!(notify_served, group, node),
        _ => last_line(incident),
    }
}
