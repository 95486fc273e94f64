//! Error output of rsync and ssh, translated into messages that say what to do.
use super::rsync::RsyncError;
use super::subprocess::OutputEnd;
use latido_messages::{Message, msg};
use rustix::io::Errno;
use std::io;
use std::path::{Path, PathBuf};

/// The error output of one run.
pub(super) struct RsyncErrors<'a> {
    root: &'a Path,
    owner: &'a str,
    /// The first error that affects all files, and the first that affects a single file.
    all: Option<Message>,
    some: Option<Message>,
    /// The last line that is not from rsync itself.
    other: Option<String>,
    no_acls: bool,
    no_attributes: bool,
}

/// Harmless messages: files are created and deleted during a transfer.
const EVERYDAY: [&str; 5] = [
    "file has vanished",
    "WARNING: parent dir is absent",
    // The path is retried once its current state is known.
    "could not make way for",
    "cannot delete non-empty directory",
    "rsync: connection unexpectedly closed",
];

impl<'a> RsyncErrors<'a> {
    pub(super) fn new(root: &'a Path, owner: &'a str) -> RsyncErrors<'a> {
        RsyncErrors {
            root,
            owner,
            all: None,
            some: None,
            other: None,
            no_acls: false,
            no_attributes: false,
        }
    }

    /// Processes a line of standard error.
    pub(super) fn hear(&mut self, line: &[u8]) {
        let line = String::from_utf8_lossy(&line[..line.len().min(2048)]);
        let line = line.trim();
        let errno = number_at_end(line).map(Errno::from_raw_os_error);
        let is_attribute = line.contains("xattr");
        let is_acl = line.contains("ACL") || line.contains("_acl");
        if line.contains("supported on this") || errno == Some(Errno::OPNOTSUPP) {
            self.no_acls |= is_acl;
            self.no_attributes |= is_attribute || line.contains("extended attributes");
            if is_acl || is_attribute {
                return;
            }
        }
        if line.is_empty() || EVERYDAY.iter().any(|known| line.contains(known)) {
            return;
        }
        // A summary that only repeats the exit code.
        if line.starts_with("rsync error:") || line.starts_with("rsync warning:") {
            return;
        }
        let Some(errno) = errno.filter(|_| line.starts_with("rsync: ")) else {
            self.other = Some(line.to_owned());
            return;
        };
        let path = line.split('"').nth(1).unwrap_or_default();
        let theirs = ["sender", "Sender", "send_files", "link_stat", "change_dir"];
        let who = line.split('"').next().unwrap_or_default();
        let theirs = theirs.iter().any(|word| who.contains(word));
        // The source no longer exists, or its parent is not a directory.
        if errno == Errno::NOENT || theirs && errno == Errno::NOTDIR {
            if theirs && who.contains("change_dir") {
                let (root, owner) = (self.root.display(), self.owner);
                let text = msg!(sync_root_missing_on, root, owner);
                self.all.get_or_insert(text);
            }
            return;
        }
        if theirs {
            let (owner, error) = (self.owner, io::Error::from(errno));
            self.some.get_or_insert(msg!(sync_owner_cannot_read, owner, path, error));
        } else if let Some(text) = whole(errno, self.root) {
            self.all.get_or_insert(text);
        } else {
            self.some.get_or_insert(one(errno, path));
        }
    }

    /// Whether ACLs and extended attributes, respectively, are unsupported between the two nodes.
    pub(super) fn lacking(&self) -> (bool, bool) {
        (self.no_acls, self.no_attributes)
    }

    /// Converts a local I/O error.
    pub(super) fn of_io(&self, error: &io::Error) -> RsyncError {
        fault_of(error, self.root)
    }

    /// The overall result of the run.
    pub(super) fn verdict(self, ended: io::Result<OutputEnd>) -> Result<(), RsyncError> {
        let owner = self.owner;
        let said = |or: Message| self.other.as_ref().map_or(or, Message::from);
        let text = match ended {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                msg!(sync_rsync_missing)
            }
            Err(error) => return Err(fault_of(&error, self.root)),
            Ok(OutputEnd::Halted) => return Err(RsyncError::Halted),
            Ok(OutputEnd::Exited(0 | 23 | 24)) => {
                return match (self.all, self.some) {
                    (Some(text), _) => Err(RsyncError::All(text)),
                    (None, Some(text)) => Err(RsyncError::Some(text)),
                    (None, None) => Ok(()),
                };
            }
            Ok(_) if self.all.is_some() => self.all.clone().unwrap_or_default(),
            Ok(OutputEnd::Exited(127)) => {
                msg!(sync_rsync_missing_on, owner)
            }
            Ok(OutputEnd::Exited(2)) => {
                let why = said(msg!(sync_no_common_protocol));
                msg!(sync_rsync_incompatible, owner, why)
            }
            Ok(OutputEnd::Exited(11)) if self.some.is_some() => {
                self.some.clone().unwrap_or_default()
            }
            Ok(OutputEnd::Stuck | OutputEnd::Exited(30)) => {
                msg!(sync_owner_stalled, owner)
            }
            Ok(OutputEnd::Signalled(signal)) => msg!(sync_rsync_killed, signal),
            Ok(OutputEnd::Exited(code)) => {
                let why = said(msg!(sync_rsync_code, code));
                return Err(RsyncError::Lost(msg!(sync_connection_broke, owner, why)));
            }
        };
        Err(RsyncError::All(text))
    }
}

/// Converts a local I/O error that occurred under `root`.
pub(super) fn fault_of(error: &io::Error, root: &Path) -> RsyncError {
    let errno = Errno::from_io_error(error);
    match errno.and_then(|errno| whole(errno, root)) {
        Some(text) => RsyncError::All(text),
        None => RsyncError::Some(match errno {
            Some(errno @ (Errno::ACCESS | Errno::PERM)) => one(errno, &root.to_string_lossy()),
            _ => msg!(labelled, label = root, text = error),
        }),
    }
}

/// Parses the error number in a line such as `…: No space left on device (28)`.
fn number_at_end(line: &str) -> Option<i32> {
    line.strip_suffix(')')?.rsplit_once('(')?.1.parse().ok()
}

/// The message for an error that affects the whole file system.
fn whole(errno: Errno, root: &Path) -> Option<Message> {
    let place = root.display();
    Some(match errno {
        Errno::NOSPC => {
            let near = existing(root);
            let free = rustix::fs::statvfs(&near).ok();
            let mib = free.as_ref().map_or(0, |free| (free.f_bavail * free.f_frsize) >> 20);
            let none = free.as_ref().is_some_and(|free| free.f_files > 0 && free.f_favail == 0);
            msg!(sync_disk_full, place, none, mib)
        }
        Errno::DQUOT => msg!(sync_quota, place),
        Errno::ROFS => msg!(sync_read_only, place),
        Errno::IO => msg!(sync_disk_fails, place),
        _ => return None,
    })
}

fn one(errno: Errno, path: &str) -> Message {
    let why = io::Error::from(errno);
    match errno {
        Errno::ACCESS | Errno::PERM => {
            msg!(sync_unwritable_immutable, path, why)
        }
        _ => msg!(sync_unwritable, path, why),
    }
}

/// The path itself, or its nearest existing ancestor.
fn existing(path: &Path) -> PathBuf {
    let there = path.ancestors().find(|path| path.exists());
    there.unwrap_or(Path::new("/")).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(lines: &[&str], ended: OutputEnd) -> Result<(), RsyncError> {
        let root = std::env::temp_dir();
        let mut complaints = RsyncErrors::new(&root, "pi");
        lines.iter().for_each(|line| complaints.hear(line.as_bytes()));
        complaints.verdict(Ok(ended))
    }

    #[test]
    fn files_that_come_and_go_are_no_fault() {
        let lines = [
            "file has vanished: \"/srv/a\"",
            "rsync: [sender] link_stat \"/srv/b\" failed: No such file or directory (2)",
            "rsync: [sender] readlink_stat(\"/srv/b/c\") failed: Not a directory (20)",
            "could not make way for new regular file: c",
            "rsync error: some files/attrs were not transferred (see previous errors) (code 23)",
        ];
        assert_eq!(verdict(&lines, OutputEnd::Exited(23)), Ok(()));
        assert_eq!(verdict(&[], OutputEnd::Exited(24)), Ok(()));
        assert_eq!(verdict(&[], OutputEnd::Halted), Err(RsyncError::Halted));
    }

    #[test]
    fn each_error_has_a_fix() {
        let all = |lines: &[&str], ended, part: &str| match verdict(lines, ended) {
            Err(RsyncError::All(text) | RsyncError::Lost(text)) => {
                assert!(text.contains(part), "{text}")
            }
            other => panic!("{part}: {other:?}"),
        };
        let full = "rsync: [receiver] write failed on \"/srv/a\": No space left on device (28)";
        all(&[full], OutputEnd::Exited(11), "MiB free): free up space");
        let fixed = "rsync: [receiver] mkstemp \"/srv/.a.x\" failed: Read-only file system (30)";
        all(&[fixed], OutputEnd::Exited(23), "see `dmesg`");
        let root = "rsync: [sender] change_dir \"/srv\" failed: No such file or directory (2)";
        all(&[root], OutputEnd::Exited(23), "does not exist on pi");
        let refused = "ssh: connect to host pi port 7695: Connection refused";
        all(&[refused], OutputEnd::Exited(255), "connection to pi: ssh: connect to host pi");
        all(&["sh: rsync: not found"], OutputEnd::Exited(127), "apt install rsync");
        all(&[], OutputEnd::Exited(2), "are incompatible");
        all(&[], OutputEnd::Exited(30), "pi has sent nothing for an hour");
        let some = |line: &str, part: &str| match verdict(&[line], OutputEnd::Exited(23)) {
            Err(RsyncError::Some(text)) => assert!(text.contains(part), "{text}"),
            other => panic!("{part}: {other:?}"),
        };
        some("rsync: rename \"/srv/x\" -> \"y\": Operation not permitted (1)", "lsattr");
        let theirs = "rsync: [sender] send_files failed to open \"/srv/a\": Permission denied (13)";
        some(theirs, "pi cannot read /srv/a");
    }
}
