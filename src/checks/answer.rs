//! The result of a check, as text that is safe to show.
use super::connect::Egress;
use latido_config::{PerlRegex, format_duration};
use latido_messages::{Message, msg};
use std::io;
use std::time::{Duration, Instant};

/// Longest text of an answer, in characters.
const TEXT_MAX: usize = 160;

/// What was answered, if it was well.
pub type CheckResult = Result<Message, CheckError>;

/// Why an answer is no good one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckError {
    /// It does not work, for this reason.
    Bad(Message),
    /// It could not be asked from here, for this reason. That says nothing about it: whoever would
    /// start a web server again because this machine has no `curl` would only do harm.
    NotAsked(Message),
}

impl CheckError {
    /// In English.
    pub fn text(&self) -> &str {
        self.message()
    }

    /// The reason.
    pub fn message(&self) -> &Message {
        match self {
            CheckError::Bad(text) | CheckError::NotAsked(text) => text,
        }
    }
}

/// What one run of a check says of the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckVerdict {
    /// It works.
    Good,
    /// It does not.
    Bad,
    /// Nothing: see [`CheckError::NotAsked`].
    NotAsked,
}

/// All that one run of a check has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckOutcome {
    /// Whether the service works.
    pub verdict: CheckVerdict,
    /// The answer, or why there is no good one.
    pub message: Message,
    /// How long the answer took, the name lookup included.
    pub took: Duration,
    /// When the certificate of an `https` server expires, or has expired, in seconds since 1970.
    pub certificate_expires: Option<i64>,
}

impl CheckOutcome {
    /// Runs `ask`, and times it.
    pub fn timed(ask: impl FnOnce() -> CheckResult) -> CheckOutcome {
        let began = Instant::now();
        let (verdict, message) = match ask() {
            Ok(said) => (CheckVerdict::Good, said),
            Err(CheckError::Bad(why)) => (CheckVerdict::Bad, why),
            Err(CheckError::NotAsked(why)) => (CheckVerdict::NotAsked, why),
        };
        CheckOutcome { verdict, message, took: began.elapsed(), certificate_expires: None }
    }
}

/// It does not work.
pub(super) fn bad<T>(why: impl Into<Message>) -> Result<T, CheckError> {
    Err(CheckError::Bad(why.into()))
}

/// It could not be asked.
pub(super) fn not_asked<T>(why: impl Into<Message>) -> Result<T, CheckError> {
    Err(CheckError::NotAsked(why.into()))
}

/// Compiles the `matches` of a check.
pub(super) fn regex(pattern: &str) -> Result<PerlRegex, CheckError> {
    PerlRegex::new(pattern, "")
        .or_else(|why| not_asked(msg!(answer_bad_option, key = "matches", why)))
}

/// Text from outside, fit for a log, a terminal and a page: one line without anything that steers a
/// terminal or turns the direction of writing, and cut.
pub(super) fn clean(text: &[u8]) -> String {
    let plain = plain(&String::from_utf8_lossy(text));
    let mut letters = plain.trim_start().chars();
    let mut kept: String = letters.by_ref().take(TEXT_MAX).collect();
    if letters.next().is_some() {
        kept.push('…');
    }
    kept
}

/// The same, whole and with its indentation.
pub fn plain(text: &str) -> String {
    let turns = ['\u{200b}'..='\u{200f}', '\u{2028}'..='\u{202e}', '\u{2066}'..='\u{2069}'];
    let steers = |c: char| c.is_control() || turns.iter().any(|range| range.contains(&c));
    text.replace(steers, " ").trim_end().to_owned()
}

/// Until when the answer must be here, and by which way out it is asked.
#[derive(Clone, Copy, Debug)]
pub struct CheckLimit {
    end: Instant,
    whole: Duration,
    way: Option<Egress>,
}

impl CheckLimit {
    /// So long from now on, by whichever way the kernel takes.
    pub fn within(whole: Duration) -> CheckLimit {
        CheckLimit { end: Instant::now() + whole, whole, way: None }
    }

    /// The question and its answer go by this way out, whichever this machine uses.
    #[must_use]
    pub fn by(self, way: Egress) -> CheckLimit {
        CheckLimit { way: Some(way), ..self }
    }

    /// Only so much longer, if more is left.
    #[must_use]
    pub fn hurry(self, rest: Duration) -> CheckLimit {
        match self.left() {
            Ok(left) if left > rest => CheckLimit { way: self.way, ..CheckLimit::within(rest) },
            _ => self,
        }
    }

    /// The way out by which it is asked.
    pub(super) fn way(&self) -> Option<Egress> {
        self.way
    }

    /// When the time is over.
    pub(super) fn deadline(&self) -> Instant {
        self.end
    }

    /// What is left of the time.
    pub(super) fn left(&self) -> Result<Duration, CheckError> {
        match self.end.saturating_duration_since(Instant::now()) {
            Duration::ZERO => self.over(),
            left => Ok(left),
        }
    }

    /// The same, for those who talk in errors of input and output.
    pub(super) fn left_io(&self) -> io::Result<Duration> {
        self.left().map_err(|_| io::ErrorKind::TimedOut.into())
    }

    /// The time is over.
    pub(super) fn over<T>(&self) -> Result<T, CheckError> {
        Err(self.judge(&io::ErrorKind::TimedOut.into()))
    }

    /// What an error of a connection says about who should answer.
    pub(super) fn judge(&self, error: &io::Error) -> CheckError {
        CheckError::Bad(match error.kind() {
            io::ErrorKind::TimedOut | io::ErrorKind::WouldBlock => {
                msg!(answer_timeout, time = format_duration(self.whole))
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
    fn text_from_outside_stays_text() {
        assert_eq!(clean(b"  220 mail\x1b[2J\x07 ready\r\n"), "220 mail [2J  ready");
        assert_eq!(clean("a\u{202e}b\u{2066}c".as_bytes()), "a b c");
        assert_eq!(clean(b"\xff\xfe"), "\u{fffd}\u{fffd}");
        let long = clean("ä".repeat(10_000).as_bytes());
        assert!(long.chars().count() == TEXT_MAX + 1 && long.ends_with('…'));
    }
}
