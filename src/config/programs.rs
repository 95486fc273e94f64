//! `[[program]]`: programs that run beside the daemon on every node (Heartbeat's `respawn`), and
//! `[environment]`: additional variables for scripts (its `env`).
use super::write::entry;

/// A program that runs as long as the daemon does, and is started again when it ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// Its path and its arguments.
    pub command: Vec<String>,
    /// Whom it runs as; `None`: root.
    pub user: Option<String>,
    /// When it dies, everything is handed over (Heartbeat's `failfast` rebooted the machine).
    pub failfast: bool,
}

impl Program {
    /// The table as `latido.toml` has it.
    pub(super) fn table(&self) -> String {
        entry("command", &self.command)
            .optional("user", self.user.as_ref())
            .changed("failfast", self.failfast, false)
            .under("[[program]]")
    }
}
