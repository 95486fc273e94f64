//! The classes of authentic frames, by what they prove about their sender.
/// What an authentic frame proves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Freshness {
    /// New, and both directions work. `true`: the first such frame of its incarnation.
    Fresh(bool),
    /// New and recently sent, but the peer no longer receives our frames.
    Deaf,
    /// A duplicate, or received after a newer frame.
    Doubled,
    /// Echoes none of our frames, or only an old frame.
    Stale,
    /// From an incarnation that has not yet echoed a frame of ours.
    Unproven,
    /// From an incarnation that has been replaced.
    Replaced,
    /// From a replaced or refused incarnation, but sent just now: two machines have this name.
    Twin,
    /// New, but echoes another incarnation that uses our name.
    HearsNamesake,
    /// Echoes a frame that we have not sent, so a clone of this node is running.
    FromTheFuture,
}
