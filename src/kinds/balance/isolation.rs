//! Detection of isolation: a peer reaches more real servers than this node, and would serve the
//! group better.
use std::time::{Duration, Instant};

/// How long a newly started standby may lack check results before it counts as isolated.
const FIRST_RESULTS: Duration = Duration::from_secs(1);
/// If a director is still isolated after this time, its peers are in standby or cannot take over.
const HAND_OVER: Duration = Duration::from_secs(2);
/// A node that gave up a group takes it back once the group has had no director for this long.
const ORPHANED: Duration = Duration::from_secs(5);
/// How long a node keeps a group that it took back, unless none of its services works here.
const RETRY: Duration = Duration::from_secs(1800);

/// How many of a group's virtual services have a healthy server.
#[derive(Clone, Copy)]
pub(super) struct ServedCounts {
    pub(super) here: u8,
    /// The highest count among the peers; `None`: no peer has results yet.
    pub(super) elsewhere: Option<u8>,
    /// Some service cannot be served from here.
    pub(super) failing: bool,
    /// Some service has only unchecked servers here.
    pub(super) unchecked: bool,
}

/// The state behind the condition `servers:GROUP`.
#[derive(Default)]
pub(super) struct Isolation {
    /// Since when a peer has been able to serve more services.
    since: Option<Instant>,
    reported: Option<bool>,
    /// At some point, this engine could serve as many services as its peers.
    is_proven: bool,
}

impl Isolation {
    pub(super) fn is_isolated(&self) -> bool {
        self.reported == Some(true)
    }

    /// Returns whether this node is isolated, if that has changed. `spread` is the longest time
    /// between two nodes' checks of the same server.
    pub(super) fn update(
        &mut self,
        now: Instant,
        ServedCounts { here, elsewhere, failing, unchecked }: ServedCounts,
        is_standby: bool,
        spread: Duration,
    ) -> Option<bool> {
        let was_isolated = self.is_isolated();
        // A standby stays isolated while no peer reports a count. Otherwise the group would fail
        // back while the director reloads.
        let is_worse = elsewhere.map_or(is_standby && was_isolated, |peer| here < peer);
        let is_behind = is_worse && (failing || unchecked);
        self.is_proven |= !unchecked && (!failing || elsewhere.is_some() && !is_worse);
        self.since = is_behind.then(|| self.since.unwrap_or(now));
        let timeout = match is_standby && !self.is_proven {
            // Stay isolated across a change of role, or the group would start and stop endlessly.
            _ if was_isolated => Duration::ZERO,
            // No delay, or the group would fail back to a node that has just started.
            true if failing && !unchecked => Duration::ZERO,
            true => FIRST_RESULTS,
            false => spread,
        };
        let isolated = self.since.is_some_and(|since| now - since >= timeout);
        (self.reported.replace(isolated) != Some(isolated)).then_some(isolated)
    }
}

/// Which node is the director of a group.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DirectedBy {
    ThisNode,
    Peer,
    Nobody,
}

/// The state of a director that gives up its group. A bad condition does not override `switchover`
/// or `standby`, so an isolated director that cannot serve its clients declares itself unable, as
/// on carrier loss. A standby does not, because its checks may need the group's addresses.
#[derive(Clone, Copy, Default)]
pub(super) enum Resignation {
    #[default]
    No,
    DueAt(Instant),
    Until(Instant),
    /// No peer took the group.
    FailedAt(Instant),
}

impl Resignation {
    /// Returns whether this node is unable to run the group. `served`: the number of working
    /// services, given only if the node is isolated and a service fails.
    pub(super) fn update(
        &mut self,
        now: Instant,
        served: Option<u8>,
        director: DirectedBy,
    ) -> bool {
        use Resignation::{DueAt, FailedAt, No, Until};
        *self = match (*self, director) {
            _ if served.is_none() => No,
            (FailedAt(at), _) if served > Some(0) && now < at + RETRY => FailedAt(at),
            (FailedAt(_), _) => No,
            (No, DirectedBy::ThisNode) => DueAt(now + HAND_OVER),
            (DueAt(at), DirectedBy::ThisNode) if now < at => DueAt(at),
            (_, DirectedBy::ThisNode) | (Until(_), DirectedBy::Peer) => Until(now + ORPHANED),
            (Until(at), _) if now < at => Until(at),
            (Until(_), _) => FailedAt(now),
            _ => No,
        };
        matches!(self, Until(_))
    }
}

/// The initial state of a restarted engine whose predecessor had given up the group.
pub(super) fn resigned() -> (Isolation, Resignation) {
    let isolation = Isolation { reported: Some(true), ..Isolation::default() };
    (isolation, Resignation::Until(Instant::now() + ORPHANED))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a scenario with one word per second. A word consists of the role, two services (`+`
    /// served, `!` failing, `?` unchecked), and the peer's count. The result has an `X` for each
    /// second in which the node is isolated.
    fn play(seconds: &str) -> String {
        let (mut isolation, mut now, mut state) = (Isolation::default(), Instant::now(), false);
        let step = |word: &str| {
            now += Duration::from_secs(1);
            let counts = ServedCounts {
                here: word.matches('+').count() as u8,
                elsewhere: word[3..].parse().ok(),
                failing: word.contains('!'),
                unchecked: word.contains('?'),
            };
            let spread = Duration::from_secs(2);
            state = isolation.update(now, counts, word.starts_with('S'), spread).unwrap_or(state);
            if state { 'X' } else { '.' }
        };
        seconds.split(' ').map(step).collect()
    }

    #[test]
    fn a_node_gives_up_a_group_only_as_its_director_and_not_for_nobody() {
        for (served, directors, expected) in [
            (0, "PPPP", "...."),
            (0, "TNPP", "...."),
            (0, "TTTNPNNNNNNTTT", "..XXXXXXX....X"),
            (1, "TTTNPNNNNNNTTT", "..XXXXXXX....."),
        ] {
            let (mut state, mut now) = (Resignation::No, Instant::now());
            let step = |letter| {
                now += Duration::from_secs(1);
                let director = match letter {
                    'T' => DirectedBy::ThisNode,
                    'P' => DirectedBy::Peer,
                    _ => DirectedBy::Nobody,
                };
                if state.update(now, Some(served), director) { 'X' } else { '.' }
            };
            assert_eq!(String::from_iter(directors.chars().map(step)), expected);
        }
    }

    #[test]
    fn a_node_is_isolated_while_a_peer_serves_more() {
        for (case, seconds, expected) in [
            ("the peer notices later", "D++2 D!+2 D!+2 D!+1 D!+1", "....."),
            ("one service is dead everywhere", "D!+1 D!!1 D!!1 D!!1 S!!1 S!+1", "...XX."),
            ("it starts without a route", "S!!2 D!!2 D++2 D!!2", "XX.."),
            ("it starts, and its checks hang", "S??2 S??2 S!!2 S++2", ".XX."),
            ("it starts normally", "S!?1 S!+1", ".."),
            ("the director reloads", "S!!2 S!! S!!2", "XXX"),
            ("the director's checks cannot run", "D??2 D??2 D??2", "..X"),
            ("the peer has a new service", "D++3 D++3 D++3", "..."),
        ] {
            assert_eq!(play(seconds), expected, "{case}");
        }
    }
}
