//! Machine health monitoring. A thread reports a warning when the machine is too hot, or has a weak
//! supply or a bad disk, so that its groups move to a healthy node before it fails.
use super::external_inputs::HEALTH;
use latido_api::Level;
use latido_config::{Durability, HealthLimits, StateFile};
use latido_driver::state::Conditions;
use latido_messages::{Message, msg};
use latido_node::logging::Logger;
use latido_platform::health::{HealthSample, HealthSensors, Unfit};
use latido_platform::threads;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::time::{Duration, Instant};

/// Polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Degrees below the threshold at which an overheated machine has recovered.
const COOL: i64 = 5;
/// The file in the runtime directory that keeps the alarms across reloads. It has the supervisor's
/// PID too, because a restart of the daemon clears them.
const ALARMS: &str = "health-alarms";

/// One alarm: raised when a fault persists, and cleared when it has been absent for long enough.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct HealthAlarm {
    #[serde(skip)]
    since: Option<Instant>,
    #[serde(skip)]
    healthy: Option<Instant>,
    unfit: Option<Message>,
}

impl HealthAlarm {
    /// Updates the alarm with one sample. `bad` is the fault, if any, and `healthy` means clearly
    /// healthy. A sample that is neither does not raise or clear the alarm.
    fn update(
        &mut self,
        bad: Option<Message>,
        healthy: bool,
        settings: &HealthLimits,
        now: Instant,
    ) {
        let lasted = |since: Instant, span| now.saturating_duration_since(since) >= span;
        if let Some(why) = bad {
            self.healthy = None;
            let since = *self.since.get_or_insert(now);
            if lasted(since, settings.lasts) {
                self.unfit = Some(why);
            }
            return;
        }
        self.since = None;
        if healthy {
            let since = *self.healthy.get_or_insert(now);
            if lasted(since, settings.recovers) {
                self.unfit = None;
            }
        }
    }
}

/// All alarms.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct HealthAlarms {
    heat: HealthAlarm,
    voltage: HealthAlarm,
    throttled: HealthAlarm,
    read_only: HealthAlarm,
    disk: HealthAlarm,
    /// The disk error count at the first sample.
    errors: Option<u64>,
}

impl HealthAlarms {
    /// Updates all alarms with a sample, and returns the reasons why this machine is unhealthy.
    fn update(
        &mut self,
        sample: &HealthSample,
        settings: &HealthLimits,
        now: Instant,
    ) -> Vec<Message> {
        if let (Some(limit), Some(heat)) = (settings.temperature, sample.temperature) {
            let limit = i64::from(limit) * 1000;
            let why = msg!(unfit_hot, degrees = heat / 1000);
            let cool = heat <= limit - COOL * 1000;
            self.heat.update((heat >= limit).then_some(why), cool, settings, now);
        } else if settings.temperature.is_none() {
            self.heat = HealthAlarm::default();
        }
        let weak = sample.under_voltage == Some(true) && settings.under_voltage;
        let why = msg!(unfit_under_voltage);
        self.voltage.update(weak.then_some(why), !weak, settings, now);
        let slow = sample.throttled == Some(true) && settings.throttled;
        let why = msg!(unfit_throttled);
        self.throttled.update(slow.then_some(why), !slow, settings, now);
        let locked = sample.read_only.first().map(|path| msg!(unfit_read_only, path));
        let healthy = locked.is_none();
        self.read_only.update(locked, healthy, settings, now);
        if let (Some(limit), Some(errors)) = (settings.disk_errors, sample.disk_errors) {
            let before = *self.errors.get_or_insert(errors);
            let new = errors.saturating_sub(before);
            // Only a restart of the daemon, after an inspection, clears disk errors.
            let bad = new >= u64::from(limit);
            let why = msg!(unfit_disk_errors, new);
            self.disk.update(bad.then_some(why), !bad, settings, now);
        } else if settings.disk_errors.is_none() {
            self.disk = HealthAlarm::default();
        }
        let all = [&self.heat, &self.voltage, &self.throttled, &self.read_only, &self.disk];
        all.into_iter().filter_map(|alarm| alarm.unfit.clone()).collect()
    }
}

struct HealthWatcher {
    settings: HealthLimits,
    alarms: HealthAlarms,
    reported: Vec<Message>,
}

impl HealthWatcher {
    /// Processes one sample. Returns why this machine is unhealthy, and the lines to log.
    fn turn(
        &mut self,
        sample: &HealthSample,
        now: Instant,
    ) -> (Vec<Message>, Vec<(Level, String)>) {
        let reasons = self.alarms.update(sample, &self.settings, now);
        let mut lines = Vec::new();
        for new in reasons.iter().filter(|why| !self.reported.contains(why)) {
            lines.push((Level::Warning, format!("this machine is unhealthy: {new}")));
        }
        if reasons.is_empty() && !self.reported.is_empty() {
            lines.push((Level::Notice, "this machine is healthy again".to_owned()));
        }
        self.reported.clone_from(&reasons);
        (reasons, lines)
    }
}

/// Starts monitoring, if `[health]` is configured.
///
/// # Errors
/// Cannot start a thread.
pub(crate) fn start(
    settings: Option<&HealthLimits>,
    runtime: &Path,
    (unfit, conditions): (&Unfit, &Conditions),
    logger: &Logger,
) -> std::io::Result<()> {
    let (unfit, conditions) = (unfit.clone(), conditions.clone());
    let file: StateFile<(u32, HealthAlarms)> =
        StateFile::json(runtime.join(ALARMS), 0o600, Durability::Process);
    let Some(settings) = settings else {
        // A file that stays is read only if `[health]` is configured again.
        let _ = file.remove();
        conditions.forget(HEALTH);
        return Ok(());
    };
    let mut settings = settings.clone();
    let senses = HealthSensors::default();
    if settings.usual_temperature {
        settings.temperature = settings.temperature.map(|usual| senses.bearable(usual));
    }
    if settings.throttled && senses.throttled().is_none() {
        let text = "[health] throttled: this machine does not report CPU throttling (a Raspberry \
             Pi does, through /dev/vcio)";
        logger.say(Level::Warning, text.to_owned());
    }
    let writable = settings.writable.clone();
    let supervisor = std::os::unix::process::parent_id();
    let saved = file.load().filter(|(pid, _)| *pid == supervisor);
    let alarms = saved.map(|(_, alarms)| alarms).unwrap_or_default();
    let mut watch = HealthWatcher { settings, alarms, reported: Vec::new() };
    let logger = logger.clone();
    threads::HEALTH.start(move || {
        let mut reported = None;
        loop {
            let (reasons, lines) = watch.turn(&senses.feel(&writable), Instant::now());
            if reported.as_ref() != Some(&reasons) {
                // Cannot fail: there are few conditions.
                let why = Message::join(&reasons, "; ");
                let _ = conditions.set(HEALTH, !reasons.is_empty(), &why, None);
                reported = Some(reasons.clone());
                // A full runtime directory is reported elsewhere.
                let _ = file.write(&(supervisor, watch.alarms.clone()));
            }
            unfit.note(reasons);
            lines.into_iter().for_each(|(level, text)| logger.say(level, text));
            std::thread::sleep(POLL_INTERVAL);
        }
    })?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn watch() -> (HealthWatcher, Instant) {
        let (settings, alarms) = (HealthLimits::default(), HealthAlarms::default());
        (HealthWatcher { settings, alarms, reported: Vec::new() }, Instant::now())
    }

    fn degrees(degrees: i64) -> HealthSample {
        HealthSample { temperature: Some(degrees * 1000), ..HealthSample::default() }
    }

    /// Repeats a sample for `s` seconds and returns the latest reasons.
    fn feel(
        watch: &mut HealthWatcher,
        now: &mut Instant,
        sample: &HealthSample,
        s: u64,
    ) -> Vec<String> {
        let end = *now + Duration::from_secs(s);
        let mut reasons = Vec::new();
        while *now < end {
            reasons = watch.turn(sample, *now).0;
            *now += POLL_INTERVAL;
        }
        reasons.into_iter().map(String::from).collect()
    }

    #[test]
    fn what_lasts_counts_and_what_recovers_is_over() {
        let (mut watch, mut now) = watch();
        assert!(feel(&mut watch, &mut now, &degrees(90), 8).is_empty(), "a moment");
        assert!(feel(&mut watch, &mut now, &degrees(60), 8).is_empty());
        assert_eq!(feel(&mut watch, &mut now, &degrees(90), 20), ["overheating (90 °C)"]);
        // Hysteresis: the alarm stays raised within five degrees below the threshold.
        assert!(!feel(&mut watch, &mut now, &degrees(82), 300).is_empty());
        assert!(!feel(&mut watch, &mut now, &degrees(70), 40).is_empty());
        assert!(feel(&mut watch, &mut now, &degrees(70), 60).is_empty());
    }

    #[test]
    fn every_sense_counts_by_itself() {
        for (sample, part) in [
            (
                HealthSample { under_voltage: Some(true), ..HealthSample::default() },
                "under-voltage",
            ),
            (HealthSample { read_only: vec!["/".into()], ..HealthSample::default() }, "read-only"),
            (
                HealthSample { disk_errors: Some(9), ..HealthSample::default() },
                "2 file system errors",
            ),
        ] {
            let (mut watch, mut now) = watch();
            let before = HealthSample { disk_errors: Some(7), ..HealthSample::default() };
            assert!(feel(&mut watch, &mut now, &before, 30).is_empty(), "old errors");
            let reasons = feel(&mut watch, &mut now, &sample, 30);
            assert!(reasons.len() == 1 && reasons[0].contains(part), "{reasons:?}");
        }
        let (mut watch, mut now) = watch();
        let slow = HealthSample { throttled: Some(true), ..HealthSample::default() };
        assert!(feel(&mut watch, &mut now, &slow, 60).is_empty(), "only if it is asked for");
    }
}
