//! A parser for rsync and scp command lines that extracts what is copied where. Every option that
//! is not converted is reported, even an unknown one.
use super::{At, Diagnostics, Dropped};

/// rsync's short options and their long equivalents.
const LETTERS: &str = "v:verbose q:quiet c:checksum a:archive r:recursive R:relative b:backup \
    u:update d:dirs l:links L:copy-links k:copy-dirlinks K:keep-dirlinks H:hard-links p:perms \
    E:executability A:acls X:xattrs o:owner g:group D:devices t:times S:sparse n:dry-run \
    W:whole-file B:block-size e:rsh @:modify-window T:temp-dir y:fuzzy z:compress C:cvs-exclude \
    f:filter s:protect-args 8:8-bit-output h:human-readable P:progress i:itemize-changes \
    M:remote-option 4:ipv4 6:ipv6 x:one-file-system m:prune-empty-dirs";
/// scp's options and their closest rsync equivalents.
const SCP_LETTERS: &str = "r:recursive p:perms l:bwlimit c:rsh D:rsh F:rsh i:rsh J:rsh o:rsh \
    P:port S:rsh X:rsh C:compress q:quiet v:verbose 4:ipv4 6:ipv6 B:quiet";
/// Options whose value may be the next argument.
const VALUES: &str = "info debug stderr backup-dir suffix confine-root chmod checksum-choice cc \
    block-size rsh rsync-path max-delete max-size min-size max-alloc partial-dir usermap groupmap \
    chown timeout contimeout modify-window temp-dir compare-dest copy-dest link-dest \
    compress-choice zc compress-level zl compress-threads zt skip-compress filter exclude \
    exclude-from include include-from files-from copy-as address port sockopts outbuf \
    remote-option out-format log-format log-file log-file-format password-file early-input \
    bwlimit stop-after time-limit stop-at write-batch only-write-batch read-batch protocol iconv \
    checksum-seed";
/// Options that Latido always applies.
const ALWAYS: &str = "archive recursive links perms executability times owner group devices \
    specials hard-links acls xattrs sparse partial";
/// Options that delete files missing from the source.
const DELETES: &str = "del delete delete-before delete-during delete-delay delete-after";
/// Options that affect only the connection, speed and logging.
const TRANSPORT: &str = "verbose quiet info debug stderr no-motd whole-file block-size rsh \
    rsync-path binary timeout contimeout temp-dir partial-dir fuzzy compress compress-choice zc \
    compress-level zl compress-threads zt skip-compress protect-args secluded-args old-args \
    address port sockopts blocking-io outbuf stats 8-bit-output human-readable progress \
    itemize-changes out-format log-file log-file-format password-file ipv4 ipv6";
/// Options without an equivalent, and what Latido does instead.
const FIXES: [(&str, &str); 9] = [
    (
        "copy-links copy-unsafe-links safe-links munge-links copy-dirlinks keep-dirlinks",
        "Latido copies symbolic links as links: add their target directories to `paths`",
    ),
    ("update", "the owner's files win, even if a standby's are newer"),
    ("exclude-from", "copy the patterns from that file to `exclude`"),
    (
        "include include-from filter files-from cvs-exclude max-size min-size one-file-system \
         existing ignore-non-existing ignore-existing prune-empty-dirs dirs",
        "Latido copies everything not listed in `exclude`",
    ),
    (
        "chmod chown usermap groupmap copy-as fake-super",
        "all nodes get the same permissions and owners",
    ),
    (
        "backup backup-dir suffix link-dest max-delete",
        "Latido is not a backup: it keeps no copy of files changed or deleted on the owner",
    ),
    ("delete-excluded", "Latido never touches excluded files on any node"),
    ("remove-source-files", "Latido does not remove source files: all nodes keep them"),
    ("dry-run list-only", "that command copied nothing, but Latido will: check that you want this"),
];

/// The parsed arguments of a copy command.
#[derive(Debug, Default)]
pub(super) struct RsyncCommand {
    /// The positional arguments: the sources, then the target.
    pub(super) places: Vec<String>,
    /// Exclude patterns.
    pub(super) exclude: Vec<String>,
    /// The bandwidth limit, in KiB per second.
    pub(super) bwlimit: Option<u32>,
    pub(super) numeric_ids: bool,
    pub(super) deletes: bool,
    /// Each file keeps its whole path below the target.
    pub(super) relative: bool,
}

/// The destination of a copy.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum RsyncTarget<'a> {
    /// A path on another machine.
    Machine(&'a str),
    /// A module in another machine's rsyncd.conf.
    Module(&'a str),
    /// A path on this machine.
    Here,
}

fn has(list: &str, name: &str) -> bool {
    list.split(' ').any(|known| known == name)
}

/// Whether Latido always behaves as if this option were set.
pub(super) fn is_always_done(option: &str) -> bool {
    has(ALWAYS, option)
}

impl RsyncCommand {
    /// Parses the arguments of rsync or scp.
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

    /// Parses short options, as in `-avze ssh`. A value is the rest of the word, or the next word.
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
            // scp's bandwidth limit is in Kbit per second.
            let bits = value.and_then(|it| it.parse::<u32>().ok()).filter(|_| is_scp);
            let kib = bits.map(|bits| bits.div_ceil(8).to_string());
            return self.take((name, kib.as_deref().or(value)), &shown, at, dropped);
        }
    }

    /// Applies one option by its long name; `shown` is its spelling in the file. Values are never
    /// shown, because they may contain a password.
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
            ("numeric-ids", ..) => self.numeric_ids = true,
            ("bwlimit", Some("0"), ..) => self.bwlimit = None,
            ("bwlimit", _, _, Some(limit)) => self.bwlimit = Some(limit),
            ("bwlimit", ..) => dropped.name(shown, "set `bwlimit` to 8 KiB per second or more", at),
            ("relative", ..) => self.relative = true,
            _ if has(DELETES, name) => self.deletes = true,
            _ if has(ALWAYS, name) => {}
            _ if has(TRANSPORT, name) => dropped.needless(shown, at),
            _ => {
                self.deletes |= name == "delete-excluded";
                let fix = FIXES.iter().find(|(names, _)| has(names, name)).map(|it| it.1);
                dropped.name(shown, fix.unwrap_or(Dropped::DEFAULT_FIX), at);
            }
        }
    }

    pub(super) fn leave_out(&mut self, patterns: Vec<String>, at: At, dropped: &mut Dropped) {
        for pattern in patterns {
            if ["*", "**", "/*", "/**", "/***"].contains(&pattern.as_str()) {
                let message = format!("on its own, `{pattern}` would exclude everything");
                dropped.report.warning(at, message, "list the files to skip in `exclude`");
            } else {
                self.exclude.push(pattern);
            }
        }
    }
}

/// Parses `100` or `1.5M`; `None` if `[[sync]]` does not support the rate.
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

/// Shell brace expansion of `{cache,*.log}`.
fn alternatives(word: &str) -> Vec<String> {
    let list = word.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    match list.filter(|list| list.contains(',')) {
        Some(list) => list.split(',').map(str::to_owned).collect(),
        None => vec![word.to_owned()],
    }
}

/// Parses a target: `user@host:/path`, `host::module`, `rsync://host/module`, `/path`.
pub(super) fn target(text: &str) -> RsyncTarget<'_> {
    if let Some(rest) = text.strip_prefix("rsync://") {
        return RsyncTarget::Module(rest.split_once('/').map_or("", |(_, module)| module));
    }
    // A colon after a slash is part of a file name, not a host separator.
    match text.split_once(':').filter(|(host, _)| !host.contains('/') && !host.is_empty()) {
        Some((_, path)) => match path.strip_prefix(':') {
            Some(module) => RsyncTarget::Module(module),
            None => RsyncTarget::Machine(path),
        },
        None => RsyncTarget::Here,
    }
}

/// Warns about a target that is local, or whose path is unknown.
pub(super) fn warn_target(target: &RsyncTarget<'_>, at: At, report: &mut Diagnostics) {
    match target {
        RsyncTarget::Here => {
            let fix = "keep the existing tool for this: Latido copies to the other nodes";
            report.warning(at, "the target is on this machine", fix);
        }
        RsyncTarget::Module(module) => {
            let message = format!("the path of {module} is set in the remote rsyncd.conf");
            let fix = "Latido uses the same path on all nodes: check that it matches";
            report.warning(at, message, fix);
        }
        RsyncTarget::Machine(_) => {}
    }
}

/// The host of a target, without the user.
pub(super) fn host(text: &str) -> Option<&str> {
    let site = text.strip_prefix("rsync://").unwrap_or(text).split('/').next()?;
    let site = site.rsplit('@').next()?;
    let host = match site.strip_prefix('[') {
        Some(address) => address.split(']').next(),
        None => site.split(':').next(),
    };
    host.filter(|host| !host.is_empty())
}
