//! `latido pair`: sets up two machines as a cluster over ssh, or replaces a dead node.
mod discovery;
mod first_witness;
mod install;
mod network_managers;
mod plan;
mod second_card;
mod verification;

use super::command::{CommandError, conclude_as};
use super::prompt;
use super::remote::{AgentSession, Destination, KnownHosts, finish, lock_all, progress};
use plan::PairPlan;
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Connects with your ssh and uses sudo where needed. Finds the LAN, crossover cables and serial cables
by sending test frames, shows the configuration and asks. Then it installs Latido, the systemd unit,
the key and the configuration, starts both nodes and tests a switchover.

If a step fails or the connection drops, the changes are rolled back. The command is safe to repeat.
If one of the machines already has a configuration, the other one joins it: that replaces a dead
node. See docs/setup.md.

Examples:
  latido pair ana@pi --address 192.168.0.20/24
  latido pair ana@pi --address 192.168.0.20/24 --witness ana@nas
  latido pair --witness ana@nas                    add a witness, without an outage
  latido pair ana@pi                               replace the dead node pi

Exit codes: 0 the pair is running, 1 refused or rolled back, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct PairArgs {
    /// The other machine, as for ssh; with --witness, a running pair knows it
    #[arg(value_name = "[USER@]HOST", value_parser = Destination::parse)]
    #[arg(required_unless_present = "witness")]
    host: Option<Destination>,
    /// The floating address, an unused one in the LAN; required for a new pair
    #[arg(long, value_name = "ADDRESS/PREFIX", value_parser = address)]
    address: Option<String>,
    /// Set up this third machine as a witness, which prevents split brain
    #[arg(long, value_name = "[USER@]HOST", value_parser = Destination::parse)]
    witness: Option<Destination>,
    /// The name of a new cluster [default: both host names]
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Latido for another processor, or the directory of a release or build; may be repeated
    #[arg(long, value_name = "FILE")]
    program: Vec<PathBuf>,
    /// Do not send test frames to serial ports; use this if a UPS or another device is attached
    #[arg(long)]
    no_serial: bool,
    /// Find the links and show the plan, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    /// Continue although `check` or `doctor` finds a problem
    #[arg(long)]
    force: bool,
}

impl PairArgs {
    /// The floating address without its prefix length.
    fn bare_address(&self) -> Option<&str> {
        self.address.as_ref()?.split('/').next()
    }
}

/// An address with an optional prefix length, in its canonical spelling.
fn address(text: &str) -> Result<String, String> {
    let (address, prefix) = text.split_at(text.find('/').unwrap_or(text.len()));
    let address = address.parse::<IpAddr>().ok().filter(|address| {
        let bits = 1..=if address.is_ipv4() { 32 } else { 128 };
        prefix.is_empty() || prefix[1..].parse().is_ok_and(|length: u8| bits.contains(&length))
    });
    Ok(format!("{}{prefix}", address.ok_or("expected an address such as 192.168.0.20/24")?))
}

pub(super) fn run(args: &PairArgs) -> ExitCode {
    conclude_as("pair", pair(args).map_err(CommandError::Failed))
}

/// The other node of the pair that is running on this machine.
fn present_peer(local: &AgentSession) -> Result<Destination, String> {
    let status = local.status()?.unwrap_or_default();
    let peer = status.nodes.iter().find(|node| !node.me);
    let peer =
        peer.ok_or("no pair is running here: name the other machine, as in `latido pair pi`")?;
    KnownHosts::read(local)?.get_or_guess(&peer.name, Some(&status))
}

fn pair(args: &PairArgs) -> Result<String, String> {
    // This machine, its peer, and the witness if there is one.
    let mut machines = vec![AgentSession::open(None, &[])?];
    let peer = args.host.clone().map_or_else(|| present_peer(&machines[0]), Ok)?;
    for destination in [&peer].into_iter().chain(&args.witness) {
        progress(format_args!("Connecting to {destination}"));
        machines.push(AgentSession::open(Some(destination), &args.program)?);
    }
    lock_all(&machines)?;
    let plan = PairPlan::new(&machines, args)?;
    plan.show()?;
    // A check would miss the passwords and scripts that are still to be copied.
    let check_first = !plan.copies_other_files;
    if check_first {
        verification::examine(&plan, args.force)?;
    }
    if args.dry_run {
        return Ok("dry run, nothing was changed".to_owned());
    }
    if plan.changes_something() {
        if !args.yes {
            prompt::ask()?;
        }
        progress(format_args!("Setting up. Ctrl-C undoes all changes."));
    }
    let carry_out = || {
        plan.machines.iter().try_for_each(|it| install::write_files(it, plan.adds_witness))?;
        if !check_first {
            verification::examine(&plan, args.force)?;
        }
        install::start_all(&plan)?;
        first_witness::reload_nodes(&plan)?;
        verification::verify(&plan)?;
        // Last, so that an unfinished node does not start after a power cut.
        plan.machines.iter().try_for_each(install::enable)
    };
    let order: Vec<&AgentSession> = plan.start_order().iter().map(|it| it.machine).collect();
    finish(&order, carry_out())?;
    KnownHosts::remember(&machines[0], &plan.summaries[1].node, &machines[1]);
    verification::summary(&plan)
}
