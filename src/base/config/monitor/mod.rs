//! Settings of monitored services and their alerts: `[monitor]` and `[[watch]]` of `latido.toml`,
//! and mon's `mon.cf` and `auth.cf`.
//!
//! Both kinds of files use mon's keywords (`keywords.rs`), and both become a [`MonPlan`]. The plan
//! keeps the original text of each value, for serialisation and for display to mon's clients.
mod auth_cf;
mod builtin;
mod depend;
pub(super) mod keywords;
mod m4;
mod mon_cf;
mod options;
pub mod pattern;
mod period;
mod programs;
mod write;

pub use crate::secrets::command_words as words;
pub use auth_cf::{Auth, FREE_COMMANDS};
pub use builtin::{Builtin, BuiltinCall, Dns, MonitorKind};
pub use depend::{depends_on, holds};
pub use keywords::{AlertAfter, Sameness};
pub(super) use mon_cf::is_variable;
pub use mon_cf::{complete_plan, read_mon_cf};
pub use period::{Moment, is_in_period};
pub use programs::{AlertBy, MonitorBy};

use super::Check;
use keywords::{alert_after, alert_every, flag, range, seconds};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

/// The port of mon's clients (TCP) and of its traps (UDP).
pub const MON_PORT: u16 = 2583;
/// The TCP port on which nodes exchange the state of watched services.
pub const WATCH_PORT: u16 = 7696;
/// The limit on concurrent monitors, regardless of `maxprocs`.
pub const MONITORS_MAX: u64 = 128;
/// The placeholder for each host in a watch's check.
pub const EACH_HOST: &str = "{host}";

/// Keywords with their validated values, sorted by keyword. Repeated keywords keep their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MonSettings(Vec<(&'static str, String)>);

impl MonSettings {
    /// The value of a keyword.
    pub fn text(&self, keyword: &str) -> Option<&str> {
        self.all(keyword).next()
    }

    /// The values of a repeatable keyword.
    pub fn all<'a>(&'a self, keyword: &str) -> impl Iterator<Item = &'a str> {
        let named = self.0.iter().filter(move |(known, _)| *known == keyword);
        named.map(|(_, value)| value.as_str())
    }

    /// The value of a keyword as a duration in seconds.
    pub fn seconds(&self, keyword: &str) -> Option<u64> {
        seconds(self.text(keyword)?)
    }

    /// Parses the value of `keyword` as a number.
    pub fn count(&self, keyword: &str) -> Option<u64> {
        self.text(keyword)?.parse().ok()
    }

    /// Whether the flag `keyword` is enabled.
    pub fn is_on(&self, keyword: &str) -> bool {
        self.text(keyword).and_then(flag).unwrap_or(false)
    }

    /// Copies the keywords that are set only in `others`.
    pub(super) fn inherit(&mut self, others: &MonSettings) {
        let missing = others.0.iter().filter(|(keyword, _)| self.text(keyword).is_none());
        let missing: Vec<_> = missing.cloned().collect();
        self.0.extend(missing);
        self.sort();
    }

    /// Sorts by keyword, so that equality does not depend on the order in the file.
    fn sort(&mut self) {
        self.0.sort_by_key(|(keyword, _)| *keyword);
    }
}

/// The complete settings of the mon companion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MonPlan {
    /// `[monitor]`, and mon's global variables.
    pub settings: MonSettings,
    /// The watches, each with its hosts and services.
    pub watches: Vec<Watch>,
    /// mon's `alias` blocks: each name with its lines.
    pub aliases: Vec<(String, Vec<String>)>,
    /// Views for clients: a name and its watches.
    pub views: Vec<(String, Vec<String>)>,
}

/// Hosts and their services: mon's `hostgroup` with its `watch`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Watch {
    /// The service's name.
    pub name: String,
    /// Host names or IP addresses.
    pub hosts: Vec<String>,
    /// Empty for a plain host group.
    pub services: Vec<Service>,
}

/// A service that is checked on the hosts, or reported by traps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Service {
    /// The service's name.
    pub name: String,
    /// Its monitor and schedule.
    pub settings: MonSettings,
    /// The built-in check, if no monitor is named.
    pub check: Option<Check>,
    /// Environment variables for monitors and alerts, as `NAME=value`.
    pub environment: Vec<String>,
    /// Its alerts, by time period.
    pub periods: Vec<Period>,
}

/// A time period and the alerts that are sent during it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Period {
    /// Its label, or its time specification if it has no label.
    pub name: String,
    /// Its time specification, for [`is_in_period`].
    pub when: String,
    /// The period's alerts and their frequency.
    pub settings: MonSettings,
}

/// The node that checks a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum On<'a> {
    /// The owner of this group; `None`: the owner of the first group.
    Owner(Option<&'a str>),
    /// A node that does not own the first group.
    Standby,
    /// Every node.
    All,
}

/// What is suppressed while a service's dependencies fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dependency {
    /// Its alerts.
    Alerts,
    /// Its checks.
    Monitor,
    /// Its checks of the hosts on which the dependency fails.
    Hosts,
}

impl MonPlan {
    /// Whether the companion is needed.
    pub fn is_wanted(&self) -> bool {
        !self.watches.is_empty() || self.settings.text("mon_cf").is_some()
    }

    /// Looks up a watch by name.
    pub fn watch(&self, name: &str) -> Option<&Watch> {
        self.watches.iter().find(|watch| watch.name == name)
    }

    /// Looks up a service by watch name and service name.
    pub fn service(&self, watch: &str, service: &str) -> Option<&Service> {
        self.watch(watch)?.services.iter().find(|known| known.name == service)
    }

    /// Every service with its watch.
    pub fn services(&self) -> impl Iterator<Item = (&Watch, &Service)> {
        let all = self.watches.iter();
        all.flat_map(|watch| watch.services.iter().map(move |service| (watch, service)))
    }

    /// The node that checks a service. A service that sets a condition is checked on every node.
    pub fn on<'a>(&'a self, service: &'a Service) -> On<'a> {
        match service.settings.text("on").or(self.settings.text("on")) {
            _ if service.settings.text("condition").is_some() => On::All,
            Some("all") => On::All,
            Some("standby") => On::Standby,
            group => On::Owner(group),
        }
    }

    /// Resolves the path setting `keyword` with mon's defaults and base directories.
    pub fn path(&self, keyword: &str) -> PathBuf {
        let (base, usual) = match keyword {
            "basedir" => return self.settings.text(keyword).unwrap_or("/usr/lib/mon").into(),
            "cfbasedir" => return self.settings.text(keyword).unwrap_or("/etc/mon").into(),
            "statedir" => ("basedir", "/var/lib/mon"),
            "logdir" => ("basedir", "/var/log/mon"),
            "authfile" => ("cfbasedir", "auth.cf"),
            "userfile" => ("cfbasedir", "monusers.cf"),
            "dtlogfile" => ("logdir", "downtime.log"),
            _ => ("logdir", ""),
        };
        self.path(base).join(Path::new(self.settings.text(keyword).unwrap_or(usual)))
    }
}

impl Service {
    /// Seconds between checks; `None` if the service only receives traps.
    pub fn interval(&self, failing: bool) -> Option<u64> {
        let usual = match &self.check {
            Some(check) => Some(check.every.as_secs().max(1)),
            None => self.settings.text("monitor").and(Some(60)),
        };
        let soon = self.settings.seconds("failure_interval").filter(|_| failing);
        usual.map(|usual| soon.or(self.settings.seconds("interval")).unwrap_or(usual))
    }

    /// The dependency expression of this kind, for [`holds`].
    pub fn dependency(&self, of: Dependency) -> Option<&str> {
        let (behavior, own) = match of {
            Dependency::Alerts => ("a", "alertdepend"),
            Dependency::Monitor => ("m", "monitordepend"),
            Dependency::Hosts => ("hm", "hostdepend"),
        };
        let meant = self.settings.text("dep_behavior").unwrap_or("a") == behavior;
        self.settings.text("depend").filter(|_| meant).or(self.settings.text(own))
    }

    /// The command lines of all the service's alerts, without the `exit=` prefix.
    pub fn alerts(&self) -> impl Iterator<Item = &str> {
        let of_periods = self.periods.iter().flat_map(|period| {
            let alerts = period.settings.0.iter().filter(|(word, _)| word.ends_with("alert"));
            alerts.map(|(_, line)| keywords::alert(line).1)
        });
        of_periods.chain(self.settings.text("redistribute"))
    }
}

impl Period {
    /// `alertevery`: the seconds before an alert is repeated, and how alerts are compared.
    pub fn every(&self) -> Option<(u64, Sameness)> {
        alert_every(self.settings.text("alertevery")?)
    }

    /// The threshold for the first alert (`alertafter`).
    pub fn after(&self) -> Option<AlertAfter> {
        alert_after(self.settings.text("alertafter")?)
    }

    /// The exit codes that trigger alerts; `None`: all.
    pub fn exits(&self) -> Option<RangeInclusive<i32>> {
        range(self.settings.text("alertexitrange")?)
    }

    /// The commands of a keyword (`alert`, `upalert` …) that apply to this exit code.
    pub fn alerts<'a>(&'a self, keyword: &str, exit: i32) -> impl Iterator<Item = &'a str> {
        let all = self.settings.all(keyword).map(keywords::alert);
        let meant =
            all.filter(move |(exits, _)| exits.as_ref().is_none_or(|it| it.contains(&exit)));
        meant.map(|(_, command)| command)
    }
}
