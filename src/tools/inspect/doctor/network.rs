//! Diagnosis of the network: names, interfaces, and other programs that manage addresses.
use super::Diagnosis;
use crate::FindingLevel;
use std::path::Path;

/// Default host names of fresh installations.
const DEFAULT_NAMES: [&str; 3] = ["raspberrypi", "localhost", "debian"];

pub(super) fn check(diagnosis: &mut Diagnosis<'_>) {
    name(diagnosis);
    hosts_file(diagnosis);
    interfaces(diagnosis);
    manager(diagnosis);
}

/// Warns of lines in /etc/hosts that cloud-init will delete, because its template lacks them.
fn hosts_file(diagnosis: &mut Diagnosis<'_>) {
    const TEMPLATE: &str = "etc/cloud/templates/hosts.debian.tmpl";
    let hosts = diagnosis.read("etc/hosts").filter(|text| text.contains("manage_etc_hosts"));
    let Some((hosts, template)) = hosts.zip(diagnosis.read(TEMPLATE)) else { return };
    let is_lost = |line: &&str| !line.starts_with("127.0.1.1") && !template.contains(line);
    let lost = hosts.lines().map(str::trim).filter(|line| !line.starts_with('#')).find(is_lost);
    if let Some(line) = lost {
        let what = format!("cloud-init rewrites /etc/hosts at each boot, without `{line}`");
        diagnosis.report("name", FindingLevel::Warning, what, format!("add it to /{TEMPLATE}"));
    }
}

fn name(diagnosis: &mut Diagnosis<'_>) {
    let Some(name) = diagnosis.word("proc/sys/kernel/hostname") else { return };
    let bare = name.split('.').next().unwrap_or(&name).to_ascii_lowercase();
    if let Some(config) = diagnosis.config {
        if config.find_node(Some(&name)).is_ok() {
            diagnosis.good("name", format!("this node is {name}"));
        } else if let (Ok(node), true) = (config.find_node(None), diagnosis.root == Path::new("/"))
        {
            let node = &config.nodes[node];
            diagnosis
                .good("name", format!("this node is {node}, although its host name is {name}"));
        } else {
            let what = format!("{name} is not a configured node");
            let fix = format!(
                "the nodes are {}; set the host name with hostnamectl. On Raspberry Pi OS, also \
                 change it in /boot/firmware/user-data, or cloud-init restores the old one",
                config.nodes.join(", ")
            );
            diagnosis.report("name", FindingLevel::Fault, what, fix);
        }
    } else if DEFAULT_NAMES.contains(&bare.as_str()) {
        diagnosis.report(
            "name",
            FindingLevel::Warning,
            format!("{name} is a default host name: each node needs a unique one"),
            "hostnamectl set-hostname NAME",
        );
    }
}

fn interfaces(diagnosis: &mut Diagnosis<'_>) {
    let wanted: Vec<String> = match diagnosis.config {
        Some(config) => {
            let used = config.links.iter().filter_map(|link| link.medium.interface());
            used.map(str::to_owned).collect()
        }
        None => Vec::new(),
    };
    let there = diagnosis.names("sys/class/net");
    for name in &wanted {
        if !there.contains(name) {
            let what = format!("interface {name} does not exist");
            let fix = format!("available: {}", there.join(", "));
            diagnosis.report("network", FindingLevel::Fault, what, fix);
        }
    }
    for name in there {
        let used = wanted.is_empty() || wanted.contains(&name);
        if used && diagnosis.exists(&format!("sys/class/net/{name}/wireless")) {
            diagnosis.report(
                "network",
                FindingLevel::Warning,
                format!("{name} is Wi-Fi: it sleeps between frames and loses broadcasts"),
                format!(
                    "iw dev {name} set power_save off; never use it as the only link: add a \
                     serial or Ethernet cable"
                ),
            );
        }
        if wanted.contains(&name)
            && diagnosis.word(&format!("sys/class/net/{name}/carrier")).as_deref() == Some("0")
        {
            let what = format!("{name} has no carrier");
            diagnosis.report(
                "network",
                FindingLevel::Fault,
                what,
                "plug in both ends of the cable",
            );
        }
    }
}

fn manager(diagnosis: &mut Diagnosis<'_>) {
    for (file, program) in [
        ("run/NetworkManager", "NetworkManager"),
        ("run/dhcpcd", "dhcpcd"),
        ("run/systemd/netif/links", "systemd-networkd"),
    ] {
        if diagnosis.exists(file) {
            diagnosis.report(
                "network",
                FindingLevel::Note,
                format!("{program} manages interfaces here"),
                "Latido adds floating addresses only after the machine's own",
            );
        }
    }
}
