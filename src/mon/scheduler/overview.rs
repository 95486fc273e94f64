//! The overview for people: for `latido monitor list`, the page, and a line in `latido status`.
use super::super::alert::{detail, summary};
use super::super::now::MonTime;
use super::super::service_state::{ServiceRecord, UNTESTED, WELL, one_line};
use super::{DisableTarget, Scheduler};
use latido_api::watched::{
    CrossRow, CrossView, Overview, PastAlert, ServiceHealth, WatchReport, WatchedService,
    WatchesReport,
};
use latido_config::monitor::{Dependency, WATCH_PORT};

/// So many failing services `latido status` names, and so many troubles.
const NAMED: usize = 8;
/// So many alerts of the history are shown.
const HISTORY: usize = 500;
/// So many characters of a failure's detail.
const DETAIL: usize = 600;

impl Scheduler {
    pub(in super::super) fn overview(&self, now: &MonTime) -> Overview {
        let mut watches: Vec<WatchReport> = Vec::new();
        for (unit, known) in self.units.iter().enumerate() {
            let (watch, _) = known.of(&self.plan);
            if watches.last().is_none_or(|last| last.name != watch.name) {
                let off = |host: &&String| self.disabled(DisableTarget::Host(host)).is_some();
                watches.push(WatchReport {
                    name: watch.name.clone(),
                    hosts: watch.hosts.clone(),
                    disabled_hosts: watch.hosts.iter().filter(off).cloned().collect(),
                    disabled: self
                        .disabled(DisableTarget::Watch(&watch.name))
                        .map(|it| it.text.clone()),
                    services: Vec::new(),
                });
            }
            watches.last_mut().into_iter().for_each(|it| it.services.push(self.service(unit, now)));
        }
        let mut history: Vec<PastAlert> = Vec::new();
        for alert in self.ledger.alerts().rev() {
            let past = PastAlert {
                kind: alert.occasion.names().history.to_owned(),
                watch: alert.watch.clone(),
                service: alert.service.clone(),
                time: alert.time,
                summary: one_line(summary(&alert.output)),
            };
            // A mail and a restart for the same failure are one line.
            if history.last() != Some(&past) && history.len() < HISTORY {
                history.push(past);
            }
        }
        let cross = self.plan.aliases.iter().map(|(name, lines)| self.cross_view(name, lines));
        Overview {
            now: now.wall,
            stopped: self.is_stopped(),
            watches,
            cross_views: cross.collect(),
            history,
            troubles: self.troubles(now),
        }
    }

    fn service(&self, unit: usize, now: &MonTime) -> WatchedService {
        let (known, course) = (&self.units[unit], self.course(unit));
        let service = known.of(&self.plan).1;
        let time = |time: u64| Some(time).filter(|time| *time != 0);
        let (standing, said) = match course.status {
            WELL => (ServiceHealth::Well, ""),
            UNTESTED => (ServiceHealth::Untested, ""),
            _ if course.is_failing() => (ServiceHealth::Failing, course.output.as_str()),
            _ => (ServiceHealth::Unknown, course.output.as_str()),
        };
        let lines: Vec<String> = detail(said).lines().take(20).map(one_line).collect();
        let node = Some(self.cluster.me.as_str()).filter(|_| known.decides);
        WatchedService {
            name: service.name.clone(),
            description: service.settings.text("description").unwrap_or_default().to_owned(),
            state: standing.into(),
            summary: if said.is_empty() { String::new() } else { one_line(summary(said)) },
            detail: lines.join("\n").trim().chars().take(DETAIL).collect(),
            last: time(course.last_check.max(course.last_trap)),
            next_in_s: self.next_in(unit, now),
            failing_since: time(course.first_failure),
            disabled: self.disabled(DisableTarget::Service(unit)).map(|switch| switch.text.clone()),
            acknowledged: self.acknowledgement(unit, &course).map(|switch| switch.text.clone()),
            dependency_fails: course.is_failing() && !self.holds(unit, Dependency::Alerts, now),
            node: node.or(self.cluster.holder(&known.name, now.steady)).map(str::to_owned),
        }
    }

    /// An `alias`, as Minotaur reads it: lines that describe it, then services, each with what it
    /// is made of.
    fn cross_view(&self, name: &str, lines: &[String]) -> CrossView {
        let mut view = CrossView { name: name.to_owned(), ..CrossView::default() };
        for line in lines {
            let words: Vec<&str> = line.split_whitespace().collect();
            match (&words[..], view.services.last_mut()) {
                (["service", name @ ..], _) => {
                    view.services.push(CrossRow { name: name.join(" "), ..CrossRow::default() });
                }
                (["url", url], Some(row)) => row.url = Some((*url).to_owned()),
                (["watch", watch, "service", service, rest @ ..], Some(row)) => {
                    let items = rest.strip_prefix(&["items"]).unwrap_or(rest);
                    self.cross((watch, service), items, row);
                }
                _ => view.description = format!("{} {line}", view.description).trim().to_owned(),
            }
        }
        view
    }

    fn cross(&self, (watch, service): (&str, &str), items: &[&str], row: &mut CrossRow) {
        let Some(unit) = self.find(&format!("{watch} {service}")) else {
            return row.unknown.push(format!("{watch}/{service}"));
        };
        let (course, hosts) = (self.course(unit), &self.units[unit].of(&self.plan).0.hosts);
        let named =
            |course: &ServiceRecord, host: &str| course.failing_words().any(|word| word == host);
        // A summary that names no host is about all of them.
        let all = !hosts.iter().any(|host| named(&course, host));
        if items.is_empty() && course.is_failing() {
            row.failed.push(format!("{watch}/{service}"));
        }
        for item in items {
            if !hosts.iter().any(|host| host == item) {
                row.unknown.push(format!("{watch}: {item}"));
            } else if course.is_failing() && (all || named(&course, item)) {
                row.failed.push(format!("{item} ({service})"));
            }
        }
    }

    fn troubles(&self, now: &MonTime) -> Vec<String> {
        let stopped = "nothing is watched: somebody has said `stop`; `latido monitor enable --all`";
        let mut all: Vec<String> =
            self.is_stopped().then(|| stopped.to_owned()).into_iter().collect();
        for node in self.cluster.others().filter(|node| node.is_unreached(now.steady)) {
            let (name, why) = (&node.name, node.trouble.as_ref().map_or("", |(why, _)| why));
            all.push(format!(
                "{name} is not told what is watched here, and may send the same alerts: {why}; it \
                 needs the same [monitor], and TCP port {WATCH_PORT} open"
            ));
        }
        all.extend(self.troubles.values().take(NAMED).map(|(text, _)| text.clone()));
        all
    }

    /// What `latido status` says of it.
    pub(in super::super) fn report(&mut self, now: &MonTime) -> WatchesReport {
        if self.reported.0 != (self.ledger.events, self.claims) {
            self.reported = ((self.ledger.events, self.claims), self.failing());
        }
        WatchesReport { troubles: self.troubles(now), ..self.reported.1.clone() }
    }

    fn failing(&self) -> WatchesReport {
        let mut report = WatchesReport { services: self.units.len(), ..WatchesReport::default() };
        for (unit, known) in self.units.iter().enumerate() {
            let Some(course) = self.ledger.course(&known.name).filter(|it| it.is_failing()) else {
                continue;
            };
            report.failing += 1;
            if !self.is_disabled(unit) && self.acknowledgement(unit, course).is_none() {
                report.unattended += 1;
                let name = known.name.replace(' ', "/");
                report.first.extend((report.first.len() < NAMED).then_some(name));
            }
        }
        report
    }
}
