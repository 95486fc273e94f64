//! The diagnosed causes of a peer's silence.

/// What a peer's silence comes from, as far as can be seen from here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SilenceCause {
    /// None of our own references answers either: this node is cut off.
    Us,
    /// Frames in its name come, but our key does not open them.
    Key,
    /// Its machine answers (ICMP, ARP), but no heartbeat comes: hung or stopped.
    Hung,
    /// No carrier on a link to it.
    Carrier,
    /// The modem lines of a serial link dropped.
    Lines,
    /// On a serial link bytes come that are no frames.
    Noise,
    /// Nothing at all on any path.
    Silent,
}

impl SilenceCause {
    /// The word that programs read.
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
