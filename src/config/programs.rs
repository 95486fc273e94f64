//! `[[program]]`: programs that run beside the daemon on every node (Heartbeat's `respawn`), and
//! `[environment]`: additional variables for scripts (its `env`).
use super::migrate::quote;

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
        let words: Vec<String> = self.command.iter().map(|word| quote(word)).collect();
        let mut text = format!("\n[[program]]\ncommand = [{}]\n", words.join(", "));
        text.extend(self.user.iter().map(|user| format!("user = {}\n", quote(user))));
        if self.failfast {
            text.push_str("failfast = true\n");
        }
        text
    }
}

/// The variables as `latido.toml` has them.
pub(super) fn environment_table(environment: &[(String, String)]) -> String {
    if environment.is_empty() {
        return String::new();
    }
    let line = |(name, value): &(String, String)| format!("{} = {}\n", quote(name), quote(value));
    format!("\n[environment]\n{}", environment.iter().map(line).collect::<String>())
}
