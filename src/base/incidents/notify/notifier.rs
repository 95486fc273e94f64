//! One node's notifier: it reads the histories and the status, and says what to send.
use super::contact::PeerContact;
use super::incident::Incident;
use super::message::{self, MessageOrigin, Notification};
use super::pending::{self, IncidentUpdate};
use super::sender_election::{self, NotifyPeer};
use super::snapshot::{ServingSnapshot, StatusView};
use super::{ChannelReport, IncidentLog, NotifierInputs, NotifierTime, NotifyChannel, PeerNews};
use latido_api::balance::BalanceReport;
use latido_api::health::HealthState;
use latido_api::history::{self, Record};
use latido_api::report::{GroupReport, Report};
use latido_core::io::NodeState;
use latido_messages::Message;

/// Seconds for the peers to learn that this node is about to send a notification.
pub const ANNOUNCE_DELAY_S: f64 = 1.5;
/// Events up to this many seconds before the first contact with a node still count as new.
const FIRST_CONTACT_MARGIN: f64 = 120.0;
/// How long a test command waits for its result, in seconds.
const TEST_TIMEOUT: f64 = 40.0;
/// Time for a peer to send its whole history, in seconds.
const PEER_HISTORY_TIME: f64 = 60.0;
/// An engine that answers this many seconds after its last heartbeat is running.
const OUTLIVES: f64 = 0.5;
/// Records processed at once.
const BATCH: usize = 500;
/// Time to read this node's whole history, in seconds.
const OWN_HISTORY_TIME: f64 = 15.0;

/// The channels, the incidents and their delivery state.
#[derive(Clone, Debug, Default)]
pub struct Notifier {
    pub(super) channels: Vec<NotifyChannel>,
    cluster: String,
    pub(super) node: String,
    nodes: Vec<String>,
    pub(super) ledger: IncidentLog,
    pub(super) snapshot: ServingSnapshot,
    pub(super) peers: Vec<NotifyPeer>,
    contact: PeerContact,
    /// It waits for the clock to be set, and leaves the sending to the peers.
    is_waiting: bool,
    /// The number and time of each node's last record that the outages were derived from.
    followed: Vec<Option<(u64, f64)>>,
    /// `latido notify test` is pending.
    test: bool,
    /// The ledger has unsaved changes.
    pub(super) is_unsaved: bool,
    /// The time of the newest record that has changed an incident.
    last_news: f64,
}

/// A notification that is ready to be sent.
#[derive(Clone, Debug)]
pub struct Draft {
    /// The text.
    pub message: Notification,
    pub(super) updates: Vec<IncidentUpdate>,
}

/// What a [`Draft`] says about one incident.
#[derive(Clone, Debug)]
pub struct DraftPart {
    /// The incident's subject, such as `node:laptop`.
    pub subject: String,
    /// When it began, on the clock of [`NotifierTime::now`].
    pub began: f64,
    /// When it ended.
    pub ended: Option<f64>,
    /// It is an outage.
    pub is_outage: bool,
    /// The groups whose outages it reports as a takeover, for the first time.
    pub taken_over: Vec<String>,
    /// Its headline.
    pub headline: Message,
}

impl Notifier {
    /// The notifier of `node`, which continues `ledger`. `nodes` lists all nodes by precedence.
    pub fn new(
        (cluster, node): (&str, &str),
        nodes: &[String],
        channels: Vec<NotifyChannel>,
        mut ledger: IncidentLog,
    ) -> Notifier {
        // After a restart, retry at once and report failures again.
        for delivery in ledger.deliveries.values_mut() {
            (delivery.reported, delivery.next, delivery.busy) = (false, 0.0, None);
        }
        // Stored data: a ledger from before 0.4.0 lacks some of the outages that were notified.
        ledger.forgotten = ledger.forgotten.or(Some(ledger.written).filter(|at| *at > 0.0));
        ledger.set_channels(&Vec::from_iter(channels.iter().map(|it| it.id.clone())));
        let (cluster, node, nodes) = (cluster.to_owned(), node.to_owned(), nodes.to_vec());
        Notifier { channels, cluster, node, nodes, ledger, ..Notifier::default() }
    }

    /// Processes what is new. Returns whether the peers should learn of a change.
    pub fn read(&mut self, inputs: &NotifierInputs<'_>) -> bool {
        // A machine without a battery boots with the time of its shutdown. Until that is corrected,
        // neither the length of a blackout nor the order of the nodes' records is known.
        self.is_waiting = inputs.time.is_provisional;
        if self.is_waiting {
            return false;
        }
        self.read_peers(inputs);
        let mut changed = false;
        for node in self.nodes.clone() {
            let peer = inputs.peers.iter().find(|peer| peer.name == node);
            let records = peer.map_or(inputs.own, |peer| peer.records);
            let last = peer.map_or(inputs.last_own, |_| records.last().map(|it| it.number));
            let seen = self.ledger.seen.get(&node).copied().unwrap_or(0);
            // A history that was removed starts its numbering again.
            let is_new = inputs.time.running > OWN_HISTORY_TIME
                && last.is_some_and(|last| last > 0 && seen > last);
            let first = records.partition_point(|it| it.number <= seen && !is_new);
            let records = &records[first..records.len().min(first + BATCH)];
            changed |= self.take(&node, records, &inputs.time);
        }
        changed |= self.follow_outages(inputs);
        if let Some((report, age)) = inputs.status {
            changed |= self.read_status(report, age, inputs);
        }
        for peer in &self.peers {
            self.is_unsaved |=
                self.ledger.merge_peer_reports(&peer.reports, peer.ago, self.snapshot.now);
        }
        self.is_unsaved |= changed | self.ledger.note_notified_takeovers();
        changed
    }

    fn read_peers(&mut self, inputs: &NotifierInputs<'_>) {
        self.snapshot.set_time(&inputs.time);
        let status = inputs.status.map(|(report, _)| report);
        status.inspect(|report| self.snapshot.update(report));
        // A peer whose engine is dead cannot be relied on.
        let is_alive = |name: &str| {
            let mut nodes = status.iter().flat_map(|report| &report.nodes);
            nodes.any(|node| node.name == name && node.is_heard())
        };
        self.peers = Vec::from_iter(inputs.peers.iter().map(|peer| NotifyPeer {
            name: peer.name.to_owned(),
            reachable: peer.is_reachable && is_alive(peer.name),
            reports: peer.channels.to_vec(),
            ago: peer.ago,
        }));
        let is_unheard = |peer: &&PeerNews| {
            let node = status.and_then(|it| it.nodes.iter().find(|node| node.name == peer.name));
            let silence =
                node.filter(|it| it.state == NodeState::Dead).and_then(|it| it.silence_ms);
            let answered = peer.status.map(|_| peer.ago + peer.status_age);
            let after = silence.zip(answered).map(|(ms, ago)| ms as f64 / 1e3 - ago);
            peer.is_reachable && after > Some(OUTLIVES)
        };
        self.snapshot.unheard =
            inputs.peers.iter().filter(is_unheard).map(|it| it.name.to_owned()).collect();
        let is_isolated = status.is_some_and(|report| report.cut_off);
        self.contact.read(&inputs.peers, is_alive, is_isolated, inputs.time.now);
    }

    /// Makes the incidents agree with the outages in the histories, if those may have changed.
    fn follow_outages(&mut self, inputs: &NotifierInputs<'_>) -> bool {
        let (time, is_whole) = (
            &inputs.time,
            inputs.own.last().map_or(0, |it| it.number) >= inputs.last_own.unwrap_or(u64::MAX),
        );
        let Some((report, age)) = inputs.status.filter(|_| is_whole) else { return false };
        // The record of an outage's end may be lost, as on a full disk.
        let is_over = |group: &&GroupReport| {
            let is_open = self.ledger.open(&format!("group:{}", group.name)).is_some();
            is_open && group.health.state == HealthState::Serving && group.health.since_s > 10
        };
        let is_stale = report.groups.iter().any(|group| is_over(&group));
        let histories = || inputs.peers.iter().map(|it| it.records).chain([inputs.own]);
        let last = histories().map(|records| {
            records.iter().rfind(|it| it.is_of_group()).map(|it| (it.number, it.time))
        });
        let last = Vec::from_iter(last);
        if std::mem::replace(&mut self.followed, last.clone()) == last && !is_stale {
            return false;
        }
        // On the ledger's clock, records have times even if the system clock was never set.
        let retimed = |record: &Record| {
            let counts = record.is_of_group() || history::is_absence(record);
            let age = time.age(record, &self.node).filter(|_| counts)?;
            Some(Record { time: time.now - age, ..record.clone() })
        };
        let mut records =
            history::merge(histories().map(|all| all.iter().filter_map(retimed).collect()));
        let present = history::present_state(report, time.now - age);
        records.extend(present.filter(|it| it.took_ms > Some(10_000.0) && is_stale));
        self.ledger.forgotten.get_or_insert(time.now - FIRST_CONTACT_MARGIN);
        report.groups.iter().fold(false, |changed, group| {
            let (_, outages) = history::outages(&records, &group.name, time.now);
            self.ledger.follow_outages(&group.name, &outages, &self.node, time.now) | changed
        })
    }

    /// Applies new records of one node. Returns whether an incident changed.
    pub(super) fn take(&mut self, node: &str, records: &[Record], time: &NotifierTime) -> bool {
        let channels = Vec::from_iter(self.channels.iter().map(|it| it.id.clone()));
        let (now, mut changed) = (time.now, false);
        let begun = *self.ledger.begun.entry(node.to_owned()).or_insert(now);
        for record in records {
            let at = match time.age(record, &self.node) {
                Some(age) => now - age,
                // That node's clock was not set. Its records since the first contact are new.
                None if record.node != self.node && now > begun + PEER_HISTORY_TIME => now,
                None => f64::MIN,
            };
            // The test may predate this process, if it was run right after a reload.
            self.test |= is_test(record) && record.node == self.node && now - at < TEST_TIMEOUT;
            if at > begun - FIRST_CONTACT_MARGIN
                && self.ledger.take(record, (at, now), &self.node, &channels)
            {
                (changed, self.last_news) = (true, self.last_news.max(at));
            }
            if record.event == "link-up" && record.node == self.node {
                self.note_new_link(now);
            }
            if ["stalled", "link-up"].contains(&&*record.event) && record.node == self.node {
                self.peers.iter().for_each(|peer| self.contact.wait_for(&peer.name, now));
            }
            self.ledger.seen.insert(node.to_owned(), record.number);
        }
        changed
    }

    /// Corrects the incidents by a status of this `age`, unless a record is newer. An older status
    /// would end the incident of a node that has just died, or open one for a node that is back.
    pub(super) fn reconcile(&mut self, status: &StatusView, age: f64) -> bool {
        let now = self.snapshot.now;
        now - age > self.last_news && self.ledger.reconcile(status, now)
    }

    fn read_status(&mut self, report: &Report, age: f64, inputs: &NotifierInputs<'_>) -> bool {
        let (status, now) = (StatusView(report), self.snapshot.now);
        let mut changed = self.reconcile(&status, age);
        self.ledger.detail_outages(|group, cause, owner| {
            let theirs = inputs.peers.iter().find(|peer| Some(peer.name) == owner);
            let of_owner = match owner == Some(&report.node) {
                true => Some(report),
                false => theirs.and_then(|peer| peer.status),
            };
            status.exact_reason((group, cause), owner, of_owner)
        });
        changed |= status.note_certificates(&mut self.ledger, now);
        changed |= self.ledger.follow_problems(&report.node, &super::problems::own(report), now);
        for peer in report.nodes.iter().filter(|node| !node.me && node.is_heard()) {
            // Over a direct cable, a peer is in reach even if it has no LAN.
            let can_send = self.peers.iter().any(|it| {
                it.name == peer.name && it.reachable && !it.reports.iter().any(|it| it.failing)
            });
            let problems = self.ledger.problems_of_peer(report, &peer.name, can_send);
            changed |= self.ledger.follow_problems(&peer.name, &problems, now);
        }
        changed
    }

    /// When the next notification is due on any channel.
    pub fn next_due(&self) -> Option<f64> {
        let due = self.channels.iter().filter(|it| it.sends_messages()).filter_map(|channel| {
            let due = pending::next_notification(&self.ledger, channel, &self.snapshot).due?;
            Some(due.max(self.ledger.deliveries.get(&channel.id).map_or(0.0, |it| it.next)))
        });
        due.min_by(f64::total_cmp)
    }

    /// The updates that this node should send on a channel now.
    pub(super) fn due(&self, channel: &NotifyChannel) -> Option<Vec<IncidentUpdate>> {
        let now = self.snapshot.now;
        let is_paused = self.ledger.deliveries.get(&channel.id).is_some_and(|it| now < it.next);
        if is_paused || self.contact.is_waiting(now) || self.is_waiting {
            return None;
        }
        let next = pending::next_notification(&self.ledger, channel, &self.snapshot);
        let late = next.due.map(|due| now - due).filter(|late| *late >= 0.0)?;
        let ours =
            sender_election::is_ours(&self.node, &self.nodes, &self.peers, &channel.id, late);
        ours.then_some(next.parts)
    }

    /// Marks the channel as busy if a notification is due, and otherwise returns `None`. With
    /// `true`, wait [`ANNOUNCE_DELAY_S`] first. Then [`read`](Self::read) again, and
    /// [`compose`](Self::compose).
    pub fn begin(&mut self, channel: &NotifyChannel) -> Option<bool> {
        let is_busy = self.ledger.deliveries.get(&channel.id).is_some_and(|it| it.busy.is_some());
        if is_busy || !channel.sends_messages() {
            return None;
        }
        self.due(channel)?;
        self.ledger.deliveries.entry(channel.id.clone()).or_default().busy =
            Some(self.snapshot.now);
        Some(!self.is_first(channel))
    }

    /// Renders the due notification, or returns `None` if a peer has sent it meanwhile.
    pub fn compose(&mut self, channel: &NotifyChannel) -> Option<Draft> {
        let Some(updates) = self.due(channel) else {
            self.ledger.deliveries.entry(channel.id.clone()).or_default().busy = None;
            return None;
        };
        let message = message::write(&updates, channel, &self.snapshot, self.origin());
        Some(Draft { message, updates })
    }

    /// What a draft says about each of its incidents.
    pub fn parts(&self, draft: &Draft) -> Vec<DraftPart> {
        let part = |update: &IncidentUpdate| {
            let Incident { subject, began, ended, outage, lost, .. } = &update.incident;
            DraftPart {
                subject: subject.clone(),
                began: outage.as_ref().map_or(*began, |it| it.since.min(*began)),
                ended: *ended,
                is_outage: outage.is_some(),
                taken_over: lost.keys().cloned().collect(),
                headline: super::headline::of(update, &self.snapshot).1,
            }
        };
        draft.updates.iter().map(part).collect()
    }

    /// Ends the attempt to send `draft`, and frees the channel.
    pub fn finish(&mut self, channel: &NotifyChannel, draft: &Draft, is_sent: bool, now: f64) {
        for update in draft.updates.iter().filter(|_| is_sent) {
            self.ledger.delivered(&channel.id, &update.incident, now);
        }
        self.is_unsaved |= is_sent | self.ledger.note_notified_takeovers();
        self.ledger.deliveries.entry(channel.id.clone()).or_default().busy = None;
    }

    /// Whether this is the first reachable node that has this channel.
    pub fn is_first(&self, channel: &NotifyChannel) -> bool {
        !sender_election::announces(&self.node, &self.nodes, &self.peers, &channel.id)
    }

    /// The state to share with the peers.
    pub fn peer_report(&self, now: f64) -> Vec<ChannelReport> {
        let reports = self.channels.iter().map(|channel| self.ledger.peer_report(&channel.id, now));
        reports.map(|it| ChannelReport { failing: it.failing || self.is_waiting, ..it }).collect()
    }

    /// The subject and headline of each open, unacknowledged incident.
    pub fn open(&self) -> Vec<(String, Message)> {
        let all = message::summaries(&self.ledger, &self.snapshot).into_iter();
        let all = all.filter(|(incident, _)| self.snapshot.acknowledged_by(incident).is_none());
        all.map(|(incident, text)| (incident.subject.clone(), text)).collect()
    }

    /// Whether `latido notify test` was run since the last call.
    pub fn take_test(&mut self) -> bool {
        std::mem::take(&mut self.test)
    }

    /// The notification for `latido notify test`. `serial` must differ from test to test.
    pub fn test_message(&self, channel: &NotifyChannel, serial: u128) -> Notification {
        message::test(channel, self.origin(), serial)
    }

    /// The ledger, if it has changed since the last call.
    pub fn take_unsaved(&mut self, now: f64) -> Option<IncidentLog> {
        std::mem::take(&mut self.is_unsaved).then(|| {
            self.ledger.written = now;
            self.ledger.clone()
        })
    }

    /// Notes that the last ledger could not be saved.
    pub fn save_failed(&mut self) {
        self.is_unsaved = true;
    }

    /// Whether real servers of this group are known to be down.
    pub fn has_servers_down(&self, group: &str) -> bool {
        self.ledger.open(&super::real_servers::subject(group)).is_some()
    }

    /// The event that the owner of a balanced group must record about its real servers, if any.
    pub fn servers_event(&self, report: &BalanceReport, group: &str) -> Option<Record> {
        super::real_servers::change(&self.ledger, report, group, self.snapshot.now)
    }

    pub(super) fn origin(&self) -> MessageOrigin<'_> {
        MessageOrigin { cluster: &self.cluster, node: &self.node }
    }
}

/// Whether the record is a call of `latido notify test`.
fn is_test(record: &Record) -> bool {
    record.event == "command" && record.cause.as_deref() == Some("notify test")
}

/// An open incident that needs attention.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OpenIncident {
    /// The incident's subject, such as `node:laptop`.
    pub subject: String,
    /// The headline.
    pub text: String,
    /// The time of day when the incident began.
    pub since: String,
    /// Who acknowledged it.
    pub by: Option<String>,
}

/// The open incidents of a saved ledger, given the current status and Unix time.
pub fn open_incidents(ledger: &IncidentLog, report: &Report, now: f64) -> Vec<OpenIncident> {
    let mut snapshot = ServingSnapshot { now, wall: Some(0.0), ..ServingSnapshot::default() };
    snapshot.update(report);
    let open = message::summaries(ledger, &snapshot).into_iter().map(|(incident, text)| {
        let (subject, by) = (incident.subject.clone(), snapshot.acknowledged_by(incident).cloned());
        OpenIncident {
            subject,
            text: text.into(),
            since: snapshot.clock(incident.began).into(),
            by,
        }
    });
    open.collect()
}
