//! The overview for people: for `latido monitor list`, the page, and a line in `latido status`.
use super::super::alert::summary;
use super::super::now::MonTime;
use super::super::service_state::{ServiceRecord, UNTESTED, WELL};
use super::{DisableTarget, Scheduler, certificates};
use latido_api::protocol::REQUEST_MAX;
use latido_api::watched::{
    CrossRow, CrossView, Overview, PastAlert, ServiceHealth, WatchReport, WatchedService,
    WatchesReport,
};
use latido_config::monitor::{Dependency, WATCH_PORT};
use latido_messages::Message;
use latido_messages::MessageTable;
use latido_messages::msg;

/// So many failing services `latido status` names, and so many troubles.
const NAMED: usize = 8;
/// So many alerts of the history are shown.
const HISTORY: usize = 500;
/// So many characters of a failure's detail.
const DETAIL: usize = 600;
/// So many texts of services go with their messages, and so many of the history: the rest stays
/// English, or thousands of failures would make the overview too long for its readers.
const TRANSLATED: usize = 200;
/// Bytes of a report that leave room for the rest of a request to the engine.
const REPORT_MAX: usize = REQUEST_MAX - 1024;

impl Scheduler {
    pub(in super::super) fn overview(&self, now: &MonTime) -> Overview {
        let mut watches: Vec<WatchReport> = Vec::new();
        let mut ours: Vec<Message> = Vec::new();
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
            watches
                .last_mut()
                .into_iter()
                .for_each(|it| it.services.push(self.service(unit, &mut ours, now)));
        }
        let mut messages = MessageTable::default();
        messages.add_all(&std::mem::take(&mut ours));
        let mut history: Vec<PastAlert> = Vec::new();
        for alert in self.ledger.alerts().rev() {
            let past = PastAlert {
                kind: alert.occasion.names().history.to_owned(),
                watch: alert.watch.clone(),
                service: alert.service.clone(),
                time: alert.time,
                summary: text_of(alert.messages.line(summary(&alert.output)), &mut ours),
            };
            // A mail and a restart for the same failure are one line.
            if history.last() != Some(&past) && history.len() < HISTORY {
                history.push(past);
            }
        }
        messages.add_all(&ours);
        let cross = self.plan.aliases.iter().map(|(name, lines)| self.cross_view(name, lines));
        Overview {
            now: now.wall,
            stopped: self.is_stopped(),
            watches,
            cross_views: cross.collect(),
            history,
            troubles: messages.add_all(&self.troubles(&self.due_certificates(), now)),
            messages,
        }
    }

    /// `ours`: see [`text_of`].
    fn service(&self, unit: usize, ours: &mut Vec<Message>, now: &MonTime) -> WatchedService {
        let (known, course) = (&self.units[unit], self.course(unit));
        let service = known.of(&self.plan).1;
        let time = |time: u64| Some(time).filter(|time| *time != 0);
        let (standing, said) = match course.status {
            WELL => (ServiceHealth::Well, ""),
            UNTESTED => (ServiceHealth::Untested, ""),
            _ if course.is_failing() => (ServiceHealth::Failing, course.output.as_str()),
            _ => (ServiceHealth::Unknown, course.output.as_str()),
        };
        let first = if said.is_empty() { "" } else { summary(said) };
        let mut room = DETAIL;
        let lines = course.messages.detail(said).take(20).take_while(|line| {
            room.checked_sub(line.chars().count() + 1).map(|left| room = left).is_some()
        });
        let node = Some(self.cluster.me.as_str()).filter(|_| known.decides);
        WatchedService {
            name: service.name.clone(),
            description: service.settings.text("description").unwrap_or_default().to_owned(),
            state: standing.into(),
            summary: text_of(course.messages.line(first), ours),
            detail: text_of(join_lines(&Vec::from_iter(lines)), ours),
            last: time(course.last_check.max(course.last_trap)),
            next_in_s: self.next_in(unit, now),
            failing_since: time(course.first_failure),
            disabled: self.disabled(DisableTarget::Service(unit)).map(|switch| switch.text.clone()),
            acknowledged: self.acknowledgement(unit, &course).map(|switch| switch.text.clone()),
            dependency_fails: course.is_failing() && !self.holds(unit, Dependency::Alerts, now),
            node: node.or(self.cluster.holder(&known.name, now.steady)).map(str::to_owned),
            times_us: course.times_us.clone(),
            certificate_expires: course.certificate.map(|certificate| certificate.expires),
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

    /// `due`: [`Scheduler::due_certificates`].
    fn troubles(&self, due: &[(i64, String)], now: &MonTime) -> Vec<Message> {
        let mut all = Vec::from_iter(self.is_stopped().then(|| msg!(watch_stopped)));
        for node in self.cluster.others().filter(|node| node.is_unreached(now.steady)) {
            let why = node.trouble.as_ref().map(|(why, _)| why);
            all.push(msg!(watch_peer_unreached, node = node.name, why, port = WATCH_PORT));
        }
        all.extend(self.troubles.values().take(NAMED).map(|(text, _)| text.clone()));
        let due = due.iter().take(NAMED);
        all.extend(due.map(|(expires, name)| certificates::warning(name, *expires, now)));
        all
    }

    /// What `latido status` says of it.
    pub(in super::super) fn report(&mut self, now: &MonTime) -> WatchesReport {
        if self.reported.0 != (self.ledger.events, self.claims) {
            self.reported = ((self.ledger.events, self.claims), self.failing());
            self.reported_certificates = self.due_certificates();
        }
        let mut report = self.reported.1.clone();
        report.troubles = report.messages.add_all(&self.troubles(&self.reported_certificates, now));
        if serde_json::to_vec(&report).is_ok_and(|json| json.len() > REPORT_MAX) {
            report.messages = MessageTable::default();
        }
        report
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

/// The text of a field; its message is added to `ours` while there is room.
fn text_of(message: Message, ours: &mut Vec<Message>) -> String {
    let text = message.to_string();
    if message.source().is_some() && ours.len() < TRANSLATED {
        ours.push(message);
    }
    text
}

/// A message only if one of the lines is.
fn join_lines(lines: &[Message]) -> Message {
    let joined = Message::join(lines, "\n");
    if lines.iter().any(|line| line.source().is_some()) { joined } else { joined.as_str().into() }
}
