//! Modem lines in a report.
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};

/// The peer's modem lines, as a serial port of this node has seen them since it was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinesReport {
    /// Those that were up at some time: they are wired.
    pub wired: Vec<String>,
    /// Of these, those that are up.
    pub up: Vec<String>,
    /// Of these, those that drop so often that they are not believed.
    pub ignored: Vec<String>,
}

impl LinesReport {
    /// For people.
    pub fn line(&self, link: &str) -> String {
        self.message(link).into()
    }

    /// The same as a message.
    pub fn message(&self, link: &str) -> Message {
        let list = |names: &[String]| (!names.is_empty()).then(|| names.join(", "));
        let Some(wired) = list(&self.wired) else { return msg!(modem_no_lines, link) };
        let down = |name: &&String| !self.up.contains(name) && !self.ignored.contains(name);
        let down: Vec<String> = self.wired.iter().filter(down).cloned().collect();
        msg!(modem_lines, link, wired, down = list(&down), ignored = list(&self.ignored))
    }
}
