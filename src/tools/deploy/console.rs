//! The person who runs a command. The command line supplies the terminal.
use latido_api::report::{GroupReport, Report};
use latido_messages::{Language, Message, msg};
use std::io;
use std::sync::OnceLock;

/// The output and the questions of a command.
pub trait Console: Sync {
    /// The language of all texts.
    fn language(&self) -> Language;
    /// Shows a line of progress.
    fn progress(&self, line: &str);
    /// Shows an error that does not end the command.
    fn warn(&self, line: &str);
    /// Whether a person sees the output and can answer.
    fn is_interactive(&self) -> bool;
    /// Whether the answer is yes.
    fn agrees(&self, question: &str) -> bool;
    /// Asks for a password; `None`: there is no terminal.
    fn password(&self, question: &str) -> Option<io::Result<String>>;
}

static CONSOLE: OnceLock<&dyn Console> = OnceLock::new();

/// Sets this process's console. Without one, nothing is shown and nothing is confirmed.
pub fn set_console(console: &'static dyn Console) {
    CONSOLE.get_or_init(|| console);
}

pub(crate) fn console() -> Option<&'static dyn Console> {
    CONSOLE.get().copied()
}

/// A message in the person's language.
pub(crate) fn localized(message: Message) -> String {
    message.render(console().map(Console::language).unwrap_or_default())
}

/// Shows a line of progress that needs no translation.
pub(crate) fn progress(line: std::fmt::Arguments<'_>) {
    say(line.to_string().into());
}

/// Shows a line of progress.
pub(crate) fn say(message: Message) {
    console().inspect(|console| console.progress(&localized(message)));
}

pub(crate) fn warn(message: Message) {
    console().inspect(|console| console.warn(&localized(message)));
}

/// Asks whether to continue. Any answer but yes is an error.
pub(crate) fn confirm() -> Result<(), String> {
    let question = localized(msg!(deploy_continue));
    match console().is_some_and(|console| console.agrees(&question)) {
        true => Ok(()),
        false => Err(localized(msg!(deploy_not_confirmed))),
    }
}

/// A group's health in a few words: `web is serving on pi`.
pub(crate) fn health_text(group: &GroupReport, status: &Report) -> String {
    let GroupReport { name, health, owner, .. } = group;
    let why = (!health.why.is_empty()).then(|| status.messages.get(&health.why));
    localized(msg!(deploy_health, name, state = health.state.as_str(), owner, why))
}

/// A node's problems, one on each line.
pub(crate) fn problem_lines(status: &Report) -> String {
    localized(Message::join(status.problems.iter().map(|it| status.messages.get(it)), "\n"))
}
