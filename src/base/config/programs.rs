//! `[[program]]`: programs that run beside the daemon on every node (Heartbeat's `respawn`), and
//! `[environment]`: additional variables for scripts (its `env`).
use super::write::entry;

/// A program that runs as long as the daemon does, and is restarted when it exits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// The program's path and arguments.
    pub command: Vec<String>,
    /// The user to run as; `None`: root.
    pub user: Option<String>,
    /// If it dies, all groups move to another node (Heartbeat's `failfast` rebooted the machine).
    pub failfast: bool,
}

impl Program {
    /// Serialises the table for `latido.toml`.
    pub(super) fn table(&self) -> String {
        entry("command", &self.command)
            .optional("user", self.user.as_ref())
            .changed("failfast", self.failfast, false)
            .under("[[program]]")
    }
}
