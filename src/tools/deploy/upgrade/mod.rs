//! `latido upgrade`: replaces the program on all nodes and witnesses, one machine at a time.
//!
//! The agents run the new program, so its `check` decides before anything is installed. That may be
//! 0.4.0, when going back, so every step is a request or a command that 0.4.0 has too.
mod oldest;
mod plan;
mod preflight;
mod rollout;
mod settling;
mod units;

pub(crate) use rollout::FALLBACK_DROP_IN;
pub use units::newer_unit;

use crate::console::localized;
use crate::executor::{Consent, Plan};
use crate::members::{self, ClusterMember};
use crate::remote::{AgentProgram, AgentSession, KnownHosts, SshTarget, lock_all};
use latido_inspect::forgotten::FilePurpose;
use latido_messages::msg;
use plan::MachineUpgrade;
use std::cell::Cell;
use std::path::PathBuf;

/// The options of [`run`].
pub struct UpgradeOptions {
    /// The ssh destinations of the other machines.
    pub hosts: Vec<SshTarget>,
    /// The new program for each processor; by default the running one.
    pub program: Vec<PathBuf>,
    /// The nodes and witnesses to skip.
    pub without: Vec<String>,
    /// Check and show the plan, but change nothing.
    pub dry_run: bool,
    /// Do not ask for confirmation.
    pub yes: bool,
    /// Continue although the cluster has a problem, or clients would lose their service.
    pub force: bool,
    /// How many seconds to wait for each machine, and for each move.
    pub wait: u32,
}

/// Upgrades the cluster, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says what each machine runs.
pub fn run(args: &UpgradeOptions) -> Result<String, String> {
    let unchanged = |why: String| localized(msg!(deploy_unchanged, why));
    let open =
        |at: Option<&SshTarget>| AgentSession::open_with(at, &args.program, AgentProgram::New);
    let machines = members::connect(&args.hosts, &args.without, open).map_err(unchanged)?;
    lock_all(&machines)?;
    let members = machines.iter().map(ClusterMember::read).collect::<Result<Vec<_>, _>>()?;
    let version = preflight::common_version(&machines, args).map_err(unchanged)?;
    let steps = plan::steps(&members)?;
    oldest::check_nodes(&members, &steps).map_err(unchanged)?;
    if steps.is_empty() {
        return Ok(localized(msg!(upgrade_up_to_date, version)));
    }
    preflight::check(&members, &steps, args.force).map_err(unchanged)?;
    let begun = Cell::new(0);
    let mut plan = Plan::new(steps.iter().map(|step| step.member.machine));
    plan.run(|| {
        machines.iter().for_each(|it| KnownHosts::remember(&machines[0], &it.name, it));
        Ok(())
    });
    steps.iter().for_each(|step| step.add_to(&mut plan, (&members, &begun), &version, args.wait));
    plan.show();
    for step in &steps {
        step.member.machine.warn_if_forgotten(None, &[FilePurpose::Program], &[])?;
    }
    let way_back = |why| rollout::way_back(&members, &steps[..begun.get()], args.wait, why);
    if !plan.execute_or(Consent::of(args.dry_run, args.yes), way_back)? {
        return Ok(localized(msg!(deploy_dry_run)));
    }
    summary(&members, &steps, &version)
}

fn summary(
    members: &[ClusterMember<'_>],
    steps: &[MachineUpgrade<'_>],
    version: &str,
) -> Result<String, String> {
    let names: Vec<&String> = members.iter().map(ClusterMember::name).collect();
    let mut lines = vec![localized(msg!(upgrade_done, version, names))];
    let status = members[0].machine.status()?.unwrap_or_default();
    lines.extend(status.groups.iter().map(|group| crate::console::health_text(group, &status)));
    if steps.iter().any(|step| !step.moves.is_empty()) {
        lines.push(localized(msg!(upgrade_failback)));
    }
    Ok(lines.join("\n  "))
}
