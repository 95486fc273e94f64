//! The addition of a first witness to an existing pair. Running nodes only reload, so their groups
//! keep running.
use super::discovery;
use super::plan::{MachinePlan, PairPlan};
use crate::console::{localized, say};
use crate::init_system::InitAction;
use crate::initial_config::SPLIT_BRAIN;
use crate::remote::{AgentSession, PROGRAM, Survey, wait_until};
use latido_api::report::Report;
use latido_config::lease::Silencer;
use latido_config::{LATIDO_TOML, Link, Medium, Rule};
use latido_messages::msg;
use std::time::{Duration, Instant};

/// The minimum time after startup in which a witness does not vote. A longer lease extends it.
const BLIND: Duration = Duration::from_secs(10);
/// The time for a reloaded node to hear the witness and to vote.
const MEET_SECONDS: u32 = 30;

/// Adds the witness, which the last of `surveys` describes, to the planned configuration.
pub(super) fn edit(
    plan: &mut PairPlan<'_>,
    sessions: &[AgentSession],
    surveys: &[Survey],
) -> Result<(), String> {
    let (nodes, witness) = (&plan.machines[..2], plan.machines[2].machine);
    let (config, _) = plan.draft(0).load()?;
    if nodes[0].running != nodes[1].running {
        return Err(localized(msg!(pair_one_node)));
    }
    if config.rule != Rule::AssumeDead || config.nodes.len() != 2 {
        return Err(localized(msg!(pair_witness_rule)));
    }
    let is_unicast = |link: &Link| matches!(link.medium, Medium::Unicast { .. });
    let lan = discovery::lan_ports(sessions, surveys)?;
    let link = discovery::witness_link(sessions, &lan, config.links.iter().any(is_unicast))?.0;
    let text = plan.config.text().replace(SPLIT_BRAIN, "");
    let text = latido_config::add_witness(&text, &witness.name, &link);
    (plan.config.bytes, plan.adds_witness) = (text.into(), true);
    Ok(())
}

fn owns_a_group(status: &Report) -> bool {
    status.groups.iter().any(|group| group.owner.as_ref() == Some(&status.node))
}

/// Gives the running nodes the new file, once the witness has been started.
pub(super) fn reload_nodes(plan: &PairPlan<'_>) -> Result<(), String> {
    let started = Instant::now();
    let mut nodes = Vec::new();
    for node in plan.machines[..2].iter().filter(|node| plan.adds_witness && node.running) {
        nodes.push((owns_a_group(&node.machine.report()?), node));
    }
    // Reload the standby first, to test the connection to the witness without risk.
    nodes.sort_by_key(|(is_owner, _)| *is_owner);
    if nodes.first().is_some_and(|(is_owner, _)| *is_owner) {
        // Wait until the witness votes: this node depends on that until its peer has reloaded too.
        let (config, _) = plan.draft(0).load()?;
        let leases = config.groups.iter().map(|it| config.takeover(it, Silencer::Lifetime).total);
        let blind = leases.fold(BLIND, Duration::max).mul_f32(1.05);
        say(msg!(pair_witness_wait, seconds = blind.as_secs()));
        std::thread::sleep(blind.saturating_sub(started.elapsed()));
    }
    nodes.iter().try_for_each(|(_, node)| reload(plan, node))
}

fn reload(plan: &PairPlan<'_>, node: &MachinePlan<'_>) -> Result<(), String> {
    let (machine, witness) = (node.machine, &plan.machines[2].machine.name);
    // A reload cannot remove a voter, so the rollback may need a restart.
    let restart = node.service.line(InitAction::Restart);
    let undo = format!("{PROGRAM} reload --force || {restart}");
    machine.on_rollback(&["sh", "-c", &undo])?;
    machine.write(LATIDO_TOML, &plan.config)?;
    machine.run(&["latido", "reload"])?;
    wait_until(MEET_SECONDS, &mut || {
        let status = machine.report()?;
        let is_heard = status.witnesses.iter().all(|witness| witness.is_heard());
        let votes = status.groups.iter().all(|group| group.blind_left_ms.is_none());
        Ok((!is_heard || !votes)
            .then(|| machine.error(&localized(msg!(pair_witness_not_heard, witness)))))
    })?;
    say(msg!(pair_witness_heard, node = machine.name, witness));
    Ok(())
}
