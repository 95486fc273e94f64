//! The calls on a serial port that `serialport` does not have.
use rustix::fd::{AsRawFd, BorrowedFd};

/// The descriptor of `port`, for calls that the crate does not have.
#[allow(unsafe_code)]
pub fn descriptor(port: &serialport::TTYPort) -> BorrowedFd<'_> {
    // SAFETY: the port owns the descriptor and closes it when it is dropped, which the borrow of
    // the port forbids for as long as the result lives.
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
