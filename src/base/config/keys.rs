//! Keys: the key file of `latido keygen`, and the derivation of frame keys from secrets.
use super::characters::Syntax;
use super::diagnostic::{At, Diagnostics};
use super::{ClusterKeys, files};
use hkdf::Hkdf;
use sha2::Sha256;
use std::path::Path;

/// Maximum number of keys in a file.
pub(super) const KEYS_MAX: usize = 16;
/// The number of the only key of an unauthenticated cluster.
pub const UNAUTHENTICATED_ID: u8 = 0;
/// The "key" of an unauthenticated cluster. It is public, so it protects against accidents, not
/// attackers.
pub const UNAUTHENTICATED_KEY: [u8; 32] = *b"latido: unauthenticated, no key!";

const FORM: &str = "each line is `use N`, or `N` followed by 64 hexadecimal digits; `latido \
                    keygen` creates such a file for a new cluster, `latido key witness` for a \
                    witness";

/// The frame key of a Heartbeat secret:
/// HKDF-SHA256 (RFC 5869, no salt, info = `latido frame key v1` followed by the cluster's name).
///
/// Including the name gives different keys to two clusters with the same secret.
pub fn derive(secret: &[u8], cluster: &str) -> [u8; 32] {
    let info = [b"latido frame key v1".as_slice(), cluster.as_bytes()];
    let mut key = [0; 32];
    Hkdf::<Sha256>::new(None, secret)
        .expand_multi_info(&info, &mut key)
        .expect("32 bytes are far less than HKDF's limit of 255 * 32");
    key
}

/// The key with which a cluster's web companions authenticate each other. It can decrypt their
/// traffic, but cannot forge a heartbeat.
pub fn web_key(frame_key: &[u8; 32]) -> [u8; 32] {
    key_for(b"latido desk key v1", frame_key)
}

/// The key for exchanging the public keys used by file replication.
pub fn sync_key(frame_key: &[u8; 32]) -> [u8; 32] {
    key_for(b"latido sync key v1", frame_key)
}

/// The key for exchanging the state of watched services.
pub fn monitor_key(frame_key: &[u8; 32]) -> [u8; 32] {
    key_for(b"latido monitor key v1", frame_key)
}

/// The key for exchanging the lists of open connections.
pub fn tickle_key(frame_key: &[u8; 32]) -> [u8; 32] {
    key_for(b"latido tickle key v1", frame_key)
}

/// The key from which the keys of volumes are derived.
pub fn volume_key(frame_key: &[u8; 32]) -> [u8; 32] {
    key_for(b"latido volume key v1", frame_key)
}

/// Up to 8,160 bytes of key material for one `context`, from a [`volume_key`].
pub fn esp_key<const N: usize>(key: &[u8; 32], context: &[u8]) -> [u8; N] {
    key_for(&[b"latido esp key v1 ", context].concat(), key)
}

impl ClusterKeys {
    /// Derives a companion's keys with `make`, such as `sync_key`. The active key comes first.
    pub fn derived(&self, make: fn(&[u8; 32]) -> [u8; 32]) -> Vec<(u8, [u8; 32])> {
        let mut keys: Vec<_> = self.keys.iter().map(|(number, key)| (*number, make(key))).collect();
        keys.sort_by_key(|(number, _)| *number != self.active);
        keys
    }
}

fn key_for<const N: usize>(purpose: &[u8], frame_key: &[u8; 32]) -> [u8; N] {
    let mut key = [0; N];
    Hkdf::<Sha256>::new(None, frame_key)
        .expand(purpose, &mut key)
        .expect("keys are far shorter than HKDF's limit of 255 * 32 bytes");
    key
}

/// The publicly known key of an unauthenticated cluster.
pub fn unauthenticated() -> ClusterKeys {
    ClusterKeys {
        authenticated: false,
        active: UNAUTHENTICATED_ID,
        keys: vec![(UNAUTHENTICATED_ID, UNAUTHENTICATED_KEY)],
    }
}

/// Serialises `keys` as a key file.
pub fn key_file(keys: &ClusterKeys) -> String {
    format!("# Latido keys: keep secret, the same file on every node.\n{}", key_lines(keys))
}

/// Like `key_file`, without the leading comment.
pub(super) fn key_lines(keys: &ClusterKeys) -> String {
    let mut text = format!("use {}\n", keys.active);
    for (id, key) in &keys.keys {
        let hex: String = key.iter().map(|byte| format!("{byte:02x}")).collect();
        text.push_str(&format!("{id} {hex}\n"));
    }
    text
}

/// Overwrites a secret before its memory is freed.
pub(super) fn wipe(secret: &mut [u8]) {
    secret.fill(0);
    // Keeps the compiler from eliminating the dead stores.
    std::hint::black_box(secret);
}

/// Reads a key file.
pub(super) fn read(report: &mut Diagnostics, path: &Path) -> Option<ClusterKeys> {
    read_except(report, path, &mut |_| false)
}

/// Reads a key file, skipping the lines for which `takes` returns true.
pub(super) fn read_except(
    report: &mut Diagnostics,
    path: &Path,
    takes: &mut dyn FnMut(&str) -> bool,
) -> Option<ClusterKeys> {
    let content = match files::read(path) {
        Ok(content) => content,
        Err(message) => {
            let file = report.file(path, "");
            // Detect a permission error, which is expected for users other than root.
            let hidden = std::fs::File::open(path)
                .is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied);
            let fix = match hidden {
                true => "run this as root",
                false => "copy it from another node, or create the first one with `latido keygen`",
            };
            report.error(At::file(file), message, fix);
            return None;
        }
    };
    let text = String::from_utf8_lossy(&content.bytes);
    let file = report.file(path, &blank_out(&text));
    files::say_converted(report, file, &content);
    let mut rest = String::new();
    for line in text.split_inclusive('\n') {
        // Skipped lines become spaces, to preserve the offsets of the others.
        rest += &if takes(line) { " ".repeat(line.len() - 1) + "\n" } else { line.to_owned() };
    }
    let text = files::plain(report, file, &rest, Syntax::Words);
    if content.mode & 0o077 != 0 {
        let message = format!("{} (mode {:04o})", files::NOT_PRIVATE, content.mode);
        report.error(At::file(file), message, format!("chmod 600 {}", path.display()));
    }
    parse(report, file, &text)
}

/// The keys in the text of a key file, if it is valid.
pub fn of_text(text: &str) -> Option<ClusterKeys> {
    let mut report = Diagnostics::default();
    let file = report.file(Path::new("keys"), &blank_out(text));
    let text = files::plain(&mut report, file, text, Syntax::Words);
    parse(&mut report, file, &text)
}

/// Parses the text of a key file that is registered as `file`.
fn parse(report: &mut Diagnostics, file: usize, text: &str) -> Option<ClusterKeys> {
    let errors = report.errors();
    let mut active: Option<(u8, At)> = None;
    let mut keys: Vec<(u8, [u8; 32])> = Vec::new();
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let at = At::span(file, offset, offset + line.trim_end().len());
        offset += line.len();
        let content = line.split('#').next().unwrap_or("");
        let words: Vec<&str> = content.split_ascii_whitespace().collect();
        match words[..] {
            [] => {}
            ["witness", _] => {
                let message = "this is the vote-only key of a witness, which a node cannot use";
                report.error(At::file(file), message, "copy the key file from another node");
                return None;
            }
            ["use", number] => match (number.parse(), active) {
                (_, Some((_, first))) => {
                    let line = report.line(first);
                    let message = format!("line {line} already sets the active key");
                    report.error(at, message, "remove one of the two lines");
                }
                (Ok(id), None) => active = Some((id, at)),
                (Err(_), None) => report.error(at, "key numbers range from 0 to 255", FORM),
            },
            [number, hex] => match (number.parse::<u8>(), parse_hex(hex)) {
                (Ok(id), Some(_)) if keys.iter().any(|key| key.0 == id) => {
                    report.error(at, format!("key {id} appears twice"), "number them differently");
                }
                (Ok(_), Some(key)) if key == [0; 32] => {
                    report.error(at, "a key must not be all zeros", FORM);
                }
                (Ok(id), Some(key)) => keys.push((id, key)),
                (Ok(id), None) => {
                    report.error(at, format!("key {id} is not 64 hexadecimal digits"), FORM);
                }
                (Err(_), _) => report.error(at, "cannot parse this line", FORM),
            },
            _ => report.error(at, "cannot parse this line", FORM),
        }
    }
    if keys.len() > KEYS_MAX {
        report.error(At::file(file), format!("more than {KEYS_MAX} keys"), "remove old ones");
    }
    match active {
        None if text.is_empty() => {
            let fix = "copy it again, and check that the disk is not full";
            report.error(At::file(file), "the file is empty", fix);
        }
        None => report.error(At::file(file), "no active key: `use N` is missing", FORM),
        Some((id, at)) if !keys.iter().any(|key| key.0 == id) => {
            report.error(at, format!("active key {id} is not in the file"), FORM);
        }
        Some((active, _)) if report.errors() == errors => {
            return Some(ClusterKeys { authenticated: true, active, keys });
        }
        Some(_) => {}
    }
    None
}

fn parse_hex(text: &str) -> Option<[u8; 32]> {
    let digits = text.as_bytes();
    if digits.len() != 64 {
        return None;
    }
    let mut key = [0; 32];
    for (byte, pair) in key.iter_mut().zip(digits.chunks_exact(2)) {
        let high = char::from(pair[0]).to_digit(16)?;
        let low = char::from(pair[1]).to_digit(16)?;
        *byte = (high * 16 + low) as u8;
    }
    Some(key)
}

/// Replaces every possible secret in `text` with asterisks, preserving byte offsets.
fn blank_out(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for word in text.split_inclusive([' ', '\t', '\r', '\n']) {
        let bare = word.trim_ascii_end();
        if bare.len() > 5 {
            shown.push_str(&"*".repeat(bare.len()));
            shown.push_str(&word[bare.len()..]);
        } else {
            shown.push_str(word);
        }
    }
    shown
}

/// The text of a key file with a new random key.
pub fn new_key_file() -> Result<String, String> {
    Ok(key_file(&ClusterKeys { authenticated: true, active: 1, keys: vec![(1, random_key()?)] }))
}

/// Generates a random 32-byte key.
pub fn random_key() -> Result<[u8; 32], String> {
    let mut key = [0; 32];
    let mut filled = 0;
    while filled < key.len() {
        match rustix::rand::getrandom(&mut key[filled..], rustix::rand::GetRandomFlags::empty()) {
            Ok(count) => filled += count,
            Err(rustix::io::Errno::INTR) => {}
            Err(error) => {
                return Err(format!("cannot get random numbers from the kernel: {error}"));
            }
        }
    }
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> (Option<ClusterKeys>, String) {
        let mut report = Diagnostics::default();
        let file = report.file(Path::new("keys"), &blank_out(text));
        let keys = parse(&mut report, file, text);
        let said: Vec<String> = report.finish().iter().map(|item| item.render(false)).collect();
        (keys, said.join("\n"))
    }

    #[test]
    fn a_written_file_is_read_back() {
        let keys = ClusterKeys {
            authenticated: true,
            active: 7,
            keys: vec![(0, [1; 32]), (7, [0xab; 32])],
        };
        assert_eq!(parsed(&key_file(&keys)), (Some(keys), String::new()));
    }

    #[test]
    fn faults_are_named_and_secrets_are_not() {
        let key = "5".repeat(64);
        for (text, expected) in [
            (String::new(), "the file is empty"),
            (format!("1 {key}"), "no active key: `use N` is missing"),
            (format!("use 2\n1 {key}"), "active key 2 is not in the file"),
            (format!("use 1\n1 {key}\n1 {key}"), "key 1 appears twice"),
            (format!("use 1\nuse 1\n1 {key}"), "line 1 already sets"),
            (format!("use 1\n1 {}", &key[1..]), "key 1 is not 64 hexadecimal digits"),
            (format!("use 1\n1 {}", "0".repeat(64)), "zeros"),
            (format!("use 300\n1 {key}"), "0 to 255"),
            (format!("use 1\n1 {key} x"), "cannot parse"),
            (format!("use 1\nkey1 {key}"), "cannot parse"),
        ] {
            let (keys, said) = parsed(&text);
            assert_eq!(keys, None, "{text}");
            assert!(said.contains(expected), "{said}");
            assert!(!said.contains("55555"), "{said}");
        }
    }

    #[test]
    fn derived_keys_depend_on_secret_and_cluster() {
        let key = derive(b"secret", "heartbeat:a,b");
        assert_ne!(key, derive(b"secret", "heartbeat:a,c"));
        assert_ne!(key, derive(b"Secret", "heartbeat:a,b"));
        // This value must never change, or nodes that are not upgraded yet would be locked out. It
        // was computed with an independent implementation of RFC 5869.
        assert_eq!(key[..4], [0x91, 0x0e, 0x6c, 0xda]);
    }
}
