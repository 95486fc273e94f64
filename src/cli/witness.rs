//! The `latido witness` command, which runs a third voter on any Linux machine.
mod provision;
mod status;

use super::DaemonArgs;
use latido_api::witness::{RELOAD, SOCKET, WitnessReloaded, request};
use latido_config::{Medium, WitnessConfig};
use std::io;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const AFTER: &str = "\
A witness votes but runs no groups. Under the `majority` rule, two nodes and a witness survive the
loss of any one of the three. It needs a name, the keys of the clusters it serves, and links to
their nodes. It keeps nothing on disk. Run it on any machine that is not a node and does not fail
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
docs/fleet.md describes a witness for many sites, with metrics and failover through etcd.

Exit codes: 0 stopped by SIGTERM or SIGINT, 1 failed (the output says why), 2 usage error";

/// Run a witness: a tie-breaking third vote for a two-node cluster.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER, args_conflicts_with_subcommands = true)]
pub(super) struct WitnessArgs {
    #[command(subcommand)]
    command: Option<WitnessCommand>,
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
    #[command(flatten)]
    place: DaemonArgs,
}

#[derive(clap::Subcommand, Debug)]
enum WitnessCommand {
    Status(status::WitnessStatusArgs),
    /// Load added, changed and removed key files, without disturbing the other clusters.
    #[command(after_help = "Exit codes: 0 success, 1 something was refused, 3 no witness is \
        running, 4 it cannot be queried")]
    Reload(DaemonArgs),
    /// The companion that serves the metrics.
    #[cfg(feature = "web")]
    #[command(hide = true)]
    Metrics,
    /// The companion that holds the seat.
    #[cfg(feature = "etcd")]
    #[command(hide = true)]
    Etcd,
    Provision(provision::ProvisionArgs),
    Identify(provision::IdentifyArgs),
}

fn cluster(text: &str) -> Result<(String, PathBuf), String> {
    let wrong = "expected NAME=KEYFILE, such as ftp=/etc/latido/keys";
    // Split at the last `=`: a name may contain one, and a path rarely does.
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
    // Only a final number is the speed: names in /dev/serial/by-path contain colons.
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
    match &args.command {
        Some(WitnessCommand::Status(args)) => {
            with_witness(&args.place, &|it| status::run(args, it))
        }
        Some(WitnessCommand::Reload(place)) => with_witness(place, &reload),
        #[cfg(feature = "web")]
        Some(WitnessCommand::Metrics) => latido_web::witness::serve_metrics().into(),
        #[cfg(feature = "etcd")]
        Some(WitnessCommand::Etcd) => latido_web::witness::hold_seat().into(),
        Some(WitnessCommand::Provision(args)) => provision::run(args),
        Some(WitnessCommand::Identify(args)) => provision::identify(args),
        None => serve(args),
    }
}

/// Connects to the running witness, calls `run`, and converts the result to an exit code. `run`
/// returns whether the command succeeded.
fn with_witness(place: &DaemonArgs, run: &dyn Fn(&UnixStream) -> io::Result<bool>) -> ExitCode {
    let path = place.runtime_dir.join(SOCKET);
    let error = match UnixStream::connect(&path).and_then(|witness| run(&witness)) {
        Ok(done) => return ExitCode::from(if done { super::DONE } else { super::FAILED }),
        Err(error) => error,
    };
    let (code, what) = match error.kind() {
        io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused => {
            (super::NOT_RUNNING, "no witness is running: start it, or pass its --runtime-dir")
        }
        io::ErrorKind::PermissionDenied => (super::UNKNOWN, "run this as root"),
        _ => (super::UNKNOWN, "the witness does not respond: see its log"),
    };
    super::complain(format_args!("{what} ({}: {error})", path.display()));
    ExitCode::from(code)
}

fn reload(witness: &UnixStream) -> io::Result<bool> {
    let WitnessReloaded { summary, errors } = request(witness, RELOAD)?;
    errors.iter().for_each(|error| super::complain(status::printable(error)));
    Ok(super::show(&(status::printable(&summary) + "\n")) && errors.is_empty())
}

/// Returns an error message if `config` has a table that needs a feature missing from this build.
pub(super) fn unsupported(config: &WitnessConfig) -> Option<String> {
    let (table, feature) = if config.etcd.is_some() && !cfg!(feature = "etcd") {
        ("[etcd]", "etcd")
    } else if !config.metrics.is_empty() && !cfg!(feature = "web") {
        ("[metrics]", "desk")
    } else {
        return None;
    };
    Some(format!("{table} needs the cargo feature `{feature}`: install the full program"))
}

fn serve(args: &WitnessArgs) -> ExitCode {
    let media: Vec<Medium> = args.udp.iter().chain(&args.serial).cloned().collect();
    let (file, name, clusters) = (args.config.clone(), args.name.clone(), args.cluster.clone());
    let load = move || WitnessConfig::load(file.as_deref(), name.as_deref(), &clusters, &media);
    let (config, diagnostics) = load();
    latido_config::print_all(&diagnostics);
    let config = match config.and_then(|config| unsupported(&config).map_or(Ok(config), Err)) {
        Ok(config) => config,
        Err(error) => {
            super::complain(error);
            return ExitCode::from(super::run::refused());
        }
    };
    let runtime_dir = Some(args.place.runtime_dir.clone());
    match latido_witness::serve(config, Box::new(load), runtime_dir, args.verbose) {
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
