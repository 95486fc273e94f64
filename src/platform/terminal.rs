//! Interactive terminal prompts.
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use std::io::{self, BufRead, IsTerminal, Write};

/// Whether standard input is a terminal.
pub fn is_there() -> bool {
    io::stdin().is_terminal()
}

/// Reads a secret with echo disabled. Without a terminal, reads a line from standard input without
/// a prompt.
///
/// # Errors
/// The line cannot be read.
pub fn ask_secret(question: &str) -> io::Result<String> {
    let mut line = String::new();
    if !is_there() {
        io::stdin().lock().read_line(&mut line)?;
        return Ok(line.trim_end_matches(['\r', '\n']).to_owned());
    }
    let before = tcgetattr(io::stdin())?;
    let mut hidden = before.clone();
    hidden.local_modes.remove(LocalModes::ECHO);
    tcsetattr(io::stdin(), OptionalActions::Flush, &hidden)?;
    // Prompt only now, because changing the mode discards earlier input.
    let read =
        write!(io::stderr(), "{question}").and_then(|()| io::stdin().lock().read_line(&mut line));
    tcsetattr(io::stdin(), OptionalActions::Flush, &before)?;
    writeln!(io::stderr())?;
    read.map(|_| line.trim_end_matches(['\r', '\n']).to_owned())
}
