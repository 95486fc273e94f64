//! The schedule on which the clients of one address are woken.
use crate::segment::TickleKind::{self, Ack, SynAck};
use latido_api::tickle::CONNECTIONS_MAX;
use latido_platform::netlink::TcpEnds;
use std::time::{Duration, Instant};

/// Each round's kind, and the pause before it in milliseconds. Linux answers at most one such
/// segment in 500 ms on each connection.
const ROUNDS: [(TickleKind, u64); 6] =
    [(SynAck, 0), (SynAck, 600), (Ack, 900), (SynAck, 1500), (Ack, 3000), (SynAck, 6000)];
/// At most this many segments are sent in [`BURST_PAUSE`], because each client reconnects.
const BURST: usize = 100;
const BURST_PAUSE: Duration = Duration::from_millis(5);
/// The lists of several earlier owners may come together.
const QUEUED_MAX: usize = 2 * CONNECTIONS_MAX;

/// The connections that have rounds to come.
#[derive(Default)]
pub(crate) struct TickleRounds {
    /// For each round, in the order in which they are due.
    queues: [std::collections::VecDeque<(Instant, TcpEnds)>; ROUNDS.len()],
    paused_until: Option<Instant>,
}

impl TickleRounds {
    pub(crate) fn add(&mut self, connections: impl IntoIterator<Item = TcpEnds>, now: Instant) {
        let room = QUEUED_MAX.saturating_sub(self.queues.iter().map(|it| it.len()).sum());
        self.queues[0].extend(connections.into_iter().take(room).map(|it| (now, it)));
    }

    /// The number of connections that have had no round yet.
    pub(crate) fn fresh(&self) -> usize {
        self.queues[0].len()
    }

    /// When [`Self::take_due`] has something, or `None` if all rounds are over.
    pub(crate) fn next(&self) -> Option<Instant> {
        let first = self.queues.iter().filter_map(|it| it.front()).map(|it| it.0).min()?;
        Some(self.paused_until.map_or(first, |until| until.max(first)))
    }

    /// The segments to send now. First rounds go before repetitions.
    pub(crate) fn take_due(&mut self, now: Instant) -> Vec<(TcpEnds, TickleKind)> {
        let mut due = Vec::new();
        if self.next().is_none_or(|at| now < at) {
            return due;
        }
        for (round, (kind, _)) in ROUNDS.into_iter().enumerate() {
            while let Some(&(at, connection)) = self.queues[round].front()
                && at <= now
                && due.len() < BURST
            {
                self.queues[round].pop_front();
                due.push((connection, kind));
                if let Some((_, pause)) = ROUNDS.get(round + 1) {
                    let at = now + Duration::from_millis(*pause);
                    self.queues[round + 1].push_back((at, connection));
                }
            }
        }
        self.paused_until = Some(now + BURST_PAUSE);
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connection;

    #[test]
    fn each_connection_gets_every_round_in_small_bursts_and_then_no_more() {
        let (mut rounds, begun) = (TickleRounds::default(), Instant::now());
        rounds.add((0..1000).map(|port| connection(1, port)), begun);
        let (mut first, mut count) = (Vec::new(), 0);
        while let Some(now) = rounds.next() {
            let due = rounds.take_due(now);
            assert!((1..=BURST).contains(&due.len()) && rounds.take_due(now).is_empty());
            count += due.len();
            let own = due.into_iter().filter(|it| it.0 == connection(1, 0));
            first.extend(own.map(|(_, kind)| (kind, (now - begun).as_millis())));
        }
        assert_eq!(count, 1000 * ROUNDS.len());
        let times = [0, 600, 1500, 3000, 6000, 12_000];
        assert_eq!(first, Vec::from_iter(ROUNDS.iter().map(|it| it.0).zip(times)));
    }
}
