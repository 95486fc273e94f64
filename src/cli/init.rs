//! The `latido init` command, which writes an initial latido.toml for this machine.
use super::complain;
use latido_config::{Diagnostic, KEYS_FILE, LATIDO_TOML, load_for_another};
use latido_deploy::initial_config::{InitialConfig, first_config};
use latido_inspect::board::{Profile, detect, named};
use latido_inspect::forgotten::FilePurpose;
use std::fs;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const HELP: &str = "\
`latido pair` writes this file and sets up both machines in one step. Use `init` where ssh or
systemd is not available.

Boards: pi-zero, pi-3, pi-4, pi-5, x86-laptop, qemu-virt-arm64. The default is detected.

Example:  latido init --peer laptop --address 192.168.0.20/24 --serial
Then:     latido keygen; copy both files to the other node; latido check; latido doctor

Exit codes: 0 written, 1 refused or failed, 2 usage error";

/// Write a first latido.toml for this machine.
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(super) struct InitArgs {
    /// The kind of machine
    #[arg(long, value_name = "NAME")]
    board: Option<String>,
    /// The other node's host name (`uname -n`)
    #[arg(long, value_name = "NAME")]
    peer: String,
    /// The floating address, with its prefix length, such as 192.168.0.20/24
    #[arg(long, value_name = "ADDRESS")]
    address: String,
    /// This node's name [default: `uname -n`]
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// The cluster's name
    #[arg(long, value_name = "NAME", default_value = "home")]
    cluster: String,
    /// The LAN interface [default: the board's]
    #[arg(long, value_name = "NAME")]
    interface: Option<String>,
    /// Add a serial link to the peer
    #[arg(long)]
    serial: bool,
    /// The file to write; `-` for stdout
    #[arg(long, value_name = "FILE", default_value = LATIDO_TOML)]
    file: PathBuf,
}

/// Runs the command.
pub(super) fn run(args: &InitArgs) -> ExitCode {
    match write(args) {
        Ok(text) => {
            super::show(&text);
            ExitCode::SUCCESS
        }
        Err(why) => {
            complain(why);
            ExitCode::from(super::FAILED)
        }
    }
}

fn write(args: &InitArgs) -> Result<String, String> {
    let profile = board(args.board.as_deref())?;
    let uname = rustix::system::uname();
    let node = args.node.clone().unwrap_or_else(|| uname.nodename().to_string_lossy().into_owned());
    let there = |name: &&String| Path::new("/sys/class/net").join(name).exists();
    let interface = match &args.interface {
        Some(interface) => interface.clone(),
        None => {
            let known = profile.interfaces.iter().find(there).cloned();
            // This machine's routes are irrelevant for another board.
            let routed = || args.board.is_none().then(routed).flatten();
            let usual = || profile.interfaces.first().cloned();
            known.or_else(routed).or_else(usual).ok_or("name the interface with --interface")?
        }
    };
    let initial = InitialConfig {
        cluster: args.cluster.clone(),
        nodes: [node, args.peer.clone()],
        interface,
        address: args.address.clone(),
        serial: args.serial,
        keys: KEYS_FILE.into(),
    };
    let text = first_config(&profile, &initial);
    check(&text)?;
    if args.file == Path::new("-") {
        return Ok(text);
    }
    let describe = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::AlreadyExists => {
            format!("{} already exists: remove it, or use --file -", args.file.display())
        }
        _ => format!("cannot write {}: {error}", args.file.display()),
    };
    if let Some(dir) = args.file.parent().filter(|dir| !dir.as_os_str().is_empty()) {
        fs::create_dir_all(dir).map_err(describe)?;
    }
    let file = fs::File::options().write(true).create_new(true).mode(0o600).open(&args.file);
    let mut file = file.map_err(describe)?;
    if let Err(error) = file.write_all(text.as_bytes()).and_then(|()| file.sync_all()) {
        // Remove the partial file, which would block the next attempt.
        let _ = fs::remove_file(&args.file);
        return Err(describe(error));
    }
    super::forgotten::warn_of(FilePurpose::Configuration, &args.file);
    Ok(format!(
        "wrote {file} for {title}, with the LAN on {interface}\nnext: run `latido keygen` if you \
         have no key yet, copy {LATIDO_TOML} and {KEYS_FILE} to {peer}, and run `latido check` \
         and `latido doctor` on both nodes\n",
        file = args.file.display(),
        title = profile.title,
        interface = initial.interface,
        peer = args.peer
    ))
}

/// The interface of the default route.
fn routed() -> Option<String> {
    let mut socket = latido_platform::netlink::NetlinkSocket::open().ok()?;
    let index = socket.routes(true).ok()?.iter().find(|it| it.is_main_default())?.index()?;
    Some(socket.link_by_index(index).ok()??.name)
}

/// Validates the text before it is written.
fn check(text: &str) -> Result<(), String> {
    let draft = std::env::temp_dir().join(format!("latido-init-{}", std::process::id()));
    // Never open an existing path: another user may have put a symlink there.
    let written = fs::File::create_new(&draft).and_then(|mut it| it.write_all(text.as_bytes()));
    written.map_err(|error| format!("{}: {error}", draft.display()))?;
    let found = load_for_another(&draft, None).diagnostics;
    let _ = fs::remove_file(&draft);
    match found.into_iter().find(Diagnostic::is_error) {
        Some(error) => Err(format!("{}; {}", error.message, error.fix)),
        None => Ok(()),
    }
}

/// Returns the profile of the named board, or of the detected board if `name` is `None`.
pub(super) fn board(name: Option<&str>) -> Result<Profile, String> {
    match name {
        Some(name) => named(name),
        None => detect(Path::new("/")).1.ok_or_else(|| {
            "this machine is not a known board: choose the closest one with --board (see --help)"
                .into()
        }),
    }
}
