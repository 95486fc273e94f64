//! A running pair gets a third voter: a witness or a node. The nodes only reload, so their groups
//! keep running.
use crate::console::say;
use crate::executor::{Demand, Goal, Plan};
use crate::init_system::{InitAction, LatidoService};
use crate::members::owns_a_group;
use crate::remote::{FileContents, PROGRAM};
use latido_config::NodeConfig;
use latido_config::lease::Silencer;
use latido_messages::msg;
use std::time::Duration;

/// The minimum time after startup in which a witness does not vote. A longer lease extends it.
const BLIND: Duration = Duration::from_secs(10);
/// The time for a reloaded node to hear the new voter and to vote.
const MEET_SECONDS: u32 = 30;

/// A running node, with the path and the contents of its new file.
pub(crate) type ReloadedNode<'a> = (LatidoService<'a>, String, FileContents);

/// Plans the reloads, which follow the start of the last voter of `config`.
pub(crate) fn reload<'a>(
    plan: &mut Plan<'a>,
    nodes: Vec<ReloadedNode<'a>>,
    config: &NodeConfig,
) -> Result<(), String> {
    let (voter, mut order) = (config.voters().last().unwrap_or_default(), Vec::new());
    for node in nodes {
        order.push((owns_a_group(&node.0.machine.report()?), node));
    }
    // Reload the standby first, to test the connection to the new voter without risk.
    order.sort_by_key(|(is_owner, _)| *is_owner);
    if order.first().is_some_and(|(is_owner, _)| *is_owner) {
        // Wait until it votes: the first node depends on that until its peer has reloaded too.
        let leases = config.groups.iter().map(|it| config.takeover(it, Silencer::Lifetime).total);
        let blind = leases.fold(BLIND, Duration::max).mul_f32(1.05);
        plan.run(move || {
            say(msg!(pair_witness_wait, seconds = blind.as_secs()));
            std::thread::sleep(blind);
            Ok(())
        });
    }
    for (_, (service, path, file)) in order {
        let (machine, restart) = (service.machine, service.line(InitAction::Restart));
        let reload = format!("--runtime-dir={}", machine.runtime_dir);
        // A reload cannot remove a voter, so the rollback may need a restart.
        let undo = format!("{PROGRAM} reload --force \"$0\" || {restart}");
        let daemon = reload.clone();
        plan.run(move || machine.on_rollback(&["sh", "-c", &undo, &daemon]));
        plan.write(machine, &path, &file);
        plan.on(machine, msg!(deploy_step_reload));
        plan.run(move || machine.run(&["latido", "reload", &reload]).map(drop));
        let goal = Goal::new([Demand::Heard, Demand::Votes]).among(vec![voter.to_owned()]);
        plan.run(move || {
            let advice =
                |why| format!("{why}\n{}", crate::console::localized(msg!(pair_voter_ports)));
            goal.wait(machine, MEET_SECONDS).map_err(advice)
        });
        plan.report(msg!(pair_witness_heard, node = machine.name, witness = voter));
    }
    Ok(())
}
