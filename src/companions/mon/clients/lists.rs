//! The responses to mon's `list` and `get`, word for word as its clients expect them.
use super::commands::MonReply;
use crate::escape::escape;
use crate::now::MonTime;
use crate::scheduler::{DisableTarget, Scheduler};
use crate::service_state::{FAILURES, SUCCESSES};
use latido_config::monitor::{Dependency, MonPlan, depends_on};

/// Sanitises a data line, and indents it if it looks like a status line.
pub(super) fn data(line: &str) -> String {
    let line = latido_checks::plain(line);
    let is_like_end = line.split_once(' ').is_some_and(|(first, _)| {
        first.len() == 3 && first.starts_with(['2', '5']) && first.parse::<u16>().is_ok()
    });
    if is_like_end { format!(" {line}") } else { line }
}

/// Handles `list`. A `view` restricts the reply to its watches.
pub(super) fn list(
    scheduler: &Scheduler,
    view: Option<&str>,
    (what, rest): (&str, &str),
    now: &MonTime,
) -> MonReply {
    let plan = &*scheduler.plan;
    let shown = |watch: &str| is_shown(plan, view, watch);
    let slots =
        (0..scheduler.slots.len()).filter(|slot| shown(&scheduler.slots[*slot].of(plan).0.name));
    let slots: Vec<usize> = slots.collect();
    let each =
        |line: &dyn Fn(usize) -> Vec<String>| slots.iter().flat_map(|it| line(*it)).collect();
    let with_status = |all: &[u8]| {
        each(&|slot| {
            Vec::from_iter(
                all.contains(&scheduler.record(slot).status).then(|| status(scheduler, slot, now)),
            )
        })
    };
    let last = |lines: Vec<String>| {
        let older = lines.len().saturating_sub(scheduler.history_length);
        lines[older..].iter().map(|it| escape(it)).collect()
    };
    let name = |slot: usize| &scheduler.slots[slot].name;
    let lines: Vec<String> = match what {
        "state" => vec![match scheduler.stopped_since() {
            Some(time) => format!("scheduler stopped since {time}"),
            None => "scheduler running".to_owned(),
        }],
        "watch" => each(&|slot| vec![name(slot).clone()]),
        "descriptions" => each(&|slot| {
            vec![format!("{} {}", name(slot), escape(&value(scheduler, slot, "description", now)))]
        }),
        "opstatus" if rest.is_empty() => each(&|slot| vec![status(scheduler, slot, now)]),
        "opstatus" => {
            named(scheduler, rest)?.into_iter().map(|slot| status(scheduler, slot, now)).collect()
        }
        "failures" => with_status(&FAILURES),
        "successes" => with_status(&SUCCESSES),
        "warnings" => with_status(&[2, 3, 5, 9]),
        "deps" => each(&|slot| dependencies(scheduler, slot, now)),
        "group" => {
            let watch = plan.watch(rest).ok_or("list group error, undefined group")?;
            let star = |host: &str| {
                if scheduler.disabled(DisableTarget::Host(host)).is_some() { "*" } else { "" }
            };
            let hosts: String =
                watch.hosts.iter().map(|host| format!(" {}{host}", star(host))).collect();
            vec![format!("hostgroup {rest}{hosts}")]
        }
        "disabled" => disabled(scheduler, &shown, &slots),
        "alerthist" => {
            let oldest = plan.settings.seconds("historictime").unwrap_or(u64::MAX);
            let alerts = scheduler.ledger.alerts().filter(|alert| now.since(alert.time) <= oldest);
            last(alerts.map(|alert| alert.history_line()).collect())
        }
        "failurehist" => last(scheduler.failures.iter().cloned().collect()),
        "dtlog" => scheduler.ledger.outages().map(|outage| outage.line()).collect(),
        "pids" => vec![format!("server {}", std::process::id())],
        "views" => vec![plan.views.iter().fold("views".to_owned(), |line, it| line + " " + &it.0)],
        "aliasgroups" => {
            let names: Vec<&str> = plan.aliases.iter().map(|(name, _)| name.as_str()).collect();
            Vec::from_iter((!names.is_empty()).then(|| names.join(" ")))
        }
        "aliases" => {
            let is_requested =
                |name: &str| rest.is_empty() || rest.split_whitespace().any(|it| it == name);
            let aliases = plan.aliases.iter().filter(|(name, _)| is_requested(name));
            let lines = |(name, lines): &(String, Vec<String>)| {
                [&[format!("alias {name}")][..], lines, &[String::new()]].concat()
            };
            aliases.flat_map(lines).collect()
        }
        _ => return Err("unknown list command".to_owned()),
    };
    // Clients expect a space after a service's name, even at the end of a line.
    let end = |line: &str| if line.ends_with(' ') { " \n" } else { "\n" };
    Ok(lines.iter().map(|line| data(line) + end(line)).collect())
}

fn is_shown(plan: &MonPlan, view: Option<&str>, watch: &str) -> bool {
    let view = plan.views.iter().find(|(name, _)| Some(name.as_str()) == view);
    view.is_none_or(|(_, watches)| watches.iter().any(|known| known == watch))
}

/// The slots of the services in a list such as `web,http mail`.
fn named(scheduler: &Scheduler, names: &str) -> Result<Vec<usize>, String> {
    let mut slots = Vec::new();
    for name in names.split_whitespace() {
        let (watch, service) = name.split_once(',').unwrap_or((name, ""));
        let before = slots.len();
        slots.extend((0..scheduler.slots.len()).filter(|slot| {
            let known = scheduler.slots[*slot].of(&scheduler.plan);
            known.0.name == watch && (service.is_empty() || known.1.name == service)
        }));
        if slots.len() == before || slots.len() > scheduler.slots.len() {
            return Err(format!("{name} does not exist, or is named twice"));
        }
    }
    Ok(slots)
}

fn disabled(scheduler: &Scheduler, shown: &dyn Fn(&str) -> bool, slots: &[usize]) -> Vec<String> {
    let mut lines = Vec::new();
    for watch in scheduler.plan.watches.iter().filter(|watch| shown(&watch.name)) {
        let hosts = watch
            .hosts
            .iter()
            .filter(|host| scheduler.disabled(DisableTarget::Host(host)).is_some());
        let hosts: String = hosts.map(|host| format!(" {host}")).collect();
        lines.extend((!hosts.is_empty()).then(|| format!("group {}:{hosts}", watch.name)));
        let off = scheduler.disabled(DisableTarget::Watch(&watch.name));
        lines.extend(off.map(|_| format!("watch {}", watch.name)));
    }
    for slot in
        slots.iter().filter(|slot| scheduler.disabled(DisableTarget::Service(**slot)).is_some())
    {
        lines.push(format!("watch {}", scheduler.slots[*slot].name.replace(' ', " service ")));
    }
    lines
}

fn dependencies(scheduler: &Scheduler, slot: usize, now: &MonTime) -> Vec<String> {
    let (name, expression) = (&scheduler.slots[slot].name, value(scheduler, slot, "depend", now));
    let parts: Vec<String> =
        depends_on(&expression).iter().map(|(a, b)| format!("{a}:{b}")).collect();
    let or_none = |text: String| if text.is_empty() { "NONE".to_owned() } else { text };
    let (whole, parts) = (or_none(escape(&expression)), or_none(parts.join(" ")));
    vec![format!("exp {name} '{whole}'"), format!("cmp {name} {parts}")]
}

/// The value returned by the `get` command: a setting or a status field.
pub(super) fn value(scheduler: &Scheduler, slot: usize, key: &str, now: &MonTime) -> String {
    let (watch, service) = scheduler.slots[slot].of(&scheduler.plan);
    if let Some(text) = service.settings.text(key) {
        return match service.settings.seconds(key).filter(|_| key != "description") {
            Some(seconds) => seconds.to_string(),
            None if key.ends_with("depend") => text.replace("SELF:", &format!("{}:", watch.name)),
            None if ["monitor", "redistribute"].contains(&key) => {
                latido_config::Redacted::mon_line(text).into()
            }
            None => text.to_owned(),
        };
    }
    let key = key.strip_prefix('_').map(|key| key.replace("op_status", "opstatus"));
    let fields = key.iter().flat_map(|_| fields(scheduler, slot, now));
    fields
        .into_iter()
        .find(|(name, _)| Some(*name) == key.as_deref())
        .map(|it| it.1)
        .unwrap_or_default()
}

fn status(scheduler: &Scheduler, slot: usize, now: &MonTime) -> String {
    let fields = fields(scheduler, slot, now);
    let words: Vec<String> =
        fields.iter().map(|(name, it)| format!("{name}={}", escape(it))).collect();
    words.join(" ")
}

fn fields(scheduler: &Scheduler, slot: usize, now: &MonTime) -> Vec<(&'static str, String)> {
    let (known, record) = (&scheduler.slots[slot], scheduler.record(slot));
    let (watch, service) = known.of(&scheduler.plan);
    let setting = |key: &'static str| (key, value(scheduler, slot, key, now));
    let number = |key: &'static str, number: u64| (key, number.to_string());
    let ack = scheduler.acknowledgement(slot, &record);
    let counted = service.periods.iter().filter(|it| !it.settings.is_on("alerts_dont_count"));
    let sent =
        counted.filter_map(|period| record.periods.get(&period.name)).map(|it| it.sent).sum();
    let holds = [Dependency::Alerts, Dependency::Monitor]
        .map(|of| scheduler.dependencies_met(slot, of, now));
    let (first, detail) = record.output.split_once('\n').unwrap_or((&record.output, ""));
    let check_text = service.check.as_ref().map(|check| check.kind.text());
    let mut fields = vec![
        ("group", watch.name.clone()),
        ("service", service.name.clone()),
        number("opstatus", record.status.into()),
        number("last_opstatus", record.last_status.into()),
        ("exitval", record.exit.map_or("undef".to_owned(), |exit| exit.to_string())),
        number("timer", scheduler.next_in(slot, now).unwrap_or(0)),
        number("last_success", record.last_success),
        number("last_trap", record.last_trap),
        ("last_traphost", record.trap_host.clone()),
        number("last_check", record.last_check),
        number("ack", ack.map_or(0, |ack| ack.time)),
        ("ackcomment", ack.map(|ack| ack.text.clone()).unwrap_or_default()),
        number("alerts_sent", sent),
        number("depstatus", (holds == [true; 2]).into()),
        setting("depend"),
        setting("hostdepend"),
        setting("monitordepend"),
        setting("alertdepend"),
        ("monitor", check_text.unwrap_or_else(|| setting("monitor").1)),
        ("last_summary", first.to_owned()),
        ("last_detail", detail.to_owned()),
    ];
    if let Some(interval) = service.interval(record.is_failing()) {
        fields.extend([number("interval", interval), number("monitor_duration", record.took)]);
        fields.push(number("monitor_running", known.running_since.is_some().into()));
    }
    let optional = ["exclude_period", "exclude_hosts", "randskew"].map(setting);
    fields.extend(optional.into_iter().filter(|(_, value)| !value.is_empty()));
    let last_alert = record.periods.values().map(|counters| counters.last_alert).max();
    fields.extend(last_alert.filter(|time| *time != 0).map(|time| number("last_alert", time)));
    if record.first_failure != 0 {
        fields.push(number("last_failure", record.last_failure));
        fields.push(number("first_failure", record.first_failure));
        fields.push(number("failure_duration", now.since(record.first_failure)));
    }
    fields
}
