//! Modem control lines and the kernel's RS-485 mode.
//!
//! A null-modem cable connects our DTR to the peer's DSR and DCD, and our RTS to its CTS. The lines
//! drop immediately when the port is closed, the machine loses power or the cable is unplugged.
use rustix::fd::{AsRawFd, BorrowedFd};
use std::path::PathBuf;
use std::{fs, io};

/// A set of modem input lines, which show the peer's state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lines(u8);

impl Lines {
    /// The empty set.
    pub const NONE: Lines = Lines(0);
    /// Clear to send: the peer's RTS.
    pub const CTS: Lines = Lines(1);
    /// Data set ready: the peer's DTR.
    pub const DSR: Lines = Lines(2);
    /// Data carrier detect: the peer's DTR as well.
    pub const DCD: Lines = Lines(4);
    const NAMED: [(Lines, &'static str); 3] =
        [(Lines::DSR, "DSR"), (Lines::DCD, "DCD"), (Lines::CTS, "CTS")];

    /// The union of both sets.
    #[must_use]
    pub const fn with(self, other: Lines) -> Lines {
        Lines(self.0 | other.0)
    }

    /// This set minus `other`.
    #[must_use]
    pub const fn without(self, other: Lines) -> Lines {
        Lines(self.0 & !other.0)
    }

    /// Whether the set is empty.
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns the set as bits, for storage in an atomic.
    pub const fn bits(self) -> u8 {
        self.0
    }

    /// The inverse of [`Lines::bits`].
    pub const fn from_bits(bits: u8) -> Lines {
        Lines(bits & 7)
    }

    /// The names of the lines in this set.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        let here = move |(line, _): &(Lines, _)| self.0 & line.0 != 0;
        Self::NAMED.into_iter().filter(here).map(|(_, name)| name)
    }
}

/// A device whose modem lines can be read. A read may take milliseconds over USB.
pub trait ModemLines: Send {
    /// The lines that are up now.
    ///
    /// # Errors
    /// The device has no modem lines, or has been removed.
    fn read(&mut self) -> io::Result<Lines>;
}

/// Simulated lines for tests: a file that lists the names of the raised lines. If it is missing,
/// none are raised.
#[derive(Debug)]
pub struct FileLines(pub PathBuf);

impl ModemLines for FileLines {
    fn read(&mut self) -> io::Result<Lines> {
        let text = fs::read_to_string(&self.0).unwrap_or_default();
        let named = |word: &str| Lines::NAMED.iter().find(|(_, name)| *name == word);
        let up = text.split_whitespace().filter_map(named);
        Ok(up.fold(Lines::NONE, |lines, (line, _)| lines.with(*line)))
    }
}

/// The modem lines of an open serial port (`TIOCMGET`).
///
/// # Errors
/// The device has no modem lines (as with a pseudo-terminal), or has been removed.
pub fn read(port: BorrowedFd<'_>) -> io::Result<Lines> {
    let mut bits: libc::c_int = 0;
    // SAFETY: TIOCMGET writes one int to `bits`; the descriptor is open.
    #[allow(unsafe_code)]
    let outcome = unsafe { libc::ioctl(port.as_raw_fd(), libc::TIOCMGET, &raw mut bits) };
    if outcome < 0 {
        return Err(io::Error::last_os_error());
    }
    let pairs = [
        (libc::TIOCM_CTS, Lines::CTS),
        (libc::TIOCM_DSR, Lines::DSR),
        (libc::TIOCM_CAR, Lines::DCD),
    ];
    let up = pairs.into_iter().filter(|(bit, _)| bits & bit != 0);
    Ok(up.fold(Lines::NONE, |lines, (_, line)| lines.with(line)))
}

/// This node's modem output lines, which the peer reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OwnLines {
    /// DTR and RTS, which signal that this node is up.
    Both,
    /// Only RTS, which enables an RS-485 transmitter.
    Rts,
}

/// Raises or drops this node's output lines.
///
/// # Errors
/// The device has no modem lines (as with a pseudo-terminal), or has been removed.
pub fn set(port: BorrowedFd<'_>, own: OwnLines, up: bool) -> io::Result<()> {
    let bits: libc::c_int = match own {
        OwnLines::Both => libc::TIOCM_DTR | libc::TIOCM_RTS,
        OwnLines::Rts => libc::TIOCM_RTS,
    };
    let request = if up { libc::TIOCMBIS } else { libc::TIOCMBIC };
    // SAFETY: both requests read one int from `bits`; the descriptor is open.
    #[allow(unsafe_code)]
    let outcome = unsafe { libc::ioctl(port.as_raw_fd(), request, &raw const bits) };
    if outcome < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// `struct serial_rs485` of `linux/serial.h`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
struct SerialRs485 {
    flags: u32,
    delay_rts_before_send: u32,
    delay_rts_after_send: u32,
    padding: [u32; 5],
}

const SER_RS485_ENABLED: u32 = 1;
const SER_RS485_RTS_ON_SEND: u32 = 2;

/// Makes the driver control an RS-485 transceiver with RTS (`TIOCSRS485`). Returns false if it
/// cannot.
pub fn kernel_rs485(port: BorrowedFd<'_>) -> bool {
    let mut wanted =
        SerialRs485 { flags: SER_RS485_ENABLED | SER_RS485_RTS_ON_SEND, ..Default::default() };
    // SAFETY: the request reads and writes one `struct serial_rs485`, whose layout the kernel keeps
    // at eight words; the descriptor is open.
    #[allow(unsafe_code)]
    let outcome = unsafe { libc::ioctl(port.as_raw_fd(), libc::TIOCSRS485, &raw mut wanted) };
    // The driver clears the flags that it does not support.
    outcome == 0 && wanted.flags & SER_RS485_ENABLED != 0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tty;
    use latido_testing::TempDir;

    #[test]
    fn names_of_lines() {
        let some = Lines::CTS.with(Lines::DSR);
        assert_eq!(some.names().collect::<Vec<_>>(), ["DSR", "CTS"]);
        assert_eq!(some.without(Lines::DSR), Lines::CTS);
        assert!(Lines::NONE.is_empty() && !some.is_empty());
        assert_eq!(Lines::from_bits(some.bits()), some);
    }

    #[test]
    fn a_file_stands_for_the_lines() {
        let temp = TempDir::new();
        let path = temp.path("lines");
        let mut lines = FileLines(path.clone());
        assert_eq!(lines.read().expect("none"), Lines::NONE);
        fs::write(&path, "DSR CTS\n").expect("a file");
        assert_eq!(lines.read().expect("two"), Lines::CTS.with(Lines::DSR));
    }

    #[test]
    fn a_pseudo_terminal_has_no_lines_and_no_transceiver() {
        let (_master, slave) = serialport::TTYPort::pair().expect("a pseudo-terminal");
        assert!(read(tty::descriptor(&slave)).is_err());
        assert!(set(tty::descriptor(&slave), OwnLines::Both, true).is_err());
        assert!(!kernel_rs485(tty::descriptor(&slave)));
    }
}
