//! The section of a frame with the sender's version. No decision reads it.
use crate::id::NodeId;
use crate::io::version::NodeVersion;
use crate::limits::VOTERS_MAX;
use crate::wire::appendix::Mark;
use crate::wire::{Body, appendix};

/// One frame in this many has the section. It is a prime, so that a slow link, which carries every
/// n-th frame, gets its share.
const PERIOD: u16 = 17;

/// The versions of the nodes.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct NodeVersions {
    /// `None`: versions are neither sent nor compared.
    pub(crate) own: Option<[u8; 3]>,
    peers: [Option<NodeVersion>; VOTERS_MAX],
}

impl NodeVersions {
    /// A peer's version, if it is known to differ from this node's.
    pub(crate) fn other(&self, node: NodeId) -> Option<NodeVersion> {
        let own = NodeVersion::Numbers(self.own?);
        self.peers[node.index()].filter(|version| *version != own)
    }

    /// Writes the section for the frame with `body` into `out`, and returns its length.
    pub(crate) fn write_section(&self, body: &Body, out: &mut [u8]) -> usize {
        let Some(own) = self.own.filter(|_| body.count.is_multiple_of(PERIOD)) else { return 0 };
        let fill = |out: &mut [u8]| postcard::to_slice(&own, out).map_or(0, |bytes| bytes.len());
        appendix::write(Mark::Version, out, fill)
    }

    /// Reads the section from `rest`, the bytes after the body of a peer's newest frame.
    pub(crate) fn read_section(&mut self, node: NodeId, count: u16, rest: &[u8], restarted: bool) {
        let known = &mut self.peers[node.index()];
        if restarted {
            *known = None;
        }
        if self.own.is_some() && count.is_multiple_of(PERIOD) {
            let numbers = appendix::read(Mark::Version, rest).and_then(<[u8]>::first_chunk);
            // Keep the known version if the section is missing: a full frame has no room for it.
            let said = numbers.copied().map(NodeVersion::Numbers).or(*known);
            *known = Some(said.unwrap_or(NodeVersion::Unsaid));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_version_is_reported() {
        let of = |own| NodeVersions { own, ..NodeVersions::default() };
        let (mut reader, node) = (of(Some([0, 3, 0])), NodeId::default());
        for (sender, expected) in [
            (Some([0, 3, 1]), Some(NodeVersion::Numbers([0, 3, 1]))),
            (None, Some(NodeVersion::Unsaid)),
            (Some([0, 3, 0]), None),
        ] {
            for count in 1..2 * PERIOD {
                let mut out = [0; 8];
                let len = of(sender).write_section(&Body { count, ..Body::default() }, &mut out);
                reader.read_section(node, count, &out[..len], count == 1);
                assert_eq!(reader.other(node), expected.filter(|_| count >= PERIOD));
            }
        }
    }
}
