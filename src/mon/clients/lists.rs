//! The responses to mon's `list` and `get`, word for word as its clients expect them.
use super::super::escape::escape;
use super::super::now::MonTime;
use super::super::scheduler::{DisableTarget, Scheduler};
use super::super::service_state::{FAILURES, SUCCESSES};
use super::commands::MonReply;
use latido_config::monitor::{Dependency, MonPlan, depends_on};

/// A line of data, which no client must take for the end of the answer.
pub(super) fn data(line: &str) -> String {
    let line = latido_checks::plain(line);
    let is_like_end = line.split_once(' ').is_some_and(|(first, _)| {
        first.len() == 3 && first.starts_with(['2', '5']) && first.parse::<u16>().is_ok()
    });
    if is_like_end { format!(" {line}") } else { line }
}

/// `view`: only its watches.
pub(super) fn list(
    board: &Scheduler,
    view: Option<&str>,
    (what, rest): (&str, &str),
    now: &MonTime,
) -> MonReply {
    let plan = &*board.plan;
    let shown = |watch: &str| is_shown(plan, view, watch);
    let units = (0..board.units.len()).filter(|unit| shown(&board.units[*unit].of(plan).0.name));
    let units: Vec<usize> = units.collect();
    let each =
        |line: &dyn Fn(usize) -> Vec<String>| units.iter().flat_map(|it| line(*it)).collect();
    let with_status = |all: &[u8]| {
        each(&|unit| {
            Vec::from_iter(
                all.contains(&board.course(unit).status).then(|| status(board, unit, now)),
            )
        })
    };
    let last = |lines: Vec<String>| {
        let older = lines.len().saturating_sub(board.history_length);
        lines[older..].iter().map(|it| escape(it)).collect()
    };
    let name = |unit: usize| &board.units[unit].name;
    let lines: Vec<String> = match what {
        "state" => vec![match board.stopped_since() {
            Some(time) => format!("scheduler stopped since {time}"),
            None => "scheduler running".to_owned(),
        }],
        "watch" => each(&|unit| vec![name(unit).clone()]),
        "descriptions" => each(&|unit| {
            vec![format!("{} {}", name(unit), escape(&value(board, unit, "description", now)))]
        }),
        "opstatus" if rest.is_empty() => each(&|unit| vec![status(board, unit, now)]),
        "opstatus" => {
            named(board, rest)?.into_iter().map(|unit| status(board, unit, now)).collect()
        }
        "failures" => with_status(&FAILURES),
        "successes" => with_status(&SUCCESSES),
        "warnings" => with_status(&[2, 3, 5, 9]),
        "deps" => each(&|unit| dependencies(board, unit, now)),
        "group" => {
            let watch = plan.watch(rest).ok_or("list group error, undefined group")?;
            let star = |host: &str| {
                if board.disabled(DisableTarget::Host(host)).is_some() { "*" } else { "" }
            };
            let hosts: String =
                watch.hosts.iter().map(|host| format!(" {}{host}", star(host))).collect();
            vec![format!("hostgroup {rest}{hosts}")]
        }
        "disabled" => disabled(board, &shown, &units),
        "alerthist" => {
            let oldest = plan.settings.seconds("historictime").unwrap_or(u64::MAX);
            let alerts = board.ledger.alerts().filter(|alert| now.since(alert.time) <= oldest);
            last(alerts.map(|alert| alert.history_line()).collect())
        }
        "failurehist" => last(board.failures.iter().cloned().collect()),
        "dtlog" => board.ledger.outages().map(|outage| outage.line()).collect(),
        "pids" => vec![format!("server {}", std::process::id())],
        "views" => vec![plan.views.iter().fold("views".to_owned(), |line, it| line + " " + &it.0)],
        "aliasgroups" => {
            let names: Vec<&str> = plan.aliases.iter().map(|(name, _)| name.as_str()).collect();
            Vec::from_iter((!names.is_empty()).then(|| names.join(" ")))
        }
        "aliases" => {
            let asked =
                |name: &str| rest.is_empty() || rest.split_whitespace().any(|it| it == name);
            let aliases = plan.aliases.iter().filter(|(name, _)| asked(name));
            let lines = |(name, lines): &(String, Vec<String>)| {
                [&[format!("alias {name}")][..], lines, &[String::new()]].concat()
            };
            aliases.flat_map(lines).collect()
        }
        _ => return Err("unknown list command".to_owned()),
    };
    // Clients take a service's name to end with a blank, also where nothing follows it.
    let end = |line: &str| if line.ends_with(' ') { " \n" } else { "\n" };
    Ok(lines.iter().map(|line| data(line) + end(line)).collect())
}

fn is_shown(plan: &MonPlan, view: Option<&str>, watch: &str) -> bool {
    let view = plan.views.iter().find(|(name, _)| Some(name.as_str()) == view);
    view.is_none_or(|(_, watches)| watches.iter().any(|known| known == watch))
}

/// `web,http mail`
fn named(board: &Scheduler, names: &str) -> Result<Vec<usize>, String> {
    let mut units = Vec::new();
    for name in names.split_whitespace() {
        let (watch, service) = name.split_once(',').unwrap_or((name, ""));
        let before = units.len();
        units.extend((0..board.units.len()).filter(|unit| {
            let known = board.units[*unit].of(&board.plan);
            known.0.name == watch && (service.is_empty() || known.1.name == service)
        }));
        if units.len() == before || units.len() > board.units.len() {
            return Err(format!("{name} does not exist, or is named twice"));
        }
    }
    Ok(units)
}

fn disabled(board: &Scheduler, shown: &dyn Fn(&str) -> bool, units: &[usize]) -> Vec<String> {
    let mut lines = Vec::new();
    for watch in board.plan.watches.iter().filter(|watch| shown(&watch.name)) {
        let hosts =
            watch.hosts.iter().filter(|host| board.disabled(DisableTarget::Host(host)).is_some());
        let hosts: String = hosts.map(|host| format!(" {host}")).collect();
        lines.extend((!hosts.is_empty()).then(|| format!("group {}:{hosts}", watch.name)));
        let off = board.disabled(DisableTarget::Watch(&watch.name));
        lines.extend(off.map(|_| format!("watch {}", watch.name)));
    }
    for unit in units.iter().filter(|unit| board.disabled(DisableTarget::Service(**unit)).is_some())
    {
        lines.push(format!("watch {}", board.units[*unit].name.replace(' ', " service ")));
    }
    lines
}

fn dependencies(board: &Scheduler, unit: usize, now: &MonTime) -> Vec<String> {
    let (name, expression) = (&board.units[unit].name, value(board, unit, "depend", now));
    let parts: Vec<String> =
        depends_on(&expression).iter().map(|(a, b)| format!("{a}:{b}")).collect();
    let or_none = |text: String| if text.is_empty() { "NONE".to_owned() } else { text };
    let (whole, parts) = (or_none(escape(&expression)), or_none(parts.join(" ")));
    vec![format!("exp {name} '{whole}'"), format!("cmp {name} {parts}")]
}

/// What `get` answers: a setting, or a field of the status.
pub(super) fn value(board: &Scheduler, unit: usize, key: &str, now: &MonTime) -> String {
    let (watch, service) = board.units[unit].of(&board.plan);
    if let Some(text) = service.settings.text(key) {
        return match service.settings.seconds(key).filter(|_| key != "description") {
            Some(seconds) => seconds.to_string(),
            None if key.ends_with("depend") => text.replace("SELF:", &format!("{}:", watch.name)),
            None => text.to_owned(),
        };
    }
    let key = key.strip_prefix('_').map(|key| key.replace("op_status", "opstatus"));
    let fields = key.iter().flat_map(|_| fields(board, unit, now));
    fields
        .into_iter()
        .find(|(name, _)| Some(*name) == key.as_deref())
        .map(|it| it.1)
        .unwrap_or_default()
}

fn status(board: &Scheduler, unit: usize, now: &MonTime) -> String {
    let fields = fields(board, unit, now);
    let words: Vec<String> =
        fields.iter().map(|(name, it)| format!("{name}={}", escape(it))).collect();
    words.join(" ")
}

fn fields(board: &Scheduler, unit: usize, now: &MonTime) -> Vec<(&'static str, String)> {
    let (known, course) = (&board.units[unit], board.course(unit));
    let (watch, service) = known.of(&board.plan);
    let setting = |key: &'static str| (key, value(board, unit, key, now));
    let number = |key: &'static str, number: u64| (key, number.to_string());
    let ack = board.acknowledgement(unit, &course);
    let counted = service.periods.iter().filter(|it| !it.settings.is_on("alerts_dont_count"));
    let sent =
        counted.filter_map(|period| course.periods.get(&period.name)).map(|it| it.sent).sum();
    let holds = [Dependency::Alerts, Dependency::Monitor].map(|of| board.holds(unit, of, now));
    let (first, detail) = course.output.split_once('\n').unwrap_or((&course.output, ""));
    let asked = service.check.as_ref().map(|check| check.question.text());
    let mut fields = vec![
        ("group", watch.name.clone()),
        ("service", service.name.clone()),
        number("opstatus", course.status.into()),
        number("last_opstatus", course.last_status.into()),
        ("exitval", course.exit.map_or("undef".to_owned(), |exit| exit.to_string())),
        number("timer", board.next_in(unit, now).unwrap_or(0)),
        number("last_success", course.last_success),
        number("last_trap", course.last_trap),
        ("last_traphost", course.trap_host.clone()),
        number("last_check", course.last_check),
        number("ack", ack.map_or(0, |ack| ack.time)),
        ("ackcomment", ack.map(|ack| ack.text.clone()).unwrap_or_default()),
        number("alerts_sent", sent),
        number("depstatus", (holds == [true; 2]).into()),
        setting("depend"),
        setting("hostdepend"),
        setting("monitordepend"),
        setting("alertdepend"),
        ("monitor", asked.unwrap_or_else(|| setting("monitor").1)),
        ("last_summary", first.to_owned()),
        ("last_detail", detail.to_owned()),
    ];
    if let Some(interval) = service.interval(course.is_failing()) {
        fields.extend([number("interval", interval), number("monitor_duration", course.took)]);
        fields.push(number("monitor_running", known.asked.is_some().into()));
    }
    let optional = ["exclude_period", "exclude_hosts", "randskew"].map(setting);
    fields.extend(optional.into_iter().filter(|(_, value)| !value.is_empty()));
    let last_alert = course.periods.values().map(|tally| tally.last_alert).max();
    fields.extend(last_alert.filter(|time| *time != 0).map(|time| number("last_alert", time)));
    if course.first_failure != 0 {
        fields.push(number("last_failure", course.last_failure));
        fields.push(number("first_failure", course.first_failure));
        fields.push(number("failure_duration", now.since(course.first_failure)));
    }
    fields
}
