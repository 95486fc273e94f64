//! The resources `{ service = "vsftpd" }` and `{ script = "/usr/local/bin/ftp" }`.
use super::{Footprint, GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::check::DISKS;
use crate::diagnostic::Diagnostics;
use crate::latido::table::{TomlTable, full_path};
use crate::write::entry;
use crate::{Redacted, values};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

pub(super) const SERVICE: KindEntry = KindEntry {
    key: "service",
    title: "a service",
    keys: &["script_dirs"],
    is_public: true,
    read: read_service,
};

pub(super) const SCRIPT: KindEntry = KindEntry {
    key: "script",
    title: "a script",
    keys: &["args", "script_dirs"],
    is_public: false,
    read: read_script,
};

/// Scripts and agents that delegate to another daemon or the kernel, so the resource stays active
/// when their own processes are killed.
const ELSEWHERE: [&str; 18] = [
    "VirtualDomain",
    "Xen",
    "docker",
    "docker-compose",
    "podman",
    "lxc",
    "lxd-info",
    "ManageVE",
    "libvirt-guests",
    "exportfs",
    "nfsserver",
    "nfs-kernel-server",
    "iSCSITarget",
    "iSCSILogicalUnit",
    "IPaddr",
    "IPaddr2",
    "IPv6addr",
    "portblock",
];

/// The footprint of the script or agent with this name.
pub(super) fn footprint_of(name: &str) -> Footprint {
    let lasts = DISKS.contains(&name) || ELSEWHERE.contains(&name);
    if lasts { Footprint::Lasting } else { Footprint::Processes }
}

/// The directories may differ between nodes, so no text names them.
pub(super) fn service_facts(name: &str, dirs: &[PathBuf]) -> KindFacts<'static> {
    let toml = entry(SERVICE.key, name).list("script_dirs", dirs);
    KindFacts { name: name.to_owned(), toml, ..KindFacts::of(&SERVICE, name, Footprint::Processes) }
}

pub(super) fn facts(script: &Path, args: &[String], dirs: &[PathBuf]) -> KindFacts<'static> {
    let file = script.file_name().unwrap_or(script.as_os_str()).to_string_lossy();
    let name = [&[script.display().to_string()], args].concat().join("::");
    KindFacts {
        description: format!("script {}", Redacted::script(&name)),
        identity: format!("script {}", [&[file.to_string()], args].concat().join(" ")),
        digest: format!("script {name}"),
        name,
        toml: entry(SCRIPT.key, script).list("args", args).list("script_dirs", dirs),
        ..KindFacts::of(&SCRIPT, script.display(), footprint_of(&file))
    }
}

fn read_service(
    table: &TomlTable,
    _: &mut GroupDraft,
    report: &mut Diagnostics,
) -> Option<ResourceSpec> {
    let text = table.string("service", report)?;
    let name = text.value.strip_suffix(".service").unwrap_or(&text.value).to_string();
    let odd = |c: char| c == '/' || c.is_whitespace() || c.is_control();
    if name.is_empty() || name.len() > 255 || name.starts_with('-') || name.contains(odd) {
        let fix = match service_meant(&text.value) {
            Some(meant) => format!("write only the name: \"{meant}\""),
            None => "use the name of a systemd unit or of a script in /etc/init.d; for a path use \
                 `script`"
                .to_string(),
        };
        report.error(text.at, format!("`{}` is not a valid service name", text.value), fix);
    } else if name.parse::<IpAddr>().is_ok() || values::looks_numeric(&name) {
        let message = format!("`{name}` is an address, not a service");
        report.stops_group(text.at, message, format!("write `{{ address = \"{name}\" }}`"));
    }
    Some(ResourceSpec::Service { name, script_dirs: read_dirs(table, report) })
}

/// Extracts the service name from a command such as `systemctl start vsftpd`.
fn service_meant(text: &str) -> Option<&str> {
    const COMMAND: [&str; 9] =
        ["sudo", "systemctl", "service", "start", "stop", "restart", "status", "enable", "--now"];
    let mut names = text.split_whitespace().filter(|word| !COMMAND.contains(word));
    let name = names.next().filter(|_| names.next().is_none())?;
    let name = name.strip_prefix("/etc/init.d/").unwrap_or(name);
    (!name.contains('/') && !name.starts_with('-')).then_some(name)
}

fn read_script(
    table: &TomlTable,
    _: &mut GroupDraft,
    report: &mut Diagnostics,
) -> Option<ResourceSpec> {
    let text = table.string("script", report)?;
    let script_dirs = read_dirs(table, report);
    let bare = !text.value.is_empty() && !text.value.contains('/') && !script_dirs.is_empty();
    if !bare && !text.value.starts_with('/') {
        let fix = "start it with `/`, or set the search path with `script_dirs`";
        report.error(text.at, format!("`{}` is not an absolute path", text.value), fix);
    }
    let args = table.strings("args", report).unwrap_or_default();
    let args = args.into_iter().map(|arg| arg.value).collect();
    Some(ResourceSpec::Script { script: PathBuf::from(text.value), args, script_dirs })
}

fn read_dirs(table: &TomlTable, report: &mut Diagnostics) -> Vec<PathBuf> {
    let dirs = table.strings("script_dirs", report).unwrap_or_default();
    dirs.into_iter().map(|dir| full_path(dir, report)).collect()
}
