//! The boot partition of an `.img` file, read and written without mounting it.
use fatfs::{
    DefaultTimeProvider, Dir, FatType, FileSystem, FsOptions, LossyOemCpConverter, StdIoWrapper,
};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

const SECTOR: u64 = 512;
/// The types of FAT partitions in a master boot record.
const FAT_TYPES: [u8; 5] = [0x04, 0x06, 0x0b, 0x0c, 0x0e];

const DAMAGED: &str =
    "its FAT file system is damaged: unpack it again, or repair it with fsck.vfat";
/// A deeper folder contains itself.
const DEPTH_MAX: u32 = 32;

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

/// The entries of the first FAT of the partition at `start`.
fn next_clusters(file: &File, start: u64, kind: FatType, count: usize) -> io::Result<Vec<u32>> {
    let mut head = [0; 16];
    file.read_exact_at(&mut head, start)?;
    let [sector, reserved] =
        [11, 14].map(|at| u64::from(u16::from_le_bytes([head[at], head[at + 1]])));
    let (bits, used) = match kind {
        FatType::Fat12 => (12, 12),
        FatType::Fat16 => (16, 16),
        FatType::Fat32 => (32, 28),
    };
    let mut table = vec![0; count * bits / 8 + 4];
    file.read_exact_at(&mut table, start + sector * reserved)?;
    let entry = |bit: usize| {
        let word = u32::from_le_bytes([0, 1, 2, 3].map(|byte| table[bit / 8 + byte]));
        word >> (bit % 8) & ((1 << used) - 1)
    };
    Ok((0..count).map(|cluster| entry(cluster * bits)).collect())
}

/// Whether a chain of clusters leads back to itself. The library would follow it for ever.
fn has_loop(next: &[u32]) -> bool {
    // The chain from which each cluster was first reached. The first two entries are no clusters.
    let mut reached = vec![0; next.len()];
    (2..next.len()).any(|first| {
        let mut at = first;
        while at >= 2 && reached.get(at) == Some(&0) {
            reached[at] = first;
            at = next[at] as usize;
        }
        reached.get(at) == Some(&first)
    })
}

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
        let (reader, Range { start, end }) = (file.try_clone()?, range.clone());
        let partition = PartitionRange { file, range, at: 0 };
        let system = FileSystem::new(partition, FsOptions::new()).map_err(|_| unknown())?;
        let stats = system.stats().map_err(|_| unknown())?;
        let is_cut =
            u64::from(stats.total_clusters()) * u64::from(stats.cluster_size()) > end - start;
        let clusters = stats.total_clusters() as usize + 2;
        match is_cut || has_loop(&next_clusters(&reader, start, system.fat_type(), clusters)?) {
            true => Err(io::Error::other(DAMAGED)),
            false => Ok(DiskImage(system)),
        }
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
        fn empty(dir: &FatDirectory<'_>, depth: u32) -> io::Result<()> {
            if depth > DEPTH_MAX {
                return Err(io::Error::other(DAMAGED));
            }
            for entry in dir.iter().collect::<Result<Vec<_>, _>>()? {
                let name = entry.file_name();
                if !matches!(name.as_str(), "." | "..") {
                    entry.is_dir().then(|| empty(&entry.to_dir(), depth + 1)).transpose()?;
                    dir.remove(&name)?;
                }
            }
            Ok(())
        }
        self.0.root_dir().open_dir(name).map_or(Ok(()), |dir| empty(&dir, 0))
    }

    pub(super) fn close(self) -> io::Result<()> {
        Ok(self.0.unmount()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_that_is_cut_short_or_has_a_loop_is_refused() {
        for (size, kind) in [(1, FatType::Fat12), (16, FatType::Fat16), (64, FatType::Fat32)] {
            let dir = latido_testing::TempDir::new();
            let (path, options) = (dir.path("card.img"), fatfs::FormatVolumeOptions::new());
            let file = File::create_new(&path).expect("made");
            file.set_len(size << 20).expect("grown");
            let options = options.fat_type(kind).bytes_per_cluster(512);
            fatfs::format_volume(&mut StdIoWrapper::new(&file), options).expect("formatted");
            let image = DiskImage::open(&path).expect("an empty image");
            image.write("config.txt".as_ref(), &[b'#'; 5000]).expect("written");
            image.close().expect("closed");
            DiskImage::open(&path).and_then(DiskImage::close).expect("a good image");

            file.set_len(size << 19).expect("cut");
            assert_eq!(DiskImage::open(&path).err().expect("refused").to_string(), DAMAGED);
            file.set_len(size << 20).expect("grown");

            // Cluster 6 is within the file, and now leads to 4.
            let (reserved, bits) = match kind {
                FatType::Fat12 => (1, 12),
                FatType::Fat16 => (1, 16),
                FatType::Fat32 => (8, 32),
            };
            file.write_all_at(&[4], reserved * SECTOR + 6 * bits / 8).expect("damaged");
            assert_eq!(DiskImage::open(&path).err().expect("refused").to_string(), DAMAGED);
        }
    }
}
