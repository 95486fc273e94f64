//! The terminal, for the commands that work over ssh.
use latido_deploy::Console;
use latido_messages::{Language, Message};
use latido_platform::{signal, terminal};
use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

static IS_OUTPUT_JSON: AtomicBool = AtomicBool::new(false);

/// Sends the progress to standard error, and asks no questions.
pub(super) fn keep_output_free() {
    IS_OUTPUT_JSON.store(true, Ordering::Relaxed);
}

pub(super) struct TerminalConsole;

impl Console for TerminalConsole {
    fn language(&self) -> Language {
        Language::of_locale()
    }

    fn progress(&self, line: &str) {
        match IS_OUTPUT_JSON.load(Ordering::Relaxed) {
            true => _ = writeln!(std::io::stderr(), "{line}"),
            false => _ = terminal::show(&format!("{line}\n")),
        }
    }

    fn warn(&self, line: &str) {
        terminal::complain(line);
    }

    fn is_interactive(&self) -> bool {
        terminal::is_interactive() && !IS_OUTPUT_JSON.load(Ordering::Relaxed)
    }

    fn agrees(&self, question: &str) -> bool {
        !IS_OUTPUT_JSON.load(Ordering::Relaxed) && terminal::agrees(question)
    }

    fn password(&self, question: &str) -> Option<std::io::Result<String>> {
        terminal::is_there().then(|| terminal::ask_secret(question))
    }
}

/// Prints `consequence` if Ctrl-C ends the command.
pub(super) fn on_interrupt(consequence: &Message) {
    signal::explain_interrupt(format!("\nlatido: {}\n", consequence.render(Language::of_locale())));
}
