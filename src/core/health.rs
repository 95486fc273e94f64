//! The health of each group: whether its clients are served, as every node that hears the owner
//! sees it.

/// Whether a group's clients are served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub enum HealthState {
    /// It runs, and its checks pass.
    Serving,
    /// It is started, and has given no good answer yet.
    Starting,
    /// A resource or a check has failed, and has given no good answer since.
    Failing,
    /// It runs nowhere.
    Down,
    /// It is stopped on purpose.
    Stopped,
    /// This node cannot know.
    #[default]
    Unknown,
}
