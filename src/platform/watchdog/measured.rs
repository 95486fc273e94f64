//! The measured timeout of a watchdog: `latido watchdog test` writes marks until the machine is
//! reset, and the last one that reached the disk gives the time.
use super::ArmedInfo;
use crate::clock;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Written when the device had its time and the machine was still there.
const NEVER: &str = "never";
/// Between two marks, at least: each one waits for the disk.
pub const APART: Duration = Duration::from_millis(250);

/// There is one file for each kind of device, so that a test of one does not replace the result of
/// another.
fn file(state_dir: &Path, identity: &str) -> PathBuf {
    let plain = |letter: char| if letter.is_ascii_alphanumeric() { letter } else { '-' };
    let name: String = identity.chars().map(plain).collect();
    state_dir.join(format!("watchdog-test-{name}"))
}

/// A test that is under way.
#[derive(Debug)]
pub struct ResetTest {
    file: File,
    begun: Instant,
}

impl ResetTest {
    /// Begins a test of this device, whose timeout counts from now.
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

    /// The machine is still there.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn mark(&mut self) -> io::Result<()> {
        writeln!(self.file, "{}", self.begun.elapsed().as_millis())?;
        self.file.sync_data()
    }

    /// It should have been reset, and was not.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn never(mut self) -> io::Result<()> {
        writeln!(self.file, "{NEVER}")?;
        self.file.sync_data()
    }
}

/// What the last test of a device showed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResetResult {
    /// It reset the machine. The three times: the timeout that it had, how long the machine was
    /// still seen to run, and by when it had certainly been reset.
    Resets(Duration, Duration, Duration),
    /// It did not.
    Never(PathBuf),
}

/// What is known of a device by a test; `None`: nothing, or the machine has not started since.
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
    // The next mark was never finished: it may have waited as long for the disk as any before.
    let gaps = marks.windows(2).map(|pair| pair[1].saturating_sub(pair[0]));
    let gap = gaps.max().unwrap_or(0).max(APART.as_millis() as u64);
    let ms = Duration::from_millis;
    // The engine may have petted it for the last time an eighth of the timeout before.
    Some(ResetResult::Resets(timeout, ms(last), ms(last + 2 * gap) + timeout / 8))
}

impl ArmedInfo {
    /// Counts with what was measured, where that says something: a test that was broken off, or
    /// that ended by somebody's hand, has its last mark long before the device's time.
    pub fn count(&mut self, measured: &ResetResult) {
        let ResetResult::Resets(timeout, least, most) = measured else { return };
        if *timeout != self.said || *least < self.said * 3 / 4 {
            return;
        }
        // Where the driver may take longer, the marks must exclude that it did.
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

    const SAID: Duration = Duration::from_secs(10);

    /// What is counted after a test that left these marks, by a driver that may take twice its
    /// time.
    fn counted(boot: &str, marks: &[&str]) -> Duration {
        let dir = TempDir::new();
        let text = format!("10\n{boot}\n{}\n", marks.join("\n"));
        std::fs::write(file(&dir, "iTCO_wdt"), text).expect("written");
        let mut info = ArmedInfo { timeout: SAID * 2, said: SAID, ..ArmedInfo::default() };
        measured(&dir, "iTCO_wdt").inspect(|found| info.count(found));
        assert_eq!(measured(&dir, "Software Watchdog"), None, "another device");
        info.timeout
    }

    #[test]
    fn the_last_mark_before_a_reset_tells_how_long_it_took() {
        assert_eq!(counted("another boot", &["8900", "9150", "9400"]), SAID);
        let stalled = counted("another boot", &["250", "9800"]);
        assert!(stalled > SAID * 2, "the disk stood still: {stalled:?}");
        let twice = counted("another boot", &["18500", "18800", "19100"]);
        assert_eq!(twice, Duration::from_millis(19_100 + 600 + 1_250));
        assert_eq!(counted("another boot", &["250", "500", "3000"]), SAID * 2, "broken off");
        let now = clock::boot().expect("/proc is mounted");
        assert_eq!(counted(&now, &["250", "9400"]), SAID * 2, "no reset since");
    }

    #[test]
    fn a_device_that_did_not_bite_is_remembered_whatever_is_tested_next() {
        let temp = TempDir::new();
        let dir = temp.path("state");
        let mut marks = ResetTest::begin(&dir, "iTCO_wdt", SAID).expect("begun");
        marks.mark().expect("marked");
        assert_eq!(measured(&dir, "iTCO_wdt"), None, "under way");
        marks.never().expect("noted");
        drop(ResetTest::begin(&dir, "Software Watchdog", SAID).expect("begun"));
        assert_eq!(measured(&dir, "iTCO_wdt"), Some(ResetResult::Never(file(&dir, "iTCO_wdt"))));
    }
}
