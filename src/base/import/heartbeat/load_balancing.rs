//! Replacement of `ldirectord` and `LVSSyncDaemonSwap` in haresources by built-in load balancing.
use super::HaCf;
use super::haresources::is_service;
use super::script_replacements::Scripts;
use crate::ldirectord;
use latido_config::balance::validate::{RawBalance, SyncChoice};
use latido_config::diagnostic::{At, Diagnostics};
use latido_config::raw::{RawGroup, RawResource};
use latido_config::{IpvsPart, Loaded, NodeConfig, ResourceSpec, Severity, values};
use std::path::{Path, PathBuf};

const DIRECTOR: &str = "ldirectord";
const SYNC: &str = "LVSSyncDaemonSwap";
/// The variable set by `env LATIDO_LDIRECTORD=builtin`. Heartbeat accepts that line too.
const OPT_IN: &str = "HA_LATIDO_LDIRECTORD";
const UNUSABLE: &str = "ldirectord is not installed, and its configuration is missing or invalid";

/// Replaces the load-balancing scripts with built-in resources if the scripts are not installed or
/// the user has opted in.
pub(super) fn replace(
    groups: &mut [RawGroup],
    dir: &Path,
    (hacf, hacf_at): (&HaCf, At),
    scripts: &Scripts,
    report: &mut Diagnostics,
) -> RawBalance {
    let choice = hacf.environment.iter().find(|(name, _)| name == OPT_IN).map(|it| &*it.1);
    let opted_in = choice == Some("builtin");
    if let Some(other) = choice.filter(|_| !opted_in) {
        let message = format!("`LATIDO_LDIRECTORD={other}` has no effect");
        report.warning(hacf_at, message, "write `env LATIDO_LDIRECTORD=builtin`");
    }
    let is_built_in = |name, wanted| !is_service(name, scripts) || (wanted && !scripts.preferred);
    let mut raw = match is_built_in(DIRECTOR, opted_in) {
        true => replace_directors(groups, dir, opted_in, report),
        false => RawBalance::default(),
    };
    let (mut director, mut has_sync) = (None, false);
    for resource in groups.iter_mut().flat_map(|group| &mut group.resources) {
        if resource.kind == ResourceSpec::Ipvs(IpvsPart::Table) {
            director = Some(resource.at);
        } else if arguments(resource, SYNC).is_some() {
            has_sync = true;
            if is_built_in(SYNC, opted_in || !raw.services.is_empty()) {
                replace_sync(resource, &mut raw, report);
            }
        } else if opted_in && !scripts.preferred && resource.written.contains(DIRECTOR) {
            let fix = "for built-in load balancing, write `ldirectord` or `ldirectord::FILE`";
            report.warning(resource.at, "this entry still runs as a script", fix);
        }
    }
    if let Some(at) = director.filter(|_| !has_sync) {
        let fix = "add `LVSSyncDaemonSwap::master::INTERFACE` to this line, on both nodes";
        report.warning(at, "no connection sync: a takeover breaks open connections", fix);
    }
    raw
}

/// The arguments of a resource that runs this script or service.
fn arguments<'a>(resource: &'a RawResource, wanted: &str) -> Option<&'a [String]> {
    match &resource.kind {
        ResourceSpec::Service { name, .. } if name == wanted => Some(&[]),
        // Ignore a script without arguments: `replaces` could not distinguish it from the service.
        ResourceSpec::Script { script, args, .. } if script == Path::new(wanted) => {
            Some(&args[..]).filter(|args| !args.is_empty())
        }
        _ => None,
    }
}

fn substitute(resource: &mut RawResource, part: IpvsPart, report: &mut Diagnostics) {
    let name = resource.written.split("::").next().unwrap_or_default();
    // Withdraw the warning that the script is missing.
    report.withdraw_warnings(resource.at.part(0, name.len()));
    resource.replaces = Some(resource.kind.facts().name);
    resource.kind = ResourceSpec::Ipvs(part);
}

fn replace_directors(
    groups: &mut [RawGroup],
    dir: &Path,
    opted_in: bool,
    report: &mut Diagnostics,
) -> RawBalance {
    let mut found: Vec<(PathBuf, &str, &mut RawResource)> = Vec::new();
    for RawGroup { name: group, resources, .. } in groups {
        for resource in resources {
            let name = match arguments(resource, DIRECTOR) {
                Some([]) => "ldirectord.cf",
                Some([name]) => name,
                _ => continue,
            };
            let (first, second) = (dir.join(name), dir.join("conf").join(name));
            let path = if !first.exists() && second.exists() { second } else { first };
            if opted_in || path.exists() {
                found.push((path, &group.value, resource));
            } else {
                let fix = format!("create {}", path.display());
                report.essential_warning(resource.at, UNUSABLE, &fix);
            }
        }
    }
    let files: Vec<(&Path, &str)> = found.iter().map(|it| (&*it.0, it.1)).collect();
    let before = report.progress();
    let raw = ldirectord::read(&files, ldirectord::system_lookup, report);
    // Errors here must not stop the other groups, which Heartbeat would start too.
    let is_unusable = !opted_in && report.confine_errors(before);
    for (_, _, resource) in found {
        match is_unusable {
            true => report.essential_warning(resource.at, UNUSABLE, "correct it, then reload"),
            false => substitute(resource, IpvsPart::Table, report),
        }
    }
    if is_unusable { RawBalance::default() } else { raw }
}

fn replace_sync(resource: &mut RawResource, raw: &mut RawBalance, report: &mut Diagnostics) {
    let args = arguments(resource, SYNC).unwrap_or_default();
    let arg = |index: usize, default| args.get(index).map_or(default, String::as_str);
    let (role, interface) = (arg(0, ""), arg(1, "eth0"));
    let ("master" | "backup", Ok(()), Ok(id), ..=3) =
        (role, values::interface(interface), arg(2, "0").parse(), args.len())
    else {
        let message = format!("unrecognised arguments for {SYNC}: they are left to its script");
        let fix = "write `LVSSyncDaemonSwap::master::INTERFACE::ID`, with an ID from 0 to 255";
        return report.warning(resource.at, message, fix);
    };
    let differs = match &raw.sync {
        SyncChoice::On(first) => first != interface || raw.sync_id != Some(id),
        SyncChoice::Off | SyncChoice::OnCable | SyncChoice::Automatic => {
            (raw.sync, raw.sync_id) = (SyncChoice::On(interface.to_owned()), Some(id));
            false
        }
    };
    substitute(resource, IpvsPart::Sync, report);
    if differs {
        let message = "only the first interface and ID for connection sync are used";
        report.warning(resource.at, message, "write the same arguments everywhere");
    }
}

/// Validates `loaded` as a replacement for `active`. A node starts despite an unusable
/// `ldirectord.cf`, but a reload must not end load balancing because of one.
#[must_use]
pub fn for_reload(mut loaded: Loaded, active: &NodeConfig) -> Loaded {
    let all = &mut loaded.diagnostics;
    if !active.balance.services.is_empty() && all.iter().any(|it| it.message == UNUSABLE) {
        let has_line = all.iter().any(|it| it.stops_group);
        for found in all {
            if found.stops_group || (!has_line && found.message == UNUSABLE) {
                found.severity = Severity::Error;
            }
        }
        loaded.config = None;
    }
    loaded
}
