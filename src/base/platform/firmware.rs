//! A Raspberry Pi's throttling flags, read from the firmware's mailbox, `/dev/vcio`.
//!
//! The sysfs file is avoided: Raspberry Pi OS lacks it since Linux 6.12, and other kernels log a
//! warning on every read.
use rustix::fs::{Mode, OFlags};
use rustix::ioctl::{Opcode, Updater, ioctl, opcode};

/// `IOCTL_MBOX_PROPERTY`. The opcode encodes a pointer's size, although the message is longer.
const PROPERTY: Opcode = opcode::read_write::<*mut u8>(100, 0);
const GET_THROTTLED: u32 = 0x0003_0046;
const DONE: u32 = 0x8000_0000;
/// Total size, status code, one tag (id, buffer size, length, value), end marker.
type FirmwareMessage = [u32; 7];

/// The flags of `vcgencmd get_throttled`; `None` if the mailbox is missing or inaccessible.
#[allow(unsafe_code)]
pub fn throttled() -> Option<u32> {
    let flags = OFlags::RDWR | OFlags::CLOEXEC;
    let firmware = rustix::fs::open("/dev/vcio", flags, Mode::empty()).ok()?;
    let mut message = request();
    // SAFETY: the driver accesses as many bytes as the message's first word specifies, and that
    // word holds the message's size.
    unsafe { ioctl(&firmware, Updater::<PROPERTY, FirmwareMessage>::new(&mut message)) }.ok()?;
    parse_reply(&message)
}

/// Builds the request. Its value must be 0: any other clears the firmware's sticky flags.
fn request() -> FirmwareMessage {
    [size_of::<FirmwareMessage>() as u32, 0, GET_THROTTLED, 4, 0, 0, 0]
}

fn parse_reply(message: &FirmwareMessage) -> Option<u32> {
    (message[1] == DONE && message[4] & DONE != 0).then_some(message[5])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_successful_reply_is_accepted() {
        let mut message = request();
        assert_eq!((message[0], message[5], parse_reply(&message)), (28, 0, None));
        (message[1], message[4], message[5]) = (DONE, DONE | 4, 0x50005);
        assert_eq!(parse_reply(&message), Some(0x50005));
        message[1] = DONE | 1;
        assert_eq!(parse_reply(&message), None, "it did not understand");
    }
}
