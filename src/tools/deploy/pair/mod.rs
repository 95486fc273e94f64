//! `latido pair`: sets up two machines as a cluster over ssh, or replaces a dead node.
mod discovery;
mod install;
mod network_managers;
mod plan;
mod second_card;
mod verification;
mod wiring_advice;

pub(crate) use discovery::lan_port;
pub(crate) use install::{LINKS_DROP_IN, LINKS_LIST, raised_cards};
pub(crate) use network_managers::NETWORK_MANAGER_FILE;

use crate::console::{localized, say};
use crate::executor::Consent;
use crate::members::WITNESS_TOML;
use crate::remote::{AgentSession, KnownHosts, SshTarget, lock_all};
use latido_inspect::forgotten::FilePurpose;
use latido_messages::msg;
use plan::PairPlan;
use std::path::PathBuf;

/// The options of [`run`].
#[derive(Default)]
pub struct PairOptions {
    /// The ssh destination of the other machine; optional when a running pair gets a witness.
    pub host: Option<SshTarget>,
    /// The floating address, an unused one in the LAN; required for a new pair.
    pub address: Option<String>,
    /// Set up this third machine as a witness, which prevents split brain.
    pub witness: Option<SshTarget>,
    /// The name of a new cluster; by default both host names.
    pub cluster: Option<String>,
    /// Latido binaries for other architectures, or release or build directories to search.
    pub program: Vec<PathBuf>,
    /// Do not send test frames to serial ports; use this if a UPS or another device is attached.
    pub no_serial: bool,
    /// Write no schedule that tries an untried standby.
    pub no_drill: bool,
    /// Find the links and show the plan, but change nothing.
    pub dry_run: bool,
    /// Do not ask for confirmation.
    pub yes: bool,
    /// Continue although `check` or `doctor` finds a problem.
    pub force: bool,
}

impl PairOptions {
    /// The floating address without its prefix length.
    fn bare_address(&self) -> Option<&str> {
        self.address.as_ref()?.split('/').next()
    }
}

/// The ssh destination of the running daemon's peer.
fn present_peer(local: &AgentSession) -> Result<SshTarget, String> {
    let status = local.status()?.unwrap_or_default();
    let peer = status.nodes.iter().find(|node| !node.me);
    let peer = peer.ok_or_else(|| localized(msg!(pair_not_running)))?;
    KnownHosts::read(local)?.get_or_guess(&peer.name, Some(&status))
}

/// Sets up the machines, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says what was changed.
pub fn run(args: &PairOptions) -> Result<String, String> {
    // This machine, its peer, and the witness if there is one.
    let mut machines = vec![AgentSession::open(None, &[])?];
    let peer = args.host.clone().map_or_else(|| present_peer(&machines[0]), Ok)?;
    for destination in [&peer].into_iter().chain(&args.witness) {
        say(msg!(deploy_connecting, destination = destination.to_string()));
        machines.push(AgentSession::open(Some(destination), &args.program)?);
    }
    run_on(&machines, args)
}

/// Like [`run`], with these sessions.
pub(crate) fn run_on(machines: &[AgentSession], args: &PairOptions) -> Result<String, String> {
    lock_all(machines)?;
    machines[..2].iter().try_for_each(crate::uninstall::refuse_standalone)?;
    let plan = PairPlan::new(machines, args)?;
    let files = plan.service_files()?;
    // An early check would fail on passwords and scripts that are not copied yet.
    let check_first = !plan.copies_other_files && files.is_empty();
    let check = || verification::examine(&plan, args.force);
    let steps = install::steps(&plan, &files, (!check_first).then_some(check))?;
    if steps.changes_something() {
        plan.show_config()?;
        steps.show();
    } else {
        say(msg!(pair_complete));
    }
    for (index, machine) in machines.iter().enumerate() {
        let draft = (index < 2).then(|| plan.draft(index));
        let witness = Vec::from_iter(draft.is_none().then(|| WITNESS_TOML.into()));
        machine.warn_if_forgotten(draft.as_ref(), &FilePurpose::OF_NODE, &witness)?;
    }
    if check_first {
        check()?;
    }
    if !steps.execute(Consent::of(args.dry_run, args.yes))? {
        return Ok(localized(msg!(deploy_dry_run)));
    }
    KnownHosts::remember(&machines[0], &plan.summaries[1].node, &machines[1]);
    if let Some(witness) = machines.get(2) {
        machines[..2].iter().for_each(|node| KnownHosts::remember(node, &witness.name, witness));
    }
    crate::volume::fill_replaced_node(&machines[..2], &plan.draft(0))?;
    verification::summary(&plan)
}
