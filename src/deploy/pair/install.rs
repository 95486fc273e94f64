//! The steps of `latido pair` that change a machine. Each registers its undo before it acts.
use super::plan::{MachinePlan, PairPlan};
use crate::console::{localized, say};
use crate::remote::{AgentSession, FileContents, LinkEnd};
use latido_config::LATIDO_TOML;
use latido_messages::msg;
use latido_node::run_dir::{DEFAULT_DIR, STATE_DIR};
use latido_platform::systemd;

pub(crate) const LINKS_DROP_IN: &str = "/etc/systemd/system/latido.service.d/links.conf";

/// A drop-in that brings up interfaces which the machine's network configuration leaves down.
pub(super) fn links_drop_in(interfaces: &[String]) -> FileContents {
    let mut text = "# Written by `latido pair` for heartbeat links.\n[Service]\n".to_owned();
    for name in interfaces {
        // Escape the name as in systemd.service(5), "Command lines".
        let name = name.replace('\\', "\\\\").replace('"', "\\\"");
        let name = name.replace('%', "%%").replace('$', "$$");
        text += &format!("ExecStartPre=-ip link set dev \"{name}\" up\n");
    }
    FileContents::new(&text, 0o644)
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
    let daemon_reload = systemd::command_line(&["daemon-reload"]);
    let mut reloads: Vec<&[&str]> = vec![&daemon_reload];
    reloads.extend(&plan.manager_reloads);
    if plan.running && files().any(|(path, _)| path == LATIDO_TOML) {
        reloads.push(&["latido", "reload"]);
    }
    reloads.iter().try_for_each(|command| machine.on_rollback(command))?;
    if plan.files.iter().any(|(path, _)| path.starts_with(STATE_DIR)) {
        // Not a part of the rollback: the daemon will keep its state there.
        machine.run(&["mkdir", "-p", STATE_DIR])?;
    }
    files().try_for_each(|(path, file)| machine.write(path, file))?;
    reloads.iter().try_for_each(|command| machine.run(command).map(drop))
}

pub(super) fn start_all(plan: &PairPlan<'_>) -> Result<(), String> {
    for next in plan.start_order().into_iter().filter(|next| !next.running) {
        let (machine, unit) = (next.machine, next.unit());
        if let Some(joiner) = plan.source.map(|source| 1 - source)
            && plan.machines[joiner].machine.name == machine.name
        {
            reaches_peer(machine, &plan.summaries[joiner].links)?;
        }
        if !next.is_witness {
            // Ignore a failure: without these accounts, Latido uses spare user IDs.
            let _ = machine.test(&["systemd-sysusers", "latido.conf"]);
        }
        // A new pair has no data yet, so a rollback may remove its state directories.
        for dir in [STATE_DIR, DEFAULT_DIR].into_iter().filter(|_| plan.source.is_none()) {
            if !machine.test(&["test", "-e", dir])?.success {
                machine.on_rollback(&["rm", "-rf", dir])?;
            }
        }
        machine.on_rollback(&systemd::command_line(&["stop", unit]))?;
        let started = machine.test(&systemd::command_line(&["start", unit]))?;
        if !started.success {
            let log = machine.test(&["journalctl", "-qu", unit, "-n15", "-ocat"])?.text;
            return Err(machine.error(&format!("{}\n{log}", started.text)));
        }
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
    if !plan.enabled {
        plan.machine.on_rollback(&systemd::command_line(&["disable", plan.unit()]))?;
        plan.machine.run(&systemd::command_line(&["enable", plan.unit()]))?;
        // Flush now: users often test a new pair by cutting its power.
        plan.machine.run(&["sync", "-f", "/etc/systemd/system"])?;
    }
    Ok(())
}
