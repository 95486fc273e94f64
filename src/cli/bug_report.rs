//! The options and the file of `latido bug-report`.
use super::DaemonArgs;
use super::command::{CommandError, conclude_as};
use latido_deploy::bug_report::{self, BugReportOptions};
use latido_messages::{Language, Message, msg};
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, fchown};
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
Writes one text file with this machine's configuration, status, findings of `check` and `doctor`,
events, last takeover, network and log. It sends nothing, and also works while Latido is stopped.

Keys, passwords, tokens, arguments of programs and the paths of URLs are hidden. Names and IP
addresses are not, nor are secrets that only your own scripts know and have logged.

Exit codes: 0 written, 1 failed, 2 usage error";

#[derive(clap::Args)]
#[command(after_help = AFTER)]
pub(super) struct BugReportArgs {
    /// The file to create
    #[arg(default_value = "latido-bug-report.txt")]
    file: PathBuf,
    /// State directory of the daemon
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::STATE_DIR)]
    state_dir: PathBuf,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(args: BugReportArgs) -> ExitCode {
    let render = |message: Message| message.render(Language::of_locale());
    conclude_as("bug-report", write(args).map(render).map_err(render).map_err(CommandError::Failed))
}

fn write(
    BugReportArgs { file: path, state_dir, place }: BugReportArgs,
) -> Result<Message, Message> {
    if !rustix::process::geteuid().is_root() {
        return Err(msg!(bug_report_needs_root));
    }
    let failed = |error: io::Error| msg!(bug_report_failed, path, error);
    let mut file =
        File::options().write(true).create_new(true).mode(0o600).open(&path).map_err(failed)?;
    let text = bug_report::collect(&BugReportOptions { runtime_dir: place.runtime_dir, state_dir });
    file.write_all(text.as_bytes()).map_err(failed)?;
    let id = |name| std::env::var(name).ok()?.parse().ok();
    // Give the file to the user who ran sudo. This fails on file systems without owners.
    let _ = fchown(&file, id("SUDO_UID"), id("SUDO_GID"));
    Ok(msg!(bug_report_written, path))
}
