//! Observations about this node's groups. The status shows their reasons; the core learns only
//! whether they hold.
use crate::state::SensorEvent;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_core::id::GroupId;
use latido_core::observations::Observation;
use latido_messages::{Message, msg};
use latido_platform::mailbox::Sender;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Instant;

/// The source of an observation, which holds while any source has a reason for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Observer {
    /// The inspection of the group's resources and programs.
    Resources,
    /// The sensor of the kind of resource with this name.
    Kind(&'static str),
    /// The monitoring of the interfaces.
    Carrier,
    /// The monitoring of this machine's own addresses and routes.
    Network,
    /// The comparison of the route to a floating address with its network.
    Route,
    /// The monitoring of `[health]`.
    Hardware,
    /// The probe of a new owner's ports.
    Probe,
    /// The judgement of a move, also by the ports that answered before it.
    Ports,
    /// The comparison of this machine with what the group uses of its owner's.
    Needs,
    /// The checks against the floating addresses.
    Outside,
}

/// The observations with which a running group counts as failing.
const FAILURES: [Observation; 2] = [Observation::FailsFromOutside, Observation::NotifyFailed];

type Reasons = BTreeMap<(usize, Observation, Observer), Vec<Message>>;

#[derive(Default)]
struct ObservationsShared {
    reasons: Mutex<Reasons>,
    /// For each group, the latest reason why clients were not served, even if it has ended.
    last_failures: Mutex<BTreeMap<usize, (Instant, Message)>>,
    /// Why groups have no network for their addresses.
    unable: Mutex<BTreeMap<(usize, Observer), Message>>,
    engine: OnceLock<Sender<SensorEvent>>,
    /// An administrator has said that a failed notify program is fixed.
    notify_cleared: AtomicBool,
    /// An administrator has said that the lost addresses and routes are intended.
    losses_accepted: AtomicBool,
    /// An administrator has forced the next reload, regardless of its trial.
    reload_forced: AtomicBool,
}

/// The observations about all groups.
#[derive(Clone, Default)]
pub struct Observations(Arc<ObservationsShared>);

impl fmt::Debug for Observations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        lock(&self.0.reasons).fmt(f)
    }
}

impl Observations {
    /// Sends what has been observed so far to the engine, and from now on each change.
    pub fn connect(&self, engine: Sender<SensorEvent>) {
        let all = lock(&self.0.reasons);
        for ((group, what, _), reasons) in &*all {
            if let Some(id) = GroupId::new(*group).filter(|_| !reasons.is_empty()) {
                engine.put(SensorEvent::Observed(id, *what, true));
            }
        }
        let _ = self.0.engine.set(engine);
    }

    /// The mailbox of the engine, once it is connected.
    pub fn engine(&self) -> Option<&Sender<SensorEvent>> {
        self.0.engine.get()
    }

    /// Sets or ends an observation that needs no reason.
    pub fn set_bare(&self, group: usize, what: (Observation, Observer), holds: bool) {
        self.set(group, what, Vec::from_iter(holds.then(Message::default)));
    }

    /// Replaces an observer's reasons, and returns the previous ones.
    pub fn set(
        &self,
        group: usize,
        (what, by): (Observation, Observer),
        reasons: Vec<Message>,
    ) -> Vec<Message> {
        let mut all = lock(&self.0.reasons);
        let holds = |all: &Reasons| of(all, group, what).next().is_some();
        let held = holds(&all);
        // The core clears these when the owner's term ends, so they must be repeated. Each observer
        // repeats only its own: another's reason may still be about the last owner.
        let is_repeated = Observation::OF_OWNER.contains(&what) && !reasons.is_empty();
        if let Some(why) = reasons.first().filter(|_| FAILURES.contains(&what)) {
            lock(&self.0.last_failures).insert(group, (Instant::now(), why.clone()));
        }
        let before = all.insert((group, what, by), reasons).unwrap_or_default();
        if let (Some(engine), Some(id)) = (self.0.engine.get(), GroupId::new(group))
            && (held != holds(&all) || is_repeated)
        {
            engine.put(SensorEvent::Observed(id, what, holds(&all)));
        }
        before
    }

    /// The reasons for an observation; none if it does not hold.
    pub fn of(&self, group: usize, what: Observation) -> Vec<Message> {
        of(&lock(&self.0.reasons), group, what).cloned().collect()
    }

    /// Why the group has failed `since` then. A failure ends with the move that it causes, which
    /// may be before anybody has read it.
    pub fn failure_since(&self, group: usize, since: Instant) -> Option<Message> {
        let all = lock(&self.0.last_failures);
        all.get(&group).filter(|(at, _)| *at >= since).map(|(_, why)| why.clone())
    }

    /// The reasons of all observers but one.
    pub fn except(&self, group: usize, what: Observation, but: Observer) -> Vec<Message> {
        let all = lock(&self.0.reasons);
        let others = all.iter().filter(|(key, _)| (key.0, key.1) == (group, what) && key.2 != but);
        others.flat_map(|(_, reasons)| reasons.clone()).collect()
    }

    /// The reasons of one observer.
    pub fn by(&self, group: usize, what: Observation, by: Observer) -> Vec<Message> {
        lock(&self.0.reasons).get(&(group, what, by)).cloned().unwrap_or_default()
    }

    /// Sets or clears an observer's reason why a group has no network here.
    pub fn set_unable(&self, group: usize, by: Observer, why: Option<Message>) {
        let mut all = lock(&self.0.unable);
        all.remove(&(group, by));
        all.extend(why.map(|why| ((group, by), why)));
    }

    /// The most basic of those reasons.
    pub fn why_unable(&self, group: usize) -> Option<Message> {
        lock(&self.0.unable).iter().find(|(key, _)| key.0 == group).map(|(_, why)| why.clone())
    }

    /// Notes that a failed notify program is fixed.
    pub fn clear_notify_failures(&self) {
        self.0.notify_cleared.store(true, Ordering::Relaxed);
    }

    /// Whether that was noted since the last call.
    pub fn take_notify_cleared(&self) -> bool {
        self.0.notify_cleared.swap(false, Ordering::Relaxed)
    }

    /// Notes whether the next reload is forced.
    pub fn force_reload(&self, is_forced: bool) {
        self.0.reload_forced.store(is_forced, Ordering::Relaxed);
    }

    /// Whether this reload is forced.
    pub fn take_reload_forced(&self) -> bool {
        self.0.reload_forced.swap(false, Ordering::Relaxed)
    }

    /// Notes that the lost addresses and routes are intended.
    pub fn accept_losses(&self) {
        self.0.losses_accepted.store(true, Ordering::Relaxed);
    }

    /// Whether that was noted since the last call.
    pub fn take_losses_accepted(&self) -> bool {
        self.0.losses_accepted.swap(false, Ordering::Relaxed)
    }
}

/// Logs how the reasons why this node is not ready for a group have changed.
pub fn log_readiness(group: &str, before: &[Message], now: &[Message]) {
    for why in now.iter().filter(|why| !before.contains(why)) {
        log_event(Level::Warning, group, &msg!(standby_obstacle, why));
    }
    if now.is_empty() && !before.is_empty() {
        log_event(Level::Notice, group, &msg!(standby_ready));
    }
}

fn of(all: &Reasons, group: usize, what: Observation) -> impl Iterator<Item = &Message> {
    all.range((group, what, Observer::Resources)..=(group, what, Observer::Outside))
        .flat_map(|(_, reasons)| reasons)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_known_after_it_has_ended() {
        let (all, begun) = (Observations::default(), Instant::now());
        let (what, why) = ((Observation::FailsFromOutside, Observer::Outside), Message::default());
        all.set(0, what, vec![why.clone()]);
        all.set(0, what, Vec::new());
        assert_eq!([0, 1].map(|group| all.failure_since(group, begun)), [Some(why), None]);
        assert_eq!(all.failure_since(0, Instant::now() + std::time::Duration::from_secs(1)), None);
    }

    #[test]
    fn an_observer_that_sees_no_fault_does_not_repeat_that_of_another() {
        let (events, engine) = latido_platform::mailbox::mailbox(8).expect("a queue");
        let all = Observations::default();
        all.0.engine.get_or_init(|| engine);
        let sent = |by, holds| {
            all.set_bare(0, (Observation::FailsFromOutside, by), holds);
            events.take().map(|event| matches!(event, SensorEvent::Observed(_, _, true)))
        };
        assert_eq!(sent(Observer::Network, true), Some(true));
        assert_eq!(sent(Observer::Network, true), Some(true));
        assert_eq!(sent(Observer::Outside, false), None);
        assert_eq!(sent(Observer::Network, false), Some(false));
    }
}
