//! The result of a check, and its timeout.
use crate::connect::Egress;
use latido_config::{PerlRegex, format_duration};
use latido_messages::{Message, Secrets, msg, printable};
use std::io;
use std::time::{Duration, Instant};

/// Maximum length of a quoted response, in characters.
const TEXT_MAX: usize = 160;

/// A summary of the response, or why the check did not pass.
pub type CheckResult = Result<Message, CheckError>;

/// Why a check did not pass.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckError {
    /// The service has failed.
    Bad(Message),
    /// The check could not run because of a local problem, such as a missing program. This must not
    /// cause a restart of the service.
    NotRun(Message),
}

impl CheckError {
    /// The reason in English.
    pub fn text(&self) -> &str {
        self.message()
    }

    /// Returns the error message.
    pub fn message(&self) -> &Message {
        match self {
            CheckError::Bad(text) | CheckError::NotRun(text) => text,
        }
    }
}

/// The state of the service according to one run of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckVerdict {
    /// The check passed.
    Good,
    /// The check failed.
    Bad,
    /// The check could not run: see [`CheckError::NotRun`].
    NotRun,
}

/// The result and the measurements of one run of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckOutcome {
    /// Whether the service works.
    pub verdict: CheckVerdict,
    /// A summary of the response, or the error.
    pub message: Message,
    /// The response time, including the name lookup.
    pub took: Duration,
    /// When the certificate of an `https` server expires, or has expired, in seconds since 1970.
    pub certificate_expires: Option<i64>,
}

impl CheckOutcome {
    /// Calls `run`, and times it.
    pub fn timed(run: impl FnOnce() -> CheckResult) -> CheckOutcome {
        let began = Instant::now();
        let (verdict, message) = match run() {
            Ok(summary) => (CheckVerdict::Good, summary),
            Err(CheckError::Bad(why)) => (CheckVerdict::Bad, why),
            Err(CheckError::NotRun(why)) => (CheckVerdict::NotRun, why),
        };
        CheckOutcome { verdict, message, took: began.elapsed(), certificate_expires: None }
    }
}

/// The same result without these secrets in its text.
pub fn without_secrets(result: CheckResult, secrets: &Secrets) -> CheckResult {
    match result {
        Ok(answer) => Ok(secrets.hide_in(answer)),
        Err(CheckError::Bad(why)) => bad(secrets.hide_in(why)),
        Err(CheckError::NotRun(why)) => not_run(secrets.hide_in(why)),
    }
}

pub(super) fn bad<T>(why: impl Into<Message>) -> Result<T, CheckError> {
    Err(CheckError::Bad(why.into()))
}

pub(super) fn not_run<T>(why: impl Into<Message>) -> Result<T, CheckError> {
    Err(CheckError::NotRun(why.into()))
}

/// Compiles a check's `matches` pattern.
pub(super) fn regex(pattern: &str) -> Result<PerlRegex, CheckError> {
    PerlRegex::new(pattern, "")
        .or_else(|why| not_run(msg!(answer_bad_option, key = "matches", why)))
}

/// Shortens untrusted text to one line that is safe for logs, terminals and web pages.
pub(super) fn excerpt(text: &[u8]) -> String {
    let plain = plain(&String::from_utf8_lossy(text));
    let mut letters = plain.trim_start().chars();
    let mut kept: String = letters.by_ref().take(TEXT_MAX).collect();
    if letters.next().is_some() {
        kept.push('…');
    }
    kept
}

/// Replaces control characters, and characters that are invisible or change the writing direction,
/// with spaces. Trims the end.
pub fn plain(text: &str) -> String {
    let invisible = ['\u{200b}'..='\u{200f}', '\u{2028}'..='\u{202e}', '\u{2066}'..='\u{2069}'];
    let is_invisible = |c: char| invisible.iter().any(|range| range.contains(&c));
    printable(text).replace(is_invisible, " ").trim_end().to_owned()
}

/// The deadline of a check, and the uplink that it must use.
#[derive(Clone, Copy, Debug)]
pub struct CheckLimit {
    deadline: Instant,
    timeout: Duration,
    egress: Option<Egress>,
}

impl CheckLimit {
    /// A timeout that starts now, with normal routing.
    pub fn within(timeout: Duration) -> CheckLimit {
        CheckLimit { deadline: Instant::now() + timeout, timeout, egress: None }
    }

    /// Sends the check through this uplink, whatever the default route is.
    #[must_use]
    pub fn by(self, egress: Egress) -> CheckLimit {
        CheckLimit { egress: Some(egress), ..self }
    }

    /// Shortens the remaining time to at most `rest`.
    #[must_use]
    pub fn hurry(self, rest: Duration) -> CheckLimit {
        match self.remaining() {
            Ok(remaining) if remaining > rest => {
                CheckLimit { egress: self.egress, ..CheckLimit::within(rest) }
            }
            _ => self,
        }
    }

    pub(super) fn egress(&self) -> Option<Egress> {
        self.egress
    }

    pub(super) fn deadline(&self) -> Instant {
        self.deadline
    }

    /// The remaining time, or the timeout error.
    pub(super) fn remaining(&self) -> Result<Duration, CheckError> {
        match self.deadline.saturating_duration_since(Instant::now()) {
            Duration::ZERO => self.timed_out(),
            remaining => Ok(remaining),
        }
    }

    /// The same with an I/O error.
    pub(super) fn remaining_io(&self) -> io::Result<Duration> {
        self.remaining().map_err(|_| io::ErrorKind::TimedOut.into())
    }

    pub(super) fn timed_out<T>(&self) -> Result<T, CheckError> {
        Err(self.failure(&io::ErrorKind::TimedOut.into()))
    }

    /// Converts a connection error into a failure of the service.
    pub(super) fn failure(&self, error: &io::Error) -> CheckError {
        CheckError::Bad(match error.kind() {
            io::ErrorKind::TimedOut | io::ErrorKind::WouldBlock => {
                msg!(answer_timeout, time = format_duration(self.timeout))
            }
            io::ErrorKind::ConnectionRefused => msg!(answer_refused),
            io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe => {
                msg!(answer_reset)
            }
            io::ErrorKind::UnexpectedEof => msg!(answer_cut_short),
            _ => error.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untrusted_text_is_sanitised_and_shortened() {
        assert_eq!(excerpt(b"  220 mail\x1b[2J\x07 ready\r\n"), "220 mail [2J  ready");
        assert_eq!(excerpt("a\u{202e}b\u{2066}c".as_bytes()), "a b c");
        assert_eq!(excerpt(b"\xff\xfe"), "\u{fffd}\u{fffd}");
        let long = excerpt("ä".repeat(10_000).as_bytes());
        assert!(long.chars().count() == TEXT_MAX + 1 && long.ends_with('…'));
    }
}
