//! `latido trap send`: reporting of a service's state to a watch.
use super::DaemonArgs;
use super::command::{CommandError, conclude_as};
use latido_api::watched;
use latido_config::monitor::MON_PORT;
use latido_mon::Trap;
use latido_platform::host_names;
use latido_platform::signal::uninterrupted;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
Examples:
  backup.sh; latido trap send nas/backup --status $?          on a node
  latido trap send nas/backup --status 1 \"disk full\" --to 192.168.0.20

With --to, the trap is a single unacknowledged datagram. A service with `traptimeout` fails if no
trap arrives in time. docs/mon.md explains traps.

Exit codes: 0 sent, 1 failed, 3 no daemon is running";
/// How long to wait for an ICMP "port unreachable" error.
const REFUSAL: Duration = Duration::from_millis(100);

/// Arguments of `latido trap`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct TrapArgs {
    #[command(subcommand)]
    what: TrapCommand,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum TrapCommand {
    /// Send a trap.
    #[command(after_help = AFTER)]
    Send(TrapSendArgs),
}

#[derive(clap::Args, Clone, Debug)]
struct TrapSendArgs {
    /// The service, as WATCH/SERVICE.
    service: String,
    /// One-line summary of the service's state.
    summary: Option<String>,
    /// Further details.
    detail: Option<String>,
    /// Status, like a monitor's exit code: 0 means healthy.
    #[arg(long, value_name = "CODE", default_value_t = 0)]
    status: u8,
    /// Send to Latido or mon on HOST (port 2583) or HOST:PORT [default: the local daemon].
    #[arg(long, value_name = "HOST")]
    to: Option<String>,
    /// Authenticate as this user from the trap section of auth.cf.
    #[arg(long, value_name = "NAME", requires_all = ["password_file", "to"])]
    user: Option<String>,
    /// File containing the user's password, as written in auth.cf.
    #[arg(long, value_name = "FILE", requires = "user")]
    password_file: Option<PathBuf>,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(TrapArgs { what: TrapCommand::Send(args) }: &TrapArgs) -> ExitCode {
    conclude_as("trap send", send(args))
}

fn send(args: &TrapSendArgs) -> Result<String, CommandError> {
    let wrong = || {
        CommandError::Failed(format!("invalid service `{}`: expected WATCH/SERVICE", args.service))
    };
    let (watch, service) = args.service.split_once(['/', ':']).ok_or_else(wrong)?;
    let trap = Trap {
        watch: watch.to_owned(),
        service: service.to_owned(),
        status: args.status.into(),
        summary: args.summary.clone().unwrap_or_default(),
        detail: args.detail.clone().unwrap_or_default(),
    };
    let Some(to) = &args.to else {
        watched::ask(&super::monitor::place(&args.place)?, &[trap.command()])
            .map_err(CommandError::Failed)?;
        return Ok("accepted".to_owned());
    };
    let read = |file: &PathBuf| {
        let fix = "specify a readable file that contains the password";
        std::fs::read_to_string(file)
            .map_err(|why| CommandError::Failed(format!("{}: {why}; {fix}", file.display())))
    };
    let password = args.password_file.as_ref().map(read).transpose()?;
    let user = args.user.as_deref().zip(password.as_deref().map(str::trim));
    let datagram = trap.datagram(super::history::now() as u64, user);
    let sent = post(to, datagram.as_bytes()).map(|address| format!("sent to {address}"));
    sent.map_err(|error| CommandError::Failed(format!("{to}: {error}")))
}

fn post(to: &str, datagram: &[u8]) -> io::Result<SocketAddr> {
    let with_port = to.rsplit_once(':').filter(|_| to.parse::<Ipv6Addr>().is_err());
    let with_port = with_port.and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let (host, port) = with_port.unwrap_or((to, MON_PORT));
    let found = host_names::resolve(host.trim_matches(['[', ']']), port)?.into_iter();
    // mon listens only on IPv4, and so does Latido by default.
    let address = found.min_by_key(SocketAddr::is_ipv6).ok_or(io::ErrorKind::NotFound)?;
    let socket = match address {
        SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)),
        SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)),
    }?;
    socket.connect(address)?;
    socket.send(datagram)?;
    socket.set_read_timeout(Some(REFUSAL))?;
    match uninterrupted(|| socket.recv(&mut [0])) {
        Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => Err(error),
        _ => Ok(address),
    }
}
