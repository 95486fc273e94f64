//! The representation of an alert, from the decision to send it until it is recorded in the
//! history.
use super::output::OutputMessages;
use serde::{Deserialize, Serialize};

/// Why an alert is sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum AlertKind {
    #[default]
    Failure,
    Trap,
    TrapTimeout,
    Up,
    Startup,
    Ack,
    Disable,
    Test,
}

/// mon's names for a kind of alert.
pub(super) struct AlertKindNames {
    /// The configuration keyword.
    pub(super) keyword: &'static str,
    /// The name used in the alert history.
    pub(super) history: &'static str,
    /// The value of `MON_ALERTTYPE`.
    pub(super) variable: &'static str,
    /// The option passed to the alert program.
    pub(super) option: Option<&'static str>,
}

impl AlertKind {
    pub(super) fn names(self) -> AlertKindNames {
        let (keyword, history, variable, option) = match self {
            AlertKind::Failure => ("alert", "alert", "failure", None),
            AlertKind::Trap => ("alert", "trapalert", "trap", Some("-T")),
            AlertKind::TrapTimeout => ("alert", "traptimeoutalert", "traptimeout", Some("-O")),
            AlertKind::Up => ("upalert", "upalert", "up", Some("-u")),
            AlertKind::Startup => ("startupalert", "startupalert", "startup", None),
            AlertKind::Ack => ("ackalert", "ackalert", "ack", Some("-a")),
            AlertKind::Disable => ("disablealert", "disablealert", "disable", Some("-D")),
            AlertKind::Test => ("alert", "testalert", "test", None),
        };
        AlertKindNames { keyword, history, variable, option }
    }

    pub(super) fn is_failure(self) -> bool {
        matches!(self, AlertKind::Failure | AlertKind::Trap | AlertKind::TrapTimeout)
    }
}

/// An invocation of an alert program.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Alert {
    pub(super) occasion: AlertKind,
    pub(super) watch: String,
    pub(super) service: String,
    /// When the alert was raised, in Unix seconds.
    pub(super) time: u64,
    /// The configured program and arguments.
    pub(super) line: String,
    /// The monitor's output. The history keeps only the first line.
    pub(super) output: String,
    /// The translatable lines of `output`.
    #[serde(skip_serializing_if = "OutputMessages::is_empty")]
    pub(super) messages: OutputMessages,
    /// The watch's enabled hosts.
    pub(super) hosts: Vec<String>,
    /// The `MON_…` environment variables.
    pub(super) variables: Vec<(String, String)>,
    /// The node that must send the alert, or `None` once it is sent.
    #[serde(rename = "owed_by")]
    pub(super) pending_on: Option<String>,
}

/// The first line of a monitor's output.
pub(super) fn summary(output: &str) -> &str {
    let first = output.lines().next().filter(|line| !line.trim().is_empty());
    first.unwrap_or("(NO SUMMARY)")
}

/// A monitor's output after the first line.
pub(super) fn detail(output: &str) -> &str {
    output.split_once('\n').map_or("", |(_, rest)| rest)
}

impl Alert {
    /// Approximate memory use.
    pub(super) fn bytes(&self) -> usize {
        let variables = self.variables.iter().map(|(_, value)| value);
        let texts = variables.chain(&self.hosts).chain([&self.output]);
        texts.map(|text| 64 + text.len()).sum::<usize>() + self.messages.bytes()
    }

    /// Marks the alert as sent, and drops what the history does not need.
    pub(super) fn sent(self) -> Alert {
        let summary = self.messages.line(summary(&self.output));
        let (output, messages) = (summary.to_string(), OutputMessages::of([summary]));
        Alert {
            output,
            messages,
            hosts: Vec::new(),
            variables: Vec::new(),
            pending_on: None,
            ..self
        }
    }

    /// Formats the alert as a line of mon's history.
    pub(super) fn history_line(&self) -> String {
        let Alert { watch, service, time, line, output, .. } = self;
        let line = latido_config::Redacted::mon_line(line).to_string();
        let (program, arguments) = line.split_once(char::is_whitespace).unwrap_or((&line, ""));
        let (kind, arguments) = (self.occasion.names().history, arguments.trim());
        format!("{kind} {watch} {service} {time} {program} ({arguments}) {}", summary(output))
    }
}
