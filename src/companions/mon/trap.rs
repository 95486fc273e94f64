//! Traps: reports of a service's state, in one UDP datagram of `key=value` lines.
//!
//! mon's senders include the password in clear text. Latido instead uses the password to encrypt
//! the whole trap and a timestamp, so that the trap cannot be read, modified or replayed.
use super::escape::{escape, unescape};
use super::now::MonTime;
use super::scheduler::{RunResult, Scheduler, ServiceAction};
use latido_config::monitor::Auth;
use latido_platform::host_names;
use latido_platform::password;
use latido_platform::seal::{from_hex, open, seal, to_hex};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The oldest format version that mon accepts.
const VERSION: f64 = 0.3807;
/// The allowed clock skew for encrypted traps, in seconds.
const CLOCK_SKEW_MAX: u64 = 300;
/// The maximum number of traps remembered for replay detection.
const SEEN_MAX: usize = 1 << 18;
/// The limit for summary and detail, in bytes: thousands of traps may be queued for another node.
const TEXT_MAX: usize = 4 << 10;

/// The contents of a trap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trap {
    /// The watch that the trap is addressed to.
    pub watch: String,
    /// The service.
    pub service: String,
    /// Like a monitor's exit code: 0 is healthy.
    pub status: i32,
    /// A one-line summary.
    pub summary: String,
    /// The lines of detail that follow the summary.
    pub detail: String,
}

impl Trap {
    /// Encodes the trap as a datagram sent at the Unix time `time`. The datagram is encrypted if a
    /// user and their `auth.cf` password are given.
    pub fn datagram(&self, time: u64, user: Option<(&str, &str)>) -> String {
        let Trap { watch, service, status, summary, detail } = self;
        let [watch, service, summary, detail] =
            [watch, service, summary, detail].map(|it| escape(it));
        let kind = u8::from(*status == 0);
        let text = format!(
            "pro='{VERSION}'\nspc='{kind}'\nseq='0'\ntyp='trap'\ngrp='{watch}'\nsvc='{service}'\n\
             sta='{status}'\ntsp='{time}'\nsum='{summary}'\ndtl='{detail}'\n"
        );
        let Some((user, password)) = user else { return text };
        let sealed = to_hex(&seal(&key(password), user.as_bytes(), text.as_bytes()));
        format!("usr='{}'\nsealed='{sealed}'\n", escape(user))
    }

    /// The command that delivers the trap to the local companion.
    pub fn command(&self) -> String {
        format!("trap {}", escape(&self.datagram(0, None)))
    }

    /// Parses a datagram.
    pub(super) fn read(text: &str) -> Result<Trap, String> {
        let field = |key: &str| field(text, key).unwrap_or_default();
        if !field("pro").parse().is_ok_and(|version: f64| version >= VERSION) {
            return Err("it is not in mon's format".to_owned());
        }
        let status = field("sta").trim().parse().map_err(|_| "it has no status".to_owned())?;
        let summary = field("sum").trim_end_matches('\n').to_owned();
        Ok(Trap {
            watch: field("grp"),
            service: field("svc"),
            status,
            summary,
            detail: field("dtl"),
        })
    }

    /// Delivers the trap to its service, falling back to the watch `default`.
    pub(super) fn deliver(
        &self,
        from: &str,
        scheduler: &mut Scheduler,
        now: &MonTime,
    ) -> Result<(), String> {
        let Trap { watch, service, status, summary, detail } = self;
        let names =
            [format!("{watch} {service}"), format!("default {service}"), "default default".into()];
        let meant = super::service_state::one_line(&format!("{watch}:{service}"));
        let Some(found) = names.iter().position(|name| scheduler.find(name).is_some()) else {
            return Err(format!("unknown service {meant}"));
        };
        let mut output = format!("{summary}\n{detail}");
        output.truncate(output.floor_char_boundary(TEXT_MAX));
        let action = ServiceAction {
            service: names[found].clone(),
            what: "trap".to_owned(),
            outcome: RunResult::of(*status, output),
            from: from.to_owned(),
            intended: (found > 0).then_some(meant),
            waits_since: 0,
        };
        scheduler.submit(action, now);
        Ok(())
    }
}

fn field(text: &str, key: &str) -> Option<String> {
    let value = text.lines().rev().find_map(|line| line.strip_prefix(key)?.strip_prefix('='));
    value.map(unescape)
}

fn key(password: &str) -> [(u8, [u8; 32]); 1] {
    [(1, Sha256::digest(format!("latido trap key v1 {password}")).into())]
}

/// Accepts the traps that `auth.cf` allows.
pub(super) struct TrapFilter {
    /// Each rule's host address (`None` matches any host), user and password.
    rules: Vec<(Option<IpAddr>, String, String)>,
    /// Whether clear-text passwords are accepted.
    clear: bool,
    /// Verified passwords, cached by their `auth.cf` entry because crypt(3) is deliberately slow.
    verified: BTreeMap<String, String>,
    /// Recently accepted encrypted traps: timestamp and part of the nonce.
    seen: BTreeSet<(u64, [u8; 8])>,
}

impl TrapFilter {
    /// Resolves the host names, which may block.
    pub(super) fn new(auth: &Auth, clear: bool, before: Option<TrapFilter>) -> TrapFilter {
        // As in mon, rules for `*` override all per-host rules.
        let for_all = auth.traps.iter().any(|[host, ..]| host == "*");
        let mut rules = Vec::new();
        for [host, user, password] in
            auth.traps.iter().filter(|[host, ..]| (host == "*") == for_all)
        {
            let addresses: Vec<Option<IpAddr>> = match for_all {
                true => vec![None],
                false => {
                    let found = host_names::resolve(host, 0).into_iter().flatten();
                    found.map(|address| Some(address.ip())).collect()
                }
            };
            rules.extend(addresses.into_iter().map(|it| (it, user.clone(), password.clone())));
        }
        let seen = before.map(|filter| filter.seen).unwrap_or_default();
        TrapFilter { rules, clear, verified: BTreeMap::new(), seen }
    }

    /// Parses and authorizes a trap. Returns the trap, or the reason for rejecting it.
    pub(super) fn admit(
        &mut self,
        text: &str,
        from: IpAddr,
        now: &MonTime,
    ) -> Result<Trap, String> {
        let ours = self.rules.iter().filter(|(host, ..)| host.is_none_or(|host| host == from));
        let ours: Vec<_> = ours.map(|(_, user, password)| (user.as_str(), password)).collect();
        let (user, sealed) = (field(text, "usr").unwrap_or_default(), field(text, "sealed"));
        if sealed.is_none() && ours.iter().any(|(user, _)| *user == "*") {
            return Trap::read(text);
        }
        let Some(known) = ours.iter().find(|(name, _)| *name == user).map(|it| it.1.clone()) else {
            return Err("no line in the trap section of auth.cf allows it".to_owned());
        };
        if let Some(sealed) = sealed {
            return self.unseal(&sealed, (&user, &known), now);
        }
        if !self.clear {
            return Err("clear-text passwords require `clear_passwords`".to_owned());
        }
        let given = field(text, "pas").unwrap_or_default();
        let was_verified =
            self.verified.get(&known).is_some_and(|it| password::is_same(it, &given));
        if !(was_verified || password::is_same(&known, &given) || password::fits(&given, &known)) {
            return Err("wrong password".to_owned());
        }
        self.verified.insert(known, given);
        Trap::read(text)
    }

    fn unseal(
        &mut self,
        sealed: &str,
        (user, known): (&str, &str),
        now: &MonTime,
    ) -> Result<Trap, String> {
        let sealed = from_hex(sealed).unwrap_or_default();
        let text = open(&key(known), user.as_bytes(), &sealed).ok_or("wrong password")?;
        let text = String::from_utf8_lossy(&text);
        let time: u64 = field(&text, "tsp").and_then(|time| time.parse().ok()).unwrap_or(0);
        if time.abs_diff(now.wall) > CLOCK_SKEW_MAX {
            return Err("timestamp out of range: synchronise both clocks".to_owned());
        }
        while self.seen.first().is_some_and(|(oldest, _)| now.since(*oldest) > CLOCK_SKEW_MAX) {
            self.seen.pop_first();
        }
        let nonce = sealed.get(1..9).and_then(|part| part.try_into().ok()).unwrap_or_default();
        if self.seen.len() >= SEEN_MAX || !self.seen.insert((time, nonce)) {
            return Err("it is a duplicate".to_owned());
        }
        Trap::read(&text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_traps_allowed_by_auth_cf_are_accepted() {
        let rule = |host: &str, user: &str, word: &str| [host, user, word].map(str::to_owned);
        // The crypt(3) hash of `secret`.
        let traps = vec![rule("127.0.0.1", "*", "*"), rule("192.0.2.7", "cron", "abNANd1rDfiNc")];
        let auth = Auth { traps, ..Auth::default() };
        let trap = Trap { status: 2, summary: "it's\tfull".into(), ..Trap::default() };
        let now = MonTime::at(1_800_000_000, 0);
        let [here, there, stranger] =
            ["127.0.0.1", "192.0.2.7", "192.0.2.8"].map(|it| it.parse().unwrap());
        let plain = trap.datagram(now.wall, None);
        let clear = |word: &str| format!("{plain}usr='cron'\npas='{word}'\n");
        let sealed = |word: &str, age| trap.datagram(now.wall - age, Some(("cron", word)));

        let mut filter = TrapFilter::new(&auth, false, None);
        assert_eq!(filter.admit(&plain, here, &now), Ok(trap.clone()));
        let good = sealed("abNANd1rDfiNc", 0);
        assert!(filter.admit(&good, stranger, &now).is_err());
        assert_eq!(filter.admit(&good, there, &now), Ok(trap.clone()));
        for text in
            [good, plain.clone(), clear("secret"), sealed("other", 0), sealed("abNANd1rDfiNc", 301)]
        {
            assert!(filter.admit(&text, there, &now).is_err(), "{text}");
        }
        let mut filter = TrapFilter::new(&auth, true, None);
        assert_eq!(filter.admit(&clear("secret"), there, &now), Ok(trap));
        assert!(filter.admit(&clear("guess"), there, &now).is_err());
        assert!(filter.admit(&clear(""), there, &now).is_err());
    }
}
