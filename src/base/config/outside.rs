//! The checks of a group that another machine can run, to test the service as a client sees it.
use super::{AddressConfig, Check, CheckKind, GroupConfig, Protocol, Resource, Track, UrlParts};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

/// A standby repeats at most this many checks of a group.
const CHECKS_MAX: usize = 8;
/// The shortest interval at which it repeats a tracked check.
const TRACKED_INTERVAL: Duration = Duration::from_secs(3);

/// A transport protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Transport {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
}

impl Transport {
    /// Its name in firewall rules.
    pub fn word(self) -> &'static str {
        match self {
            Transport::Tcp => "tcp",
            Transport::Udp => "udp",
        }
    }
}

/// A port that clients connect to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ServicePort {
    /// Its protocol.
    pub transport: Transport,
    /// The port number.
    pub number: u16,
}

impl fmt::Display for ServicePort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} port {}", self.transport.word().to_uppercase(), self.number)
    }
}

/// A group's check, directed at a floating address or at a name.
#[derive(Clone, Debug)]
pub struct OutsideCheck {
    /// The check to run.
    pub check: Check,
    /// The original check targets `localhost`, so the service may be for local use only.
    pub from_loopback: bool,
    /// The [subject](Track::subject) of the original check, if that is a tracked one.
    pub tracked: Option<String>,
}

impl CheckKind {
    /// The target host of a network check.
    pub fn host(&self) -> Option<&str> {
        match self {
            CheckKind::Service { host, .. } | CheckKind::Dns { host, .. } => Some(host),
            CheckKind::Icmp { host } => Some(host),
            CheckKind::Http { url, .. } => Some(UrlParts::of(url).host_and_port()?.0),
            _ => None,
        }
    }

    /// The target port of a network check.
    pub fn port(&self) -> Option<ServicePort> {
        let (transport, number) = match self {
            CheckKind::Service { protocol: Protocol::Ntp, port, .. }
            | CheckKind::Dns { port, .. } => (Transport::Udp, *port),
            CheckKind::Service { port, .. } => (Transport::Tcp, *port),
            CheckKind::Http { url, .. } => (Transport::Tcp, UrlParts::of(url).host_and_port()?.1),
            _ => return None,
        };
        Some(ServicePort { transport, number })
    }
}

impl GroupConfig {
    /// The checks that a standby repeats. One with a host name counts only while that name resolves
    /// to a floating address of the group.
    pub fn outside_checks(&self) -> Vec<OutsideCheck> {
        let floating: Vec<IpAddr> =
            self.resources.iter().filter_map(Resource::address).map(|it| it.address).collect();
        let checks = self.resources.iter().flat_map(|resource| &resource.checks);
        let own = checks.filter_map(|check| from_outside(check, &floating));
        let tracked = self.tracks.iter().filter_map(|track| tracked_from_outside(track, &floating));
        own.chain(tracked).filter(|it| !it.check.options.owner_only).take(CHECKS_MAX).collect()
    }

    /// The ports that its checks use on its floating addresses. Clients must reach them.
    pub fn public_ports(&self) -> Vec<(ServicePort, &AddressConfig)> {
        let mut ports = Vec::new();
        for OutsideCheck { check, .. } in
            self.outside_checks().iter().filter(|it| !it.from_loopback)
        {
            let host = check.kind.host().and_then(|host| host.parse::<IpAddr>().ok());
            let mut addresses = self.resources.iter().filter_map(Resource::address);
            let found = check.kind.port().zip(addresses.find(|it| Some(it.address) == host));
            ports.extend(found.filter(|found| !ports.contains(found)));
        }
        ports
    }
}

/// A tracked check of `localhost`, slowed down so that the owner notices a failure first.
fn tracked_from_outside(track: &Track, floating: &[IpAddr]) -> Option<OutsideCheck> {
    let mut outside = from_outside(&track.check, floating)?;
    outside.check.every = track.check.every.max(TRACKED_INTERVAL);
    outside.check.fall += 1;
    outside.tracked = Some(track.subject());
    (outside.from_loopback && !track.invert && track.nodes.is_empty()).then_some(outside)
}

fn from_outside(check: &Check, floating: &[IpAddr]) -> Option<OutsideCheck> {
    let (host, first) = (check.kind.host()?, *floating.first()?);
    let address = host.parse::<IpAddr>().ok();
    if host == "localhost" || address.is_some_and(|address| address.is_loopback()) {
        let check = redirected(check, first)?;
        return Some(OutsideCheck { check, from_loopback: true, tracked: None });
    }
    let may_float = address.is_none_or(|address| floating.contains(&address));
    may_float.then(|| OutsideCheck { check: check.clone(), from_loopback: false, tracked: None })
}

/// The same check against another address.
fn redirected(check: &Check, to: IpAddr) -> Option<Check> {
    let mut check = check.clone();
    let port = check.kind.port();
    match &mut check.kind {
        CheckKind::Service { host, .. }
        | CheckKind::Dns { host, .. }
        | CheckKind::Icmp { host } => {
            *host = to.to_string();
        }
        CheckKind::Http { url, .. } => {
            let UrlParts { scheme, login, server, path, query, .. } = UrlParts::of(url);
            check.options.host.get_or_insert_with(|| server.to_owned());
            let login = login.map_or(String::new(), |login| format!("{login}@"));
            let query = query.map_or(String::new(), |query| format!("?{query}"));
            let server = std::net::SocketAddr::new(to, port?.number);
            *url = format!("{scheme}://{login}{server}{path}{query}");
        }
        _ => return None,
    }
    Some(check)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outside(url: &str) -> Option<(String, bool)> {
        let url = url.to_owned();
        let check = Check::new(CheckKind::Http { url, status: None, contains: None, verify: true });
        let found = from_outside(&check, &[IpAddr::from([192, 168, 0, 20])])?;
        let CheckKind::Http { url, .. } = found.check.kind else { return None };
        Some((url, found.from_loopback))
    }

    #[test]
    fn only_checks_that_may_go_to_a_floating_address_are_repeated() {
        for same in ["http://192.168.0.20/", "https://www.example.org/a"] {
            assert_eq!(outside(same), Some((same.into(), false)));
        }
        assert_eq!(outside("http://192.168.0.7/"), None);
        assert_eq!(outside("http://localhost/"), Some(("http://192.168.0.20:80/".into(), true)));
        let moved = "https://a:b@192.168.0.20:8443/up?x=1";
        assert_eq!(outside("https://a:b@[::1]:8443/up?x=1"), Some((moved.into(), true)));
    }
}
