//! A snapshot: a node's complete state as bytes, for the flight recorder. Only the build that has
//! written it can read it.
//!
//! A snapshot contains key numbers, but no keys. On restore each number gets a well-known key, with
//! which a replay re-encrypts the frames.
use crate::cluster::Cluster;
use crate::config::{Config, Settings};
use crate::time::Instant;
use crate::wire::seal::{KEYS_MAX, Keys, cipher, close};
use crate::wire::{FrameBuf, HEADER_LEN, Header};
use heapless::Vec;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

impl Cluster {
    /// Writes the state into `out`. Returns the length, or `None` if it does not fit.
    pub fn save(&self, out: &mut [u8]) -> Option<usize> {
        Some(postcard::to_slice(self, out).ok()?.len())
    }

    /// Restores the state written by [`save`](Self::save); `None` if the bytes are invalid or from
    /// another version. Only the length of the [outline](crate::Outline)'s text is recorded, so
    /// `text` is any text of that length.
    pub fn restore(bytes: &[u8], text: &'static str) -> Option<Cluster> {
        let mut cluster: Cluster = postcard::from_bytes(bytes).ok()?;
        let mut outline = cluster.config.outline().clone();
        outline.text = text;
        cluster.config = Config::new((*cluster.config).clone()).ok()?.with_outline(outline);
        Some(cluster)
    }

    /// The settings that this node was created with.
    pub fn settings(&self) -> &Settings {
        &self.config
    }

    /// The time of the latest input.
    pub fn time(&self) -> Instant {
        self.now
    }

    /// How long the text of the [outline](crate::Outline) is, in bytes.
    pub fn text_len(&self) -> usize {
        self.config.outline().text.len()
    }
}

/// The numbers of the accepted keys and of the active key.
#[derive(Serialize, Deserialize)]
struct Numbers {
    sealing: u8,
    accepted: Vec<u8, KEYS_MAX>,
}

/// The well-known key that stands in for this key number in a replay. It is not secret.
fn known(number: u8) -> (u8, [u8; 32]) {
    (number, [number; 32])
}

/// Encrypts a frame's contents for a [restored](crate::Cluster::restore) node. Returns the frame's
/// length, or `None` if it does not fit.
pub fn seal_for_replay(header: &Header, text: &[u8], out: &mut FrameBuf) -> Option<usize> {
    out.get_mut(HEADER_LEN..)?.get_mut(..text.len())?.copy_from_slice(text);
    close(&cipher(&known(header.key).1), header, text.len(), out)
}

impl Serialize for Keys {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        Numbers { sealing: self.sealing(), accepted: self.numbers().collect() }.serialize(to)
    }
}

impl<'de> Deserialize<'de> for Keys {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Keys, D::Error> {
        let Numbers { sealing, accepted } = Numbers::deserialize(from)?;
        let known: Vec<_, KEYS_MAX> = accepted.iter().map(|number| known(*number)).collect();
        let none = || serde::de::Error::custom("the active key is not an accepted key");
        Keys::new(sealing, &known).ok_or_else(none)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_saved_without_their_secrets() {
        let keys = Keys::new(2, &[(1, [0xaa; 32]), (2, [0xbb; 32])]).unwrap();
        let mut out = [0; 64];
        let saved = postcard::to_slice(&keys, &mut out).unwrap();
        assert_eq!(saved, [2, 2, 1, 2]);
        let known: Keys = postcard::from_bytes(saved).unwrap();
        assert_eq!(known.sealing(), 2);
        assert!(known.accepts(1) && known.accepts(2) && !known.accepts(0xaa));
        assert!(postcard::from_bytes::<Keys>(&[3, 2, 1, 2]).is_err());
    }
}
