//! The address keeper's reaction to the kernel's reports about interfaces and addresses.
use super::address_upkeep::AddressKeeper;
use super::held_address::{HeldAddress, Missing};
use super::own_address::is_floating_first;
use latido_platform::clock;
use latido_platform::netlink::NetChange;
use latido_platform::thread::lock;
use std::sync::Arc;
use std::sync::atomic::Ordering;

impl AddressKeeper {
    /// Handles the pending netlink events. Returns whether any requires action.
    pub(super) fn read_monitor(&mut self) -> bool {
        let shared = Arc::clone(&self.shared);
        let mut any = false;
        while let Some(change) = self.monitor.next() {
            let (mut is_floating, mut is_beside) = (false, change == NetChange::Overrun);
            for group in &shared.groups {
                for held in lock(group).iter_mut() {
                    any |= self.note(held, change);
                    if let NetChange::Address { index, address, .. } = change {
                        is_floating |= address == held.plan.address.address;
                        is_beside |= index == held.plan.lan.index;
                    }
                }
            }
            // The machine's own address was added or removed.
            if is_beside && !is_floating {
                shared.check_order.store(true, Ordering::Release);
                any = true;
            }
        }
        any
    }

    /// The interfaces on which a floating address precedes the machine's own; `None` if the order
    /// cannot have changed.
    pub(super) fn out_of_order(&mut self) -> Option<Vec<u32>> {
        if !self.shared.check_order.swap(false, Ordering::AcqRel) {
            return None;
        }
        let all = self.socket.addresses().unwrap_or_default();
        let mut interfaces: Vec<u32> = all.iter().map(|address| address.index).collect();
        interfaces.dedup();
        interfaces.retain(|index| is_floating_first(&all, *index));
        Some(interfaces)
    }

    fn note(&mut self, held: &mut HeldAddress, change: NetChange) -> bool {
        let (ours, lan) = (held.plan.address.index, held.plan.lan.index);
        match change {
            NetChange::Address { index, address, added: false, by, .. }
                if index == ours
                    && address == held.plan.address.address
                    && held.missing.is_none() =>
            {
                // The event may come from an earlier stop, so check the current state.
                let there = self
                    .socket
                    .addresses()
                    .is_ok_and(|all| all.iter().any(|a| a.index == index && a.address == address));
                if !there {
                    held.note_removal(by, clock::now().micros());
                }
                !there
            }
            NetChange::Link { index, gone: true, .. } if index == ours || index == lan => {
                held.moved = true;
                if held.missing != Some(Missing::Withdrawn) {
                    held.missing = Some(Missing::InterfaceGone);
                }
                // A virtual MAC interface is recreated immediately if its parent still exists.
                index != lan
            }
            NetChange::Link { index, .. } if index == ours && ours != lan => {
                // Read the interface again: its other attributes may have changed too.
                let Ok(Some(link)) = self.socket.link_by_index(ours) else { return false };
                held.off = !link.up;
                held.plan.link = link;
                if held.off {
                    held.missing.get_or_insert(Missing::SwitchedOff);
                }
                held.off && held.up
            }
            NetChange::Link { index, carrier, up, .. } if index == lan => {
                let changed = carrier != held.plan.lan.carrier || up && !held.up;
                if carrier && !held.plan.lan.carrier {
                    held.announce_and_verify(clock::now().micros());
                }
                (held.plan.lan.carrier, held.up) = (carrier, up);
                if changed {
                    held.refresh_at = 0;
                }
                changed || (up && held.moved)
            }
            NetChange::Link { name, up: true, .. } => {
                let again = held.moved && name.as_str() == held.plan.lan.name;
                held.up |= again;
                again
            }
            NetChange::Overrun => {
                if let Ok(Some(link)) = self.socket.link_by_index(lan) {
                    (held.plan.lan.carrier, held.up) = (link.carrier, link.up);
                }
                held.refresh_at = 0;
                true
            }
            _ => false,
        }
    }
}
