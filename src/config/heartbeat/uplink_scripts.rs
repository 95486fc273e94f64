//! Recognition of home-made scripts that people wrote for two uplinks, and handed on: `pingcheck`
//! asked the router, `failcase` and `backnormal` changed the default route, `newdns` updated a name
//! at its provider. Latido does that itself, and says how that is written, with what the files
//! know.
use super::super::diagnostic::{Diagnostics, Located};
use super::super::raw::{RawGroup, RawResource};
use super::super::{AddressConfig, ResourceSpec};
use std::net::{IpAddr, Ipv4Addr};

/// Scripts that look after the way out.
const WAYS: [&str; 4] = ["pingcheck", "checkoldping", "failcase", "backnormal"];
/// The one that tells a provider the new address.
const NAMES: &str = "newdns";

/// Names these scripts among the resources. `hosts`: the references, mostly routers. `interface`:
/// where the clients are.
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
                let message = format!("`{script}` may be no longer needed: Latido tells providers");
                let table = "ddns = [{ provider = \"noip\", names = [\"www.example.org\"], user = \
                             \"…\", password_file = \"/etc/latido/noip\" }]";
                let cure = "in the latido.toml that `latido migrate` prints, write at the top";
                report.warning(resource.at, message, format!("{cure}: `{table}`"));
            } else if WAYS.contains(&script) {
                let message = format!(
                    "`{script}` may be no longer needed: Latido asks the ways out, and uses the \
                     best one that works"
                );
                let cure = format!(
                    "in the latido.toml that `latido migrate` prints, leave out {script}, and \
                     write at the top, best first: `uplink = [{}]`",
                    ways(group, hosts, interface).join(", ")
                );
                report.warning(resource.at, message, cure);
            }
        }
    }
}

/// The name of the script that a resource is.
fn script(resource: &RawResource) -> Option<&str> {
    match &resource.kind {
        ResourceSpec::Service { name, .. } => Some(name),
        ResourceSpec::Script { script, .. } => script.file_name()?.to_str(),
        _ => None,
    }
}

/// A way for each router that is known, and one for an address that is in the network of none.
fn ways(group: &RawGroup, hosts: &[Vec<Located<String>>], interface: Option<&str>) -> Vec<String> {
    let address = group.resources.iter().find_map(|resource| match &resource.kind {
        ResourceSpec::Address(address) => v4(address),
        _ => None,
    });
    let own = address.as_ref().and_then(|(_, _, interface)| interface.clone());
    let interface = own.unwrap_or_else(|| interface.unwrap_or("eth0").to_owned());
    let routers = hosts.iter().flatten().filter_map(|host| host.value.parse::<Ipv4Addr>().ok());
    let mut address = address.map(|(address, bits, _)| (address, bits));
    let mut ways: Vec<String> = Vec::new();
    let way = |number: usize, rest: String| {
        let name = ["first", "second", "third"].get(number).unwrap_or(&"other");
        format!("{{ name = \"{name}\", interface = \"{interface}\"{rest} }}")
    };
    let said = |(address, bits): (Ipv4Addr, u8)| format!(", address = \"{address}/{bits}\"");
    for router in routers.filter(Ipv4Addr::is_private).take(3) {
        let near =
            address.take_if(|(address, bits)| network(*address, *bits) == network(router, *bits));
        let rest = format!(", gateway = \"{router}\"{}", near.map(said).unwrap_or_default());
        ways.push(way(ways.len(), rest));
    }
    // Its router is mostly the first machine of its network.
    let usual = |(address, bits): (Ipv4Addr, u8)| {
        let first = Ipv4Addr::from_bits((network(address, bits) << (32 - u32::from(bits))) + 1);
        format!(", gateway = \"{first}\"{}", said((address, bits)))
    };
    let odd = |bits: u8| !(8..=30).contains(&bits);
    let last = address.map(|own| if odd(own.1) { said(own) } else { usual(own) });
    ways.extend(last.map(|rest| way(ways.len(), rest)));
    ways
}

/// An address, the length of its prefix, and its interface.
fn v4(address: &AddressConfig) -> Option<(Ipv4Addr, u8, Option<String>)> {
    let IpAddr::V4(own) = address.address else { return None };
    let label = address.label.as_ref().and_then(|label| label.split(':').next());
    let interface = address.interface.clone().or_else(|| label.map(str::to_owned));
    Some((own, address.prefix.unwrap_or(24), interface))
}

fn network(address: Ipv4Addr, bits: u8) -> u32 {
    address.to_bits().checked_shr(32 - u32::from(bits.min(32))).unwrap_or(0)
}
