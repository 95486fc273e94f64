//! The directives for reference hosts: `ping`, `ping6`, `ping_group`, `deadping` and `respawn …
//! ipfail`.
//!
//! In Heartbeat, ping nodes only had an effect through ipfail, which moved groups. In Latido they
//! also hold back a takeover by a node that reaches fewer of them than its peer, with or without
//! ipfail.
use super::ConfigWord;
use super::hacf::time;
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::references::{RawReferences, Settle};
use latido_config::values;
use std::time::Duration;

/// The reference host settings in `ha.cf`.
#[derive(Default)]
pub(super) struct HaCfReferences {
    lists: Vec<Vec<Located<String>>>,
    at: Option<At>,
    dead: Option<Located<Duration>>,
    ipfail: Option<At>,
}

impl HaCfReferences {
    /// Reads a `ping`, `ping6` or `ping_group` line.
    pub(super) fn read(
        &mut self,
        name: ConfigWord,
        words: &[ConfigWord],
        report: &mut Diagnostics,
    ) {
        let group = name.text == "ping_group";
        // The first word of a ping_group is its name.
        let words = if group { words.get(1..).unwrap_or(&[]) } else { words };
        if words.is_empty() {
            let message = format!("{} has no address", name.text);
            let fix = "add one that both nodes should reach, such as the router";
            report.error(name.at, message, fix);
            return;
        }
        let mut hosts = Vec::new();
        for word in words {
            if self.lists.iter().flatten().chain(&hosts).any(|host| host.value == word.text) {
                let message = format!("{} is listed twice", word.text);
                report.warning(word.at, message, "list it once");
                continue;
            }
            hosts.push(Located::new(word.text.to_string(), word.at));
        }
        // Invalid addresses are reported during validation.
        if name.text == "ping6" {
            for host in hosts.iter().filter(|host| values::is_ipv4(&host.value)) {
                let message = format!("{} is not an IPv6 address", host.value);
                report.error(host.at, message, "write `ping` instead of `ping6`");
            }
        }
        self.at.get_or_insert(name.at);
        if group {
            self.lists.extend((!hosts.is_empty()).then_some(hosts));
        } else {
            self.lists.extend(hosts.into_iter().map(|host| vec![host]));
        }
    }

    /// Reads a `deadping` line.
    pub(super) fn read_dead(
        &mut self,
        name: ConfigWord,
        words: &[ConfigWord],
        report: &mut Diagnostics,
    ) {
        self.dead = time(name, words, report).or(self.dead.take());
    }

    /// Reads a `respawn` line for ipfail; returns false for any other program.
    pub(super) fn read_ipfail(&mut self, words: &[ConfigWord]) -> bool {
        let program = words.get(1).filter(|word| word.text.starts_with('/'));
        let found = program.filter(|word| word.text.rsplit('/').next() == Some("ipfail"));
        self.ipfail = found.map(|word| word.at).or(self.ipfail);
        found.is_some()
    }

    /// Builds the settings once the whole file is read.
    pub(super) fn finish(
        self,
        keepalive: Duration,
        deadtime: Duration,
        report: &mut Diagnostics,
    ) -> RawReferences {
        let Some(at) = self.at else {
            if let Some(at) = self.ipfail {
                let message = "ipfail has no effect without reference hosts";
                report.warning(at, message, "add some with `ping`, or remove the line");
            }
            if let Some(dead) = self.dead {
                let message = "deadping is not used: there are no reference hosts";
                report.warning(dead.at, message, "add some with `ping`, or remove the line");
            }
            return RawReferences::default();
        };
        let dead = self.dead.unwrap_or(Located::new(deadtime.max(Duration::from_secs(1)), at));
        // Heartbeat pinged once per keepalive interval.
        let interval = Located::new(keepalive.min(dead.value / 5), dead.at);
        RawReferences {
            at: Some(at),
            hosts: self.lists,
            interval: Some(interval),
            dead: Some(dead),
            settle: if self.ipfail.is_some() { Settle::Usual } else { Settle::Never },
        }
    }
}
