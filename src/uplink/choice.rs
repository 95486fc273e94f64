//! Choice of the uplink: decided by what was answered and when, and by nothing else.
//!
//! A way counts as up or down after some answers in a row. Whoever has left a way that failed goes
//! back to it only after it has worked for a while, and for longer each time that it fails again
//! soon after that.
use latido_api::UplinkState;
use latido_checks::RiseFall;
use latido_config::Uplink;
use latido_platform::backoff::Backoff;
use std::time::{Duration, Instant};

/// A way that fails again and again is left alone for so many times as long, at most.
const PATIENCE_MAX: u32 = 32;
/// Who has served for so many times as long as it was waited for has not failed soon.
const PROVEN: u32 = 10;

/// How a way is.
#[derive(Clone, Debug)]
pub(super) struct UplinkHealth {
    pub(super) state: UplinkState,
    /// Since when it is so.
    pub(super) since: Instant,
    rise: u32,
    fall: u32,
    /// The range of [`wait`](Self::wait).
    hold: Backoff,
    answers: RiseFall,
    /// For so long it must work before it is gone back to.
    wait: Duration,
    /// It is used as soon as it works: nobody has left it because it failed.
    trusted: bool,
    /// Since when it has been used, if it is.
    used: Option<Instant>,
}

impl UplinkHealth {
    /// Nothing is known yet. `trusted`: it is used as soon as it answers.
    pub(super) fn new(uplink: &Uplink, trusted: bool, now: Instant) -> UplinkHealth {
        UplinkHealth {
            state: UplinkState::Unknown,
            since: now,
            rise: uplink.rise,
            fall: uplink.fall,
            hold: Backoff { first: uplink.hold, longest: uplink.hold.saturating_mul(PATIENCE_MAX) },
            answers: RiseFall::default(),
            wait: uplink.hold,
            trusted,
            used: None,
        }
    }

    /// Counts an answer. True: it has changed its state.
    pub(super) fn count(&mut self, well: bool, now: Instant) -> bool {
        self.answers.count(well, (self.rise, self.fall), false);
        let state = match (self.answers.failed, well) {
            (true, _) => UplinkState::Down,
            // The first good answer is enough to begin with.
            (false, true) => UplinkState::Up,
            (false, false) => self.state,
        };
        state != self.state && self.become_it(state, now)
    }

    /// There is no doubt: it has no interface, or that has no carrier. True: that is news.
    pub(super) fn fail(&mut self, now: Instant) -> bool {
        self.answers.fail();
        self.state != UplinkState::Down && self.become_it(UplinkState::Down, now)
    }

    fn become_it(&mut self, state: UplinkState, now: Instant) -> bool {
        if state == UplinkState::Down {
            let soon = |used: Instant| now - used < self.wait * PROVEN;
            match self.used {
                // That it was trusted means that nobody had waited for it.
                Some(used) if !self.trusted && soon(used) => {
                    self.wait = self.hold.after(self.wait);
                }
                Some(_) => self.wait = self.hold.first,
                None => {}
            }
            self.trusted = false;
        }
        (self.state, self.since) = (state, now);
        true
    }

    /// After this time it is gone back to, if it goes on to work; `None`: it does not work.
    pub(super) fn returns_in(&self, now: Instant) -> Option<Duration> {
        let works = self.state == UplinkState::Up;
        let left = (self.since + self.wait).saturating_duration_since(now);
        works.then_some(if self.trusted { Duration::ZERO } else { left })
    }

    /// Nothing has answered by it since the start, where the machine's own routes have chosen it.
    fn is_doubtful(&self) -> bool {
        self.state == UplinkState::Unknown && self.trusted && self.answers.is_contradicted()
    }

    /// Somebody wants it now: if it works, nothing is waited for.
    pub(super) fn trust(&mut self) {
        self.trusted |= self.state != UplinkState::Down;
        self.wait = self.hold.first;
    }

    /// It is used from now on, or it is not.
    pub(super) fn set_used(&mut self, used: bool, now: Instant) {
        self.used = used.then(|| self.used.unwrap_or(now));
    }
}

/// The way to use. `order`: all of them, best first; `used`: the one that is used; `None`: none.
pub(super) fn choose(
    ways: &[UplinkHealth],
    order: &[usize],
    used: Option<usize>,
    now: Instant,
) -> Option<usize> {
    let state = |way: usize| ways.get(way).map(|way| way.state);
    let up = |way: &usize| state(*way) == Some(UplinkState::Up);
    let holds = |way: &UplinkHealth| way.state != UplinkState::Down && !way.is_doubtful();
    match used.filter(|used| ways.get(*used).is_some_and(holds)) {
        Some(used) => {
            let mut better = order.iter().take_while(|way| **way != used);
            let settled = |way: &&usize| ways[**way].returns_in(now) == Some(Duration::ZERO);
            Some(better.find(settled).copied().unwrap_or(used))
        }
        // A way that is used and down, or has never worked, is left for any that works. Where none
        // is used yet, the better ones may answer first.
        None => {
            let known = |way: &&usize| used.is_some() || state(**way) != Some(UplinkState::Unknown);
            order.iter().take_while(known).find(|way| up(way)).copied().or(used)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two ways that are asked each second; `1` and `0` are the answers of the first one, the
    /// second always works.
    struct Pair {
        ways: Vec<UplinkHealth>,
        used: Option<usize>,
        now: Instant,
    }

    impl Pair {
        fn new(hold: u64) -> Pair {
            let now = Instant::now();
            let uplink = Uplink {
                rise: 2,
                fall: 3,
                hold: Duration::from_secs(hold),
                ..Uplink::new("fibre", "eth0")
            };
            let ways = vec![UplinkHealth::new(&uplink, true, now); 2];
            Pair { ways, used: None, now }
        }

        /// Which way was used after each second.
        fn after(&mut self, answers: &str) -> String {
            let mut used = String::new();
            for answer in answers.chars() {
                self.now += Duration::from_secs(1);
                self.ways[0].count(answer == '1', self.now);
                self.ways[1].count(true, self.now);
                self.used = choose(&self.ways, &[0, 1], self.used, self.now);
                for (number, way) in self.ways.iter_mut().enumerate() {
                    way.set_used(self.used == Some(number), self.now);
                }
                used.push(self.used.map_or('-', |used| if used == 0 { '0' } else { '1' }));
            }
            used
        }
    }

    #[test]
    fn a_dead_way_is_left_after_some_answers_and_gone_back_to_after_the_hold() {
        let mut pair = Pair::new(5);
        assert_eq!(pair.after("1101001000"), "0000000001");
        // Two good answers, and then five seconds.
        assert_eq!(pair.after("0001011111111"), "1111111111100");
    }

    #[test]
    fn at_the_start_the_best_one_may_answer_first() {
        assert_eq!(Pair::new(5).after("0001"), "--11");
        assert_eq!(Pair::new(5).after("01"), "-0");
    }

    #[test]
    fn a_restart_does_not_wait_for_a_way_that_is_dead_already() {
        let mut pair = Pair::new(5);
        pair.used = Some(0);
        assert_eq!(pair.after("0000"), "1111");
        // That one answer was lost is soon forgotten.
        let mut pair = Pair::new(5);
        pair.used = Some(0);
        assert_eq!(pair.after("011"), "100");
    }

    #[test]
    fn a_way_that_flaps_is_not_used_again_and_again() {
        let mut pair = Pair::new(5);
        assert!(pair.after("1").ends_with('0'));
        // Ten seconds dead, ten seconds alive, for twenty minutes.
        let flaps = "00000000001111111111".repeat(60);
        let used = pair.after(&flaps);
        let changes = used.as_bytes().windows(2).filter(|pair| pair[0] != pair[1]).count();
        assert!(changes <= 6, "{changes} changes: {used}");
        // It is forgiven after all.
        let used = pair.after(&"1".repeat(200));
        assert!(used.ends_with('0'), "{used}");
    }

    #[test]
    fn who_wants_a_way_gets_it_at_once_if_it_works() {
        let mut pair = Pair::new(50);
        pair.after("1000");
        assert_eq!(pair.after("11"), "11");
        pair.ways[0].trust();
        assert_eq!(pair.after("1"), "0");
    }

    #[test]
    fn with_every_way_down_nothing_changes_until_one_works() {
        let now = Instant::now();
        let uplink = Uplink { fall: 1, ..Uplink::new("fibre", "eth0") };
        let mut ways = vec![UplinkHealth::new(&uplink, true, now); 2];
        ways.iter_mut().for_each(|way| _ = way.fail(now));
        assert_eq!(choose(&ways, &[0, 1], Some(0), now), Some(0));
        assert_eq!(choose(&ways, &[0, 1], None, now), None);
        (0..3).for_each(|_| _ = ways[1].count(true, now));
        assert_eq!(choose(&ways, &[0, 1], Some(0), now), Some(1));
    }
}
