//! The parser for `haresources`. Each line defines a group: the preferred node, then the resources.
use super::ConfigWord;
use super::hacf::HaCf;
use super::script_replacements::{self, Scripts};
use super::spelling::{self, misspelt};
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::raw::{RawGroup, RawResource};
use latido_config::{AddressConfig, Failback, Monitoring, ResourceSpec, values};
use latido_config::{did_you_mean, suggest};
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};

/// Agents that Latido replaces with its built-in address resource.
pub(super) const ADDRESS_AGENTS: [&str; 3] = ["IPaddr", "IPaddr2", "IPv6addr"];
/// The resource scripts shipped with Heartbeat and DRBD.
pub(super) const AGENTS: [&str; 25] = [
    "IPaddr",
    "IPaddr2",
    "IPv6addr",
    "SendArp",
    "IPsrcaddr",
    "portblock",
    "Filesystem",
    "LVM",
    "drbddisk",
    "drbdupper",
    "apache",
    "MailTo",
    "Xinetd",
    "Raid1",
    "ServeRAID",
    "LinuxSCSI",
    "db2",
    "WAS",
    "ids",
    "ICP",
    "Delay",
    "AudibleAlarm",
    "WinPopup",
    "OCF",
    "LVM-activate",
];
/// The directories that contain systemd units.
const UNIT_DIRS: [&str; 4] = [
    "/etc/systemd/system",
    "/run/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];
/// The hint for an IPv4 address that does not have four octets.
const FOUR_NUMBERS: &str =
    "an address is written as 192.168.0.20/24/eth0: four numbers, the mask, the interface";
/// The maximum word length, in bytes.
const WORD_MAX: usize = 255;

/// Parses a `haresources` file. `file` identifies it in diagnostics.
pub(super) fn parse(
    text: &str,
    file: usize,
    hacf: &HaCf,
    scripts: &Scripts,
    report: &mut Diagnostics,
) -> Vec<RawGroup> {
    let mut groups = Vec::new();
    let mut above = None;
    for ResourceLine { words, indented } in logical_lines(text, file, report) {
        let words: Vec<ConfigWord> =
            words.iter().map(|word| ConfigWord { text: &word.value, at: word.at }).collect();
        // A name followed by an address is meant as a node, even if indented.
        let indented = indented && above.is_some() && !words.iter().any(is_address);
        if is_rest(&words, indented, hacf, scripts) {
            report_rest(&words, above, hacf, scripts, report);
        } else {
            groups.extend(read_group(&words, hacf, scripts, report));
        }
        above = words.last().map(|word| report.line(word.at));
    }
    groups
}

fn is_address(word: &ConfigWord) -> bool {
    let (agent, _) = word.text.split_once("::").unwrap_or_default();
    ADDRESS_AGENTS.contains(&agent) || looks_like_address(word.text)
}

/// A logical line, with its continuations joined.
struct ResourceLine {
    words: Vec<Located<String>>,
    /// Whether the line starts with whitespace.
    indented: bool,
}

/// Whether a line starts with a resource, and so probably continues the previous line.
fn is_rest(words: &[ConfigWord], indented: bool, hacf: &HaCf, scripts: &Scripts) -> bool {
    let Some(first) = words.first() else { return false };
    let text = first.text;
    let name = text.to_ascii_lowercase();
    let mut nodes = hacf.nodes.iter().map(|node| node.value.as_str());
    if nodes.clone().any(|node| node == name) {
        return false;
    }
    if text.contains("::") || text.starts_with('/') || looks_like_address(text) {
        return true;
    }
    let known = indented || AGENTS.contains(&text) || is_service(text, scripts);
    known && suggest(&name, &mut nodes).is_none()
}

fn report_rest(
    words: &[ConfigWord],
    above: Option<usize>,
    hacf: &HaCf,
    scripts: &Scripts,
    report: &mut Diagnostics,
) {
    let Some(first) = words.first() else { return };
    let node = hacf.nodes.first().map_or("NODE", |node| &node.value);
    let message = format!("`{}` is a resource, but a line must start with a node", first.text);
    let fix = match above {
        Some(line) => format!(
            "if it continues the line above, end line {line} with ` \\`; otherwise put its node \
             first: `{node} {}`",
            first.text
        ),
        None => format!("put its node first: `{node} {}`", first.text),
    };
    report.error(first.at, message, fix);
    // Report any other errors in the line too.
    read_resources(words, node, scripts, report);
}

/// The words of each line. Lines that end in `\` are joined first, with no space inserted.
fn logical_lines(text: &str, file: usize, report: &mut Diagnostics) -> Vec<ResourceLine> {
    let mut lines = Vec::new();
    let mut words: Vec<Located<String>> = Vec::new();
    let mut indented = false;
    // Whether the next line's first word is joined to the previous word.
    let mut glued = false;
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let start = offset;
        offset += line.len();
        let bare = line.trim_end_matches(['\n', '\r']);
        let content = &bare[..bare.find('#').unwrap_or(bare.len())];
        let end = content.trim_end();
        let continued = end.ends_with('\\');
        if continued && end.len() < content.len() {
            let message = "a `\\` continues a line only as its very last character";
            let at = At::span(file, start + end.len() - 1, start + end.len());
            let fix = "remove any spaces or comment after it";
            // A backslash attached to a word is a valid part of it, so only warn about that.
            match end.strip_suffix('\\').is_some_and(|rest| rest.trim_end() == rest) {
                true => report.warning(at, message, fix),
                false => report.error(at, message, fix),
            }
        }
        let content = if continued { &end[..end.len() - 1] } else { content };
        if words.is_empty() {
            indented = content.starts_with(|c: char| c.is_ascii_whitespace());
        }
        let mut position = 0;
        for piece in content.split_inclusive(|c: char| c.is_ascii_whitespace()) {
            let word = piece.trim_end_matches(|c: char| c.is_ascii_whitespace());
            let from = start + position;
            position += piece.len();
            if word.is_empty() {
                glued = false;
                continue;
            }
            match words.last_mut() {
                Some(last) if glued => last.value.push_str(word),
                _ => {
                    let at = At::span(file, from, from + word.len());
                    words.push(Located::new(word.to_string(), at));
                }
            }
            // A word at the very end of a continued line is joined to the start of the next line.
            glued = continued && piece.len() == word.len();
        }
        if !continued {
            glued = false;
            if !words.is_empty() {
                lines.push(ResourceLine { words: std::mem::take(&mut words), indented });
            }
        }
    }
    if !words.is_empty() {
        lines.push(ResourceLine { words, indented });
    }
    lines
}

fn read_group(
    words: &[ConfigWord],
    hacf: &HaCf,
    scripts: &Scripts,
    report: &mut Diagnostics,
) -> Option<RawGroup> {
    let (node, words) = words.split_first()?;
    let name = node.text.to_ascii_lowercase();
    let known: Vec<&str> = hacf.nodes.iter().map(|node| node.value.as_str()).collect();
    // An empty node list has already been reported.
    if !known.contains(&name.as_str()) && !known.is_empty() {
        let all = format!("start the line with a node from ha.cf: {}", known.join(", "));
        let message = format!("unknown node `{}`", node.text);
        report.error(node.at, message, did_you_mean(&name, &known, &all));
    }
    if words.is_empty() {
        report.warning(node.at, "this line has no resources and no effect", "remove it");
        return None;
    }
    let resources = read_resources(words, node.text, scripts, report);
    let first = &words[0];
    let key = match resources.first().map(|resource| &resource.kind) {
        Some(ResourceSpec::Address(address)) => address.address.to_string(),
        _ => first.text.to_string(),
    };
    let others = hacf.nodes.iter().filter(|other| other.value != name);
    let mut prefer = vec![Located::new(name.clone(), node.at)];
    prefer.extend(others.map(|other| Located::new(other.value.clone(), node.at)));
    // An unknown node and invalid resources have already been reported.
    if !known.contains(&name.as_str()) || resources.is_empty() {
        return None;
    }
    Some(RawGroup {
        name: Located::new(key, first.at),
        prefer,
        failback: hacf.failback.unwrap_or(Failback::Auto),
        resources,
        needs: Vec::new(),
        tracks: Vec::new(),
        notify: Vec::new(),
        objective: None,
        ignore_ports: Vec::new(),
        tickle: None,
    })
}

fn read_resources(
    mut words: &[ConfigWord],
    node: &str,
    scripts: &Scripts,
    report: &mut Diagnostics,
) -> Vec<RawResource> {
    let read = |word: &ConfigWord, report: &mut Diagnostics| {
        let mut resource = RawResource {
            at: word.at,
            written: word.text.to_owned(),
            kind: read_resource(*word, node, scripts, report)?,
            start_timeout: None,
            stop_timeout: None,
            monitoring: Monitoring::default(),
            checks: Vec::new(),
            replaces: None,
        };
        script_replacements::replace(&mut resource, scripts, report);
        Some(resource)
    };
    let mut resources = Vec::new();
    while let Some(word) = words.first() {
        let found = misspelt(words);
        let (taken, rest) = words.split_at(found.as_ref().map_or(1, |found| found.words));
        words = rest;
        let Some(found) = found else {
            resources.extend(read(word, report));
            continue;
        };
        // If the misspelt words still parse, block only this group instead of rejecting the file.
        let mut aside = Diagnostics::default();
        let literally: Vec<_> = taken.iter().filter_map(|word| read(word, &mut aside)).collect();
        let slashes = taken.iter().filter(|word| word.text == "/").count();
        if aside.errors() > 0 || slashes > 1 {
            report.error(word.at, found.message, found.fix);
        } else {
            report.stops_group(word.at, found.message, found.fix);
            resources.extend(literally);
        }
    }
    script_replacements::name_superfluous(&resources, report);
    resources
}

fn read_resource(
    word: ConfigWord,
    node: &str,
    scripts: &Scripts,
    report: &mut Diagnostics,
) -> Option<ResourceSpec> {
    if word.text.len() > WORD_MAX || word.text.contains(char::is_control) {
        report.error(word.at, "invalid resource name", "at most 255 bytes of printable text");
        return None;
    }
    if looks_like_address(word.text) {
        return read_address(word, 0, node, report).map(ResourceSpec::Address);
    }
    let (agent, rest) = match word.text.split_once("::") {
        Some((agent, rest)) => (agent, Some(rest)),
        None => (word.text, None),
    };
    if ADDRESS_AGENTS.contains(&agent) {
        if rest.is_none_or(str::is_empty) {
            let message = format!("{agent} has no address");
            report.error(word.at, message, format!("`{agent}::192.168.0.20/24/eth0`"));
            return None;
        }
        return read_address(word, agent.len() + 2, node, report).map(ResourceSpec::Address);
    }
    let odd = agent.is_empty() || agent.starts_with('-');
    if odd || (agent.contains('/') && !agent.starts_with('/')) {
        let message = format!("`{}` is neither a script nor an address", word.text);
        let fix = if odd {
            "give a script name".to_string()
        } else if agent.split('/').any(values::looks_numeric) {
            FOUR_NUMBERS.to_string()
        } else {
            format!("separate resources with a space: `{}`", agent.replace('/', " "))
        };
        report.error(word.at, message, fix);
        return None;
    }
    check_agent(word, agent, rest.is_some(), node, scripts, report)?;
    let script_dirs = scripts.dirs.clone();
    if rest.is_none() && !agent.starts_with('/') {
        let name = agent.strip_suffix(".service").unwrap_or(agent);
        if name.is_empty() {
            report.error(
                word.at,
                "the service name is missing",
                "write its name before `.service`",
            );
            return None;
        }
        return Some(ResourceSpec::Service { name: name.to_string(), script_dirs });
    }
    // Empty arguments are dropped, as in Heartbeat.
    let args = rest.unwrap_or("").split("::").filter(|arg| !arg.is_empty());
    let args = args.map(str::to_string).collect();
    Some(ResourceSpec::Script { script: PathBuf::from(agent), args, script_dirs })
}

/// Matches Heartbeat's address shorthand and near misses, and also IPv6, which Heartbeat did not.
pub(super) fn looks_like_address(text: &str) -> bool {
    let first = text.split('/').next().unwrap_or("");
    let dotted = first.split('.').count() == 4
        && first.split('.').all(|part| part.starts_with(|c: char| c.is_ascii_digit()));
    dotted || first.parse::<IpAddr>().is_ok()
}

/// Parses `address[/bits[/(interface[:label]|broadcast)[/broadcast]]]`, starting at byte `skip` of
/// `word`.
fn read_address(
    word: ConfigWord,
    skip: usize,
    node: &str,
    report: &mut Diagnostics,
) -> Option<AddressConfig> {
    let spec = &word.text[skip..];
    let part_at = |part: &str, offset: usize| word.at.part(skip + offset, part.len());
    let mut parts = Vec::new();
    let mut offset = 0;
    for part in spec.split('/') {
        parts.push((part, part_at(part, offset)));
        offset += part.len() + 1;
    }
    let (text, at) = parts[0];
    let Ok(address) = text.parse::<IpAddr>() else {
        // The report adds its own hint if leading zeros are the only error.
        let fix = match values::explain_zeros(text) {
            Some(_) => "",
            None => "such as 192.168.0.20 or 192.168.0.20/24/eth0",
        };
        report.error(at, format!("invalid address `{text}`"), fix);
        return None;
    };
    let mut found = AddressConfig::new(address);
    if let Some((bits, at)) = parts.get(1).filter(|part| !part.0.is_empty()) {
        match values::prefix(bits, address) {
            Ok(bits) => found.prefix = Some(bits),
            Err(fix) => {
                report.error(
                    *at,
                    format!("invalid prefix length `{bits}`"),
                    glued(&parts, 1, word, node).unwrap_or(fix),
                );
            }
        }
    }
    let mut rest = 2;
    if let Some((device, at)) = parts.get(2)
        && !device.starts_with(|c: char| c.is_ascii_digit())
    {
        rest = 3;
        let interface = device.split(':').next().unwrap_or("");
        if device.is_empty() {
        } else if let Err(fix) = values::interface(interface) {
            report.error(*at, format!("invalid interface name `{device}`"), fix);
        } else {
            found.interface = Some(interface.to_string());
            found.label = (interface != *device).then(|| device.to_string());
        }
    }
    if let Some((broadcast, at)) = parts.get(rest).filter(|part| !part.0.is_empty()) {
        match broadcast.parse::<Ipv4Addr>() {
            Ok(address) => found.broadcast = Some(IpAddr::V4(address)),
            Err(_) => {
                let message = format!("expected a broadcast address, found `{broadcast}`");
                let fix = glued(&parts, rest, word, node)
                    .unwrap_or_else(|| "write one such as 192.168.0.255, or remove it".to_owned());
                report.error(*at, message, fix);
            }
        }
    }
    if let Some((extra, at)) = parts.get(rest + 1) {
        let fix = glued(&parts, rest + 1, word, node).unwrap_or_else(|| "remove it".to_owned());
        report.error(*at, format!("unexpected extra part `{extra}`"), fix);
    }
    Some(found)
}

/// Suggests the corrected line if a service was joined to the address with `/`.
fn glued(parts: &[(&str, At)], from: usize, word: ConfigWord, node: &str) -> Option<String> {
    let services: Vec<&str> = parts.get(from..)?.iter().map(|part| part.0).collect();
    if services.iter().any(|name| !name.starts_with(|c: char| c.is_ascii_alphabetic())) {
        return None;
    }
    let address: Vec<&str> = parts[..from].iter().map(|part| part.0).collect();
    let agent = match word.text.split_once("::") {
        Some((agent, _)) => {
            format!("{}::", suggest(agent, ADDRESS_AGENTS).unwrap_or(agent))
        }
        None => String::new(),
    };
    let address = address.join("/");
    Some(format!(
        "separate resources with a space: `{node} {agent}{address} {}`",
        services.join(" ")
    ))
}

fn is_unit(name: &str) -> bool {
    let unit = format!("{}.service", name.strip_suffix(".service").unwrap_or(name));
    UNIT_DIRS.iter().any(|dir| Path::new(dir).join(&unit).exists())
}

pub(super) fn is_service(name: &str, scripts: &Scripts) -> bool {
    !name.contains('/') && (scripts.has(name) || is_unit(name))
}

/// Reports a script that is not in the search directories; `None` if its name is clearly a typo.
fn check_agent(
    word: ConfigWord,
    agent: &str,
    has_args: bool,
    node: &str,
    scripts: &Scripts,
    report: &mut Diagnostics,
) -> Option<()> {
    let found =
        if agent.starts_with('/') { Path::new(agent).is_file() } else { scripts.has(agent) };
    if found || AGENTS.contains(&agent) {
        return Some(());
    }
    let at = word.at.part(0, agent.len());
    let meant = suggest(agent, AGENTS).filter(|meant| {
        // `apache2` is a distinct service, not a typo for `apache`.
        agent.trim_end_matches(|c: char| c.is_ascii_digit()) != *meant
    });
    if let (Some(meant), true) = (meant, has_args) {
        let message = format!("unknown agent `{agent}`");
        report.error(at, message, format!("did you mean `{meant}`?"));
        if ADDRESS_AGENTS.contains(&meant) {
            // Check its address too, to report all errors at once.
            read_address(word, agent.len() + 2, node, report);
        }
        return None;
    }
    if !has_args && is_unit(agent) {
        return Some(());
    }
    if values::looks_numeric(agent) {
        report.stops_group(at, format!("invalid address `{agent}`"), FOUR_NUMBERS);
        return Some(());
    }
    let kind = if has_args || agent.starts_with('/') { "script" } else { "service" };
    let message = format!("the {kind} `{agent}` is not on this machine");
    // Block the group if the word cannot be a service name. A valid name may just not be installed
    // on this node.
    if let Some(fix) = spelling::service(agent) {
        report.stops_group(at, message, fix);
        return Some(());
    }
    let fix = match meant {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => {
            "install it or check its name; the group cannot start on a node without it".to_string()
        }
    };
    report.warning(at, message, fix);
    Some(())
}
