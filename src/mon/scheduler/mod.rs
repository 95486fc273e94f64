//! The scheduler: which monitor runs when, what follows from a result, which alerts are pending.
//!
//! It has no clock, and neither reads nor writes anything: the watcher's threads bring it what
//! happens and fetch what is to be done. Tests run it in virtual time.
mod alerts;
mod certificates;
mod commands;
mod depend;
mod overview;
mod results;
mod schedule;
#[cfg(test)]
mod tests;

pub(super) use alerts::PendingAlert;
pub(super) use commands::{DisableTarget, ServiceAction};
pub(super) use results::RunResult;
pub(super) use schedule::MonitorRun;

use super::alert::Alert;
use super::ledger::{Ledger, LedgerItem};
use super::now::MonTime;
use super::placement::MonCluster;
use super::service_state::ServiceRecord;
use latido_api::watched::WatchesReport;
use latido_checks::RiseFall;
use latido_config::monitor::{MonPlan, Service, Watch};
use latido_messages::Message;
use std::collections::BTreeSet;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Longest text of a trouble, in characters.
const TROUBLE_MAX: usize = 500;

/// Everything that the watcher knows.
pub(super) struct Scheduler {
    pub(super) plan: Arc<MonPlan>,
    pub(super) ledger: Ledger,
    pub(super) cluster: MonCluster,
    /// One for each service, in the order of the plan.
    pub(super) units: Vec<ServiceSlot>,
    /// Their places by their names.
    places: BTreeMap<String, usize>,
    /// Counts the changes of which services there are, and about which this node decides.
    pub(super) claims: u64,
    /// Something is to be done before the next second.
    pub(super) urgent: bool,
    /// This process ends as soon as the alerts are sent that are under way.
    pub(super) ending: bool,
    /// The claims, and how the other watchers were, when [`Scheduler::look_around`] last placed.
    placed: (u64, Vec<bool>),
    /// What fails, and by which events of the ledger and which claims.
    reported: ((u64, u64), WatchesReport),
    /// The certificates that were due then.
    reported_certificates: Vec<(i64, String)>,
    /// The services whose certificate is due, and has had no event yet.
    certificates_to_note: BTreeSet<String>,
    /// It knows what has happened without it.
    ready: bool,
    /// Monitors that are under way.
    asking: usize,
    /// More were due than may be.
    throttled: bool,
    /// The alerts that are under way.
    sending: Vec<PendingAlert>,
    /// Alerts that are sent here and now, and stand in no history: tests, and `redistribute`.
    loose: VecDeque<Alert>,
    /// What waits for the node that decides about its service.
    deeds: VecDeque<ServiceAction>,
    /// What `claims` was when it was last looked whether some of them are for this node.
    deeds_seen: u64,
    /// Lines for mon's log of downtimes.
    pub(super) downtimes: Vec<String>,
    /// The last failures that were seen here, as mon lists them.
    pub(super) failures: VecDeque<String>,
    /// So many lines mon's clients get of a history.
    pub(super) history_length: usize,
    /// What does not work, by what it is about; each with the steady second until which it is said.
    troubles: BTreeMap<String, (Message, u64)>,
    dice: u64,
}

/// A service, and what is due for it on this node. Times are steady seconds.
#[derive(Clone, Debug, Default)]
pub(super) struct ServiceSlot {
    /// `WATCH SERVICE`.
    pub(super) name: String,
    /// Where both stand in the plan.
    place: (usize, usize),
    /// This node decides about it.
    pub(super) decides: bool,
    /// When this node begins to, unless it becomes somebody's turn before.
    stands_in: Option<u64>,
    /// Its startup alerts are still to be sent, unless another node decides about it first.
    starting: bool,
    /// When it is asked next; `None`: not on this node.
    next: Option<u64>,
    /// When the running check began.
    pub(super) asked: Option<MonTime>,
    /// When it has failed unless a trap comes.
    trap_due: Option<u64>,
    /// When the failure that a trap has told is over.
    trap_over: Option<u64>,
    /// For its condition: what this node's own answers come to; `None`: there are none yet.
    verdict: Option<(RiseFall, Message)>,
}

impl ServiceSlot {
    pub(super) fn of<'a>(&self, plan: &'a MonPlan) -> (&'a Watch, &'a Service) {
        let watch = &plan.watches[self.place.0];
        (watch, &watch.services[self.place.1])
    }
}

impl Scheduler {
    /// `starting`: Latido was just started on this machine. `dice`: any number.
    pub(super) fn new(
        (plan, ledger, cluster): (MonPlan, Ledger, MonCluster),
        starting: bool,
        dice: u64,
        now: &MonTime,
    ) -> Scheduler {
        let mut board = Scheduler {
            plan: Arc::default(),
            ledger,
            cluster,
            units: Vec::new(),
            places: BTreeMap::new(),
            claims: 0,
            urgent: true,
            ending: false,
            placed: (0, Vec::new()),
            reported: Default::default(),
            reported_certificates: Vec::new(),
            certificates_to_note: BTreeSet::new(),
            ready: false,
            asking: 0,
            throttled: false,
            sending: Vec::new(),
            loose: VecDeque::new(),
            deeds: VecDeque::new(),
            deeds_seen: 0,
            downtimes: Vec::new(),
            failures: VecDeque::new(),
            history_length: 0,
            troubles: BTreeMap::new(),
            dice: dice | 1,
        };
        board.follow(plan, starting, now);
        board
    }

    /// Goes by this plan from now on. What is known of the services that stay is kept.
    pub(super) fn follow(&mut self, plan: MonPlan, starting: bool, now: &MonTime) {
        let (before, places) = (std::mem::take(&mut self.units), std::mem::take(&mut self.places));
        let mut changed = Vec::new();
        for (outer, watch) in plan.watches.iter().enumerate() {
            for (inner, service) in watch.services.iter().enumerate() {
                let name = format!("{} {}", watch.name, service.name);
                let known = places.get(&name).map(|at| &before[*at]);
                if known.is_some_and(|known| known.of(&self.plan).1 != service) {
                    changed.push(self.units.len());
                }
                self.places.insert(name.clone(), self.units.len());
                let known = known.cloned().unwrap_or_default();
                let starting = starting || known.starting;
                self.units.push(ServiceSlot { name, place: (outer, inner), starting, ..known });
            }
        }
        let length = plan.settings.count("histlength").unwrap_or(100);
        self.history_length = usize::try_from(length).unwrap_or(usize::MAX);
        self.plan = Arc::new(plan);
        self.troubles
            .retain(|about, _| !about.starts_with("monitor") && !about.starts_with("alert"));
        for unit in changed {
            self.units[unit].next = None;
            self.wind_up(unit, now);
        }
        (self.claims, self.urgent) = (self.claims + 1, true);
    }

    /// The unit of `WATCH SERVICE`.
    pub(super) fn find(&self, name: &str) -> Option<usize> {
        self.places.get(name).copied()
    }

    pub(super) fn course(&self, unit: usize) -> ServiceRecord {
        self.ledger.course(&self.units[unit].name).cloned().unwrap_or_default()
    }

    fn keep(&mut self, unit: usize, course: ServiceRecord, now: &MonTime) {
        let key = ["course ", &self.units[unit].name].concat();
        self.ledger.put(key, LedgerItem::Course(Box::new(course)), now);
    }

    /// Says for so many seconds that something does not work, unless it is mended before.
    pub(super) fn complain(&mut self, about: &str, text: Message, lasts: u64, now: &MonTime) {
        let until = now.steady.saturating_add(lasts);
        // It may quote a file, and has to fit into a request to the engine.
        let plain = latido_checks::plain(&text);
        let text = if text == &*plain { text } else { plain.into() }.one_line(TROUBLE_MAX);
        let before = self.troubles.insert(about.to_owned(), (text.clone(), until));
        if before.is_none_or(|(said, _)| said != text) {
            super::watcher::say(&text);
        }
    }

    pub(super) fn mended(&mut self, about: &str) {
        self.troubles.remove(about);
    }

    /// A number below this one, by chance (Marsaglia's xorshift).
    fn roll(&mut self, below: u64) -> u64 {
        self.dice ^= self.dice << 13;
        self.dice ^= self.dice >> 7;
        self.dice ^= self.dice << 17;
        self.dice % below.max(1)
    }
}
