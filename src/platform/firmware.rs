//! The power supply state from a Raspberry Pi's firmware: by its mailbox, `/dev/vcio`.
//!
//! Not by the file in sysfs: the kernels of Raspberry Pi OS have none from Linux 6.12 on, and the
//! others print a warning whenever it is read.
use rustix::fs::{Mode, OFlags};
use rustix::ioctl::{Opcode, Updater, ioctl, opcode};

/// `IOCTL_MBOX_PROPERTY`: the size in it is that of a pointer, the message itself is longer.
const PROPERTY: Opcode = opcode::read_write::<*mut u8>(100, 0);
const GET_THROTTLED: u32 = 0x0003_0046;
const DONE: u32 = 0x8000_0000;
/// Size, code, then one tag: its name, room, length and value; then the end.
type FirmwareMessage = [u32; 7];

/// The flags of `vcgencmd get_throttled`; `None`: there is no such firmware, or it may not be
/// asked.
#[allow(unsafe_code)]
pub fn throttled() -> Option<u32> {
    let flags = OFlags::RDWR | OFlags::CLOEXEC;
    let firmware = rustix::fs::open("/dev/vcio", flags, Mode::empty()).ok()?;
    let mut message = question();
    // SAFETY: the driver reads and writes as many bytes as the first word of the message says,
    // which is its own length.
    unsafe { ioctl(&firmware, Updater::<PROPERTY, FirmwareMessage>::new(&mut message)) }.ok()?;
    answer(&message)
}

/// A value of 0 asks only; others would clear what the firmware remembers.
fn question() -> FirmwareMessage {
    [size_of::<FirmwareMessage>() as u32, 0, GET_THROTTLED, 4, 0, 0, 0]
}

fn answer(message: &FirmwareMessage) -> Option<u32> {
    (message[1] == DONE && message[4] & DONE != 0).then_some(message[5])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_answer_is_taken_for_one() {
        let mut message = question();
        assert_eq!((message[0], message[5], answer(&message)), (28, 0, None));
        (message[1], message[4], message[5]) = (DONE, DONE | 4, 0x50005);
        assert_eq!(answer(&message), Some(0x50005));
        message[1] = DONE | 1;
        assert_eq!(answer(&message), None, "it did not understand");
    }
}
