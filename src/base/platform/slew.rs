//! The clock's slew rate and synchronisation: `adjtimex(2)`.
//!
//! `CLOCK_BOOTTIME` cannot be set, but time daemons (chrony, ntpd, timesyncd) change its rate.
//! chrony slews by up to 8 % to correct a large offset.
use std::io;

/// The maximum rate at which the kernel corrects an offset, in parts per million.
const OFFSET_PPM: u64 = 500;
/// The status flag for an offset in nanoseconds instead of microseconds.
const STA_NANO: i32 = 0x2000;

/// The current adjustment of the clock's rate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Slew {
    /// An upper bound on the adjustment, in parts per million.
    pub ppm: u64,
}

/// Reads the current slew rate.
///
/// # Errors
/// `adjtimex(2)` fails; a container may forbid it.
pub fn look() -> io::Result<Slew> {
    let timex = read()?;
    let unit = if timex.status & STA_NANO != 0 { 1 } else { 1000 };
    // A c_long has 32 bits on some machines.
    #[allow(clippy::useless_conversion)]
    let [tick, freq, offset] = [timex.tick, timex.freq, timex.offset].map(i64::from);
    Ok(Slew { ppm: slew_ppm(tick, freq, offset * unit) })
}

/// Whether the kernel says that no time daemon has synchronised the wall clock.
pub fn is_unsynchronised() -> bool {
    read().is_ok_and(|timex| timex.status & libc::STA_UNSYNC != 0)
}

fn read() -> io::Result<libc::timex> {
    // SAFETY: all fields are integers or arrays of integers, for which zero is valid.
    #[allow(unsafe_code)]
    let mut timex: libc::timex = unsafe { std::mem::zeroed() };
    // SAFETY: `timex` is a valid `struct timex` that nothing else refers to. With `modes` 0, the
    // kernel only fills it in and changes no settings.
    #[allow(unsafe_code)]
    let state = unsafe { libc::adjtimex(&raw mut timex) };
    if state < 0 { Err(io::Error::last_os_error()) } else { Ok(timex) }
}

/// Computes the slew in ppm. `tick` is the microseconds added per 1/100 s, `freq` a further
/// adjustment in 2⁻¹⁶ ppm, and `offset` the nanoseconds still to be corrected.
fn slew_ppm(tick: i64, freq: i64, offset: i64) -> u64 {
    let tick = tick.saturating_sub(10_000).saturating_mul(100);
    let rate = tick.saturating_add(freq / 65_536).unsigned_abs();
    // Round up.
    let rate = rate + u64::from(freq % 65_536 != 0);
    // The correction in one second cannot exceed the remaining offset.
    rate + offset.unsigned_abs().div_ceil(1000).min(OFFSET_PPM)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tick_frequency_and_offset_all_count() {
        for (tick, freq, offset, ppm) in [
            (10_000, 0, 0, 0),
            (10_000, 20 << 16, 0, 20),
            (10_000, -(20 << 16), 0, 20),
            (10_000, 1, 0, 1),
            (10_000, 0, 3_000, 3),
            (10_000, 0, -90_000_000, 500),
            // chrony correcting a one-second offset.
            (10_833, -(10 << 16), 0, 83_290),
            (9_167, 0, 0, 83_300),
            (10_099, 100 << 16, 0, 10_000),
        ] {
            assert_eq!(slew_ppm(tick, freq, offset), ppm, "{tick} {freq} {offset}");
        }
        assert!(slew_ppm(i64::MAX, i64::MAX, i64::MIN) > 1_000_000, "no overflow");
    }

    #[test]
    fn the_kernel_answers() {
        // The kernel's limits: 10 % for the tick, and 500 ppm each for frequency and offset.
        let slew = look().expect("adjtimex is not forbidden here");
        assert!(slew.ppm <= 101_001, "{slew:?}");
    }
}
