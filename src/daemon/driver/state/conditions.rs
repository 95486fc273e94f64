//! The engine's table of conditions and its maintenance state.
use latido_api::conditions::{ConditionReport, Quality};
use latido_config::is_condition;
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, MessageSource, MessageTable, msg};
use latido_platform::clock;
use latido_platform::process::Wake;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

/// Maximum number of conditions.
const CONDITIONS_MAX: usize = 256;

/// Maximum length of a reason, in characters.
const WHY_MAX: usize = 400;

/// The last reported state of a condition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct ConditionEntry {
    bad: bool,
    why: String,
    /// When it entered this state, in µs since boot.
    since: u64,
    /// When it expires, unless it is reported again.
    until: Option<u64>,
    /// The message that `why` was rendered from. A stored file may lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    message: Option<MessageSource>,
}

impl ConditionEntry {
    fn quality(&self, now: Instant) -> Quality {
        match (self.until.is_some_and(|until| now.micros() >= until), self.bad) {
            (true, _) => Quality::Unknown,
            (false, true) => Quality::Bad,
            (false, false) => Quality::Good,
        }
    }
}

/// This node's conditions and maintenance mode, shared between threads.
#[derive(Clone, Debug, Default)]
pub struct Conditions(Arc<(Mutex<ConditionTable>, Condvar)>);

#[derive(Debug, Default, Serialize, Deserialize)]
struct ConditionTable {
    conditions: BTreeMap<String, ConditionEntry>,
    /// When maintenance ends, in µs since boot. `u64::MAX` if it has no time limit.
    maintained: Option<u64>,
    /// For each tracked check, the condition that holds its result and the subject of the check.
    #[serde(default)]
    tracked: Vec<(String, String)>,
    #[serde(skip)]
    changes: u64,
    #[serde(skip)]
    on_change: Option<Arc<Wake>>,
}

impl ConditionTable {
    fn next_expiry(&self) -> Option<std::time::Duration> {
        let (now, ends) = (clock::now().micros(), self.conditions.values().map(|it| it.until));
        let next = ends.chain([self.maintained]).flatten().filter(|at| *at > now).min()?;
        (next < u64::MAX).then(|| std::time::Duration::from_micros(next - now))
    }
}

impl Conditions {
    /// Sets a condition, which expires after `lasts` if that is given.
    ///
    /// # Errors
    /// The name is invalid, or there are too many conditions.
    pub fn set(
        &self,
        name: &str,
        bad: bool,
        why: &Message,
        lasts: Option<Duration>,
    ) -> Result<(), Message> {
        self.set_since(name, (bad, clock::now()), why, lasts)
    }

    /// Like `set`, for a state that began earlier.
    pub fn set_since(
        &self,
        name: &str,
        (bad, began): (bool, Instant),
        why: &Message,
        lasts: Option<Duration>,
    ) -> Result<(), Message> {
        if !is_condition(name) {
            return Err(msg!(condition_name_invalid, name));
        }
        let now = clock::now();
        let mut table = self.lock();
        if table.conditions.len() >= CONDITIONS_MAX && !table.conditions.contains_key(name) {
            return Err(msg!(condition_too_many, conditions_max = CONDITIONS_MAX));
        }
        let why = why.clone().one_line(WHY_MAX);
        let (message, why) = (why.source().cloned(), why.into());
        let until = lasts.map(|span| (now + span).micros());
        let before = table.conditions.get(name);
        let same =
            before.filter(|entry| entry.bad == bad && entry.quality(now) != Quality::Unknown);
        let since = same.map_or(began.micros(), |entry| entry.since);
        table
            .conditions
            .insert(name.to_owned(), ConditionEntry { bad, why, since, until, message });
        self.changed(table);
        Ok(())
    }

    /// Like [`Conditions::set`], with an untranslated reason.
    pub fn set_reported(
        &self,
        name: &str,
        bad: bool,
        why: &str,
        lasts: Option<Duration>,
    ) -> Result<(), String> {
        Ok(self.set(name, bad, &why.into(), lasts)?)
    }

    /// Removes a condition.
    pub fn forget(&self, name: &str) {
        let mut table = self.lock();
        if table.conditions.remove(name).is_some() {
            self.changed(table);
        }
    }

    /// Sets the tracked checks. Discards the results of checks that have changed, or every result
    /// if `all` is set.
    pub fn track(&self, tracked: Vec<(String, String)>, all: bool) {
        let mut table = self.lock();
        for old in std::mem::replace(&mut table.tracked, tracked) {
            if all || !table.tracked.contains(&old) {
                table.conditions.remove(&old.0);
                table.changes += 1;
            }
        }
    }

    /// Since when the condition has been bad, if it is.
    pub fn bad_since(&self, name: &str) -> Option<Instant> {
        self.lock()
            .conditions
            .get(name)
            .filter(|it| it.bad)
            .map(|it| Instant::from_micros(it.since))
    }

    /// Whether the condition is bad; `None` if it was never set.
    pub fn is_bad(&self, name: &str) -> Option<bool> {
        self.lock().conditions.get(name).map(|entry| entry.bad)
    }

    /// Whether none of these conditions is bad. An expired one keeps its last value, so that expiry
    /// moves no group.
    pub fn suit(&self, needs: &[String]) -> bool {
        let table = self.lock();
        !needs.iter().any(|name| table.conditions.get(name).is_some_and(|entry| entry.bad))
    }

    /// All conditions that are set or that a group `needs`. Adds their reasons to `messages`.
    pub fn report(
        &self,
        needs: &[(String, Vec<String>)],
        now: Instant,
        messages: &mut MessageTable,
    ) -> Vec<ConditionReport> {
        let table = self.lock();
        let needed = needs.iter().flat_map(|(_, names)| names);
        let mut names: Vec<&String> = table.conditions.keys().chain(needed).collect();
        names.sort();
        names.dedup();
        let report = |name: &String| {
            let entry = table.conditions.get(name);
            let by = needs.iter().filter(|(_, names)| names.contains(name));
            ConditionReport {
                name: name.clone(),
                state: entry.map_or(Quality::Unknown, |entry| entry.quality(now)).into(),
                why: entry.map_or(String::new(), |entry| {
                    messages.add(&Message::from_parts(&entry.why, entry.message.as_ref()))
                }),
                since_s: entry
                    .map_or(0, |entry| now.micros().saturating_sub(entry.since) / 1_000_000),
                needed_by: by.map(|(group, _)| group.clone()).collect(),
                required: None,
            }
        };
        names.into_iter().map(report).collect()
    }

    /// Starts maintenance with an optional time limit (`Some`), or ends it (`None`).
    pub fn maintain(&self, lasts: Option<Option<Duration>>) {
        let mut table = self.lock();
        let end =
            |lasts: Option<Duration>| lasts.map_or(u64::MAX, |it| (clock::now() + it).micros());
        table.maintained = lasts.map(end);
        self.changed(table);
    }

    /// The remaining time, or `None` outside maintenance. Without a limit it is nearly the maximum.
    pub fn maintained(&self, now: Instant) -> Option<Duration> {
        let until = self.lock().maintained?;
        (now.micros() < until).then(|| Duration::from_micros(until.saturating_sub(now.micros())))
    }

    /// Sets `wake` at each change from now on. Call this after [`recall`](Self::recall).
    pub fn wake_on_change(&self, wake: Arc<Wake>) {
        self.lock().on_change = Some(wake);
    }

    /// The time until a condition or the maintenance expires.
    pub fn next_expiry(&self) -> Option<std::time::Duration> {
        self.lock().next_expiry()
    }

    /// Serialises the table for the next engine.
    pub fn save(&self) -> Vec<u8> {
        serde_json::to_vec(&*self.lock()).unwrap_or_default()
    }

    /// Restores the table that an earlier engine of this boot saved.
    pub fn recall(&self, saved: &[u8]) {
        if let Ok(table) = serde_json::from_slice::<ConditionTable>(saved) {
            *self.lock() = table;
        }
    }

    fn changed(&self, mut table: MutexGuard<'_, ConditionTable>) {
        table.changes += 1;
        table.on_change.iter().for_each(|wake| wake.set());
        self.0.1.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, ConditionTable> {
        self.0.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expired_condition_keeps_its_effect() {
        let conditions = Conditions::default();
        let needs = ["uplink".to_owned()];
        assert!(conditions.suit(&needs), "never told");
        let span = Duration::from_millis(20);
        conditions
            .set_reported("uplink", true, "no answer\nfrom 1.1.1.1", Some(span))
            .expect("told");
        assert!(!conditions.suit(&needs) && conditions.suit(&[]));
        let needs = [("web".to_owned(), needs.to_vec())];
        let report_at = |at| conditions.report(&needs, at, &mut Default::default()).remove(0);
        let report = report_at(clock::now());
        assert!(report.state == Quality::Bad && report.why == "no answer from 1.1.1.1");
        assert_eq!(report.needed_by, ["web"]);
        assert_eq!(report_at(clock::now() + span).state, Quality::Unknown);
        assert!(!conditions.suit(&needs[0].1), "whoever told it is gone: nothing moves");
        conditions.set_reported("uplink", false, "", None).expect("told");
        assert!(conditions.suit(&needs[0].1));
        assert!(conditions.set_reported("up link", true, "", None).is_err());
    }

    #[test]
    fn conditions_survive_an_engine_restart() {
        let before = Conditions::default();
        before.set_reported("data:www", true, "behind", None).expect("told");
        before.maintain(Some(None));
        let after = Conditions::default();
        after.recall(&before.save());
        assert!(!after.suit(&["data:www".to_owned()]));
        assert!(after.maintained(clock::now()).is_some());
        after.maintain(None);
        assert!(after.maintained(clock::now()).is_none());
        after.recall(b"nonsense");
        assert!(!after.suit(&["data:www".to_owned()]), "what cannot be read changes nothing");
    }

    #[test]
    fn saved_reasons_keep_their_messages_and_files_without_them_are_read() {
        let (before, after) = (Conditions::default(), Conditions::default());
        let old = r#"{"conditions":{"old":{"bad":true,"why":"down","since":1,"until":null}}}"#;
        before.recall(old.as_bytes());
        let why = msg!(span_days, days = 2);
        before.set("new", true, &why, None).expect("a valid name");
        after.recall(&before.save());
        let mut messages = MessageTable::default();
        let all = after.report(&[], clock::now(), &mut messages);
        let reasons: Vec<Message> = all.iter().map(|one| messages.get(&one.why)).collect();
        assert_eq!(reasons, [why, "down".into()]);
    }
}
