//! The ports that judge a move: one that answered under the last owner must answer under the next.
//!
//! These decisions do no I/O themselves. `ask` connects to a port.
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// The first pause before a silent port is asked again. It doubles up to [`RETRY_MAX`].
const RETRY: Duration = Duration::from_millis(50);
const RETRY_MAX: Duration = Duration::from_secs(1);
/// A standby asks a port that it has not learnt this often, and after that only rarely: a firewall
/// may close it on purpose.
const LEARNING: (u32, Duration) = (4, Duration::from_secs(120));

/// A TCP port on a floating address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct ClientPort {
    pub(crate) number: u16,
    /// The index among the group's addresses.
    pub(crate) address: u8,
}

impl ClientPort {
    pub(crate) fn on(self, addresses: &[IpAddr]) -> Option<SocketAddr> {
        Some(SocketAddr::new(*addresses.get(usize::from(self.address))?, self.number))
    }
}

/// The ports that a standby has seen answer, and under which owner.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LearntPorts {
    /// The hash of that owner's name.
    pub(crate) owner: u32,
    pub(crate) ports: BTreeSet<ClientPort>,
}

/// A new owner's judgement of itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PortVerdict {
    /// These ports do not answer on the owner itself.
    Silent(Vec<ClientPort>),
    /// They all answer there, since that time. No standby has confirmed it yet.
    Unconfirmed(Duration),
    Passed,
}

/// The connections of one node during one ownership. Times count from its beginning.
#[derive(Default)]
pub(crate) struct PortProbes {
    answered: BTreeSet<ClientPort>,
    /// For each silent port: the attempts so far, and when the next one is due.
    retries: BTreeMap<ClientPort, (u32, Duration)>,
    all_answered_at: Option<Duration>,
}

/// A function that connects to a port, and returns whether it has answered.
pub(crate) type PortAsker<'a> = &'a mut dyn FnMut(ClientPort) -> bool;

impl PortProbes {
    /// Asks those of `ports` that are due, and returns those that have never answered.
    fn silent(
        &mut self,
        ports: &BTreeSet<ClientPort>,
        (now, are_learnt): (Duration, bool),
        ask: PortAsker<'_>,
    ) -> Vec<ClientPort> {
        for port in ports {
            let (attempts, due) = self.retries.get(port).copied().unwrap_or_default();
            if self.answered.contains(port) || now < due {
                continue;
            } else if ask(*port) {
                self.answered.insert(*port);
            }
            let pause = match are_learnt || attempts < LEARNING.0 {
                true => (RETRY * (1 << attempts.min(8))).min(RETRY_MAX),
                false => LEARNING.1,
            };
            self.retries.insert(*port, (attempts + 1, now + pause));
        }
        ports.difference(&self.answered).copied().collect()
    }

    /// A standby's step. `theirs`: the owner's own `learnt`, and its open ports.
    pub(crate) fn follow_owner(
        &mut self,
        learnt: &mut LearntPorts,
        (owner, now): (u32, Duration),
        theirs: Option<(&LearntPorts, Option<&BTreeSet<ClientPort>>)>,
        ask: PortAsker<'_>,
    ) {
        // An owner that has said nothing judges nothing.
        let has_settled = theirs.is_none_or(|(theirs, _)| theirs.owner == owner);
        if learnt.owner != owner
            && (self.silent(&learnt.ports, (now, true), ask).is_empty() || has_settled)
        {
            learnt.owner = owner;
        }
        if let Some((_, Some(open))) = theirs.filter(|_| has_settled) {
            self.silent(open, (now, false), ask);
            learnt.ports = open.intersection(&self.answered).copied().collect();
        }
    }

    /// The step of an owner whose name is not the one in `learnt`.
    pub(crate) fn judge_arrival(
        &mut self,
        learnt: &LearntPorts,
        (now, is_confirmed): (Duration, bool),
        ask: PortAsker<'_>,
    ) -> PortVerdict {
        match self.silent(&learnt.ports, (now, true), ask) {
            silent if !silent.is_empty() => PortVerdict::Silent(silent),
            _ if is_confirmed || learnt.ports.is_empty() => PortVerdict::Passed,
            _ => PortVerdict::Unconfirmed(*self.all_answered_at.get_or_insert(now)),
        }
    }
}

/// The step of an owner that has passed: it forgets ports that have closed, and takes over what its
/// standbys have learnt.
pub(crate) fn follow_standbys(
    learnt: &mut LearntPorts,
    open: &BTreeSet<ClientPort>,
    standbys: &[&LearntPorts],
) {
    let current = standbys.iter().filter(|theirs| theirs.owner == learnt.owner);
    learnt.ports.extend(current.flat_map(|theirs| &theirs.ports));
    learnt.ports.retain(|port| open.contains(port));
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAPTOP: u32 = 1;
    const PI: u32 = 2;

    fn set(numbers: &[u16]) -> BTreeSet<ClientPort> {
        numbers.iter().map(|number| ClientPort { number: *number, address: 0 }).collect()
    }

    fn learnt(owner: u32, numbers: &[u16]) -> LearntPorts {
        LearntPorts { owner, ports: set(numbers) }
    }

    #[test]
    fn a_standby_learns_what_answers_asks_it_once_and_forgets_what_has_closed() {
        let (mut own, mut probes, mut asked) = (learnt(0, &[]), PortProbes::default(), Vec::new());
        let mut ask = |port: ClientPort| {
            asked.push(port.number);
            port.number != 5432
        };
        let owners = learnt(LAPTOP, &[]);
        for (second, open, expected) in (0..20)
            .map(|second| (second, &[80, 443, 5432][..], &[80, 443][..]))
            .chain([(20, &[443][..], &[443][..])])
        {
            let now = (LAPTOP, Duration::from_secs(second));
            probes.follow_owner(&mut own, now, Some((&owners, Some(&set(open)))), &mut ask);
            assert_eq!(own, learnt(LAPTOP, expected));
        }
        assert_eq!(asked, [80, 443, 5432, 5432, 5432, 5432, 5432]);
    }

    #[test]
    fn a_new_owner_passes_when_every_port_answers_here_and_from_a_standby() {
        let (before, at) = (learnt(LAPTOP, &[80, 443]), Duration::from_secs);
        let mut owner = PortProbes::default();
        let verdict = owner.judge_arrival(&before, (at(0), false), &mut |it| it.number == 80);
        assert_eq!(verdict, PortVerdict::Silent(Vec::from_iter(set(&[443]))));

        // The standby keeps the list while the new owner is being judged.
        let (mut standbys, mut standby) = (before.clone(), PortProbes::default());
        let theirs = Some((&before, None));
        standby.follow_owner(&mut standbys, (PI, at(0)), theirs, &mut |it| it.number == 80);
        assert_eq!(standbys, before);
        standby.follow_owner(&mut standbys, (PI, at(2)), theirs, &mut |_| true);
        assert_eq!(standbys, learnt(PI, &[80, 443]));

        let mut judge = |now| owner.judge_arrival(&before, now, &mut |_| true);
        assert_eq!(judge((at(2), false)), PortVerdict::Unconfirmed(at(2)));
        assert_eq!(judge((at(3), false)), PortVerdict::Unconfirmed(at(2)));
        assert_eq!(judge((at(4), true)), PortVerdict::Passed);
    }

    #[test]
    fn an_owner_keeps_what_is_open_and_has_answered_under_it() {
        let mut own = learnt(PI, &[25, 80]);
        let standbys = [&learnt(PI, &[443, 8080]), &learnt(LAPTOP, &[22])];
        follow_standbys(&mut own, &set(&[22, 80, 443]), &standbys);
        assert_eq!(own, learnt(PI, &[80, 443]));
    }
}
