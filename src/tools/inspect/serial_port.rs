//! Other processes that use a serial port, and the state of its modem lines.
use latido_platform::process_list::{ListedProcess, holders};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// The modem input lines, which the remote end drives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LineLevels {
    /// Clear to send.
    pub cts: bool,
    /// Data set ready.
    pub dsr: bool,
    /// Data carrier detect.
    pub dcd: bool,
}

/// Another process that has the device open, under any path.
pub fn holder(device: &Path) -> Option<ListedProcess> {
    let wanted = std::fs::metadata(device).ok()?;
    // The master side of a pseudo-terminal is a different device.
    let is_it = |link: &Path| std::fs::metadata(link).is_ok_and(|it| it.rdev() == wanted.rdev());
    holders(is_it).next().filter(|_| wanted.rdev() != 0)
}

/// Whether the device is a kernel console.
pub fn is_console(device: &Path) -> bool {
    let real = std::fs::canonicalize(device).unwrap_or_else(|_| device.to_owned());
    let Some(name) = real.file_name().and_then(|name| name.to_str()) else { return false };
    let consoles = std::fs::read_to_string("/proc/consoles").unwrap_or_default();
    consoles.lines().any(|line| line.split_whitespace().next() == Some(name))
}

/// Reads the modem lines. Returns `None` if the device has none or cannot be opened.
pub fn lines(device: &Path) -> Option<LineLevels> {
    use serialport::SerialPort;
    let port = serialport::TTYPort::open(&serialport::new(device.to_str()?, 9600));
    let mut port = port.ok()?;
    Some(LineLevels {
        cts: port.read_clear_to_send().ok()?,
        dsr: port.read_data_set_ready().ok()?,
        dcd: port.read_carrier_detect().ok()?,
    })
}
