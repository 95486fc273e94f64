//! The tracked checks that only an owner can pass, because its group starts what they test.
//!
//! Such a check is recognised when it has failed on a standby, and passes soon after the group has
//! arrived. From then on it does not count while none of its groups runs here. If it passes on a
//! standby after all, or fails on the owner, it counts again.
use super::facts::Facts;
use super::tracking::{record, turn_length};
use latido_config::TrackedCheck;
use latido_core::id::{GroupId, GroupSet};
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// How long a check must pass on a standby before it counts there again. A service that a notify
/// program stops runs on for a moment.
const STANDBY_PROOF: Duration = Duration::from_secs(120);

/// What is known of one check.
#[derive(Clone, Debug, Default, PartialEq)]
struct CheckHistory {
    is_owner_only: bool,
    /// Whether it fails, once there is a result.
    fails: Option<bool>,
    /// Whether one of its groups runs here, and for how long that has been so.
    is_owner: bool,
    role_lasted: Duration,
    /// It was failing when the group arrived.
    failed_on_arrival: bool,
    /// The group has just arrived, and has not fixed it yet. It may still pass from the last time.
    is_starting: bool,
}

impl CheckHistory {
    /// Takes whether one of its groups runs here. Returns whether that has changed.
    fn set_role(&mut self, is_owner: bool) -> bool {
        let has_changed = std::mem::replace(&mut self.is_owner, is_owner) != is_owner;
        if has_changed {
            self.failed_on_arrival = is_owner && self.fails == Some(true);
            self.is_starting = is_owner && self.fails.is_some();
        }
        has_changed
    }

    fn learn(&mut self, grace: Duration) {
        self.failed_on_arrival |=
            self.fails == Some(true) && self.is_owner && self.is_excused(grace);
        if self.fails == Some(false) && self.is_owner {
            let is_soon = self.role_lasted <= 2 * grace;
            self.is_starting &= !self.failed_on_arrival;
            self.is_owner_only |= std::mem::take(&mut self.failed_on_arrival) && is_soon;
        } else if self.fails == Some(false) && self.role_lasted >= STANDBY_PROOF {
            self.is_owner_only = false;
        }
    }

    /// A check that fails on the owner may show a real fault, which the group's departure hides.
    fn doubt(&mut self, grace: Duration) {
        self.is_owner_only &= !self.is_owner || self.fails != Some(true) || self.is_excused(grace);
    }

    /// Whether a failure does not count now.
    fn is_excused(&self, grace: Duration) -> bool {
        self.is_owner_only && (!self.is_owner || self.is_starting && self.role_lasted < grace)
    }
}

#[derive(Debug, Default)]
struct WatchedCheck {
    history: CheckHistory,
    role_since: Option<Instant>,
    answer: Message,
    is_excused: bool,
}

/// The tracked checks of this node, by their conditions.
#[derive(Debug, Default)]
pub struct OwnerChecks(Mutex<BTreeMap<String, WatchedCheck>>);

impl OwnerChecks {
    /// Takes what an earlier engine has learnt.
    pub(crate) fn restore(&self, learnt: &BTreeSet<String>, facts: &Facts) {
        for check in facts.tracked.iter().filter(|it| learnt.contains(&it.condition)) {
            lock(&self.0).entry(check.condition.clone()).or_default().history.is_owner_only = true;
        }
    }

    pub(crate) fn learnt(&self) -> BTreeSet<String> {
        let all = lock(&self.0);
        all.iter().filter(|(_, it)| it.history.is_owner_only).map(|it| it.0.clone()).collect()
    }

    /// Takes a result, and sets the check's condition. `bad_for_ms`: `None` if it passes.
    pub(crate) fn take(
        &self,
        check: &TrackedCheck,
        (bad_for_ms, answer): (Option<u64>, Message),
        facts: &Facts,
    ) {
        let mut all = lock(&self.0);
        let known = all.entry(check.condition.clone()).or_default();
        (known.history.fails, known.answer) = (Some(bad_for_ms.is_some()), answer);
        known.update(check, facts);
        known.publish(check, bad_for_ms, facts);
        facts.trials.wake();
    }

    /// Whether a check of the group has yet to pass, and only does not count.
    pub(crate) fn is_pending(&self, group: usize, facts: &Facts) -> bool {
        let all = lock(&self.0);
        let own = facts.tracked.iter().filter(|it| it.groups.iter().any(|one| one.0 == group));
        let mut known = own.filter_map(|check| all.get(&check.condition));
        known.any(|it| it.is_excused && it.history.fails == Some(true))
    }

    /// Takes the groups that run here. Returns whether a check's grace time is running.
    pub(crate) fn review(&self, running: GroupSet, facts: &Facts) -> bool {
        let (mut all, mut is_timed) = (lock(&self.0), false);
        for check in &facts.tracked {
            let known = all.entry(check.condition.clone()).or_default();
            let mut groups = check.groups.iter().filter_map(|(index, _)| GroupId::new(*index));
            let is_owner = groups.any(|id| running.contains(id));
            if known.history.set_role(is_owner) {
                known.role_since = Some(Instant::now());
            }
            let was_excused = known.is_excused;
            known.update(check, facts);
            if known.is_excused != was_excused && known.history.fails == Some(true) {
                known.publish(check, Some(0), facts);
            }
            is_timed |= known.is_excused && is_owner;
        }
        is_timed
    }
}

impl WatchedCheck {
    fn update(&mut self, check: &TrackedCheck, facts: &Facts) {
        let grace = turn_length(check);
        self.history.role_lasted = self.role_since.get_or_insert_with(Instant::now).elapsed();
        self.history.learn(grace);
        // The role may be a moment old.
        if check.groups.iter().any(|(group, _)| !facts.resource_board.has_stopped(*group)) {
            self.history.doubt(grace);
        }
        // A required check must pass before the group may start, so none is of this kind.
        self.is_excused = !check.is_required() && self.history.is_excused(grace);
    }

    fn publish(&self, check: &TrackedCheck, bad_for_ms: Option<u64>, facts: &Facts) {
        match bad_for_ms.is_some() && self.is_excused {
            true => record(check, None, &msg!(tracking_owner_only), &facts.conditions),
            false => record(check, bad_for_ms, &self.answer, &facts.conditions),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a failure on a standby is excused after these steps: whether the node is the owner,
    /// for how many seconds, and whether the check fails.
    fn is_excused_after(steps: &[(bool, u64, bool)]) -> bool {
        let (mut history, grace) = (CheckHistory::default(), Duration::from_secs(10));
        for &(is_owner, seconds, fails) in steps.iter().chain(&[(false, 0, true)]) {
            history.set_role(is_owner);
            (history.role_lasted, history.fails) = (Duration::from_secs(seconds), Some(fails));
            history.learn(grace);
            history.doubt(grace);
        }
        history.is_excused(grace)
    }

    #[test]
    fn a_check_is_excused_only_after_the_arrival_of_its_group_has_cured_it() {
        let (standby, fixed) = ((false, 500, true), (true, 4, false));
        assert!(is_excused_after(&[standby, fixed]));
        assert!(is_excused_after(&[standby, fixed, (false, 5, false)]), "a slow stop");
        assert!(is_excused_after(&[standby, fixed, standby, (true, 4, true)]), "a slow start");
        let returns = [standby, fixed, (false, 2, false), (true, 0, true)];
        assert!(is_excused_after(&returns), "its stop ends just as the group returns");
        assert!(!is_excused_after(&[standby, fixed, (true, 5, true)]), "broken after its start");
        assert!(!is_excused_after(&[standby, fixed, (true, 300, true)]), "broken as the owner");
        assert!(!is_excused_after(&[standby, fixed, standby, (true, 11, true)]), "no start");
        assert!(!is_excused_after(&[standby]), "never tried");
        assert!(!is_excused_after(&[(false, 500, false), fixed]), "it passed before");
        assert!(!is_excused_after(&[standby, (true, 300, false)]), "repaired by a person");
        assert!(!is_excused_after(&[standby, fixed, (false, 500, false)]), "it passes there now");
    }
}
