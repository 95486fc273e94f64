//! The reader for configuration files: it checks type and size, records permissions and handles the
//! encodings that editors use.
use super::characters::{self, Syntax, odd};
use super::diagnostic::{At, Diagnostics};
use super::encoding;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// The maximum size of a configuration file, in bytes.
pub const FILE_MAX: u64 = 1 << 17;

/// The message for a secrets file with unsafe permissions. Callers may append the file's mode.
pub(super) const NOT_PRIVATE: &str = "other users can read or modify this file";

/// A file's content and its permission bits.
pub struct Content {
    /// The content, in UTF-8 or a single-byte encoding, with LF line endings.
    pub bytes: Vec<u8>,
    pub(super) mode: u32,
    /// Whether the file was converted from UTF-16.
    pub converted: bool,
}

/// Reads a file. The error is a sentence without the path.
pub fn read(path: &Path) -> Result<Content, String> {
    read_up_to(path, FILE_MAX)
}

/// Reads a file of at most `largest` bytes.
pub fn read_up_to(path: &Path, largest: u64) -> Result<Content, String> {
    let say = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::NotFound => "the file does not exist".to_string(),
        std::io::ErrorKind::PermissionDenied => {
            "permission denied: run as root, or check the file's permissions".to_string()
        }
        _ => format!("cannot read the file: {error}"),
    };
    // Opening must not block if the path is a FIFO.
    let nonblocking = rustix::fs::OFlags::NONBLOCK.bits() as i32;
    let file = File::options().read(true).custom_flags(nonblocking).open(path).map_err(say)?;
    let metadata = file.metadata().map_err(say)?;
    if !metadata.is_file() {
        return Err("not a regular file".to_string());
    }
    let mut bytes = Vec::new();
    file.take(largest + 1).read_to_end(&mut bytes).map_err(say)?;
    if bytes.len() as u64 > largest {
        return Err(format!("the file is larger than {largest} bytes"));
    }
    let (bytes, converted) = encoding::decode(bytes);
    Ok(Content { bytes, mode: metadata.permissions().mode() & 0o7777, converted })
}

/// Reads a text file and registers its original text. Returns normalised text of the same length,
/// and reports invisible characters that affect the meaning.
pub fn text(
    report: &mut Diagnostics,
    path: &Path,
    syntax: Syntax,
    fix: &str,
) -> Option<(usize, String)> {
    text_up_to(report, path, FILE_MAX, syntax, fix)
}

/// Like `text`, for a file of at most `largest` bytes.
pub(super) fn text_up_to(
    report: &mut Diagnostics,
    path: &Path,
    largest: u64,
    syntax: Syntax,
    fix: &str,
) -> Option<(usize, String)> {
    match read_up_to(path, largest) {
        Ok(content) => {
            let text = String::from_utf8_lossy(&content.bytes).into_owned();
            let file = report.file(path, &text);
            say_converted(report, file, &content);
            if text.trim().is_empty() {
                report.warning(At::file(file), "the file is empty", fix);
            }
            Some((file, plain(report, file, &text, syntax)))
        }
        Err(message) => {
            let file = report.file(path, "");
            report.error(At::file(file), message, fix);
            None
        }
    }
}

/// Warns if the file is encoded as UTF-16, which Latido can read but other programs may not.
pub fn say_converted(report: &mut Diagnostics, file: usize, content: &Content) {
    if content.converted {
        let fix = "save it as UTF-8: other programs cannot read it";
        report.warning(
            At::file(file),
            "the file is saved as UTF-16 (Notepad calls that Unicode)",
            fix,
        );
    }
}

/// Normalises text for the parsers, and reports hidden characters.
pub fn plain(report: &mut Diagnostics, file: usize, text: &str, syntax: Syntax) -> String {
    let found = characters::plain(text, syntax);
    let line_of = |at: usize| {
        let start = text[..at].rfind('\n').map_or(0, |at| at + 1);
        let end = text[at..].find('\n').map_or(text.len(), |length| at + length);
        (start, end)
    };
    let mut lines = Vec::new();
    for (at, c) in &found.quotes {
        let (start, end) = line_of(*at);
        if !lines.contains(&start) {
            lines.push(start);
            let straight: String = text[start..end]
                .chars()
                .map(|c| match odd(c) {
                    Some((_, Some(meant @ ('"' | '\'')))) => meant,
                    _ => c,
                })
                .collect();
            let message = format!("{c} is a typographic quote, as inserted by word processors");
            let fix = format!("type straight quotes: `{}`", straight.trim());
            report.error(At::span(file, *at, at + c.len_utf8()), message, fix);
        }
    }
    for (at, c) in &found.hidden {
        let place = At::span(file, *at, at + c.len_utf8());
        match odd(*c) {
            Some((name, _)) => {
                let message = format!("{name} (U+{:04X}) is hidden here", u32::from(*c));
                report.warning(place, message, "delete this word and retype it");
            }
            None => {
                let fix = "save the file as UTF-8 on every node: names in different encodings do \
                            not match";
                report.warning(place, "this character is not UTF-8, probably Latin-1", fix);
            }
        }
    }
    found.text
}
