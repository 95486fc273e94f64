//! The set of drained servers, which all nodes share.
//!
//! Each server has a counter of the `drain` and `enable` commands given for it; odd means drained.
//! Nodes exchange the counters and keep the higher one, so no clock or leader is needed. A node
//! without peers may have outdated counters, so it repeats a drain that a higher counter overrides.
use super::peers::PeerNotes;
use super::plan::Exclusion;
use super::{BalanceState, Balancer, peers};
use latido_api::ControlReply;
use latido_config::{Durability, StateFile, name_hash};
use latido_messages::msg;
use latido_platform::thread::lock;
use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

const FORMAT: &str = "latido drains 1\n";
/// Maximum number of counters: twice what the largest configuration needs.
const COUNTERS_MAX: usize = 8192;

/// The hashes of the two names of a server: its address, and its address with the port.
pub(super) fn server_hashes(server: SocketAddr) -> [u32; 2] {
    [server.ip().to_string(), server.to_string()].map(|name| name_hash(&name))
}

/// The hash of `ADDRESS` or `ADDRESS:PORT`, however the address is spelt.
fn hash_of(name: &str) -> Option<u32> {
    let address = name.trim_matches(['[', ']']).parse().map(|ip: IpAddr| ip.to_string());
    Some(name_hash(&address.or(name.parse().map(|it: SocketAddr| it.to_string())).ok()?))
}

/// The hashes of the servers that have a file in the maintenance directory.
pub(super) fn in_maintenance(dir: &Path) -> Vec<u32> {
    let files = std::fs::read_dir(dir).into_iter().flatten().flatten().take(COUNTERS_MAX);
    files.filter_map(|file| hash_of(file.file_name().to_str()?)).collect()
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct DrainCounters {
    /// Each server's hash and counter, the most recently changed first.
    counters: Vec<(u32, u32)>,
    /// The servers that were drained while no peer was running, and of which no peer knows yet.
    pub(super) unshared: Vec<u32>,
}

impl DrainCounters {
    pub(super) fn file(path: PathBuf) -> StateFile<DrainCounters> {
        let encode = |all: &DrainCounters| {
            let lines = all.counters.iter().map(|(hash, count)| format!("{hash} {count}\n"));
            let unshared = all.unshared.iter().map(|hash| format!("{hash} unshared\n"));
            Some((FORMAT.to_owned() + &lines.chain(unshared).collect::<String>()).into_bytes())
        };
        let decode = |bytes: &[u8]| {
            let mut all = DrainCounters::default();
            for line in std::str::from_utf8(bytes).ok()?.strip_prefix(FORMAT)?.lines() {
                match line.split_once(' ')? {
                    (hash, "unshared") => all.unshared.push(hash.parse().ok()?),
                    (hash, count) => all.counters.push((hash.parse().ok()?, count.parse().ok()?)),
                }
            }
            Some(all)
        };
        StateFile::new(path, 0o644, Durability::PowerCut, encode, decode).creating_directory()
    }

    fn count(&self, server: u32) -> u32 {
        self.counters.iter().find(|(hash, _)| *hash == server).map_or(0, |(_, count)| *count)
    }

    /// The hashes of the drained servers.
    pub(super) fn drained(&self) -> Vec<u32> {
        self.counters.iter().filter(|(_, count)| count % 2 == 1).map(|(hash, _)| *hash).collect()
    }

    fn set(&mut self, server: u32, drained: bool) {
        self.unshared.retain(|hash| *hash != server);
        let count = self.count(server);
        if (count % 2 == 1) != drained {
            self.merge((server, count.saturating_add(1)));
        }
    }

    /// Ends the drains of the servers that are not `configured`, and returns their number. No
    /// command shows such a drain, and it would apply to the next server with that address.
    pub(super) fn end_others(&mut self, configured: impl Iterator<Item = u32>) -> usize {
        let mut others = BTreeSet::from_iter(self.drained());
        configured.for_each(|hash| _ = others.remove(&hash));
        others.iter().for_each(|hash| self.set(*hash, false));
        others.len()
    }

    /// Adopts a peer's counter if it is higher.
    pub(super) fn merge(&mut self, (server, count): (u32, u32)) {
        if count > self.count(server) {
            let count = count | u32::from(self.unshared.contains(&server));
            self.unshared.retain(|hash| *hash != server);
            self.counters.retain(|(hash, _)| *hash != server);
            self.counters.insert(0, (server, count));
            self.counters.truncate(COUNTERS_MAX);
        }
    }

    /// A hash of the counters that does not depend on their order.
    pub(super) fn digest(&self) -> u32 {
        let hash = |(server, count): &(u32, u32)| name_hash(&format!("{server} {count}"));
        self.counters.iter().map(hash).fold(0, u32::wrapping_add)
    }

    /// Selects the counters to send in a heartbeat: always the newest, and the others in rotation.
    pub(super) fn sample(&self, turn: usize) -> [(u32, u32); 4] {
        let first = turn % self.counters.len().max(1) * 3;
        let at = |place: usize| {
            place.checked_rem(self.counters.len()).map_or((0, 0), |at| self.counters[at])
        };
        [0, first + 1, first + 2, first + 3].map(at)
    }
}

impl Balancer {
    /// Drains `ADDRESS` or `ADDRESS:PORT`. `force` allows draining the last available server of a
    /// service.
    ///
    /// # Errors
    /// The reply that explains why the request was refused.
    pub fn drain(&self, server: &str, force: bool) -> Result<(), ControlReply> {
        let mut state = lock(&self.state);
        let hash = find(&state, server)?;
        for (plan, service) in state.services.iter().zip(&self.config.services) {
            let used = plan.servers.iter().zip(plan.weights(service)).filter(|it| it.1 > 0);
            // Even if this node can use no server, this may be the last one the director can use.
            let is_last =
                used.map(|(it, _)| it.hashes.contains(&hash)).min().unwrap_or_else(|| {
                    plan.servers
                        .iter()
                        .any(|it| it.hashes.contains(&hash) && it.exclusion.is_none())
                        && self.worse_nodes(&state, plan.group).contains(&self.me)
                });
            if is_last && !force {
                let why = msg!(balance_last_server, server, service = service.rule.key.to_string());
                return Err(ControlReply::refused(why, msg!(balance_last_server_fix)));
            }
        }
        state.drains.set(hash, true);
        let is_alone = peers::running(&lock(&self.peers)).next().is_none();
        state.drains.unshared.extend(is_alone.then_some(hash));
        // Apply it now, so that two quick commands cannot drain the last two servers.
        let all = state.services.iter_mut().flat_map(|service| &mut service.servers);
        all.filter(|it| it.hashes.contains(&hash))
            .for_each(|it| it.exclusion = Some(Exclusion::Drained));
        self.wake.set();
        Ok(())
    }

    /// Ends a drain. An `ADDRESS` without a port also ends the drains of its individual ports.
    ///
    /// # Errors
    /// The reply that explains why the request was refused.
    pub fn enable(&self, server: &str) -> Result<(), ControlReply> {
        let state = &mut *lock(&self.state);
        let hash = find(state, server)?;
        let all = state.services.iter().flat_map(|service| &service.servers);
        let named = all.filter(|it| it.hashes.contains(&hash));
        for it in named.clone() {
            let fix = if it.exclusion == Some(Exclusion::Maintenance) {
                msg!(balance_remove_file, dir = self.config.maintenance_dir)
            } else if it.hashes[0] != hash && state.drains.drained().contains(&it.hashes[0]) {
                msg!(balance_omit_port)
            } else {
                continue;
            };
            return Err(ControlReply::refused(msg!(balance_stays_drained, server), fix));
        }
        named.flat_map(|it| it.hashes).for_each(|hash| state.drains.set(hash, false));
        self.wake.set();
        Ok(())
    }

    /// Ends the drains of servers that no running node has any more, and returns their number.
    pub(super) fn end_drains_of_removed(
        &self,
        state: &mut BalanceState,
        peers: &PeerNotes,
    ) -> usize {
        if !peers::all_have_rules(&peers[..self.nodes.len()], self.me, self.rules_digest) {
            return 0;
        }
        let servers = state.services.iter().flat_map(|service| &service.servers);
        state.drains.end_others(servers.flat_map(|it| it.hashes))
    }
}

fn find(state: &BalanceState, server: &str) -> Result<u32, ControlReply> {
    let mut all = state.services.iter().flat_map(|service| &service.servers);
    hash_of(server).filter(|hash| all.any(|it| it.hashes.contains(hash))).ok_or_else(|| {
        ControlReply::refused(
            msg!(balance_unknown_server, server),
            msg!(balance_unknown_server_fix),
        )
    })
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_on_a_reinstalled_node_outlasts_an_old_enable() {
        let (mut old, mut new) = <(DrainCounters, DrainCounters)>::default();
        old.set(7, true);
        old.set(7, false);
        new.set(7, true);
        new.unshared.push(7);
        let dir = latido_testing::TempDir::new();
        let file = DrainCounters::file(dir.join("drains"));
        file.write(&new).expect("written");
        let mut new = file.load().expect("read");
        new.merge(old.sample(0)[0]);
        old.merge(new.sample(0)[0]);
        assert_eq!(old.drained(), [7]);
        old.set(7, false);
        new.merge(old.sample(0)[0]);
        assert!(new.drained().is_empty());
    }

    #[test]
    fn a_drain_ends_with_its_server_on_all_nodes() {
        let mut here = DrainCounters::default();
        [7, 8].into_iter().for_each(|server| here.set(server, true));
        let mut there = here.clone();
        assert_eq!([(); 2].map(|()| here.end_others([8, 9].into_iter())), [1, 0]);
        there.merge(here.sample(0)[0]);
        assert_eq!((here.drained(), there.drained()), (vec![8], vec![8]));
    }

    #[test]
    fn nodes_that_were_apart_end_up_with_the_commands_of_both() {
        let mut here = DrainCounters::default();
        (1..=40).for_each(|server| here.set(server, true));
        let mut there = here.clone();
        (1..=19).for_each(|server| here.set(server, false));
        (21..=40).for_each(|server| there.set(server, false));
        there.set(99, true);
        let agree = |turn| {
            here.sample(turn).into_iter().for_each(|counter| there.merge(counter));
            there.sample(turn).into_iter().for_each(|counter| here.merge(counter));
            here.digest() == there.digest()
        };
        assert!((0..100).any(agree));
        let dir = latido_testing::TempDir::new();
        let file = DrainCounters::file(dir.join("drains"));
        file.write(&there).expect("written");
        for counters in [here, file.load().expect("read")] {
            assert_eq!(counters.drained(), [99, 20]);
        }
    }
}
