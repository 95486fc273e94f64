//! `authkeys`: numbered secrets. One is used for sending, and all are accepted.
//!
//! Secrets are handled as raw bytes and never shown: diagnostics replace them with asterisks.
use crate::diagnostic::{At, Diagnostics};
use crate::keys::{derive, unauthenticated};
use crate::suggest::did_you_mean;
use crate::{ClusterKeys, characters, files};
use std::borrow::Cow;
use std::path::Path;

const METHODS: [&str; 3] = ["sha1", "md5", "crc"];
/// The length in bytes below which a secret is considered guessable.
const SECRET_MIN: usize = 16;
/// The maximum length in bytes of a word that diagnostics show unmasked. Method names (`sha512`)
/// fit. A longer word may be the secret, on a line that omits the number or method.
const SHOWN_MAX: usize = 6;
/// Shown instead of a secret.
const STARS: &str = "********";

enum AuthMethod {
    Crc,
    Secret(Vec<u8>),
}

struct AuthKey {
    id: u8,
    at: At,
    method: AuthMethod,
}

/// Reads `authkeys`. Reports an error and returns `None` if there is no usable key.
pub fn read(path: &Path, cluster: &str, report: &mut Diagnostics) -> Option<ClusterKeys> {
    let content = match files::read(path) {
        Ok(content) => content,
        Err(message) => {
            let file = report.file(path, "");
            let fix = "write `auth 1` and `1 sha1 SECRET` into it on both nodes, and chmod 600 it";
            report.error(At::file(file), message, fix);
            return None;
        }
    };
    let bytes = plain_heads(&content.bytes);
    let file = report.file(path, &blank_out(&bytes));
    files::say_converted(report, file, &content);
    let before = report.errors();
    let (active, keys) = parse(&bytes, file, report);
    let faulty = report.errors() > before;
    let secrets = keys.iter().any(|key| matches!(key.method, AuthMethod::Secret(_)));
    // Others must never write the file, but may read it if it has no secrets.
    if content.mode & if secrets { 0o066 } else { 0o022 } != 0 {
        let message = format!("{} (mode {:04o})", files::NOT_PRIVATE, content.mode);
        report.error(At::file(file), message, format!("chmod 600 {}", path.display()));
    }
    if faulty {
        return None;
    }
    choose(active, keys, At::file(file), cluster, report)
}

/// Replaces Unicode spaces (pasted from a web page) between number, method and secret with ASCII
/// spaces. The secret is left unchanged.
fn plain_heads(bytes: &[u8]) -> Vec<u8> {
    let mut plain = bytes.to_vec();
    for line in plain.split_mut(|byte| *byte == b'\n') {
        let (mut at, mut words, mut inside) = (0, 0, false);
        while at < line.len() {
            let false_blank = characters::false_blank(&line[at..]);
            if let Some(length) = false_blank.filter(|_| inside || at == 0) {
                line[at..at + length].fill(b' ');
                (at, inside) = (at + length, false);
                continue;
            }
            let blank = line[at].is_ascii_whitespace();
            words += usize::from(!blank && !inside);
            if words > 2 {
                break;
            }
            (at, inside) = (at + 1, !blank);
        }
    }
    plain
}

/// Returns the file's text with secrets replaced by asterisks, preserving the order of the words.
fn blank_out(bytes: &[u8]) -> String {
    let mut shown = String::new();
    for line in bytes.split_inclusive(|byte| *byte == b'\n') {
        for (index, (blank, word)) in words(line).enumerate() {
            shown.push_str(&String::from_utf8_lossy(blank));
            if index < 2 {
                shown.push_str(&blank_out_long(word));
            } else if !word.is_empty() {
                shown.push_str(STARS);
            }
        }
        if !shown.ends_with('\n') {
            shown.push('\n');
        }
    }
    shown
}

/// Masks a word that is long enough to be a misplaced secret.
fn blank_out_long(word: &[u8]) -> Cow<'_, str> {
    if word.len() > SHOWN_MAX { Cow::Borrowed(STARS) } else { String::from_utf8_lossy(word) }
}

/// Splits a line into pairs of whitespace and the following word. The last word may be empty.
fn words(line: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    let mut rest = line;
    std::iter::from_fn(move || {
        if rest.is_empty() {
            return None;
        }
        let blanks = rest.iter().take_while(|byte| byte.is_ascii_whitespace()).count();
        let (blank, tail) = rest.split_at(blanks);
        let letters = tail.iter().take_while(|byte| !byte.is_ascii_whitespace()).count();
        let (word, tail) = tail.split_at(letters);
        rest = tail;
        Some((blank, word))
    })
}

type ParsedKeys = (Option<(u8, At)>, Vec<AuthKey>);

fn parse(bytes: &[u8], file: usize, report: &mut Diagnostics) -> ParsedKeys {
    let mut active = None;
    let mut keys: Vec<AuthKey> = Vec::new();
    let mut offset = 0;
    for line in blank_out(bytes).split_inclusive('\n').zip(bytes.split_inclusive(|b| *b == b'\n')) {
        let (shown, line) = line;
        let at = At::span(file, offset, offset + shown.trim_end().len());
        offset += shown.len();
        let words: Vec<&[u8]> =
            words(line).map(|(_, word)| word).filter(|word| !word.is_empty()).collect();
        let Some(first) = words.first() else { continue };
        if first.starts_with(b"#") {
            continue;
        }
        let texts: Vec<String> =
            words.iter().take(2).map(|word| blank_out_long(word).into_owned()).collect();
        if first.starts_with(b"a") {
            read_auth(&texts, at, &mut active, report);
        } else if let Some(key) = read_key(&texts, &words, at, report) {
            if let Some(first) = keys.iter().find(|other| other.id == key.id) {
                let message =
                    format!("key {} is already defined on line {}", key.id, report.line(first.at));
                report.error(at, message, "number them differently, or remove one");
            }
            keys.push(key);
        }
    }
    (active, keys)
}

fn read_auth(words: &[String], at: At, active: &mut Option<(u8, At)>, report: &mut Diagnostics) {
    if words[0] != "auth" {
        report.warning(at, format!("`{}` is treated as `auth`", words[0]), "write `auth`");
    }
    match words.get(1).map(|number| number.parse::<u8>()) {
        Some(Ok(id @ 0..=15)) => {
            if let Some((_, first)) = active {
                let line = report.line(*first);
                let message = format!("`auth` is already set on line {line}; the last one is used");
                report.warning(at, message, "remove one of the two lines");
            }
            *active = Some((id, at));
        }
        _ => report.error(at, "`auth` requires a key number from 0 to 15", "such as `auth 1`"),
    }
}

fn read_key(
    texts: &[String],
    words: &[&[u8]],
    at: At,
    report: &mut Diagnostics,
) -> Option<AuthKey> {
    const FORM: &str = "a key line is a number from 0 to 15, sha1, md5 or crc, and the secret: \
                        `1 sha1 SECRET`";
    let id = match texts[0].parse::<u8>() {
        Ok(id @ 0..=15) => id,
        _ => {
            report.error(at, format!("invalid key number `{}`", texts[0]), FORM);
            return None;
        }
    };
    let Some(method) = texts.get(1) else {
        report.error(at, format!("key {id} has no method"), FORM);
        return None;
    };
    let secret = words.get(2).copied();
    if let Some(secret) = secret {
        check_secret(id, secret, words.len() > 3, at, report);
    }
    match (method.as_str(), secret) {
        ("crc", None) => Some(AuthKey { id, at, method: AuthMethod::Crc }),
        ("crc", Some(_)) => {
            let message = format!("key {id}: crc ignores the secret, so it protects nothing");
            report.error(at, message, format!("write `{id} sha1 SECRET` to use it"));
            None
        }
        ("sha1" | "md5", Some(secret)) => {
            Some(AuthKey { id, at, method: AuthMethod::Secret(secret.to_vec()) })
        }
        ("sha1" | "md5", None) => {
            report.error(at, format!("key {id}: {method} needs a secret"), FORM);
            None
        }
        _ => {
            let message = format!("key {id}: unknown method `{method}`");
            let fix = did_you_mean(method, &METHODS, "the methods are sha1, md5 and crc");
            report.error(at, message, fix);
            None
        }
    }
}

fn check_secret(id: u8, secret: &[u8], more: bool, at: At, report: &mut Diagnostics) {
    if more {
        let message = format!("key {id}: the secret ends at the first space; the rest is ignored");
        report.warning(at, message, "write the secret without spaces");
    }
    if !secret.is_ascii() {
        let message = format!("key {id}: the secret is not ASCII; its raw bytes are used");
        let fix = "copy the file between nodes instead of typing it: a different encoding \
                    changes the secret";
        let hidden = String::from_utf8_lossy(secret).chars().find_map(characters::hidden);
        let message = match hidden {
            Some(name) => format!("{message}; {name} is hidden in it"),
            None => message,
        };
        report.warning(at, message, fix);
    }
    if secret.len() < SECRET_MIN {
        let message = format!("key {id}: a secret of {} bytes can be guessed", secret.len());
        report.warning(
            at,
            message,
            format!("use {SECRET_MIN} or more: run `openssl rand -hex 32`"),
        );
    }
}

/// Selects the active key and the accepted keys.
fn choose(
    active: Option<(u8, At)>,
    keys: Vec<AuthKey>,
    file: At,
    cluster: &str,
    report: &mut Diagnostics,
) -> Option<ClusterKeys> {
    let Some((active, auth)) = active else {
        report.error(file, "no active key is selected", "start the file with `auth 1`");
        return None;
    };
    let Some(sending) = keys.iter().find(|key| key.id == active) else {
        let message = format!("the active key {active} is not in the file");
        report.error(auth, message, format!("add `{active} sha1 SECRET`"));
        return None;
    };
    if matches!(sending.method, AuthMethod::Crc) {
        let message = "unauthenticated: crc is only a checksum; anyone who can send to these \
                       links can take over the cluster";
        let fix = format!("write `{active} sha1 SECRET` instead, on both nodes");
        report.warning(sending.at, message, fix);
        return Some(unauthenticated());
    }
    let mut accepted = Vec::new();
    for key in keys {
        match key.method {
            AuthMethod::Secret(secret) => accepted.push((key.id, derive(&secret, cluster))),
            AuthMethod::Crc => {
                let message =
                    format!("key {} (crc) is not accepted: it does not authenticate", key.id);
                report.warning(key.at, message, "remove the line");
            }
        }
    }
    Some(ClusterKeys { authenticated: true, active, keys: accepted })
}
