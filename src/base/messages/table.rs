//! The table of messages from which a report's text fields were rendered.
use super::Message;
use serde::{Deserialize, Serialize};

/// The id and arguments of each text in a report or reply. The text fields themselves stay English
/// strings, which programs rely on, and this table is sent along with them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageTable(Vec<Message>);

impl MessageTable {
    /// Stores a message and returns its English text, for use in a report field.
    pub fn add(&mut self, message: &Message) -> String {
        if message.source().is_some() && !self.0.contains(message) {
            self.0.push(message.clone());
        }
        message.as_str().to_owned()
    }

    /// Like [`Self::add`], for several messages.
    pub fn add_all<'a>(&mut self, messages: impl IntoIterator<Item = &'a Message>) -> Vec<String> {
        messages.into_iter().map(|message| self.add(message)).collect()
    }

    /// Moves another table's messages into this one, when their reports are combined.
    pub fn absorb(&mut self, other: &mut MessageTable) {
        self.add_all(&std::mem::take(&mut other.0));
    }

    /// The message for a field's text. Text that is not in the table stays untranslated.
    pub fn get(&self, field: &str) -> Message {
        self.0.iter().find(|message| **message == field).cloned().unwrap_or_else(|| field.into())
    }

    /// Whether the table is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
