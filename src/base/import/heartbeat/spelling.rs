//! Detection of misspelt resources: another program's syntax, or misplaced spaces.
use super::ConfigWord;
use super::haresources::{ADDRESS_AGENTS, AGENTS, looks_like_address};
use latido_config::values;
use std::net::Ipv4Addr;

/// A resource that would not be parsed as intended.
pub(super) struct Misspelt {
    /// The number of words that the resource spans.
    pub(super) words: usize,
    pub(super) message: String,
    pub(super) fix: String,
}

/// Detects a mistake that starts at the first word.
pub(super) fn misspelt(words: &[ConfigWord]) -> Option<Misspelt> {
    let first = words.first()?.text;
    let warning = |words: usize, message: String, meant: &str| {
        Some(Misspelt { words, message, fix: format!("write `{meant}`") })
    };
    let (agent, rest) = first.split_once(':').unwrap_or((first, ""));
    let address =
        if ADDRESS_AGENTS.contains(&agent) { rest.trim_start_matches(':') } else { first };
    let is_address = looks_like_address(address);
    if is_address && !rest.starts_with("::") {
        let parts = parts(words);
        if parts > 1 {
            let whole: String = words[..parts].iter().map(|word| word.text).collect();
            return warning(parts, "an address cannot contain spaces".into(), &whole);
        }
        if let Some((count, meant)) = in_words(words).filter(|_| apart(first).is_none()) {
            return warning(count, "an address cannot contain spaces".into(), &meant);
        }
    }
    let end = first.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(first.len());
    let (name, after) = first.split_at(end);
    let after = after.trim_start_matches(|c: char| c.is_ascii_punctuation());
    if ADDRESS_AGENTS.contains(&name) && !first[end..].starts_with(':') && looks_like_address(after)
    {
        let message = format!("expected `::` between {name} and its arguments");
        return warning(1, message, &format!("{name}::{after}"));
    }
    // Script arguments and paths may contain commas.
    let whole = !first.contains("::") && !first.starts_with('/');
    let whole = whole || is_address || values::looks_numeric(address);
    if let Some(meant) = apart(first).filter(|_| whole) {
        let message = "resources must be separated by spaces only".to_owned();
        let fix = match meant.is_empty() {
            true => format!("remove the `{first}`"),
            false => format!("write `{meant}`"),
        };
        return Some(Misspelt { words: 1, message, fix });
    }
    // The four colons in IPv6addr::::1 are valid.
    let colons = rest.chars().take_while(|c| *c == ':').count() + 1;
    let one = colons == 1 && !rest.is_empty() && AGENTS.contains(&agent);
    if one || (is_address && colons > 2 && !address.contains(':')) {
        let meant = format!("{agent}::{}", rest.trim_start_matches(':'));
        return warning(1, format!("expected `::` between {agent} and its arguments"), &meant);
    }
    if let Some(next) = words.get(1).filter(|next| looks_like_address(next.text))
        && ADDRESS_AGENTS.contains(&first)
    {
        let message = format!("{first} has no address: join them with `::`, not a space");
        return warning(2, message, &format!("{first}::{}", next.text));
    }
    if first == "Filesystem" && words.get(1).is_some_and(|next| next.text.starts_with("/dev/")) {
        let types = ["ext2", "ext3", "ext4", "xfs", "btrfs", "reiserfs", "jfs", "ocfs2", "gfs2"];
        let own = |word: &&ConfigWord| word.text.starts_with('/') || types.contains(&word.text);
        let count = 1 + words[1..].iter().take(3).take_while(own).count();
        let whole: Vec<&str> = words[..count].iter().map(|word| word.text).collect();
        let message = "separate the arguments of Filesystem with `::`, not spaces".into();
        return warning(count, message, &whole.join("::"));
    }
    if matches!(agent, "ocf" | "OCF") && rest.contains("heartbeat:") {
        let agent = rest.rsplit(':').next().unwrap_or_default();
        let message = format!("`{first}` is Pacemaker syntax");
        return warning(1, message, &format!("{agent}::ARGUMENT::ARGUMENT"));
    }
    None
}

/// Replaces the commas and semicolons in `word` with spaces. Returns `None` if there are none.
fn apart(word: &str) -> Option<String> {
    let words: Vec<&str> = word.split([',', ';']).filter(|part| !part.is_empty()).collect();
    word.contains([',', ';']).then(|| words.join(" "))
}

/// Detects an address split into words, such as `10.0.0.1 24 eth0` or `10.0.0.1/24 eth0`. Returns
/// the word count and the corrected form.
fn in_words(words: &[ConfigWord]) -> Option<(usize, String)> {
    let (address, rest) = words.split_first()?;
    let mut meant = address.text.to_owned();
    let mut rest = rest.iter().map(|word| word.text).peekable();
    let mut count = 1;
    let is_mask = |text: &&str| values::prefix(text, Ipv4Addr::UNSPECIFIED.into()).is_ok();
    if !meant.contains('/') {
        let mask = rest.next_if(is_mask);
        count += usize::from(mask.is_some());
        meant = format!("{meant}/{}", mask.unwrap_or("24"));
    }
    if meant.matches('/').count() == 1
        && let Some(card) = rest.next_if(|text| is_card(text))
    {
        count += 1;
        meant = format!("{meant}/{card}");
    }
    (count > 1).then_some((count, meant))
}

/// Whether `name` is clearly the name of a network interface.
fn is_card(name: &str) -> bool {
    let kinds = ["eth", "eno", "enp", "ens", "enx", "wlan", "wlp", "bond", "br"];
    let number = |rest: &str| rest.starts_with(|c: char| c.is_ascii_digit());
    kinds.iter().any(|kind| name.strip_prefix(kind).is_some_and(number))
}

/// The number of words spanned by an address with stray spaces, such as `10.0.0.1 / 24`, `10.0.0.1
/// /24` or `10.0.0.1/ 24`.
fn parts(words: &[ConfigWord]) -> usize {
    let digit = |text: &str| text.starts_with(|c: char| c.is_ascii_digit());
    let continues = |pair: &&[ConfigWord]| {
        let (one, next) = (pair[0].text, pair[1].text);
        let mask = next == "/" || next.strip_prefix('/').is_some_and(digit);
        // A trailing slash is allowed.
        let cut = one.ends_with('/') && digit(next) && !looks_like_address(next);
        one == "/" || mask || cut
    };
    1 + words.windows(2).take_while(continues).count()
}

/// Suggests a fix for a word that cannot be a service name.
pub(super) fn service(name: &str) -> Option<String> {
    if matches!(name, "start" | "stop" | "restart" | "status") {
        return Some("remove it: services are started and stopped automatically".to_owned());
    }
    if let Some(address) = name.split([':', '=']).find(|part| looks_like_address(part)) {
        return Some(format!("write the address as a separate resource: `{address}`"));
    }
    let (kind, name) = name.split_once(':')?;
    matches!(kind, "systemd" | "lsb" | "service" | "upstart").then(|| format!("write `{name}`"))
}
