//! A client that asks all the time, and records which nodes answer.
use super::SECOND;
use crate::world::World;

/// The answers of every group.
#[derive(Clone, Debug)]
pub(crate) struct SimClient {
    /// For each group: the true times at which the answering nodes changed, and those as bits.
    changes: Vec<Vec<(u64, u8)>>,
    /// The nodes whose firewall drops clients, as bits.
    pub(super) blocked_by: u8,
    /// The groups that ran on two nodes, from when until when, whether or not both could answer.
    doubles: Vec<(usize, u64, u64)>,
    /// For each group: the nodes that have been suspended with it, and have yet to stop it.
    slept: Vec<u8>,
}

impl SimClient {
    pub(super) fn new(groups: usize) -> SimClient {
        let (changes, slept) = (vec![vec![(0, 0)]; groups], vec![0; groups]);
        SimClient { changes, blocked_by: 0, doubles: Vec::new(), slept }
    }

    /// Each set of nodes that has answered between two times.
    pub(super) fn answers(&self, group: usize, from: u64, to: u64) -> impl Iterator<Item = u8> {
        let all = &self.changes[group];
        let first = all.partition_point(|(at, _)| *at <= from).saturating_sub(1);
        all[first..].iter().take_while(move |(at, _)| *at <= to).map(|(_, nodes)| *nodes)
    }

    /// The times for which a group ran twice, unless a node only stopped it after it had resumed.
    pub(super) fn doubles(&self) -> &[(usize, u64, u64)] {
        &self.doubles
    }

    /// The beginning and end of each time without an answer.
    pub(super) fn outages(&self, group: usize) -> impl Iterator<Item = (u64, u64)> {
        let pairs = self.changes[group].windows(2);
        pairs.filter(|two| two[0].1 == 0).map(|two| (two[0].0, two[1].0))
    }
}

impl World {
    /// Lets the client ask, if there is one.
    pub(crate) fn ask_as_client(&mut self) {
        let Some(mut client) = self.client.take() else { return };
        for (group, changes) in client.changes.iter_mut().enumerate() {
            let serving = (0..self.setup.nodes).filter(|node| self.serves_healthily(*node, group));
            let nodes = serving.fold(0, |all, node| all | 1 << node) & !client.blocked_by;
            if changes.last().is_none_or(|(_, last)| *last != nodes) {
                changes.push((self.now, nodes));
            }
            let mut running = 0;
            for (node, it) in self.machines[..self.setup.nodes].iter().enumerate() {
                let (is_there, slept) = (it.services[group].is_there(), &mut client.slept[group]);
                let is_kept = *slept >> node & 1 != 0 && self.now < it.awake_since + 3 * SECOND;
                let is_excused = is_there && (it.suspended.is_some() || is_kept);
                *slept = *slept & !(1 << node) | u8::from(is_excused) << node;
                running += usize::from(it.runs() && is_there && !is_excused);
            }
            if running > 1 {
                match client
                    .doubles
                    .iter_mut()
                    .rfind(|it| it.0 == group && it.2 + SECOND > self.now)
                {
                    Some((_, _, until)) => *until = self.now,
                    None => client.doubles.push((group, self.now, self.now)),
                }
            }
        }
        self.client = Some(client);
    }
}
