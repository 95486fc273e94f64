//! The steps of `latido pair`.
use super::plan::PairPlan;
use crate::executor::Plan;
use crate::file_plan::FilePlan;
use crate::init_system::InitSystem;
use crate::machine_setup::MachineSetup;
use crate::remote::{AgentSession, FileContents};
use crate::third_voter;
use latido_config::LATIDO_TOML;
use latido_messages::msg;
use latido_node::run_dir::{DEFAULT_DIR, STATE_DIR};
use std::time::Duration;

const RELEASE_PAUSE: Duration = Duration::from_secs(2);
pub(crate) const LINKS_DROP_IN: &str = "/etc/systemd/system/latido.service.d/links.conf";
/// The init scripts' list of the same interfaces, one on each line.
pub(crate) const LINKS_LIST: &str = "/etc/default/latido-links";

/// The file that brings up interfaces which the machine's network configuration leaves down.
pub(super) fn links_file(init: InitSystem, interfaces: &[String]) -> (&'static str, FileContents) {
    if init != InitSystem::Systemd {
        return (LINKS_LIST, FileContents::new(&(interfaces.join("\n") + "\n"), 0o644));
    }
    let mut text = "# Written by `latido pair` for heartbeat links.\n[Service]\n".to_owned();
    for name in interfaces {
        // Escape the name as in systemd.service(5), "Command lines".
        let name = name.replace('\\', "\\\\").replace('"', "\\\"");
        let name = name.replace('%', "%%").replace('$', "$$");
        text += &format!("ExecStartPre=-ip link set dev \"{name}\" up\n");
    }
    (LINKS_DROP_IN, FileContents::new(&text, 0o644))
}

/// The interfaces that an earlier run has put into that file.
pub(crate) fn raised_cards(machine: &AgentSession) -> Result<Vec<String>, String> {
    let text = machine.read(LINKS_DROP_IN)?.unwrap_or_default().text();
    let list = machine.read(LINKS_LIST)?.unwrap_or_default().text();
    Ok(text
        .lines()
        .filter_map(|line| line.split('"').nth(1))
        .chain(list.lines())
        .map(str::to_owned)
        .collect())
}

/// All steps. `check` runs when the machines have their files.
pub(super) fn steps<'a>(
    pair: &'a PairPlan<'a>,
    files: &'a FilePlan<'a>,
    check: Option<impl Fn() -> Result<(), String> + 'a>,
) -> Result<Plan<'a>, String> {
    let mut plan = Plan::new(pair.start_order().iter().map(|it| it.machine)).carrying(files);
    let is_whole = |it: &MachineSetup<'_>| it.running && it.enabled && it.files.is_empty();
    if pair.adds_witness || !pair.machines.iter().all(is_whole) {
        plan.report(msg!(pair_setting_up));
    }
    for setup in &pair.machines {
        let machine = setup.machine;
        let is_reloaded = setup.running && setup.files.iter().any(|it| it.0 == LATIDO_TOML);
        if is_reloaded {
            plan.run(|| machine.on_rollback(&["latido", "reload"]));
        }
        setup.install(&mut plan);
        setup.down.iter().for_each(|name| _ = plan.on(machine, msg!(pair_step_raise, name)));
        if is_reloaded || check.is_some() {
            plan.run(|| raise_cards(setup));
        }
        if is_reloaded {
            plan.on(machine, msg!(deploy_step_reload));
            plan.run(|| machine.run(&["latido", "reload"]).map(drop));
        }
    }
    check.into_iter().for_each(|check| plan.run(check));
    pair.start_order()
        .into_iter()
        .filter(|it| !it.running)
        .for_each(|it| start(pair, it, &mut plan));
    if pair.adds_witness {
        let running = pair.machines[..2].iter().filter(|node| node.running);
        let nodes = running.map(|it| (it.service, LATIDO_TOML.to_owned(), pair.config.clone()));
        third_voter::reload(&mut plan, nodes.collect(), &pair.draft(0).load()?.0)?;
    }
    super::verification::add_tests(pair, &mut plan);
    // Enable the units last, so that an unfinished node does not start after a power cut.
    pair.machines.iter().filter(|it| !it.enabled).for_each(|it| plan.enable(it.service));
    Ok(plan)
}

/// Brings the cards of the cables up again, after the network managers have read their new files.
fn raise_cards(setup: &MachineSetup<'_>) -> Result<(), String> {
    // A manager that gives a card up also takes it down, a moment after its own reload.
    for pause in [RELEASE_PAUSE, Duration::ZERO].into_iter().filter(|_| !setup.down.is_empty()) {
        for card in &setup.down {
            setup.machine.run(&["ip", "link", "set", "dev", card, "up"])?;
        }
        std::thread::sleep(pause);
    }
    Ok(())
}

fn start<'a>(pair: &'a PairPlan<'a>, setup: &'a MachineSetup<'a>, plan: &mut Plan<'a>) {
    let machine = setup.machine;
    plan.run(move || match pair.source.map(|source| 1 - source) {
        Some(joiner) if pair.machines[joiner].machine.name == machine.name => {
            setup.reaches_peer(&pair.summaries[joiner].links)
        }
        Some(_) => Ok(()),
        // A new pair has no data yet, so a rollback may remove its state directories.
        None => {
            [STATE_DIR, DEFAULT_DIR].into_iter().try_for_each(|dir| match machine.has(dir)? {
                true => Ok(()),
                false => machine.on_rollback(&["rm", "-rf", dir]),
            })
        }
    });
    plan.start(setup.service);
    plan.report(msg!(pair_started, node = machine.name, unit = setup.service.title()));
}
