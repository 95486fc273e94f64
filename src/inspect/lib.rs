//! Inspection of this machine, for `latido check`, `latido doctor` and deployments.
//!
//! Internal to `latido`, with no stable interface.
//!
//! [`check`] compares a configuration with the machine. [`doctor`] diagnoses the machine itself,
//! with or without a configuration. Both return their findings and print nothing.
//! [`guards`] has the checks that `latido check` shares with `latido apply` and a reload.
pub mod board;
pub mod card;
pub mod check;
pub mod doctor;
pub mod forgotten;
pub mod guards;
pub mod old_daemons;
pub mod reload_trial;
pub mod running;
pub mod serial_port;

/// The installed program, as the systemd units name it.
pub const PROGRAM: &str = "/usr/bin/latido";

/// Returns a file that was included through a symbolic link. In a clone without such links, the
/// file has only the link's target.
///
/// # Panics
/// In that case, which fails the build.
pub const fn linked_file(text: &'static str) -> &'static str {
    assert!(
        !matches!(text.as_bytes(), [b'.', b'.', b'/', ..]),
        "this checkout has no symbolic links: clone it with `git clone -c core.symlinks=true`"
    );
    text
}
