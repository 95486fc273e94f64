//! Requests to mark a replicated disk as outdated, and their answers: DRBD's `fence-peer` over the
//! heartbeat links.
//!
//! A node that writes to a disk without a peer, or is about to, says so in every frame for as long
//! as that is true. So no request is lost, and a peer that was unreachable gets it with the first
//! frame that it takes. From that frame on the peer does not claim the disk's groups. What a
//! request means for the disk is decided outside the core: [`Cluster::disks`] shows the requests,
//! and [`Step::Answer`] brings the answers.
use super::appendix::{self, Mark};
use super::cluster::Cluster;
use super::id::{GroupId, GroupSet, NodeId};
use super::io::Phase;
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::wire::{Header, NameHash};
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// Replicated disks of a cluster; further ones are not known to the core.
pub const DISKS_MAX: usize = GROUPS_MAX;

/// "Your copy of this disk misses writes: mark it as outdated."
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Request {
    /// Chosen by the sender, different for each request, also across restarts.
    #[serde(with = "postcard::fixint::le")]
    pub number: u32,
    /// The sender may have written already. Otherwise it waits for the answer before it writes.
    pub written: bool,
}

/// What came of a request. Frames contain these by their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// It was received, and is not carried out yet.
    #[default]
    Pending,
    /// The disk is marked as outdated.
    Outdated,
    /// The disk is inconsistent or missing.
    Inconsistent,
    /// The disk is in use there.
    Primary,
    /// The disk has writes of its own that the sender lacks.
    Ahead,
    /// The disk is connected to the sender's, and misses nothing.
    Connected,
    /// The disk could not be marked; that is tried again.
    Failed,
}

impl Answer {
    /// Whether nothing more is to be done for the request.
    pub const fn is_final(self) -> bool {
        !matches!(self, Answer::Pending | Answer::Primary | Answer::Failed)
    }
}

/// What the core is told of a disk, which is known by the hash of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Step {
    /// These groups work with it. To be told first, and before the first frame.
    Disk(NameHash, GroupSet),
    /// From now on this is requested of a node, or nothing.
    Ask(NameHash, NodeId, Option<Request>),
    /// What came of a node's request of this number.
    Answer(NameHash, NodeId, u32, Answer),
}

/// What a peer has made of our request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DiskReply {
    /// No frame of its has come since.
    #[default]
    None,
    /// It has echoed a frame with the request, and does not mention it: it runs an earlier release,
    /// or does not know the disk.
    Ignored,
    /// It has answered.
    Given(Answer),
}

/// What is under way with one peer about one disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Exchange {
    /// What we request.
    pub ours: Option<Request>,
    /// What came of that.
    pub reply: DiskReply,
    /// What the peer requests.
    pub theirs: Option<Request>,
    /// What we answer.
    pub answer: Answer,
    /// Our last frame without our present request.
    before: u64,
    /// The peer has restarted since its request, and may not have looked at its disk yet.
    inherited: bool,
}

/// One replicated disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Disk {
    /// Hash of its name.
    pub name: NameHash,
    groups: GroupSet,
    /// By the number of the node.
    pub peers: [Exchange; VOTERS_MAX],
}

/// All of them.
pub type Disks = Vec<Disk, DISKS_MAX>;

/// The section of a frame is a row of these.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct DiskEntry {
    disk: NameHash,
    to: NodeId,
    request: Option<Request>,
    /// With the number of the request.
    answer: Option<(u32, Answer)>,
}

impl Exchange {
    /// Whether the peer has written, and the disk here is not marked yet. That outlasts the peer.
    fn is_owed(&self) -> bool {
        let open = matches!(self.answer, Answer::Pending | Answer::Failed);
        open && self.theirs.is_some_and(|request| request.written)
    }

    /// Takes what the peer's newest frame says; `echoed`: the newest of ours that it has heard.
    fn hear(&mut self, entry: Option<DiskEntry>, echoed: u64, restarted: bool) {
        let request = entry.and_then(|entry| entry.request);
        self.inherited = request.is_none() && (self.inherited || restarted) && self.is_owed();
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

    /// What our frames say of it.
    fn said(&self) -> (Option<Request>, Option<(u32, Answer)>) {
        (self.ours, self.theirs.map(|request| (request.number, self.answer)))
    }
}

impl Cluster {
    /// The replicated disks, with the requests and answers that are under way.
    pub fn disks(&self) -> &Disks {
        &self.disks
    }

    /// Whether `group` works with a replicated disk.
    pub(super) fn has_disk(&self, group: GroupId) -> bool {
        self.disks.iter().any(|disk| disk.groups.contains(group))
    }

    /// Whether the disk is known: then something may have changed.
    pub(super) fn take_disk_step(&mut self, step: Step) -> bool {
        let (Step::Disk(name, _) | Step::Ask(name, ..) | Step::Answer(name, ..)) = step;
        let disk = self.disks.iter_mut().find(|disk| disk.name == name);
        match (step, disk) {
            (Step::Disk(_, groups), Some(disk)) => disk.groups = groups,
            (Step::Disk(_, groups), None) => {
                // The caller knows the limit.
                let _ = self.disks.push(Disk { name, groups, peers: Default::default() });
            }
            (Step::Ask(_, node, request), Some(disk)) => {
                let exchange = &mut disk.peers[node.index()];
                if exchange.ours.map(|ours| ours.number) != request.map(|new| new.number) {
                    (exchange.reply, exchange.before) = (DiskReply::None, self.outbox.sent);
                }
                self.outbox.urgent |= core::mem::replace(&mut exchange.ours, request) != request;
            }
            (Step::Answer(_, node, number, answer), Some(disk)) => {
                let exchange = &mut disk.peers[node.index()];
                if exchange.theirs.is_some_and(|request| request.number == number) {
                    self.outbox.urgent |=
                        core::mem::replace(&mut exchange.answer, answer) != answer;
                }
            }
            (Step::Ask(..) | Step::Answer(..), None) => return false,
        }
        true
    }

    /// Takes the section of a frame, if that is the newest of its sender's. `rest`: what follows
    /// the body.
    pub(super) fn learn_disks(&mut self, header: &Header, rest: &[u8], restarted: bool) {
        let peer = &self.peers[header.node.index()];
        let newest =
            (peer.incarnation, peer.sequence) == (Some(header.incarnation), header.sequence);
        if self.disks.is_empty() || !newest {
            return;
        }
        let section = appendix::read(Mark::Disks, rest).unwrap_or_default();
        for disk in &mut self.disks {
            let ours = |entry: &DiskEntry| (entry.disk, entry.to) == (disk.name, self.config.me);
            let entry = entries(section).find(ours);
            let exchange = &mut disk.peers[header.node.index()];
            let before = exchange.said();
            exchange.hear(entry, peer.echoed, restarted);
            self.outbox.urgent |= exchange.said() != before;
        }
    }

    /// Writes our section into `out`; its length. There is none while nothing is under way.
    pub(super) fn write_disks(&self, out: &mut [u8]) -> usize {
        appendix::write(Mark::Disks, out, |out| {
            let mut len = 0;
            for disk in &self.disks {
                for (to, exchange) in NodeId::all().zip(&disk.peers) {
                    let (request, answer) = exchange.said();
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

    /// Whether this node must not claim `group`, because a disk of it misses a peer's writes.
    ///
    /// Once the disk is marked, the mark keeps it from being promoted. Then this ends with the
    /// peer, so that a person can go on with the old data when the peer is lost for good.
    pub(super) fn misses_writes(&self, group: GroupId) -> bool {
        let bars = |(node, exchange): (NodeId, &Exchange)| {
            let good =
                matches!(exchange.answer, Answer::Primary | Answer::Ahead | Answer::Connected);
            let there = || self.peers[node.index()].speaks(self.now, self.dead(node));
            exchange.theirs.is_some() && !good && (exchange.is_owed() || there())
        };
        let mut disks = self.disks.iter().filter(|disk| disk.groups.contains(group));
        // What runs here is not given away for it: its disk answers that it is in use.
        disks.any(|disk| NodeId::all().zip(&disk.peers).any(bars))
            && matches!(self.groups[group.index()].phase, Phase::Stopped | Phase::Unknown)
    }
}

/// The entries of a section, as far as they can be read.
fn entries(mut section: &[u8]) -> impl Iterator<Item = DiskEntry> {
    core::iter::from_fn(move || {
        let (entry, rest) = postcard::take_from_bytes(section).ok()?;
        section = rest;
        Some(entry)
    })
}

#[cfg(test)]
mod tests;
