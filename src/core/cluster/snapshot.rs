//! A node's complete state as bytes, for the flight recorder. It determines all later decisions.
//!
//! It contains key numbers, but no keys. On restore each number gets a well-known key, with which a
//! replay re-encrypts the frames.
use super::appendix::{self, Mark};
use super::cluster::Cluster;
use super::config::{Config, Settings};
use super::seal::{KEYS_MAX, Keys, cipher, close};
use super::time::Instant;
use super::wire::{FrameBuf, HEADER_LEN, Header};
use heapless::Vec;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The numbers of the accepted keys and of the active key.
#[derive(Serialize, Deserialize)]
struct Numbers {
    sealing: u8,
    accepted: Vec<u8, KEYS_MAX>,
}

/// The key that a number has in a replay: it protects nothing.
fn known(number: u8) -> (u8, [u8; 32]) {
    (number, [number; 32])
}

/// Encrypts a frame's contents for a [restored](Cluster::restore) node. Returns the frame's length,
/// or `None` if it does not fit.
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

/// Writes `state` as a section into `out`; the length, or `None` if it does not fit.
fn save_section(mark: Mark, state: &impl Serialize, out: &mut [u8]) -> Option<usize> {
    let fill = |out: &mut [u8]| postcard::to_slice(state, out).map_or(0, |written| written.len());
    Some(appendix::write(mark, out, fill)).filter(|len| *len > 0)
}

impl Cluster {
    /// Writes the state into `out`; the length, or `None` if it does not fit.
    pub fn save(&self, out: &mut [u8]) -> Option<usize> {
        let mut len = postcard::to_slice(self, out).ok()?.len();
        // Sections, as in a frame: a node that needs none is saved as earlier releases saved it.
        if !self.disks.is_empty() {
            len += save_section(Mark::Disks, &self.disks, out.get_mut(len..)?)?;
        }
        if self.health.used {
            len += save_section(Mark::Health, &self.health, out.get_mut(len..)?)?;
        }
        if self.balance.iter().any(Option::is_some) {
            len += save_section(Mark::Balance, &self.balance, out.get_mut(len..)?)?;
        }
        if self.tracking.iter().any(|it| it.0 != super::tracking::Tracking::Passing) {
            len += save_section(Mark::Tracking, &self.tracking, out.get_mut(len..)?)?;
        }
        if self.observations != Default::default() {
            len += save_section(Mark::Observations, &self.observations, out.get_mut(len..)?)?;
        }
        let (used, rest) = (!self.replicas.used.is_empty(), out.get_mut(len..)?);
        Some(len + if used { save_section(Mark::Replicas, &self.replicas, rest)? } else { 0 })
    }

    /// Restores the state written by [`save`](Self::save); `None` if the bytes are invalid or from
    /// another version. Only the length of the [outline](super::Outline)'s text is recorded, so
    /// `text` is any text of that length.
    pub fn restore(bytes: &[u8], text: &'static str) -> Option<Cluster> {
        let (mut cluster, rest) = postcard::take_from_bytes::<Cluster>(bytes).ok()?;
        let mut outline = cluster.config.outline().clone();
        outline.text = text;
        cluster.config = Config::new((*cluster.config).clone()).ok()?.with_outline(outline);
        if let Some(replicas) = appendix::find(Mark::Replicas, rest) {
            cluster.replicas = postcard::from_bytes(replicas).ok()?;
        }
        if let Some(disks) = appendix::find(Mark::Disks, rest) {
            cluster.disks = postcard::from_bytes(disks).ok()?;
        }
        if let Some(health) = appendix::find(Mark::Health, rest) {
            cluster.health = postcard::from_bytes(health).ok()?;
        }
        if let Some(notes) = appendix::find(Mark::Balance, rest) {
            cluster.balance = postcard::from_bytes(notes).ok()?;
        }
        if let Some(tracking) = appendix::find(Mark::Tracking, rest) {
            cluster.tracking = postcard::from_bytes(tracking).ok()?;
        }
        if let Some(observations) = appendix::find(Mark::Observations, rest) {
            cluster.observations = postcard::from_bytes(observations).ok()?;
        }
        appendix::is_sections(rest).then_some(cluster)
    }

    /// The settings that this node was created with.
    pub fn settings(&self) -> &Settings {
        &self.config
    }

    /// The time of the latest input.
    pub fn time(&self) -> Instant {
        self.now
    }

    /// How long the text of the [outline](super::Outline) is, in bytes.
    pub fn text_len(&self) -> usize {
        self.config.outline().text.len()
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
