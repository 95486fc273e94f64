//! The requests that a peer may make over ssh: talking to the companion, reading the files of a
//! group that this node owns, and reading this node's conflict copies. sshd starts this program
//! regardless of the command that the peer requested.
use super::conflict_store::KEPT;
use super::differences::UNDO;
use super::outbox::FROZEN;
use super::programs;
use super::protocol::{WirePath, unescaped};
use super::tree::is_single_file;
use latido_config::SYNC_DOOR;
use latido_platform::confinement;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::Shutdown;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// Timeout for the companion's access decision.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The allowed single-letter rsync options. Excluded are those that follow links out of the
/// directory (`L`, `k`, `K`), and `s`, which hides the other arguments.
const LETTERS: &str = "ACDEHIJNORSUWXbcdglmnopqrtuvxyz@B";
/// The allowed long options, without their values. None writes here, names a file or removes one.
const LONG: &str = " append block-size bwlimit checksum-choice checksum-seed compress-choice \
    compress-level compress-threads debug delete delete-after delete-before delete-delay \
    delete-during delete-excluded delete-missing-args dirs existing force from0 fsync hard-links \
    ignore-errors ignore-existing ignore-missing-args ignore-times info inplace links list-only \
    log-format max-alloc max-delete max-size min-size modify-window msgs2stderr new-compress no-W \
    no-implied-dirs no-msgs2stderr no-r no-relative no-specials numeric-ids old-compress \
    one-file-system open-noatime partial perms recursive safe-links size-only skip-compress \
    specials stats stderr suffix timeout times use-qsort ";
/// Options that name a directory on the receiver, in the same or the next argument. The sender does
/// not need them.
const THEIRS: &str = " backup-dir compare-dest copy-dest link-dest partial-dir temp-dir ";

/// Other paths that rsync reads: its program, its libraries and the user database.
const NEEDS: [&str; 14] = [
    "/usr",
    "/bin",
    "/sbin",
    "/lib",
    "/lib32",
    "/lib64",
    "/nix/store",
    "/etc/group",
    "/etc/ld.so.cache",
    "/etc/localtime",
    "/etc/nsswitch.conf",
    "/etc/passwd",
    "/dev/null",
    "/dev/urandom",
];

/// Serves a peer's request. Returns the exit code, unless it executes rsync.
pub fn serve(node: &str, runtime: &Path, place: &Path) -> u8 {
    let asked = std::env::var_os("SSH_ORIGINAL_COMMAND").unwrap_or_default();
    let why = match asked.to_str() {
        None | Some("") => "shell access is not allowed".to_owned(),
        Some(word @ ("session" | "ask")) => match relay(word, node, runtime) {
            Ok(()) => return 0,
            Err(why) => why,
        },
        Some(asked) => match send(asked, node, runtime, place) {
            Ok(error) => format!("cannot start rsync: {error}"),
            Err(why) => why,
        },
    };
    let _ = writeln!(io::stderr(), "latido refuses {node}: {why}");
    1
}

/// Relays between the peer and the companion until one of them disconnects.
fn relay(word: &str, node: &str, runtime: &Path) -> Result<(), String> {
    let lost = |error: io::Error| format!("connection lost: {error}");
    let mut socket = greet(connect(runtime)?, &format!("{word} {node}"))?;
    let own = |fd: io::Result<std::os::fd::OwnedFd>| fd.map(File::from).map_err(lost);
    // Unbuffered, so that each line is sent immediately.
    let mut input = own(io::stdin().as_fd().try_clone_to_owned())?;
    let mut output = own(io::stdout().as_fd().try_clone_to_owned())?;
    let mut back = socket.try_clone().map_err(lost)?;
    // For a query, close only the write side: its input ends before its reply begins.
    let how = if word == "ask" { Shutdown::Write } else { Shutdown::Both };
    let sender = std::thread::Builder::new().name("sender".to_owned()).spawn(move || {
        let _ = pass_on(&mut input, &mut back);
        let _ = back.shutdown(how);
    });
    sender.map_err(lost)?;
    let _ = pass_on(&mut socket, &mut output);
    Ok(())
}

/// Copies until one side closes. Avoids `io::copy`, whose in-kernel copy locks the pipe to sshd
/// while it waits for data. That would stall sshd and all its transfers to that node.
fn pass_on(from: &mut impl Read, to: &mut impl Write) -> io::Result<()> {
    let mut part = [0; 1 << 14];
    loop {
        match from.read(&mut part) {
            Ok(0) => return Ok(()),
            Ok(count) => to.write_all(&part[..count])?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

/// Executes the sending rsync, if the request is allowed. Returns only on failure.
fn send(asked: &str, node: &str, runtime: &Path, place: &Path) -> Result<io::Error, String> {
    let (options, path) = read(asked)?;
    let listed = std::fs::read(place.join("paths")).unwrap_or_default();
    let known: Vec<WirePath> = serde_json::from_slice(&listed).unwrap_or_default();
    let is_saved = [KEPT, UNDO, FROZEN].iter().any(|dir| path.starts_with(place.join(dir)));
    if !is_saved && !known.iter().any(|known| known.0 == path) {
        return Err(format!("no [[sync]] on this node lists {}", path.display()));
    }
    let program =
        programs::find("rsync").ok_or("rsync is missing on the sending node: install it")?;
    let mut command = Command::new(program);
    let has = |option| options.iter().any(|it| it.starts_with(option));
    // Recognise a deleted single file by the options that receivers use only for single files.
    let is_deleted = !path.exists() && has("--ignore-missing-args") && !has("--files-from");
    let parent = path.parent().filter(|_| is_single_file(&path) || is_deleted);
    if parent.is_some() && has("--files-from") {
        return Err(format!("{} is a single file: upgrade Latido on {node}", path.display()));
    }
    // The trailing slash selects a directory's contents.
    command.args(options).arg(".").arg(if parent.is_some() { path.clone() } else { path.join("") });
    command.env_clear().env("PATH", "/usr/bin:/bin").current_dir("/");
    latido_platform::permissions::admit(&mut command).map_err(|error| error.to_string())?;
    // Confine before asking, so that rsync cannot read a directory that replaces the approved one.
    let companion = connect(runtime)?;
    confine(parent.unwrap_or(&path))?;
    may(node, &path, companion)?;
    Ok(command.exec())
}

/// Restricts rsync to reading the synced files and what it needs to run. Otherwise the receiver
/// could name a symlink that leads out of the directory.
fn confine(path: &Path) -> Result<(), String> {
    let paths: Vec<&Path> = NEEDS.iter().map(Path::new).chain([path]).collect();
    confinement::confine(&paths).map_err(|error| {
        format!("cannot restrict rsync to the synced files ({error}): run `latido check` there")
    })
}

/// Whether this node owns the files and the peer may read them.
fn may(node: &str, path: &Path, socket: UnixStream) -> Result<(), String> {
    let name = serde_json::to_string(&WirePath::from(path)).unwrap_or_default();
    let socket = greet(socket, &format!("may {node} {}", name.trim_matches('"')))?;
    let mut answer = String::new();
    let read = socket.set_read_timeout(Some(TIMEOUT));
    let read = read.and_then(|()| BufReader::new(socket).read_line(&mut answer));
    match (read, answer.trim()) {
        (Ok(_), "yes") => Ok(()),
        (Ok(_), "" | "no") => Err(format!("this node is not currently sending {}", path.display())),
        (Ok(_), why) => Err(why.to_owned()),
        (Err(error), _) => Err(format!("the companion `sync` is not responding: {error}")),
    }
}

fn connect(runtime: &Path) -> Result<UnixStream, String> {
    UnixStream::connect(runtime.join(SYNC_DOOR))
        .map_err(|error| format!("the companion `sync` is not running: {error}"))
}

/// Sends this line to the companion.
fn greet(mut socket: UnixStream, line: &str) -> Result<UnixStream, String> {
    let written = socket.write_all(format!("{line}\n").as_bytes());
    written.map_err(|error| format!("cannot write to the companion `sync`: {error}"))?;
    Ok(socket)
}

/// Parses `rsync --server --sender …` into its options and its single path.
pub(super) fn read(asked: &str) -> Result<(Vec<String>, PathBuf), String> {
    const ONLY: &str = "only reading files is allowed";
    let mut words = split(asked).into_iter();
    let begins = [words.next(), words.next(), words.next()];
    if begins.iter().map(Option::as_deref).ne([Some("rsync"), Some("--server"), Some("--sender")]) {
        return Err(ONLY.to_owned());
    }
    let mut options = vec!["--server".to_owned(), "--sender".to_owned()];
    while let Some(word) = words.next().filter(|word| word != ".") {
        if word.strip_prefix("--").is_some_and(|name| is_among(THEIRS, name)) {
            words.next();
        } else if is_harmless(&word) {
            options.push(word);
        } else {
            return Err(format!("rsync option {word} refused: {ONLY}"));
        }
    }
    let (Some(path), None) = (words.next(), words.next()) else {
        return Err("rsync must request exactly one directory".to_owned());
    };
    let path = unescaped(&path).ok_or("invalid path")?;
    let path = Path::new(OsStr::from_bytes(&path));
    // Normalise the path, because it is compared literally with the configured ones.
    let plain: PathBuf = path.components().collect();
    Ok((options, plain))
}

/// Splits a command into words. rsync escapes shell metacharacters with `\`; no other syntax is
/// supported, and nothing is expanded.
fn split(text: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        match (letter, words.last_mut()) {
            (' ', _) => words.push(String::new()),
            ('\\', Some(word)) => word.extend(letters.next()),
            (letter, Some(word)) => word.push(letter),
            _ => {}
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

/// Whether an rsync option only affects how files are read.
fn is_harmless(word: &str) -> bool {
    if let Some(long) = word.strip_prefix("--") {
        let (name, value) = long.split_once('=').unwrap_or((long, ""));
        // Allow a file list only from the connection: rsync then stays inside the directory.
        return is_among(LONG, name) || (name == "files-from" && value == "-");
    }
    let Some(short) = word.strip_prefix('-').filter(|short| !short.is_empty()) else {
        return false;
    };
    // Here `e` only introduces the capabilities of the remote rsync.
    let (letters, about) = short.split_once('e').unwrap_or((short, "."));
    let digit = |c: char| c.is_ascii_digit();
    letters.trim_end_matches(digit).chars().all(|letter| LETTERS.contains(letter))
        && about.trim_start_matches(digit).starts_with('.')
        && about.chars().all(|c| c.is_ascii_alphanumeric() || c == '.')
}

/// Whether a name is in a list of names.
fn is_among(list: &str, name: &str) -> bool {
    !name.contains(' ') && !name.is_empty() && list.contains(&format!(" {name} "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_changes_does_not_block_the_pipe() {
        let (mut from, mut owner) = UnixStream::pair().expect("a socket");
        let (near, end) = rustix::pipe::pipe().expect("a pipe");
        rustix::fs::fcntl_setfl(&near, rustix::fs::OFlags::NONBLOCK).expect("a pipe");
        let (mut near, mut end) = (File::from(near), File::from(end));
        std::thread::spawn(move || pass_on(&mut from, &mut end));
        owner.write_all(b"news").expect("taken");
        let (sender, heard) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let (begin, mut all) = (std::time::Instant::now(), Vec::new());
            while all.is_empty() || begin.elapsed() < Duration::from_millis(200) {
                let mut part = [0; 16];
                all.extend(near.read(&mut part).map_or(&[][..], |count| &part[..count]));
            }
            sender.send(all)
        });
        let all = heard.recv_timeout(Duration::from_secs(20));
        assert_eq!(all.as_deref(), Ok(&b"news"[..]), "as sshd reads it");
    }

    #[test]
    fn a_receivers_rsync_is_understood() {
        let asked = "rsync --server --sender -vlHogDtpAXre.iLsfxCIvu --numeric-ids --timeout=30 \
                     --backup-dir /kept --files-from=- --from0 . /var/my%20www/";
        let (options, path) = read(asked).expect("understood");
        assert_eq!(path, Path::new("/var/my www"));
        assert_eq!(options[..3], ["--server", "--sender", "-vlHogDtpAXre.iLsfxCIvu"]);
        assert_eq!(options.len(), 7);
        let (_, path) = read(r"rsync --server --sender -re.x . /var/my\ www").expect("understood");
        assert_eq!(path, Path::new("/var/my www"));
    }

    #[test]
    fn everything_else_is_refused() {
        for asked in [
            "sh",
            "rsync",
            "rsync --server -vre.iLsfxCIvu . /var/www",
            "rsync --server --sender",
            "rsync --server --sender -re.x .",
            "rsync --server --sender -re.x /var/www",
            "rsync --server --sender -re.x . /var/www /srv",
            "rsync --server --sender -re.x --daemon . /var/www",
            "rsync --server --sender -re.x --log-file=/srv/log . /var/www",
            "rsync --server --sender -re.x --remove-source-files . /var/www",
            "rsync --server --sender -re.x --files-from=/srv/list . /var/www",
            "rsync --server --sender -re.x --copy-unsafe-links . /var/www",
            "rsync --server --sender -rLe.x . /var/www",
            "rsync --server --sender -rKe.x . /var/www",
            "rsync --server --sender -se.x",
            "rsync --server --sender - . /var/www",
            "rsync --server --sender -e . /var/www",
            "rsync --server --sender -e/bin/sh . /var/www",
            "rsync --server --sender -re.x . /var/www%00",
            "ssh pi; rsync --server --sender -re.x . /var/www",
        ] {
            assert!(read(asked).is_err(), "{asked}");
        }
    }

    #[test]
    fn a_path_with_dots_is_none_of_the_configured_ones() {
        let path = |asked: &str| read(&format!("rsync --server --sender -re.x . {asked}"));
        assert_eq!(path("/var/www/").expect("read").1, Path::new("/var/www"));
        assert_eq!(path("/var/www/../private").expect("read").1, Path::new("/var/www/../private"));
    }
}
