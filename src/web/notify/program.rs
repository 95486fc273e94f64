//! Notification programs: those of the configuration, and this machine's `sendmail`. The launcher
//! runs them, as another user than the web companion.
use super::super::http::HttpError;
use super::message::Notification;
use latido_messages::msg;
use latido_platform::process::{self, ChildExit, Launch};
use latido_platform::runner::CapturedOutput;
use latido_platform::user_program;
use serde_json::{Value, json};
use std::process::Command;
use std::time::{Duration, Instant};

/// Longest time for one program.
const PATIENCE: Duration = Duration::from_secs(25);

/// A message for programs.
pub(super) fn json(message: &Notification) -> Value {
    json!({
        "title": message.title,
        "text": message.text,
        "level": message.importance.word(),
        "cluster": message.cluster,
        "node": message.node,
        "subjects": message.subjects,
    })
}

/// Gives a program the message: the first line, an empty one, and the rest.
///
/// # Errors
/// It could not be run, or did not end with 0.
pub(super) async fn run(command: &[String], message: &Notification) -> Result<(), HttpError> {
    let Some((program, arguments)) = command.split_first() else {
        return Err(HttpError::Refused(msg!(exec_unnamed)));
    };
    let mut call = user_program::command(program);
    call.args(arguments);
    let values = [
        ("LATIDO_TITLE", &message.title),
        ("LATIDO_CLUSTER", &message.cluster),
        ("LATIDO_NODE", &message.node),
    ];
    // A variable cannot hold a zero byte.
    call.envs(values.map(|(name, value)| (name, value.replace('\0', " "))));
    call.env("LATIDO_LEVEL", message.importance.word());
    let text = format!("{}\n\n{}\n", message.title, message.text);
    feed(call, text.into_bytes()).await
}

/// Starts a program with this input at once; the future is its end.
///
/// # Errors
/// As [`run`].
pub(super) fn feed(
    command: Command,
    input: Vec<u8>,
) -> impl Future<Output = Result<(), HttpError>> {
    // A thread of its own: the program ends with the thread that has started it.
    let done = tokio::task::spawn_blocking(move || wait(command, &input));
    async { done.await.unwrap_or_else(|error| Err(HttpError::Later(error.to_string().into()))) }
}

fn wait(command: Command, input: &[u8]) -> Result<(), HttpError> {
    let name = user_program::program_of(&command).to_string_lossy().into_owned();
    let refused = |error: std::io::Error| HttpError::Refused(msg!(exec_cannot_run, name, error));
    let input =
        process::file_of(input).map_err(|error| HttpError::Later(error.to_string().into()))?;
    let (mut child, pipe) =
        process::spawn_connected(command, input, &Launch::default()).map_err(refused)?;
    // Its last line says why it failed.
    let mut output = CapturedOutput::tail(pipe, 1024);
    let how = child.run_until(Instant::now() + PATIENCE, Duration::ZERO, &mut output);
    let said = output.text();
    let last = said.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    let last = super::incident::clean(last.trim());
    let last = if last.is_empty() { last } else { format!(": {last}") };
    match how {
        Some(ChildExit::Exited(0)) => Ok(()),
        Some(ChildExit::Exited(code)) => {
            Err(HttpError::Later(msg!(exec_exit_code, name, code, last)))
        }
        Some(ChildExit::Signalled(signal)) => {
            Err(HttpError::Later(msg!(exec_killed, name, signal, last)))
        }
        None => Err(HttpError::Later(msg!(exec_timeout, name, last))),
    }
}
