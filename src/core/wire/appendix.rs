//! The sections at the end of a node's frame, behind its body, request and tail.
//!
//! Each is a mark of one byte, a length of two (little endian) and so many bytes. A reader skips
//! the marks that it does not know, and releases that know no sections read past all of them.
use super::outline::Tail;
use super::witness::power::SwitchRequest;

/// Bytes in front of a section's content.
const HEAD: usize = 3;

/// What a section contains. No request to a witness and no tail begins with one of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Mark {
    /// The sender's copies of the groups' files: `replicas.rs`.
    Replicas = 0xd2,
    /// Requests to mark replicated disks as outdated, and their answers: `outdating.rs`.
    Disks = 0xd8,
    /// Why groups are not served, and orders for all nodes: `health_frames.rs`.
    Health = 0xd9,
    /// Drained servers, and what else load balancers share: `balance.rs`.
    Balance = 0xda,
    /// The results of tracked checks; only in snapshots.
    #[cfg(feature = "_record")]
    Tracking = 0xdb,
    /// Readiness, and results from outside: `observations.rs`.
    Observations = 0xdc,
    /// Handicaps, orders and wishes: `placement_frames.rs`.
    Placement = 0xdd,
}

impl Mark {
    const fn byte(self) -> u8 {
        self as u8 // cast: its number
    }
}

/// Writes a section whose content `fill` writes and measures; the section's length. An empty one,
/// or one for which there is no room, is left out.
pub(super) fn write(mark: Mark, out: &mut [u8], fill: impl FnOnce(&mut [u8]) -> usize) -> usize {
    let Some((head, content)) = out.split_first_chunk_mut::<HEAD>() else { return 0 };
    let len = fill(content);
    let Some([low, high]) = u16::try_from(len).ok().filter(|len| *len > 0).map(u16::to_le_bytes)
    else {
        return 0;
    };
    *head = [mark.byte(), low, high];
    HEAD + len
}

/// The content of a section, from the bytes that follow a node's body.
pub(super) fn read(mark: Mark, rest: &[u8]) -> Option<&[u8]> {
    let rest = postcard::take_from_bytes::<SwitchRequest>(rest).map_or(rest, |(_, after)| after);
    find(mark, Tail::split(rest).map_or(rest, |(_, after)| after))
}

/// The same from bytes that are nothing but sections.
pub(super) fn find(mark: Mark, mut sections: &[u8]) -> Option<&[u8]> {
    loop {
        let (found, content, next) = split(sections)?;
        if found == mark.byte() {
            return Some(content);
        }
        sections = next;
    }
}

/// Whether `bytes` are whole sections and nothing else.
#[cfg(feature = "_record")]
pub(super) fn is_sections(mut bytes: &[u8]) -> bool {
    while let Some((_, _, next)) = split(bytes) {
        bytes = next;
    }
    bytes.is_empty()
}

/// The mark and the content of the first section, and what follows it.
fn split(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let ([mark, low, high], after) = bytes.split_first_chunk::<HEAD>()?;
    let (content, next) = after.split_at_checked(u16::from_le_bytes([*low, *high]).into())?;
    Some((*mark, content, next))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_section_is_found_behind_unknown_ones_and_not_in_a_cut_frame() {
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
