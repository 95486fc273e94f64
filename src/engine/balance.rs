//! The load balancer's connections to the core, the group workers and the control socket.
use super::startup::Startup;
use crate::control::facts::Facts;
use latido_api::balance::BalanceReport;
use latido_api::{ControlReply, ControlRequest, Order};
use latido_config::{BalanceConfig, NodeConfig, Resource};
use latido_messages::{Message, msg};
use latido_platform::mailbox::Sender;
use latido_resource::Resources;
use latido_resource::balance::{self, BalanceEvent, BalancePlaces, Balancer};
use latido_state::SensorEvent;
use std::path::Path;
use std::sync::Arc;

impl Startup<'_> {
    /// Starts the load balancer if it is configured; otherwise removes what an earlier one left.
    pub(super) fn balancer(
        &self,
        resources: &Resources,
        senses: Sender<SensorEvent>,
    ) -> Result<Option<Arc<Balancer>>, String> {
        let places = BalancePlaces { runtime: self.runtime.path(), state: &self.options.state_dir };
        if !self.config.balance.is_used() {
            remove(places.runtime);
            return Ok(None);
        }
        let (orders, conditions) = (resources.orders(), self.conditions.clone());
        let report = move |event| match event {
            BalanceEvent::Note(note) => _ = senses.put(SensorEvent::Balance(note)),
            BalanceEvent::Able(group, able) => _ = senses.put(SensorEvent::Ipvs(group, able)),
            BalanceEvent::Health(group) => orders.wake(group),
            BalanceEvent::Isolated(group, bad) => {
                let why = if bad { msg!(balance_isolated) } else { Message::default() };
                let set = conditions.set(&BalanceConfig::condition(&group), bad, &why, None);
                set.unwrap_or_else(|why| log::warn!("{why}"));
            }
        };
        let balancer = Balancer::start(self.config, self.me, places, Box::new(report))
            .map_err(|error| format!("cannot start the load balancer: {error}"))?;
        resources.balance_with(balancer.clone());
        Ok(Some(balancer))
    }
}

/// Removes this daemon's virtual services and sync daemons from the kernel.
pub(super) fn remove(runtime: &Path) {
    if let Err(error) = balance::remove_recorded(runtime) {
        log::warn!("{error}: `ipvsadm -Ln` shows the remaining virtual services");
    }
}

/// Refuses a reload after which this kernel could no longer run a group.
pub(super) fn refuse_obstacles(
    old: &NodeConfig,
    new: &NodeConfig,
    me: usize,
) -> Result<(), String> {
    for group in new.groups.iter().filter(|group| group.prefer.contains(&me)) {
        if let Some(why) = balance::obstacle(&new.balance, &group.name)
            && balance::obstacle(&old.balance, &group.name).is_none()
        {
            return Err(format!("group {} could not run here: {why}", group.name));
        }
    }
    Ok(())
}

/// Refuses a reload that switches an active director back to the ldirectord script. The script
/// would start before Latido deletes its IPVS table, and would not restore the deleted entries.
pub(super) fn refuse_script(facts: &Facts, new: &NodeConfig) -> Result<(), ControlReply> {
    let Some(balancer) = &facts.balancer else { return Ok(()) };
    let is_script = |it: &Resource| !it.is_ipvs() && it.name.contains("ldirectord");
    for service in balancer.report().services.iter().filter(|it| it.director) {
        let group = &service.group;
        if new.balance.services.iter().all(|it| it.group != *group)
            && new.groups.iter().any(|it| it.name == *group && it.resources.iter().any(is_script))
        {
            return Err(ControlReply::no(
                format!(
                    "nothing was changed: ldirectord cannot inherit the table of group {group}"
                ),
                "move the group to another node first, or keep the built-in load balancing with \
                 `env LATIDO_LDIRECTORD=builtin` in ha.cf",
            ));
        }
    }
    Ok(())
}

fn of(facts: &Facts) -> Result<&Balancer, ControlReply> {
    let none = || ControlReply::refused(msg!(balance_none), msg!(balance_none_fix));
    facts.balancer.as_deref().ok_or_else(none)
}

/// The reply to `balance`.
pub(crate) fn report(facts: &Facts) -> Result<BalanceReport, ControlReply> {
    of(facts).map(Balancer::report)
}

/// Carries out `drain`, `enable` or `server-checked`.
pub(crate) fn command(
    request: &ControlRequest,
    facts: &Facts,
) -> Result<ControlReply, ControlReply> {
    let (balancer, server) = (of(facts)?, request.name.as_deref().unwrap_or_default());
    match (request.command, &request.finding) {
        (Order::Drain, _) => balancer.drain(server, request.sure)?,
        (Order::Enable, _) => balancer.enable(server)?,
        (_, Some(finding)) => {
            balancer.checked(finding, request.messages.get(&finding.text).one_line(300))
        }
        (_, None) => return Err(ControlReply::no("`finding` is missing", "add it")),
    }
    Ok(ControlReply::done(None))
}
