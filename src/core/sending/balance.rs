//! The load balancing section of a frame. The core only transports it, and bases no decision on it.
use crate::context::Context;
use crate::id::NodeId;
use crate::io::balance::BalanceNote;
use crate::limits::VOTERS_MAX;
use crate::wire::appendix;
use crate::wire::appendix::Mark;

/// The latest note of each node, including this one.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct BalanceNotes {
    notes: [Option<BalanceNote>; VOTERS_MAX],
}

impl BalanceNotes {
    pub(crate) fn note_of(&self, node: NodeId) -> Option<BalanceNote> {
        self.notes[node.index()]
    }

    pub(crate) fn set_note(&mut self, node: NodeId, note: BalanceNote) {
        self.notes[node.index()] = Some(note);
    }

    /// Writes this node's section into `out`, and returns its length.
    pub(crate) fn write_section(&self, cx: &Context<'_>, out: &mut [u8]) -> usize {
        let Some(note) = &self.notes[cx.config.me.index()] else { return 0 };
        let fill = |out: &mut [u8]| postcard::to_slice(note, out).map_or(0, |bytes| bytes.len());
        appendix::write(Mark::Balance, out, fill)
    }

    /// Reads the section from the bytes after the body of a peer's newest frame.
    pub(crate) fn read_section(&mut self, cx: &Context<'_>, node: NodeId, rest: &[u8]) {
        if self.notes[cx.config.me.index()].is_some() {
            let section = appendix::read(Mark::Balance, rest);
            self.notes[node.index()] = section.and_then(|it| postcard::from_bytes(it).ok());
        }
    }
}
