//! Load balancing as a kind: its connections to the core, the workers and the control socket.
use crate::{BalanceEvent, BalancePlaces, Balancer};
use latido_api::checks::ChecksReport;
use latido_api::orders::forecast;
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest, Order};
use latido_config::{BalanceConfig, NodeConfig, Resource, ResourceSpec};
use latido_core::Cluster;
use latido_core::id::GroupId;
use latido_core::shared::{PiecePlace, SharedTopic};
use latido_driver::state::SensorEvent;
use latido_driver::{KindDriver, KindFindings, KindSensor, KindSensors, SensorContext};
use latido_messages::{Message, msg};
use latido_platform::ipvs::ServiceKey;
use serde_json::value::{RawValue, to_raw_value};
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

/// The driver of `ipvs` resources. They have no actions: a group's worker asks the [`Balancer`].
pub struct BalanceDriver;

impl KindDriver for BalanceDriver {
    fn word(&self) -> &'static str {
        "ipvs"
    }

    fn has(&self, spec: &ResourceSpec) -> bool {
        matches!(spec, ResourceSpec::Ipvs(_))
    }

    fn surviving_ports(&self, config: &NodeConfig) -> Vec<SocketAddr> {
        let synced = config.balance.services.iter().filter(|_| config.balance.sync.is_some());
        let tcp = synced.map(|it| it.rule.key).filter(|key| matches!(key, ServiceKey::Tcp(_)));
        tcp.filter_map(ServiceKey::listen).collect()
    }

    fn adopt(&self, config: &NodeConfig, runtime: &Path) -> io::Result<()> {
        crate::record::record_kernel(&config.balance, runtime)
    }

    /// Without virtual services, it removes what an earlier engine has left.
    fn start_sensor(&self, cx: &SensorContext<'_>) -> io::Result<Option<Arc<dyn KindSensor>>> {
        if !cx.config.balance.is_used() {
            self.release(cx.runtime);
            return Ok(None);
        }
        let (events, conditions) = (cx.events.clone(), cx.conditions.clone());
        let wake_worker = cx.wake_worker.clone();
        let report = move |event| match event {
            BalanceEvent::Note(note) => {
                events.put(SensorEvent::share(PiecePlace::only(SharedTopic::Balance), &note));
            }
            BalanceEvent::Able(group, able) => _ = events.put(SensorEvent::Supported(group, able)),
            BalanceEvent::Health(group) => wake_worker(group),
            BalanceEvent::Isolated(group, bad) => {
                let why = if bad { msg!(balance_isolated) } else { Message::default() };
                let set = conditions.set(&BalanceConfig::condition(&group), bad, &why, None);
                set.unwrap_or_else(|why| log::warn!("{why}"));
            }
        };
        let places = BalancePlaces { runtime: cx.runtime, state: cx.state_dir };
        Ok(Some(Balancer::start(cx.config, cx.me, places, Box::new(report))?))
    }

    fn answer(&self, request: &ControlRequest, sensors: &KindSensors) -> Option<Box<RawValue>> {
        let orders = [Order::Balance, Order::Drain, Order::Enable, Order::ServerChecked];
        let reply = orders.contains(&request.command).then(|| match sensors.get::<Balancer>() {
            None => {
                to_raw_value(&ControlReply::refused(msg!(balance_none), msg!(balance_none_fix)))
            }
            Some(balancer) if request.command == Order::Balance => to_raw_value(&balancer.report()),
            Some(balancer) => {
                to_raw_value(&carry_out(request, &balancer).unwrap_or_else(|refusal| refusal))
            }
        });
        reply?.ok()
    }

    fn check_reload(
        &self,
        (old, new, me): (&NodeConfig, &NodeConfig, usize),
        sensors: &KindSensors,
    ) -> Result<(), ControlReply> {
        refuse_obstacles(old, new, me).map_err(|error| {
            ControlReply::no(format!("nothing was changed: {error}"), "fix the file")
        })?;
        sensors.get::<Balancer>().map_or(Ok(()), |balancer| refuse_script(&balancer, new))
    }

    /// Removes this daemon's virtual services and sync daemons from the kernel.
    fn release(&self, runtime: &Path) {
        if let Err(error) = crate::record::remove_recorded(runtime) {
            log::warn!("{error}: `ipvsadm -Ln` shows the remaining virtual services");
        }
    }
}

impl KindSensor for Balancer {
    fn observe(&self, cluster: &Cluster) {
        Balancer::observe(self, cluster);
    }

    fn find(&self, group: usize, to: &mut KindFindings) {
        to.obstacles.extend(GroupId::new(group).and_then(|group| self.obstacle_of(group)));
    }

    fn report(&self, to: &mut Report) {
        to.balance = Some(self.summary(&mut to.messages));
    }

    fn add_checks(&self, to: &mut ChecksReport) {
        to.balance = self.config().tables();
    }

    fn refuse_order(&self, order: (Order, &[String]), status: &Report) -> Option<ControlReply> {
        forecast::refuse_without_servers(order, status, &Balancer::report(self).services)
    }

    fn end(&self) {
        Balancer::end(self);
    }
}

/// Refuses a reload after which this kernel could no longer run a group.
fn refuse_obstacles(old: &NodeConfig, new: &NodeConfig, me: usize) -> Result<(), String> {
    for group in new.groups.iter().filter(|group| group.prefer.contains(&me)) {
        if let Some(why) = crate::obstacle(&new.balance, &group.name)
            && crate::obstacle(&old.balance, &group.name).is_none()
        {
            return Err(format!("group {} could not run here: {why}", group.name));
        }
    }
    Ok(())
}

/// Refuses a reload that switches an active director back to the ldirectord script. The script
/// would start before Latido deletes its IPVS table, and would not restore the deleted entries.
fn refuse_script(balancer: &Balancer, new: &NodeConfig) -> Result<(), ControlReply> {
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

/// Carries out `drain`, `enable` or `server-checked`.
fn carry_out(request: &ControlRequest, balancer: &Balancer) -> Result<ControlReply, ControlReply> {
    let server = request.name.as_deref().unwrap_or_default();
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
