//! The optional sections at the end of a node's frame, after its body, relay request and tail.
//!
//! Each consists of a one-byte mark, a two-byte length (little endian) and the content. Readers
//! skip unknown marks.
use crate::wire::outline::Tail;
use crate::witness::power::SwitchRequest;

/// The length of a section's header.
const HEAD: usize = 3;

/// The type of a section. The values differ from the first byte of any relay request or tail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Mark {
    /// The state of the sender's copies of the groups' files.
    Replicas = 0xd2,
    /// Requests to mark replicated disks as outdated, and their answers.
    Disks = 0xd8,
    /// Group health, and cluster-wide orders.
    Health = 0xd9,
    /// State that load balancers share, such as drained servers.
    Balance = 0xda,
    /// Readiness, and the results of checks from outside.
    Observations = 0xdc,
    /// Handicaps, orders and wishes.
    Placement = 0xdd,
    /// Which copies of replicated disks have no writes of their own.
    Promises = 0xde,
    /// The container images that last ran, as far as the sender knows.
    Images = 0xdf,
    /// The version of the sender's program.
    Version = 0xe0,
    /// The ids of the periods in which the sender serves its groups.
    Periods = 0xe1,
    /// Whether the sender reaches the router on each group's LAN.
    Lans = 0xe2,
    /// The state of the sender's copies of replicated disks.
    Copies = 0xe3,
    /// The groups for which the sender's order is a drill.
    Drills = 0xe4,
    /// A piece of the sender's bulletin.
    Bulletin = 0xe5,
    /// The sender's evidence for its copies of the groups' data.
    Evidence = 0xe7,
}

impl Mark {
    const fn byte(self) -> u8 {
        self as u8 // cast: its number
    }
}

/// Writes a section and returns its length. `fill` writes the content and returns the content's
/// length. A section that is empty or does not fit is omitted.
pub(crate) fn write(mark: Mark, out: &mut [u8], fill: impl FnOnce(&mut [u8]) -> usize) -> usize {
    let Some((head, content)) = out.split_first_chunk_mut::<HEAD>() else { return 0 };
    let len = fill(content);
    let Some([low, high]) = u16::try_from(len).ok().filter(|len| *len > 0).map(u16::to_le_bytes)
    else {
        return 0;
    };
    *head = [mark.byte(), low, high];
    HEAD + len
}

/// Finds a section's content in `rest`, the bytes after a node's body.
pub(crate) fn read(mark: Mark, rest: &[u8]) -> Option<&[u8]> {
    let rest = postcard::take_from_bytes::<SwitchRequest>(rest).map_or(rest, |(_, after)| after);
    find(mark, Tail::split(rest).map_or(rest, |(_, after)| after))
}

/// Finds a section's content in a sequence of sections.
pub(crate) fn find(mark: Mark, mut sections: &[u8]) -> Option<&[u8]> {
    loop {
        let (found, content, next) = split(sections)?;
        if found == mark.byte() {
            return Some(content);
        }
        sections = next;
    }
}

/// Returns the first section's mark and content, and the remaining bytes.
fn split(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let ([mark, low, high], after) = bytes.split_first_chunk::<HEAD>()?;
    let (content, next) = after.split_at_checked(u16::from_le_bytes([*low, *high]).into())?;
    Some((*mark, content, next))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_sections_are_skipped_and_truncated_ones_rejected() {
        let mut bytes = [0xee, 2, 0, 7, 7, 0, 0, 0, 0, 0];
        let len = write(Mark::Replicas, &mut bytes[5..], |out| {
            out.copy_from_slice(&[1, 2]);
            2
        });
        assert_eq!(len, 5);
        assert_eq!(read(Mark::Replicas, &bytes), Some(&[1, 2][..]));
        assert_eq!(read(Mark::Replicas, &bytes[..9]), None);
        assert_eq!(write(Mark::Replicas, &mut bytes, |_| 0), 0);
    }
}
