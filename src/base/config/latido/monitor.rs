//! `[monitor]` and `[[watch]]`: monitored services, configured with mon's keywords.
use super::checks;
use super::table::TomlTable;
use crate::diagnostic::{Diagnostics, Located};
use crate::monitor::keywords::{
    self, GLOBAL, INHERITED, Keywords, OWN_GLOBAL, OWN_SERVICE, PERIOD, SERVICE, TAG, ValueKind,
    is_tag,
};
use crate::monitor::{MonPlan, MonSettings, Service, Watch, is_variable};
use std::path::Path;
use toml::de::{DeTable, DeValue};

pub(super) const OF_SERVICE: [Keywords; 3] = [SERVICE, INHERITED, OWN_SERVICE];
/// The keys of a service that are not mon-style keywords.
pub(super) const SERVICE_PARTS: [&str; 5] = ["name", "check", "environment", "notify", "period"];

/// Reads `[monitor]` and every `[[watch]]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> MonPlan {
    let mut plan = MonPlan::default();
    if let Some(table) = document.table("monitor", "[monitor]", report) {
        plan.settings = settings(&table, &[GLOBAL, OWN_GLOBAL], &["alias", "view"], report);
        super::web::path(&table, "mon_cf", report);
        plan.aliases = lists(&table.tables("alias", "[[monitor.alias]]", report), "lines", report);
        plan.views = lists(&table.tables("view", "[[monitor.view]]", report), "watches", report);
    }
    for table in document.tables("watch", "[[watch]]", report) {
        let Some(watch) = watch(&table, report) else { continue };
        match plan.watch(&watch.name) {
            Some(_) => report.error(table.at("name"), "duplicate watch name", "rename one"),
            None => plan.watches.push(watch),
        }
    }
    plan
}

/// Parses a plan written by [`MonPlan::tables`].
///
/// # Errors
/// The first error in the text.
pub fn plan_of(text: &str) -> Result<MonPlan, String> {
    let mut report = Diagnostics::default();
    let file = report.file(Path::new("the watches"), text);
    let document = DeTable::parse(text).map_err(|fault| fault.message().to_owned())?;
    let plan = read(&TomlTable::document(document.get_ref(), file), &mut report);
    let error = report.finish().into_iter().find(|found| found.is_error());
    error.map_or(Ok(plan), |error| Err(error.to_string()))
}

fn watch(table: &TomlTable, report: &mut Diagnostics) -> Option<Watch> {
    let name = name(table, report)?;
    let hosts = table.has("hosts").then(|| texts(table, "hosts", report));
    for host in hosts.iter().flatten() {
        if host.value.is_empty() || host.value.contains(char::is_whitespace) {
            let fix = "use one string per host: [\"www\", \"192.168.0.7\"]";
            report.error(host.at, format!("`{}` is not a valid host", host.value), fix);
        }
    }
    let hosts = hosts.map(|hosts| hosts.into_iter().map(|host| host.value).collect());
    let hosts = hosts.unwrap_or_else(|| vec![name.clone()]);
    let mut watch = Watch { name, hosts, services: Vec::new() };
    if ["check", "monitor", "traptimeout"].iter().any(|key| table.has(key)) {
        // A watch with a single service needs no service table; the service takes the watch's name.
        watch.services.extend(service(table, &MonSettings::default(), &["hosts"], report));
        return Some(watch);
    }
    let shared = settings(table, &OF_SERVICE, &["name", "hosts", "service"], report);
    for table in table.tables("service", "[[watch.service]]", report) {
        let Some(service) = service(&table, &shared, &[], report) else { continue };
        match watch.services.iter().any(|known| known.name == service.name) {
            true => report.error(table.at("name"), "duplicate service name", "rename one"),
            false => watch.services.push(service),
        }
    }
    Some(watch)
}

/// Reads a service. `shared`: the settings inherited from the watch. `others`: further allowed
/// keys.
fn service(
    table: &TomlTable,
    shared: &MonSettings,
    others: &[&str],
    report: &mut Diagnostics,
) -> Option<Service> {
    let mut service = Service { name: name(table, report)?, ..Service::default() };
    service.settings = settings(table, &OF_SERVICE, &[&SERVICE_PARTS, others].concat(), report);
    service.settings.inherit(shared);
    service.check = checks::of_watch(table, report);
    if table.has("check") && table.has("monitor") {
        let fix = "remove one, or define two services";
        report.error(table.at("monitor"), "both `check` and `monitor` are set", fix);
    }
    for Located { value, at } in texts(table, "environment", report) {
        match value.split_once('=').filter(|(name, _)| is_variable(name)) {
            Some(_) => service.environment.push(value),
            None => report.error(at, "invalid environment variable", "write \"NAME=value\""),
        }
    }
    for table in table.tables("period", "[[watch.service.period]]", report) {
        let when = table.string("when", report).map_or(String::new(), |when| when.value);
        let name = table.string("name", report).map_or(when.clone(), |name| name.value);
        service.add_period((&name, &when), table.at("when"), report);
        let settings = settings(&table, &[PERIOD], &["name", "when"], report);
        service.periods.last_mut()?.settings = settings;
    }
    if table.boolean("notify", report).unwrap_or(service.periods.is_empty()) {
        // Notify on failure, when the set of failed hosts changes, daily, and on recovery.
        let fall = service.check.as_ref().map_or(1, |check| check.fall).to_string();
        let defaults =
            [("alert", "notify.alert"), ("upalert", "notify.alert"), ("alertevery", "1d")];
        service.add_period(("notify", ""), table.at("notify"), report);
        let settings = &mut service.periods.last_mut()?.settings;
        for (keyword, value) in defaults.into_iter().chain([("alertafter", fall.as_str())]) {
            settings.set(keywords::find(&[PERIOD], keyword)?, value, table.at, report);
        }
    }
    Some(service)
}

fn name(table: &TomlTable, report: &mut Diagnostics) -> Option<String> {
    if !table.has("name") {
        report.error(table.at, "`name` is missing", "add `name = \"…\"`");
    }
    let name = table.string("name", report)?;
    if !is_tag(&name.value) {
        report.error(name.at, format!("`{}` is not a valid name", name.value), TAG);
    }
    Some(name.value)
}

/// Reads tables that have a name and a list of strings.
fn lists(
    tables: &[TomlTable],
    key: &'static str,
    report: &mut Diagnostics,
) -> Vec<(String, Vec<String>)> {
    let one = |table: &TomlTable| {
        table.only(&["name", key], report);
        let items = texts(table, key, report).into_iter().map(|item| item.value).collect();
        Some((name(table, report)?, items))
    };
    tables.iter().filter_map(one).collect()
}

/// Reads a string or a list of strings.
fn texts(table: &TomlTable, key: &'static str, report: &mut Diagnostics) -> Vec<Located<String>> {
    match table.value(key).map(|value| value.value) {
        Some(DeValue::String(_)) => table.string(key, report).into_iter().collect(),
        _ => table.strings(key, report).unwrap_or_default(),
    }
}

/// Reads the keywords of a table; the keys in `others` are also allowed.
fn settings(
    table: &TomlTable,
    known: &[Keywords],
    others: &[&str],
    report: &mut Diagnostics,
) -> MonSettings {
    table.only(&[&keywords::names(known), others].concat(), report);
    let mut settings = MonSettings::default();
    for &(key, kind) in known.iter().flat_map(|keywords| *keywords) {
        let Some(value) = table.value(key) else { continue };
        let values = match value.value {
            DeValue::Boolean(yes) if kind == ValueKind::Flag => vec![yes.to_string()],
            DeValue::Integer(number) => vec![number.to_string()],
            _ => texts(table, key, report).into_iter().map(|text| text.value).collect(),
        };
        // Join lists of hosts and directories, because mon's syntax has them on one line.
        let values = match (kind, key) {
            (ValueKind::Alerts, _) => values,
            (_, "mondir" | "alertdir") => vec![values.join(":")],
            (ValueKind::Command, _) if values.len() > 1 => {
                let fix = "use mon's syntax: \"tcp.monitor -p 631\"";
                report.error(table.at(key), format!("`{key}` must be a single string"), fix);
                Vec::new()
            }
            _ => vec![values.join(" ")],
        };
        for text in values {
            settings.set((key, kind), &text, table.at(key), report);
        }
    }
    settings
}
