//! The checks of `latido upgrade` before it changes anything.
use super::UpgradeOptions;
use super::plan::{Activation, MachineUpgrade};
use crate::console::{localized, say};
use crate::executor::is_serving;
use crate::members::{ClusterMember, MemberRole, WITNESS_TOML};
use crate::remote::{AgentSession, PROGRAM};
use latido_api::orders::forecast;
use latido_messages::{Message, msg};
use serde_json::Value;

/// The new version, which must be the same for all machines, and not too old.
pub(super) fn common_version(
    machines: &[AgentSession],
    args: &UpgradeOptions,
) -> Result<String, String> {
    let version_on = |machine: &AgentSession| machine.run(&["latido", "--version"]);
    let version = match machines.iter().find(|machine| !machine.packaged) {
        _ if args.program.is_empty() => concat!("latido ", env!("CARGO_PKG_VERSION")).to_owned(),
        Some(machine) => version_on(machine)?,
        None => return Err(localized(msg!(upgrade_all_packaged, program = PROGRAM))),
    };
    super::oldest::check_program(&version)?;
    for machine in machines {
        let found = version_on(machine)?;
        let why = match (found == version, machine.packaged) {
            _ if !machine.installed => msg!(upgrade_not_installed, program = PROGRAM),
            (true, _) => continue,
            (false, true) => msg!(upgrade_old_package, found, version),
            (false, false) => msg!(upgrade_mixed_programs, found, version),
        };
        return Err(machine.error(&localized(why)));
    }
    Ok(version)
}

/// Prints the problems of all machines. `force` ignores those that still let Latido start.
pub(super) fn check(
    members: &[ClusterMember<'_>],
    steps: &[MachineUpgrade<'_>],
    force: bool,
) -> Result<(), String> {
    let mut count = 0;
    for member in members {
        let (node, mut problems) = (member.name(), new_check(member)?);
        problems.extend(unhealthy(member));
        let step = steps.iter().find(|step| step.member.name() == node);
        if let Some(step) = step.filter(|step| step.activation == Activation::Restart) {
            problems.extend(restart_risks(step)?);
        }
        if problems.is_empty() {
            say(msg!(apply_check_passed, node));
        }
        count += problems.len();
        for what in problems {
            say(msg!(upgrade_problem, node, what));
        }
    }
    if count > 0 && !force { Err(localized(msg!(deploy_fix_or_force))) } else { Ok(()) }
}

/// Runs the new program's `check`. Prints its warnings, and returns its errors.
fn new_check(member: &ClusterMember<'_>) -> Result<Vec<Message>, String> {
    let (machine, mut command) = (member.machine, vec!["latido", "check"]);
    if let Some(status) = &member.status {
        let option = if status.config.heartbeat { "--ha-dir" } else { "--config" };
        command.extend([option, &status.config.source, "--node", &status.node]);
    } else if member.role == MemberRole::Witness {
        command.extend(["--config", WITNESS_TOML]);
    }
    let output = machine.test(&[&command[..], &["--json"]].concat())?;
    let Some(json) =
        serde_json::from_slice::<Value>(output.text.as_bytes()).ok().filter(|_| output.success)
    else {
        return Err(machine
            .error(&localized(msg!(upgrade_check_failed, output = machine.test(&command)?.text))));
    };
    let mut errors = Vec::new();
    for found in json["configurations"][0]["diagnostics"].as_array().into_iter().flatten() {
        let [what, fix] = ["message", "cure"].map(|key| found[key].as_str().unwrap_or_default());
        match found["severity"] == "error" {
            true => errors.push(Message::join([what, fix], "; ")),
            false => say(msg!(deploy_finding, node = machine.name, serious = false, what, fix)),
        }
    }
    Ok(errors)
}

/// The missing voters and the outages that a node sees.
fn unhealthy(member: &ClusterMember<'_>) -> Vec<Message> {
    let Some(status) = &member.status else { return Vec::new() };
    let silent = status.nodes.iter().chain(&status.witnesses).filter(|it| !it.me && !it.is_heard());
    let down = status.groups.iter().filter(|it| !it.stopped_by_hand && !is_serving(it));
    let down = down.map(|group| crate::console::health_text(group, status).into());
    silent.map(|it| msg!(deploy_not_heard, node = it.name)).chain(down).collect()
}

fn restart_risks(step: &MachineUpgrade<'_>) -> Result<Vec<Message>, String> {
    let ClusterMember { machine, status: Some(status), .. } = step.member else {
        return Ok(Vec::new());
    };
    let mut risks = forecast::of_stop(status);
    if risks.is_empty() && !step.stranded.is_empty() {
        risks.push(msg!(upgrade_stranded, groups = step.stranded));
    }
    let path = &status.config.source;
    if let Some(loaded) = machine.loaded_config()?
        && machine.read(path)?.is_some_and(|file| file.bytes != loaded.bytes)
    {
        risks.push(msg!(upgrade_edited, path));
    }
    Ok(risks)
}
