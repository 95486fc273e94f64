//! Frame reception: decryption, the check for freshness, and the counters.
use crate::effects::Effects;
use crate::id::{GroupSet, Incarnation, LinkId, NodeId};
use crate::io::Event;
use crate::peers::configs::{ConfigTextPiece, listing};
use crate::peers::peer::FreshnessCheck;
use crate::peers::reception::Reception;
use crate::peers::{PeerContext, PeerTable};
use crate::wire::freshness::Freshness;
use crate::wire::outline::Tail;
use crate::wire::{Body, FrameBuf, Header};
use crate::witness::health::Health;

/// The outcome for a frame that is not from a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiscardedFrame {
    Ignored,
    /// The first unexpected frame after a long silence. A partition may have ended, during which
    /// the sender took our addresses.
    FirstAfterSilence,
    /// A copy of this process has sent it.
    FromClone,
}

/// What an authentic frame of a peer has shown.
#[derive(Clone, Copy)]
pub(crate) struct PeerFrame {
    pub(crate) header: Header,
    pub(crate) freshness: Freshness,
    /// The sequence number of ours that it echoes.
    pub(crate) echo: Option<u64>,
    /// The sender's proven incarnation before this frame.
    pub(crate) before: Option<Incarnation>,
    /// The sender should not have to wait for our next heartbeat.
    pub(crate) needs_answer: bool,
    link: LinkId,
    has_new_key: bool,
}

impl PeerTable {
    /// Authenticates and decrypts a frame into `clear`, and passes the plaintext to `show`. `sent`
    /// is the sequence number of our last frame.
    pub(crate) fn decrypt<'b>(
        &mut self,
        cx: &PeerContext<'_>,
        (link, bytes): (LinkId, &[u8]),
        sent: u64,
        clear: &'b mut FrameBuf,
        show: impl FnOnce(&[u8]),
        fx: &mut Effects,
    ) -> Result<(Header, &'b [u8]), DiscardedFrame> {
        self.configs.piece = ConfigTextPiece::default();
        let header = match Header::decode(bytes) {
            Ok(header) if header.tag != cx.config.tag => {
                fx.counters_mut().foreign += 1;
                self.inspect_foreign_frame(cx, link, &header, bytes, show, fx);
                return Err(self.note_unexpected(cx.now));
            }
            Ok(header) if cx.config.members().contains(header.node) => header,
            Ok(_) | Err(_) => {
                fx.counters_mut().malformed += 1;
                return Err(DiscardedFrame::Ignored);
            }
        };
        let is_own = header.node == cx.config.me && header.incarnation == cx.local.incarnation();
        if is_own && header.sequence <= sent {
            // Ignore our own frame: broadcasts come back to their sender.
            fx.counters_mut().own += 1;
            return Err(DiscardedFrame::Ignored);
        }
        let Ok(text) = cx.config.keys.open(&header, bytes, clear) else {
            fx.counters_mut().unsealed += 1;
            self.report_wrong_key(cx, header.node, link, fx);
            return Err(self.note_unexpected(cx.now));
        };
        show(text);
        Ok((header, text))
    }

    /// Parses a plaintext into `body`, and returns the bytes after it.
    pub(crate) fn parse<'b>(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        header: &Header,
        text: &'b [u8],
        body: &mut Body,
        fx: &mut Effects,
    ) -> Result<&'b [u8], DiscardedFrame> {
        match body.read(text) {
            Ok(rest) if self.presence(cx).is_of_an_outsider(header.node, body, rest) => {
                fx.counters_mut().foreign += 1;
                self.copy_heard(cx, link, header, fx);
                Err(DiscardedFrame::Ignored)
            }
            _ if header.node == cx.config.me => Err(self.own_frame(cx, header, fx)),
            Ok(rest) => Ok(rest),
            Err(_) => {
                fx.counters_mut().unreadable += 1;
                Err(DiscardedFrame::Ignored)
            }
        }
    }

    /// Classifies a peer's frame, and stores it if it counts. Aligns `body` with our list of
    /// groups.
    pub(crate) fn accept(
        &mut self,
        cx: &PeerContext<'_>,
        link: LinkId,
        header: Header,
        (body, rest): (&mut Body, &[u8]),
        sent: u64,
        fx: &mut Effects,
    ) -> PeerFrame {
        let (me, incarnation) = (cx.config.me, cx.local.incarnation());
        let tail = Tail::behind(rest).filter(|_| !body.flags.witness());
        let is_same = body.digest == cx.config.digest && body.voters == cx.config.voters_digest;
        let listed = if is_same { Default::default() } else { listing(body) };
        let left =
            tail.as_ref().map_or(GroupSet::EMPTY, |tail| self.presence(cx).left_by(tail, body));
        body.align(cx.config.names());

        // The sender may echo two incarnations of this node, the proven one first.
        let echoes = || body.heard.iter().filter(|heard| heard.node == me);
        let echo = echoes().find(|heard| heard.incarnation == incarnation).copied();
        let knows_us = echoes().next().is_some_and(|heard| heard.incarnation == incarnation);
        let (dead, listens) =
            (self.presence(cx).dead(header.node), cx.config.rule.presumes_death());
        let (now, interval) = (cx.now, cx.config.interval);
        let check = FreshnessCheck { me, now, dead, interval, incarnation, sent, listens };

        let peer = &mut self.peers[header.node.index()];
        let (before, key, silence) = (peer.incarnation(), peer.key(), peer.silence(cx.now));
        let freshness = peer.take(&check, &header, body, echo, link);
        let has_new_key = key.is_some() && peer.key() != key;
        self.read_config(cx, &header, &listed, tail.as_ref(), left, fx);
        self.reception =
            Reception::of(&check, &header, link, echo, (body.count, silence), freshness);
        let needs_answer = match freshness {
            Freshness::Fresh(_) => body.flags.asks() || !knows_us,
            // The sender needs a frame to echo.
            Freshness::Deaf | Freshness::Unproven => true,
            _ => false,
        };
        let echo = echo.map(|echo| echo.sequence);
        PeerFrame { header, freshness, echo, before, needs_answer, link, has_new_key }
    }

    /// Counts a frame, and reports a new key or a link that works again.
    pub(crate) fn count_frame(&mut self, frame: &PeerFrame, fx: &mut Effects) {
        let counters = fx.counters_mut();
        match frame.freshness {
            Freshness::Fresh(_) | Freshness::Deaf => counters.fresh += 1,
            Freshness::Doubled => counters.doubled += 1,
            Freshness::Stale | Freshness::HearsNamesake | Freshness::Unproven => {
                counters.stale += 1
            }
            Freshness::Replaced | Freshness::Twin => counters.replaced += 1,
            Freshness::FromTheFuture => {}
        }
        if frame.has_new_key && matches!(frame.freshness, Freshness::Fresh(_)) {
            fx.emit(Event::PeerKey(frame.header.node, frame.header.key));
        }
        if matches!(frame.freshness, Freshness::Fresh(_) | Freshness::Doubled) {
            self.heard_on_hung_up(frame.link, frame.echo.unwrap_or(0), fx);
        }
    }

    pub(crate) fn set_board(&mut self, node: NodeId, board: Option<Health>) {
        self.peers[node.index()].board = board;
    }
}
