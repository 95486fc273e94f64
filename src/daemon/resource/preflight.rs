//! Checks of a configuration against this machine before any resource is started: which scripts are
//! missing, and which addresses are the machine's own.
use super::address::{OwnAddress, among, machines};
use super::script::ScriptKind;
use latido_config::{GroupConfig, NodeConfig, Resource, ResourceSpec, name_hash, subject};
use latido_platform::netlink::NetlinkSocket;
use std::path::Path;

/// The directory in which systemd records enabled units.
const UNITS: &str = "/etc/systemd/system";

/// Refuses a floating address that is one of this machine's own: removing it would make the machine
/// unreachable.
///
/// # Errors
/// The address and the fix, or a netlink error.
pub fn refuse_own(config: &NodeConfig) -> Result<(), String> {
    own_address(config)?.map_or(Ok(()), Err)
}

/// As [`refuse_own`], but returns the refusal separately from other errors.
///
/// # Errors
/// A netlink request has failed.
pub fn own_address(config: &NodeConfig) -> Result<Option<String>, String> {
    Ok(find_own_address(config)?.map(|own| own.message().into()))
}

/// The first address of a group that is this machine's own.
///
/// # Errors
/// A netlink request has failed.
pub fn find_own_address(config: &NodeConfig) -> Result<Option<OwnAddress>, String> {
    own_address_among(&config.groups)
}

/// As [`find_own_address`], for only these groups.
///
/// # Errors
/// A netlink request has failed.
pub fn own_address_among(groups: &[GroupConfig]) -> Result<Option<OwnAddress>, String> {
    let mut socket = NetlinkSocket::open().map_err(|error| error.to_string())?;
    let all = socket.addresses().map_err(|error| error.to_string())?;
    for resource in groups.iter().flat_map(|group| &group.resources) {
        if let ResourceSpec::Address(wanted) = &resource.kind
            && let Some(place) = machines(&among(&all, wanted))
        {
            return Ok(Some(OwnAddress::at(&mut socket, place)));
        }
    }
    Ok(None)
}

/// Whether any address of a group is on this machine.
///
/// # Errors
/// A netlink request has failed.
pub fn has_addresses_of(group: &GroupConfig) -> Result<bool, String> {
    let all = NetlinkSocket::open().and_then(|mut socket| Ok(socket.addresses()?));
    let all = all.map_err(|error| error.to_string())?;
    Ok(group.resources.iter().filter_map(Resource::address).any(|it| !among(&all, it).is_empty()))
}

/// The name of a resource's process family, and its systemd unit. `None` if it has no processes.
pub fn processes_of(resource: &Resource) -> Option<(String, Option<String>)> {
    if !resource.ends_by_kill() || resource.is_address() {
        return None;
    }
    let slice = super::kinds::unit(&resource.kind);
    Some((family_name(resource), slice.or_else(|| super::script::unit_of(&resource.kind))))
}

/// The name of a resource's process family. It omits the group, which a reload may rename.
pub(super) fn family_name(resource: &Resource) -> String {
    let name: String = resource.full_name().replace('/', ".").chars().take(80).collect();
    format!("{name}-{:08x}", name_hash(&subject(resource)))
}

/// The groups and names of services that are enabled at boot, and so would start on a standby.
pub fn started_at_boot(config: &NodeConfig) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for group in &config.groups {
        for resource in &group.resources {
            if matches!(resource.kind, ResourceSpec::Service { .. })
                && let Ok(ScriptKind::Unit(name)) = ScriptKind::locate(&resource.kind)
                && is_enabled(Path::new(UNITS), &name)
            {
                found.push((group.name.clone(), name));
            }
        }
    }
    found
}

/// Whether a target's directory has a link to the unit.
fn is_enabled(units: &Path, name: &str) -> bool {
    let file = if name.contains('.') { name.to_owned() } else { format!("{name}.service") };
    let entries = std::fs::read_dir(units).into_iter().flatten().flatten();
    let mut targets = entries
        .map(|entry| entry.path())
        .filter(|path| path.extension().is_some_and(|kind| kind == "wants" || kind == "requires"));
    targets.any(|target| target.join(&file).symlink_metadata().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn a_unit_is_enabled_where_a_target_wants_it() {
        let units = TempDir::new();
        let wants = units.join("multi-user.target.wants");
        std::fs::create_dir_all(&wants).expect("a directory");
        assert!(!is_enabled(&units, "vsftpd"));
        std::os::unix::fs::symlink("/nowhere/vsftpd.service", wants.join("vsftpd.service"))
            .expect("a link");
        assert!(is_enabled(&units, "vsftpd") && is_enabled(&units, "vsftpd.service"));
        assert!(!is_enabled(&units, "ftpd"));
    }
}
