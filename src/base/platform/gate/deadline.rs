//! The deadline encoding that the BPF program reads: two overlapping 32-bit words.
//!
//! ```text
//!  nanoseconds since boot   63        40 39        16 15         0
//!  upper word: the era      [.. 63 .. 40]
//!  lower word: ticks               [47 ........... 16]
//! ```
//!
//! The lower word holds the deadline modulo 2³² ticks of 65.5 µs, so a renewal is one atomic store
//! on any CPU. On its own it would wrap after 78 hours and reopen the gate of a dead daemon. The
//! era, which changes every 18 minutes, prevents that. The era is stored first, and both the
//! current and the next era are accepted, so the two stores need not be atomic together.
use latido_core::time::Instant;

/// A tick is 2¹⁶ ns.
pub(super) const TICK_BITS: i32 = 16;
/// An era is 2²⁴ ticks.
pub(super) const ERA_BITS: i32 = 24;
/// The maximum number of ticks until a deadline: 4.6 minutes.
pub(super) const AHEAD_MAX: u32 = 1 << 22;
/// [`AHEAD_MAX`] in microseconds, less a margin because the kernel reads the clock separately.
const FURTHEST: u64 = (AHEAD_MAX as u64 - 16) * 65;

/// The encoded deadline of a closed gate: the first instant after boot.
pub(super) const CLOSED: (u32, u32) = (0, 0);

/// Encodes a deadline as (lower, upper), rounded down and capped at [`FURTHEST`]. `ahead` is the
/// result of [`clock_ahead`].
pub(super) fn words(until: Instant, now: Instant, ahead: i64) -> (u32, u32) {
    if until <= now {
        return CLOSED;
    }
    let micros = until.micros().min(now.micros().saturating_add(FURTHEST));
    let nanos = micros.saturating_mul(1000).saturating_add_signed(ahead.saturating_neg());
    let ticks = nanos >> TICK_BITS;
    (ticks as u32, (ticks >> ERA_BITS) as u32) // cut on purpose
}

/// The offset of this process's `CLOCK_BOOTTIME` in nanoseconds. eBPF programs see the clock
/// without the offset of a time namespace (time_namespaces(7)).
pub(super) fn clock_ahead() -> i64 {
    // The file is missing on kernels without time namespaces.
    let text = std::fs::read_to_string("/proc/thread-self/timens_offsets");
    parse_offset(
        &text.or_else(|_| std::fs::read_to_string("/proc/self/timens_offsets")).unwrap_or_default(),
    )
}

fn parse_offset(text: &str) -> i64 {
    let line = text.lines().find_map(|line| line.strip_prefix("boottime"));
    let mut numbers = line.unwrap_or("").split_whitespace().map(|word| word.parse::<i64>());
    let (Some(Ok(seconds)), Some(Ok(nanos))) = (numbers.next(), numbers.next()) else { return 0 };
    seconds.saturating_mul(1_000_000_000).saturating_add(nanos)
}

/// Whether the first deadline is not after the second.
pub(super) fn nearer(one: (u32, u32), other: (u32, u32)) -> bool {
    ticks(one) <= ticks(other)
}

fn ticks((lower, upper): (u32, u32)) -> u64 {
    u64::from(upper) << ERA_BITS | u64::from(lower & ((1 << ERA_BITS) - 1))
}

/// Whether the BPF program would consider the gate open at `now_nanos`.
#[cfg(test)]
pub(super) fn is_open((lower, upper): (u32, u32), now_nanos: u64) -> bool {
    let ticks = now_nanos >> TICK_BITS;
    let ahead = lower.wrapping_sub(ticks as u32).wrapping_sub(1);
    ahead < AHEAD_MAX && upper.wrapping_sub((ticks >> ERA_BITS) as u32) <= 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn at(micros: u64) -> Instant {
        Instant::from_micros(micros)
    }

    #[test]
    fn closed_is_closed_from_the_first_instant_on() {
        for nanos in [0, 1, 1 << 16, 1 << 38, 1 << 39, 1 << 40, (1 << 48) - 1, 1 << 48, 1 << 60] {
            assert!(!is_open(CLOSED, nanos), "{nanos}");
        }
    }

    #[test]
    fn an_expired_deadline_stays_expired_after_wraparound() {
        let now = at(4_000_000_000_000);
        let words = words(at(4_000_000_030_000), now, 0);
        assert!(is_open(words, 4_000_000_029_000_000));
        // On its own, the lower word would be valid again at each wraparound.
        let turn = 1u64 << 48;
        for turns in 1..1000 {
            assert!(!is_open(words, 4_000_000_029_000_000 + turns * turn), "after {turns} turns");
        }
    }

    #[test]
    fn the_nearer_of_two_is_found_across_eras() {
        let eras = 1 << (16 + 24);
        let early = words(at(eras / 1000 - 5000), at(0), 0);
        let late = words(at(eras / 1000 * 300), at(eras / 1000 * 300 - 10), 0);
        assert!(nearer(early, late) && !nearer(late, early) && nearer(CLOSED, early));
    }

    #[test]
    fn the_clock_of_a_time_namespace_is_translated() {
        assert_eq!(parse_offset("monotonic 5 7\nboottime        -86400         250000000\n"), {
            -86_400 * 1_000_000_000 + 250_000_000
        });
        assert_eq!(parse_offset("monotonic  0 0\nboottime   0   0\n"), 0);
        assert_eq!((parse_offset(""), parse_offset("boottime x y")), (0, 0));
        // Our clock is three days ahead of the kernel's, which reads 100 s.
        let ahead = 3 * 86_400 * 1_000_000_000;
        let now = 100_000_000 + 3 * 86_400_000_000;
        let words = words(at(now + 30_000), at(now), ahead);
        assert!(is_open(words, 100_029_000_000) && !is_open(words, 100_030_000_000));
    }

    proptest! {
        #[test]
        fn it_ends_at_most_a_tick_early_and_never_late(
            now in 0..1u64 << 50, lead in 1..200_000_000u64, elapsed in 0..400_000_000u64,
        ) {
            let words = words(at(now + lead), at(now), 0);
            let open = is_open(words, (now + elapsed) * 1000);
            if elapsed >= lead {
                prop_assert!(!open);
            } else if elapsed + 132 < lead {
                prop_assert!(open);
            }
        }

        #[test]
        fn a_half_stored_deadline_acts_like_the_old_one(
            now in 0..1u64 << 50, step in 1..60_000_000u64, lead in 1..1_000_000u64,
        ) {
            // Simulate a renewal after `step` that has stored the upper word but not yet the lower.
            let old = words(at(now + lead), at(now), 0);
            let new = words(at(now + step + lead), at(now + step), 0);
            let nanos = (now + step) * 1000;
            prop_assert_eq!(is_open((old.0, new.1), nanos), is_open(old, nanos));
        }
    }
}
