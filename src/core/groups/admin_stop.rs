//! Groups that an administrator has stopped (`latido stop --group`): they run nowhere until they
//! are started again, from any node.
//!
//! Every node counts how often a group was stopped or started by hand; an odd count means stopped.
//! Frames carry the count modulo 8, and whoever hears a newer one takes it over (serial numbers,
//! RFC 1982). It outlives engine and machine: [`Wishes`].
use super::cluster::Cluster;
use super::group::part;
use super::handicap::Handicaps;
use super::id::{GroupId, GroupSet, NodeId};
use super::io::{Event, Phase, Refusal, Reply};
use super::limits::GROUPS_MAX;
use super::wire::{GroupPart, NameHash};
use super::wish::GroupWish;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// Counts are kept modulo this.
const ROUND: u8 = 8;
/// A count is newer than another if it lies so far ahead at most.
const AHEAD: u8 = 3;

/// The last order that people gave about one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Word {
    /// How often it was stopped or started by hand.
    count: u8,
    /// The count that every other node has shown.
    shared: u8,
}

impl Word {
    /// Whether it is to stay stopped.
    pub(super) fn is_stop(self) -> bool {
        self.count % 2 == 1
    }

    /// For frames.
    pub(super) fn count(self) -> u8 {
        self.count
    }

    /// The opposite order. `alone`: no other node hears it now. Then the count must not run so far
    /// ahead of what the others know that it looks old to them.
    fn turned(self, alone: bool) -> Word {
        let next = (self.count + 1) % ROUND;
        let ahead = (next + ROUND - self.shared % ROUND) % ROUND;
        let count = if alone && ahead > AHEAD { (next + ROUND - 2) % ROUND } else { next };
        Word { count, ..self }
    }

    /// Whether `count` was said later than what we know.
    fn is_older_than(self, count: u8) -> bool {
        (1..=AHEAD).contains(&((count % ROUND + ROUND - self.count % ROUND) % ROUND))
    }
}

/// What people have said that holds until they say otherwise, as it outlives the machine's start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wishes {
    /// This node is in standby.
    pub standby: bool,
    /// Of each group about which something was said.
    groups: Vec<(NameHash, Wish), GROUPS_MAX>,
    /// The targets of switchovers. They follow the rest, where earlier releases ignore them.
    #[serde(skip)]
    targets: Vec<(NameHash, GroupWish), GROUPS_MAX>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Wish {
    word: Word,
    /// The last switchover went to another node. That is all that earlier releases know of it.
    declined: bool,
}

impl Wishes {
    /// Whether nothing was said.
    pub fn is_empty(&self) -> bool {
        !self.standby && self.groups.is_empty() && self.targets.is_empty()
    }

    /// Groups have got other names.
    pub(super) fn rename(&mut self, renamed: impl Fn(NameHash) -> Option<NameHash>) {
        for (name, _) in &mut self.groups {
            *name = renamed(*name).unwrap_or(*name);
        }
    }

    /// As bytes, into `out`; how many, or `None` if they do not fit.
    pub fn encode(&self, out: &mut [u8]) -> Option<usize> {
        let len = postcard::to_slice(self, out).ok()?.len();
        if self.targets.is_empty() {
            return Some(len);
        }
        Some(len + postcard::to_slice(&self.targets, out.get_mut(len..)?).ok()?.len())
    }

    /// From the bytes that [`encode`](Self::encode) wrote.
    pub fn decode(bytes: &[u8]) -> Option<Wishes> {
        let (wishes, rest) = postcard::take_from_bytes::<Wishes>(bytes).ok()?;
        Some(Wishes { targets: postcard::from_bytes(rest).unwrap_or_default(), ..wishes })
    }
}

impl Cluster {
    /// What must be known after a reboot.
    pub fn wishes(&self) -> Wishes {
        let mut wishes = Wishes { standby: self.standby, ..Wishes::default() };
        for (settings, group) in self.config.groups.iter().zip(&self.groups) {
            let target = group.placement.wish;
            let declined = target.target.is_some_and(|node| node != self.config.me);
            let wish = Wish { word: group.word, declined };
            // Cannot fail: there are as many places as groups.
            if wish != Wish::default() {
                let _ = wishes.groups.push((settings.name, wish));
            }
            if target != GroupWish::default() {
                let _ = wishes.targets.push((settings.name, target));
            }
        }
        wishes
    }

    /// Takes over what was noted before. To be called before the first input. What the memory of
    /// this boot says of this node itself is newer.
    pub fn recall_wishes(&mut self, noted: &Wishes) {
        let rebooted = self.own.predecessor.is_none();
        self.standby |= noted.standby && rebooted;
        let me = self.config.me;
        for (group, settings) in self.groups.iter_mut().zip(&self.config.groups) {
            let target = noted.targets.iter().find(|noted| noted.0 == settings.name);
            let known = &mut group.placement.wish;
            *known = target.map_or(*known, |(_, target)| *target.max(known));
            let Some((_, wish)) = noted.groups.iter().find(|noted| noted.0 == settings.name) else {
                continue;
            };
            if wish.declined && rebooted && *known == GroupWish::default() {
                let other = settings.prefer.iter().copied().find(|node| *node != me);
                *known = known.changed(other, Handicaps::NONE);
            }
            if group.word == Word::default() || group.word.is_older_than(wish.word.count) {
                group.word = wish.word;
            }
        }
    }

    /// Whether `id` is to stay stopped everywhere.
    pub(super) fn is_stopped_by_hand(&self, id: GroupId) -> bool {
        self.groups[id.index()].word.is_stop()
    }

    /// `latido stop --group` and `latido start --group`: every other node hears it, at the latest
    /// when it is back.
    pub(super) fn say(&mut self, groups: GroupSet, stop: bool) -> Reply {
        if self.parting.begun {
            return Err(Refusal::ShuttingDown);
        }
        let speaks = |node: &NodeId| self.peers[node.index()].speaks(self.now, self.config.dead);
        let alone = !self.config.others().any(|node| speaks(&node));
        // A node of an older version would go on running the group, or take it once it is free.
        let older = |node: &NodeId| speaks(node) && !self.peers[node.index()].body.flags.heeds();
        if let Some(node) = self.config.others().find(older) {
            return Err(Refusal::OlderVersion(node));
        }
        for id in groups.iter() {
            let group = &mut self.groups[id.index()];
            if group.word.is_stop() != stop {
                group.word = group.word.turned(alone);
                self.heeded(id);
            }
            if !stop {
                // Whoever starts it by hand has looked at what kept it from running.
                self.clear_failures(id);
                let group = &mut self.groups[id.index()];
                if group.phase == Phase::Blocked {
                    group.retry_at = Some(self.now);
                }
            }
        }
        self.saving.dirty = true;
        self.outbox.urgent = true;
        Ok(())
    }

    /// Takes over what a node says of groups that were stopped or started by hand.
    pub(super) fn heed(&mut self, node: NodeId) {
        if !self.peers[node.index()].body.flags.heeds() {
            return;
        }
        for id in self.config.group_ids() {
            let part = part(&self.peers[node.index()].body, id);
            if *part == (GroupPart { name: part.name, ..GroupPart::NONE }) {
                // It does not have this group.
                continue;
            }
            let flags = part.flags;
            let group = &mut self.groups[id.index()];
            if group.word.is_older_than(flags.word()) {
                let stop = group.word.is_stop();
                group.word.count = flags.word();
                if group.word.is_stop() != stop {
                    self.heeded(id);
                }
                self.saving.dirty = true;
            }
            self.share(id);
        }
    }

    /// Notes that every other node knows the last word.
    fn share(&mut self, id: GroupId) {
        let count = self.groups[id.index()].word.count;
        let knows = |node: NodeId| {
            let body = &self.peers[node.index()].body;
            body.flags.heeds() && part(body, id).flags.word() == count
        };
        let word = &self.groups[id.index()].word;
        if word.shared != count && self.config.others().all(knows) {
            self.groups[id.index()].word.shared = count;
            self.saving.dirty = true;
        }
    }

    fn heeded(&mut self, id: GroupId) {
        let stop = self.is_stopped_by_hand(id);
        if self.groups[id.index()].free_since.is_some() {
            // Nobody could take it until now: the preferred node comes first again.
            self.groups[id.index()].free_since = Some(self.now);
        }
        self.outbox.urgent = true;
        self.events.push(Event::ByHand(id, stop));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_word_wins_however_often_it_is_said_alone() {
        let old = Word::default();
        let mut word = old;
        for said in 1..100 {
            word = word.turned(true);
            assert_eq!(word.is_stop(), said % 2 == 1);
            assert!(old.is_older_than(word.count), "{said}: {word:?}");
            assert!(!word.is_older_than(old.count), "{said}: {word:?}");
        }
    }

    #[test]
    fn a_word_that_is_heard_is_followed_by_the_next_without_end() {
        let (mut here, mut there) = (Word::default(), Word::default());
        for said in 1..100 {
            here = here.turned(false);
            assert!(there.is_older_than(here.count) && !here.is_older_than(there.count));
            there.count = here.count;
            (here.shared, there.shared) = (here.count, here.count);
            assert_eq!(there.is_stop(), said % 2 == 1);
        }
    }
}
