//! `latido witness`: a third vote on any Linux machine.
mod provision;

use latido_config::{Medium, WitnessConfig};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const AFTER: &str = "\
A witness votes but runs no groups. Under the `majority` rule, two nodes and a witness survive the
loss of any one of the three. It needs a name, the keys of the clusters it serves, and links to
their nodes. It writes nothing to disk. Run it on any machine that is not a node and does not fail
together with one (so not in a virtual machine on a node).

Add this to latido.toml on every node:
  [quorum]
  rule = \"majority\"
  [[witness]]
  name = \"pico\"

Examples:
  latido witness --name pico --cluster ftp=/etc/latido/keys --udp eth0
  latido witness --name pico --cluster ftp=/etc/latido/ftp.keys \\
                 --cluster web=/etc/latido/web.keys \\
                 --serial /dev/ttyUSB0:115200 --serial /dev/ttyUSB1:115200
  latido witness --config /etc/latido/witness.toml
A witness on a microcontroller (docs/witness-board.md):
  latido witness provision /dev/ttyACM0 --name pico --cluster ftp=/etc/latido/keys

The configuration file has the same settings: `name`, `[[cluster]]` with `name` and `keys`, and
`[[link]]` as in latido.toml (including multicast and unicast). docs/witness.md has an example.

Exit codes: 0 stopped by SIGTERM or SIGINT, 1 failed (the output says why), 2 usage error";

/// Run a witness: a tie-breaking third vote for a two-node cluster.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER, args_conflicts_with_subcommands = true)]
pub(super) struct WitnessArgs {
    #[command(subcommand)]
    board: Option<BoardCommand>,
    /// Configuration file with the name, clusters and links; command-line options add to it.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Witness name, as in the nodes' [[witness]] table.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Name of a cluster to serve, and a copy of its key file; can be repeated.
    #[arg(long, value_name = "NAME=KEYFILE", value_parser = cluster)]
    cluster: Vec<(String, PathBuf)>,
    /// Add a UDP broadcast link on this interface [port: 694]; can be repeated.
    #[arg(long, value_name = "IFACE[:PORT]", value_parser = udp)]
    udp: Vec<Medium>,
    /// Add a serial link [baud: 115200]; can be repeated.
    #[arg(long, value_name = "DEV[:BAUD]", value_parser = serial)]
    serial: Vec<Medium>,
    /// Also log which node gets the vote; use twice to log everything.
    #[arg(long, short, action = clap::ArgAction::Count)]
    verbose: u8,
}

/// Commands for microcontroller witnesses.
#[derive(clap::Subcommand, Debug)]
enum BoardCommand {
    Provision(provision::ProvisionArgs),
    Identify(provision::IdentifyArgs),
}

fn cluster(text: &str) -> Result<(String, PathBuf), String> {
    let wrong = "expected NAME=KEYFILE, such as ftp=/etc/latido/keys";
    // A name may contain `=`; a path rarely does.
    let (name, file) = text.rsplit_once('=').ok_or(wrong)?;
    if name.is_empty() || file.is_empty() {
        return Err(wrong.to_owned());
    }
    Ok((name.to_owned(), file.into()))
}

fn udp(text: &str) -> Result<Medium, String> {
    let (interface, port) = match text.rsplit_once(':') {
        Some((interface, port)) => match port.parse() {
            Ok(port) if port > 0 => (interface, port),
            _ => return Err(format!("invalid port `{port}`: expected 1 to 65535")),
        },
        None => (text, latido_config::PORT),
    };
    if interface.is_empty() || interface.len() > 15 || interface.contains(['/', ' ']) {
        return Err(format!("invalid interface `{interface}`: expected a name such as eth0"));
    }
    Ok(Medium::Broadcast { interface: interface.to_owned(), port })
}

fn serial(text: &str) -> Result<Medium, String> {
    // Names in /dev/serial/by-path contain colons.
    let speed = text.rsplit_once(':').and_then(|(device, baud)| Some((device, baud.parse().ok()?)));
    let (device, baud) = speed.filter(|_| !Path::new(text).exists()).unwrap_or((text, 115_200));
    if !device.starts_with('/') {
        return Err(format!("`{device}` is not an absolute path, such as /dev/ttyUSB0"));
    }
    if !(50..=4_000_000).contains(&baud) {
        return Err(format!("invalid baud rate {baud}: expected 50 to 4000000"));
    }
    Ok(Medium::Serial { device: device.into(), baud, line: latido_config::SerialLine::default() })
}

pub(super) fn run(args: &WitnessArgs) -> ExitCode {
    match &args.board {
        Some(BoardCommand::Provision(args)) => return provision::run(args),
        Some(BoardCommand::Identify(args)) => return provision::identify(args),
        None => {}
    }
    let media: Vec<Medium> = args.udp.iter().chain(&args.serial).cloned().collect();
    let name = args.name.as_deref();
    let (config, diagnostics) =
        WitnessConfig::load(args.config.as_deref(), name, &args.cluster, &media);
    latido_config::print_all(&diagnostics);
    let config = match config {
        Ok(config) => config,
        Err(error) => {
            super::complain(error);
            return ExitCode::from(super::run::refused());
        }
    };
    match latido_engine::witness::run(&config, args.verbose) {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            super::complain(error);
            ExitCode::from(super::FAILED)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_and_clusters_of_the_command_line() {
        let eth0 = |port| Ok(Medium::Broadcast { interface: "eth0".into(), port });
        assert_eq!(udp("eth0"), eth0(694));
        assert_eq!(udp("eth0:7000"), eth0(7000));
        assert!(udp("eth0:0").is_err() && udp("eth0:x").is_err() && udp(":694").is_err());
        let line = |device: &str, baud| {
            let line = latido_config::SerialLine::default();
            Ok(Medium::Serial { device: device.into(), baud, line })
        };
        assert_eq!(serial("/dev/ttyUSB0"), line("/dev/ttyUSB0", 115_200));
        assert_eq!(serial("/dev/ttyUSB0:9600"), line("/dev/ttyUSB0", 9600));
        let by_path = "/dev/serial/by-path/pci-0000:00:14.0-usb-0:1:1.0-port0";
        assert_eq!(serial(by_path), line(by_path, 115_200));
        assert!(serial("ttyUSB0").is_err() && serial("/dev/ttyUSB0:7").is_err());
        assert_eq!(cluster("ftp=/k"), Ok(("ftp".into(), "/k".into())));
        assert!(cluster("ftp").is_err() && cluster("=x").is_err() && cluster("x=").is_err());
    }
}
