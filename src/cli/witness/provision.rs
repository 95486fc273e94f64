//! `latido witness provision` and `identify`: setup of a witness board over a serial cable.
use latido_config::{Medium, WitnessConfig, name_hash, tag_of};
use latido_core::provision::{BoardAnswer, BoardIdentity, BoardRequest, BoardSettings, Known};
use latido_core::wire::NameHash;
use latido_node::link::BoardCable;
use std::fmt::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
Stores the witness name, cluster name and keys in the board's flash. The board starts voting ten
seconds later. The keys are sent unencrypted, so connect the board directly to this machine. No
request can read a key back. To change the keys, first erase the board: use --erase, or hold its
button for three seconds while it starts.

Examples:
  latido witness provision /dev/ttyACM0 --name pico --cluster ftp=/etc/latido/keys
  latido witness provision /dev/serial0:115200 --name pico --cluster ftp=/etc/latido/keys --erase
  latido witness identify /dev/ttyACM0

Exit codes: 0 success, 1 refused or no response, 2 usage error";

/// Store a name and keys on a witness board.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ProvisionArgs {
    /// The board's serial device [baud: 115200].
    #[arg(value_name = "DEV[:BAUD]", value_parser = super::serial)]
    device: Medium,
    /// Witness name, as in the nodes' [[witness]] table.
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Cluster name and key file.
    #[arg(long, value_name = "NAME=KEYFILE", value_parser = super::cluster)]
    cluster: (String, PathBuf),
    /// Erase the board's current settings first.
    #[arg(long)]
    erase: bool,
}

/// Show a witness board's identity and status.
#[derive(clap::Args, Debug)]
pub(super) struct IdentifyArgs {
    /// The board's serial device [baud: 115200].
    #[arg(value_name = "DEV[:BAUD]", value_parser = super::serial)]
    device: Medium,
}

/// How long to wait for the board to write its flash, which normally takes milliseconds.
const WRITTEN: Duration = Duration::from_secs(2);

pub(super) fn run(args: &ProvisionArgs) -> ExitCode {
    let clusters = std::slice::from_ref(&args.cluster);
    let media = std::slice::from_ref(&args.device);
    let (config, diagnostics) = WitnessConfig::load(None, Some(&args.name), clusters, media);
    latido_config::print_all(&diagnostics);
    finish(config.and_then(|config| provision(&config, &args.device, args.erase)))
}

pub(super) fn identify(args: &IdentifyArgs) -> ExitCode {
    finish(open(&args.device).and_then(|mut cable| cable.identity(|_| true)).map(|who| text(&who)))
}

fn finish(result: Result<String, String>) -> ExitCode {
    match result {
        Ok(text) => {
            crate::cli::show(&text);
            ExitCode::SUCCESS
        }
        Err(why) => {
            crate::cli::complain(why);
            ExitCode::from(crate::cli::FAILED)
        }
    }
}

fn open(medium: &Medium) -> Result<BoardCable, String> {
    let Medium::Serial { device, baud, .. } = medium else {
        return Err("not a serial device".into());
    };
    BoardCable::open(device, *baud)
}

fn provision(config: &WitnessConfig, device: &Medium, erase: bool) -> Result<String, String> {
    let settings = settings(config)?;
    let mut cable = open(device)?;
    let before = cable.identity(|_| true)?;
    if before.settings.is_some() {
        if !erase {
            return Err(
                "the board already has keys, which cannot be read back: add --erase to replace \
                 them"
                    .into(),
            );
        }
        cable.ask(&BoardRequest::Erase, WRITTEN)?;
        cable.identity(|who| who.settings.is_none() && who.starts != before.starts)?;
    }
    let wanted = Known {
        name: settings.name,
        tag: settings.tag,
        keys: settings.keys.iter().map(|key| key.0).collect(),
    };
    match cable.ask(&BoardRequest::Provision(settings), WRITTEN)? {
        Some(BoardAnswer::Flash) => {
            return Err("cannot write the board's flash: it is worn out".into());
        }
        Some(BoardAnswer::What) => {
            return Err(
                "the board does not support the request: flash this version's firmware".into()
            );
        }
        // The reply may be lost, so rely on what the board reports after restarting.
        _ => {}
    }
    let who = cable
        .identity(|who| who.settings.as_ref() == Some(&wanted) && who.starts != before.starts)?;
    Ok(format!(
        "{}the board starts voting in ten seconds, as witness {}\n",
        text(&who),
        config.name
    ))
}

fn settings(config: &WitnessConfig) -> Result<BoardSettings, String> {
    let [ward] = config.clusters.as_slice() else {
        return Err("a board can serve only one cluster".into());
    };
    if !ward.keys.authenticated {
        return Err("this cluster has no keys: run `latido keygen`".into());
    }
    let keys = ward.keys.keys.iter().copied().collect();
    Ok(BoardSettings { name: NameHash(name_hash(&config.name)), tag: tag_of(&ward.cluster), keys })
}

/// Formats a board's identity and status.
fn text(who: &BoardIdentity) -> String {
    let name = who.board.iter().take_while(|byte| **byte != 0);
    let name: String =
        name.map(|byte| char::from(*byte)).filter(|c| c.is_ascii_graphic() || *c == ' ').collect();
    let mut text = format!("board      {name}");
    if let Some(serial) = who.serial {
        let _ = write!(text, " {serial:016x}");
    }
    let _ = writeln!(text, "\nfirmware   {}", who.version);
    let _ =
        writeln!(text, "up         {} s, start {} ({})", who.uptime, who.starts, who.cause.words());
    if let Some(millivolts) = who.millivolts {
        let _ = writeln!(text, "supply     {}.{:02} V", millivolts / 1000, millivolts % 1000 / 10);
    }
    let _ = write!(text, "memory     {} bytes", who.memory);
    if let Some(stack) = who.stack {
        let _ = write!(text, ", peak stack {stack} bytes");
    }
    let _ = writeln!(text, "\ndamaged    {} frames", who.damaged);
    let _ = match &who.settings {
        Some(known) => {
            let keys: Vec<String> = known.keys.iter().map(u8::to_string).collect();
            let (name, tag) = (known.name.0, known.tag);
            let keys = keys.join(", ");
            writeln!(text, "witness    {name:08x} of cluster {tag:08x}, keys {keys}")
        }
        None => writeln!(text, "witness    not set up: run `latido witness provision`"),
    };
    text
}
