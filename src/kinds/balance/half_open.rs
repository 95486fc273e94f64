//! Real servers that pass their check, but never answer the clients.
//!
//! A check goes to the server's own address. It misses a server that lacks the virtual address, or
//! has no route back. The director sees only half-open connections there. Forged SYN packets look
//! the same, so this changes no weight and moves no group. If it is true of all servers of a
//! service, the group counts as failing.
use super::plan::position;
use super::{Balancer, DirectorRole};
use latido_platform::ipvs::{Handshake, IpvsConnection, ServiceKey};
use latido_platform::thread::lock;
use std::net::SocketAddr;

/// The number of half-open connections at which a server with no other connections is reported.
const HALF_OPEN_MIN: u32 = 3;
/// The sample size. The kernel lists connections slowly, but in hash order, so the first ones are
/// representative.
const SAMPLE: usize = 2000;

/// A server for which no completed connection has been found yet.
struct Suspect {
    /// The service index and the server index.
    place: (usize, usize),
    service: ServiceKey,
    address: SocketAddr,
    half_open: u32,
}

impl Suspect {
    fn has(&self, entry: &IpvsConnection) -> bool {
        match self.service.listen().filter(|listen| listen.port() != 0) {
            Some(_) => (entry.service, entry.server) == (self.service, self.address),
            None => entry.server.ip() == self.address.ip(),
        }
    }
}

/// Updates `only_half_open` of every server.
pub(super) fn inspect(balancer: &Balancer) {
    let mut suspects = suspects(balancer);
    let mut entries = IpvsConnection::handshakes().into_iter().flatten().take(SAMPLE);
    while !suspects.is_empty()
        && let Some((entry, handshake)) = entries.next()
    {
        suspects.retain_mut(|it| {
            it.half_open += u32::from(handshake == Handshake::Unanswered && it.has(&entry));
            !(handshake == Handshake::Completed && it.has(&entry))
        });
    }
    let services = &mut lock(&balancer.state).services;
    services.iter_mut().flat_map(|it| &mut it.servers).for_each(|it| it.only_half_open = false);
    for Suspect { place, half_open, .. } in suspects {
        services[place.0].servers[place.1].only_half_open = half_open >= HALF_OPEN_MIN;
    }
}

fn suspects(balancer: &Balancer) -> Vec<Suspect> {
    let (state, mut found) = (lock(&balancer.state), Vec::new());
    for (first, (plan, config)) in state.services.iter().zip(&balancer.config.services).enumerate()
    {
        let (service, role) = (config.rule.key, state.groups[plan.group].applied);
        if role != DirectorRole::Director || matches!(service, ServiceKey::Udp(_)) {
            continue;
        }
        for (second, address) in config.servers.iter().map(|it| it.rule.address).enumerate() {
            let counts = position(&plan.kernel, address).map(|at| plan.kernel[at].1);
            if counts.is_some_and(|it| it.active >= HALF_OPEN_MIN) {
                found.push(Suspect { place: (first, second), service, address, half_open: 0 });
            }
        }
    }
    found
}
