//! The steps of `latido pair` that change a machine. Each registers its undo before it acts.
use super::plan::{MachinePlan, PairPlan};
use crate::console::{localized, say};
use crate::init_system::{InitAction, InitSystem};
use crate::remote::{AgentSession, FileContents, LinkEnd};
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

/// Writes the planned files. With `adds_witness`, a running node's configuration is left until the
/// witness has started.
pub(super) fn write_files(plan: &MachinePlan<'_>, adds_witness: bool) -> Result<(), String> {
    let machine = plan.machine;
    let is_deferred = |path: &str| adds_witness && plan.running && path == LATIDO_TOML;
    let files = || plan.files.iter().filter(|(path, _)| !is_deferred(path));
    if !machine.installed {
        machine.install_program()?;
    }
    let reread = ["sh", "-c", &plan.service.line(InitAction::Reread)];
    let mut reloads: Vec<&[&str]> = vec![&reread];
    reloads.extend(&plan.manager_reloads);
    let is_reloaded = plan.running && files().any(|(path, _)| path == LATIDO_TOML);
    reloads.iter().try_for_each(|command| machine.on_rollback(command))?;
    if is_reloaded {
        machine.on_rollback(&["latido", "reload"])?;
    }
    if plan.files.iter().any(|(path, _)| path.starts_with(STATE_DIR)) {
        // Not a part of the rollback: the daemon will keep its state there.
        machine.run(&["mkdir", "-p", STATE_DIR])?;
    }
    files().try_for_each(|(path, file)| machine.write(path, file))?;
    reloads.iter().try_for_each(|command| machine.run(command).map(drop))?;
    if is_reloaded { reload(plan) } else { Ok(()) }
}

/// Reloads a running node, with the cards of its new cables up.
fn reload(plan: &MachinePlan<'_>) -> Result<(), String> {
    raise_cards(plan)?;
    plan.machine.run(&["latido", "reload"]).map(drop)
}

/// Brings the cards of the cables up again, after the network managers have read their new files.
pub(super) fn raise_cards(plan: &MachinePlan<'_>) -> Result<(), String> {
    // A manager that gives a card up also takes it down, a moment after its own reload.
    for pause in [RELEASE_PAUSE, Duration::ZERO].into_iter().filter(|_| !plan.down.is_empty()) {
        for card in &plan.down {
            plan.machine.run(&["ip", "link", "set", "dev", card, "up"])?;
        }
        std::thread::sleep(pause);
    }
    Ok(())
}

pub(super) fn start_all(plan: &PairPlan<'_>) -> Result<(), String> {
    for next in plan.start_order().into_iter().filter(|next| !next.running) {
        let (machine, unit) = (next.machine, next.service.title());
        if let Some(joiner) = plan.source.map(|source| 1 - source)
            && plan.machines[joiner].machine.name == machine.name
        {
            reaches_peer(machine, &plan.summaries[joiner].links)?;
        }
        // A new pair has no data yet, so a rollback may remove its state directories.
        for dir in [STATE_DIR, DEFAULT_DIR].into_iter().filter(|_| plan.source.is_none()) {
            if !machine.test(&["test", "-e", dir])?.success {
                machine.on_rollback(&["rm", "-rf", dir])?;
            }
        }
        next.service.start()?;
        say(msg!(pair_started, node = machine.name, unit));
    }
    Ok(())
}

/// Tests the links first: a node that cannot reach its peer could take over running groups.
fn reaches_peer(machine: &AgentSession, links: &[LinkEnd]) -> Result<(), String> {
    let mut failures = localized(msg!(pair_no_link));
    for link in links {
        let test = machine.test(&["latido", "link", "test", "--", &link.name])?;
        if test.success {
            return Ok(());
        }
        failures += &format!("\n{}", test.text);
    }
    Err(machine.error(&failures))
}

pub(super) fn enable(plan: &MachinePlan<'_>) -> Result<(), String> {
    if plan.enabled { Ok(()) } else { plan.service.enable() }
}
