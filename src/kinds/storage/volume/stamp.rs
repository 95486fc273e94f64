//! The stamp in a volume's file system, which shows how far its shared history had got (rule 22).
//!
//! It is a count in a file beside the volume's directories. Because DRBD replicates it with the
//! data, an image or a snapshot of a copy has an old one, wherever that copy is stored.
use super::{VolumeRecord, about};
use latido_config::name_hash;
use latido_core::outdating::Stamp;
use latido_messages::Message;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::SystemTime;

/// The file, in the root of the file system.
const FILE: &str = ".latido-stamp";
/// Each change is followed by this many stamps, because a difference of one proves nothing.
const STAMPS_PER_CHANGE: u8 = 2;

impl VolumeRecord {
    /// Reads the stamp from the disk under DRBD, which need not be mounted or writable.
    ///
    /// # Errors
    /// The disk has no readable file system, as before its first sync.
    pub fn read_stamp(&self) -> Result<Stamp, Message> {
        let mut command = Command::new("debugfs");
        // Read only the file, by direct I/O: DRBD's writes bypass this device's page cache.
        command.args(["-c", "-n", "-D", "-R", &format!("cat /{FILE}")]).arg(self.disk());
        command.env("LC_ALL", "C").stdin(Stdio::null());
        let output = latido_platform::permissions::admit(&mut command)
            .and_then(|()| command.output())
            .map_err(about(Path::new("debugfs")))?;
        let [printed, errors] =
            [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        let count = count_in(&printed, &errors).map_err(|why| format!("debugfs: {why}"))?;
        Ok(Stamp::At { volume: name_hash(&self.secret), count })
    }
}

/// Interprets the output of `debugfs`, whose exit code says nothing. Its first line of errors is
/// its version.
fn count_in<'a>(printed: &str, errors: &'a str) -> Result<u64, &'a str> {
    match (printed.trim().parse(), errors.lines().nth(1)) {
        (Ok(count), _) => Ok(count),
        (Err(_), Some(error)) if error.contains("File not found") => Ok(0),
        (Err(_), None) if printed.is_empty() => Ok(0),
        (Err(_), error) => Err(error.unwrap_or("the stamp is damaged")),
    }
}

/// The owner's side: it advances the stamp after the volume has been written.
#[derive(Default)]
pub(super) struct StampWriter {
    /// The number of sectors that had been written after the last stamp. `None` after a pause.
    seen: Option<u64>,
    due: u8,
}

impl StampWriter {
    /// The volume is not mounted, or its writes do not reach the peer. The first stamps afterwards
    /// cover what a resync copies.
    pub(super) fn pause(&mut self) {
        self.seen = None;
    }

    /// Writes a stamp if one is due. `root` has just been flushed; `written` counts its sectors.
    pub(super) fn advance(&mut self, root: &File, written: impl Fn() -> u64) -> io::Result<()> {
        if self.seen != Some(written()) {
            self.due = STAMPS_PER_CHANGE;
        }
        if self.due == 0 {
            return Ok(());
        }
        // Repeat the last stamp first. It may not have arrived, and such losses must not add up.
        let step = u8::from(self.seen.is_some());
        self.due -= step;
        let done = raise(root, step.into());
        self.seen = Some(written());
        done
    }
}

/// Overwrites the count in place, so that it can be read without replaying the journal.
fn raise(root: &File, step: u64) -> io::Result<()> {
    use rustix::fs::{Mode, OFlags, openat, syncfs};
    let flags = OFlags::RDWR | OFlags::CREATE | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let (mut file, mut text) = (File::from(openat(root, FILE, flags, Mode::RUSR)?), String::new());
    file.read_to_string(&mut text)?;
    // Begin with the time, so that a count that was lost is not reused: it rises once a second.
    let first = || SystemTime::UNIX_EPOCH.elapsed().map_or(1, |time| time.as_secs());
    let next =
        text.trim().parse().map_or_else(|_| first(), |count: u64| count.saturating_add(step));
    file.write_all_at(format!("{next:020}\n").as_bytes(), 0)?;
    Ok(syncfs(root)?)
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn only_a_missing_stamp_counts_as_zero() {
        let version = "debugfs 1.47.0 (5-Feb-2023)\n";
        let missing = format!("{version}/.latido-stamp: File not found by ext2_lookup \n");
        let blank = format!("{version}debugfs: Bad magic number\ncat: Filesystem not open\n");
        assert_eq!(count_in("00000000000000000042\n", version), Ok(42));
        assert_eq!((count_in("", &missing), count_in("", version)), (Ok(0), Ok(0)));
        assert_eq!(count_in("", &blank), Err("debugfs: Bad magic number"));
        assert_eq!(count_in("\0\0", version), Err("the stamp is damaged"));
    }

    #[test]
    fn two_stamps_follow_a_change_and_an_idle_volume_gets_none() {
        let dir = TempDir::new();
        let root = File::open(dir.path("")).unwrap();
        let mut writer = StampWriter::default();
        let after_ticks = |writer: &mut StampWriter, written: u64| {
            (0..4).for_each(|_| writer.advance(&root, || written).unwrap());
            std::fs::read_to_string(dir.path(FILE)).unwrap().trim().parse::<u64>().unwrap()
        };
        let first = after_ticks(&mut writer, 8);
        assert_eq!(after_ticks(&mut writer, 8), first);
        assert_eq!(after_ticks(&mut writer, 16), first + 2);
        writer.pause();
        assert_eq!(after_ticks(&mut writer, 16), first + 4);
    }
}
