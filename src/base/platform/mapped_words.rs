//! Words in a memory-mapped file, which survive even if the process is killed.
use rustix::fd::OwnedFd;
use rustix::fs::FallocateFlags;
use rustix::io::Errno;
use rustix::mm::{MapFlags, ProtFlags, mmap, munmap};
use std::io;
use std::ptr::NonNull;
use std::sync::atomic::{AtomicU64, Ordering};

/// A shared mapping of 64-bit words. A store takes one instruction and no system call.
#[derive(Debug)]
pub struct MappedWords {
    start: NonNull<AtomicU64>,
    words: usize,
}

#[allow(unsafe_code)]
// SAFETY: the words are only accessed atomically.
unsafe impl Send for MappedWords {}
#[allow(unsafe_code)]
// SAFETY: the words are only accessed atomically.
unsafe impl Sync for MappedWords {}

impl MappedWords {
    /// Resizes the file to `words` words and maps it. The file must not be truncated afterwards.
    ///
    /// # Errors
    /// `ftruncate(2)`, `fallocate(2)` or `mmap(2)` fails, for example on a full disk.
    #[allow(unsafe_code)]
    pub fn map(file: &OwnedFd, words: usize) -> io::Result<MappedWords> {
        let len = words.max(1) * size_of::<u64>();
        rustix::fs::ftruncate(file, len as u64)?;
        reserve(file, len)?;
        // SAFETY: this creates a new shared mapping at an address that the kernel chooses, so
        // nothing else in this process refers to it. The file is long enough.
        let start = unsafe {
            mmap(
                std::ptr::null_mut(),
                len,
                ProtFlags::READ | ProtFlags::WRITE,
                MapFlags::SHARED,
                file,
                0,
            )?
        };
        let start = NonNull::new(start.cast()).ok_or(io::ErrorKind::OutOfMemory)?;
        Ok(MappedWords { start, words })
    }

    /// Returns the word at `index`, or `None` if out of bounds.
    #[allow(unsafe_code)]
    fn word(&self, index: usize) -> Option<&AtomicU64> {
        if index >= self.words {
            return None;
        }
        // SAFETY: `index` is in bounds (checked above), and the mapping is page-aligned and lives
        // as long as `self`.
        Some(unsafe { self.start.add(index).as_ref() })
    }

    /// Returns the word at `index`, or 0 if out of bounds.
    pub fn get(&self, index: usize) -> u64 {
        self.word(index).map_or(0, |word| word.load(Ordering::Acquire))
    }

    /// Stores `value` at `index`. Does nothing if `index` is out of bounds.
    pub fn set(&self, index: usize, value: u64) {
        if let Some(word) = self.word(index) {
            word.store(value, Ordering::Release);
        }
    }
}

/// Preallocates the file's space. Otherwise a store into a hole would kill this process with SIGBUS
/// when the disk is full.
fn reserve(file: &OwnedFd, len: usize) -> io::Result<()> {
    match rustix::fs::fallocate(file, FallocateFlags::empty(), 0, len as u64) {
        Err(Errno::OPNOTSUPP | Errno::NOSYS) => {}
        other => return Ok(other?),
    }
    // Without fallocate, fill the holes by rewriting the file's content.
    let mut content = vec![0u8; len];
    let mut done = 0;
    while done < len {
        match rustix::io::pread(file, &mut content[done..], done as u64)? {
            0 => break,
            read => done += read,
        }
    }
    let mut done = 0;
    while done < len {
        match rustix::io::pwrite(file, &content[done..], done as u64)? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            written => done += written,
        }
    }
    Ok(())
}

impl Drop for MappedWords {
    #[allow(unsafe_code)]
    fn drop(&mut self) {
        // SAFETY: this is exactly the range that `map` mapped, and no reference to it outlives
        // `self`.
        let _ = unsafe { munmap(self.start.as_ptr().cast(), self.words.max(1) * size_of::<u64>()) };
    }
}
