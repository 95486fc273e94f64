//! The end of a file system's freeze by fsfreeze(8).
use rustix::ioctl::{Opcode, Updater, ioctl, opcode};
use std::fs::File;
use std::io;

const THAW: Opcode = opcode::read_write::<i32>(b'X', 120);

/// Lets the writes to a frozen file system continue.
///
/// # Errors
/// Also if it is not frozen.
#[allow(unsafe_code)]
pub fn thaw(mount_point: &File) -> io::Result<()> {
    // SAFETY: this request is declared with one `int`, which the kernel ignores.
    Ok(unsafe { ioctl(mount_point, Updater::<THAW, i32>::new(&mut 0)) }?)
}
