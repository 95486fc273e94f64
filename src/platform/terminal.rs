//! Prompts for the person at the terminal.
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use std::io::{self, BufRead, IsTerminal, Write};

/// Whether somebody sits there.
pub fn is_there() -> bool {
    io::stdin().is_terminal()
}

/// A line that nobody else is to read: the terminal does not show it. Without a terminal it is read
/// from the standard input, without a question.
///
/// # Errors
/// There is none.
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
    // Only now: what was typed before the change has been discarded.
    let read =
        write!(io::stderr(), "{question}").and_then(|()| io::stdin().lock().read_line(&mut line));
    tcsetattr(io::stdin(), OptionalActions::Flush, &before)?;
    writeln!(io::stderr())?;
    read.map(|_| line.trim_end_matches(['\r', '\n']).to_owned())
}
