//! The reader of `[[ddns]]`.
use super::table::{TomlTable, keys_of};
use super::web::{enclosed, group_names, path, word};
use super::webhook::warn_of_unsent_parts;
use crate::ddns::{Ddns, DdnsFamily, DdnsProvider, TsigAlgorithm};
use crate::diagnostic::{Diagnostics, Located};
use crate::suggest::did_you_mean;
use crate::url::UrlParts;
use crate::web::Login;
use std::time::Duration;

/// Sanity limit on the number of host names.
const NAMES_MAX: usize = 32;

/// Reads every `[[ddns]]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Vec<Ddns> {
    let tables = document.tables("ddns", "[[ddns]]", report);
    let all: Vec<Ddns> =
        tables.iter().filter_map(|table| read_one(table, document, report)).collect();
    let names: usize = all.iter().map(|one| one.names.len()).sum();
    if names > NAMES_MAX {
        let at = document.at("ddns");
        report.error(at, format!("more than {NAMES_MAX} names"), "use aliases (CNAME) for some");
    }
    all
}

fn read_one(table: &TomlTable, document: &TomlTable, report: &mut Diagnostics) -> Option<Ddns> {
    table.only(keys_of("[[ddns]]"), report);
    let words = DdnsProvider::ALL.map(|(word, ..)| word);
    let Some(written) = word(table, "provider", &words, report) else {
        if !table.has("provider") {
            let fix = format!("add `provider = \"noip\"`: one of {}", words.join(", "));
            report.error(table.at, "`provider` is missing", fix);
        }
        return None;
    };
    let provider = DdnsProvider::ALL.iter().find(|(word, ..)| *word == written)?.1;
    let choose = |written: Option<&str>, usual: DdnsFamily| {
        let found = DdnsFamily::ALL.iter().find(|(word, _)| Some(*word) == written);
        found.map_or(usual, |(_, family)| *family)
    };
    let family = word(table, "family", &DdnsFamily::ALL.map(|(word, _)| word), report);
    let algorithm = word(table, "algorithm", &TsigAlgorithm::ALL.map(|(word, _)| word), report);
    if provider != DdnsProvider::NameServer && table.has("algorithm") {
        let message = format!("`algorithm` does not apply to {written}");
        report.error(table.at("algorithm"), message, "remove it");
    }
    let every = table.duration("every", report);
    if let Some(every) = &every
        && !(Duration::from_secs(10)..=Duration::from_secs(86_400)).contains(&every.value)
    {
        report.error(every.at, "`every` is out of range", "from 10s to 24h");
    }
    let (names, server) = (names(table, report), server(table, provider, report));
    let (login, group) = (login(table, provider, report), group(table, document, report));
    Some(Ddns {
        provider,
        server: server?,
        names,
        login: login?,
        group: group?,
        family: choose(family, DdnsFamily::V4),
        every: every.map_or(Ddns::EVERY, |every| every.value),
        ask: ask(table, report),
        algorithm: match algorithm {
            Some("hmac-sha512") => TsigAlgorithm::Sha512,
            _ => TsigAlgorithm::Sha256,
        },
        ca: enclosed(table, "ca", report),
    })
}

fn names(table: &TomlTable, report: &mut Diagnostics) -> Vec<String> {
    let sample = "for example `names = [\"office.example.org\"]`";
    let written = table.strings("names", report).unwrap_or_default();
    if written.is_empty() && (!table.has("names") || table.strings("names", report).is_some()) {
        report.error(table.at, "no host name to update: `names` is missing", sample);
    }
    let mut names: Vec<String> = Vec::new();
    for Located { value, at } in written {
        let name = value.trim_end_matches('.').to_ascii_lowercase();
        if !is_name(&name) {
            report.error(at, format!("`{value}` is not a fully qualified domain name"), sample);
        } else if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Whether `name` is a valid DNS name (RFC 1035, with underscores allowed).
fn is_name(name: &str) -> bool {
    let part = |part: &str| {
        let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        (1..=63).contains(&part.len()) && part.chars().all(plain) && !part.starts_with('-')
    };
    let name = name.strip_prefix("*.").unwrap_or(name);
    name.len() <= 253 && name.contains('.') && name.split('.').all(part)
}

fn server(table: &TomlTable, provider: DdnsProvider, report: &mut Diagnostics) -> Option<String> {
    let is_web = provider != DdnsProvider::NameServer;
    let Some(written) = table.string("server", report) else {
        let usual = provider.usual_server();
        if usual.is_empty() && !table.has("server") {
            let fix = match is_web {
                true => "add `server = \"https://…/nic/update\"`: see the provider's documentation",
                false => "add `server = \"ns1.example.org\"`: the zone's primary name server",
            };
            report.error(table.at, "`server` is missing", fix);
        }
        return (!usual.is_empty()).then(|| usual.to_owned());
    };
    let odd = |c: char| c.is_control() || c.is_whitespace();
    let parts = UrlParts::of(&written.value);
    // For Cloudflare, `server` is a base URL.
    let takes_query = is_web && provider != DdnsProvider::Cloudflare;
    let right = match is_web {
        true => is_web_address(&written.value),
        false => !written.value.is_empty() && !written.value.contains(odd),
    } && (parts.login, parts.fragment) == (None, None)
        && (takes_query || parts.query.is_none());
    if !right || !is_web && written.value.contains('/') {
        let fix = match is_web {
            true => "for example \"https://dyn.example.org/nic/update\", without credentials",
            false => "for example \"ns1.example.org\" or \"10.0.0.1:53\"",
        };
        report.error(written.at, format!("`{}` is not a valid server", written.value), fix);
    } else if is_web {
        warn_of_unsent_parts(&written, report);
    }
    for (name, _) in parts.parameters().filter(|(it, _)| provider.own_parameters().contains(it)) {
        let message = format!("`{name}` in this URL is ignored: Latido sets it itself");
        report.warning(written.at, message, "remove it");
    }
    if is_web && written.value.starts_with("http://") {
        let message = "the password is sent unencrypted";
        report.warning(written.at, message, "use https:// if the server supports it");
    }
    Some(written.value)
}

fn is_web_address(text: &str) -> bool {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    let odd = |c: char| c.is_control() || c.is_whitespace();
    rest.is_some_and(|rest| !rest.is_empty() && !rest.starts_with('/') && !rest.contains(odd))
}

fn login(table: &TomlTable, provider: DdnsProvider, report: &mut Diagnostics) -> Option<Login> {
    let (user, password_file) =
        (table.string("user", report), path(table, "password_file", report));
    let word = provider.word();
    if !provider.has_users() && table.has("user") {
        let fix = "remove it: the token in `password_file` identifies you";
        report.error(table.at("user"), format!("`user` does not apply to {word}"), fix);
    }
    if provider.has_users() && !table.has("user") {
        let fix = match provider {
            DdnsProvider::NameServer => "add `user`: the key's name on the name server",
            DdnsProvider::DeSec => "add `user`: your domain at deSEC",
            _ => "add `user`: your login name at the provider",
        };
        report.error(table.at, format!("`user` is required for {word}"), fix);
        return None;
    }
    if !table.has("password_file") {
        let fix = "add `password_file = \"/etc/latido/ddns\"`: a file that only root can read";
        report.error(table.at, format!("{word} requires a password, token or key"), fix);
    }
    let user = user.map(|user| user.value).unwrap_or_default();
    Some(Login { user, password_file: password_file?, password: String::new() })
}

/// The group whose owner sends the updates; by default the first group.
fn group(table: &TomlTable, document: &TomlTable, report: &mut Diagnostics) -> Option<String> {
    let names = group_names(document);
    let Some(written) = table.string("group", report) else {
        let first = names.first().filter(|_| !table.has("group")).cloned();
        if names.is_empty() {
            let fix = "add a [[group]]: its owner updates the DNS records";
            report.error(table.at, "[[ddns]] requires a group", fix);
        }
        return first;
    };
    if !names.contains(&written.value) {
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let fix = did_you_mean(&written.value, &names, "use the name of a [[group]]");
        report.error(written.at, format!("unknown group \"{}\"", written.value), fix);
    }
    Some(written.value)
}

fn ask(table: &TomlTable, report: &mut Diagnostics) -> Vec<String> {
    let Some(written) = table.strings("ask", report) else {
        return Ddns::ASK.map(str::to_owned).to_vec();
    };
    for page in written.iter().filter(|page| !is_web_address(&page.value)) {
        let message = format!("`{}` is not a valid URL", page.value);
        report.error(page.at, message, "start it with https:// or http://");
    }
    written.iter().for_each(|page| warn_of_unsent_parts(page, report));
    written.into_iter().map(|page| page.value).collect()
}
