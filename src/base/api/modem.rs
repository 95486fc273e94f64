//! The report on a serial link's modem lines.
use latido_messages::{Message, msg};
use serde::{Deserialize, Serialize};

/// The peer's modem lines, as observed on a local serial port since the port was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinesReport {
    /// The lines that have been up, and so must be wired.
    pub wired: Vec<String>,
    /// The wired lines that are up now.
    pub up: Vec<String>,
    /// The wired lines that are ignored because they flap.
    pub ignored: Vec<String>,
}

impl LinesReport {
    /// A one-line summary as a translatable message.
    pub fn message(&self, link: &str) -> Message {
        let list = |names: &[String]| (!names.is_empty()).then(|| names.join(", "));
        let Some(wired) = list(&self.wired) else { return msg!(modem_no_lines, link) };
        let down = |name: &&String| !self.up.contains(name) && !self.ignored.contains(name);
        let down: Vec<String> = self.wired.iter().filter(down).cloned().collect();
        msg!(modem_lines, link, wired, down = list(&down), ignored = list(&self.ignored))
    }
}
