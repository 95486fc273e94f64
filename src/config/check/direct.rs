//! Validation of direct links (a cable from machine to machine).
use super::super::diagnostic::{At, Diagnostics};
use super::super::raw::Raw;
use super::super::{Link, Medium, ResourceSpec};
use std::net::IpAddr;

const CURE: &str = "remove `direct = true`: it is for a cable without a switch";

/// Reports what speaks against it: an error where it is certain that there is a switch, else a
/// warning. Where `direct` is wrong the silence of a node is believed no sooner than without it.
pub(super) fn check(link: &Link, at: At, raw: &Raw, report: &mut Diagnostics) {
    let name = &link.name;
    let ends = machines_named(&link.medium);
    if ends > 2 {
        let message = format!("{name}: a cable has two ends, but `peers` names {ends} machines");
        report.error(at, message, CURE);
        return;
    }
    if raw.nodes.len() > 2 {
        let message = format!(
            "{name}: a cable from machine to machine has two ends, but there are {} nodes",
            raw.nodes.len()
        );
        report.warning(at, message, CURE);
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
        report.warning(at, message, CURE);
    }
}

/// How many machines the peers of a link are at least. A machine may have an address of IPv4 and
/// one of IPv6, and a name may stand for any of them.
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
