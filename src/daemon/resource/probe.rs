//! The probe of a group, which finds what already runs when an engine starts.
use super::address::{OwnAddress, among, machines, resolve};
use super::address_upkeep::yield_to_engine;
use super::events::log_warning;
use super::held_address::HeldAddress;
use super::script::ScriptStatus;
use super::worker::{ScriptAbort, Worker};
use latido_config::ResourceSpec;
use latido_core::io::Outcome;
use latido_messages::{Message, msg};
use latido_platform::netlink::IfAddress;
use latido_platform::process_tree::Family;
use latido_platform::thread::lock;
use latido_platform::virtual_mac;
use log::{debug, info};

impl Worker {
    pub(super) fn probe(&mut self) -> Outcome {
        let resources = self.group.resources.clone();
        let mut states = Vec::with_capacity(resources.len());
        let mut found = vec![false; resources.len()];
        // The number of optional addresses that are missing.
        let mut spare = 0;
        // Probe addresses first, so that they are kept alive while slow scripts run. List them only
        // once: with hundreds of addresses, one listing each would outlast a short lease.
        let all = self.socket.addresses().map_err(Message::from);
        for resource in &resources {
            if let ResourceSpec::Address(address) = &resource.kind {
                yield_to_engine();
                let label = self.label(resource);
                let there = all.as_ref().map(|all| among(all, address)).map_err(Clone::clone);
                let state = there.and_then(|there| self.probe_address(&label, address, there));
                spare += usize::from(address.spare && state == Ok(ScriptStatus::Stopped));
                states.push((label, state));
            }
        }
        let services = self.watched.iter().zip(&resources).filter(|(_, it)| !it.is_address());
        Family::reunite(services.map(|(it, _)| &it.family).filter(|family| family.is_empty()));
        let is_absent = |(_, state): &(_, Result<_, _>)| *state == Ok(ScriptStatus::Stopped);
        // Without an address, nothing shows whether another daemon has left the group running.
        let was_here = states.is_empty() || !states.iter().all(is_absent) || self.has_traces();
        // Stop leftovers first: a script with new arguments may mistake its old instance for
        // itself.
        let cleared = self.clear_up(ScriptAbort::OnStop);
        for (index, resource) in resources.iter().enumerate() {
            let state = match &resource.kind {
                ResourceSpec::Address(_) => continue,
                ResourceSpec::Ipvs(_) => match self.probe_table() {
                    Some(status) => Ok(status),
                    None => continue,
                },
                ResourceSpec::Run(_) if self.watched[index].family.is_empty() => {
                    Ok(ScriptStatus::Stopped)
                }
                ResourceSpec::Run(_) => Ok(ScriptStatus::Running),
                _ => self.probe_script(&self.label(resource), index, resource),
            };
            yield_to_engine();
            found[index] = matches!(
                state,
                Ok(ScriptStatus::Running | ScriptStatus::Failed | ScriptStatus::Unknown)
            );
            states.push((self.label(resource), state));
        }
        // Mark them as started only now: with an expired lease, that would kill the remaining
        // probes.
        self.started.iter_mut().zip(found).for_each(|(started, found)| *started |= found);
        let (probed, mut running, mut stopped) = (states.len(), 0, 0);
        for (label, state) in states {
            let shown = state.as_ref().map_err(Message::as_str);
            debug!(target: "resource", "{label}: probe: {shown:?}");
            match state {
                Ok(ScriptStatus::Running) => running += 1,
                Ok(ScriptStatus::Stopped | ScriptStatus::Unpromoted) => stopped += 1,
                Ok(ScriptStatus::Failed) => log_warning(&label, &msg!(resource_probe_failed)),
                Ok(ScriptStatus::Unknown) => {
                    log_warning(&label, &msg!(resource_status_unknown, output = None::<&str>))
                }
                Err(why) => log_warning(&label, &msg!(resource_probe_unknown, why)),
            }
        }
        self.was_here =
            was_here && stopped < probed || self.shared.is_within_deadline(self.id.index());
        match probed {
            // Report "stopped" only if the leftovers are gone too: another node may then start the
            // group.
            all if all == stopped && cleared => Outcome::Stopped,
            all if all == running + spare => Outcome::Running,
            _ => Outcome::Partial,
        }
    }

    /// Keeps an existing address alive if the engine's deadline for it is still valid; it would
    /// otherwise expire while the scripts are probed.
    fn probe_address(
        &mut self,
        label: &str,
        wanted: &latido_config::AddressConfig,
        mut there: Vec<IfAddress>,
    ) -> Result<ScriptStatus, Message> {
        if let Some(place) = machines(&there) {
            let why = OwnAddress::at(&mut self.socket, place).message();
            log_warning(label, &msg!(address_left_alone, why));
            there.retain(|place| !place.is_the_machines());
        }
        if there.is_empty() {
            // It may have expired while no daemon ran.
            if !self.shared.is_within_deadline(self.id.index()) {
                self.released.push(wanted.address);
            }
            // Remove a virtual MAC interface left by a crash: it must not receive another node's
            // traffic.
            if let Some(mac) = wanted.virtual_mac
                && virtual_mac::remove_unused(&mut self.socket, mac)?
            {
                info!(target: "resource", "{label}: removed a leftover virtual MAC");
            }
            return Ok(ScriptStatus::Stopped);
        }
        if self.shared.is_within_deadline(self.id.index()) {
            match resolve(&mut self.socket, wanted, &there) {
                Ok(plan) => {
                    let mut held = lock(&self.shared.groups[self.id.index()]);
                    if !held.iter().any(|held| held.plan.address.address == wanted.address) {
                        match plan.put(&mut self.socket) {
                            Ok(()) => held.push(HeldAddress::new(plan, false)),
                            Err(error) => log_warning(label, &error.message()),
                        }
                    }
                }
                Err(why) => log_warning(label, &why),
            }
            self.shared.kick();
        }
        Ok(ScriptStatus::Running)
    }
}
