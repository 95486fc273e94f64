//! Frame reception: from the bytes of a link to the tables.
use super::appendix::{self, Mark};
use super::cluster::Cluster;
use super::id::{GroupSet, LinkId, NodeId};
use super::io::Event;
use super::limits::FRAME_MAX;
use super::outline::Tail;
use super::peer::{Judge, Taken};
use super::peer_configs::{Letter, listing};
use super::quality::Reception;
use super::replicas::Places;
use super::time::{Duration, Instant};
use super::wire::{Body, DecodeError, Header};
use super::witness::health::Health;

/// Between two answers out of turn, where heartbeats are slow.
const ANSWERS_APART: Duration = Duration::from_millis(50);

/// The bytes after a frame's body, and the placement section among them.
type FrameRest<'a> = (&'a [u8], Option<(&'a Places, &'a [u8])>);

impl Cluster {
    /// Whether the frame changed anything but counters. What stands in it is shown, if one of our
    /// keys opens it.
    pub(super) fn frame(&mut self, link: LinkId, bytes: &[u8], show: impl FnOnce(&[u8])) -> bool {
        self.peer_configs.letter = Letter::default();
        let header = match Header::decode(bytes) {
            Ok(header) if header.tag != self.config.tag => {
                self.counters.foreign += 1;
                self.hears_somebody();
                self.stranger(link, &header, bytes, show);
                return false;
            }
            Ok(header) if self.config.members().contains(header.node) => header,
            Ok(_)
            | Err(
                DecodeError::Length | DecodeError::Version | DecodeError::Node | DecodeError::Body,
            ) => {
                self.counters.malformed += 1;
                return false;
            }
        };
        let own = header.node == self.config.me && header.incarnation == self.own.incarnation;
        if own && header.sequence <= self.outbox.sent {
            // Broadcasts come back to their sender: not worth opening.
            self.counters.own += 1;
            return false;
        }
        let mut clear = [0; FRAME_MAX];
        let Ok(text) = self.config.keys.open(&header, bytes, &mut clear) else {
            self.counters.unsealed += 1;
            self.hears_somebody();
            self.tell_unsealed(header.node, link);
            return false;
        };
        show(text);
        let mut body = Body::default();
        let read = body.read(text);
        if let Ok(rest) = read
            && self.is_of_a_copy(&body, rest)
        {
            self.counters.foreign += 1;
            self.copy_heard(link, &header);
            return false;
        }
        if header.node == self.config.me {
            self.own_frame(&header);
            return false;
        }
        let Ok(rest) = read else {
            self.counters.unreadable += 1;
            return false;
        };
        let witness = body.flags.witness();
        let restarted = self.peers[header.node.index()].incarnation != Some(header.incarnation);
        let health = appendix::read(Mark::Health, rest).filter(|_| self.health.used);
        let observations = appendix::read(Mark::Observations, rest);
        let placement = appendix::read(Mark::Placement, rest);
        let needed =
            health.or(observations).or(placement).is_some() || !self.replicas.used.is_empty();
        let places = (needed && !witness).then(|| self.places(&body));
        let booted = restarted && body.predecessor.is_none();
        let placement = places.as_ref().zip(placement);
        let changed = self.take(link, &header, &mut body, (rest, placement));
        if let Some(places) = &places {
            self.learn_replicas(&header, (places, rest), restarted);
        }
        let peer = &self.peers[header.node.index()];
        let newest =
            (peer.incarnation, peer.sequence) == (Some(header.incarnation), header.sequence);
        if changed && newest && self.health.used && !witness {
            self.learn_health(header.node, places.as_ref().zip(health), booted);
        }
        if changed && newest && !witness {
            self.learn_balance(header.node, rest);
            self.learn_observations(header.node, places.as_ref().zip(observations));
        }
        self.learn_disks(&header, rest, restarted);
        self.take_board(&header, Health::behind(rest).filter(|_| witness));
        changed
    }

    fn judge(&self, header: &Header) -> Judge {
        Judge {
            me: self.config.me,
            now: self.now,
            dead: self.dead(header.node),
            incarnation: self.own.incarnation,
            sent: self.outbox.sent,
            listens: self.config.rule.presumes_death(),
        }
    }

    /// `rest` is what follows the body.
    fn take(
        &mut self,
        link: LinkId,
        header: &Header,
        body: &mut Body,
        rest: FrameRest<'_>,
    ) -> bool {
        let tail = Tail::behind(rest.0).filter(|_| !body.flags.witness());
        // Whoever shows our configuration has our groups.
        let same = body.digest == self.config.digest && body.voters == self.config.voters_digest;
        let listed = if same { Default::default() } else { listing(body) };
        let left = tail.as_ref().map_or(GroupSet::EMPTY, |tail| self.left_by(tail, body));
        // Where its list of groups is another, their numbers are too.
        body.align(self.config.names());
        let judge = self.judge(header);
        // The sender names its proven incarnation of us first; either may be our present one.
        let ours = |heard: &&super::wire::Heard| {
            heard.node == self.config.me && heard.incarnation == self.own.incarnation
        };
        let echo = body.heard.iter().find(ours).copied();
        let asks = body.flags.asks();
        // The proven incarnation comes first.
        let first = body.heard.iter().find(|heard| heard.node == self.config.me);
        let knows_us = first.is_some_and(|heard| heard.incarnation == self.own.incarnation);
        let peer = &mut self.peers[header.node.index()];
        let (before, key) = (peer.incarnation, peer.key);
        let shown = (body.count, peer.silence(self.now));
        let taken = peer.take(&judge, header, body, echo, link);
        let rekeyed = key.is_some_and(|_| self.peers[header.node.index()].key != key);
        self.learn(header, &listed, tail.as_ref(), left);
        self.reception = Reception::of(&judge, header, link, echo, shown, taken);
        self.heard_of(header, taken, echo.map(|echo| echo.sequence));
        if matches!(taken, Taken::Fresh(_) | Taken::Deaf) {
            self.learn_placement(header.node, rest.1); // The vote goes by the ranking.
        }
        match taken {
            Taken::Fresh(new) => {
                self.counters.fresh += 1;
                self.trial_echo(header.node, echo.map(|echo| echo.sequence));
                if rekeyed {
                    self.events.push(Event::PeerKey(header.node, header.key));
                }
                self.heard_on_hung_up(link, echo.map_or(0, |echo| echo.sequence));
                // Whoever does not know yet that it hears this start of ours counts our silence.
                if asks || !knows_us {
                    self.answer();
                }
                self.watch_force(header.node);
                self.watch_agreement(header);
                if new {
                    self.replaced(header.node, before);
                }
                self.count_votes(header);
                self.vote(header);
                self.heed(header.node);
                self.keep_step(header);
            }
            Taken::Deaf => {
                self.counters.fresh += 1;
                // After a partition the first frame that passes makes both hear each other.
                self.answer();
                self.vote(header);
                self.heed(header.node);
            }
            Taken::Doubled => {
                self.counters.doubled += 1;
                self.heard_on_hung_up(link, echo.map_or(0, |echo| echo.sequence));
            }
            Taken::Stale | Taken::HearsNamesake => self.counters.stale += 1,
            Taken::Replaced | Taken::Twin => self.counters.replaced += 1,
            Taken::Unproven => {
                self.counters.stale += 1;
                self.answer(); // So that it can prove itself.
            }
            Taken::FromTheFuture => self.note_clone(header.node),
        }
        !matches!(taken, Taken::Stale | Taken::Replaced | Taken::Doubled)
    }

    /// `node` has echoed a frame that this one has not sent yet.
    fn note_clone(&mut self, node: NodeId) {
        self.events.push(Event::Clone(node));
        self.own.cloned = true;
    }

    /// Sends a frame out of turn; but nobody makes us shout.
    fn answer(&mut self) {
        let last = Instant::from_micros(self.outbox.sent);
        let pause = self.config.interval.ratio(1, 4).min(ANSWERS_APART);
        self.outbox.urgent |= self.now.since(last) >= pause;
    }
}
