//! The diagnosed causes of a peer's silence.

/// The likely cause of a peer's silence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SilenceCause {
    /// None of our own references answers either: this node is cut off.
    Us,
    /// Frames arrive under its name, but our key does not decrypt them.
    Key,
    /// Its machine answers (ICMP, ARP), but no heartbeat comes: hung or stopped.
    Hung,
    /// No carrier on a link to it.
    Carrier,
    /// The modem lines of a serial link dropped.
    Lines,
    /// A serial link receives bytes that are not valid frames.
    Noise,
    /// Nothing at all on any path.
    Silent,
}

impl SilenceCause {
    /// Its name in JSON.
    pub fn word(self) -> &'static str {
        match self {
            SilenceCause::Us => "us",
            SilenceCause::Key => "key",
            SilenceCause::Hung => "hung",
            SilenceCause::Carrier => "carrier",
            SilenceCause::Lines => "lines",
            SilenceCause::Noise => "noise",
            SilenceCause::Silent => "silent",
        }
    }
}
