//! Validation of direct links (a cable from machine to machine).
use crate::diagnostic::{At, Diagnostics};
use crate::raw::Raw;
use crate::{Link, Medium, ResourceSpec};
use std::net::IpAddr;

const FIX: &str = "remove `direct = true`: it is for a cable without a switch";

/// Reports signs that a `direct` link goes through a network switch: an error if that is certain,
/// otherwise a warning. An incorrect `direct` does not cause a silent node to be declared dead any
/// sooner.
pub(super) fn check(link: &Link, at: At, raw: &Raw, report: &mut Diagnostics) {
    let name = &link.name;
    let ends = machines_named(&link.medium);
    if ends > 2 {
        let message =
            format!("{name}: a direct cable connects two machines, but `peers` lists {ends}");
        report.error(at, message, FIX);
        return;
    }
    let nodes = if link.nodes.is_empty() { raw.nodes.len() } else { link.nodes.len() };
    if nodes > 2 {
        let message =
            format!("{name}: a direct cable connects two machines, but there are {nodes} nodes");
        report.warning(at, message, format!("name its ends with `nodes = […]`, or {FIX}"));
        return;
    }
    let interface = link.medium.interface();
    let served = raw.groups.iter().flat_map(|group| &group.resources).find_map(|resource| {
        let ResourceSpec::Address(address) = &resource.kind else { return None };
        (address.interface.is_some() && address.interface.as_deref() == interface)
            .then_some(address.address)
    });
    if let Some(address) = served {
        let message = format!(
            "{name}: clients reach {address} over the same interface, so there is probably a switch"
        );
        report.warning(at, message, FIX);
    }
}

/// The minimum number of machines among a link's peers. A machine may have both an IPv4 and an IPv6
/// address, and a host name may resolve to any of them.
fn machines_named(medium: &Medium) -> usize {
    match medium {
        Medium::Ethernet { peers, .. } => peers.len(),
        Medium::Unicast { peers, .. } => {
            let addresses = || peers.iter().filter_map(|peer| peer.parse::<IpAddr>().ok());
            let v4 = addresses().filter(IpAddr::is_ipv4).count();
            v4.max(addresses().count() - v4)
        }
        _ => 0,
    }
}
