//! The tests that `latido pair` runs on the machines before starting the daemons, and on the
//! running pair afterwards.
use super::plan::PairPlan;
use crate::console::{health_text, localized, say};
use crate::executor::{Demand, Goal, Plan};
use crate::remote::{Concern, ConfigSummary, InspectionOptions, progress, test_ports};
use latido_messages::msg;

/// How long the nodes may take to hear each other. Shorter than the default `initial_dead`, after
/// which a node would act alone.
const MEET_SECONDS: u32 = 20;
const SERVE_SECONDS: u32 = 90;

/// Runs `check` and `doctor` on the nodes that are to be started.
pub(super) fn examine(plan: &PairPlan<'_>, force: bool) -> Result<(), String> {
    let ConfigSummary { nodes, addresses, .. } = &plan.summaries[0];
    let may_serve = nodes.len() > 2 || plan.machines[..2].iter().any(|node| node.running);
    let how = InspectionOptions {
        adopting: false,
        doctor: true,
        owned: if may_serve { addresses.clone() } else { Vec::new() },
    };
    // Each finding is shown once, with the nodes that have it.
    let (mut found, mut passed) = (Vec::<(Vec<&str>, Concern)>::new(), Vec::new());
    for (index, node) in plan.machines[..2].iter().enumerate().filter(|(_, node)| !node.running) {
        let (name, concerns) =
            (&node.machine.name, node.machine.concerns(plan.draft(index), &how)?);
        passed.extend(concerns.iter().all(|it| !it.serious).then_some(name));
        for concern in concerns {
            match found.iter_mut().find(|(_, known)| *known == concern) {
                Some((nodes, _)) => nodes.push(name),
                None => found.push((vec![name], concern)),
            }
        }
    }
    for (nodes, Concern { what, fix, serious }) in &found {
        say(msg!(deploy_finding, node = nodes.join(", "), serious = *serious, what, fix));
    }
    passed.into_iter().for_each(|node| say(msg!(pair_checks_passed, node)));
    test_ports(&[plan.machines[0].machine, plan.machines[1].machine], &plan.draft(0))?;
    match found.iter().any(|(_, concern)| concern.serious) && !force {
        true => Err(localized(msg!(deploy_fix_or_force))),
        false => Ok(()),
    }
}

/// Plans the tests of the running pair.
pub(super) fn add_tests<'a>(pair: &'a PairPlan<'a>, plan: &mut Plan<'a>) {
    let nodes = &pair.machines[..2];
    let mut ours = names(pair);
    ours.extend(pair.machines.get(2).map(|witness| witness.machine.name.clone()));
    for node in nodes {
        plan.wait(node.machine, Goal::new([Demand::Heard]).among(ours.clone()), MEET_SECONDS);
    }
    if let Some(last) = pair.summaries[0].links.last().filter(|_| pair.adds_cables) {
        let goal = Goal::new([Demand::LinksUp(vec![last.name.clone()])]).among(names(pair));
        plan.wait(nodes[0].machine, goal, MEET_SECONDS);
    }
    if pair.sets_up_sync() {
        plan.note(msg!(pair_then_sync)).run(|| {
            let command = ["latido", "sync", "setup", "--yes", "--wait", "60s"];
            nodes.iter().try_for_each(|node| node.machine.start(&command, SERVE_SECONDS))?;
            nodes.iter().try_for_each(|node| node.machine.wait().map(drop))
        });
        plan.report(msg!(pair_sync_ready));
    }
    if pair.tests_switchover() {
        plan.note(msg!(pair_then_switchover)).run(|| test_switchover(pair));
    }
}

fn names(pair: &PairPlan<'_>) -> Vec<String> {
    pair.summaries.iter().map(|summary| summary.node.clone()).collect()
}

fn test_switchover(plan: &PairPlan<'_>) -> Result<(), String> {
    let local = plan.machines[0].machine;
    say(msg!(pair_testing));
    wait_for_service(plan)?;
    for group in local.report()?.groups.iter().filter(|group| !group.stopped_by_hand) {
        let is_shared = plan.summaries.iter().all(|summary| group.prefer.contains(&summary.node));
        if is_shared && group.promotions.is_empty() {
            for verb in ["switchover", "failback"] {
                let done = local.run(&["latido", verb, &format!("--group={}", group.name)])?;
                wait_for_service(plan)?;
                let done = msg!(pair_moved, done);
                progress(format_args!("  {}", localized(done)));
            }
        }
    }
    Ok(())
}

/// Waits until both nodes report every group as serving, and each node is able to run the groups
/// that list it.
fn wait_for_service(plan: &PairPlan<'_>) -> Result<(), String> {
    let goal = Goal::new([Demand::Serving, Demand::Votes, Demand::Ready]).among(names(plan));
    plan.machines[..2].iter().try_for_each(|node| goal.wait(node.machine, SERVE_SECONDS))
}

/// The closing message.
pub(super) fn summary(plan: &PairPlan<'_>) -> Result<String, String> {
    let [here, there] = [0, 1].map(|node| &plan.summaries[node]);
    let status = plan.machines[0].machine.report()?;
    let mut lines = vec![localized(msg!(pair_running, one = here.node, other = there.node))];
    lines.extend(status.groups.iter().map(|group| health_text(group, &status)));
    let problems = status.problems.iter().map(|it| status.messages.get(it));
    lines.extend(problems.map(|problem| localized(msg!(pair_problem, problem))));
    let warnings = status.groups.iter().flat_map(|group| &group.health.warnings);
    lines.extend(warnings.map(|it| localized(status.messages.get(it))));
    lines.extend(latido_api::verdict::standing_risk(&status).map(localized));
    lines.extend(here.page_url.iter().map(|url| localized(msg!(pair_page, url))));
    if plan.adds_witness {
        let witness = here.witnesses.concat();
        lines.push(localized(msg!(pair_witness_added, witness, safe = status.quorum.safe)));
    } else if here.nodes.len() > 2 {
        lines.push(localized(match here.syncs_files() {
            true => msg!(pair_next_sync),
            false => msg!(pair_next_apply),
        }));
    } else if plan.source.is_none() {
        lines.push(localized(msg!(pair_next_service)));
    } else if !plan.tests_switchover() {
        lines.push(localized(msg!(pair_next_test)));
    }
    Ok(lines.join("\n  "))
}
