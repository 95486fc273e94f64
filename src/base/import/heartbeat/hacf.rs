//! The `ha.cf` parser: lines, words and supported directives.
use super::references::HaCfReferences;
use super::{ConfigWord, directives, media, stonith};
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::did_you_mean;
use latido_config::{Failback, Log, Medium, Program, values};
use std::path::PathBuf;
use std::time::Duration;

/// The contents of `ha.cf`.
pub(super) struct HaCf {
    /// The node names in lower case and in file order, without duplicates.
    pub(super) nodes: Vec<Located<String>>,
    pub(super) keepalive: Option<Located<Duration>>,
    pub(super) deadtime: Option<Located<Duration>>,
    pub(super) warntime: Option<Located<Duration>>,
    pub(super) initdead: Option<Located<Duration>>,
    /// All of the durations above that are set are valid.
    pub(super) times_readable: bool,
    /// The UDP port for subsequent media directives.
    pub(super) port: u16,
    /// The baud rate for subsequent `serial` directives.
    pub(super) baud: u32,
    pub(super) media: Vec<Located<Medium>>,
    /// Some media lines were invalid and have been reported.
    pub(super) media_unread: bool,
    pub(super) references: HaCfReferences,
    pub(super) failback: Option<Failback>,
    pub(super) stonith: Vec<stonith::StonithLine>,
    pub(super) watchdog: Option<Located<PathBuf>>,
    pub(super) programs: Vec<Program>,
    /// Extra environment for scripts: names with the `HA_` prefix, and values.
    pub(super) environment: Vec<(String, String)>,
    pub(super) log: Log,
    pub(super) realtime: bool,
    pub(super) priority: u8,
}

impl Default for HaCf {
    fn default() -> Self {
        HaCf {
            nodes: Vec::new(),
            keepalive: None,
            deadtime: None,
            warntime: None,
            initdead: None,
            times_readable: true,
            port: 694,
            baud: 19_200,
            media: Vec::new(),
            media_unread: false,
            references: HaCfReferences::default(),
            failback: None,
            stonith: Vec::new(),
            watchdog: None,
            programs: Vec::new(),
            environment: Vec::new(),
            log: Log::default(),
            realtime: true,
            priority: 1,
        }
    }
}

/// Parses an `ha.cf`. `file` identifies it in diagnostics.
pub(super) fn parse(text: &str, file: usize, report: &mut Diagnostics) -> HaCf {
    let mut hacf = HaCf::default();
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let start = offset;
        offset += line.len();
        // A `#` anywhere starts a comment: there is no quoting.
        let content = &line[..line.find('#').unwrap_or(line.len())];
        let mut words = split(content, At::span(file, start, start + line.len()), false);
        if words.is_empty() {
            continue;
        }
        let name = directives::spelt(words.remove(0), report);
        if let Some(odd) = words.iter().find(|word| word.text.contains(char::is_control)) {
            report.error(odd.at, "unexpected control character", "remove it");
            continue;
        }
        if !directives::WHOLE_LINE.contains(&name.text) {
            words = words.iter().flat_map(|word| split(word.text, word.at, true)).collect();
            words.iter_mut().for_each(|word| *word = bare(*word, report));
        }
        hacf.directive(name, &words, report);
    }
    if hacf.failback.is_none() {
        let message = "auto_failback is not set; Heartbeat then falls back to its `legacy` mode";
        report.warning(At::file(file), message, "write `auto_failback on`, which Latido assumes");
    }
    hacf
}

/// Splits at whitespace, and at commas if `commas`.
fn split(text: &str, at: At, commas: bool) -> Vec<ConfigWord<'_>> {
    let blank = |c: char| matches!(c, ' ' | '\t' | '\n' | '\r' | '\x0c') || (commas && c == ',');
    let mut words = Vec::new();
    let mut start = None;
    for (index, c) in text.char_indices().chain([(text.len(), ' ')]) {
        match (blank(c), start) {
            (true, Some(from)) => {
                words
                    .push(ConfigWord { text: &text[from..index], at: at.part(from, index - from) });
                start = None;
            }
            (false, None) => start = Some(index),
            _ => {}
        }
    }
    words
}

/// Strips surrounding quotes, with a warning.
fn bare<'a>(word: ConfigWord<'a>, report: &mut Diagnostics) -> ConfigWord<'a> {
    let inside = word.text.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    let Some(text) = inside.filter(|text| !text.is_empty()) else { return word };
    report.warning(word.at, "ha.cf does not use quotes", format!("write `{text}`"));
    ConfigWord { text, at: word.at }
}

/// The effective value: the last one, as in Heartbeat.
pub(super) fn last<'a>(
    name: ConfigWord,
    values: &[ConfigWord<'a>],
    report: &mut Diagnostics,
) -> Option<ConfigWord<'a>> {
    let last = values.last()?;
    if values.len() > 1 {
        let message = format!("{} takes one value; using the last, `{}`", name.text, last.text);
        report.warning(last.at, message, "remove the others");
    }
    Some(*last)
}

impl HaCf {
    fn directive(&mut self, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
        let known = directives::HONOURED.contains(&name.text);
        if known && words.is_empty() {
            let message = format!("{} has no value and no effect", name.text);
            report.warning(name.at, message, "give it a value, or remove the line");
            return;
        }
        match name.text {
            "node" => self.nodes(words, report),
            "keepalive" | "deadtime" | "warntime" | "initdead" => self.time(name, words, report),
            "udpport" => self.udpport(name, words, report),
            "baud" => self.baud(name, words, report),
            "bcast" | "udp" | "ucast" | "ucast6" | "mcast" | "mcast6" | "serial" => {
                let errors = report.errors();
                media::read(self, name, words, report);
                self.media_unread |= report.errors() > errors;
            }
            "auto_failback" => self.auto_failback(name, words, report),
            "nice_failback" => self.nice_failback(name, report),
            "logfile" | "debugfile" | "logfacility" | "debug" => {
                self.logging(name, words, report);
            }
            "realtime" => {
                let value = last(name, words, report);
                if let Some(on) = value.and_then(|word| boolean(name, word, report)) {
                    self.realtime = on;
                }
            }
            "rtprio" => match last(name, words, report).map(|word| (word, word.text.parse())) {
                Some((_, Ok(priority @ 1..=99))) => self.priority = priority,
                Some((word, _)) => {
                    let message = format!("invalid real-time priority `{}`", word.text);
                    report.error(word.at, message, "from 1 to 99; 1 suffices");
                }
                None => {}
            },
            "ping" | "ping6" | "ping_group" => self.references.read(name, words, report),
            "deadping" => self.references.read_dead(name, words, report),
            "respawn" if self.references.read_ipfail(words) => {}
            "respawn" | "failfast" => {
                self.programs.extend(directives::program(name, words, report));
            }
            "env" => directives::environment(&mut self.environment, words, report),
            // Selects Heartbeat's log file format.
            "syslogmsgfmt" => {
                let value = last(name, words, report);
                let value = value.and_then(|word| boolean(name, word, report));
                self.log.heartbeat = value.unwrap_or(self.log.heartbeat);
            }
            "watchdog" => match last(name, words, report) {
                Some(word) if word.text.starts_with('/') => {
                    self.watchdog = Some(Located::new(word.text.into(), word.at));
                }
                Some(word) => {
                    let message = format!("`{}` is not an absolute path", word.text);
                    report.error(word.at, message, "such as /dev/watchdog");
                }
                None => {}
            },
            "stonith" | "stonith_host" => stonith::read(self, name, words, report),
            _ => directives::other(name, words, report),
        }
    }

    fn time(&mut self, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
        let value = time(name, words, report);
        self.times_readable &= value.is_some();
        match name.text {
            "keepalive" => set(&mut self.keepalive, value),
            "deadtime" => set(&mut self.deadtime, value),
            "warntime" => set(&mut self.warntime, value),
            _ => set(&mut self.initdead, value),
        }
    }

    fn nodes(&mut self, words: &[ConfigWord], report: &mut Diagnostics) {
        for word in words {
            let name = word.text.to_ascii_lowercase();
            if let Err(fix) = values::node_name(&name) {
                report.error(word.at, format!("invalid node name `{}`", word.text), fix);
            } else if self.nodes.iter().any(|node| node.value == name) {
                report.warning(word.at, format!("node {name} is listed twice"), "list it once");
            } else {
                self.nodes.push(Located::new(name, word.at));
            }
        }
    }

    fn udpport(&mut self, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
        let Some(word) = last(name, words, report) else { return };
        match word.text.parse::<u16>() {
            Ok(port) if port > 0 => self.port = port,
            _ => {
                let message = format!("invalid UDP port `{}`", word.text);
                report.error(word.at, message, "from 1 to 65535; Heartbeat's default is 694");
            }
        }
        let udp =
            |medium: &Medium| matches!(medium, Medium::Broadcast { .. } | Medium::Unicast { .. });
        if self.media.iter().any(|link| udp(&link.value)) {
            let message = "udpport applies only to the bcast and ucast lines below it";
            report.warning(word.at, message, "move it above them");
        }
    }

    fn baud(&mut self, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
        let Some(word) = last(name, words, report) else { return };
        match word.text.parse::<u32>() {
            Ok(baud) if (50..=4_000_000).contains(&baud) => self.baud = baud,
            _ => {
                let message = format!("invalid baud rate `{}`", word.text);
                let fix = "from 50 to 4000000, such as 9600, 19200, 38400, 57600 or 115200";
                report.error(word.at, message, fix);
            }
        }
        if self.media.iter().any(|link| matches!(link.value, Medium::Serial { .. })) {
            let message = "baud applies only to the serial lines below it";
            report.warning(word.at, message, "move it above them");
        }
    }

    fn auto_failback(&mut self, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
        let Some(word) = last(name, words, report) else { return };
        if word.text.eq_ignore_ascii_case("legacy") {
            let message = "auto_failback legacy is obsolete";
            report.warning(word.at, message, "write `auto_failback on`, which Latido assumes");
            self.failback = Some(Failback::Auto);
        } else if let Some(on) = boolean(name, word, report) {
            self.failback = Some(if on { Failback::Auto } else { Failback::Manual });
        }
    }

    /// Handles the obsolete `nice_failback`. Heartbeat ignores its value; after an `auto_failback`
    /// line it means `off`.
    fn nice_failback(&mut self, name: ConfigWord, report: &mut Diagnostics) {
        let (failback, word) = match self.failback {
            Some(_) => (Failback::Manual, "off"),
            None => (Failback::Auto, "legacy"),
        };
        self.failback = Some(failback);
        let message =
            format!("nice_failback is obsolete; Heartbeat treats it as `auto_failback {word}`");
        report.warning(name.at, message, "write `auto_failback on` or `auto_failback off` instead");
    }

    fn logging(&mut self, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
        let Some(word) = last(name, words, report) else { return };
        match name.text {
            "logfacility" => self.log.syslog = facility(word, report),
            "debug" => match word.text.parse() {
                Ok(level) => self.log.debug = level,
                Err(_) => {
                    let message = format!("invalid debug level `{}`", word.text);
                    report.error(word.at, message, "from 0 to 255; 0 is normal");
                }
            },
            _ if !word.text.starts_with('/') => {
                let message =
                    format!("`{}` is not an absolute path: nothing is written to it", word.text);
                report.warning(word.at, message, "start it with `/`");
            }
            _ => {
                values::directory_of_log(word.text, word.at, report);
                let path = Some(PathBuf::from(word.text));
                if name.text == "logfile" {
                    self.log.file = path;
                } else {
                    self.log.debug_file = path;
                }
            }
        }
    }
}

/// Parses a syslog facility. An unknown one only causes a warning, because the cluster matters more
/// than its log. Heartbeat refuses to start, but other readers of the file accept it.
fn facility(word: ConfigWord, report: &mut Diagnostics) -> Option<String> {
    let name = word.text.to_ascii_lowercase();
    if name == "none" {
        return None;
    }
    // `security` is an old alias of `auth`; see syslog(3).
    let name = if name == "security" { "auth".to_string() } else { name };
    if values::FACILITIES.contains(&name.as_str()) {
        return Some(name);
    }
    let others = format!("one of {} or none", values::FACILITIES.join(", "));
    let fix = did_you_mean(&name, &values::FACILITIES, &others);
    let message = format!("unknown syslog facility `{}`: nothing is sent to syslog", word.text);
    report.warning(word.at, message, fix);
    None
}

/// Overwrites `slot` if `value` is `Some`, so that the last valid line wins. Invalid lines have
/// already been reported.
fn set<T>(slot: &mut Option<T>, value: Option<T>) {
    if value.is_some() {
        *slot = value;
    }
}

pub(super) fn time(
    name: ConfigWord,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) -> Option<Located<Duration>> {
    if let [number, unit] = words
        && unit.text.starts_with(|c: char| c.is_ascii_alphabetic())
        && values::duration(&format!("{}{}", number.text, unit.text), true).is_ok()
    {
        let fix = format!("write `{} {}{}`", name.text, number.text, unit.text);
        report.error(unit.at, "unexpected space before the unit", fix);
        return None;
    }
    let word = last(name, words, report)?;
    match values::duration(word.text, true) {
        Ok(span) if span.is_zero() => {
            report.error(word.at, format!("{} cannot be 0", name.text), "use seconds, or `500ms`");
            None
        }
        Ok(span) => Some(Located::new(span, word.at)),
        Err(fix) => {
            report.error(
                word.at,
                format!("invalid duration in `{} {}`", name.text, word.text),
                fix,
            );
            None
        }
    }
}

pub(super) fn boolean(
    name: ConfigWord,
    word: ConfigWord,
    report: &mut Diagnostics,
) -> Option<bool> {
    match word.text.to_ascii_lowercase().as_str() {
        "true" | "on" | "yes" | "y" | "1" => Some(true),
        "false" | "off" | "no" | "n" | "0" => Some(false),
        _ => {
            let message = format!("{} cannot be `{}`", name.text, word.text);
            report.error(word.at, message, "`on` or `off`");
            None
        }
    }
}
