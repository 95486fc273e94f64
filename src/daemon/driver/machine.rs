//! The programs, kernel modules and addresses of this machine, as far as several kinds ask.
use crate::Readiness;
use latido_messages::msg;
use latido_platform::netlink::{Flags, IfAddress, Scope};
use latido_platform::process::printed_by;
use latido_platform::user_program;
use std::io::Read;
use std::net::IpAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Command directories that are not in an ordinary user's `PATH`.
pub const SYSTEM_DIRS: [&str; 3] = ["/usr/local/sbin", "/usr/sbin", "/sbin"];
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// Whether the machine's network configuration has assigned this address, and it can be used.
pub fn is_own_address(address: &IfAddress) -> bool {
    let is_fallback = matches!(address.address, IpAddr::V4(ip) if ip.is_link_local());
    address.is_the_machines()
        && address.scope == Scope::Global
        && !is_fallback
        && !latido_config::is_cable_address(address.address)
        && !address.flags.contains(Flags::TENTATIVE)
}

/// Whether a command is in the `PATH` or in a system directory.
pub fn is_installed(command: &str) -> bool {
    user_program::find(command.as_ref(), &SYSTEM_DIRS).is_some()
}

/// Whether a module can be loaded.
pub fn has_module(name: &str) -> bool {
    module(name, "").is_ok()
}

/// Checks that a module can be loaded, without loading it.
pub fn module(name: &str, prefix: &str) -> Readiness {
    // Without modprobe, as in a container, assume that the host can load the module.
    let Some(program) = user_program::find("modprobe".as_ref(), &SYSTEM_DIRS) else {
        return Ok(());
    };
    let mut command = Command::new(program);
    command.args(["--dry-run", "--quiet", "--", &format!("{prefix}{name}")]);
    printed_by(command, LOOKUP_TIMEOUT).map(drop).ok_or_else(|| msg!(standby_no_module, name))
}

/// The lines of a script that are no comments.
pub fn code_lines(script: &str) -> impl Iterator<Item = &str> {
    let is_comment = |line: &&str| line.starts_with('#') && !line.starts_with("#!");
    script.lines().map(str::trim_start).filter(move |line| !is_comment(line))
}

/// The beginning of a script, if it is text.
pub fn text_of(path: &Path) -> Option<String> {
    const READ: u64 = 256 << 10;
    std::io::read_to_string(std::fs::File::open(path).ok()?.take(READ)).ok()
}
