//! Measurement of a watchdog's timeout. `latido watchdog test` writes timestamps (marks) until the
//! machine is reset. The last mark that reached the disk gives the timeout.
use super::ArmedInfo;
use crate::clock;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The last line if the machine survived the timeout.
const NEVER: &str = "never";
/// The minimum interval between marks. Each is synced to disk.
pub const APART: Duration = Duration::from_millis(250);

/// The file with a test's result. Each kind of device has its own, so that results do not overwrite
/// each other.
fn file(state_dir: &Path, identity: &str) -> PathBuf {
    let plain = |letter: char| if letter.is_ascii_alphanumeric() { letter } else { '-' };
    let name: String = identity.chars().map(plain).collect();
    state_dir.join(format!("watchdog-test-{name}"))
}

/// A reset test in progress.
#[derive(Debug)]
pub struct ResetTest {
    file: File,
    begun: Instant,
}

impl ResetTest {
    /// Begins a test of the device `identity`, whose timeout starts now.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn begin(state_dir: &Path, identity: &str, timeout: Duration) -> io::Result<ResetTest> {
        let begun = Instant::now();
        std::fs::create_dir_all(state_dir)?;
        let path = file(state_dir, identity);
        let mut file = OpenOptions::new().write(true).create(true).truncate(true).open(path)?;
        writeln!(file, "{}\n{}", timeout.as_secs(), clock::boot()?)?;
        file.sync_all()?;
        Ok(ResetTest { file, begun })
    }

    /// Records that the machine is still running.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn mark(&mut self) -> io::Result<()> {
        writeln!(self.file, "{}", self.begun.elapsed().as_millis())?;
        self.file.sync_data()
    }

    /// Records that the device failed to reset the machine.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn never(mut self) -> io::Result<()> {
        writeln!(self.file, "{NEVER}")?;
        self.file.sync_data()
    }
}

/// The result of a device's last reset test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResetResult {
    /// The device reset the machine. The fields are its timeout, and the lower and upper bound of
    /// the time to the reset.
    Resets(Duration, Duration, Duration),
    /// The device did not reset the machine. The field is the test's file.
    Never(PathBuf),
}

/// The result of a device's last test; `None` if there was no test, or no reboot since it began.
pub fn measured(state_dir: &Path, identity: &str) -> Option<ResetResult> {
    let path = file(state_dir, identity);
    let text = std::fs::read_to_string(&path).ok()?;
    let mut lines = text.lines();
    let timeout = Duration::from_secs(lines.next()?.parse().ok()?);
    let then = lines.next()?;
    let marks: Vec<&str> = lines.collect();
    if marks.last() == Some(&NEVER) {
        return Some(ResetResult::Never(path));
    }
    let marks: Vec<u64> = marks.iter().filter_map(|mark| mark.parse().ok()).collect();
    let now = clock::boot().ok()?;
    let last = *marks.last().filter(|_| then != now)?;
    // The unfinished next mark may have taken as long as the slowest earlier one.
    let gaps = marks.windows(2).map(|pair| pair[1].saturating_sub(pair[0]));
    let gap = gaps.max().unwrap_or(0).max(APART.as_millis() as u64);
    let ms = Duration::from_millis;
    // The engine's last pet may precede the test's start by an eighth of the timeout.
    Some(ResetResult::Resets(timeout, ms(last), ms(last + 2 * gap) + timeout / 8))
}

impl ArmedInfo {
    /// Adjusts `timeout` to a test's result. A test whose marks end well before the device's
    /// timeout was aborted, and is ignored.
    pub fn count(&mut self, measured: &ResetResult) {
        let ResetResult::Resets(timeout, least, most) = measured else { return };
        if *timeout != self.said || *least < self.said * 3 / 4 {
            return;
        }
        // Drop a quirk's extra time only if the marks prove that the reset came sooner.
        let excluded = self.timeout == self.said || *most < self.timeout;
        let at_once = *least <= self.said * 11 / 10 && excluded;
        self.timeout = if at_once { self.said } else { self.timeout.max(*most) };
        self.measured = Some(*least);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    const REPORTED: Duration = Duration::from_secs(10);

    /// The timeout bound after a test with these marks, for a driver that may take twice its
    /// timeout.
    fn counted(boot: &str, marks: &[&str]) -> Duration {
        let dir = TempDir::new();
        let text = format!("10\n{boot}\n{}\n", marks.join("\n"));
        std::fs::write(file(&dir, "iTCO_wdt"), text).expect("written");
        let mut info = ArmedInfo { timeout: REPORTED * 2, said: REPORTED, ..ArmedInfo::default() };
        measured(&dir, "iTCO_wdt").inspect(|found| info.count(found));
        assert_eq!(measured(&dir, "Software Watchdog"), None, "another device");
        info.timeout
    }

    #[test]
    fn the_last_mark_before_a_reset_tells_how_long_it_took() {
        assert_eq!(counted("another boot", &["8900", "9150", "9400"]), REPORTED);
        let stalled = counted("another boot", &["250", "9800"]);
        assert!(stalled > REPORTED * 2, "the disk stood still: {stalled:?}");
        let twice = counted("another boot", &["18500", "18800", "19100"]);
        assert_eq!(twice, Duration::from_millis(19_100 + 600 + 1_250));
        assert_eq!(counted("another boot", &["250", "500", "3000"]), REPORTED * 2, "broken off");
        let now = clock::boot().expect("/proc is mounted");
        assert_eq!(counted(&now, &["250", "9400"]), REPORTED * 2, "no reset since");
    }

    #[test]
    fn a_failed_test_survives_the_test_of_another_device() {
        let temp = TempDir::new();
        let dir = temp.path("state");
        let mut marks = ResetTest::begin(&dir, "iTCO_wdt", REPORTED).expect("begun");
        marks.mark().expect("marked");
        assert_eq!(measured(&dir, "iTCO_wdt"), None, "under way");
        marks.never().expect("noted");
        drop(ResetTest::begin(&dir, "Software Watchdog", REPORTED).expect("begun"));
        assert_eq!(measured(&dir, "iTCO_wdt"), Some(ResetResult::Never(file(&dir, "iTCO_wdt"))));
    }
}
