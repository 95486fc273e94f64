//! Requests to mark a replicated disk as outdated: DRBD's `fence-peer` over the heartbeat links.
//! This part decides whether a disk misses writes, which forbids a claim of its groups, and
//! how the two copies compare (`copies.rs`).
//!
//! A node that writes without its peer, or is about to, repeats the request in every frame. So none
//! is lost, and an unreachable peer gets it with its first frame. The caller reads the requests
//! from [`Cluster::disks`](crate::Cluster::disks), marks the disk, and reports with
//! [`Step::Answer`].
mod comparison;
mod copies;
mod group_disks;
pub(crate) mod promises;

use crate::config::Config;
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, GroupSet, NodeId};
use crate::io::Phase;
use crate::io::disk_copies::{CopyInput, CopyStanding};
use crate::io::disks::{Answer, Request, Step};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::wire::appendix::Mark;
use crate::wire::promises::PromiseSection;
use crate::wire::{Header, NameHash, appendix};
use copies::CopyTable;
use heapless::Vec;
use promises::{CopyVotes, PromiseFrame, Promises};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The maximum number of replicated disks. The core ignores any others.
pub const DISKS_MAX: usize = GROUPS_MAX;

/// A peer's reaction to our request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DiskReply {
    /// It has not echoed the request yet.
    #[default]
    None,
    /// The peer has echoed a frame that carried the request, but has not answered. It does not
    /// know the disk.
    Ignored,
    /// The peer has answered.
    Given(Answer),
}

/// The pending requests and answers about one disk, exchanged with one peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Exchange {
    /// This node's request to the peer.
    pub ours: Option<Request>,
    /// The peer's reaction.
    pub reply: DiskReply,
    /// The peer's request to this node.
    pub theirs: Option<Request>,
    /// This node's answer to the peer's request.
    pub answer: Answer,
    /// The sequence number of our last frame before the present request.
    before: u64,
    /// Whether the peer has restarted since its request. The request is kept, because the peer may
    /// not have inspected its disk yet.
    inherited: bool,
}

/// One replicated disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    /// The hash of the disk's name.
    pub name: NameHash,
    pub(crate) groups: GroupSet,
    /// The exchange with each peer, indexed by node number.
    pub peers: [Exchange; VOTERS_MAX],
}

/// All replicated disks.
pub type Disks = Vec<Disk, DISKS_MAX>;

/// One entry of the frame section.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct DiskEntry {
    disk: NameHash,
    to: NodeId,
    request: Option<Request>,
    /// The number of the request being answered, and the answer.
    answer: Option<(u32, Answer)>,
}

impl Exchange {
    /// Applies a change. A new request or answer of ours is sent at once.
    fn update(&mut self, change: impl FnOnce(&mut Exchange), fx: &mut Effects) {
        let before = (self.outgoing(), self.answer);
        change(self);
        fx.send_if((self.outgoing(), self.answer) != before);
    }

    /// Whether the peer has written, and our disk is not marked yet. This remains if the peer dies.
    fn is_owed(&self) -> bool {
        let open = matches!(self.answer, Answer::Pending | Answer::Failed);
        open && self.theirs.is_some_and(|request| request.written)
    }

    /// Applies the peer's newest frame. `echoed`: the newest of our frames that it has received.
    /// `is_connected`: both nodes report that DRBD replicates, which settles an inherited request.
    fn hear(&mut self, entry: Option<DiskEntry>, echoed: u64, restarted: bool, is_connected: bool) {
        let request = entry.and_then(|entry| entry.request);
        let is_open = self.is_owed() && !is_connected;
        self.inherited = request.is_none() && (self.inherited || restarted) && is_open;
        if !self.inherited {
            let number = |request: Option<Request>| request.map(|request| request.number);
            if number(request) != number(self.theirs) {
                self.answer = Answer::Pending;
            }
            self.theirs = request;
        }
        self.reply = match (self.ours, entry.and_then(|entry| entry.answer)) {
            (Some(ours), Some((number, answer))) if number == ours.number => {
                DiskReply::Given(answer)
            }
            (Some(_), _) if echoed > self.before => DiskReply::Ignored,
            _ => DiskReply::None,
        };
    }

    /// The request and the answer in our frames.
    fn outgoing(&self) -> (Option<Request>, Option<(u32, Answer)>) {
        (self.ours, self.theirs.map(|request| (request.number, self.answer)))
    }
}

/// The requests and answers of all disks.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct DiskTable {
    disks: Disks,
    promises: Promises,
    copies: CopyTable,
}

impl DiskTable {
    pub(crate) fn list(&self) -> &Disks {
        &self.disks
    }

    /// Whether `group` uses a replicated disk.
    pub(crate) fn has_disk(&self, group: GroupId) -> bool {
        self.disks.iter().any(|disk| disk.groups.contains(group))
    }

    /// Takes an input, and returns whether its disk is known. `sent` is the sequence number of our
    /// last frame.
    pub(crate) fn apply_step(
        &mut self,
        config: &Config,
        step: Step,
        sent: u64,
        fx: &mut Effects,
    ) -> bool {
        let me = config.me;
        let (Step::Disk(name, _) | Step::Ask(name, ..) | Step::Answer(name, ..)) = step;
        let disk = self.disks.iter_mut().find(|disk| disk.name == name);
        match (step, disk) {
            (Step::Disk(_, groups), Some(disk)) => disk.groups = groups,
            (Step::Disk(_, groups), None) => {
                // Ignore disks beyond `DISKS_MAX`; the caller knows that limit.
                let _ = self.disks.push(Disk { name, groups, peers: Default::default() });
            }
            (Step::Ask(_, node, request), Some(disk)) => {
                let exchange = &mut disk.peers[node.index()];
                if exchange.ours.map(|ours| ours.number) != request.map(|new| new.number) {
                    (exchange.reply, exchange.before) = (DiskReply::None, sent);
                }
                exchange.update(|it| it.ours = request, fx);
            }
            (Step::Answer(_, node, _, in_sync), Some(disk)) if node == me => {
                if !config.rule.presumes_death() {
                    self.promises.enable(sent);
                }
                disk.peers[me.index()].update(|own| own.answer = in_sync, fx);
            }
            (Step::Answer(_, node, number, answer), Some(disk)) => {
                let exchange = &mut disk.peers[node.index()];
                if exchange.theirs.is_some_and(|request| request.number == number) {
                    exchange.update(|it| it.answer = answer, fx);
                }
            }
            (Step::Ask(..) | Step::Answer(..), None) => return false,
        }
        true
    }

    /// Reads the section from the bytes after the body of a peer's newest frame.
    pub(crate) fn read_section(
        &mut self,
        cx: &GroupContext<'_>,
        header: &Header,
        rest: &[u8],
        restarted: bool,
        fx: &mut Effects,
    ) {
        let peer = cx.peers.get(header.node);
        if self.disks.is_empty() {
            return;
        }
        self.copies.read_section(cx.now, header.node, rest, restarted);
        let section = appendix::read(Mark::Disks, rest).unwrap_or_default();
        for disk in &mut self.disks {
            let ours = |entry: &DiskEntry| (entry.disk, entry.to) == (disk.name, cx.config.me);
            let entry = entries(section).find(ours);
            let exchange = &mut disk.peers[header.node.index()];
            let is_connected =
                self.copies.get(disk.name).is_some_and(|it| it.is_connected_to(header.node));
            exchange.update(|it| it.hear(entry, peer.echoed(), restarted, is_connected), fx);
        }
    }

    /// Writes the sections about requests and copies into `out`, and returns their length.
    pub(crate) fn write_sections(&self, out: &mut [u8]) -> usize {
        let len = self.write_requests(out);
        len + self.copies.write_section(out.get_mut(len..).unwrap_or_default())
    }

    /// There is no section without a request.
    fn write_requests(&self, out: &mut [u8]) -> usize {
        appendix::write(Mark::Disks, out, |out| {
            let mut len = 0;
            for disk in &self.disks {
                for (to, exchange) in NodeId::all().zip(&disk.peers) {
                    let (request, answer) = exchange.outgoing();
                    if request.is_some() || answer.is_some() {
                        let entry = DiskEntry { disk: disk.name, to, request, answer };
                        let place = out.get_mut(len..).unwrap_or_default();
                        len += postcard::to_slice(&entry, place).map_or(0, |written| written.len());
                    }
                }
            }
            len
        })
    }

    /// A peer uses promises, so every frame after number `sent` must repeat them.
    pub(crate) fn enable_promises(&mut self, sent: u64) {
        self.promises.enable(sent);
    }

    /// Takes the promises in a voter's newest frame.
    pub(crate) fn read_promises(
        &mut self,
        cx: &GroupContext<'_>,
        sender: NodeId,
        section: Option<PromiseSection<'_>>,
        has_restarted: bool,
    ) {
        let peer = cx.peers.get(sender);
        let (echoed, has_same_voters) =
            (peer.echoed(), peer.body().voters == cx.config.voters_digest);
        self.promises.receive(
            cx.config,
            PromiseFrame { sender, section, echoed, has_restarted, has_same_voters },
        );
    }

    /// Writes the section with the promises, and returns its length. This node promises for each
    /// group whose disks are all in sync, unless it has asked to write one of them alone.
    pub(crate) fn write_promises(&self, config: &Config, out: &mut [u8]) -> usize {
        let (mut all, mut withdrawn) = (0, 0);
        for disk in &self.disks {
            let in_sync = disk.peers[config.me.index()].answer == Answer::Connected;
            all |= disk.groups.0;
            if !in_sync || disk.peers.iter().any(|exchange| exchange.ours.is_some()) {
                withdrawn |= disk.groups.0;
            }
        }
        self.promises.write(config, GroupSet(all & !withdrawn), out)
    }

    pub(crate) fn copy_votes(&self, config: &Config, disk: &Disk, peer: NodeId) -> CopyVotes {
        let Some(group) = disk.groups.iter().next() else { return CopyVotes::default() };
        let exchange = &disk.peers[peer.index()];
        self.promises.votes(config, group, peer, exchange.ours.map(|_| exchange.before))
    }

    pub(crate) fn apply_to_copy(&mut self, disk: NameHash, input: CopyInput, fx: &mut Effects) {
        self.copies.apply(disk, input, fx);
    }

    pub(crate) fn copy_standing(&self, cx: &GroupContext<'_>, disk: NameHash) -> CopyStanding {
        self.copies.get(disk).map(|pair| pair.standing(cx)).unwrap_or_default()
    }

    /// Updates this node's doubts.
    pub(crate) fn watch_copies(&mut self, cx: &GroupContext<'_>, fx: &mut Effects) {
        self.copies.watch(cx, fx);
    }

    /// Whether this node must not claim `group`, because one of the group's disks lacks a peer's
    /// writes, or may lack them.
    ///
    /// Once the disk is marked as outdated, DRBD prevents its promotion. This check then applies
    /// only while the peer is sending, so an administrator can use the old data if the peer is
    /// lost.
    pub(crate) fn misses_writes(&self, cx: &GroupContext<'_>, group: GroupId) -> bool {
        let bars = |(node, exchange): (NodeId, &Exchange)| {
            let good =
                matches!(exchange.answer, Answer::Primary | Answer::Ahead | Answer::Connected);
            let there = || cx.peers.is_sending(node);
            exchange.theirs.is_some() && !good && (exchange.is_owed() || there())
        };
        let mut disks = self.disks.iter().filter(|disk| disk.groups.contains(group));
        // Do not bar a group that is already active here: its disk answers that it is in use.
        (disks.any(|disk| NodeId::all().zip(&disk.peers).any(bars)) || self.doubt(group).is_some())
            && matches!(cx.groups.get(group).phase(), Phase::Stopped | Phase::Unknown)
    }
}

/// Decodes the entries of a section, stopping at the first invalid one.
fn entries<T: DeserializeOwned>(mut section: &[u8]) -> impl Iterator<Item = T> {
    core::iter::from_fn(move || {
        let (entry, rest) = postcard::take_from_bytes(section).ok()?;
        section = rest;
        Some(entry)
    })
}

#[cfg(test)]
mod tests;
