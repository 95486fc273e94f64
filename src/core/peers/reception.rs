//! The measurements of a received frame, for the caller's link statistics. They affect no decision.
use crate::id::{Incarnation, LinkId, NodeId};
use crate::peers::peer::FreshnessCheck;
use crate::time::{Duration, Instant};
use crate::wire::freshness::Freshness;
use crate::wire::{Header, Heard};

/// The measurements of one authentic frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reception {
    /// The sender.
    pub node: NodeId,
    /// The sender's incarnation.
    pub incarnation: Incarnation,
    /// The link on which it arrived.
    pub link: LinkId,
    /// The send time on the sender's clock, in microseconds.
    pub sequence: u64,
    /// The sender's frame counter, modulo 2^16.
    pub count: u16,
    /// The silence on all links before it. `None` for a duplicate, a reordered frame, a deaf
    /// sender, or the first frame of an incarnation.
    pub gap: Option<Duration>,
    /// The age of the frame's echo, or `None` if it is older than `dead`.
    pub echo: Option<Duration>,
    /// The round trip, without the time that the echo spent in the peer.
    pub rtt: Option<Duration>,
}

impl Reception {
    /// `echo`: the frame's echo of this node. `before`: its count, and the silence before it.
    pub(super) fn of(
        check: &FreshnessCheck,
        header: &Header,
        link: LinkId,
        echo: Option<Heard>,
        before: (u16, Option<Duration>),
        freshness: Freshness,
    ) -> Option<Reception> {
        if !matches!(freshness, Freshness::Fresh(_) | Freshness::Deaf | Freshness::Doubled) {
            return None;
        }
        let age = |heard: &Heard| check.now.since(Instant::from_micros(heard.sequence));
        let echo = echo.filter(|heard| age(heard) <= check.dead);
        let (count, silence) = before;
        Some(Reception {
            node: header.node,
            incarnation: header.incarnation,
            link,
            sequence: header.sequence,
            count,
            gap: silence.filter(|_| freshness == Freshness::Fresh(false)),
            echo: echo.as_ref().map(age),
            rtt: echo.map(|heard| age(&heard) - Duration::from_micros(heard.age)),
        })
    }
}
