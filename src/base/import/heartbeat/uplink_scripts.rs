//! Recognition of home-made dual-uplink scripts: `pingcheck` pings the router, `failcase` and
//! `backnormal` change the default route, and `newdns` updates dynamic DNS. Latido has these
//! functions built in, and suggests an equivalent configuration.
use latido_config::diagnostic::{Diagnostics, Located};
use latido_config::raw::{RawGroup, RawResource};
use latido_config::{AddressConfig, ResourceSpec};
use latido_platform::subnet::subnet_v4;
use std::net::{IpAddr, Ipv4Addr};

/// Scripts that manage the uplink.
const UPLINK_SCRIPTS: [&str; 4] = ["pingcheck", "checkoldping", "failcase", "backnormal"];
/// The script that updates dynamic DNS.
const NAMES: &str = "newdns";

/// Warns about home-made uplink scripts. `hosts` are the reference hosts, usually routers, and
/// `interface` is the client-facing interface.
pub(super) fn name(
    groups: &[RawGroup],
    hosts: &[Vec<Located<String>>],
    interface: Option<&str>,
    report: &mut Diagnostics,
) {
    for group in groups {
        for resource in &group.resources {
            let Some(script) = script(resource) else { continue };
            if script == NAMES {
                let message =
                    format!("`{script}` may no longer be needed: Latido updates dynamic DNS");
                let table = "ddns = [{ provider = \"noip\", names = [\"www.example.org\"], user = \
                             \"…\", password_file = \"/etc/latido/noip\" }]";
                let fix = "in the latido.toml that `latido migrate` prints, write at the top";
                report.warning(resource.at, message, format!("{fix}: `{table}`"));
            } else if UPLINK_SCRIPTS.contains(&script) {
                let message = format!(
                    "`{script}` may no longer be needed: Latido checks the uplinks and uses the \
                     best working one"
                );
                let fix = format!(
                    "in the latido.toml that `latido migrate` prints, leave out {script}, and \
                     write at the top, best first: `uplink = [{}]`",
                    uplink_tables(group, hosts, interface).join(", ")
                );
                report.warning(resource.at, message, fix);
            }
        }
    }
}

/// The resource's script name.
fn script(resource: &RawResource) -> Option<&str> {
    match &resource.kind {
        ResourceSpec::Service { name, .. } => Some(name),
        ResourceSpec::Script { script, .. } => script.file_name()?.to_str(),
        _ => None,
    }
}

/// Returns one uplink table per known router, plus one for the group's address if it is in no
/// router's network.
fn uplink_tables(
    group: &RawGroup,
    hosts: &[Vec<Located<String>>],
    interface: Option<&str>,
) -> Vec<String> {
    let address = group.resources.iter().find_map(|resource| match &resource.kind {
        ResourceSpec::Address(address) => v4(address),
        _ => None,
    });
    let own = address.as_ref().and_then(|(_, _, interface)| interface.clone());
    let interface = own.unwrap_or_else(|| interface.unwrap_or("eth0").to_owned());
    let routers = hosts.iter().flatten().filter_map(|host| host.value.parse::<Ipv4Addr>().ok());
    let mut address = address.map(|(address, bits, _)| (address, bits));
    let mut ways: Vec<String> = Vec::new();
    let uplink = |number: usize, rest: String| {
        let name = ["first", "second", "third"].get(number).unwrap_or(&"other");
        format!("{{ name = \"{name}\", interface = \"{interface}\"{rest} }}")
    };
    let said = |(address, bits): (Ipv4Addr, u8)| format!(", address = \"{address}/{bits}\"");
    for router in routers.filter(Ipv4Addr::is_private).take(3) {
        let near = address.take_if(|(address, bits)| subnet_v4(*address, *bits).contains(&router));
        let rest = format!(", gateway = \"{router}\"{}", near.map(said).unwrap_or_default());
        ways.push(uplink(ways.len(), rest));
    }
    // The router is usually the first host in the network.
    let usual = |(address, bits): (Ipv4Addr, u8)| {
        let first = subnet_v4(address, bits).hosts().next().unwrap_or(address);
        format!(", gateway = \"{first}\"{}", said((address, bits)))
    };
    let odd = |bits: u8| !(8..=30).contains(&bits);
    let last = address.map(|own| if odd(own.1) { said(own) } else { usual(own) });
    ways.extend(last.map(|rest| uplink(ways.len(), rest)));
    ways
}

/// Returns the IPv4 address, prefix length and interface of `address`.
fn v4(address: &AddressConfig) -> Option<(Ipv4Addr, u8, Option<String>)> {
    let IpAddr::V4(own) = address.address else { return None };
    let label = address.label.as_ref().and_then(|label| label.split(':').next());
    let interface = address.interface.clone().or_else(|| label.map(str::to_owned));
    Some((own, address.prefix.unwrap_or(24), interface))
}
