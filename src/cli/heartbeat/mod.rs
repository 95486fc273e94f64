//! Emulation of Heartbeat's commands. When invoked through a link with one of their names, this
//! program has the arguments, output and exit codes of Heartbeat 3.0.6.
//!
//! `LATIDO_RUNTIME_DIR` overrides the daemon's default runtime directory.
mod cl_status;
mod send_arp;
mod standby_takeover;

use latido_api::report::{GroupReport, Report};
use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// A command's output and exit code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct CommandOutput {
    /// The text for stdout, including newlines.
    out: String,
    /// The text for stderr, including newlines.
    err: String,
    code: u8,
}

impl CommandOutput {
    fn out(code: u8, text: impl Into<String>) -> CommandOutput {
        CommandOutput { out: text.into(), err: String::new(), code }
    }

    fn err(code: u8, text: impl Into<String>) -> CommandOutput {
        CommandOutput { out: String::new(), err: text.into(), code }
    }
}

/// Runs the emulated command, if this program was invoked under its name.
pub(super) fn command() -> Option<ExitCode> {
    let mut args = std::env::args_os().map(|arg: OsString| arg.to_string_lossy().into_owned());
    let called = args.next()?;
    let args: Vec<String> = args.collect();
    let reply = match Path::new(&called).file_name()?.to_str()? {
        "hb_standby" => standby_takeover::standby(&called, &args),
        "hb_takeover" => standby_takeover::takeover(&called, &args),
        "cl_status" => cl_status::run(&args),
        "send_arp" => send_arp::run(&args),
        "drbd-peer-outdater" => {
            let (code, why) = super::drbd::fence_peer::as_outdater(&args, &runtime_dir());
            CommandOutput::err(code, format!("{}\n", why.trim_end()))
        }
        _ => return None,
    };
    let _ = std::io::stderr().write_all(reply.err.as_bytes());
    let shown = super::show(&reply.out);
    Some(ExitCode::from(if shown { reply.code } else { super::FAILED }))
}

fn runtime_dir() -> PathBuf {
    let named = std::env::var_os(latido_engine::RUNTIME_DIR).filter(|dir| !dir.is_empty());
    named.map_or_else(|| latido_node::run_dir::DEFAULT_DIR.into(), PathBuf::from)
}

/// Whether this node is the group's preferred node, which the group's line in haresources names.
/// Heartbeat calls such groups local, and all others foreign.
fn is_local(group: &GroupReport, report: &Report) -> bool {
    group.prefer.first() == Some(&report.node)
}

fn is_mine(group: &GroupReport, report: &Report) -> bool {
    group.owner.as_ref() == Some(&report.node)
}
