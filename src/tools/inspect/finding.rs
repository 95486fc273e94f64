//! The result of every inspection: what is wrong, and how to fix it.
use latido_config::{Diagnostic, NodeConfig, Severity, about};
use latido_messages::Message;
use serde::{Deserialize, Serialize};

/// How much a finding matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum FindingLevel {
    /// No problem.
    Good,
    /// Informational.
    Note,
    /// It works, but puts availability at risk.
    Warning,
    /// It does not work. That stops a change, unless the change is forced.
    #[serde(rename = "Problem")]
    Fault,
    /// It always stops a change.
    Refusal,
}

impl FindingLevel {
    /// The level's display name.
    pub fn word(self) -> &'static str {
        match self {
            FindingLevel::Good => "good",
            FindingLevel::Note => "note",
            FindingLevel::Warning => "warning",
            FindingLevel::Fault | FindingLevel::Refusal => "fault",
        }
    }
}

/// A finding of `check`, `doctor`, a guard or the judgement of a card. Its JSON form is what nodes
/// answer to `latido apply`, also across releases.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// Its subject for `latido doctor`, in one word.
    #[serde(skip)]
    pub topic: &'static str,
    /// How much it matters.
    #[serde(rename = "weight")]
    pub level: FindingLevel,
    /// What was found.
    pub what: Message,
    /// How to fix it; empty if nothing is to be done.
    pub fix: Message,
    /// The word of the configuration that it refers to; `None`: the loader has reported it already.
    #[serde(rename = "word")]
    pub place: Option<String>,
    /// Whether the old configuration is free of it. If not, it is no reason to keep that one.
    pub is_new: bool,
    /// Whether it makes `latido check` fail, and so keeps the daemon from starting.
    pub is_error: bool,
}

impl Finding {
    /// A finding about the whole machine or file.
    pub fn new(level: FindingLevel, what: impl Into<Message>, fix: impl Into<Message>) -> Self {
        let (what, fix, place) = (what.into(), fix.into(), Some(String::new()));
        Finding { topic: "", level, what, fix, place, is_new: true, is_error: false }
    }

    /// A warning about the word `place` of the configuration.
    pub(crate) fn warning(place: &str, what: impl Into<Message>, fix: impl Into<Message>) -> Self {
        Finding::new(FindingLevel::Warning, what, fix).at(place)
    }

    /// The same with a topic.
    #[must_use]
    pub fn about(self, topic: &'static str) -> Self {
        Finding { topic, ..self }
    }

    pub(crate) fn at(self, place: impl Into<String>) -> Self {
        Finding { place: Some(place.into()), ..self }
    }

    /// Whether it stops a change that is not forced.
    pub fn stops(&self) -> bool {
        self.is_new && self.level >= FindingLevel::Fault
    }

    /// The same for `latido check`, with its line of the file.
    pub(crate) fn diagnostic(&self, config: &NodeConfig) -> Option<Diagnostic> {
        let severity = if self.is_error { Severity::Error } else { Severity::Warning };
        Some(about(&config.source, self.place.as_ref()?, severity, &self.what, &self.fix))
    }
}
