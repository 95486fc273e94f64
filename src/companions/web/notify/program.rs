//! Notification programs: the configured ones, and this machine's `sendmail`. The launcher runs
//! them as a different user from the web companion.
use crate::http::HttpError;
use latido_incidents::notify::Notification;
use latido_messages::msg;
use latido_platform::process::{self, ChildExit, Launch};
use latido_platform::runner::CapturedOutput;
use latido_platform::user_program;
use serde_json::{Value, json};
use std::process::Command;
use std::time::{Duration, Instant};

/// Timeout for one program.
const TIMEOUT: Duration = Duration::from_secs(25);

/// A notification as JSON, for webhooks and MQTT.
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

/// Runs a program with the title, an empty line and the body on standard input.
///
/// # Errors
/// It could not be run, or did not exit with 0.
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
    // Environment variables cannot contain NUL.
    call.envs(values.map(|(name, value)| (name, value.replace('\0', " "))));
    call.env("LATIDO_LEVEL", message.importance.word());
    let text = format!("{}\n\n{}\n", message.title, message.text);
    feed(call, text.into_bytes()).await
}

/// Starts a program immediately. The future completes when it exits.
///
/// # Errors
/// As for [`run`].
pub(super) fn feed(
    command: Command,
    input: Vec<u8>,
) -> impl Future<Output = Result<(), HttpError>> {
    // Start and wait on one thread, because the program is killed if that thread exits.
    let done = tokio::task::spawn_blocking(move || wait(command, &input));
    async { done.await.unwrap_or_else(|error| Err(HttpError::Later(error.to_string().into()))) }
}

fn wait(command: Command, input: &[u8]) -> Result<(), HttpError> {
    let name = user_program::program_of(&command).to_string_lossy().into_owned();
    let refused = |error: std::io::Error| HttpError::Refused(msg!(exec_cannot_run, name, error));
    let input =
        process::file_of(input).map_err(|error| HttpError::Later(error.to_string().into()))?;
    let (mut child, pipe) = process::spawn(command, Launch::reading(input)).map_err(refused)?;
    // Keep the end of the output, whose last line says why the program failed.
    let mut output = CapturedOutput::tail(pipe, 1024);
    let exit = child.run_until(Instant::now() + TIMEOUT, Duration::ZERO, &mut output);
    let text = output.text();
    let last = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    let last = super::clean(last.trim());
    let last = if last.is_empty() { last } else { format!(": {last}") };
    match exit {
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
