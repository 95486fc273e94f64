//! Settings for reference hosts, which show whether this node is still connected, and for probing
//! an address before a takeover.
use super::diagnostic::{At, Diagnostics, Located};
use super::raw::RawGroup;
use super::write::{RawToml, ToToml, entry};
use super::{Link, Medium, NodeConfig, ResourceSpec, Rule, Timing, format_duration, values};
use std::net::IpAddr;
use std::time::Duration;

/// Maximum number of references; each is a host or a list of hosts.
const REFERENCES_MAX: usize = 16;
/// Maximum number of hosts in all references.
const HOSTS_MAX: usize = 64;
/// The lowest default for `dead`. Routers answer pings at low priority, so a shorter silence means
/// little. While a peer is late, reference hosts are pinged more often regardless.
const DEAD_MIN: Duration = Duration::from_secs(1);
const INTERVAL_MAX: Duration = Duration::from_secs(1);
const FIX: &str =
    "use a host on the client network that both nodes should reach: a router or switch";

/// The reference hosts, which show whether this node is connected (Heartbeat's `ping` nodes).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct References {
    /// The references. Each is reachable if any of its hosts (addresses or names) responds.
    pub hosts: Vec<Vec<String>>,
    /// The interval between echo requests to a host.
    pub interval: Duration,
    /// A host is unreachable after this long without a reply (Heartbeat's `deadping`).
    pub dead: Duration,
    /// How long another node must reach more references before groups move to it. With `None`,
    /// references only hold back takeovers, as in Heartbeat without `ipfail`.
    pub settle: Option<Duration>,
}

impl References {
    /// The display name of a reference: `192.168.0.1`, `192.168.0.2 or 192.168.0.3`.
    pub fn name(&self, index: usize) -> String {
        self.hosts.get(index).map_or_else(String::new, |hosts| hosts.join(" or "))
    }
}

/// The references before validation; unset durations have defaults.
#[derive(Default)]
pub struct RawReferences {
    /// The source location of the references, if any are configured.
    pub at: Option<At>,
    /// The hosts of each reference.
    pub hosts: Vec<Vec<Located<String>>>,
    /// The time between pings, if set.
    pub interval: Option<Located<Duration>>,
    /// The silence after which a reference is unreachable, if set.
    pub dead: Option<Located<Duration>>,
    /// When groups move to a node that reaches more references.
    pub settle: Settle,
}

/// When groups move to a node that reaches more references.
#[derive(Default)]
pub enum Settle {
    /// After the default time.
    #[default]
    Usual,
    /// After this time.
    After(Located<Duration>),
    /// Never.
    Never,
}

/// Validates the references and fills in their default timing.
pub(super) fn check(
    raw: &RawReferences,
    timing: &Timing,
    (groups, links): (&[RawGroup], &[Link]),
    report: &mut Diagnostics,
) -> References {
    let Some(at) = raw.at else { return References::default() };
    check_hosts(&raw.hosts, at, groups, report);
    warn_of_nodes(&raw.hosts, links, report);
    let written = |time: &Option<Located<Duration>>| time.as_ref().map(|time| time.value);
    let dead = written(&raw.dead).unwrap_or(timing.dead.max(DEAD_MIN));
    let interval = written(&raw.interval).unwrap_or((dead / 5).min(INTERVAL_MAX));
    // Default to twice `dead`: two nodes may notice the same loss `dead` plus one interval apart.
    let settle = match &raw.settle {
        Settle::Usual => Some(dead * 2),
        Settle::After(time) => Some(time.value),
        Settle::Never => None,
    };
    let place = |time: &Option<Located<Duration>>| time.as_ref().map_or(at, |time| time.at);
    let show = format_duration;
    if interval < Duration::from_millis(1) || interval > Duration::from_secs(3600) {
        let message = format!("a reference interval of {} is out of range", show(interval));
        report.error(place(&raw.interval), message, "from 1ms to 1h; a fifth of `dead` is typical");
    } else if dead <= interval * 2 {
        let message = format!(
            "the references' dead time ({}) must be more than two of their intervals ({})",
            show(dead),
            show(interval)
        );
        let here = if raw.dead.is_some() { &raw.dead } else { &raw.interval };
        report.error(place(here), message, "five intervals is typical");
    }
    if dead > Duration::from_secs(86_400) {
        report.error(place(&raw.dead), "this duration is longer than a day", "at most 24h");
    }
    if let Settle::After(time) = &raw.settle {
        if time.value > Duration::from_secs(86_400) {
            report.error(
                time.at,
                "this duration is longer than a day",
                "at most 24h, or `settle = false` for never",
            );
        } else if time.value < interval * 2 {
            let message = format!(
                "settle ({}) is shorter than two of the references' intervals ({}): groups move \
                 whenever one node notices a loss before the other",
                show(time.value),
                show(interval)
            );
            report.warning(time.at, message, format!("use {} or more", show(dead)));
        }
    }
    let hosts = |list: &Vec<Located<String>>| list.iter().map(|host| host.value.clone()).collect();
    References { hosts: raw.hosts.iter().map(hosts).collect(), interval, dead, settle }
}

fn check_hosts(
    lists: &[Vec<Located<String>>],
    at: At,
    groups: &[RawGroup],
    report: &mut Diagnostics,
) {
    if lists.is_empty() {
        report.error(at, "no reference hosts are listed", FIX);
    }
    if lists.len() > REFERENCES_MAX || lists.iter().flatten().count() > HOSTS_MAX {
        let message = format!("more than {REFERENCES_MAX} references or {HOSTS_MAX} hosts");
        report.error(at, message, "two or three are enough");
    }
    let mut seen: Vec<&str> = Vec::new();
    for host in lists.iter().flatten() {
        if let Err(fix) = values::peer(&host.value) {
            report.error(host.at, format!("`{}` is not a valid address", host.value), fix);
        } else if let Some(why) = useless(&host.value, groups) {
            report.error(host.at, format!("{} cannot be a reference host: {why}", host.value), FIX);
        }
        if seen.contains(&host.value.as_str()) {
            let message = format!("{} appears twice and would count twice", host.value);
            report.error(host.at, message, "list it once");
        }
        seen.push(&host.value);
    }
}

/// Warns about reference hosts that are also peers of a unicast link. Such a host is a cluster
/// node, so it stops responding when that node fails.
fn warn_of_nodes(lists: &[Vec<Located<String>>], links: &[Link], report: &mut Diagnostics) {
    for host in lists.iter().flatten() {
        let sends = |link: &&Link| match &link.medium {
            Medium::Unicast { peers, .. } => peers.contains(&host.value),
            _ => false,
        };
        if let Some(link) = links.iter().find(sends) {
            let message = format!(
                "{} is a cluster node (a peer of link {}): while that node is silent, it does \
                 not count as a reference host",
                host.value, link.name
            );
            report.warning(host.at, message, FIX);
        }
    }
}

/// Why a host is unsuitable for testing this node's connectivity.
fn useless(host: &str, groups: &[RawGroup]) -> Option<String> {
    let address: IpAddr = host.parse().ok()?;
    let moves =
        |kind: &ResourceSpec| matches!(kind, ResourceSpec::Address(own) if own.address == address);
    if address.is_loopback() || address.is_unspecified() {
        return Some("this address always refers to the local machine".to_string());
    }
    if address.is_multicast() || address == IpAddr::from([255; 4]) {
        return Some("it is not a unicast address".to_string());
    }
    if matches!(address, IpAddr::V6(v6) if v6.is_unicast_link_local()) {
        return Some("a link-local address is ambiguous across interfaces".to_string());
    }
    let mut resources =
        groups.iter().flat_map(|group| group.resources.iter().map(move |one| (group, one)));
    let (group, resource) = resources.find(|(_, resource)| moves(&resource.kind))?;
    let name = resource.kind.facts().name;
    Some(format!("{name} moves with group {}", group.name.value))
}

/// Whether addresses are probed before a takeover by default.
pub fn probe_by_default(rule: Rule) -> bool {
    rule == Rule::AssumeDead
}

impl NodeConfig {
    /// Formats the `[references]` table. Returns an empty string if there are no references.
    pub(super) fn references_table(&self) -> String {
        let References { hosts, interval, dead, settle } = &self.references;
        if hosts.is_empty() {
            return String::new();
        }
        let one_or_list = |hosts: &Vec<String>| match &hosts[..] {
            [one] => RawToml(one.toml()),
            _ => RawToml(hosts.toml()),
        };
        let never = "false   # groups stay; only takeovers are held back";
        entry("hosts", Vec::from_iter(hosts.iter().map(one_or_list)))
            .put("interval", interval)
            .put("dead", dead)
            .put("settle", RawToml(settle.map_or(never.into(), |time| time.toml())))
            .under("[references]")
    }
}
