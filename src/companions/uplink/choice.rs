//! Uplink selection, based only on probe results and their times.
//!
//! An uplink is up or down after a number of consecutive results. A failed uplink is used again
//! only after it has worked for a hold time, which grows each time it fails again soon.
use latido_api::UplinkState;
use latido_checks::RiseFall;
use latido_config::Uplink;
use latido_platform::backoff::Backoff;
use std::time::{Duration, Instant};

/// Upper limit of the hold time, as a multiple of the configured `hold`.
const HOLD_FACTOR_MAX: u32 = 32;
/// An uplink is stable once it has been in use for this many hold times.
const STABLE_FACTOR: u32 = 10;

/// The health of one uplink.
#[derive(Clone, Debug)]
pub(super) struct UplinkHealth {
    pub(super) state: UplinkState,
    /// When `state` last changed.
    pub(super) since: Instant,
    rise: u32,
    fall: u32,
    /// The range of [`wait`](Self::wait).
    hold: Backoff,
    answers: RiseFall,
    /// The current hold time: how long the uplink must work before failback.
    wait: Duration,
    /// Skip the hold time. Cleared when the uplink goes down.
    trusted: bool,
    /// When the uplink was selected, or `None` if it is not in use.
    used: Option<Instant>,
}

impl UplinkHealth {
    /// Starts in the unknown state. A `trusted` uplink may be used as soon as it answers.
    pub(super) fn new(uplink: &Uplink, trusted: bool, now: Instant) -> UplinkHealth {
        UplinkHealth {
            state: UplinkState::Unknown,
            since: now,
            rise: uplink.rise,
            fall: uplink.fall,
            hold: Backoff {
                first: uplink.hold,
                longest: uplink.hold.saturating_mul(HOLD_FACTOR_MAX),
            },
            answers: RiseFall::default(),
            wait: uplink.hold,
            trusted,
            used: None,
        }
    }

    /// Counts a probe result. Returns whether the state changed.
    pub(super) fn count(&mut self, success: bool, now: Instant) -> bool {
        self.answers.count(success, (self.rise, self.fall), false);
        let state = match (self.answers.failed, success) {
            (true, _) => UplinkState::Down,
            // At start-up, one success is enough.
            (false, true) => UplinkState::Up,
            (false, false) => self.state,
        };
        state != self.state && self.set_state(state, now)
    }

    /// Marks the uplink as down without probing, for example after a loss of carrier. Returns
    /// whether the state changed.
    pub(super) fn fail(&mut self, now: Instant) -> bool {
        self.answers.fail();
        self.state != UplinkState::Down && self.set_state(UplinkState::Down, now)
    }

    fn set_state(&mut self, state: UplinkState, now: Instant) -> bool {
        if state == UplinkState::Down {
            let soon = |used: Instant| now - used < self.wait * STABLE_FACTOR;
            match self.used {
                // A trusted uplink skipped the hold time, so there is none to increase.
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

    /// The remaining hold time, or `None` if the uplink is not up.
    pub(super) fn remaining_hold(&self, now: Instant) -> Option<Duration> {
        let works = self.state == UplinkState::Up;
        let left = (self.since + self.wait).saturating_duration_since(now);
        works.then_some(if self.trusted { Duration::ZERO } else { left })
    }

    /// Whether a trusted uplink has been probed since start-up and has never answered.
    fn never_answered(&self) -> bool {
        self.state == UplinkState::Unknown && self.trusted && self.answers.is_contradicted()
    }

    /// Resets the hold time after a manual selection, and skips it unless the uplink is down.
    pub(super) fn trust(&mut self) {
        self.trusted |= self.state != UplinkState::Down;
        self.wait = self.hold.first;
    }

    pub(super) fn set_used(&mut self, used: bool, now: Instant) {
        self.used = used.then(|| self.used.unwrap_or(now));
    }
}

/// The index of the uplink to use. `order` lists all indices, best first; `used` is the current
/// one.
pub(super) fn choose(
    uplinks: &[UplinkHealth],
    order: &[usize],
    used: Option<usize>,
    now: Instant,
) -> Option<usize> {
    let state = |uplink: usize| uplinks.get(uplink).map(|uplink| uplink.state);
    let up = |uplink: &usize| state(*uplink) == Some(UplinkState::Up);
    let is_usable =
        |uplink: &UplinkHealth| uplink.state != UplinkState::Down && !uplink.never_answered();
    match used.filter(|used| uplinks.get(*used).is_some_and(is_usable)) {
        Some(used) => {
            let mut better = order.iter().take_while(|uplink| **uplink != used);
            let settled =
                |uplink: &&usize| uplinks[**uplink].remaining_hold(now) == Some(Duration::ZERO);
            Some(better.find(settled).copied().unwrap_or(used))
        }
        // Replace a failed uplink with any that works. If none is in use yet, wait until the state
        // of the better ones is known.
        None => {
            let known =
                |uplink: &&usize| used.is_some() || state(**uplink) != Some(UplinkState::Unknown);
            order.iter().take_while(known).find(|uplink| up(uplink)).copied().or(used)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two uplinks, probed once a second. The second one always works.
    struct Pair {
        uplinks: Vec<UplinkHealth>,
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
            let uplinks = vec![UplinkHealth::new(&uplink, true, now); 2];
            Pair { uplinks, used: None, now }
        }

        /// Feeds the first uplink's results (`1` for success). Returns the index in use after each.
        fn after(&mut self, answers: &str) -> String {
            let mut used = String::new();
            for answer in answers.chars() {
                self.now += Duration::from_secs(1);
                self.uplinks[0].count(answer == '1', self.now);
                self.uplinks[1].count(true, self.now);
                self.used = choose(&self.uplinks, &[0, 1], self.used, self.now);
                for (number, uplink) in self.uplinks.iter_mut().enumerate() {
                    uplink.set_used(self.used == Some(number), self.now);
                }
                used.push(self.used.map_or('-', |used| if used == 0 { '0' } else { '1' }));
            }
            used
        }
    }

    #[test]
    fn fails_over_after_fall_and_back_after_hold() {
        let mut pair = Pair::new(5);
        assert_eq!(pair.after("1101001000"), "0000000001");
        // Failback takes two consecutive good answers, plus the hold time of five seconds.
        assert_eq!(pair.after("0001011111111"), "1111111111100");
    }

    #[test]
    fn start_up_waits_for_the_best_uplink() {
        assert_eq!(Pair::new(5).after("0001"), "--11");
        assert_eq!(Pair::new(5).after("01"), "-0");
    }

    #[test]
    fn a_restart_leaves_a_dead_uplink_at_once() {
        let mut pair = Pair::new(5);
        pair.used = Some(0);
        assert_eq!(pair.after("0000"), "1111");
        // A single lost reply does not start the hold time.
        let mut pair = Pair::new(5);
        pair.used = Some(0);
        assert_eq!(pair.after("011"), "100");
    }

    #[test]
    fn a_flapping_uplink_is_damped() {
        let mut pair = Pair::new(5);
        assert!(pair.after("1").ends_with('0'));
        // Alternate between ten seconds down and ten seconds up, for twenty minutes.
        let flaps = "00000000001111111111".repeat(60);
        let used = pair.after(&flaps);
        let changes = used.as_bytes().windows(2).filter(|pair| pair[0] != pair[1]).count();
        assert!(changes <= 6, "{changes} changes: {used}");
        // After a long stable period it is used again.
        let used = pair.after(&"1".repeat(200));
        assert!(used.ends_with('0'), "{used}");
    }

    #[test]
    fn manual_selection_skips_the_hold_time() {
        let mut pair = Pair::new(50);
        pair.after("1000");
        assert_eq!(pair.after("11"), "11");
        pair.uplinks[0].trust();
        assert_eq!(pair.after("1"), "0");
    }

    #[test]
    fn the_selection_stays_while_all_uplinks_are_down() {
        let now = Instant::now();
        let uplink = Uplink { fall: 1, ..Uplink::new("fibre", "eth0") };
        let mut uplinks = vec![UplinkHealth::new(&uplink, true, now); 2];
        uplinks.iter_mut().for_each(|uplink| _ = uplink.fail(now));
        assert_eq!(choose(&uplinks, &[0, 1], Some(0), now), Some(0));
        assert_eq!(choose(&uplinks, &[0, 1], None, now), None);
        (0..3).for_each(|_| _ = uplinks[1].count(true, now));
        assert_eq!(choose(&uplinks, &[0, 1], Some(0), now), Some(1));
    }
}
