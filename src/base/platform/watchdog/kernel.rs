//! Kernel watchdog devices: `ioctl(2)` calls, and sysfs queries that do not open the device.
use super::quirks::DriverQuirk;
use super::{Driver, SOFTDOG, Support, WatchdogError, holder};
use latido_messages::msg;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::ioctl::{Getter, Opcode, Updater, ioctl, opcode};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

const CLASS: &str = "/sys/class/watchdog";

/// `struct watchdog_info` of `linux/watchdog.h`.
#[repr(C)]
struct WatchdogInfo {
    options: u32,
    firmware_version: u32,
    identity: [u8; 32],
}

const GETSUPPORT: Opcode = opcode::read::<WatchdogInfo>(b'W', 0);
const GETBOOTSTATUS: Opcode = opcode::read::<i32>(b'W', 2);
const SETTIMEOUT: Opcode = opcode::read_write::<i32>(b'W', 6);
const GETTIMEOUT: Opcode = opcode::read::<i32>(b'W', 7);
const SETPRETIMEOUT: Opcode = opcode::read_write::<i32>(b'W', 8);
const GETPRETIMEOUT: Opcode = opcode::read::<i32>(b'W', 9);

/// An open watchdog device.
pub struct Kernel(OwnedFd);

impl From<OwnedFd> for Kernel {
    fn from(device: OwnedFd) -> Kernel {
        Kernel(device)
    }
}

impl AsFd for Kernel {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Kernel {
    /// Opens the device, which arms the watchdog.
    pub(super) fn open(device: &Path) -> Result<Kernel, WatchdogError> {
        let error = match rustix::fs::open(device, OFlags::WRONLY | OFlags::CLOEXEC, Mode::empty())
        {
            Ok(fd) => return Ok(Kernel(fd)),
            Err(error) => error,
        };
        let holder = (error == Errno::BUSY).then(|| holder(device)).flatten();
        let not_opened = || msg!(watchdog_not_opened, device, error = error.to_string());
        let (why, fix) = match (error, &holder) {
            (_, Some(init)) if init.is_init() => (
                msg!(watchdog_held_by_init, device, name = init.name),
                msg!(watchdog_held_by_init_fix),
            ),
            (_, Some(other)) => (
                msg!(watchdog_held_by, device, name = other.name, pid = other.pid),
                msg!(watchdog_held_by_fix),
            ),
            (Errno::BUSY, _) => (msg!(watchdog_held, device), msg!(watchdog_held_fix)),
            (Errno::NOENT | Errno::NODEV | Errno::NXIO, _) => {
                (msg!(watchdog_missing, device), msg!(watchdog_missing_fix))
            }
            (Errno::ACCESS | Errno::PERM, _) => (not_opened(), msg!(platform_run_as_root)),
            _ => (not_opened(), msg!(watchdog_see_dmesg)),
        };
        Err(WatchdogError { holder, ..WatchdogError::new(why, fix) })
    }

    #[allow(unsafe_code)]
    fn get<const OPCODE: Opcode>(&self) -> io::Result<u32> {
        // SAFETY: every OPCODE that this is called with makes the kernel write one int.
        let number = unsafe { ioctl(&self.0, Getter::<OPCODE, i32>::new()) }?;
        Ok(u32::try_from(number).unwrap_or(0))
    }

    #[allow(unsafe_code)]
    fn set<const OPCODE: Opcode>(&self, seconds: u32) -> io::Result<()> {
        let mut seconds = i32::try_from(seconds).unwrap_or(i32::MAX);
        // SAFETY: every OPCODE that this is called with makes the kernel read one int and write the
        // result back to the same variable, which is local to this call.
        Ok(unsafe { ioctl(&self.0, Updater::<OPCODE, i32>::new(&mut seconds)) }?)
    }
}

impl Driver for Kernel {
    #[allow(unsafe_code)]
    fn support(&self) -> io::Result<Support> {
        // SAFETY: the kernel writes one `struct watchdog_info`, whose fields may hold any bits.
        let info = unsafe { ioctl(&self.0, Getter::<GETSUPPORT, WatchdogInfo>::new()) }?;
        let name = info.identity.split(|byte| *byte == 0).next().unwrap_or_default();
        let identity = String::from_utf8_lossy(name).trim().to_owned();
        Ok(Support { options: info.options, identity })
    }

    fn boot_status(&self) -> io::Result<u32> {
        self.get::<GETBOOTSTATUS>()
    }

    fn set_timeout(&self, seconds: u32) -> io::Result<()> {
        self.set::<SETTIMEOUT>(seconds)
    }

    fn timeout(&self) -> io::Result<u32> {
        self.get::<GETTIMEOUT>()
    }

    fn set_pretimeout(&self, seconds: u32) -> io::Result<()> {
        self.set::<SETPRETIMEOUT>(seconds)
    }

    fn pretimeout(&self) -> io::Result<u32> {
        self.get::<GETPRETIMEOUT>()
    }

    fn pet(&self) -> io::Result<()> {
        Ok(rustix::io::write(&self.0, b"\0").map(drop)?)
    }

    fn allow_close(&self) -> io::Result<()> {
        Ok(rustix::io::write(&self.0, b"V").map(drop)?)
    }
}

/// Device properties that can be read without opening the device.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SysfsInfo {
    /// The name that the driver reports.
    pub identity: Option<String>,
    /// The current timeout, in seconds.
    pub timeout: Option<u32>,
    /// Whether the watchdog keeps running after the device is closed.
    pub nowayout: Option<bool>,
}

impl SysfsInfo {
    /// The maximum time from last feeding the watchdog to the reset, if the timeout is known.
    pub fn bound(&self) -> Option<Duration> {
        let quirk = DriverQuirk::of(self.identity.as_deref().unwrap_or_default());
        Some(quirk.bound(Duration::from_secs(self.timeout?.into())))
    }
}

/// The maximum time to a reset if this timeout is requested, given the driver's known quirks.
pub fn expected(device: &Path, timeout: Duration) -> Duration {
    let quirk = DriverQuirk::of(known(device).identity.as_deref().unwrap_or_default());
    quirk.bound(timeout.min(Duration::from_secs(quirk.longest.into())))
}

/// Reads a device's properties from sysfs.
pub fn known(device: &Path) -> SysfsInfo {
    let Some(name) = sysfs_name(device) else { return SysfsInfo::default() };
    let read = |file: &str| {
        let text = std::fs::read_to_string(Path::new(CLASS).join(&name).join(file)).ok()?;
        Some(text.trim().to_owned())
    };
    SysfsInfo {
        identity: read("identity"),
        timeout: read("timeout").and_then(|text| text.parse().ok()),
        nowayout: read("nowayout").map(|text| text == "1"),
    }
}

/// The kernel's name of a device: `/dev/watchdog` is `watchdog0`.
fn sysfs_name(device: &Path) -> Option<String> {
    let number = std::fs::metadata(device).ok()?.rdev();
    let (major, minor) = (rustix::fs::major(number), rustix::fs::minor(number));
    if (major, minor) == (10, 130) {
        return Some("watchdog0".to_owned());
    }
    let wanted = format!("{major}:{minor}");
    let devices = std::fs::read_dir(CLASS).ok()?.flatten();
    let same = |path: &Path| {
        std::fs::read_to_string(path.join("dev")).is_ok_and(|text| text.trim() == wanted)
    };
    devices
        .filter(|entry| same(&entry.path()))
        .find_map(|entry| entry.file_name().into_string().ok())
}

/// The kernel's software watchdog (`softdog`), if it is loaded.
pub fn software() -> Option<PathBuf> {
    let loaded = Path::new("/sys/module/softdog").exists();
    // Kernels without CONFIG_WATCHDOG_SYSFS report no identity, so look for a virtual device.
    let virtually = |name: &std::ffi::OsStr| {
        let at = std::fs::canonicalize(Path::new(CLASS).join(name)).unwrap_or_default();
        loaded && at.starts_with("/sys/devices/virtual")
    };
    let devices = std::fs::read_dir(CLASS).ok()?.flatten();
    let mut names: Vec<_> = devices.map(|entry| entry.file_name()).collect();
    names.sort();
    names
        .into_iter()
        .map(|name| (Path::new("/dev").join(&name), name))
        .find(|(device, name)| match known(device).identity {
            Some(identity) => identity == SOFTDOG,
            None => virtually(name),
        })
        .map(|(device, _)| device)
}
