//! The output and the prompts of commands.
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

/// Prints to stdout. On failure, reports the error and returns false. A closed pipe (`| head`) is
/// not a failure.
pub fn show(text: &str) -> bool {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            complain(format_args!("cannot write the output: {error}"));
            false
        }
        _ => true,
    }
}

/// Prints `latido: …` as one line on stderr.
pub fn complain(text: impl std::fmt::Display) {
    // There is nowhere to report a failure.
    let _ = writeln!(io::stderr(), "latido: {text}");
}

/// Whether the user can be prompted: standard input and output are both terminals.
pub fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

/// Prompts for confirmation. Returns an error unless the answer on standard input is yes.
pub fn confirm() -> Result<(), String> {
    match agrees("Continue? [y/N]") {
        true => Ok(()),
        false => Err("not confirmed: nothing was changed (--yes skips the question)".to_owned()),
    }
}

/// Asks on standard input, and returns whether the answer is yes, in English or Spanish.
pub fn agrees(question: &str) -> bool {
    show(&format!("{question} "));
    let mut answer = String::new();
    let _ = io::stdin().read_line(&mut answer);
    matches!(answer.trim().to_lowercase().as_str(), "y" | "yes" | "s" | "si" | "sí")
}
