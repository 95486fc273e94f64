//! Requests that are answered without the core: conditions, maintenance, single resources, checks.
use super::checks;
use super::facts::Facts;
use latido_api::checks::CheckFinding;
use latido_api::protocol::{ControlReply, ControlRequest, Order};
use latido_api::states::StateWord;
use latido_api::{ChecksReport, ConditionReport, Quality, span};
use latido_core::id::GroupId;
use latido_core::time::Duration;
use latido_platform::clock;

/// The longest time that somebody can name.
const LONGEST: u64 = 366 * 86_400_000;

/// The answer, if it takes no engine.
pub(super) fn answer(
    request: &ControlRequest,
    facts: &Facts,
) -> Option<Result<ControlReply, ControlReply>> {
    Some(match request.command {
        Order::Condition => condition(request, facts),
        Order::Maintenance => maintenance(request, facts),
        Order::RestartResource | Order::ClearResource => resource(request, facts),
        Order::Checked => checked(request, facts),
        _ => return None,
    })
}

/// The checks, for the companion.
pub(super) fn list(facts: &Facts) -> ChecksReport {
    ChecksReport { ok: true, checks: checks::current(&facts.checks, &facts.resource_board) }
}

fn lasts(request: &ControlRequest) -> Result<Option<Duration>, ControlReply> {
    match request.for_ms {
        Some(0 | LONGEST..) => {
            Err(ControlReply::no("this time is out of range", "from 1 ms to a year"))
        }
        span => Ok(span.map(Duration::from_millis)),
    }
}

fn condition(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    const SAMPLE: &str = r#"send {"command":"condition","name":"uplink","state":"bad"}"#;
    let name =
        request.name.as_deref().ok_or_else(|| ControlReply::no("no name is given", SAMPLE))?;
    let own = ["health", "failfast"].contains(&name) || name.starts_with("drbd:");
    if own || facts.told.has(name) {
        let why = format!("{name} is told by Latido itself");
        return Err(ControlReply::no(
            why,
            "choose another name, and write it into `needs` of the groups",
        ));
    }
    let bad = match request.state.as_deref().map(|state| StateWord::from(state).known()) {
        Some(Some(Quality::Good)) => false,
        Some(Some(Quality::Bad)) => true,
        Some(Some(Quality::Unknown)) => {
            facts.conditions.forget(name);
            return Ok(ControlReply::done(Some(format!("nothing is known of {name} any more"))));
        }
        _ => return Err(ControlReply::no("a condition is good, bad or unknown", SAMPLE)),
    };
    let why = request.why.as_deref().unwrap_or_default();
    let told = facts.conditions.tell(name, bad, why, lasts(request)?);
    told.map_err(|why| {
        let (why, cure) = why.split_once("; ").unwrap_or((&why, SAMPLE));
        ControlReply::no(why, cure)
    })?;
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

fn maintenance(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    let note = match request.state.as_deref() {
        Some("on") => {
            let lasts = lasts(request)?;
            facts.conditions.maintain(Some(lasts));
            match lasts {
                Some(lasts) => {
                    format!("nothing is done about what fails here, for {}", span(lasts))
                }
                None => {
                    "nothing is done about what fails here, until `latido maintenance off`".into()
                }
            }
        }
        Some("off") => {
            facts.conditions.maintain(None);
            "what fails here is started again, or moved".to_owned()
        }
        _ => {
            let sample = r#"send {"command":"maintenance","state":"on","for_ms":3600000}"#;
            return Err(ControlReply::no("maintenance is on or off", sample));
        }
    };
    Ok(ControlReply::done(Some(note)))
}

/// The resource that is meant: its name, or `GROUP/NAME`.
fn resource(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    let name = request.name.as_deref().unwrap_or_default();
    let mut found = Vec::new();
    for (group, resources) in facts.resources.iter().enumerate() {
        let title = facts.names.groups.get(group).map_or("", String::as_str);
        for (place, resource) in resources.iter().enumerate() {
            if resource.name == name || format!("{title}/{}", resource.name) == name {
                found.push((group, place, format!("{title}/{}", resource.name)));
            }
        }
    }
    let [(group, place, title)] = &found[..] else {
        let why = match found.len() {
            0 => format!("there is no resource {name}"),
            _ => format!("{} groups have a resource {name}", found.len()),
        };
        return Err(ControlReply::no(why, "`latido resource list` names them: write GROUP/NAME"));
    };
    let (Some(id), Some(orders)) = (GroupId::new(*group), &facts.orders) else {
        return Err(ControlReply::no("the engine has no resources", "start Latido anew"));
    };
    if request.command == Order::ClearResource {
        orders.clear(id, *place);
        let group = facts.names.groups.get(*group).map_or("", String::as_str);
        return Ok(ControlReply::done(Some(format!(
            "{title}: its failures are forgotten. If {group} has left this node because of them: \
             latido failback --group {group}"
        ))));
    }
    let runs = facts.resource_board.of(*group).get(*place).is_some_and(|known| known.is_up());
    if !runs {
        let cure = "ask the node that owns its group: `latido status`";
        return Err(ControlReply::no(format!("{title} does not run here"), cure));
    }
    orders.restart(id, *place);
    Ok(ControlReply::done(Some(format!(
        "{title} is being started again, with what depends on it: `latido resource list` tells how \
         it goes"
    ))))
}

fn checked(request: &ControlRequest, facts: &Facts) -> Result<ControlReply, ControlReply> {
    let finding = request.finding.clone().unwrap_or_default();
    let CheckFinding { place, run, text, well, failed, .. } = finding;
    let known = facts.checks.iter().find(|check| check.place == place);
    let (Some(known), Some(group), Some(orders)) = (known, checks::group_of(place), &facts.orders)
    else {
        return Err(ControlReply::no("there is no such check", "ask for the list again"));
    };
    // The resource was started anew since: whether it works is not known yet.
    if facts.resource_board.of(place.0).get(place.1).is_none_or(|known| known.run != run) {
        return Err(ControlReply::no(
            "that was asked before its last start",
            "ask for the list again",
        ));
    }
    let question = known.check.question.text();
    let why = failed.then(|| format!("check {question}: {text}"));
    facts.resource_board.checked(place.0, place.1, place.2, (format!("{question}: {text}"), well));
    orders.checked(group, (place.1, run), place.2, why);
    Ok(ControlReply::done(None))
}

/// What is told of this node from outside, for a report.
pub(super) fn conditions(
    facts: &Facts,
    messages: &mut latido_messages::MessageTable,
) -> Vec<ConditionReport> {
    let mut all = facts.conditions.report_with(&facts.needs, clock::now(), messages);
    // `unfit` tells of it.
    all.retain(|condition| condition.name != "health");
    all
}
