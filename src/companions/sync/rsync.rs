//! The system's rsync: its arguments and its output.
//!
//! Only what rsync has since 3.1.0 is used, and it neither replaces nor deletes a served file:
//! that is decided in `apply`.
use super::area::{OWN, PARTIAL, StagingArea};
use super::error_messages::RsyncErrors;
use super::protocol::{Amount, BIG};
use super::subprocess::{Halt, OutputEnd, OutputLine, read_lines};
use latido_config::FileSync;
use latido_messages::Message;
use latido_platform::thread::lock;
use rustix::fd::OwnedFd;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::{self, Seek, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::time::Duration;

/// No output timeout: rsync is silent while it copies a file. Its own timeout is an hour, which
/// allows for reading a large file to compare its content.
const SILENCE: Duration = Duration::MAX;
/// The labels of the entry, directory and byte counts in the output of `--stats`.
const STATISTICS: [&str; 3] = ["Number of files: ", "dir: ", "Total file size: "];
const TIMEOUT: &str = "--timeout=3600";

/// Features that the file system on either side lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct FsLimits {
    no_acls: bool,
    no_attributes: bool,
    /// The resolution of the local file system's times, in seconds; `None`: nanoseconds.
    coarse: Option<u8>,
}

/// Why something could not be fetched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RsyncError {
    /// The operation was cancelled.
    Halted,
    /// No file can be fetched until the cause is fixed.
    All(Message),
    /// The connection was lost.
    Lost(Message),
    /// Only some files could not be fetched.
    Some(Message),
}

impl RsyncError {
    /// Turns an error about single files into one that affects all files.
    pub(super) fn for_all(self) -> RsyncError {
        if let RsyncError::Some(why) = self { RsyncError::All(why) } else { self }
    }
}

/// The part of a directory that rsync processes. Names are relative to the directory.
#[derive(Clone, Copy, Debug)]
pub(super) enum RsyncScope<'a> {
    /// The whole directory tree.
    Everything,
    /// These directories, recursively.
    Trees(&'a [PathBuf]),
    /// Only these paths, without recursion.
    These(&'a [PathBuf]),
    /// The directory itself, without its contents.
    Itself,
}

/// How a file differs from the owner's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ItemChange {
    /// The file does not differ.
    None,
    /// Only attributes such as the owner, mode or times differ, so the file is not replaced.
    Attributes,
    /// The local file is missing or must be replaced.
    Content,
    /// The file does not exist on the owner.
    Gone,
}

/// A line that rsync prints for each file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RsyncItem {
    pub(super) change: ItemChange,
    /// It is a directory on the owner or, if the owner no longer has it, on this node.
    pub(super) is_dir: bool,
    pub(super) bytes: u64,
    /// Its modification time on the owner, in seconds since 1970.
    pub(super) modified: Option<i64>,
    /// Relative to the copied directory; empty: that directory.
    pub(super) name: PathBuf,
    /// The path to which this file is hard-linked, if any.
    pub(super) leader: Option<PathBuf>,
}

/// Runs rsync against one owner, one process at a time.
pub(super) struct Rsync<'a> {
    pub(super) sync: &'a FileSync,
    pub(super) owner: &'a str,
    /// The ssh command.
    pub(super) ssh: &'a Mutex<Vec<String>>,
    pub(super) halt: &'a Halt,
    pub(super) limits: RefCell<BTreeMap<PathBuf, FsLimits>>,
}

impl Rsync<'_> {
    /// Lists the differences with a dry run.
    pub(super) fn compare(
        &self,
        area: &StagingArea,
        scope: RsyncScope<'_>,
        exact: bool,
        each: &mut dyn FnMut(&[u8]),
    ) -> Result<(), RsyncError> {
        self.run((area, &area.root), scope, (true, exact), each)
    }

    /// Stages these files from the owner's directory `from`. `each` gets those that exist there.
    pub(super) fn fetch(
        &self,
        area: &StagingArea,
        from: &Path,
        names: &[PathBuf],
        exact: bool,
        each: &mut dyn FnMut(&[u8]),
    ) -> Result<(), RsyncError> {
        let scope = if names.is_empty() { RsyncScope::Itself } else { RsyncScope::These(names) };
        self.run((area, from), scope, (false, exact), each)
    }

    /// Fetches a directory except for its big files. Returns the owner's totals, not counting
    /// directories. Files are not listed one by one, which would slow both sides.
    pub(super) fn fetch_all(&self, area: &StagingArea) -> Result<Amount, RsyncError> {
        let mut all = Amount::default();
        self.run((area, &area.root), RsyncScope::Everything, (false, false), &mut |line| {
            let line = String::from_utf8_lossy(line);
            let after = |words: &str| -> Option<u64> {
                line.split_once(words)?
                    .1
                    .split(|it: char| !it.is_ascii_digit())
                    .next()?
                    .parse()
                    .ok()
            };
            if let Some(files) = after(STATISTICS[0]) {
                all.files = files.saturating_sub(after(STATISTICS[1]).unwrap_or(0));
            }
            all.bytes = after(STATISTICS[2]).unwrap_or(all.bytes);
        })?;
        Ok(all)
    }

    /// Fetches files from a given directory on the other node into a local one.
    pub(super) fn fetch_from(
        &self,
        from: &Path,
        to: &Path,
        names: &[PathBuf],
    ) -> Result<(), RsyncError> {
        let mut complaints = RsyncErrors::new(to, self.owner);
        let list = list_of(RsyncScope::These(names)).map_err(|error| complaints.of_io(&error))?;
        let mut command = self.program("-dlptgoDHSAX");
        command.args(["--files-from=-", "--from0"]).arg(source(self.owner, from)).arg(to.join(""));
        let ended = read_lines(command, Some(list), self.halt, SILENCE, &mut |line| {
            if let OutputLine::Stderr(line) = line {
                complaints.hear(line);
            }
            true
        });
        complaints.verdict(ended)
    }

    fn run(
        &self,
        (area, from): (&StagingArea, &Path),
        scope: RsyncScope<'_>,
        (dry, exact): (bool, bool),
        each: &mut dyn FnMut(&[u8]),
    ) -> Result<(), RsyncError> {
        loop {
            let mut complaints = RsyncErrors::new(&area.covers, self.owner);
            let list = list_of(scope).map_err(|error| complaints.of_io(&error))?;
            let mut on_line = |line: OutputLine<'_>| {
                match line {
                    OutputLine::Stdout([b'=', item @ ..]) => each(item),
                    OutputLine::Stdout(line) if is_afresh(scope, dry) => each(line),
                    OutputLine::Stdout(_) => {}
                    OutputLine::Stderr(line) => match blocked(line).filter(|_| dry) {
                        Some(item) => each(&item),
                        None => complaints.hear(line),
                    },
                }
                true
            };
            let command = self.command((area, from), scope, dry, exact);
            let ended = read_lines(command, Some(list), self.halt, SILENCE, &mut on_line);
            if ended.as_ref().is_ok_and(|ended| *ended != OutputEnd::Halted) {
                let (acls, attributes) = complaints.lacking();
                let known = self.limits_of(area);
                let (no_acls, no_attributes) =
                    (known.no_acls | acls, known.no_attributes | attributes);
                let now = FsLimits { no_acls, no_attributes, ..known };
                if now != known {
                    self.limits.borrow_mut().insert(area.own.clone(), now);
                    continue;
                }
            }
            return complaints.verdict(ended);
        }
    }

    fn limits_of(&self, area: &StagingArea) -> FsLimits {
        let mut limits = self.limits.borrow_mut();
        let first = || FsLimits { coarse: coarseness(&area.own), ..FsLimits::default() };
        *limits.entry(area.own.clone()).or_insert_with(first)
    }

    /// The rsync command with the options and environment common to all runs.
    fn program(&self, letters: &str) -> Command {
        let mut command = Command::new("rsync");
        for (name, value) in [
            ("LC_ALL", "C"),
            ("TZ", "UTC0"),
            // Disable the quoting of remote paths that rsync does by default since 3.2.4.
            ("RSYNC_OLD_ARGS", "1"),
            ("RSYNC_PROTECT_ARGS", "0"),
        ] {
            command.env(name, value);
        }
        for name in ["RSYNC_RSH", "RSYNC_ICONV", "RSYNC_PARTIAL_DIR", "RSYNC_PROXY"] {
            command.env_remove(name);
        }
        command.args([letters, TIMEOUT]).args(self.sync.numeric_ids.then_some("--numeric-ids"));
        command.args(self.sync.bwlimit.map(|limit| format!("--bwlimit={limit}")));
        command.arg("-e").arg(joined(&guest(&lock(self.ssh))));
        command
    }

    fn command(
        &self,
        (area, from): (&StagingArea, &Path),
        scope: RsyncScope<'_>,
        dry: bool,
        exact: bool,
    ) -> Command {
        let FsLimits { no_acls, no_attributes, coarse } = self.limits_of(area);
        let mut letters = "-lptgoDHS".to_owned();
        for (letter, given) in [('A', !no_acls), ('X', !no_attributes), ('c', exact), ('n', dry)] {
            letters.extend(given.then_some(letter));
        }
        let mut command = self.program(&letters);
        // Compare nanoseconds where possible, to distinguish two changes within a second.
        command.arg(format!("--modify-window={}", coarse.map_or(-1, |step| i32::from(step) - 1)));
        command.args(["--outbuf=L", "--8-bit-output", "--no-human-readable"]);
        let afresh = is_afresh(scope, dry);
        command.args(if afresh {
            &["--stats"][..]
        } else {
            &["-ii", "--out-format==%i %l@%M %n//%L"]
        });
        command.arg(format!("--exclude={OWN}"));
        command.args(self.sync.exclude.iter().map(|pattern| format!("--exclude={pattern}")));
        match scope {
            _ if area.is_for_a_file() => command.arg("--ignore-missing-args"),
            // A first copy must not overwrite files that have appeared here meanwhile.
            _ if afresh => {
                command.args(["-r", "--ignore-existing"]).arg(format!("--max-size={BIG}"))
            }
            RsyncScope::Everything | RsyncScope::Trees(_) => command.args(["-r", "--delete"]),
            // `--force` lets a file replace a staged directory.
            RsyncScope::These(_) => command.args(["-d", "--force"]),
            RsyncScope::Itself => command.args(["-d", "--exclude=/*"]),
        };
        if matches!(scope, RsyncScope::Trees(_) | RsyncScope::These(_)) && !area.is_for_a_file() {
            command.args(["--ignore-missing-args", "--files-from=-", "--from0"]);
        }
        // A first copy uses no `--temp-dir`: a single one makes it three times slower on ext4.
        let mut target = area.top.clone();
        if !dry && !afresh {
            command.arg(option("--temp-dir=", &area.temporary()));
            command.arg(option("--partial-dir=", &area.own.join(PARTIAL)));
            target = area.staged(&area.top);
        }
        command.arg(source(self.owner, from)).arg(target.join(""));
        command
    }
}

/// Whether this run is a first copy, the only kind that fetches everything at once.
fn is_afresh(scope: RsyncScope<'_>, dry: bool) -> bool {
    !dry && matches!(scope, RsyncScope::Everything)
}

/// The timestamp resolution of this directory's file system, in seconds; `None` for nanoseconds. On
/// a coarse file system, an exact comparison would find every file different.
fn coarseness(dir: &Path) -> Option<u8> {
    let odd = std::time::UNIX_EPOCH + Duration::new(1_000_000_001, 123_456_789);
    let dir = fs::File::open(dir).ok()?;
    dir.set_modified(odd).ok()?;
    let kept = dir.metadata().ok()?.modified().ok()?;
    let lost = odd.duration_since(kept).unwrap_or_else(|later| later.duration());
    (!lost.is_zero()).then_some(if lost.as_millis() < 500 { 1 } else { 2 })
}

/// Parses a UTC timestamp such as `2026/12/26-15:50:08` into seconds since 1970.
fn seconds(stamp: &str) -> Option<i64> {
    let mut numbers = stamp.split(['/', '-', ':']).map(|number| number.parse::<i32>().ok());
    let mut next = || numbers.next().flatten().map(i64::from);
    let (year, month, day) = (next()?, next()?, next()?);
    // Start the year in March, so that the leap day comes last.
    let (year, month) = if month < 3 { (year - 1, month + 9) } else { (year, month - 3) };
    let days = year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day;
    Some((days - 719_469) * 86_400 + next()? * 3600 + next()? * 60 + next()?)
}

/// A NUL-terminated list of the names. The `./` prefix keeps them from being read as options or
/// comments.
fn list_of(scope: RsyncScope<'_>) -> io::Result<OwnedFd> {
    let names = match scope {
        RsyncScope::Everything | RsyncScope::Itself => &[],
        RsyncScope::Trees(names) | RsyncScope::These(names) => names,
    };
    let list = rustix::fs::memfd_create("names", rustix::fs::MemfdFlags::CLOEXEC)?;
    let mut list = io::BufWriter::new(fs::File::from(list));
    for name in names {
        list.write_all(b"./")?;
        list.write_all(name.as_os_str().as_bytes())?;
        list.write_all(b"\0")?;
    }
    let mut list = list.into_inner().map_err(io::IntoInnerError::into_error)?;
    list.rewind()?;
    Ok(list.into())
}

fn option(name: &str, path: &Path) -> OsString {
    let mut option = OsString::from(name);
    option.push(path);
    option
}

/// Lets ssh reuse a shared connection but never become its master. A master exits only after all
/// its clients, and rsync would wait for that.
fn guest(ssh: &[String]) -> Vec<String> {
    let alone = ssh.first().is_some_and(|program| program == "ssh");
    let words = ["-o", "ControlMaster=no"].map(str::to_owned);
    ssh.iter().cloned().chain(words.into_iter().filter(|_| alone)).collect()
}

/// Joins a command for rsync's `-e`, which knows quotes but no backslashes.
fn joined(words: &[String]) -> String {
    let word = |word: &String| match word.contains([' ', '"', '\'']) {
        true => format!("\"{}\"", word.replace('"', "\"\"")),
        false => word.clone(),
    };
    words.iter().map(word).collect::<Vec<_>>().join(" ")
}

/// The rsync source argument for a directory on the owner. Shell metacharacters are
/// percent-encoded, so that every rsync release passes it on unchanged.
fn source(owner: &str, path: &Path) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/.-_".contains(&byte);
    let letter = |byte: &u8| match plain(*byte) {
        true => char::from(*byte).to_string(),
        false => format!("%{byte:02x}"),
    };
    let path: String = path.as_os_str().as_bytes().iter().map(letter).collect();
    format!("{owner}:{path}/")
}

/// Builds the item for a file that is blocked by a non-empty directory, for which rsync prints only
/// an error.
fn blocked(complaint: &[u8]) -> Option<Vec<u8>> {
    let rest = complaint.strip_prefix(b"could not make way for ")?;
    let name = &rest[rest.windows(2).position(|pair| pair == b": ")? + 2..];
    Some([b">f+++++++++ 0 ", name, b"//"].concat())
}

/// Parses `CODE SIZE@TIME NAME//MORE`. Returns `None` if the line has another format.
pub(super) fn item(line: &[u8]) -> Option<RsyncItem> {
    let (code, rest) = line.split_at_checked(11)?;
    let rest = rest.strip_prefix(b" ")?;
    let blank = rest.iter().position(|byte| *byte == b' ')?;
    let (size, rest) = (&rest[..blank], &rest[blank + 1..]);
    let end = rest.windows(2).position(|pair| pair == b"//")?;
    let (name, more) = (unescaped(&rest[..end]), &rest[end + 2..]);
    let leader = more.strip_prefix(b" => ").map(unescaped).filter(|_| code[1] != b'L');
    let change = match code {
        [b'*', ..] => ItemChange::Gone,
        [b'.' | b'h', _, rest @ ..] if leader.is_none() => {
            if rest.iter().all(|byte| *byte == b' ') {
                ItemChange::None
            } else {
                ItemChange::Attributes
            }
        }
        _ => ItemChange::Content,
    };
    let size = std::str::from_utf8(size).ok()?;
    let (size, modified) = size.split_once('@').unwrap_or((size, ""));
    Some(RsyncItem {
        change,
        is_dir: more == b"/",
        bytes: size.parse().ok()?,
        modified: seconds(modified),
        name: if name.as_os_str() == "." { PathBuf::new() } else { name },
        leader,
    })
}

/// Decodes rsync's octal escapes, such as `\#012`.
fn unescaped(text: &[u8]) -> PathBuf {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text;
    while let [first, after @ ..] = rest {
        let digits = after.strip_prefix(b"#").and_then(|after| after.get(..3));
        let digits = digits.and_then(|digits| std::str::from_utf8(digits).ok());
        let byte = digits.and_then(|digits| u8::from_str_radix(digits, 8).ok());
        match byte.filter(|_| *first == b'\\') {
            Some(byte) => {
                bytes.push(byte);
                rest = &after[4..];
            }
            None => {
                bytes.push(*first);
                rest = after;
            }
        }
    }
    PathBuf::from(OsStr::from_bytes(&bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_read_whatever_the_names_are() {
        let read = |line: &[u8]| item(line).expect("an item");
        let plain = read(b">f+++++++++ 12 a/b c//");
        assert_eq!((plain.change, plain.bytes, plain.is_dir), (ItemChange::Content, 12, false));
        assert_eq!(plain.name, Path::new("a/b c"));
        assert_eq!(read(b"*deleting   0 old///").change, ItemChange::Gone);
        assert!(read(b"*deleting   0 old///").is_dir && !read(b"*deleting   0 old//").is_dir);
        assert_eq!(read(b".d..t...... 4096 .///").name, Path::new(""));
        assert_eq!(read(b".f          1 x//").change, ItemChange::None);
        assert_eq!(read(b"hf          1 x//").change, ItemChange::None);
        assert_eq!(read(b".f...p..... 1 x//").change, ItemChange::Attributes);
        let link = read(b"hf+++++++++ 1 b// => a\\#012");
        assert_eq!(link.leader.as_deref(), Some(Path::new("a\n")));
        assert_eq!(link.change, ItemChange::Content);
        let symlink = read(b"cL+++++++++ 8 s// -> x => //y");
        assert_eq!((symlink.leader, symlink.name), (None, "s".into()));
        let name = read(b">f+++++++++ 1 back\\#134#123 \\#01 \xff//").name;
        assert_eq!(name.as_os_str().as_bytes(), b"back\\#123 \\#01 \xff");
        for line in [&b""[..], b"x", b">f+++++++++ x a//", b">f+++++++++ 1 a"] {
            assert_eq!(item(line), None);
        }
    }

    #[test]
    fn words_come_through_rsync_and_a_shell() {
        let words = ["ssh", "-F", "/a b/c", "say \"x\""].map(str::to_owned);
        assert_eq!(joined(&words), "ssh -F \"/a b/c\" \"say \"\"x\"\"\"");
        assert_eq!(source("pi", Path::new("/srv/a b/$x%")), "pi:/srv/a%20b/%24x%25/");
    }
}
