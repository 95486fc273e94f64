//! The command line of rsync (and of scp, which has few options), as far as it says what is copied
//! where. An option that is not carried over is named, also one that is unknown here.
use super::{At, Diagnostics, Dropped};

/// rsync's letters, and the long options that they stand for.
const LETTERS: &str = "v:verbose q:quiet c:checksum a:archive r:recursive R:relative b:backup \
    u:update d:dirs l:links L:copy-links k:copy-dirlinks K:keep-dirlinks H:hard-links p:perms \
    E:executability A:acls X:xattrs o:owner g:group D:devices t:times S:sparse n:dry-run \
    W:whole-file B:block-size e:rsh @:modify-window T:temp-dir y:fuzzy z:compress C:cvs-exclude \
    f:filter s:protect-args 8:8-bit-output h:human-readable P:progress i:itemize-changes \
    M:remote-option 4:ipv4 6:ipv6 x:one-file-system m:prune-empty-dirs";
/// scp's letters, and the options of rsync that are most like them.
const SCP_LETTERS: &str = "r:recursive p:perms l:bwlimit c:rsh D:rsh F:rsh i:rsh J:rsh o:rsh \
    P:port S:rsh X:rsh C:compress q:quiet v:verbose 4:ipv4 6:ipv6 B:quiet";
/// Options whose value may stand in the next word.
const VALUES: &str = "info debug stderr backup-dir suffix confine-root chmod checksum-choice cc \
    block-size rsh rsync-path max-delete max-size min-size max-alloc partial-dir usermap groupmap \
    chown timeout contimeout modify-window temp-dir compare-dest copy-dest link-dest \
    compress-choice zc compress-level zl compress-threads zt skip-compress filter exclude \
    exclude-from include include-from files-from copy-as address port sockopts outbuf \
    remote-option out-format log-format log-file log-file-format password-file early-input \
    bwlimit stop-after time-limit stop-at write-batch only-write-batch read-batch protocol iconv \
    checksum-seed";
/// What Latido always does.
const ALWAYS: &str = "archive recursive links perms executability times owner group devices \
    specials hard-links acls xattrs sparse numeric-ids partial";
/// Ways to delete what the source no longer has.
const DELETES: &str = "del delete delete-before delete-during delete-delay delete-after";
/// What concerns only the connection, the speed and the log.
const TRANSPORT: &str = "verbose quiet info debug stderr no-motd whole-file block-size rsh \
    rsync-path binary timeout contimeout temp-dir partial-dir fuzzy compress compress-choice zc \
    compress-level zl compress-threads zt skip-compress protect-args secluded-args old-args \
    address port sockopts blocking-io outbuf stats 8-bit-output human-readable progress \
    itemize-changes out-format log-file log-file-format password-file ipv4 ipv6";
/// Options without a counterpart, and what Latido does instead.
const CURES: [(&str, &str); 9] = [
    (
        "copy-links copy-unsafe-links safe-links munge-links copy-dirlinks keep-dirlinks",
        "Latido copies symbolic links as links: add the directories that they lead to to `paths`",
    ),
    ("update", "the owner's files count, also where those of a standby are newer"),
    ("exclude-from", "write the patterns of that file into `exclude`"),
    (
        "include include-from filter files-from cvs-exclude max-size min-size one-file-system \
         existing ignore-non-existing ignore-existing prune-empty-dirs dirs",
        "Latido copies everything but what `exclude` names",
    ),
    (
        "chmod chown usermap groupmap copy-as fake-super",
        "all nodes have the same modes and owners, and users go by their numbers",
    ),
    (
        "backup backup-dir suffix link-dest max-delete",
        "Latido is no backup: what is changed or deleted on the owner leaves no copy",
    ),
    ("delete-excluded", "Latido leaves what is excluded alone on each node"),
    ("remove-source-files", "Latido moves no files away: all nodes keep them"),
    ("dry-run list-only", "that command copied nothing, and Latido does: is that what you want?"),
];

/// What a command copies.
#[derive(Debug, Default)]
pub(super) struct RsyncCommand {
    /// All words that are no options: what is copied, and last where to.
    pub(super) places: Vec<String>,
    /// Patterns of what is left out.
    pub(super) exclude: Vec<String>,
    /// In KiB per second.
    pub(super) bwlimit: Option<u32>,
    pub(super) deletes: bool,
    /// Each file keeps its whole path below the target.
    pub(super) relative: bool,
}

/// Where files go.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum RsyncTarget<'a> {
    /// A path on another machine.
    Machine(&'a str),
    /// What another machine's rsyncd.conf calls so.
    Module(&'a str),
    /// A path on this machine.
    Here,
}

fn has(list: &str, name: &str) -> bool {
    list.split(' ').any(|known| known == name)
}

/// Whether Latido does what this option asks for, even if nobody asks.
pub(super) fn is_always_done(option: &str) -> bool {
    has(ALWAYS, option)
}

impl RsyncCommand {
    /// Takes the arguments of rsync, or of scp.
    pub(super) fn read(&mut self, words: &[String], is_scp: bool, at: At, dropped: &mut Dropped) {
        let mut words = words.iter().map(String::as_str);
        while let Some(word) = words.next() {
            if word == "--" {
                self.places.extend(words.by_ref().map(str::to_owned));
            } else if let Some(long) = word.strip_prefix("--") {
                let (name, value) =
                    long.split_once('=').map_or((long, None), |it| (it.0, Some(it.1)));
                let value = value.or_else(|| if has(VALUES, name) { words.next() } else { None });
                self.take((name, value), &format!("--{name}"), at, dropped);
            } else if let Some(letters) = word.strip_prefix('-').filter(|it| !it.is_empty()) {
                self.letters((letters, &mut words), is_scp, at, dropped);
            } else {
                self.places.push(word.to_owned());
            }
        }
    }

    /// `-avze ssh`. The value of a letter is the rest of its word, or else the next one.
    fn letters<'a>(
        &mut self,
        (letters, words): (&'a str, &mut dyn Iterator<Item = &'a str>),
        is_scp: bool,
        at: At,
        dropped: &mut Dropped,
    ) {
        let table = if is_scp { SCP_LETTERS } else { LETTERS };
        for (place, letter) in letters.char_indices() {
            let long = table.split(' ').find_map(|it| it.strip_prefix(letter)?.strip_prefix(':'));
            let (name, shown) = (long.unwrap_or_default(), format!("-{letter}"));
            if !has(VALUES, name) {
                self.take((name, None), &shown, at, dropped);
                continue;
            }
            let rest = &letters[place + letter.len_utf8()..];
            let rest = Some(rest.strip_prefix('=').unwrap_or(rest)).filter(|it| !it.is_empty());
            let value = rest.or_else(|| words.next());
            // scp counts in Kbit per second.
            let bits = value.and_then(|it| it.parse::<u32>().ok()).filter(|_| is_scp);
            let kib = bits.map(|bits| bits.div_ceil(8).to_string());
            return self.take((name, kib.as_deref().or(value)), &shown, at, dropped);
        }
    }

    /// Takes one option by its long name; `shown`: as the file has it. No value is shown, because
    /// it may hold a password.
    pub(super) fn take(
        &mut self,
        (name, value): (&str, Option<&str>),
        shown: &str,
        at: At,
        dropped: &mut Dropped,
    ) {
        let rule = value.and_then(|it| it.strip_prefix("- ").or(it.strip_prefix("exclude ")));
        match (name, value, rule, value.and_then(kib_per_second)) {
            ("exclude", Some(patterns), ..) => self.leave_out(alternatives(patterns), at, dropped),
            ("filter", _, Some(pattern), _) => self.leave_out(vec![pattern.into()], at, dropped),
            ("bwlimit", Some("0"), ..) => self.bwlimit = None,
            ("bwlimit", _, _, Some(limit)) => self.bwlimit = Some(limit),
            ("bwlimit", ..) => dropped.name(shown, "write `bwlimit`: 8 KiB per second or more", at),
            ("relative", ..) => self.relative = true,
            _ if has(DELETES, name) => self.deletes = true,
            _ if has(ALWAYS, name) => {}
            _ if has(TRANSPORT, name) => dropped.needless(shown, at),
            _ => {
                self.deletes |= name == "delete-excluded";
                let cure = CURES.iter().find(|(names, _)| has(names, name)).map(|it| it.1);
                dropped.name(shown, cure.unwrap_or(Dropped::CURE), at);
            }
        }
    }

    pub(super) fn leave_out(&mut self, patterns: Vec<String>, at: At, dropped: &mut Dropped) {
        for pattern in patterns {
            if ["*", "**", "/*", "/**", "/***"].contains(&pattern.as_str()) {
                let message = format!("to exclude `{pattern}` alone would leave out everything");
                dropped.report.warning(at, message, "name in `exclude` what is to be left out");
            } else {
                self.exclude.push(pattern);
            }
        }
    }
}

/// `100`, `1.5M`; `None`: `[[sync]]` cannot have it.
fn kib_per_second(rate: &str) -> Option<u32> {
    let number = rate.trim_end_matches(char::is_alphabetic);
    let unit = match rate[number.len()..].to_ascii_lowercase().as_str() {
        "" | "k" | "kib" => 1.0,
        "m" | "mib" => 1024.0,
        "g" | "gib" => 1024.0 * 1024.0,
        _ => return None,
    };
    let kib = (number.parse::<f64>().ok()? * unit).round();
    (8.0..=f64::from(1 << 24)).contains(&kib).then_some(kib as u32)
}

/// What a shell makes of `{cache,*.log}`.
fn alternatives(word: &str) -> Vec<String> {
    let list = word.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    match list.filter(|list| list.contains(',')) {
        Some(list) => list.split(',').map(str::to_owned).collect(),
        None => vec![word.to_owned()],
    }
}

/// Where a target is: `user@host:/path`, `host::module`, `rsync://host/module`, `/path`.
pub(super) fn target(text: &str) -> RsyncTarget<'_> {
    if let Some(rest) = text.strip_prefix("rsync://") {
        return RsyncTarget::Module(rest.split_once('/').map_or("", |(_, module)| module));
    }
    // A colon after a slash is part of a name.
    match text.split_once(':').filter(|(host, _)| !host.contains('/') && !host.is_empty()) {
        Some((_, path)) => match path.strip_prefix(':') {
            Some(module) => RsyncTarget::Module(module),
            None => RsyncTarget::Machine(path),
        },
        None => RsyncTarget::Here,
    }
}

/// Says that files go to a place that Latido has no say in, or that cannot be known.
pub(super) fn say_elsewhere(target: &RsyncTarget<'_>, at: At, report: &mut Diagnostics) {
    match target {
        RsyncTarget::Here => {
            let cure = "leave that to the program that does it: Latido copies to the other nodes";
            report.warning(at, "the target is on this machine", cure);
        }
        RsyncTarget::Module(module) => {
            let message = format!("only the other machine's rsyncd.conf says where {module} is");
            let cure =
                "Latido has the same files at the same path on all nodes: look whether it is";
            report.warning(at, message, cure);
        }
        RsyncTarget::Machine(_) => {}
    }
}

/// The machine in a target, without the user.
pub(super) fn host(text: &str) -> Option<&str> {
    let site = text.strip_prefix("rsync://").unwrap_or(text).split('/').next()?;
    let site = site.rsplit('@').next()?;
    let host = match site.strip_prefix('[') {
        Some(address) => address.split(']').next(),
        None => site.split(':').next(),
    };
    host.filter(|host| !host.is_empty())
}
