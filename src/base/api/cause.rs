//! The diagnosed causes of a peer's silence.

/// The likely cause of a peer's silence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SilenceCause {
    /// This node is cut off: none of its reference hosts responds either.
    Us,
    /// Frames arrive under its name, but our key does not decrypt them.
    Key,
    /// The peer's machine responds to ICMP or ARP, but no heartbeats arrive: its daemon is hung or
    /// stopped, or a firewall blocks them.
    Hung,
    /// A link to the peer has no carrier.
    Carrier,
    /// The modem lines of a serial link dropped.
    Lines,
    /// A serial link receives bytes that are not valid frames.
    Noise,
    /// Nothing is received from the peer on any path.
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
