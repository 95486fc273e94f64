//! The section of a frame about container images. The core only carries it; no decision reads it.
use crate::io::images::{IMAGES_MAX, ImageNote};
use crate::wire::appendix;
use crate::wire::appendix::Mark;

/// This node's image notes. Each frame carries one of them.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct ImageNotes {
    own: [ImageNote; IMAGES_MAX],
    len: usize,
    /// The note in the newest frame of any peer.
    #[cfg_attr(feature = "_record", serde(skip))]
    heard: Option<ImageNote>,
}

impl ImageNotes {
    pub(crate) fn is_used(&self) -> bool {
        self.len > 0
    }

    pub(crate) fn heard(&self) -> Option<ImageNote> {
        self.heard
    }

    /// Truncates the list at index `place`, then appends `note`, if any.
    pub(crate) fn set(&mut self, place: usize, note: Option<ImageNote>) {
        if let Some([slot, rest @ ..]) = self.own.get_mut(place..) {
            rest.fill(ImageNote::default());
            *slot = note.unwrap_or_default();
            self.len = place + usize::from(note.is_some());
        }
    }

    /// Writes the section into `out`, and returns its length. `sent` counts the frames.
    pub(crate) fn write_section(&self, out: &mut [u8], sent: u64) -> usize {
        if !self.is_used() {
            return 0;
        }
        // The extra step lets a slow link, which carries every n-th frame, see all notes.
        let turn = usize::try_from((sent + sent / 61) % self.len as u64).unwrap_or(0);
        let Some(note) = self.own.get(turn) else { return 0 };
        let fill = |out: &mut [u8]| postcard::to_slice(note, out).map_or(0, |bytes| bytes.len());
        appendix::write(Mark::Images, out, fill)
    }

    /// Reads the section from the bytes after the body of a peer's newest frame.
    pub(crate) fn read_section(&mut self, rest: &[u8]) {
        self.heard =
            appendix::read(Mark::Images, rest).and_then(|it| postcard::from_bytes(it).ok());
    }
}
