//! The options of `latido image`, which prepares SD cards.
use super::command::{CommandError, conclude_as};
use super::complain;
use latido_deploy::card::{self, CardContents, FolderChoice, FolderOptions};
use latido_inspect::board::named;
use std::path::PathBuf;
use std::process::ExitCode;

const NEW_HELP: &str = "\
Writes a folder for each node into the current directory, with the programs, the configuration and a
new key. Programs are also taken from a release or build in the current directory. A node with this
machine's host name gets this machine's interface and USB serial adapter. See docs/raspberry-pi.md.

With one name, on the node that has survived, it writes a folder that replaces that dead node. This
has a token that works once, with which the card fetches the key, the configuration and the
services' files. See docs/replace-node.md.

Examples:
  latido image new pi1 pi2 --address 192.168.0.20/24
  latido image new pi2                              replace the dead node pi2

Exit codes: 0 success, 1 refused (nothing was written) or failed, 2 usage error";

const ADD_HELP: &str = "\
Copies a folder of `latido image new` to a card's boot partition, and makes its first boot install
it. That needs no root, and keeps the settings of Raspberry Pi Imager. With --root, it installs on
both mounted partitions instead. A card that would not join is refused.

Examples:
  latido image add /media/me/bootfs                 the folder with the card's host name
  latido image add pi2.img --node pi2
  latido image add --board pi-4 --boot /media/me/bootfs --root /media/me/rootfs \\
      --program target/aarch64-unknown-linux-musl/release/latido \\
      --config latido.toml --keys keys --enable

Exit codes: 0 success, 1 refused (nothing was written) or failed, 2 usage error";

/// Prepare Raspberry Pi OS cards that become a pair at their first boot.
#[derive(clap::Args, Debug)]
pub(super) struct ImageArgs {
    #[command(subcommand)]
    what: ImageCommand,
}

#[derive(clap::Subcommand, Debug)]
enum ImageCommand {
    /// Write a folder for each node of a new pair, or for one that replaces a dead node
    #[command(after_help = NEW_HELP)]
    New(ImageNewArgs),
    /// Put Latido on a card, or into an image file
    #[command(after_help = ADD_HELP)]
    Add(ImageAddArgs),
    /// Install a node's folder on this machine; its install.sh runs this
    #[command(hide = true)]
    Install {
        folder: PathBuf,
        #[arg(long)]
        first_boot: bool,
    },
    /// Answer a replacement card; its token runs this through ssh
    #[command(hide = true)]
    Admit {
        node: String,
        #[arg(long)]
        redeemed: bool,
    },
}

#[derive(clap::Args, Debug)]
struct ImageNewArgs {
    /// Host name of the preferred node, or of the dead one
    node: String,
    /// Host name of the other node
    #[arg(requires = "address")]
    other: Option<String>,
    /// The floating address, an unused one in the LAN
    #[arg(long, value_name = "ADDRESS/PREFIX", value_parser = super::pair::address)]
    #[arg(requires = "other")]
    address: Option<String>,
    /// The cluster's name [default: both host names]
    #[arg(long, value_name = "NAME")]
    #[arg(requires = "other")]
    cluster: Option<String>,
    /// A node's LAN interface [default: eth0]; may be repeated
    #[arg(long, value_name = "NODE=NAME", value_parser = of_node)]
    #[arg(requires = "other")]
    interface: Vec<(String, String)>,
    /// A node's serial port [default: a Pi's pins 8 and 10]; may be repeated
    #[arg(long, value_name = "NODE=DEVICE", value_parser = of_node)]
    #[arg(requires = "other")]
    serial: Vec<(String, String)>,
    /// The nodes have no serial cable
    #[arg(long, conflicts_with = "serial")]
    #[arg(requires = "other")]
    no_serial: bool,
    /// Do not schedule a drill at 04:00 for a standby that has booted or changed
    #[arg(long)]
    #[arg(requires = "other")]
    no_drill: bool,
    /// Latido for the nodes, or the directory of a release or build; may be repeated
    #[arg(long, value_name = "FILE")]
    program: Vec<PathBuf>,
}

#[derive(clap::Args, Debug)]
struct ImageAddArgs {
    /// The mounted boot partition, or an .img file
    #[arg(value_name = "CARD", required_unless_present = "boot")]
    #[arg(conflicts_with_all = ["boot", "root"])]
    card: Option<PathBuf>,
    /// The node's folder [default: the card's host name]
    #[arg(long, value_name = "DIR", conflicts_with = "root")]
    node: Option<PathBuf>,
    /// Board type that the card is for [default: detected at the first boot]
    #[arg(long, value_name = "NAME")]
    board: Option<String>,
    /// Mount point of the card's first partition (config.txt)
    #[arg(long, value_name = "DIR")]
    boot: Option<PathBuf>,
    /// Mount point of the card's second partition (etc, usr)
    #[arg(long, value_name = "DIR", requires_all = ["board", "boot", "program"])]
    root: Option<PathBuf>,
    /// With --root: Latido executable built for that board
    #[arg(long, value_name = "FILE", requires = "root")]
    program: Option<PathBuf>,
    /// With --root: configuration file to install
    #[arg(long, value_name = "FILE", requires = "root")]
    config: Option<PathBuf>,
    /// With --root: key file to install
    #[arg(long, value_name = "FILE", requires = "root")]
    keys: Option<PathBuf>,
    /// With --root: start Latido at boot
    #[arg(long, requires = "root")]
    enable: bool,
}

fn of_node(text: &str) -> Result<(String, String), String> {
    let (node, value) = text.split_once('=').ok_or("expected a node, = and its value")?;
    Ok((node.to_owned(), value.to_owned()))
}

/// Runs the command.
pub(super) fn run(args: ImageArgs) -> ExitCode {
    let outcome = match args.what {
        ImageCommand::Add(args) => return show_steps(add(&args)),
        ImageCommand::Install { folder, first_boot } => card::install_folder(&folder, first_boot),
        ImageCommand::Admit { node, redeemed } => card::admit(&node, redeemed),
        ImageCommand::New(args) if args.other.is_none() => {
            card::replacement_folder(&args.node, &args.program)
        }
        ImageCommand::New(args) => card::new_folders(&FolderOptions {
            nodes: [args.node, args.other.unwrap_or_default()],
            address: args.address.unwrap_or_default(),
            cluster: args.cluster,
            interfaces: args.interface,
            serial: (!args.no_serial).then_some(args.serial),
            programs: args.program,
            no_drill: args.no_drill,
        }),
    };
    conclude_as("image", outcome.map_err(CommandError::Failed))
}

fn add(args: &ImageAddArgs) -> Result<Vec<String>, String> {
    let profile = args.board.as_deref().map(named).transpose()?;
    let boot = args.card.clone().or(args.boot.clone()).unwrap_or_default();
    match (&profile, &args.root, &args.program) {
        (Some(profile), Some(root), Some(program)) => {
            let (config, keys) = (args.config.as_deref(), args.keys.as_deref());
            card::add(
                profile,
                &boot,
                root,
                &CardContents { program, config, keys, enable: args.enable },
            )
        }
        _ => {
            let choice = FolderChoice { node: args.node.as_deref(), profile: profile.as_ref() };
            card::add_folder(&boot, &choice)
        }
    }
}

fn show_steps(done: Result<Vec<String>, String>) -> ExitCode {
    match done {
        Ok(done) => {
            super::show(&(done.join("\n") + "\n"));
            ExitCode::SUCCESS
        }
        Err(why) => {
            complain(why);
            ExitCode::from(super::FAILED)
        }
    }
}
