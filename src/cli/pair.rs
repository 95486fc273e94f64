//! The options of `latido pair`.
use super::command::{CommandError, conclude_as};
use latido_deploy::SshTarget;
use latido_deploy::pair::{self, PairOptions};
use latido_messages::msg;
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Connects with your ssh and uses sudo where needed. Finds the LAN, crossover cables and serial cables
by sending test frames, shows the configuration and asks. Then it installs Latido, its service,
the key and the configuration, starts both nodes and tests a switchover.

If a step fails or the connection drops, the changes are rolled back. The command is safe to repeat.
If one of the machines already has a configuration, the other one joins it: that replaces a dead
node. On a running pair, it adds new cables without an outage. See docs/setup.md.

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
    #[arg(value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
    #[arg(required_unless_present = "witness")]
    host: Option<SshTarget>,
    /// The floating address, an unused one in the LAN; required for a new pair
    #[arg(long, value_name = "ADDRESS/PREFIX", value_parser = address)]
    address: Option<String>,
    /// Set up this third machine as a witness, which prevents split brain
    #[arg(long, value_name = "[USER@]HOST", value_parser = SshTarget::parse)]
    witness: Option<SshTarget>,
    /// The name of a new cluster [default: both host names]
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Latido for another processor, or the directory of a release or build; may be repeated
    #[arg(long, value_name = "FILE")]
    program: Vec<PathBuf>,
    /// Do not send test frames to serial ports; use this if a UPS or another device is attached
    #[arg(long)]
    no_serial: bool,
    /// Do not schedule a drill at 04:00 for a standby that has booted or changed
    #[arg(long)]
    no_drill: bool,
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

/// Parses an address with an optional prefix length, and returns it in canonical form.
pub(super) fn address(text: &str) -> Result<String, String> {
    let (address, prefix) = text.split_at(text.find('/').unwrap_or(text.len()));
    let address = address.parse::<IpAddr>().ok().filter(|address| {
        let bits = 1..=if address.is_ipv4() { 32 } else { 128 };
        prefix.is_empty() || prefix[1..].parse().is_ok_and(|length: u8| bits.contains(&length))
    });
    Ok(format!("{}{prefix}", address.ok_or("expected an address such as 192.168.0.20/24")?))
}

pub(super) fn run(args: PairArgs) -> ExitCode {
    let options = PairOptions {
        host: args.host,
        address: args.address,
        witness: args.witness,
        cluster: args.cluster,
        program: args.program,
        no_serial: args.no_serial,
        no_drill: args.no_drill,
        dry_run: args.dry_run,
        yes: args.yes,
        force: args.force,
    };
    super::console::on_interrupt(&msg!(deploy_interrupted));
    conclude_as("pair", pair::run(&options).map_err(CommandError::Failed))
}
