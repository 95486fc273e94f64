//! Replacement of Heartbeat's scripts by built-in resources or OCF agents.
//!
//! Those scripts are only wrappers that pass their positional arguments to an agent as parameters.
//! The resource keeps the script's name, so that it matches on nodes that still run the script.
use latido_config::diagnostic::Diagnostics;
use latido_config::raw::RawResource;
use latido_config::{Mount, Ocf, ResourceSpec};
use std::path::{Path, PathBuf};

/// The replaceable scripts and their syntax.
const REPLACED: [(&str, &str); 7] = [
    ("Filesystem", "Filesystem::/dev/DEVICE::/DIRECTORY::TYPE::OPTIONS"),
    ("drbddisk", "drbddisk::RESOURCE"),
    ("IPsrcaddr", "IPsrcaddr::ADDRESS"),
    ("LVM", "LVM::VOLUMEGROUP"),
    ("Raid1", "Raid1::/etc/mdadm/mdadm.conf::/dev/md0"),
    ("MailTo", "MailTo::ADDRESS::SUBJECT"),
    ("SendArp", "SendArp::ADDRESS/INTERFACE"),
];
/// The directory of the OCF agents behind Heartbeat's scripts.
const AGENTS: &str = "/usr/lib/ocf/resource.d/heartbeat";

/// The scripts and agents of this machine.
pub(super) struct Scripts {
    /// The directories to search for scripts, in order.
    pub(super) dirs: Vec<PathBuf>,
    /// Whether an installed script is always used instead of its replacement.
    pub(super) preferred: bool,
    agents: PathBuf,
}

impl Scripts {
    /// Searches a directory such as `/etc/ha.d`, then the standard locations.
    pub(super) fn of(dir: &Path, preferred: bool) -> Scripts {
        let here =
            std::path::absolute(dir).unwrap_or_else(|_| dir.to_path_buf()).join("resource.d");
        let mut dirs = vec![here];
        for usual in ["/etc/ha.d/resource.d", "/etc/init.d"] {
            if !dirs.iter().any(|dir| dir == Path::new(usual)) {
                dirs.push(PathBuf::from(usual));
            }
        }
        Scripts { dirs, preferred, agents: AGENTS.into() }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.dirs.iter().any(|dir| dir.join(name).is_file())
    }

    fn has_agent(&self, agent: &Ocf) -> bool {
        self.agents.join(&agent.agent).is_file()
    }
}

/// Replaces a script with its equivalent, if there is one.
pub(super) fn replace(resource: &mut RawResource, scripts: &Scripts, report: &mut Diagnostics) {
    let ResourceSpec::Script { script, args, .. } = &resource.kind else { return };
    let Some((name, usage)) = REPLACED.iter().find(|(name, _)| script == Path::new(name)) else {
        return;
    };
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    // Only the script can expand `all` to a list of DRBD resources.
    let all = (*name, &args[..]) == ("drbddisk", &["all"]);
    if all || (scripts.preferred && scripts.has(name)) {
        return;
    }
    let Some(mut kind) = instead(name, &args) else {
        let message = format!("unrecognised arguments for {name}: they are left to its script");
        report.warning(resource.at, message, format!("write `{usage}`"));
        return;
    };
    if let ResourceSpec::Ocf(agent) = &kind
        && !scripts.has_agent(agent)
    {
        if scripts.has(name) {
            return;
        }
        match successor(agent).filter(|next| scripts.has_agent(next)) {
            Some(next) => {
                if next.agent == "LVM-activate" {
                    let message = "the LVM agent is missing, so its successor LVM-activate is \
                                   used, which requires a volume group with a system ID";
                    let fix = "set `system_id_source = \"uname\"` in lvm.conf on both nodes, \
                                then run on the owner: `vgchange --systemid $(uname -n) VG`";
                    report.warning(resource.at, message, fix);
                }
                kind = ResourceSpec::Ocf(next);
            }
            None => {
                let message = format!("neither the agent nor the script {name} is on this machine");
                let fix = "install resource-agents; the group cannot start on a node without it";
                report.warning(resource.at, message, fix);
            }
        }
    }
    resource.replaces = Some(resource.kind.facts().name);
    resource.kind = kind;
}

/// The replacement for a script; `None` if the arguments are not recognised.
fn instead(script: &str, args: &[&str]) -> Option<ResourceSpec> {
    let is_plain = |name: &str| {
        let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
        !name.starts_with('-') && name.chars().all(plain)
    };
    Some(match (script, args) {
        ("Filesystem", [device, directory, rest @ ..])
            if directory.starts_with('/') && rest.len() <= 2 =>
        {
            file_system(device, directory, rest)
        }
        ("drbddisk", [name]) if is_plain(name) => ResourceSpec::Drbd((*name).to_owned()),
        ("IPsrcaddr", [address]) => ResourceSpec::Source(address.parse().ok()?),
        ("LVM", [group]) => agent("LVM", &[("volgrpname", group)]),
        ("Raid1", [file, device]) => agent("Raid1", &[("raidconf", file), ("raiddev", device)]),
        ("MailTo", [address]) => agent("MailTo", &[("email", address)]),
        ("MailTo", [address, subject]) => {
            agent("MailTo", &[("email", address), ("subject", subject)])
        }
        ("SendArp", [place]) => {
            let (address, interface) = place.split_once('/')?;
            agent("SendArp", &[("ip", address), ("nic", interface)])
        }
        _ => return None,
    })
}

fn file_system(device: &str, directory: &str, rest: &[&str]) -> ResourceSpec {
    let options = rest.get(1).copied().unwrap_or_default();
    // `-U` and `-L` are `mount` options that select a device by UUID or label.
    let named = match device.split_at_checked(2) {
        Some(("-U", id)) => format!("UUID={id}"),
        Some(("-L", label)) => format!("LABEL={label}"),
        _ => device.to_owned(),
    };
    let fs = rest.first().filter(|fs| **fs != "auto").map(|fs| (*fs).to_owned());
    let is_disk = ["/dev/", "UUID=", "LABEL="].iter().any(|start| named.starts_with(start));
    ResourceSpec::Mount(Mount {
        directory: directory.into(),
        device: named,
        // Like the script, skip fsck for journalling file systems.
        fsck: is_disk && matches!(fs.as_deref(), None | Some("ext2")),
        fs,
        options: options.to_owned(),
    })
}

fn agent(name: &str, params: &[(&str, &str)]) -> ResourceSpec {
    ResourceSpec::Ocf(ocf(name, params))
}

fn ocf(name: &str, params: &[(&str, &str)]) -> Ocf {
    let mut params: Vec<(String, String)> =
        params.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    // Sorted, as when read from a latido.toml.
    params.sort();
    Ocf { provider: "heartbeat".into(), agent: name.into(), params, promotable: false }
}

/// The agent that replaces this one in newer versions of resource-agents.
fn successor(agent: &Ocf) -> Option<Ocf> {
    let values: Vec<&str> = agent.params.iter().map(|(_, value)| value.as_str()).collect();
    match (agent.agent.as_str(), &values[..]) {
        ("LVM", [group]) => {
            Some(ocf("LVM-activate", &[("vgname", group), ("vg_access_mode", "system_id")]))
        }
        ("Raid1", [file, device]) => {
            Some(ocf("mdraid", &[("mdadm_conf", file), ("md_dev", device)]))
        }
        _ => None,
    }
}

/// Warns about `SendArp` for an address that Latido announces anyway. The resource is kept, because
/// a node that runs the script counts it as part of the group.
pub(super) fn name_superfluous(resources: &[RawResource], report: &mut Diagnostics) {
    for resource in resources {
        let name = resource.name();
        let announced = name.strip_prefix("SendArp::").and_then(|place| place.split_once('/'));
        let Some((announced, on)) = announced else { continue };
        let is_ours = |one: &RawResource| match &one.kind {
            ResourceSpec::Address(address) => {
                address.address.to_string() == announced
                    && address.interface.as_ref().is_none_or(|interface| interface == on)
            }
            _ => false,
        };
        if resources.iter().any(is_ours) {
            let message = format!("`{name}` is redundant: Latido announces its addresses itself");
            report.warning(resource.at, message, "remove it from haresources on both nodes");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::Monitoring;
    use latido_config::diagnostic::At;
    use latido_testing::TempDir;

    /// The resource and diagnostics for a haresources entry, given these agents and scripts.
    fn become_of(word: &str, agents: &[&str], scripts: &[&str]) -> (RawResource, String) {
        let root = TempDir::new();
        let dirs = [("agents", agents), ("scripts", scripts)].map(|(name, files)| {
            let dir = root.join(name);
            std::fs::create_dir_all(&dir).expect("a directory");
            files.iter().for_each(|file| std::fs::write(dir.join(file), "").expect("a file"));
            dir
        });
        let [agents, scripts] = dirs;
        let scripts = Scripts { dirs: vec![scripts], preferred: false, agents };
        let mut words = word.split("::").map(str::to_owned);
        let mut resource = RawResource {
            at: At::default(),
            written: word.to_owned(),
            kind: ResourceSpec::Script {
                script: words.next().unwrap_or_default().into(),
                args: words.collect(),
                script_dirs: Vec::new(),
            },
            start_timeout: None,
            stop_timeout: None,
            monitoring: Monitoring::default(),
            checks: Vec::new(),
            replaces: None,
        };
        let mut report = Diagnostics::default();
        replace(&mut resource, &scripts, &mut report);
        let warnings: Vec<String> = report.finish().iter().map(ToString::to_string).collect();
        (resource, warnings.join("\n"))
    }

    #[test]
    fn the_arguments_of_a_script_are_the_parameters_of_its_agent() {
        for (word, agent, params) in [
            ("LVM::vg0", "LVM", "volgrpname=vg0"),
            ("LVM::vg0", "LVM-activate", "vg_access_mode=system_id vgname=vg0"),
            ("Raid1::/etc/m.conf::/dev/md0", "Raid1", "raidconf=/etc/m.conf raiddev=/dev/md0"),
            ("Raid1::/etc/m.conf::/dev/md0", "mdraid", "md_dev=/dev/md0 mdadm_conf=/etc/m.conf"),
            ("MailTo::a@b::down", "MailTo", "email=a@b subject=down"),
            ("SendArp::10.0.0.1/eth1", "SendArp", "ip=10.0.0.1 nic=eth1"),
        ] {
            let (resource, warnings) = become_of(word, &[agent], &[]);
            let ResourceSpec::Ocf(ocf) = &resource.kind else {
                panic!("{word}: {:?}", resource.kind)
            };
            let found: Vec<String> =
                ocf.params.iter().map(|(name, value)| format!("{name}={value}")).collect();
            assert_eq!((ocf.agent.as_str(), found.join(" ").as_str()), (agent, params), "{word}");
            assert_eq!(resource.name(), word);
            assert_eq!(
                warnings.contains("vgchange --systemid"),
                agent == "LVM-activate",
                "{warnings}"
            );
        }
    }

    #[test]
    fn without_its_agent_a_script_is_run_and_without_both_it_is_said() {
        let (resource, warnings) = become_of("MailTo::root", &[], &["MailTo"]);
        assert!(
            matches!(resource.kind, ResourceSpec::Script { .. }) && warnings.is_empty(),
            "{warnings}"
        );
        let (resource, warnings) = become_of("MailTo::root", &[], &[]);
        assert!(matches!(resource.kind, ResourceSpec::Ocf(_)), "{:?}", resource.kind);
        assert!(warnings.contains("install resource-agents"), "{warnings}");
    }

    #[test]
    fn a_file_system_is_mounted_as_its_script_did_it() {
        for (word, device, fs, options, fsck) in [
            (
                "Filesystem::/dev/sdb1::/data::ext4::noatime",
                "/dev/sdb1",
                Some("ext4"),
                "noatime",
                false,
            ),
            ("Filesystem::-U12-34::/data::ext2", "UUID=12-34", Some("ext2"), "", true),
            ("Filesystem::-Ldata::/data", "LABEL=data", None, "", true),
            ("Filesystem::nas:/share::/data::nfs", "nas:/share", Some("nfs"), "", false),
        ] {
            let (resource, warnings) = become_of(word, &[], &[]);
            let mount = Mount {
                directory: "/data".into(),
                device: device.into(),
                fs: fs.map(str::to_owned),
                options: options.into(),
                fsck,
            };
            assert_eq!(
                (resource.kind, warnings.as_str()),
                (ResourceSpec::Mount(mount), ""),
                "{word}"
            );
        }
        let (resource, warnings) = become_of("Filesystem::/dev/sdb1", &[], &[]);
        assert!(matches!(resource.kind, ResourceSpec::Script { .. }), "{:?}", resource.kind);
        assert!(warnings.contains("write `Filesystem::/dev/DEVICE::/DIRECTORY"), "{warnings}");
    }
}
