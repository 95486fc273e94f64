//! The rules that tell harmless words from possible secrets.
use std::net::IpAddr;

/// Parts of the name of an option, parameter, variable or header that holds a secret.
const SECRET_NAMES: [&str; 10] =
    ["pass", "pwd", "secret", "token", "community", "key", "auth", "cred", "cookie", "signature"];
/// The short options that usually take a password, a login or an SNMP community.
const SECRET_OPTIONS: [&str; 9] = ["-p", "-P", "-w", "-a", "-A", "-X", "-c", "-C", "-k"];
/// The names of values that say where something is. Messages are useless without them.
const PLACE_NAMES: [&str; 10] =
    ["h", "host", "hostname", "ip", "ipaddr", "plug", "nic", "device", "accept", "content-type"];
/// Words of protocols and plug-ins that are not in lower case.
const KEYWORDS: &str = "HTTP GET HEAD PING Host Basic Bearer CRITICAL WARNING UNKNOWN ERROR MASTER \
    BACKUP FAULT";
/// The top directories of a Linux system. A token in base64 may start with `/` too.
const ROOTS: &str =
    "bin boot dev etc home lib media mnt opt proc root run sbin srv sys tmp usr var";

/// Whether `c` ends a word of free text. Quotes may be typographic ones, pasted by mistake.
pub(super) fn is_gap(c: char) -> bool {
    c.is_whitespace() || "\"'“”„‘’".contains(c)
}

/// Whether the name says that its value is a secret.
pub(super) fn names_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_about = ["file", "_script", "type"].iter().any(|end| name.ends_with(end));
    !is_about && SECRET_NAMES.iter().any(|part| name.contains(part))
}

/// Whether the name says that its value is a host, a device or the like.
pub(super) fn names_place(name: &str) -> bool {
    PLACE_NAMES.iter().any(|it| name.trim_start_matches('-').eq_ignore_ascii_case(it))
}

/// Whether `word`, which follows `previous` on a command line or in a protocol, is a secret.
pub(super) fn follows_secret_option(previous: &str, word: &str) -> bool {
    match previous {
        // These letters have other meanings too, such as a port or a shell's command.
        _ if SECRET_OPTIONS.contains(&previous) => {
            word.parse::<u16>().is_err() && !word.starts_with('-') && !word.contains(' ')
        }
        "-u" | "--user" => word.contains(':'),
        "AUTH" | "PASS" => true,
        _ => {
            let is_name = previous.starts_with('-') || previous.ends_with(':');
            is_name && is_identifier(previous.trim_end_matches(':')) && names_secret(previous)
        }
    }
}

fn is_identifier(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
}

/// Splits `name=value`. The padding of base64 is no value.
pub(super) fn assignment(word: &str) -> Option<(&str, &str)> {
    let is_value = |value: &str| !value.trim_start_matches('=').is_empty();
    word.split_once('=').filter(|(name, value)| is_identifier(name) && is_value(value))
}

/// The words and numbers between the punctuation of URLs, lists and templates.
pub(super) fn pieces(text: &str) -> impl Iterator<Item = &str> {
    let is_separator = |c: char| c.is_whitespace() || "\"'`=:/?&@#,;|(){}[]<>".contains(c);
    text.split(is_separator).filter(|piece| !piece.is_empty())
}

/// Whether a piece looks like a name or a number: `health`, `index.html`, `eth0`, `8080`. Generated
/// secrets do not.
pub(super) fn is_plain(piece: &str) -> bool {
    let is_plain_part = |part: &str| {
        let letters = part.trim_end_matches(|c: char| c.is_ascii_digit());
        let is_short = match (letters.len(), part.len() - letters.len()) {
            (letters, 0) => letters <= 12,
            (0, digits) => digits <= 5,
            (letters, digits) => letters <= 5 && digits <= 2,
        };
        is_short && letters.bytes().all(|c| c.is_ascii_lowercase())
    };
    KEYWORDS.split(' ').any(|it| it == piece) || piece.split(['-', '_', '.']).all(is_plain_part)
}

/// Whether a word is an absolute file name, or starts with an IP address.
pub(super) fn is_place(word: &str) -> bool {
    let mut parts = word.split('/');
    match (parts.next().unwrap_or_default(), parts.next()) {
        _ if word.contains(['?', '=', '@', ' ']) => false,
        ("", Some(top)) => ROOTS.split(' ').any(|it| it == top) || pieces(word).all(is_plain),
        (first, _) => first.parse::<IpAddr>().is_ok() && word.split('/').skip(1).all(is_plain),
    }
}

/// The `user:password` of a URL, with or without a scheme. Also recognises a password in which `/`,
/// `?` or `#` was not escaped.
pub(super) fn login(url: &str) -> Option<&str> {
    let parts = crate::UrlParts::of(url);
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let is_misread = parts.login.is_some() || parts.host_and_port().is_none();
    let has_placeholder = parts.server.contains("{port}");
    match rest.rsplit_once('@') {
        Some((login, _)) if is_misread && !has_placeholder => Some(login),
        _ => parts.login,
    }
}

/// Splits a command line like Perl's Text::ParseWords, without a shell; `None` if a quote is
/// unclosed.
pub fn command_words(line: &str) -> Option<Vec<String>> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut letters = line.chars();
    while let Some(c) = letters.next() {
        match (c, quote) {
            ('\\', Some('\'')) => word.get_or_insert_default().extend([c, letters.next()?]),
            ('\\', _) => word.get_or_insert_default().push(letters.next()?),
            ('"' | '\'', None) => (quote, _) = (Some(c), word.get_or_insert_default()),
            (_, Some(open)) if c == open => quote = None,
            (_, None) if c.is_whitespace() => words.extend(word.take()),
            _ => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}
