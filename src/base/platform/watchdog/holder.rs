//! Lookup of the process that has a watchdog device open.
use crate::process_list::ListedProcess;
use crate::systemd;
use std::fmt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;
use std::time::Duration;

/// A process that has a watchdog device open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogHolder {
    /// Its PID.
    pub pid: u32,
    /// The process name.
    pub name: String,
}

impl WatchdogHolder {
    /// Whether the holder is the init system.
    pub fn is_init(&self) -> bool {
        self.pid == 1
    }
}

impl fmt::Display for WatchdogHolder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_init() {
            write!(f, "the init system ({}, process 1; RuntimeWatchdogSec=)", self.name)
        } else {
            write!(f, "{} (process {})", self.name, self.pid)
        }
    }
}

/// Finds the process that has `device` open, among those visible to this process. `/dev/watchdog`
/// and `/dev/watchdog0` are the same device.
pub fn holder(device: &Path) -> Option<WatchdogHolder> {
    let wanted = number(device)?;
    let is_holder = |it: &ListedProcess| it.descriptors().any(|link| number(&link) == Some(wanted));
    let ListedProcess { pid, name, .. } = ListedProcess::in_all_namespaces().find(is_holder)?;
    Some(WatchdogHolder { pid: pid.unsigned_abs(), name })
}

/// The watchdog timeout that systemd uses, or 60 s if it is unknown. Needed where sysfs lacks it,
/// as on Raspberry Pi OS before May 2025. The answer is cached in `runtime`, because a restarting
/// engine has no time to run `systemctl`.
pub fn kept_by_init(runtime: &Path) -> Duration {
    const UNKNOWN: Duration = Duration::from_secs(60);
    let file = runtime.join("init-watchdog");
    let cached = std::fs::read_to_string(&file).ok();
    let answer = cached.or_else(|| {
        let arguments = ["show", "--property=RuntimeWatchdogUSec", "--value"];
        let answer = systemd::run(&arguments, systemd::QUERY_TIMEOUT)?;
        // If this fails, the next engine asks again.
        let _ = std::fs::write(&file, &answer);
        Some(answer)
    });
    answer.and_then(|text| parse_time_span(&text)).filter(|span| !span.is_zero()).unwrap_or(UNKNOWN)
}

/// Parses a time span in the format of systemd.time(7), such as `1min 30s`.
fn parse_time_span(text: &str) -> Option<Duration> {
    let mut sum = Duration::ZERO;
    for word in text.split_whitespace() {
        let at = word.find(|letter: char| letter.is_ascii_alphabetic()).unwrap_or(word.len());
        let (number, unit) = word.split_at(at);
        let number: f64 = number.parse().ok()?;
        let seconds = match unit {
            "us" => 1e-6,
            "ms" => 1e-3,
            "s" | "" => 1.0,
            "min" => 60.0,
            "h" => 3600.0,
            _ => return None,
        };
        sum += Duration::try_from_secs_f64(number * seconds).ok()?;
    }
    Some(sum)
}

/// The device number. The legacy `/dev/watchdog` maps to that of `/dev/watchdog0`.
fn number(path: &Path) -> Option<u64> {
    let known = std::fs::metadata(path).ok().filter(|known| known.file_type().is_char_device())?;
    let legacy = rustix::fs::makedev(10, 130);
    if known.rdev() != legacy {
        return Some(known.rdev());
    }
    Some(std::fs::metadata("/dev/watchdog0").map_or(legacy, |first| first.rdev()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_systemd_writes_them() {
        let seconds = |text| parse_time_span(text).map(|span| span.as_secs_f64());
        assert_eq!(seconds("1min 30s\n"), Some(90.0));
        assert_eq!(seconds("15s"), Some(15.0));
        assert_eq!(seconds("0"), Some(0.0));
        assert_eq!(seconds("infinity"), None);
    }

    #[test]
    fn whoever_has_a_device_open_is_named() {
        // Any character device that nobody else has open will do.
        let (_ours, terminal) = crate::watchdog::tests::terminal();
        let _open = std::fs::File::open(&terminal).expect("opened");
        let found = holder(&terminal).expect("found");
        assert_eq!(found.pid, std::process::id());
        assert!(found.to_string().contains(&format!("process {}", found.pid)), "{found}");
        assert_eq!(holder(Path::new("/nowhere")), None);
        assert!(
            WatchdogHolder { pid: 1, name: "systemd".into() }
                .to_string()
                .contains("RuntimeWatchdog")
        );
    }
}
