//! Validation of virtual MAC addresses that several floating addresses share.
use crate::diagnostic::Diagnostics;
use crate::raw::RawGroup;
use crate::{AddressConfig, ResourceSpec};

/// Reports conflicting virtual MACs. Each is one interface, which moves with all its addresses and
/// is named after the MAC's last four bytes.
pub(super) fn check(groups: &[RawGroup], report: &mut Diagnostics) {
    let mut seen: Vec<(usize, [u8; 6], &AddressConfig)> = Vec::new();
    for (index, group) in groups.iter().enumerate() {
        for resource in &group.resources {
            let ResourceSpec::Address(address) = &resource.kind else { continue };
            let Some(mac) = address.virtual_mac else { continue };
            let Some((owner, known, first)) = seen.iter().find(|it| it.1[2..] == mac[2..]) else {
                seen.push((index, mac, address));
                continue;
            };
            if (*owner, *known, &first.interface) != (index, mac, &address.interface)
                || first.address.is_ipv4() != address.address.is_ipv4()
            {
                let message = format!("the virtual MAC conflicts with that of {}", first.address);
                let fix = "only addresses of one group, interface and IP version can share one; \
                           others must differ in the last four bytes, or use `virtual_mac = true`";
                report.error(resource.at, message, fix);
            }
        }
    }
}
