//! The boot partition of an `.img` file, read and written without mounting it.
use fatfs::{DefaultTimeProvider, Dir, FileSystem, FsOptions, LossyOemCpConverter, StdIoWrapper};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

const SECTOR: u64 = 512;
/// The types of FAT partitions in a master boot record.
const FAT_TYPES: [u8; 5] = [0x04, 0x06, 0x0b, 0x0c, 0x0e];

/// A range of a file, as a disk of its own.
struct PartitionRange {
    file: File,
    range: Range<u64>,
    at: u64,
}

impl PartitionRange {
    /// The position in the file, and how many of `wanted` bytes lie within the range.
    fn place(&self, wanted: usize) -> (u64, usize) {
        let at = self.range.start.saturating_add(self.at);
        let left = usize::try_from(self.range.end.saturating_sub(at)).unwrap_or(usize::MAX);
        (at, wanted.min(left))
    }
}

impl Read for PartitionRange {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let (at, count) = self.place(buffer.len());
        self.file.read_at(&mut buffer[..count], at).inspect(|count| self.at += *count as u64)
    }
}

impl Write for PartitionRange {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (at, count) = self.place(bytes.len());
        self.file.write_at(&bytes[..count], at).inspect(|count| self.at += *count as u64)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for PartitionRange {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let at = match to {
            SeekFrom::Start(at) => Some(at),
            SeekFrom::Current(by) => self.at.checked_add_signed(by),
            SeekFrom::End(by) => (self.range.end - self.range.start).checked_add_signed(by),
        };
        self.at = at.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.at)
    }
}

type FatStorage = StdIoWrapper<PartitionRange>;
type FatDirectory<'a> = Dir<'a, FatStorage, DefaultTimeProvider, LossyOemCpConverter>;

/// The open FAT file system of an image.
pub(super) struct DiskImage(FileSystem<FatStorage>);

impl DiskImage {
    /// Opens the first partition, or an image that is only a FAT file system.
    pub(super) fn open(path: &Path) -> io::Result<DiskImage> {
        let file = File::options().read(true).write(true).open(path)?;
        let (mut sector, size) = ([0; 512], (&file).seek(SeekFrom::End(0))?);
        let unknown =
            || io::Error::other("it has no FAT partition. If it is compressed, unpack it");
        file.read_exact_at(&mut sector, 0).map_err(|_| unknown())?;
        let bytes = |at: usize| [sector[at], sector[at + 1], sector[at + 2], sector[at + 3]];
        let [start, length] =
            [454, 458].map(|at| u64::from(u32::from_le_bytes(bytes(at))) * SECTOR);
        let is_partitioned = sector.ends_with(&[0x55, 0xaa]) && FAT_TYPES.contains(&sector[450]);
        let range = if is_partitioned { start..start + length } else { 0..size };
        if range.end > size {
            return Err(io::Error::other("it is incomplete: download or unpack it again"));
        }
        let partition = PartitionRange { file, range, at: 0 };
        FileSystem::new(partition, FsOptions::new()).map(DiskImage).map_err(|_| unknown())
    }

    pub(super) fn read(&self, name: &str) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.0.root_dir().open_file(name).ok()?.read_to_end(&mut bytes).ok().map(|_| bytes)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.root_dir().open_file(name).is_ok()
    }

    pub(super) fn free_bytes(&self) -> io::Result<u64> {
        let stats = self.0.stats()?;
        Ok(u64::from(stats.free_clusters()) * u64::from(stats.cluster_size()))
    }

    /// Replaces a file, and creates its directories.
    pub(super) fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut dir = self.0.root_dir();
        for name in path.parent().into_iter().flatten() {
            dir = dir.create_dir(&name.to_string_lossy())?;
        }
        let mut file = dir.create_file(&path.file_name().unwrap_or_default().to_string_lossy())?;
        file.truncate()?;
        file.write_all(bytes)?;
        file.flush()
    }

    /// Deletes everything in a directory, if that exists.
    pub(super) fn empty(&self, name: &str) -> io::Result<()> {
        fn empty(dir: &FatDirectory<'_>) -> io::Result<()> {
            for entry in dir.iter().collect::<Result<Vec<_>, _>>()? {
                let name = entry.file_name();
                if !matches!(name.as_str(), "." | "..") {
                    entry.is_dir().then(|| empty(&entry.to_dir())).transpose()?;
                    dir.remove(&name)?;
                }
            }
            Ok(())
        }
        self.0.root_dir().open_dir(name).map_or(Ok(()), |dir| empty(&dir))
    }

    pub(super) fn close(self) -> io::Result<()> {
        Ok(self.0.unmount()?)
    }
}
