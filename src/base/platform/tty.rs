//! The calls on a serial port that `serialport` does not have.
use rustix::fd::{AsRawFd, BorrowedFd};

/// Borrows the descriptor of `port`, for operations that `serialport` does not provide.
#[allow(unsafe_code)]
pub fn descriptor(port: &serialport::TTYPort) -> BorrowedFd<'_> {
    // SAFETY: the port keeps the descriptor open until it is dropped, and the result borrows the
    // port.
    unsafe { BorrowedFd::borrow_raw(port.as_raw_fd()) }
}

/// The ordinary line discipline.
pub const N_TTY: i32 = 0;

/// Sets the line discipline (TIOCSETD(2const)). Returns whether the port had another one.
///
/// # Errors
/// Any error from the kernel.
#[allow(unsafe_code)]
pub fn set_discipline(port: BorrowedFd<'_>, wanted: i32) -> std::io::Result<bool> {
    let (port, mut found) = (port.as_raw_fd(), wanted);
    // SAFETY: each request reads or writes one int, which it gets; the descriptor is open.
    let failed = unsafe {
        libc::ioctl(port, libc::TIOCGETD, &raw mut found) < 0
            || found != wanted && libc::ioctl(port, libc::TIOCSETD, &raw const wanted) < 0
    };
    if failed { Err(std::io::Error::last_os_error()) } else { Ok(found != wanted) }
}
