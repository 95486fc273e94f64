//! The `--ldirectord` option of `latido check`, `migrate` and `balance rules`.
use crate::cli::check::output::{plural, verdict};
use latido_config::{BalanceConfig, NodeConfig, colours, print_all};
use latido_import::{read_ldirectord_cf, system_lookup};
use latido_messages::printable;
use std::path::Path;
use std::process::ExitCode;

/// Reads an `ldirectord.cf`, and prints its diagnostics to stderr. Returns `None` if the file has
/// errors.
pub(super) fn load(path: &Path) -> Option<BalanceConfig> {
    let (config, found) = read_ldirectord_cf(path, system_lookup);
    print_all(&found);
    if config.is_none() {
        super::complain(format_args!("{} has errors: correct them first", path.display()));
    }
    config
}

/// Runs `latido check --ldirectord`. Exits with 1 if the file has errors, and otherwise with 0.
pub(super) fn check(path: &Path, json: bool) -> ExitCode {
    let (config, found) = read_ldirectord_cf(path, system_lookup);
    let (ok, services) = (config.is_some(), config.unwrap_or_default().services);
    let text = if json {
        let names = services.iter().map(|service| service.rule.key.to_string()).collect();
        super::mon::file_json(path, "ldirectord", names, &found)
    } else {
        let styled = colours(&std::io::stdout());
        let mut text: String = found.iter().map(|found| found.render(styled) + "\n\n").collect();
        for service in &services {
            let (rule, servers) = (&service.rule, plural(service.servers.len(), "server"));
            text += &format!("balance   {}: {servers}, scheduler {}\n", rule.key, rule.scheduler);
        }
        text + &verdict(path, &found)
    };
    if super::show(&text) && ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// `latido migrate --ldirectord`: the tables go to stdout, everything else to stderr.
pub(super) fn migrate(path: &Path, group: Option<&str>) -> ExitCode {
    let Some(mut config) = load(path) else { return ExitCode::FAILURE };
    let origin = printable(&path.to_string_lossy());
    let mut text = format!("# Services from {origin}. Add them to latido.toml on every node.\n");
    // Remove the services from `config`, so that `tables` keeps the default for connection sync.
    for mut service in std::mem::take(&mut config.services) {
        service.group = group.unwrap_or_default().to_owned();
        text += &service.table();
    }
    if super::show(&(text + &config.tables())) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// For `latido migrate --ha-dir`: prints how to convert an ldirectord that still runs as a script.
pub(super) fn suggest_built_in(config: &NodeConfig) {
    let mut all = config.groups.iter().flat_map(|group| &group.resources);
    if all.any(|it| it.replaces.is_none() && it.name.split("::").next() == Some("ldirectord")) {
        eprintln!(
            "the output still runs ldirectord: to convert its file to [[balance]] tables, add \
             `env LATIDO_LDIRECTORD=builtin` to ha.cf and migrate again"
        );
    }
}
