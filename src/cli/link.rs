//! `latido link test`: diagnosis of a heartbeat link.
use crate::cli::linktest::{self, LinkTest, LinkVerdict};
use clap::Subcommand;
use latido_api::report::Report;
use latido_api::{Client, ClientError};
use latido_config::{ConfigSource, Link, NodeConfig, link_of, source_of};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
Examples:
  latido link test /dev/ttyUSB0                   a configured link, by name
  latido link test serial /dev/ttyUSB0 --baud 9600
  latido link test udp eth0 [--port 694] [--peer ADDRESS]
  latido link test ethernet eth1 [--vlan N]

The other end must be a Latido daemon with the same key, another `latido link test`, or a serial
loopback plug (TX wired to RX). If the local daemon is using the link, it is queried instead and
nothing is sent. docs/link-test.md explains every result.

Exit codes: 0 the link works, 1 it does not (the output says what to check), 2 usage error";

/// Test a link: wiring, speed, firewall, key.
#[derive(clap::Args, Debug)]
pub(super) struct LinkArgs {
    #[command(subcommand)]
    deed: LinkCommand,
}

#[derive(Subcommand, Debug)]
enum LinkCommand {
    Test(LinkTestArgs),
}

/// Send and receive on one link, and diagnose any problem.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER)]
struct LinkTestArgs {
    /// Link name; or `serial`, `udp` or `ethernet`, followed by the device or interface.
    #[arg(required = true, num_args = 1.., value_name = "LINK")]
    link: Vec<String>,
    /// Baud rate of a serial link [default: as configured, or 115200].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(50..=4_000_000))]
    baud: Option<u32>,
    /// UDP port [default: 694].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Send UDP to this address instead of broadcasting; can be repeated.
    #[arg(long, value_name = "ADDRESS")]
    peer: Vec<String>,
    /// VLAN ID to tag Ethernet frames with.
    #[arg(long, value_name = "N")]
    vlan: Option<u16>,
    /// Maximum time to wait for a reply.
    #[arg(long, value_name = "TIME", default_value = "5s",
          value_parser = super::durations::seconds_up_to_an_hour)]
    seconds: u32,
    /// Print one line of JSON.
    #[arg(long)]
    json: bool,
    /// Configuration file, used to find the key [default: the standard file, if it exists].
    #[arg(long, value_name = "FILE", conflicts_with = "ha_dir")]
    config: Option<PathBuf>,
    /// Directory with Heartbeat's ha.cf, haresources and authkeys.
    #[arg(long, value_name = "DIR")]
    ha_dir: Option<PathBuf>,
    /// This node's name in the configuration [default: `uname -n`].
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    #[command(flatten)]
    place: super::DaemonArgs,
}

pub(super) fn run(args: &LinkArgs) -> ExitCode {
    let LinkCommand::Test(args) = &args.deed;
    match test(args) {
        Ok(verdict) => {
            super::show(&shown(&verdict, args.json));
            ExitCode::from(if verdict.ok { super::DONE } else { super::FAILED })
        }
        Err(refusal) => {
            let (why, code) = match refusal {
                LinkTestError::Usage(why) => (why, super::USAGE),
                LinkTestError::Failed(why) => (why, super::FAILED),
            };
            super::complain(format_args!("link test: {why}"));
            ExitCode::from(code)
        }
    }
}

/// The reason the test gave no result.
enum LinkTestError {
    /// The arguments are invalid.
    Usage(String),
    /// The test could not be run.
    Failed(String),
}

impl From<String> for LinkTestError {
    fn from(why: String) -> LinkTestError {
        LinkTestError::Failed(why)
    }
}

/// The link to test.
enum LinkSelection {
    /// A configured link.
    Named(String),
    /// A link described on the command line.
    Kind { device: String, serial: bool, link: Box<Link> },
}

impl LinkSelection {
    fn of(args: &LinkTestArgs) -> Result<LinkSelection, String> {
        let text = |value: &str| linktest::quoted(value);
        let kind = |device: &String, serial, toml: String| -> Result<LinkSelection, String> {
            Ok(LinkSelection::Kind {
                device: device.clone(),
                serial,
                link: Box::new(link_of(&toml)?),
            })
        };
        misfit(args)?;
        Ok(match &args.link[..] {
            [word, device] if word == "serial" => {
                let toml = linktest::serial(device, args.baud.unwrap_or(115_200));
                kind(device, true, toml)?
            }
            [word, interface] if word == "udp" => {
                let port = args.port.unwrap_or(latido_config::PORT);
                let cast = if args.peer.is_empty() {
                    "udp = \"broadcast\"\n".to_owned()
                } else {
                    let peers: Vec<String> = args.peer.iter().map(|peer| text(peer)).collect();
                    format!("udp = \"unicast\"\npeers = [{}]\n", peers.join(", "))
                };
                let name = text(interface);
                let toml = format!("[[link]]\n{cast}interface = {name}\nport = {port}\n");
                kind(interface, false, toml)?
            }
            [word, interface] if word == "ethernet" => {
                let vlan = args.vlan.map(|vlan| format!("vlan = {vlan}\n")).unwrap_or_default();
                kind(interface, false, format!("[[link]]\nethernet = {}\n{vlan}", text(interface)))?
            }
            [word] if matches!(word.as_str(), "serial" | "udp" | "ethernet") => {
                return Err(format!("`{word}` must be followed by a device or interface"));
            }
            words => LinkSelection::Named(words.join(" ")),
        })
    }

    /// Whether the selection matches the link with this name.
    fn means(&self, name: &str) -> bool {
        match self {
            LinkSelection::Named(wanted) => wanted == name,
            LinkSelection::Kind { device, serial: true, .. } => same_device(device, name),
            // Even on another port of the interface, the daemon would mistake our frames for those
            // of a node with a duplicate name.
            LinkSelection::Kind { device, .. } => name.split(' ').next() == Some(device),
        }
    }
}

/// Rejects options that do not apply to the link type.
fn misfit(args: &LinkTestArgs) -> Result<(), String> {
    let kind = args.link.first().filter(|_| args.link.len() == 2).map(String::as_str);
    let given = [
        ("--baud", args.baud.is_some(), "serial"),
        ("--port", args.port.is_some(), "udp"),
        ("--peer", !args.peer.is_empty(), "udp"),
        ("--vlan", args.vlan.is_some(), "ethernet"),
    ];
    for (option, given, fits) in given {
        // A configured serial link may be tested at another baud rate.
        let named = !matches!(kind, Some("serial" | "udp" | "ethernet"));
        if given && kind != Some(fits) && !(named && option == "--baud") {
            return Err(format!("{option} requires `{fits}` and a device or interface"));
        }
    }
    Ok(())
}

/// Whether two paths refer to the same device: entries in /dev/serial are symlinks.
fn same_device(one: &str, two: &str) -> bool {
    let real = |path: &str| std::fs::canonicalize(path).unwrap_or_else(|_| path.into());
    one == two || real(one) == real(two)
}

fn test(args: &LinkTestArgs) -> Result<LinkVerdict, LinkTestError> {
    let wanted = LinkSelection::of(args).map_err(LinkTestError::Usage)?;
    let running = daemon(args)?;
    if let Some(report) = &running
        && let Some(verdict) = linktest::diagnose_links(report, |name| wanted.means(name))
    {
        return Ok(verdict);
    }
    let config = configuration(args, running.as_ref())?;
    let link = match &wanted {
        LinkSelection::Kind { link, .. } => Link::clone(link),
        LinkSelection::Named(name) => match &config {
            Some((config, _)) => named(config, name, args.baud).map_err(LinkTestError::Usage)?,
            None => {
                return Err(LinkTestError::Usage(format!(
                    "{name}: a link name requires a configuration: pass --config FILE or \
                     --ha-dir DIR, or use `serial DEV`, `udp INTERFACE` or `ethernet INTERFACE`"
                )));
            }
        },
    };
    let timeout = Duration::from_secs(args.seconds.into());
    Ok(linktest::run(&LinkTest { link, config, patience: timeout })?)
}

fn daemon(args: &LinkTestArgs) -> Result<Option<Report>, String> {
    match Client::connect(&args.place.runtime_dir).and_then(|mut client| client.settled_status()) {
        Ok(report) => Ok(Some(report)),
        Err(ClientError::NotRunning(_)) => Ok(None),
        Err(error) => Err(error.to_string()),
    }
}

/// The given or default configuration, if any, and this node's index in it.
fn configuration(
    args: &LinkTestArgs,
    running: Option<&Report>,
) -> Result<Option<(NodeConfig, usize)>, String> {
    let named = args.config.is_some() || args.ha_dir.is_some();
    let source = match running {
        Some(report) if !named => Ok(source_of(&report.config.source)),
        _ => ConfigSource::find(args.config.clone(), args.ha_dir.clone()),
    };
    let source = match source {
        Ok(source) => source,
        Err(why) if named => return Err(why),
        Err(_) => return Ok(None),
    };
    let node = args.node.as_deref().or(running.map(|report| report.node.as_str()));
    let loaded = latido_import::load_as(&source, node);
    let Some(config) = loaded.config else {
        let errors = loaded.diagnostics.iter();
        let mut errors = errors.filter(|found| found.severity == latido_config::Severity::Error);
        let why = errors.next().map_or_else(String::new, ToString::to_string);
        return Err(format!("the configuration has errors (run `latido check`): {why}"));
    };
    let me = config.local_node(node)?;
    Ok(Some((config, me)))
}

fn named(config: &NodeConfig, name: &str, baud: Option<u32>) -> Result<Link, String> {
    let found = config.links.iter().find(|link| link.name == name).cloned();
    let Some(link) = found else {
        let names: Vec<&str> = config.links.iter().map(|link| link.name.as_str()).collect();
        return Err(format!("unknown link {name}; the links are: {}", names.join(", ")));
    };
    match (&link.medium, baud) {
        (latido_config::Medium::Serial { device, .. }, Some(baud)) => {
            link_of(&linktest::serial(&device.display().to_string(), baud))
        }
        (_, Some(_)) => Err(format!("{name} is not a serial link: --baud does not apply")),
        _ => Ok(link),
    }
}

fn shown(verdict: &LinkVerdict, json: bool) -> String {
    if json {
        let text = serde_json::to_string(verdict).unwrap_or_default();
        return text + "\n";
    }
    let mut text = format!("{}: {}\n", verdict.link, verdict.text);
    for hint in &verdict.hints {
        text.push_str(&format!("  - {hint}\n"));
    }
    text
}
