//! The `mon.cf` parser. It follows mon(8), and warns where mon 1.3.6 behaves differently.
//!
//! An invalid line is reported and skipped, so that the other services are still monitored.
use super::keywords::{
    self, GLOBAL, INHERITED, OWN_SERVICE, PERIOD, SERVICE, TAG, ValueKind, is_tag,
};
use super::{MonPlan, MonSettings, Period, Service, Watch, depend, m4};
use crate::characters::Syntax;
use crate::diagnostic::{At, Diagnostic, Diagnostics, Severity};
use crate::files;
use crate::suggest::did_you_mean;
use latido_platform::permissions;
use std::collections::BTreeMap;
use std::path::Path;

/// The maximum size of a `mon.cf`, in bytes, which is enough for ten thousand services.
const LARGEST: u64 = 4 << 20;

/// Reads a standalone `mon.cf`, without a `latido.toml`.
pub fn read_mon_cf(path: &Path) -> (MonPlan, Vec<Diagnostic>) {
    let mut plan = MonPlan::default();
    let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    plan.settings.0.push(("mon_cf", whole.to_string_lossy().into_owned()));
    complete_plan(&plan, path, None)
}

/// Merges `own`, the plan read from `source`, with the file that its `mon_cf` names. Returns the
/// merged plan and the diagnostics for this machine and `groups`. `[monitor]` overrides `mon.cf`.
pub fn complete_plan(
    own: &MonPlan,
    source: &Path,
    groups: Option<&[String]>,
) -> (MonPlan, Vec<Diagnostic>) {
    let mut reader =
        MonCfParser { plan: own.clone(), own: own.watches.len(), ..MonCfParser::default() };
    if let Some(path) = own.settings.text("mon_cf") {
        reader.read(Path::new(path));
    }
    let MonCfParser { mut plan, globals, mut report, places, .. } = reader;
    plan.settings.inherit(&globals);
    let mut elsewhere = Vec::new();
    let mut said = Vec::new();
    for doubt in plan.doubts(groups) {
        // Report a missing program once, however many services use it.
        if said.contains(&doubt.message) {
            continue;
        }
        said.push(doubt.message.clone());
        let (watch, service) = (doubt.watch, doubt.service);
        match places.get(&format!("{watch} {service} {}", doubt.value)) {
            Some(at) => report.warning(*at, doubt.message, doubt.fix),
            None => {
                let message = format!("{watch}/{service}: {}", doubt.message);
                elsewhere.push(Diagnostic::whole(Severity::Warning, source, &message, &doubt.fix));
            }
        }
    }
    let mut found = report.finish();
    found.extend(elsewhere);
    (plan, found)
}

impl MonPlan {
    /// A copy of the plan that no longer refers to `mon.cf`, for writing to `latido.toml`.
    #[must_use]
    pub fn standing_alone(&self) -> MonPlan {
        let mut plan = self.clone();
        plan.settings.0.retain(|(keyword, _)| !["mon_cf", "authfile"].contains(keyword));
        let file = self.auth_file().map(|path| path.to_string_lossy().into_owned());
        plan.settings.0.extend(file.map(|file| ("authfile", file)));
        plan.settings.sort();
        plan
    }
}

/// The block being parsed. A block ends at an empty line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Block {
    #[default]
    None,
    /// The host list of the watch at this index.
    Hosts(usize),
    Alias,
    View,
    /// The watch at this index, and whether the parser is inside its last service.
    Watch(usize, bool),
    /// An invalid block, already reported.
    Refused,
}

#[derive(Default)]
struct MonCfParser {
    plan: MonPlan,
    /// The number of watches from `latido.toml`.
    own: usize,
    globals: MonSettings,
    /// Global variables that the following services inherit.
    inherited: MonSettings,
    block: Block,
    /// The position of each value, keyed by watch, service and value.
    places: BTreeMap<String, At>,
    /// The last position of each keyword, keyed by scope and name.
    written: BTreeMap<String, At>,
    /// The differences from mon 1.3.6 that have been reported.
    noted: Vec<&'static str>,
    /// Whether a line was found outside any block.
    has_strays: bool,
    report: Diagnostics,
}

impl MonCfParser {
    fn read(&mut self, path: &Path) {
        let users = ["user", "alert_user"].map(|keyword| self.plan.settings.text(keyword));
        let text = match text_of(path, users.iter().any(|it| matches!(it, Some("root" | "0")))) {
            Ok(text) => text,
            Err(why) => {
                let file = self.report.file(path, "");
                return self.report.error(At::file(file), why, "give the path of mon.cf");
            }
        };
        let file = self.report.file(path, &text);
        let text = files::plain(&mut self.report, file, &text, Syntax::Words);
        // Control characters have been reported. Replacing them with spaces preserves offsets.
        let blank = |c: char| match c.is_control() && !"\t\n".contains(c) {
            true => " ".repeat(c.len_utf8()),
            false => c.to_string(),
        };
        let text: String = text.chars().map(blank).collect();
        let (mut joined, mut first, mut start) = (String::new(), None, 0);
        for line in text.split_inclusive('\n').chain([""]) {
            let (indent, words) = (line.len() - line.trim_start().len(), line.trim());
            let at = At::span(file, start + indent, start + indent + words.len());
            start += line.len();
            if words.starts_with('#') {
                continue;
            }
            let at = *first.get_or_insert(at);
            joined.push_str(words.strip_suffix('\\').unwrap_or(words));
            if !words.ends_with('\\') {
                self.line(std::mem::take(&mut joined).trim(), at);
                first = None;
            }
        }
        let has_services = self.plan.watches[self.own..].iter().any(|it| !it.services.is_empty());
        if self.has_strays && !has_services {
            // Report an error: treating the file as empty would remove all watches on reload.
            let fix = "is this a mon.cf? Each `service` must follow its `watch`, with no empty \
                        line between them";
            self.report.error(At::file(file), "no valid service found", fix);
        } else if self.plan.services().next().is_none() {
            self.report.warning(At::file(file), "no services are defined", "add a `watch`");
        }
    }

    fn line(&mut self, line: &str, at: At) {
        let (word, rest) = split(line);
        let variable = line.split_once('=').map(|(name, value)| (name.trim(), value.trim()));
        let variable = variable.filter(|(name, _)| is_tag(name));
        match (word, self.block, variable) {
            ("", ..) => self.block = Block::None,
            (_, Block::Watch(watch, true), Some((name, _))) if is_variable(name) => {
                self.variable(watch, line, at);
            }
            (_, Block::None | Block::Hosts(_) | Block::View | Block::Alias, Some(global)) => {
                self.global(global, at)
            }
            ("hostgroup", ..) => self.host_group(rest, at),
            ("alias" | "view", ..) if is_tag(split(rest).0) => {
                let (name, watches) = split(rest);
                let (all, block) = match word {
                    "alias" => (&mut self.plan.aliases, Block::Alias),
                    _ => (&mut self.plan.views, Block::View),
                };
                all.push((name.to_owned(), list(watches)));
                self.block = block;
            }
            (_, Block::Alias, _) => {
                self.plan.aliases.last_mut().into_iter().for_each(|it| it.1.push(line.to_owned()));
            }
            ("watch", ..) => self.watch(split(rest), at),
            (_, Block::Hosts(watch), _) => self.plan.watches[watch].hosts.extend(list(line)),
            (_, Block::View, _) => {
                self.plan.views.last_mut().into_iter().for_each(|it| it.1.extend(list(line)));
            }
            ("service", Block::Watch(watch, _), _) => self.service(watch, rest, at),
            (_, Block::Watch(watch, true), _) => self.setting(watch, (word, rest), at),
            (_, Block::Watch(_, false), _) => {
                self.report.error(
                    at,
                    "this line is outside a service",
                    "write `service NAME` above",
                );
            }
            (_, Block::None, _) => {
                let message = "everything from here to the next empty line is ignored, as in mon";
                let fix = "an empty line ends a watch: remove the one above, or put `#` on it";
                self.report.warning(at, message, fix);
                (self.block, self.has_strays) = (Block::Refused, true);
            }
            (_, Block::Refused, _) => {}
        }
    }

    fn global(&mut self, (name, value): (&str, &str), at: At) {
        let inherited = keywords::find(&[INHERITED], name);
        let Some(keyword) = inherited.or(keywords::find(&[GLOBAL], name)) else {
            let fix = did_you_mean(name, &keywords::names(&[GLOBAL, INHERITED]), "remove it");
            return self.report.error(at, format!("unknown variable `{name}`"), fix);
        };
        let value = self.without_comment(keyword.1, value, at);
        let settings = if inherited.is_some() { &mut self.inherited } else { &mut self.globals };
        if settings.set(keyword, value, at, &mut self.report) {
            self.note(name, value, at);
            // An inherited setting applies until its next assignment.
            let above = inherited.map(|_| self.plan.services().count());
            self.once(format!("{above:?}"), name, at);
        }
    }

    /// Warns if a line overrides an earlier one with the same keyword and `owner`.
    fn once(&mut self, owner: String, keyword: &str, at: At) {
        if let Some(earlier) = self.written.insert(format!("{owner} {keyword}"), at) {
            let line = self.report.line(at);
            let message = format!("this `{keyword}` has no effect: line {line} replaces it");
            self.report.warning(earlier, message, "remove one of the two");
        }
    }

    /// The index of the watch with this name, which is created if necessary.
    fn named(&mut self, name: &str, at: At) -> Option<usize> {
        self.block = Block::Refused;
        let known = self.plan.watches.iter().position(|watch| watch.name == name);
        if !is_tag(name) {
            self.report.error(at, format!("invalid watch name `{name}`"), TAG);
            return None;
        }
        if known.is_some_and(|number| number < self.own) {
            self.report.error(at, format!("watch {name} is also in latido.toml"), "rename one");
            return None;
        }
        if known.is_none() {
            self.plan.watches.push(Watch { name: name.to_owned(), ..Watch::default() });
        }
        Some(known.unwrap_or(self.plan.watches.len() - 1))
    }

    fn host_group(&mut self, rest: &str, at: At) {
        let (name, hosts) = split(rest);
        let Some(number) = self.named(name, at) else { return };
        self.plan.watches[number].hosts = list(hosts);
        self.block = Block::Hosts(number);
        self.once(name.to_owned(), "hostgroup", at);
    }

    fn watch(&mut self, (name, more): (&str, &str), at: At) {
        if let Some(word) = list(more).first() {
            let message = format!("`{word}` has no effect: a watch has one name");
            self.report.warning(at, message, "list its hosts in a `hostgroup` of that name");
        }
        let is_new = self.plan.watch(name).is_none();
        let Some(number) = self.named(name, at) else { return };
        let watch = &mut self.plan.watches[number];
        if !watch.services.is_empty() {
            return self.report.error(at, format!("duplicate watch {name}"), "merge the two");
        }
        // Without a hostgroup, the watch's name is its only host.
        watch.hosts.extend(is_new.then(|| name.to_owned()));
        self.block = Block::Watch(number, false);
    }

    fn service(&mut self, watch: usize, name: &str, at: At) {
        let name = self.without_comment(ValueKind::Count, name, at);
        let services = &mut self.plan.watches[watch].services;
        self.block = Block::Watch(watch, false);
        if !is_tag(name) {
            return self.report.error(at, format!("invalid service name `{name}`"), TAG);
        }
        if services.iter().any(|known| known.name == name) {
            return self.report.error(at, format!("duplicate service {name}"), "rename one");
        }
        let settings = self.inherited.clone();
        services.push(Service { name: name.to_owned(), settings, ..Service::default() });
        self.block = Block::Watch(watch, true);
    }

    fn variable(&mut self, watch: usize, line: &str, at: At) {
        let (name, value) = line.split_once('=').unwrap_or_default();
        let own = name.strip_prefix("LATIDO_").map(str::to_ascii_lowercase);
        let Some(service) = self.plan.watches[watch].services.last_mut() else { return };
        match own.and_then(|name| keywords::find(&[OWN_SERVICE], &name)) {
            Some(keyword) => _ = service.settings.set(keyword, value, at, &mut self.report),
            None if is_variable(name) && !value.contains('\0') => {
                service.environment.push(line.to_owned());
            }
            None => self.report.error(at, "invalid variable", "write NAME=value, without spaces"),
        }
    }

    fn setting(&mut self, number: usize, (word, value): (&str, &str), at: At) {
        let keyword = keywords::find(&[SERVICE, INHERITED, PERIOD], word);
        let kind = keyword.map_or(ValueKind::Period, |(_, kind)| kind);
        let value = self.without_comment(kind, value, at);
        let Watch { name: watch, services, .. } = &mut self.plan.watches[number];
        let Some(service) = services.last_mut() else { return };
        if word == "period" {
            let label = value.split_once(':').filter(|(label, _)| is_tag(label.trim()));
            let (name, when) = label.unwrap_or((value, value));
            return service.add_period((name.trim(), when.trim()), at, &mut self.report);
        }
        let Some(keyword) = keyword else {
            let known = [keywords::names(&[SERVICE, INHERITED, PERIOD]), vec!["service", "period"]];
            let fix = did_you_mean(word, &known.concat(), "remove the line");
            return self.report.error(at, format!("unknown keyword `{word}`"), fix);
        };
        let period = keywords::find(&[PERIOD], word).map(|_| service.periods.len());
        let owner = format!("{watch} {} {period:?}", service.name);
        let settings = match (keywords::find(&[PERIOD], word), service.periods.last_mut()) {
            (Some(_), Some(period)) => &mut period.settings,
            (Some(_), None) => {
                let message = format!("`{word}` must be inside a period");
                return self.report.error(
                    at,
                    message,
                    "add `period` above it; an empty period means always",
                );
            }
            (None, period) => {
                if period.is_some() {
                    let message = format!("mon rejects `{word}` after a period; Latido accepts it");
                    self.report.warning(at, message, "move it above the first period");
                }
                &mut service.settings
            }
        };
        if settings.set(keyword, value, at, &mut self.report) {
            let command = keywords::alert(value).1;
            self.places.insert(format!("{watch} {} {command}", service.name), at);
            self.note(word, value, at);
            if kind != ValueKind::Alerts {
                self.once(owner, word, at);
            }
        }
    }

    /// Strips a trailing comment. mon reads it as part of the value, and usually rejects the line.
    fn without_comment<'a>(&mut self, kind: ValueKind, value: &'a str, at: At) -> &'a str {
        let is_free = matches!(kind, ValueKind::Text | ValueKind::Command | ValueKind::Alerts);
        let Some((value, _)) = value.split_once('#').filter(|_| !is_free) else { return value };
        let message = "mon does not support trailing comments; Latido does";
        self.report.warning(at, message, "put it on its own line");
        value.trim_end()
    }

    /// Warns once about each case where Latido follows mon's manual and mon 1.3.6 does not.
    fn note(&mut self, keyword: &str, value: &str, at: At) {
        let difference = match keyword {
            _ if keyword.ends_with("depend") && depend::lacks_operator(value) => {
                "all of these must be healthy; mon 1.3.6 cannot parse this and never alerts"
            }
            "alertdepend" => "alerts are sent while this holds; mon 1.3.6 never sends them",
            "upalertafter" => "shorter failures end without an upalert; mon 1.3.6 sends it",
            "dep_memory" => {
                "a dependency counts as failed this long after a failure; mon 1.3.6 ignores it"
            }
            "unack_summary" if value.is_empty() => "this enables it; mon 1.3.6 rejects it",
            "no_comp_alerts" => {
                "every recovery sends an upalert; mon 1.3.6 sends only one between two alerts"
            }
            "alertevery" if value.ends_with("strict") => {
                "an upalert does not reset this interval; in mon 1.3.6 it does"
            }
            _ => return,
        };
        if !self.noted.contains(&difference) {
            self.noted.push(difference);
            self.report.warning(at, difference, "nothing to do: Latido follows mon's manual");
        }
    }
}

impl Service {
    /// Adds a period. A period with an invalid time specification always applies.
    pub(crate) fn add_period(
        &mut self,
        (name, mut when): (&str, &str),
        at: At,
        report: &mut Diagnostics,
    ) {
        if let Err(fix) = keywords::judge(ValueKind::Period, when) {
            report.error(at, format!("invalid period `{when}`"), fix);
            when = "";
        }
        let mut name = name.to_owned();
        if self.periods.iter().any(|known| known.name == name) {
            let fix = "give each its own label: `period day: hr {8-19}`, or `name = \"day\"`";
            report.error(at, "duplicate period in this service", fix);
        }
        while self.periods.iter().any(|known| known.name == name) {
            name.push('+');
        }
        self.periods.push(Period { name, when: when.to_owned(), ..Period::default() });
    }
}

/// Reads the file, through m4 if its name ends in `.m4`. Invalid UTF-8 is read as Latin-1.
/// `by_root` is whether the programs named in the file run as root.
fn text_of(path: &Path, by_root: bool) -> Result<String, String> {
    let files::Content { mut bytes, .. } = files::read_up_to(path, LARGEST)?;
    let is_made = path.extension().is_some_and(|end| end == "m4");
    // Require a trusted file if it runs programs as root, or goes through m4 (`syscmd`).
    if by_root || is_made {
        permissions::reject_untrusted(path)
            .map_err(|why| format!("a program in this file {why}"))?;
    }
    if is_made {
        bytes = m4::expand(path, LARGEST)?;
    }
    let latin = |error: std::string::FromUtf8Error| {
        error.as_bytes().iter().map(|byte| char::from(*byte)).collect()
    };
    Ok(String::from_utf8(bytes).unwrap_or_else(latin))
}

/// Splits a line into its first word and the rest.
fn split(line: &str) -> (&str, &str) {
    let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    (word, rest.trim_start())
}

/// Splits `text` into words, stopping at a comment.
fn list(text: &str) -> Vec<String> {
    let words = text.split_whitespace().take_while(|word| !word.starts_with('#'));
    words.map(str::to_owned).collect()
}

/// Whether this is a valid variable name for monitors and alerts.
pub(crate) fn is_variable(name: &str) -> bool {
    let fits = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
    name.starts_with(|c: char| !c.is_ascii_digit()) && name.chars().all(fits)
}
