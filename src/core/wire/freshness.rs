//! The classes of authentic frames, by what they prove about their sender.
/// What an authentic frame proves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Freshness {
    /// New, and both directions work. `true`: the first such frame of its incarnation.
    Fresh(bool),
    /// New and sent just now, but the peer no longer hears us.
    Deaf,
    /// A second copy, or overtaken by a newer one.
    Doubled,
    /// No echo of ours, or an old one.
    Stale,
    /// From an incarnation that has not yet echoed a frame of ours.
    Unproven,
    /// From an incarnation that has been replaced.
    Replaced,
    /// From a replaced incarnation, but sent just now: two machines have this name.
    Twin,
    /// New, but it hears another incarnation in our place.
    HearsNamesake,
    /// It echoes a frame that we have not sent: a copy of this node runs somewhere.
    FromTheFuture,
}
