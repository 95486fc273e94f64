//! The confirmation before a command changes something.
use std::io::IsTerminal;

/// Whether a person can be asked.
pub(super) fn is_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Asks on standard input. Any answer but yes is an error.
pub(super) fn ask() -> Result<(), String> {
    super::show("Continue? [y/N] ");
    let mut answer = String::new();
    let _ = std::io::stdin().read_line(&mut answer);
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" | "s" | "si" | "sí" => Ok(()),
        _ => Err("not confirmed: nothing was changed (--yes skips the question)".to_owned()),
    }
}
