//! Key trials, which find out before a key rotation which nodes accept the new key.
//!
//! After each heartbeat an extra frame is sent with the new key. A node that echoes its sequence
//! number has decrypted it, and so has the same key. The other nodes miss nothing, because the
//! heartbeats keep the active key.
use crate::context::Context;
use crate::id::{LinkId, LinkSet, NodeId, NodeSet};
use crate::io::{Refusal, Reply, Trial};
use crate::sending::FrameSchedule;
use crate::time::{Duration, Instant};

/// The least number of frames in a trial, to allow for loss.
const TRIES: u64 = 24;
/// The least duration of a trial. A busy machine may miss many frames.
pub(crate) const LASTS: Duration = Duration::from_millis(2000);
/// How many of the last trial frames an echo may refer to.
const RECENT: usize = 4;

/// The current or last trial.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct KeyTrial {
    key: u8,
    left: u64,
    at: Instant,
    sent: [u64; RECENT],
    opened: NodeSet,
    /// The deadline for answers.
    until: Instant,
}

impl FrameSchedule {
    pub(crate) fn end_trial(&mut self) {
        self.trial = None;
    }

    /// Begins a trial of the key with this number.
    pub(crate) fn try_key(&mut self, cx: &Context<'_>, key: u8) -> Reply {
        if !cx.config.keys.accepts(key) {
            return Err(Refusal::NoSuchKey(key));
        }
        let beats = LASTS.micros() / cx.config.interval.micros().max(1);
        let slowest = cx.config.every.iter().copied().max().unwrap_or(1);
        self.trial = Some(KeyTrial {
            key,
            left: TRIES.max(beats) * u64::from(slowest),
            at: cx.now,
            sent: [0; RECENT],
            opened: NodeSet::EMPTY,
            until: cx.now,
        });
        Ok(())
    }

    /// The result of the latest trial so far.
    pub(crate) fn trial(&self, cx: &Context<'_>) -> Option<Trial> {
        self.trial.map(|trial| {
            let all = cx.config.voters().all(|node| trial.opened.contains(node));
            let over = all || trial.left == 0 && cx.now >= trial.until;
            Trial { key: trial.key, opened: trial.opened, over }
        })
    }

    pub(super) fn is_trying(&self) -> bool {
        self.trial.is_some_and(|trial| trial.left > 0)
    }

    /// When the next trial frame is due.
    pub(super) fn trial_at(&self) -> Instant {
        let due = self.trial.filter(|trial| trial.left > 0 && trial.at != Instant::NEVER);
        let next = self.next_number_at();
        due.map_or(Instant::NEVER, |trial| trial.at.max(next))
    }

    /// Schedules a trial frame right after a heartbeat. It is then our newest frame for a whole
    /// interval, so that every peer echoes it.
    pub(super) fn next_trial(&mut self, cx: &Context<'_>) {
        if let Some(trial) = &mut self.trial {
            trial.at = cx.now;
        }
    }

    /// If a trial frame is due, returns its key and which of `links` carry it.
    pub(crate) fn take_due_trial(
        &mut self,
        cx: &Context<'_>,
        links: LinkSet,
    ) -> Option<(u8, LinkSet)> {
        let (now, dead) = (cx.now, cx.config.dead);
        let trial = self.trial.as_mut().filter(|trial| trial.left > 0 && now >= trial.at)?;
        trial.left -= 1;
        trial.at = Instant::NEVER;
        trial.until = now + dead;
        trial.sent.rotate_right(1);
        trial.sent[0] = now.micros();
        let key = trial.key;
        // On a slow link, send the trial frame halfway between two heartbeats.
        let beats = self.beats;
        let spare = |link: &LinkId| {
            let every = u64::from(cx.config.every.get(link.index()).copied().unwrap_or(1).max(1));
            beats % every == every / 2
        };
        let links = links.iter().filter(spare).fold(LinkSet::EMPTY, LinkSet::with);
        (!links.is_empty()).then_some((key, links))
    }

    /// Takes a node's echo of one of our sequence numbers.
    pub(crate) fn trial_echo(&mut self, cx: &Context<'_>, node: NodeId, echo: Option<u64>) {
        let Some((trial, echo)) = self.trial.as_mut().zip(echo) else { return };
        if trial.sent.contains(&echo) {
            trial.opened = trial.opened.with(node);
            let opened = trial.opened;
            if cx.config.voters().all(|node| opened.contains(node)) {
                trial.left = 0;
            }
        }
    }
}
