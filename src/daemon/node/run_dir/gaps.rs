//! Statistics of the gaps between the peers' heartbeats, which survive an engine restart.
use super::{BootId, RunDirError, RuntimeDir, create};
use latido_platform::mapped_words::MappedWords;

/// Header size in words: two for the boot id, one for the layout.
const HEADER: usize = 3;

/// Words in a memory-mapped file. Any thread may read them while one thread writes.
#[derive(Debug)]
pub struct Gaps {
    words: MappedWords,
}

impl RuntimeDir {
    /// Opens a file of `words` counters, whose format is identified by `layout`. Counters from
    /// another boot or layout are cleared.
    ///
    /// # Errors
    /// The file cannot be created or mapped.
    pub fn gaps(&self, layout: u64, words: usize) -> Result<Gaps, RunDirError> {
        let path = self.path.join("gaps");
        create(&path)
            .and_then(|file| MappedWords::map(&file, HEADER + words))
            .map(|mapped| Gaps::of(mapped, self.boot, layout, words))
            .map_err(|error| RunDirError::new(&path, error, "make the runtime directory writable"))
    }
}

impl Gaps {
    fn of(mapped: MappedWords, boot: BootId, layout: u64, words: usize) -> Gaps {
        let boot = u128::from_be_bytes(boot.0);
        let header = [boot as u64, (boot >> 64) as u64, layout];
        if (0..HEADER).any(|index| mapped.get(index) != header[index]) {
            // Write the header last, so that an interrupted clearing is repeated next time.
            (0..HEADER + words).for_each(|index| mapped.set(index, 0));
            (0..HEADER).rev().for_each(|index| mapped.set(index, header[index]));
        }
        Gaps { words: mapped }
    }

    /// Returns the word at `index`, or 0 if out of bounds.
    pub fn get(&self, index: usize) -> u64 {
        self.words.get(HEADER + index)
    }

    /// Stores `value` at `index`. Does nothing if `index` is out of bounds.
    pub fn set(&self, index: usize, value: u64) {
        self.words.set(HEADER + index, value);
    }
}
