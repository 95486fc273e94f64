//! The actions of a built-in resource. Each runs in a process of its own.
use latido_messages::Message;
use latido_platform::output::RECORD_MARK;
use std::time::{Duration, Instant};

/// The variable by which the worker asks for a failure's reason as a JSON record too.
pub const RECORDS: &str = "LATIDO_RECORDS";
/// The variable that passes the runtime directory to an action.
pub const ACTION_RUNTIME_DIR: &str = "LATIDO_ACTION_RUNTIME";

/// What a worker asks of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NativeAction {
    /// Starts it.
    Start,
    /// Stops it.
    Stop,
    /// Finds out whether it runs.
    Status,
    /// Finds out whether it would start again. Only for a kind with a
    /// [unit](crate::KindDriver::unit).
    Validate,
}

/// Whether the resource is active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NativeState {
    /// It runs.
    Running,
    /// It does not.
    Stopped,
}

/// The result of an action; an error gives the cause and the fix.
pub type NativeResult = Result<(), Message>;

/// The time by which an action must finish.
#[derive(Clone, Copy, Debug)]
pub struct ActionDeadline(Instant);

impl ActionDeadline {
    /// A deadline after `span`.
    pub fn within(span: Duration) -> ActionDeadline {
        ActionDeadline(Instant::now() + span)
    }

    /// The time until the deadline.
    pub fn left(self) -> Duration {
        self.0.saturating_duration_since(Instant::now())
    }
}

/// Passes the reason for the exit code to the worker.
pub fn print_reason(why: &Message) {
    println!("{why}");
    if std::env::var_os(RECORDS).is_some() {
        println!("{}", reason_record(why));
    }
}

/// A reason as the worker reads it.
pub fn reason_record(why: &Message) -> String {
    format!("{}{}", char::from(RECORD_MARK), serde_json::to_string(why).unwrap_or_default())
}
