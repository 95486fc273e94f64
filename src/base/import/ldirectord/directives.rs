//! The directives of `ldirectord.cf`: where each may appear, and which values it takes.
use DirectiveScope::{Both, Global, Virtual};
use DirectiveValue::{Ignored, IgnoredIf, Number, OneOf, Path, Text};
use latido_config::diagnostic::{At, Diagnostics};
use latido_config::did_you_mean;

/// Where a directive may appear.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DirectiveScope {
    Global,
    Virtual,
    Both,
}

/// The type of a directive's value.
#[derive(Clone, Copy)]
pub(super) enum DirectiveValue {
    Text,
    Path,
    /// An integer in this inclusive range.
    Number(u32, u32),
    /// One of these space-separated words.
    OneOf(&'static str),
    /// The directive is ignored; the string is the suggested fix.
    Ignored(&'static str),
    /// `yes` or `no`. The given value is ignored; the string is the suggested fix.
    IgnoredIf(bool, &'static str),
}

const YES_NO: DirectiveValue = OneOf("yes no");
const SERVICES: &str = "dns ftp http https http_proxy imap imaps ldap ldaps mysql nntp none oracle \
                        pgsql pop pops radius simpletcp sip smtp submission";
const MAIL: &str = "emailalert emailalertfreq emailalertstatus emailalertfrom smtp";

/// Space-separated names, with their scope and value.
const DIRECTIVES: [(&str, DirectiveScope, DirectiveValue); 29] = [
    ("virtual virtual6", Global, Text),
    ("real real6 request receive virtualhost scheduler schedflags netmask", Virtual, Text),
    ("fallback fallback6", Both, Text),
    ("protocol", Virtual, OneOf("tcp udp fwm")),
    ("persistent", Virtual, Number(0, 31 * 86_400)),
    ("ops", Virtual, YES_NO),
    ("quiescent", Both, YES_NO),
    ("checktype", Virtual, OneOf("negotiate connect ping external external-perl on off")),
    ("service", Virtual, OneOf(SERVICES)),
    ("httpmethod", Virtual, OneOf("get head")),
    ("checkport", Virtual, Number(1, 65_535)),
    ("checkcommand", Virtual, Path),
    ("checkinterval checktimeout negotiatetimeout", Both, Number(1, 86_400)),
    ("failurecount", Both, Number(1, 1000)),
    ("maintenancedir", Global, Path),
    // Checks always run in parallel, and the daemon is always supervised.
    ("fork supervised", Global, YES_NO),
    ("readdquiescent", Global, IgnoredIf(false, "remove it: missing servers are always restored")),
    ("autoreload", Global, IgnoredIf(true, "run `latido reload` on each node after an edit")),
    ("cleanstop", Both, IgnoredIf(false, "remove it: only the group's owner has the IPVS table")),
    ("checkcount", Both, Ignored("use `failurecount`")),
    ("login passwd database secret", Virtual, Ignored("to test a login, use `checktype=external`")),
    (MAIL, Both, Ignored("for mail, run `latido migrate` and add a [[notify]] table")),
    ("servicename comment load", Virtual, Ignored("turn it into a `#` comment")),
    ("fallbackcommand", Both, Ignored("for an alert when all servers fail, use [[notify]]")),
    ("callback", Global, Ignored("copy the file to each node, and run `latido reload` there")),
    ("logfile", Global, Ignored("see `latido events`, or set `logfile` in ha.cf")),
    ("monitorfile", Virtual, Ignored("use `latido balance status --json`")),
    ("execute", Global, Ignored("add that file to haresources, as another `ldirectord::FILE`")),
    ("timeout connecttimeout", Both, Ignored("use `checktimeout` or `negotiatetimeout`")),
];

/// Looks up a directive, ignoring case.
pub(super) fn find(name: &str) -> Option<(&'static str, DirectiveScope, DirectiveValue)> {
    DIRECTIVES.iter().find_map(|(names, scope, value)| {
        Some((names.split(' ').find(|known| known.eq_ignore_ascii_case(name))?, *scope, *value))
    })
}

/// The remedy for an unknown directive.
pub(super) fn suggestion(name: &str) -> String {
    let all: Vec<&str> = DIRECTIVES.iter().flat_map(|(names, ..)| names.split(' ')).collect();
    did_you_mean(name, &all, "docs/from-ldirectord.md lists the directives")
}

impl DirectiveValue {
    /// Returns the normalised value. If the value is invalid or ignored, reports that and returns
    /// `None`.
    pub(super) fn read(
        self,
        name: &str,
        text: &str,
        at: At,
        report: &mut Diagnostics,
    ) -> Option<String> {
        let digits = text.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
        let fix = match self {
            Text => return Some(text.to_owned()),
            Path if text.starts_with('/') => return Some(text.to_owned()),
            Path => "write an absolute path".to_owned(),
            Number(least, most) if digits.parse().is_ok_and(|it| (least..=most).contains(&it)) => {
                if digits != text {
                    let message = format!("`{text}` is read as {digits}, as by ldirectord");
                    report.warning(at, message, "write a whole number; times are in seconds");
                }
                return Some(digits.to_owned());
            }
            Number(least, most) => format!("write a whole number from {least} to {most}"),
            OneOf(_) if name == "checktype" && !digits.is_empty() => {
                return Some(digits.to_owned());
            }
            OneOf(words) => {
                let (words, word) = (Vec::from_iter(words.split(' ')), text.to_ascii_lowercase());
                if words.contains(&&*word) {
                    return Some(word);
                }
                did_you_mean(&word, &words, &format!("one of {}", words.join(", ")))
            }
            Ignored(fix) => {
                report.warning(at, format!("`{name}` has no effect"), fix);
                return None;
            }
            IgnoredIf(yes, fix) => {
                YES_NO.read(name, text, at, report).filter(|word| (word == "yes") == yes)?;
                return Ignored(fix).read(name, text, at, report);
            }
        };
        report.error(at, format!("`{name}` cannot be `{text}`"), fix);
        None
    }
}
