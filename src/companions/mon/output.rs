//! The translatable lines of a monitor's output. The output itself is English text, as mon's
//! programs and clients expect. Lines that Latido generated are also stored as messages.
use super::alert::{detail, summary};
use super::service_state::{LINE_MAX, one_line};
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};

/// Maximum number of output lines kept as messages, and used in a failure reason.
const LINES_MAX: usize = 5;

/// The first few translatable lines of a monitor's output.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct OutputMessages(Vec<Message>);

impl OutputMessages {
    pub(super) fn of(lines: impl IntoIterator<Item = Message>) -> OutputMessages {
        let ours = lines.into_iter().filter(|line| line.source().is_some());
        OutputMessages(ours.take(LINES_MAX).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Approximate memory use: the text plus its parts at each nesting level.
    pub(super) fn bytes(&self) -> usize {
        self.0.iter().map(|line| 256 + 3 * line.len()).sum()
    }

    /// A line of the output, shortened and sanitised for display.
    pub(super) fn line(&self, line: &str) -> Message {
        let ours = self.0.iter().find(|known| **known == line && one_line(line) == line);
        ours.map_or_else(|| one_line(line).into(), |known| known.clone().one_line(LINE_MAX))
    }

    /// The non-empty lines of the output's detail section.
    pub(super) fn detail(&self, output: &str) -> impl Iterator<Item = Message> {
        detail(output).lines().map(|line| self.line(line)).filter(|line| !line.trim().is_empty())
    }

    /// Why a service fails, in one line. By mon's convention the summary only lists the hosts.
    pub(super) fn reason(&self, output: &str) -> Message {
        let summary = self.line(summary(output));
        let lines: Vec<Message> = self.detail(output).take(LINES_MAX).collect();
        let begins_a_line = |subject: &str| lines.iter().any(|line| line.starts_with(subject));
        let detail = Message::join(&lines, "; ");
        match lines.len() {
            0 if output.trim().is_empty() => msg!(watch_no_reason),
            0 => summary,
            _ if begins_a_line(&summary) || summary.split(' ').all(begins_a_line) => detail,
            _ => msg!(watch_reason, summary, detail),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_messages::Language;

    #[test]
    fn a_reason_has_the_detail_and_names_no_host_twice() {
        let refused = msg!(labelled, label = "a", text = msg!(answer_reset));
        let messages = OutputMessages::of([refused]);
        for (output, reason) in [
            (
                "a b\na: connection reset\nb: 500\n",
                "a: conexión restablecida por el servidor; b: 500",
            ),
            ("disk\n\n9% free\x1b\n", "disk (9% free)"),
            ("disk\n", "disk"),
        ] {
            assert_eq!(messages.reason(output).render(Language::Spanish), reason);
        }
    }
}
