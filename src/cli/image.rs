//! `latido image add`: installation on a mounted SD card.
use super::complain;
use latido_deploy::card::{CardContents, add};
use latido_inspect::board::named;
use std::path::PathBuf;
use std::process::ExitCode;

const HELP: &str = "\
Example: latido image add --board pi-4 --boot /media/me/bootfs --root /media/me/rootfs \\
             --program target/aarch64-unknown-linux-musl/release/latido \\
             --config latido.toml --keys keys --enable

Exit codes: 0 success, 1 refused (nothing was written) or failed, 2 usage error";

/// Install Latido on a mounted Raspberry Pi OS card.
#[derive(clap::Args, Debug)]
pub(super) struct ImageArgs {
    #[command(subcommand)]
    what: ImageCommand,
}

#[derive(clap::Subcommand, Debug)]
enum ImageCommand {
    /// Install the executable, systemd unit, configuration and UART settings
    #[command(after_help = HELP)]
    Add(ImageAddArgs),
}

#[derive(clap::Args, Debug)]
struct ImageAddArgs {
    /// Board type that the card is for
    #[arg(long, value_name = "NAME")]
    board: String,
    /// Mount point of the card's first partition (config.txt)
    #[arg(long, value_name = "DIR")]
    boot: PathBuf,
    /// Mount point of the card's second partition (etc, usr)
    #[arg(long, value_name = "DIR")]
    root: PathBuf,
    /// Latido executable built for that board
    #[arg(long, value_name = "FILE")]
    program: PathBuf,
    /// Configuration file to install
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Key file to install
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Start Latido at boot
    #[arg(long)]
    enable: bool,
}

/// Runs the command.
pub(super) fn run(args: &ImageArgs) -> ExitCode {
    let ImageCommand::Add(args) = &args.what;
    let cargo = CardContents {
        program: &args.program,
        config: args.config.as_deref(),
        keys: args.keys.as_deref(),
        enable: args.enable,
    };
    let done = named(&args.board).and_then(|profile| add(&profile, &args.boot, &args.root, &cargo));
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
