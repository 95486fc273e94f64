//! `latido balance`: virtual services and their real servers.
mod drain;
mod real_server;
mod screen;

pub(super) use screen::status_lines;

use super::command::conclude_as;
use super::{DONE, DaemonArgs, FAILED, NOT_RUNNING, UNKNOWN, complain, show};
use latido_api::{Client, ClientError};
use latido_config::{BalanceConfig, ConfigSource, print_all};
use latido_import::load_without_keys;
use latido_messages::Language;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Examples:
  latido balance status
  latido balance drain 192.168.0.31 && ssh 192.168.0.31 reboot
  latido balance enable 192.168.0.31

See docs/balance.md.

Exit codes: 0 success; 1 refused or failed, or for status: a service has no available server;
3 no daemon is running; 4 the daemon cannot be queried";

/// Arguments of `latido balance`.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER)]
pub(super) struct BalanceArgs {
    #[command(subcommand)]
    what: BalanceCommand,
}

#[derive(clap::Subcommand, Debug)]
enum BalanceCommand {
    /// Show each server's state, weight and connections.
    Status {
        /// Print one line of JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        place: DaemonArgs,
    },
    /// Send a server no new connections, and wait until its last one has ended.
    Drain(drain::DrainArgs),
    /// Put a drained server back into service.
    Enable(drain::ServerArgs),
    /// Print the table with all servers healthy, like `ipvsadm -Sn`. Needs no daemon.
    Rules(RulesArgs),
    /// Prepare this machine as a real server for direct routing or tunnels.
    RealServer(real_server::RealServerArgs),
}

#[derive(clap::Args, Debug)]
#[group(multiple = false)]
struct RulesArgs {
    /// A latido.toml [default: this machine's configuration]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// A Heartbeat directory
    #[arg(long, value_name = "DIR")]
    ha_dir: Option<PathBuf>,
    /// An ldirectord.cf
    #[arg(long, value_name = "FILE")]
    ldirectord: Option<PathBuf>,
}

pub(super) fn run(args: BalanceArgs) -> ExitCode {
    match args.what {
        BalanceCommand::Status { json, place } => status(json, &place).into(),
        BalanceCommand::Drain(args) => conclude_as("balance drain", drain::drain(&args)),
        BalanceCommand::Enable(args) => conclude_as("balance enable", drain::enable(&args)),
        BalanceCommand::Rules(args) => {
            if load(args).is_some_and(|config| show(&config.rules())) { DONE } else { FAILED }
                .into()
        }
        BalanceCommand::RealServer(args) => {
            conclude_as("balance real-server", real_server::run(&args))
        }
    }
}

fn load(args: RulesArgs) -> Option<BalanceConfig> {
    if let Some(path) = &args.ldirectord {
        return super::ldirectord::load(path);
    }
    let source = ConfigSource::find(args.config, args.ha_dir).map_err(complain).ok()?;
    let loaded = load_without_keys(&source);
    print_all(&loaded.diagnostics);
    loaded.config.map(|config| config.balance)
}

fn status(json: bool, place: &DaemonArgs) -> u8 {
    let report = Client::connect(&place.runtime_dir).and_then(|mut client| client.balance());
    let report = match report.inspect_err(|error| complain(error)) {
        Ok(report) => report,
        Err(ClientError::NotRunning(_)) => return NOT_RUNNING,
        Err(ClientError::Refused(_)) => return FAILED,
        Err(_) => return UNKNOWN,
    };
    let text = match json {
        true => serde_json::to_string(&report).unwrap_or_default() + "\n",
        false => screen::screen(&report, Language::of_locale()),
    };
    if show(&text) && report.services.iter().all(|it| it.available > 0) { DONE } else { FAILED }
}
