//! The forced shutdown of a mounted ext4, XFS or F2FS: ioctl_xfs_goingdown(2).
use rustix::ioctl::{Opcode, Setter, ioctl, opcode};
use std::fs::File;
use std::io;

/// The file systems that support it. The ext4 driver also mounts ext3.
pub const TYPES: [&str; 4] = ["ext3", "ext4", "xfs", "f2fs"];

const SHUTDOWN: Opcode = opcode::read::<u32>(b'X', 125);
const NO_LOG_FLUSH: u32 = 2;

/// Makes pending and later writes to a file system fail, and leaves its disk as a power cut would.
/// That takes effect at once, but the call may block while the disk does.
///
/// # Errors
/// The file system does not support it.
#[allow(unsafe_code)]
pub fn shut_down(mount_point: &File) -> io::Result<()> {
    // SAFETY: the kernel reads one `u32` for this request, and writes nothing.
    Ok(unsafe { ioctl(mount_point, Setter::<SHUTDOWN, u32>::new(NO_LOG_FLUSH)) }?)
}
