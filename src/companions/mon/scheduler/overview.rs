//! Reports for `latido monitor list`, the status page and `latido status`.
use super::{DisableTarget, Scheduler, certificates};
use crate::alert::summary;
use crate::now::MonTime;
use crate::service_state::{OK, ServiceRecord, UNTESTED};
use latido_api::protocol::REQUEST_MAX;
use latido_api::watched::{
    CrossRow, CrossView, Overview, PastAlert, ServiceHealth, WatchReport, WatchedService,
    WatchesReport,
};
use latido_config::monitor::{Dependency, WATCH_PORT};
use latido_messages::Message;
use latido_messages::MessageTable;
use latido_messages::msg;

/// Maximum number of failing services, and of problems, that `latido status` lists.
const LISTED_MAX: usize = 8;
/// Maximum number of past alerts shown.
const HISTORY_MAX: usize = 500;
/// Maximum length of a failure's detail, in characters.
const DETAIL_MAX: usize = 600;
/// Maximum number of translatable texts, for the services and for the history each. The rest stay
/// in English, or thousands of failures would make the overview too large for its clients.
const TRANSLATED_MAX: usize = 200;
/// Maximum size of a report in bytes, leaving room for the rest of the request.
const REPORT_MAX: usize = REQUEST_MAX - 1024;

impl Scheduler {
    pub(crate) fn overview(&self, now: &MonTime) -> Overview {
        let mut watches: Vec<WatchReport> = Vec::new();
        let mut translatable: Vec<Message> = Vec::new();
        for (slot, known) in self.slots.iter().enumerate() {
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
                .for_each(|it| it.services.push(self.service(slot, &mut translatable, now)));
        }
        let mut messages = MessageTable::default();
        messages.add_all(&std::mem::take(&mut translatable));
        let mut history: Vec<PastAlert> = Vec::new();
        for alert in self.ledger.alerts().rev() {
            let past = PastAlert {
                kind: alert.occasion.names().history.to_owned(),
                watch: alert.watch.clone(),
                service: alert.service.clone(),
                time: alert.time,
                summary: text_of(alert.messages.line(summary(&alert.output)), &mut translatable),
            };
            // Show several alerts for the same failure, such as a mail and a restart, as one line.
            if history.last() != Some(&past) && history.len() < HISTORY_MAX {
                history.push(past);
            }
        }
        messages.add_all(&translatable);
        let cross = self.plan.aliases.iter().map(|(name, lines)| self.cross_view(name, lines));
        Overview {
            now: now.wall,
            stopped: self.is_stopped(),
            watches,
            cross_views: cross.collect(),
            history,
            problems: messages.add_all(&self.problems(&self.due_certificates(), now)),
            messages,
        }
    }

    /// The report of one service. Adds the messages that it uses to `translatable`.
    fn service(
        &self,
        slot: usize,
        translatable: &mut Vec<Message>,
        now: &MonTime,
    ) -> WatchedService {
        let (known, record) = (&self.slots[slot], self.record(slot));
        let service = known.of(&self.plan).1;
        let time = |time: u64| Some(time).filter(|time| *time != 0);
        let (health, output) = match record.status {
            OK => (ServiceHealth::Healthy, ""),
            UNTESTED => (ServiceHealth::Untested, ""),
            _ if record.is_failing() => (ServiceHealth::Failing, record.output.as_str()),
            _ => (ServiceHealth::Unknown, record.output.as_str()),
        };
        let first = if output.is_empty() { "" } else { summary(output) };
        let mut room = DETAIL_MAX;
        let lines = record.messages.detail(output).take(20).take_while(|line| {
            room.checked_sub(line.chars().count() + 1).map(|left| room = left).is_some()
        });
        let node = Some(self.cluster.me.as_str()).filter(|_| known.decides);
        WatchedService {
            name: service.name.clone(),
            description: service.settings.text("description").unwrap_or_default().to_owned(),
            state: health.into(),
            summary: text_of(record.messages.line(first), translatable),
            detail: text_of(join_lines(&Vec::from_iter(lines)), translatable),
            last: time(record.last_check.max(record.last_trap)),
            next_in_s: self.next_in(slot, now),
            failing_since: time(record.first_failure),
            disabled: self.disabled(DisableTarget::Service(slot)).map(|flag| flag.text.clone()),
            acknowledged: self.acknowledgement(slot, &record).map(|flag| flag.text.clone()),
            dependency_fails: record.is_failing()
                && !self.dependencies_met(slot, Dependency::Alerts, now),
            node: node.or(self.cluster.holder(&known.name, now.monotonic)).map(str::to_owned),
            times_us: record.times_us.clone(),
            certificate_expires: record.certificate.map(|certificate| certificate.expires),
        }
    }

    /// Evaluates an `alias` in Minotaur's format: a description, then services and their
    /// components.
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
        let Some(slot) = self.find(&format!("{watch} {service}")) else {
            return row.unknown.push(format!("{watch}/{service}"));
        };
        let (record, hosts) = (self.record(slot), &self.slots[slot].of(&self.plan).0.hosts);
        let named =
            |record: &ServiceRecord, host: &str| record.failing_words().any(|word| word == host);
        // A summary that names no host applies to all hosts.
        let all = !hosts.iter().any(|host| named(&record, host));
        if items.is_empty() && record.is_failing() {
            row.failed.push(format!("{watch}/{service}"));
        }
        for item in items {
            if !hosts.iter().any(|host| host == item) {
                row.unknown.push(format!("{watch}: {item}"));
            } else if record.is_failing() && (all || named(&record, item)) {
                row.failed.push(format!("{item} ({service})"));
            }
        }
    }

    /// The current problems. `due` is the result of [`Scheduler::due_certificates`].
    fn problems(&self, due: &[(i64, String)], now: &MonTime) -> Vec<Message> {
        let mut all = Vec::from_iter(self.is_stopped().then(|| msg!(watch_stopped)));
        for node in self.cluster.others().filter(|node| node.is_unreachable(now.monotonic)) {
            let why = node.connect_error.as_ref().map(|(why, _)| why);
            all.push(msg!(watch_peer_unreached, node = node.name, why, port = WATCH_PORT));
        }
        all.extend(self.problems.values().take(LISTED_MAX).map(|(text, _)| text.clone()));
        let due = due.iter().take(LISTED_MAX);
        all.extend(due.map(|(expires, name)| certificates::warning(name, *expires, now)));
        all
    }

    /// The summary for `latido status`.
    pub(crate) fn report(&mut self, now: &MonTime) -> WatchesReport {
        if self.reported.0 != (self.ledger.events, self.claims) {
            self.reported = ((self.ledger.events, self.claims), self.failing());
            self.reported_certificates = self.due_certificates();
        }
        let mut report = self.reported.1.clone();
        report.problems = report.messages.add_all(&self.problems(&self.reported_certificates, now));
        if serde_json::to_vec(&report).is_ok_and(|json| json.len() > REPORT_MAX) {
            report.messages = MessageTable::default();
        }
        report
    }

    fn failing(&self) -> WatchesReport {
        let mut report = WatchesReport { services: self.slots.len(), ..WatchesReport::default() };
        let mut room = REPORT_MAX / 3;
        for (slot, known) in self.slots.iter().enumerate() {
            let Some(record) = self.ledger.record(&known.name).filter(|it| it.is_failing()) else {
                continue;
            };
            report.failing += 1;
            let name = known.name.replace(' ', "/");
            match self.acknowledgement(slot, record).or_else(|| self.disabling(slot)) {
                Some(flag) => {
                    let user = flag.text.split(": ").next().unwrap_or_default();
                    room = room.saturating_sub(name.len() + user.len() + 8);
                    report.silenced.extend((room > 0).then(|| (name, user.to_owned())));
                }
                None => {
                    report.unattended += 1;
                    report.first.extend((report.first.len() < LISTED_MAX).then_some(name));
                }
            }
        }
        report
    }
}

/// The English text of a message, which is added to `translatable` while there is room.
fn text_of(message: Message, translatable: &mut Vec<Message>) -> String {
    let text = message.to_string();
    if message.source().is_some() && translatable.len() < TRANSLATED_MAX {
        translatable.push(message);
    }
    text
}

/// Joins lines. The result is translatable only if one of them is.
fn join_lines(lines: &[Message]) -> Message {
    let joined = Message::join(lines, "\n");
    if lines.iter().any(|line| line.source().is_some()) { joined } else { joined.as_str().into() }
}
