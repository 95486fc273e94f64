//! A machine's initramfs: a cpio archive in the newc format.

#[derive(Default)]
pub(crate) struct Archive {
    bytes: Vec<u8>,
    folders: Vec<String>,
    number: u32,
}

impl Archive {
    /// Adds a file and its parent directories.
    pub(crate) fn add(&mut self, name: &str, content: &[u8], mode: u32) {
        let name = name.trim_start_matches('/');
        let mut at = 0;
        while let Some(slash) = name[at..].find('/') {
            at += slash;
            let folder = name[..at].to_owned();
            if !self.folders.contains(&folder) {
                self.entry(&folder, &[], 0o040_755);
                self.folders.push(folder);
            }
            at += 1;
        }
        self.entry(name, content, 0o100_000 | mode);
    }

    fn entry(&mut self, name: &str, content: &[u8], mode: u32) {
        self.number += 1;
        let (number, size, length) = (self.number, content.len(), name.len() + 1);
        let header = format!(
            "070701{number:08x}{mode:08x}{0:08x}{0:08x}{1:08x}{0:08x}{size:08x}{0:08x}{0:08x}\
             {0:08x}{0:08x}{length:08x}{0:08x}",
            0, 1
        );
        self.bytes.extend_from_slice(header.as_bytes());
        self.bytes.extend_from_slice(name.as_bytes());
        self.bytes.push(0);
        self.pad();
        self.bytes.extend_from_slice(content);
        self.pad();
    }

    fn pad(&mut self) {
        self.bytes.resize(self.bytes.len().next_multiple_of(4), 0);
    }

    pub(crate) fn finish(mut self) -> Vec<u8> {
        self.entry("TRAILER!!!", &[], 0);
        self.bytes
    }
}
