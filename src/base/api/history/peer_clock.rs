//! The conversion of a peer's records to this node's clock.
//!
//! A Raspberry Pi boots with the time of its shutdown, and the nodes exchange records before a time
//! server has corrected that. So the difference of the two clocks says when the peer's present boot
//! began, but nothing certain about its earlier boots, and it changes when either clock is set.
use super::Record;
use super::merge::{lengthen_downtime, settle};
use std::collections::BTreeMap;

/// A change of a clock by this many seconds is a step.
const STEP_MIN: f64 = 0.5;
/// The most by which two clocks drift apart in a second.
const DRIFT_MAX: f64 = 2e-4;

/// The two clocks at an exchange.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClockReading {
    /// Our Unix time minus the peer's, in seconds.
    pub offset: f64,
    /// Our Unix time minus our uptime, which changes only if our clock is set.
    pub booted: f64,
}

/// What is needed to correct the records that this process has converted.
#[derive(Clone, Debug, Default)]
pub struct PeerClock {
    last: Option<ClockReading>,
    /// The peer's boots whose times were converted here, and whether each was its present one then.
    boots: BTreeMap<String, bool>,
}

impl PeerClock {
    /// A reading without the delay of its reply, which came `waited` seconds after the request. A
    /// delay only adds to the offset, so the last one stays if it is less, and still possible.
    pub fn undelayed(&self, now: ClockReading, waited: f64) -> ClockReading {
        let last = self.last.map(|it| it.offset + (now.booted - it.booted) + waited * DRIFT_MAX);
        let possible = now.offset - waited..now.offset;
        ClockReading {
            offset: last.filter(|it| possible.contains(it)).unwrap_or(now.offset),
            ..now
        }
    }

    /// Corrects the `known` records if our own clock has been set since the last exchange. Returns
    /// the records to store. `booted` is as in [`ClockReading`].
    pub fn follow_own(&mut self, known: &mut Vec<Record>, booted: f64) -> Vec<Record> {
        let Some(last) = self.last.filter(|it| (booted - it.booted).abs() >= STEP_MIN) else {
            return Vec::new();
        };
        let offset = last.offset + booted - last.booted;
        self.take(known, Vec::new(), 0, ClockReading { offset, booted })
    }

    /// Adds the peer's `new` records to those that are `known`. `last` is the number of its last
    /// event. Returns the records to store: the new ones, and before them copies of those that
    /// a step of either clock has corrected.
    pub fn take(
        &mut self,
        known: &mut Vec<Record>,
        mut new: Vec<Record>,
        last: u64,
        now: ClockReading,
    ) -> Vec<Record> {
        let before = self.last.replace(now).unwrap_or(now);
        let mut stored = Vec::new();
        let (ours, apart) = (now.booted - before.booted, now.offset - before.offset);
        for (boot, was_present) in &self.boots {
            let mut records = known.iter_mut().filter(|it| it.boot == *boot && it.time > 0.0);
            let step = if *was_present { ours } else { apart };
            if let Some(last) = records.next_back().filter(|_| step.abs() >= STEP_MIN) {
                last.time += step;
                stored.push(last.clone());
            }
        }
        // The peer has corrected its own record of its start.
        let boot = new.last().or(known.last()).map(|it| it.boot.clone());
        let is_start = |it: &&mut Record| it.event == "started" && Some(&it.boot) == boot.as_ref();
        if let Some(start) =
            known.iter_mut().find(is_start).filter(|_| (ours - apart).abs() >= STEP_MIN)
        {
            lengthen_downtime(start, ours - apart);
            stored.insert(0, start.clone());
        }
        let present = new.last().filter(|it| it.number == last).map(|it| it.boot.clone());
        for record in new.iter_mut().filter(|record| record.time > 0.0) {
            let is_present = present.as_ref() == Some(&record.boot);
            let anchor = known.iter().rfind(|it| it.boot == record.boot && it.time > 0.0);
            match anchor.filter(|_| !is_present) {
                Some(it) => record.time = it.time + (record.up_us as f64 - it.up_us as f64) / 1e6,
                None => {
                    record.time += now.offset;
                    self.boots.insert(record.boot.clone(), is_present);
                }
            }
        }
        known.extend(new.iter().cloned());
        stored.extend(new);
        if !stored.is_empty() {
            settle(known, |_, _| {});
        }
        stored
    }
}

/// A peer's stored records, each once and with settled times. Only those since the numbering last
/// restarted are kept, as it does after a reinstallation: earlier ones would appear to be new.
pub fn restore_peer_history(stored: Vec<Record>) -> Vec<Record> {
    let mut all: Vec<Record> = Vec::new();
    for record in stored {
        let at = all.partition_point(|known| known.number < record.number);
        match all.get_mut(at) {
            Some(known)
                if (known.number, &known.boot, known.up_us)
                    == (record.number, &record.boot, record.up_us) =>
            {
                *known = record
            }
            // A corrected copy of a record that is no longer there.
            Some(known) if known.boot == record.boot && known.up_us >= record.up_us => {}
            Some(_) => all = vec![record],
            None => all.push(record),
        }
    }
    settle(&mut all, |_, _| {});
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    const T: f64 = 1_800_000_000.0;

    fn record(number: u64, boot: &str, up: u64, time: f64) -> Record {
        Record {
            number,
            boot: boot.into(),
            up_us: up * 1_000_000,
            time: T + time,
            ..Record::default()
        }
    }

    fn times(records: &[Record]) -> Vec<f64> {
        records.iter().map(|record| record.time - T).collect()
    }

    #[test]
    fn a_peer_that_boots_with_an_old_time_does_not_move_its_earlier_records() {
        let (mut clock, mut known) = (PeerClock::default(), Vec::new());
        clock.take(&mut known, vec![record(1, "a", 10, 10.0)], 1, ClockReading::default());
        let late = vec![record(2, "a", 90, 90.0), record(3, "b", 5, 105.0)];
        clock.take(&mut known, late, 3, ClockReading { offset: 600.0, booted: 0.0 });
        assert_eq!(times(&known), [10.0, 90.0, 705.0]);
        (known[2].event, known[2].cause) = ("started".into(), Some("boot".into()));
        known[2].lost_ms = Some(5_000.0);
        clock.take(&mut known, vec![record(4, "b", 9, 709.0)], 4, ClockReading::default());
        assert_eq!((times(&known)[2], known[2].lost_ms), (705.0, Some(605_000.0)));
    }

    #[test]
    fn a_late_reply_is_no_step_of_a_clock() {
        let (mut clock, late) = (PeerClock::default(), ClockReading { offset: 0.8, booted: 0.0 });
        clock.take(&mut Vec::new(), Vec::new(), 0, ClockReading::default());
        assert!(clock.undelayed(late, 0.9).offset < 0.001);
        assert_eq!(clock.undelayed(late, 0.1).offset, 0.8);
    }

    #[test]
    fn records_follow_when_our_own_clock_is_set_and_stay_so() {
        let (mut clock, mut known) = (PeerClock::default(), Vec::new());
        let new = vec![record(1, "a", 10, 710.0), record(2, "a", 20, 720.0)];
        let mut stored =
            clock.take(&mut known, new, 2, ClockReading { offset: -600.0, booted: 0.0 });
        assert_eq!(times(&known), [110.0, 120.0]);
        stored.extend(clock.take(
            &mut known,
            Vec::new(),
            2,
            ClockReading { offset: 0.0, booted: 600.0 },
        ));
        assert_eq!(times(&known), [710.0, 720.0]);
        assert_eq!(restore_peer_history(stored.clone()), known);
        stored.push(record(1, "new", 3, 900.0));
        assert_eq!(times(&restore_peer_history(stored)), [900.0], "it was reinstalled");
    }
}
