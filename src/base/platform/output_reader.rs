//! A reader for what a service prints after the script that started it has ended.
//!
//! While a script runs, the engine logs its output. A service often inherits that pipe, and would
//! die of SIGPIPE without a reader. So a small process keeps reading until all writers have exited,
//! even after the engine and the supervisor end. It keeps the latest output in a file of bounded
//! size.
use crate::process::{Child, Launch, spawn, wait_readable};
use rustix::fd::{AsFd, OwnedFd};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The size in bytes at which the file is rotated to `….old`.
const FILE_MAX: u64 = 64 << 10;

/// A reader process that begins to read when this is dropped or the engine exits.
pub struct OutputReader {
    process: Child,
    /// Closing this pipe makes the reader process begin to read.
    _turn: OwnedFd,
}

impl OutputReader {
    /// Starts a reader of `pipe` for a group's resource.
    ///
    /// # Errors
    /// A process or a descriptor cannot be created.
    pub fn appoint(
        dir: &Path,
        (group, resource): (&str, &str),
        pipe: &OwnedFd,
    ) -> io::Result<OutputReader> {
        let (waits, turn) = rustix::pipe::pipe_with(rustix::pipe::PipeFlags::CLOEXEC)?;
        // Use /proc/self/exe: a package upgrade may have replaced the file at our path.
        let mut command = Command::new("/proc/self/exe");
        command.arg("output").arg(dir.join(file_name(group, resource)));
        let (process, _) = spawn(command, Launch::staying(pipe.try_clone()?, waits))?;
        Ok(OutputReader { process, _turn: turn })
    }

    /// Makes it begin to read.
    pub fn take_over(self) -> Child {
        self.process
    }
}

/// `GROUP.RESOURCE` as a safe file name, using the last component of a script's path.
fn file_name(group: &str, resource: &str) -> PathBuf {
    let usual = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | '@');
    let resource = resource.rsplit('/').next().unwrap_or(resource);
    let name = format!("{group}.{resource}");
    let name: String = name.chars().map(|c| if usual(c) { c } else { '_' }).take(80).collect();
    // Avoid hidden files and `..`.
    name.trim_start_matches('.').into()
}

/// The reader's main function. It waits until the engine closes the other end of standard output,
/// and then copies standard input to `file`. Write errors are ignored.
pub fn read_on(file: &Path) {
    let _ = rustix::thread::set_name(c"latido-output");
    let _ = rustix::io::retry_on_intr(|| rustix::io::read(std::io::stdout(), &mut [0; 1]));
    let mut kept = OutputTail { path: file.to_owned(), file: None };
    let mut buffer = [0; 4096];
    loop {
        match rustix::io::read(std::io::stdin(), &mut buffer) {
            Ok(0) => return,
            Ok(length) => _ = kept.write(&buffer[..length]),
            Err(Errno::AGAIN | Errno::INTR) => {
                wait_readable(&[Some(std::io::stdin().as_fd())], None);
            }
            Err(_) => return,
        }
    }
}

/// A file that holds the last bytes of a resource's output.
struct OutputTail {
    path: PathBuf,
    file: Option<OwnedFd>,
}

impl OutputTail {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let full = |file: &OwnedFd| {
            let known = rustix::fs::fstat(file);
            // Treat a deleted file as full, so that it is closed and its space freed.
            known.is_ok_and(|known| known.st_nlink == 0 || known.st_size as u64 >= FILE_MAX)
        };
        if self.file.as_ref().is_some_and(full) {
            self.file = None;
        }
        let file = match self.file.take() {
            Some(file) => file,
            None => {
                let mut file = self.open()?;
                // Another reader of the same service may have rotated it already.
                if full(&file) {
                    std::fs::rename(&self.path, old(&self.path))?;
                    file = self.open()?;
                }
                file
            }
        };
        let written = rustix::io::write(&file, bytes);
        self.file = Some(file);
        written?;
        Ok(())
    }

    fn open(&self) -> io::Result<OwnedFd> {
        if let Some(dir) = self.path.parent() {
            // It may already exist. The runtime directory itself is not recreated.
            let _ = std::fs::DirBuilder::new().mode(0o700).create(dir);
        }
        let flags = OFlags::WRONLY
            | OFlags::APPEND
            | OFlags::CREATE
            | OFlags::NOFOLLOW
            | OFlags::NONBLOCK
            | OFlags::CLOEXEC;
        Ok(rustix::fs::open(&self.path, flags, Mode::RUSR | Mode::WUSR)?)
    }
}

fn old(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".old");
    name.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn a_label_becomes_a_name_without_a_way_out() {
        assert_eq!(file_name("web", "apache2"), Path::new("web.apache2"));
        assert_eq!(file_name("web", "/srv/bin/app one"), Path::new("web.app_one"));
        assert_eq!(file_name("../..", "é"), Path::new("_...é"));
        assert!(file_name("web", &"x".repeat(300)).as_os_str().len() <= 80);
    }

    #[test]
    fn the_end_is_kept_and_no_more() {
        let temp = TempDir::new();
        let dir = temp.path("output");
        let path = dir.join("web.app");
        let mut kept = OutputTail { path: path.clone(), file: None };
        for number in 0..400 {
            kept.write(format!("{number:04}{}\n", "x".repeat(995)).as_bytes()).expect("written");
        }
        let read = |path: &Path| std::fs::read_to_string(path).expect("there");
        let both = read(&old(&path)) + &read(&path);
        assert!(both.ends_with(&format!("0399{}\n", "x".repeat(995))));
        assert!((64_000..140_000).contains(&both.len()), "{}", both.len());
        // The directory is deleted while in use.
        std::fs::remove_dir_all(&dir).expect("removed");
        kept.write(b"on it goes\n").expect("written");
        assert_eq!(read(&path), "on it goes\n");
    }
}
