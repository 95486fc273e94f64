//! The preflight tests of `latido adopt`, which cover machines, checks, owners and links before
//! anything is changed.
use super::inspection::NodeReadiness;
use super::plan::{AdoptPlan, AdoptedNode};
use super::{AdoptRequest, BothNodes};
use crate::remote::{AgentSession, BeaconPlan, InspectionOptions, progress};
use latido_config::{Failback, link_table};
use latido_core::id::GroupId;
use latido_inspect::old_daemons::OldProgram;

const PROBE_SECONDS: u32 = 2;

/// Prints the findings, enters the owners into the plan, and returns the number of problems.
pub(super) fn run(nodes: &BothNodes, plan: &mut AdoptPlan) -> Result<usize, String> {
    let (mut problems, mut found) = (0, Vec::new());
    for (node, AdoptedNode { draft, config, old, .. }) in nodes.iter().zip(&plan.nodes) {
        let how = InspectionOptions { doctor: true, owned: Vec::new(), adopting: true };
        problems += node.examine(draft, &how)?;
        let mut ready: NodeReadiness =
            node.adopt(AdoptRequest::Readiness(plan.program, draft.clone(), true))?;
        for address in &old.daemon.addresses {
            if config.addresses().all(|it| it.address != *address) {
                ready
                    .failures
                    .push((format!("{address} would never move again: add it to a group"), true));
            }
        }
        for (text, is_serious) in &ready.failures {
            let level = if *is_serious { "problem" } else { "warning" };
            progress(format_args!("{}: {level}: {text}", node.name));
            problems += usize::from(*is_serious);
        }
        found.push(ready);
    }
    plan.losses.iter().for_each(|text| progress(format_args!("problem: {text}")));
    assign_owners(plan, &found)?;
    let broken_links = match plan.program {
        OldProgram::Heartbeat => ask_heartbeat(nodes, plan).map(|()| 0)?,
        _ => probe_links(nodes, plan)?,
    };
    Ok(problems + plan.losses.len() + broken_links)
}

fn assign_owners(plan: &mut AdoptPlan, found: &[NodeReadiness]) -> Result<(), String> {
    let old = plan.program.name();
    for (at, AdoptedNode { config, index, adoption, .. }) in plan.nodes.iter_mut().enumerate() {
        let (here, there) = (&found[at], &found[1 - at]);
        adoption.owned = here.owned;
        for (id, group) in GroupId::all().zip(&config.groups) {
            let why = match (here.owned.contains(id), there.owned.contains(id)) {
                (true, true) => "runs on both nodes",
                (false, false) if group.has_address() => "runs on neither node",
                (false, false) => "has no address that would show its owner",
                (is_here, _) => {
                    // Do not pin a group that a failing check moved: it should fail back later.
                    let would_return = group.failback == Failback::Auto
                        && group.prefer.first() != Some(index)
                        && !there.failing.contains(id);
                    adoption.pinned.set(id, is_here && would_return);
                    continue;
                }
            };
            return Err(format!(
                "nothing was changed: group {} {why}. {old} must be running it on exactly one \
                 of these nodes; or see \"By hand\" in docs/adopt.md",
                group.name
            ));
        }
    }
    Ok(())
}

/// Tests the links through Heartbeat's status, because Heartbeat still holds their ports.
fn ask_heartbeat(nodes: &BothNodes, plan: &AdoptPlan) -> Result<(), String> {
    for (node, peer) in nodes.iter().zip(plan.nodes.iter().rev()) {
        if node.test(&["cl_status", "nodestatus", &peer.draft.node])?.text != "active" {
            return Err(
                node.error("Heartbeat does not hear the other node: repair its links first")
            );
        }
    }
    Ok(())
}

/// Sends test frames on every link. Returns the number of links that fail.
fn probe_links(nodes: &BothNodes, plan: &AdoptPlan) -> Result<usize, String> {
    let (links, mut broken) = (&plan.nodes[0].config.links, 0);
    let tag = !plan.nodes[0].config.cluster_tag();
    let part = |(machine, node): (u8, &AdoptedNode)| {
        let links = node.config.links.iter().map(link_table).collect();
        BeaconPlan { tag, machine, links, seconds: PROBE_SECONDS }
    };
    let outcomes = AgentSession::probe(nodes, (0..).zip(&plan.nodes).map(part).collect())?;
    for (index, link) in (0..).zip(links) {
        let is_deaf = |at: &usize| {
            let sender = Some((u8::from(*at == 0), index));
            !outcomes[*at].received.iter().any(|it| it.from == sender)
        };
        if let Some(at) = (0..2).find(is_deaf) {
            let (node, link, errors) =
                (&nodes[at].name, &link.name, outcomes[at].errors.join("; "));
            progress(format_args!(
                "{node}: problem: no test frame arrives on the link {link}. {errors}\n    fix: \
                 VRRP is IP protocol 112, but Latido needs its UDP port (694) open in all firewalls"
            ));
            broken += 1;
        }
    }
    if broken == links.len() {
        return Err("nothing was changed: the nodes would not hear each other".to_owned());
    }
    Ok(broken)
}
