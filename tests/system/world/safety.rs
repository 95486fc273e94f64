//! The check for two owners at the end of every scene.
//!
//! It also runs after a panic. Otherwise a timeout could hide a second owner, and the test would be
//! repeated until it passed.
use super::verdict::one_owner;
use latido_lab::ownership::{Holding, Ownership};
use latido_lab::record::ClientLog;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::Instant;

/// tests/nextest.sh never repeats a test that has printed this.
pub const TWO_OWNERS: &str = "TWO OWNERS";

/// Whether two nodes may have the same address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overlap {
    /// The default.
    Forbidden,
    /// The old owner cannot remove the address in time, because it is frozen, killed or cut off.
    /// It must be silent: the scene's clients must never be answered by both.
    Silent,
    /// Both may serve, as in a partition under `assume-dead`, or the test adds the address itself.
    Allowed,
}

type ClientLogs = Vec<Arc<Mutex<ClientLog>>>;

/// Fails the test when it is dropped, if an address has had two owners.
pub struct SafetyCheck {
    ownership: Ownership,
    /// Each rule with its start. It applies to the overlaps that begin before the next rule does.
    rules: Mutex<Vec<(Instant, Overlap)>>,
    /// By the address that they ask.
    clients: Mutex<BTreeMap<IpAddr, ClientLogs>>,
}

impl SafetyCheck {
    /// A check that forbids any overlap in this history.
    pub fn new(ownership: &Ownership) -> SafetyCheck {
        let (rules, clients) = Default::default();
        SafetyCheck { ownership: ownership.clone(), rules, clients }
    }

    /// The history that it judges.
    pub fn ownership(&self) -> &Ownership {
        &self.ownership
    }

    /// Sets the rule from now on. Earlier overlaps are still judged by the earlier rule.
    pub fn set(&self, rule: Overlap) {
        lock(&self.rules).push((Instant::now(), rule));
    }

    /// Adds a client whose answers show whether an overlap was [`Overlap::Silent`].
    pub fn add_client(&self, address: IpAddr, log: Arc<Mutex<ClientLog>>) {
        lock(&self.clients).entry(address).or_default().push(log);
    }

    fn rule_at(&self, time: Instant) -> Overlap {
        let rules = lock(&self.rules);
        rules.iter().rfind(|(from, _)| *from <= time).map_or(Overlap::Forbidden, |(_, rule)| *rule)
    }

    fn judge(&self) -> Result<(), String> {
        let mut history = self.ownership.history();
        history.retain(|holding| !is_local(holding));
        let now = Instant::now();
        for (index, new) in history.iter().enumerate() {
            let is_rival = |old: &&Holding| old.address == new.address && old.node != new.node;
            for old in history[..index].iter().filter(is_rival) {
                let end = old.until.unwrap_or(now).min(new.until.unwrap_or(now));
                if end > new.from {
                    self.judge_overlap(old, new, end)?;
                }
            }
        }
        Ok(())
    }

    fn judge_overlap(&self, old: &Holding, new: &Holding, end: Instant) -> Result<(), String> {
        let (address, length, age) = (new.address, end - new.from, new.from.elapsed());
        let fact = format!(
            "{} took {address} {age:.1?} ago, and {} kept it for {length:.1?}",
            new.node, old.node
        );
        match self.rule_at(new.from) {
            Overlap::Forbidden => Err(fact),
            Overlap::Silent => {
                let logs = lock(&self.clients).get(&address).cloned().unwrap_or_default();
                if logs.is_empty() {
                    return Err(format!("{fact}, and no client asks that address"));
                }
                // From the old owner's start, so that its last answers count as the first run.
                let moves = self.ownership.held(address, old.from, end).arrivals - 1;
                let answers = logs.iter().map(|log| {
                    let mut answers = lock(log).answers(old.from, end);
                    answers.retain(|answer| answer.asked >= old.from);
                    ("a client", answers)
                });
                one_owner(answers, moves, old.from).map_err(|why| format!("{fact}: {why}"))
            }
            Overlap::Allowed => Ok(()),
        }
    }
}

/// Whether every machine may have this address: it is a loopback or link-local one, or is on the
/// loopback interface for direct routing.
fn is_local(holding: &Holding) -> bool {
    const LOOPBACK: u32 = 1;
    holding.interface == LOOPBACK
        || holding.address.is_loopback()
        || matches!(holding.address, IpAddr::V6(it) if it.is_unicast_link_local())
}

impl Drop for SafetyCheck {
    fn drop(&mut self) {
        match self.judge() {
            Ok(()) => {}
            // A second panic would abort the test before it has removed its machines.
            Err(why) if std::thread::panicking() => eprintln!("{TWO_OWNERS}: {why}"),
            Err(why) => panic!("{TWO_OWNERS}: {why}"),
        }
    }
}
