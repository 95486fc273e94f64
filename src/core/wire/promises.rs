//! The frame section in which nodes give their promises and voters repeat them.
use crate::id::NodeSet;
use crate::wire::NameHash;
use crate::wire::appendix::{self, Mark};
use crate::witness::health::Health;
use crate::witness::power::SwitchAnswer;

/// The first bytes of the content. Readers expect a board's report here in a witness's
/// frame, so these must not parse as one. They also keep an empty section from being left out.
const PREFIX: [u8; 3] = [0, 0, 0x7f];

/// For each group, the nodes whose promise the sender has.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PromiseSection<'a>(&'a [u8]);

impl<'a> PromiseSection<'a> {
    /// Finds the section in the bytes after a node's body.
    pub(crate) fn of_node(rest: &'a [u8]) -> Option<Self> {
        appendix::read(Mark::Promises, rest)?.strip_prefix(&PREFIX).map(Self)
    }

    /// Finds the section in the bytes after a witness's body, skipping a board's report.
    pub(crate) fn of_witness(mut rest: &'a [u8]) -> Option<Self> {
        if let Some((_, after)) = Health::behind(rest) {
            rest = after;
            while let Ok((_, after)) = postcard::take_from_bytes::<SwitchAnswer>(rest) {
                rest = after;
            }
        }
        Self::of_node(rest)
    }

    /// Writes a section, and returns its length. A promise that does not fit counts as not given.
    pub(crate) fn write(
        entries: impl Iterator<Item = (NameHash, NodeSet)>,
        out: &mut [u8],
    ) -> usize {
        appendix::write(Mark::Promises, out, |out| {
            let Some((prefix, rest)) = out.split_first_chunk_mut() else { return 0 };
            *prefix = PREFIX;
            let mut len = PREFIX.len();
            let entries = entries.filter(|(_, nodes)| !nodes.is_empty());
            for (slot, (group, nodes)) in rest.as_chunks_mut().0.iter_mut().zip(entries) {
                let [a, b, c, d] = group.0.to_le_bytes();
                *slot = [a, b, c, d, nodes.0];
                len += slot.len();
            }
            len
        })
    }

    pub(crate) fn entries(self) -> impl Iterator<Item = (NameHash, NodeSet)> + use<'a> {
        let entry = |&[a, b, c, d, nodes]: &[u8; 5]| {
            (NameHash(u32::from_le_bytes([a, b, c, d])), NodeSet(nodes))
        };
        self.0.as_chunks().0.iter().map(entry)
    }

    pub(crate) fn of(self, group: NameHash) -> NodeSet {
        self.entries().find(|entry| entry.0 == group).map_or(NodeSet::EMPTY, |entry| entry.1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::NodeId;

    #[test]
    fn it_is_found_with_and_without_a_boards_report_and_is_not_taken_for_one() {
        let (mut bytes, entry) = ([0; 64], (NameHash(7), NodeSet(2)));
        let report = postcard::to_slice(&Health::default(), &mut bytes).unwrap().len();
        let end = report + PromiseSection::write([entry].into_iter(), &mut bytes[report..]);
        for start in [0, report] {
            assert!(PromiseSection::of_witness(&bytes[start..end]).unwrap().entries().eq([entry]));
        }
        assert!(Health::behind(&bytes[report..end]).is_none());
        assert!(NodeId::all().all(|node| SwitchAnswer::to(node, &bytes[report..end]).is_none()));
    }
}
