//! The released shape of a record. It stands here because the released methods of [`Journal`] take
//! it, and a released logger returns that very type.
use super::{Journal, Record, RecordTerm};
use latido_messages::{Message, MessageSource};
use serde::{Deserialize, Serialize};

/// An event. Later versions add fields; a reader ignores those that it does not know.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[allow(missing_docs, reason = "as in `Record`")]
pub struct ReleasedRecord {
    pub number: u64,
    pub node: String,
    pub time: f64,
    pub boot: String,
    pub up_us: u64,
    pub event: String,
    pub level: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<RecordTerm>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_ms: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    pub text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<MessageSource>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
}

macro_rules! convert {
    ($($field:ident),+) => {
        impl From<Record> for ReleasedRecord {
            fn from(record: Record) -> ReleasedRecord {
                ReleasedRecord { $($field: record.$field),+ }
            }
        }

        impl From<ReleasedRecord> for Record {
            fn from(record: ReleasedRecord) -> Record {
                Record { $($field: record.$field,)+ ..Record::default() }
            }
        }
    };
}

convert! {
    number, node, time, boot, up_us, event, level, group, peer, link, term, cause, took_ms, lost_ms,
    by, text, message, resource
}

impl ReleasedRecord {
    /// See [`Record::new`].
    pub fn new(event: &str, level: &str, text: impl Into<String>) -> ReleasedRecord {
        Record::new(event, level, text).into()
    }

    /// See [`Record::saying`].
    pub fn saying(event: &str, level: &str, message: &Message) -> ReleasedRecord {
        Record::saying(event, level, message).into()
    }

    /// See [`Record::says`].
    pub fn says(&self) -> Message {
        Message::from_parts(&self.text, self.message.as_ref())
    }

    /// See [`Record::is_of_group`].
    pub fn is_of_group(&self) -> bool {
        Record::from(self.clone()).is_of_group()
    }
}

impl Journal {
    /// See [`Journal::add`].
    pub fn note(&self, record: ReleasedRecord) -> u64 {
        self.add(record.into())
    }

    /// See [`Journal::after`].
    pub fn since(&self, number: u64) -> Vec<ReleasedRecord> {
        self.after(number).into_iter().map(Into::into).collect()
    }
}
