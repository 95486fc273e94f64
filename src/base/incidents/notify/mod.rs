//! The decisions about notifications: what is sent, when, and by which node.
//!
//! Events open and close *incidents* (`ledger`, `outage`), which have the same names on all nodes.
//! For each channel, `pending` finds what has not been sent yet, and `sender_election` picks the
//! node that sends it. The nodes exchange what they have sent ([`ChannelReport`]) and save it
//! ([`IncidentLog`]), so that each notification is sent once even if a node dies. Start with
//! [`Notifier`].
mod channel;
mod contact;
mod delivery;
mod events;
mod headline;
mod incident;
mod inputs;
mod ledger;
mod message;
mod notifier;
mod outage;
mod pending;
mod problems;
mod real_servers;
mod sender_election;
mod snapshot;
#[cfg(test)]
mod tests;

pub use channel::{ChannelReport, NotifiedReport, NotifyChannel, digest};
pub use delivery::DeliveryOutcome;
pub use incident::clean;
pub use inputs::{NotifierInputs, NotifierTime, PeerNews};
pub use ledger::IncidentLog;
pub use message::{Importance, Notification, delayed};
pub use notifier::{ANNOUNCE_DELAY_S, Draft, DraftPart, Notifier, OpenIncident, open_incidents};
