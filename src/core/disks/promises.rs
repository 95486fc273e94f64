//! The decision whether a copy of a replicated disk may be written without the other (rule 19).
//!
//! While the copies are in sync, each node *promises* in every frame that it has no writes of its
//! own. Voters remember each node's last frame. A node writes alone only after enough voters have
//! seen it withdraw its promise, and takes over only if they still have its peer's. A voter that
//! has restarted has no promises, so forgetting is safe.
use crate::config::Config;
use crate::id::{GroupId, GroupSet, NodeId, NodeSet};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::wire::promises::PromiseSection;
use serde::{Deserialize, Serialize};

/// What voters can say about this node's copy, weakest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assurance {
    /// Too few have answered.
    #[default]
    Unanswered,
    /// They lack the peer's promise, so it may have written alone.
    MaybeStale,
    /// They run a release without promises.
    Unchecked,
    /// They have the peer's promise.
    Current,
}

/// The situation in which a node wants to write without its peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SoloWrite {
    /// It has owned the group and the disk since before the connection was lost.
    Continue,
    /// Its copy was up to date when the connection was lost.
    TakeOver,
    /// Its copy has not been connected since it came up, as after a blackout.
    ColdStart,
}

impl Assurance {
    /// Whether this is enough to write alone.
    pub fn permits(self, write: SoloWrite) -> bool {
        self >= match write {
            SoloWrite::Continue if on(Mutation::WritesUnrecorded) => Assurance::Unanswered,
            SoloWrite::TakeOver if on(Mutation::TakesOverStale) => Assurance::MaybeStale,
            SoloWrite::ColdStart if on(Mutation::StartsStale) => Assurance::MaybeStale,
            SoloWrite::Continue => Assurance::MaybeStale,
            SoloWrite::TakeOver => Assurance::Unchecked,
            SoloWrite::ColdStart => Assurance::Current,
        }
    }
}

/// What is known of this node's copy of a disk, compared with one peer's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CopyVotes {
    /// From the peer's last frame. Under `majority` that proves nothing once the peer is silent.
    pub direct: Assurance,
    /// The expected result of a request, judging by the voters' last frames.
    pub expected: Assurance,
    /// From the voters that have received this node's present request.
    pub granted: Assurance,
    /// The voters that run a release without promises.
    pub too_old: NodeSet,
}

/// What a voter's last frame has said.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum VoterPromises {
    #[default]
    Unheard,
    /// It has received our section, and sends none.
    TooOld,
    /// For each group, the nodes whose promise it has, including its own.
    Has([NodeSet; GROUPS_MAX]),
}

/// A voter's newest frame, as far as promises depend on it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PromiseFrame<'a> {
    pub(crate) sender: NodeId,
    pub(crate) section: Option<PromiseSection<'a>>,
    /// The newest of our frames that the sender has received.
    pub(crate) echoed: u64,
    pub(crate) has_restarted: bool,
    /// If false, the sender's node numbers refer to different nodes than ours.
    pub(crate) has_same_voters: bool,
}

/// The promises that this node has heard of.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Promises {
    /// The sequence number of our last frame without promises. `None` if the cluster uses none.
    unused_until: Option<u64>,
    voters: [VoterPromises; VOTERS_MAX],
    /// For each voter, the newest of our sequence numbers that its last frame echoed.
    echoed: [u64; VOTERS_MAX],
}

impl Promises {
    /// Adds the section to all frames after number `sent`.
    pub(crate) fn enable(&mut self, sent: u64) {
        self.unused_until.get_or_insert(sent);
    }

    pub(crate) fn receive(&mut self, config: &Config, frame: PromiseFrame<'_>) {
        let Some(unused_until) = self.unused_until else { return };
        let known = &mut self.voters[frame.sender.index()];
        let mut groups = [NodeSet::EMPTY; GROUPS_MAX];
        if let Some(section) = frame.section {
            for (nodes, group) in groups.iter_mut().zip(&config.groups) {
                *nodes = section.of(group.name);
            }
        }
        // A full frame may omit the section, so remember whether this incarnation has sent one.
        let had_section = matches!(known, VoterPromises::Has(_)) && !frame.has_restarted;
        self.echoed[frame.sender.index()] = frame.echoed;
        *known = if !frame.has_same_voters {
            VoterPromises::Unheard
        } else if frame.section.is_some() || had_section {
            VoterPromises::Has(groups)
        } else if frame.echoed > unused_until {
            VoterPromises::TooOld
        } else {
            VoterPromises::Unheard
        };
    }

    /// Writes the section with this node's promises, `own`, and returns its length.
    pub(crate) fn write(&self, config: &Config, own: GroupSet, out: &mut [u8]) -> usize {
        if self.unused_until.is_none() {
            return 0;
        }
        let entries = config.group_ids().zip(&config.groups).map(|(id, group)| {
            let promises = |node: &NodeId| self.assurance(*node, id, *node) == Assurance::Current;
            let mut nodes = config.others().filter(promises).fold(NodeSet::EMPTY, NodeSet::with);
            nodes.set(config.me, own.contains(id));
            (group.name, nodes)
        });
        PromiseSection::write(entries, out)
    }

    /// `asked_after`: our last frame without the present request, if there is one.
    pub(crate) fn votes(
        &self,
        config: &Config,
        group: GroupId,
        peer: NodeId,
        asked_after: Option<u64>,
    ) -> CopyVotes {
        let heard = self.assurance(peer, group, peer);
        let direct = heard.max(Assurance::MaybeStale);
        // Trust the voters less if the peer has withdrawn its promise. After a disk failure it does
        // so without waiting for them, so they may have missed it.
        let best =
            if heard == Assurance::MaybeStale { Assurance::Unchecked } else { Assurance::Current };
        let agreed_by = |voters: NodeSet| {
            if !config.rule.counts_majority() {
                // Ask no voters: under `fencing`, the peer writes alone only after this daemon has
                // ended.
                return direct;
            }
            let mut all = [Assurance::Unanswered; VOTERS_MAX];
            for voter in voters.without(peer).iter() {
                all[voter.index()] = self.assurance(voter, group, peer).min(best);
            }
            all.sort_unstable();
            all.into_iter().nth_back(config.others_needed().saturating_sub(1)).unwrap_or_default()
        };
        let has_recorded =
            |voter: &NodeId| asked_after.is_some_and(|sent| self.echoed[voter.index()] > sent);
        let recorded = config.voters().filter(has_recorded);
        let too_old = config.voters().filter(|voter| self.is_too_old(*voter));
        CopyVotes {
            direct,
            expected: agreed_by(config.members()),
            granted: agreed_by(recorded.fold(NodeSet::EMPTY, NodeSet::with)),
            too_old: too_old.fold(NodeSet::EMPTY, NodeSet::with),
        }
    }

    fn is_too_old(&self, voter: NodeId) -> bool {
        self.voters[voter.index()] == VoterPromises::TooOld
    }

    fn assurance(&self, voter: NodeId, group: GroupId, peer: NodeId) -> Assurance {
        match &self.voters[voter.index()] {
            VoterPromises::Unheard => Assurance::Unanswered,
            VoterPromises::Has(groups) if groups[group.index()].contains(peer) => {
                Assurance::Current
            }
            VoterPromises::Has(_) if !self.is_too_old(peer) => Assurance::MaybeStale,
            VoterPromises::Has(_) | VoterPromises::TooOld => Assurance::Unchecked,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Assurance::*;
    use super::*;
    use crate::config::Rule;
    use crate::test_parts::{PEER, TestParts};

    #[test]
    fn a_witness_vouches_only_with_the_peers_promise_and_after_our_request() {
        let config = TestParts::new(Rule::Majority).config;
        let (witness, group) = (config.voters().last().unwrap(), GroupId::new(0).unwrap());
        let (nobody, peer) = (NodeSet::EMPTY, NodeSet::EMPTY.with(PEER));
        // The promises in the peer's frame and in the witness's; `None`: no section.
        for (of_peer, of_witness, echoed, granted) in [
            (Some(peer), Some(peer), 11, Current),
            (Some(peer), Some(peer), 10, Unanswered),
            (Some(peer), Some(nobody), 11, MaybeStale),
            (Some(nobody), Some(peer), 11, Unchecked),
            (Some(peer), None, 11, Unchecked),
            (None, Some(nobody), 11, Unchecked),
        ] {
            let mut promises = Promises::default();
            promises.enable(0);
            for (sender, nodes) in [(PEER, of_peer), (witness, of_witness)] {
                let mut bytes = [0; 16];
                let entries = nodes.map(|nodes| (config.groups[0].name, nodes));
                PromiseSection::write(entries.into_iter(), &mut bytes);
                let section = nodes.and(PromiseSection::of_node(&bytes));
                promises.receive(
                    &config,
                    PromiseFrame {
                        sender,
                        section,
                        echoed,
                        has_restarted: false,
                        has_same_voters: true,
                    },
                );
            }
            let votes = promises.votes(&config, group, PEER, Some(10));
            assert_eq!(votes.granted, granted, "{of_peer:?} {of_witness:?} {echoed}");
            assert_eq!(votes.too_old.is_empty(), of_peer.and(of_witness).is_some());
        }
    }
}
