//! The comparison of a volume's copies before DRBD may connect them (rule 22).
//!
//! DRBD copies only what it has recorded as different, and so would turn an old image into a
//! damaged copy that counts as current. A copy is therefore *held*, attached but not connected,
//! until the nodes have exchanged their stamps by their heartbeats.
use super::{VolumeLock, VolumeRecord, about};
use crate::drbd::{self, DrbdResource};
use latido_config::VOLUMES_RUN_DIR;
use latido_core::outdating::{CopyState, Stamp, StampVerdict};
use latido_messages::{Message, msg};
use std::path::PathBuf;

/// A fact about an attached copy. It is a file that lasts until the next boot.
#[derive(Clone, Copy)]
pub(super) enum CopyMark {
    /// It must not be connected yet.
    Held,
    /// Its metadata is new, so DRBD fills it completely, whatever its stamp says.
    Blank,
    /// It has changed over to encryption, and its record may not say so yet.
    Encrypted,
}

impl VolumeRecord {
    fn mark_file(&self, mark: CopyMark) -> PathBuf {
        let extension = match mark {
            CopyMark::Held => "held",
            CopyMark::Blank => "blank",
            CopyMark::Encrypted => "encrypted",
        };
        format!("{VOLUMES_RUN_DIR}/{}.{extension}", self.name).into()
    }

    pub(super) fn is(&self, mark: CopyMark) -> bool {
        self.mark_file(mark).exists()
    }

    pub(super) fn set_mark(&self, mark: CopyMark, is_set: bool) -> Result<(), Message> {
        let path = self.mark_file(mark);
        match is_set {
            true => std::fs::write(&path, ""),
            false if path.exists() => std::fs::remove_file(&path),
            false => Ok(()),
        }
        .map_err(about(&path))
    }

    /// Gives a copy that is down new metadata. DRBD then compares every block with the peer's.
    pub fn make_blank(&self) -> Result<(), Message> {
        self.drbdadm(&["create-md", "--force"])?;
        self.set_mark(CopyMark::Blank, true)
    }

    /// Lets DRBD connect, unless it is connecting.
    pub fn connect(&self) -> Result<(), Message> {
        self.set_mark(CopyMark::Held, false)?;
        match drbd::picture()?.of(&self.name) {
            Some(data) if data.is_alone() => self.start_connecting(),
            _ => Ok(()),
        }
    }
}

/// The keeper's part of the comparison.
#[derive(Default)]
pub(super) struct CopyComparison {
    /// This copy's stamp, while it is not connected.
    pub(super) stamp: Stamp,
    verdict: StampVerdict,
    /// Why the stamp cannot be read.
    unreadable: Option<Message>,
    /// Why the last step has failed.
    failure: Option<Message>,
    /// This copy had gone back in time, and is not in sync again yet.
    is_refilling: bool,
}

impl CopyComparison {
    /// Follows DRBD's state, and acts on the core's verdict about a stamp.
    pub(super) fn advance(
        &mut self,
        record: &VolumeRecord,
        data: Option<&DrbdResource>,
        (judged, verdict): (Stamp, StampVerdict),
    ) {
        self.follow(record, data);
        let is_current = judged == self.stamp && data.is_some_and(|data| !data.is_connected());
        self.verdict = if is_current { verdict } else { StampVerdict::Unknown };
        let lock = || VolumeLock::try_take(&record.name);
        let done = match self.verdict {
            StampVerdict::Connect if record.is(CopyMark::Held) => {
                lock().map(|_lock| record.connect())
            }
            StampVerdict::Refill => lock().map(|_lock| self.refill(record)),
            _ => None,
        };
        self.failure = done.and_then(Result::err);
    }

    fn follow(&mut self, record: &VolumeRecord, data: Option<&DrbdResource>) {
        let Some(data) = data.filter(|data| data.disk_state() != CopyState::Missing) else {
            (self.stamp, self.unreadable) = (Stamp::Unavailable, None);
            return;
        };
        if data.is_connected() {
            (self.stamp, self.unreadable) = (Stamp::Pending, None);
            if data.copy_state() == CopyState::Connected {
                self.is_refilling &= !data.is_up_to_date();
                // A mark that remains only delays the next connection.
                let _ = [CopyMark::Held, CopyMark::Blank].map(|mark| record.set_mark(mark, false));
            }
        } else if record.is(CopyMark::Blank) {
            self.stamp = Stamp::Unavailable;
        } else if !matches!(self.stamp, Stamp::At { .. }) && self.unreadable.is_none() {
            let read = record.read_stamp();
            self.stamp = *read.as_ref().unwrap_or(&Stamp::Unavailable);
            self.unreadable = read.err();
        }
    }

    fn refill(&mut self, record: &VolumeRecord) -> Result<(), Message> {
        // Read everything again, because the lock was not held before.
        let is_unused = drbd::picture()?.of(&record.name).is_some_and(|data| {
            !data.primary && !data.is_connected() && data.copy_state() != CopyState::Ahead
        });
        let judged = std::mem::take(&mut self.stamp);
        if is_unused && record.read_stamp()? == judged {
            record.take_down()?;
            record.make_blank()?;
            self.is_refilling = true;
            record.attach()?;
        }
        Ok(())
    }

    /// Whether a person must choose one of the copies.
    pub(super) fn has_diverged(&self) -> bool {
        self.verdict == StampVerdict::Diverged
    }

    /// What the comparison has found, if that explains the state of the replication.
    pub(super) fn problem(&self, record: &VolumeRecord) -> Option<Message> {
        let VolumeRecord { name, own, peer, .. } = record;
        match self.verdict {
            _ if self.is_refilling => Some(msg!(volume_went_back, node = own.node)),
            StampVerdict::Refill => Some(msg!(volume_went_back, node = own.node)),
            StampVerdict::PeerRefills => Some(msg!(volume_went_back, node = peer.node)),
            StampVerdict::Diverged => Some(msg!(volume_went_back_diverged, name)),
            StampVerdict::Unknown if record.is(CopyMark::Held) => {
                Some(msg!(volume_held, peer = peer.node))
            }
            StampVerdict::Unknown | StampVerdict::Connect => None,
        }
    }

    /// Why the copies cannot be compared. An incomplete one need not have a file system yet.
    pub(super) fn error(&self, data: &DrbdResource) -> Option<Message> {
        let unreadable = self.unreadable.as_ref().filter(|_| data.is_complete());
        self.failure.as_ref().or(unreadable).map(|why| msg!(volume_not_compared, why))
    }
}
