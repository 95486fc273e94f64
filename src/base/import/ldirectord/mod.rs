//! The reader of `ldirectord.cf`, following the semantics of ldirectord 4.12
//! (docs/from-ldirectord.md).
mod checks;
mod directives;
mod last_addresses;
mod names;
mod service;
mod syntax;

use latido_config::balance::validate::{RawBalance, check_services};
use latido_config::balance::{SERVERS_MAX, SERVICES_MAX};
use latido_config::diagnostic::{At, Diagnostic, Diagnostics};
use latido_config::{BalanceConfig, virtual_services_of};
use names::HostNames;
use std::path::Path;

pub use last_addresses::remember_host_names;
pub use names::{HostLookup, system_lookup};

/// Maximum number of ldirectord files that one haresources may refer to.
const FILES_MAX: usize = 64;

/// Reads an `ldirectord.cf` by itself; `None` if it has errors. The services have no group.
pub fn read_ldirectord_cf(
    path: &Path,
    lookup: HostLookup,
) -> (Option<BalanceConfig>, Vec<Diagnostic>) {
    let mut report = Diagnostics::default();
    let raw = read(&[(path, "")], lookup, &mut report);
    let services = raw.services.into_iter().map(|written| written.service).collect();
    let config = BalanceConfig {
        services,
        maintenance_dir: raw.maintenance_dir,
        ..BalanceConfig::default()
    };
    ((report.errors() == 0).then_some(config), report.finish())
}

/// Reads and validates files, each with the name of its group.
pub(super) fn read(
    files: &[(&Path, &str)],
    lookup: HostLookup,
    report: &mut Diagnostics,
) -> RawBalance {
    let (mut raw, mut names) = (RawBalance::default(), HostNames::new(lookup));
    let (errors, mut servers) = (report.errors(), 0);
    if let Some((path, _)) = files.get(FILES_MAX) {
        let at = At::file(report.file(path, ""));
        report.error(at, format!("more than {FILES_MAX} ldirectord files"), "merge some");
    }
    for (path, group) in files.iter().take(FILES_MAX) {
        let (globals, sections) = syntax::read(path, report);
        if let Some(dir) = globals.get("maintenancedir") {
            let first = raw.maintenance_dir.get_or_insert_with(|| dir.value.clone().into());
            if first != Path::new(&dir.value) {
                let message = format!("only one `maintenancedir` is used: {}", first.display());
                report.warning(dir.at, message, "name the same directory in all files");
            }
        }
        for section in &sections {
            // Stop reading once over a limit; `check_services` reports the error.
            if servers > SERVERS_MAX || raw.services.len() > SERVICES_MAX {
                break;
            }
            if let Some(mut written) = service::read(section, &globals, &mut names, report) {
                servers += written.service.servers.len();
                written.service.group = (*group).to_owned();
                raw.services.push(written);
            }
        }
    }
    check_services(&raw.services, report);
    if report.errors() == errors {
        names.save();
        // The daemon saves its configuration as latido.toml, so the services must also be valid in
        // that format.
        for written in &raw.services {
            if let Err(why) = virtual_services_of(&written.service.table()) {
                let fix = "correct its `request`, `receive` or `virtualhost`";
                let why = why.split_once(": ").map_or(&*why, |(_place, why)| why);
                report.error(written.at, format!("this service has an invalid check: {why}"), fix);
            }
        }
    }
    raw
}
