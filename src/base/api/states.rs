//! The states in a report, each written as one word in JSON and on screen.
//!
//! A report may come from another release. An unknown word is preserved and displayed, and equals
//! no known state.
use crate::{Level, SilenceCause};
use latido_config::Cost;
use latido_core::Rule;
use latido_core::generation::Relation;
use latido_core::health::HealthState;
use latido_core::io::{LinkState, NodeState, Phase, Proof};
use latido_core::replica::Integrity;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::ops::Deref;

/// A state that is written as one word.
pub trait Worded: Copy + PartialEq + 'static {
    /// All variants.
    const ALL: &'static [Self];

    /// Returns the keyword for this value in reports.
    fn word(self) -> &'static str;
}

/// A state in a report, which this release may not know.
///
/// It can be compared with a string (`state == "alive"`) or with the enum
/// (`state == NodeState::Alive`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateWord<T> {
    /// A state that this release knows.
    Known(T),
    /// An unknown word from another release, or an empty string if the state is missing.
    Other(String),
}

impl<T: Worded> StateWord<T> {
    /// The state; `None` if the word is unknown or missing.
    pub fn known(&self) -> Option<T> {
        match self {
            StateWord::Known(state) => Some(*state),
            StateWord::Other(_) => None,
        }
    }

    /// Whether the report omitted the state.
    pub fn is_unsaid(&self) -> bool {
        self.as_str().is_empty()
    }

    /// Returns the state's keyword.
    pub fn as_str(&self) -> &str {
        match self {
            StateWord::Known(state) => state.word(),
            StateWord::Other(word) => word,
        }
    }
}

impl<T> Default for StateWord<T> {
    /// A missing state.
    fn default() -> StateWord<T> {
        StateWord::Other(String::new())
    }
}

impl<T: Worded> Deref for StateWord<T> {
    type Target = str;

    fn deref(&self) -> &str {
        self.as_str()
    }
}

impl<T: Worded> fmt::Display for StateWord<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl<T: Worded> From<T> for StateWord<T> {
    fn from(state: T) -> StateWord<T> {
        StateWord::Known(state)
    }
}

impl<T: Worded> From<&str> for StateWord<T> {
    fn from(word: &str) -> StateWord<T> {
        let known = T::ALL.iter().find(|state| state.word() == word);
        known.map_or_else(|| StateWord::Other(word.to_owned()), |state| StateWord::Known(*state))
    }
}

impl<T: Worded> From<String> for StateWord<T> {
    fn from(word: String) -> StateWord<T> {
        StateWord::from(word.as_str())
    }
}

impl<T: Worded> PartialEq<T> for StateWord<T> {
    fn eq(&self, state: &T) -> bool {
        self.known() == Some(*state)
    }
}

impl<T: Worded> PartialEq<str> for StateWord<T> {
    fn eq(&self, word: &str) -> bool {
        self.as_str() == word
    }
}

impl<T: Worded> PartialEq<&str> for StateWord<T> {
    fn eq(&self, word: &&str) -> bool {
        self.as_str() == *word
    }
}

impl<T: Worded> Serialize for StateWord<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de, T: Worded> Deserialize<'de> for StateWord<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<StateWord<T>, D::Error> {
        String::deserialize(deserializer).map(StateWord::from)
    }
}

/// The configuration mismatch for which a running peer's frames are rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// Our key does not decrypt its frames.
    Key,
    /// It has a different cluster name.
    Cluster,
    /// It has different node names.
    Nodes,
    /// It uses this node's name.
    Name,
}

/// The result of a fence device's latest self-test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SelfTest {
    /// The self-test has not finished yet.
    Pending,
    /// The self-test passed: the device is able to power off the node.
    Passed,
    /// The self-test failed.
    Failed,
}

/// A node's power state, as reported by its fence device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PowerState {
    /// Powered on.
    On,
    /// Powered off.
    Off,
}

/// The mechanism that resets this machine when the engine hangs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WatchdogKind {
    /// No watchdog.
    None,
    /// A watchdog device.
    Device,
    /// The kernel's software watchdog (softdog).
    Software,
    /// The service manager's watchdog for services.
    Manager,
    /// A reboot by Latido, if stopping a resource hangs.
    Reboot,
}

/// The state of a resource on the reporting node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceState {
    /// The resource is running.
    Running,
    /// It is stopped, as intended.
    Stopped,
    /// The resource has failed and is being restarted.
    Failed,
    /// The resource has failed, but maintenance mode suspends recovery.
    LeftAlone,
    /// Its state cannot be determined.
    Unknown,
    /// The resource is running although its group is not.
    Stray,
    /// It runs on a node that does not own its group, and has not been promoted.
    Unpromoted,
}

/// Implements [`Worded`] with an exhaustive match. If no words are given, the type's own `word`
/// method supplies them.
macro_rules! words {
    ($type:ident { $($state:ident),+ $(,)? }) => {
        impl $crate::states::Worded for $type {
            const ALL: &'static [$type] = &[$($type::$state),+];

            fn word(self) -> &'static str {
                match self {
                    $($type::$state)|+ => $type::word(self),
                }
            }
        }
    };
    ($type:ident { $($state:ident => $word:literal),+ $(,)? }) => {
        impl $crate::states::Worded for $type {
            const ALL: &'static [$type] = &[$($type::$state),+];

            fn word(self) -> &'static str {
                match self {
                    $($type::$state => $word,)+
                }
            }
        }
    };
}
pub(crate) use words;

words!(NodeState {
    Unknown => "unknown",
    Seen => "seen",
    Alive => "alive",
    Late => "late",
    Dead => "dead",
    Left => "left",
});
words!(LinkState {
    Down => "down",
    OneWay => "one-way",
    Up => "up",
});
words!(Phase {
    Unknown => "unknown",
    Stopped => "stopped",
    Starting => "starting",
    Running => "running",
    Stopping => "stopping",
    Blocked => "blocked",
});
words!(HealthState {
    Serving => "serving",
    Starting => "starting",
    Failing => "failing",
    Down => "down",
    Stopped => "stopped",
    Unknown => "unknown",
});
words!(Rule {
    AssumeDead => "assume-dead",
    Fencing => "fencing",
    Majority => "majority",
});
words!(Proof {
    Fence => "fence",
    Goodbye => "goodbye",
    Word => "word",
});
words!(SilenceCause { Us, Key, Hung, Carrier, Lines, Noise, Silent });
words!(Cost { Nodes, Rule, Times, References, Group, Nothing });
words!(Level {
    Error => "error",
    Warning => "warning",
    Notice => "notice",
    Info => "info",
    Debug => "debug",
});
words!(Mismatch {
    Key => "key",
    Cluster => "cluster",
    Nodes => "nodes",
    Name => "name",
});
words!(SelfTest {
    Pending => "pending",
    Passed => "passed",
    Failed => "failed",
});
words!(PowerState {
    On => "on",
    Off => "off",
});
words!(WatchdogKind {
    None => "none",
    Device => "device",
    Software => "software",
    Manager => "manager",
    Reboot => "reboot",
});
words!(ResourceState {
    Running => "running",
    Stopped => "stopped",
    Failed => "failed",
    LeftAlone => "left-alone",
    Unknown => "unknown",
    Stray => "stray",
    Unpromoted => "unpromoted",
});
words!(Integrity {
    Empty => "empty",
    Foreign => "foreign",
    Partial => "partial",
    Damaged => "damaged",
    Altered => "altered",
    Complete => "complete",
});
words!(Relation {
    Equal => "equal",
    Older => "older",
    Newer => "newer",
    Diverged => "diverged",
    Unrelated => "unrelated",
});
#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Quality, SyncRole, UplinkState, watched::ServiceHealth};

    #[test]
    fn a_state_is_one_word_and_a_strange_one_is_kept() {
        let alive: StateWord<NodeState> = serde_json::from_str(r#""alive""#).expect("a word");
        assert!(alive == NodeState::Alive && alive == "alive" && alive.len() == 5);
        assert_eq!(alive, StateWord::Known(NodeState::Alive));
        let dozing: StateWord<NodeState> = serde_json::from_str(r#""dozing""#).expect("a word");
        assert_eq!((dozing.known(), format!("{dozing:<8}|")), (None, "dozing  |".to_owned()));
        assert_eq!(serde_json::to_string(&dozing).expect("written"), r#""dozing""#);
        assert_eq!(StateWord::<Phase>::default().as_str(), "");
    }

    fn each_is_read_back<T: Worded + fmt::Debug>() {
        for state in T::ALL {
            assert_eq!(
                StateWord::from(state.word()),
                StateWord::Known(*state),
                "two states share a word"
            );
        }
    }

    #[test]
    fn every_word_means_one_state() {
        each_is_read_back::<NodeState>();
        each_is_read_back::<LinkState>();
        each_is_read_back::<Phase>();
        each_is_read_back::<Rule>();
        each_is_read_back::<Proof>();
        each_is_read_back::<SilenceCause>();
        each_is_read_back::<Cost>();
        each_is_read_back::<Level>();
        each_is_read_back::<Mismatch>();
        each_is_read_back::<SelfTest>();
        each_is_read_back::<PowerState>();
        each_is_read_back::<WatchdogKind>();
        each_is_read_back::<Quality>();
        each_is_read_back::<ResourceState>();
        each_is_read_back::<Integrity>();
        each_is_read_back::<Relation>();
        each_is_read_back::<SyncRole>();
        each_is_read_back::<UplinkState>();
        each_is_read_back::<ServiceHealth>();
    }
}
