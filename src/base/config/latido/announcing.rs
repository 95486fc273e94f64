//! The `reannounce`, `announce_check` and `neighbours` keys of a group or an address.
use super::table::TomlTable;
use crate::announcing::{Announcing, NEIGHBOURS_MAX};
use crate::diagnostic::{At, Diagnostics, Located};
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;
use toml::de::DeValue;

const EVERY_MIN: Duration = Duration::from_secs(1);
const EVERY_MAX: Duration = Duration::from_secs(86_400);

/// The announcement keys as written in the file.
#[derive(Clone, Default)]
pub(crate) struct RawAnnouncing {
    every: Option<Duration>,
    check: Option<Located<bool>>,
    neighbours: Option<Located<Vec<Ipv4Addr>>>,
}

impl RawAnnouncing {
    pub(crate) fn read(table: &TomlTable, report: &mut Diagnostics) -> RawAnnouncing {
        let check = table.boolean("announce_check", report);
        RawAnnouncing {
            every: read_every(table, report),
            check: check.map(|check| Located::new(check, table.at("announce_check"))),
            neighbours: read_neighbours(table, report),
        }
    }

    /// Takes unset keys from `other`.
    pub(crate) fn or(self, other: &RawAnnouncing) -> RawAnnouncing {
        let other = other.clone();
        RawAnnouncing {
            every: self.every.or(other.every),
            check: self.check.or(other.check),
            neighbours: self.neighbours.or(other.neighbours),
        }
    }

    /// Reports keys that do not apply to the address's family.
    pub(crate) fn check_family(&self, address: IpAddr, report: &mut Diagnostics) {
        if address.is_ipv4() {
            return;
        }
        let fix = "remove it: neighbours accept unsolicited advertisements (RFC 4861, 7.2.6)";
        let refuse = |at: At, key: &str, report: &mut Diagnostics| {
            report.error(at, format!("`{key}` does not apply to an IPv6 address"), fix);
        };
        if let Some(check) = self.check.as_ref().filter(|check| check.value) {
            refuse(check.at, "announce_check", report);
        }
        if let Some(neighbours) = &self.neighbours {
            refuse(neighbours.at, "neighbours", report);
        }
    }

    pub(crate) fn announcing(self) -> Announcing {
        let usual = Announcing::default();
        Announcing {
            every: self.every.unwrap_or(usual.every),
            check: self.check.map_or(usual.check, |check| check.value),
            neighbours: self.neighbours.map_or(usual.neighbours, |all| all.value),
        }
    }
}

fn read_every(table: &TomlTable, report: &mut Diagnostics) -> Option<Duration> {
    let value = table.value("reannounce")?;
    match value.value {
        DeValue::Boolean(false) => return Some(Duration::ZERO),
        DeValue::Integer(number) if number.as_str() == "0" => return Some(Duration::ZERO),
        _ => {}
    }
    let every = table.duration("reannounce", report)?;
    if !every.value.is_zero() && !(EVERY_MIN..=EVERY_MAX).contains(&every.value) {
        report.error(every.at, "`reannounce` is out of range", "from 1s to 24h, or 0 for never");
    }
    Some(every.value)
}

fn read_neighbours(table: &TomlTable, report: &mut Diagnostics) -> Option<Located<Vec<Ipv4Addr>>> {
    let texts = table.strings("neighbours", report)?;
    if let Some(extra) = texts.get(NEIGHBOURS_MAX) {
        let message = format!("{} neighbours: the limit is {NEIGHBOURS_MAX}", texts.len());
        report.error(extra.at, message, "list the important ones; the gateway is always checked");
    }
    let mut neighbours = Vec::new();
    for text in &texts {
        match text.value.parse::<Ipv4Addr>() {
            Ok(address) => neighbours.push(address),
            Err(_) => {
                let fix = "list neighbours by IPv4 address, such as \"192.168.0.1\"";
                report.error(text.at, format!("`{}` is not a valid IPv4 address", text.value), fix);
            }
        }
    }
    Some(Located::new(neighbours, table.at("neighbours")))
}
