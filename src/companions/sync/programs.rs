//! The external programs that copy files: the system's rsync and OpenSSH.
use latido_messages::{Message, msg};
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// Directories searched in addition to `PATH`, which often lacks `sbin` for a service.
const PLACES: [&str; 7] = [
    "/usr/sbin",
    "/usr/bin",
    "/sbin",
    "/bin",
    "/usr/local/sbin",
    "/usr/local/bin",
    "/run/current-system/sw/bin",
];
/// The required programs, with their package names for apt, dnf, apk and other managers.
const NEEDED: [(&str, [&str; 4]); 4] = [
    ("rsync", ["rsync"; 4]),
    ("ssh", ["openssh-client", "openssh-clients", "openssh-client-default", "openssh"]),
    ("ssh-keygen", ["openssh-client", "openssh", "openssh-keygen", "openssh"]),
    ("sshd", ["openssh-server", "openssh-server", "openssh-server", "openssh"]),
];
/// Package managers: the program, its install command, and the index of its package names.
const MANAGERS: [(&str, &str, usize); 6] = [
    ("apt-get", "apt install", 0),
    ("dnf", "dnf install", 1),
    ("yum", "yum install", 1),
    ("apk", "apk add", 2),
    ("pacman", "pacman -S", 3),
    ("zypper", "zypper install", 3),
];

/// The full path of a program, if it is installed. sshd must be started by its full path.
pub(super) fn find(name: &str) -> Option<PathBuf> {
    latido_platform::user_program::find(name.as_ref(), &PLACES)
}

/// The required programs that are missing here, each with the fix.
pub fn missing() -> Vec<Message> {
    let manager = MANAGERS.iter().find(|(program, ..)| find(program).is_some());
    let needed = NEEDED.iter().filter(|(name, _)| find(name).is_none());
    needed
        .map(|(name, packages)| match manager {
            Some((_, install, which)) => {
                msg!(sync_program_missing, name, install, package = packages[*which])
            }
            None => msg!(sync_package_missing, name, package = packages[3]),
        })
        .collect()
}

/// Runs a program and returns its stdout, or its stderr on failure. There is no timeout.
pub(super) fn output_of(mut command: Command) -> Result<String, String> {
    command.stdin(Stdio::null()).current_dir("/");
    latido_platform::permissions::admit(&mut command).map_err(|error| error.to_string())?;
    let output = command.output().map_err(|error| error.to_string())?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}
