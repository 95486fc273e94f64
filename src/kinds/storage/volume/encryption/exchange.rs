//! The agreement on a volume's keys, without I/O.
//!
//! Each direction has its own key. The sender offers a random number, and the receiver answers with
//! another. The key is derived from both and from the cluster key. The sender uses an offer once,
//! so no key meets a restarted counter; the receiver's number makes recorded packets worthless.
use latido_config::keys::esp_key;
use latido_platform::netlink::{EspAssociation, EspKey};
use latido_platform::seal::{SealKeys, random};
use serde::{Deserialize, Serialize};

/// A sender's wish for a new key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct KeyOffer {
    /// The number of the cluster key.
    key: u8,
    nonce: [u8; 16],
}

/// An offer with the receiver's nonce.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct KeyAnswer(KeyOffer, [u8; 16]);

impl KeyAnswer {
    fn key(&self, keys: &SealKeys) -> Option<EspKey> {
        let (_, key) = keys.iter().find(|(number, _)| *number == self.0.key)?;
        Some(EspKey(esp_key(key, &[self.0.nonce, self.1].concat())))
    }
}

/// A node's whole state, so that notes may be lost, repeated or replayed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct KeyNote {
    offer: Option<KeyOffer>,
    answer: Option<KeyAnswer>,
    /// The SPI that it sends with.
    sending: Option<u32>,
    /// The SPIs that it accepts, and whether a packet has arrived with each.
    accepted: Vec<(u32, bool)>,
}

/// What the kernel has.
#[derive(Clone, Debug, Default)]
pub(super) struct InstalledKeys {
    pub(super) outbound: Option<u32>,
    pub(super) inbound: Vec<EspAssociation>,
}

/// A change that the kernel needs.
pub(super) enum EspChange {
    SendWith(EspKey),
    /// Replaces the unused inbound keys, but for the SPI that the peer sends with.
    Accept(EspKey, Option<u32>),
    AcceptOnly(u32),
}

/// One node's side of the agreement.
#[derive(Default)]
pub(super) struct KeyExchange {
    offer: Option<KeyOffer>,
    /// The cluster key of the last offer.
    offered_with: Option<[u8; 32]>,
    /// The last answer to the peer, and its SPI.
    answer: Option<(KeyAnswer, u32)>,
    heard: KeyNote,
}

impl KeyExchange {
    /// Takes the peer's note.
    pub(super) fn hear(
        &mut self,
        note: KeyNote,
        keys: &SealKeys,
        installed: &InstalledKeys,
    ) -> Vec<EspChange> {
        let mut changes = Vec::new();
        self.answer.take_if(|(_, spi)| installed.inbound.iter().all(|it| it.spi != *spi));
        match note.offer.filter(|offer| self.answer.is_none_or(|(it, _)| it.0 != *offer)) {
            Some(offer) => {
                let answer = KeyAnswer(offer, random());
                if let Some(key) = answer.key(keys) {
                    self.answer = Some((answer, key.spi()));
                    changes.push(EspChange::Accept(key, note.sending));
                }
            }
            None => {
                let newest = self.answer.map(|(_, spi)| spi).filter(|it| note.sending == Some(*it));
                changes.extend(newest.map(EspChange::AcceptOnly));
            }
        }
        if let Some(answer) = note.answer.filter(|it| self.offer == Some(it.0)) {
            self.offer = None;
            changes.extend(answer.key(keys).map(EspChange::SendWith));
        } else if self.offer.is_none()
            && note.accepted.iter().all(|(spi, _)| Some(*spi) != installed.outbound)
        {
            // The peer has lost the key, as in a reboot.
            self.offered_with = None;
        }
        self.heard = note;
        changes
    }

    /// This node's note. It offers a new key at the start, and when the cluster key has changed.
    pub(super) fn note(&mut self, keys: &SealKeys, installed: &InstalledKeys) -> KeyNote {
        if let Some((key, active)) = keys.first().copied()
            && (self.offered_with != Some(active)
                || self.offer.is_none() && installed.outbound.is_none())
        {
            self.offer = Some(KeyOffer { key, nonce: random() });
            self.offered_with = Some(active);
        }
        KeyNote {
            offer: self.offer,
            answer: self.answer.map(|(answer, _)| answer),
            sending: installed.outbound,
            accepted: installed.inbound.iter().map(|it| (it.spi, it.is_used)).collect(),
        }
    }

    /// Whether a packet has passed in each direction with the present keys.
    pub(super) fn is_proven(&self, installed: &InstalledKeys) -> bool {
        self.offer.is_none()
            && installed.outbound.is_some_and(|spi| self.heard.accepted.contains(&(spi, true)))
            && installed.inbound.iter().any(|it| it.is_used && Some(it.spi) == self.heard.sending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    /// A node, and every key that its kernel has been given for each direction.
    #[derive(Default)]
    struct Side {
        exchange: KeyExchange,
        installed: InstalledKeys,
        given: [BTreeSet<[u8; 40]>; 2],
        notes: Vec<KeyNote>,
    }

    impl Side {
        fn hear(&mut self, note: KeyNote, keys: &SealKeys) {
            for change in self.exchange.hear(note, keys, &self.installed) {
                let inbound = &mut self.installed.inbound;
                match change {
                    EspChange::SendWith(key) => {
                        assert!(self.given[0].insert(key.0), "a counter has restarted");
                        self.installed.outbound = Some(key.spi());
                    }
                    EspChange::Accept(key, sending) => {
                        assert!(self.given[1].insert(key.0), "old packets are accepted again");
                        inbound.retain(|it| it.is_used || Some(it.spi) == sending);
                        let (from, to) = ([0; 4].into(), [0; 4].into());
                        inbound.push(EspAssociation { from, to, spi: key.spi(), is_used: false });
                    }
                    EspChange::AcceptOnly(spi) => inbound.retain(|it| it.spi == spi),
                }
            }
        }
    }

    /// A node sends a probe and its note.
    fn send(sides: &mut [Side; 2], from: usize, keys: &SealKeys, passes_esp: bool) {
        let note = sides[from].exchange.note(keys, &sides[from].installed);
        sides[from].notes.push(note.clone());
        let to = &mut sides[1 - from];
        let probed = to.installed.inbound.iter_mut().filter(|it| Some(it.spi) == note.sending);
        probed.for_each(|it| it.is_used |= passes_esp);
        to.hear(note, keys);
    }

    fn proven(sides: &[Side; 2]) -> [bool; 2] {
        [0, 1].map(|node| sides[node].exchange.is_proven(&sides[node].installed))
    }

    #[test]
    fn nothing_is_proven_while_a_firewall_drops_one_direction() {
        let (mut sides, keys) = (Default::default(), [(1, [1; 32])]);
        (0..20).for_each(|turn| send(&mut sides, turn % 2, &keys, turn % 2 == 0));
        assert_eq!(proven(&sides), [false; 2]);
    }

    proptest! {
        #[test]
        fn no_key_is_used_twice_and_the_nodes_agree_again(
            events in proptest::collection::vec((0..7_u8, 0..2_usize, any::<usize>()), 0..60)
        ) {
            let mut sides: [Side; 2] = Default::default();
            let mut keys = [(1, [1; 32]), (2, [2; 32])];
            for (event, node, pick) in events {
                let recorded = &sides[1 - node].notes;
                let replayed = pick.checked_rem(recorded.len()).map(|at| recorded[at].clone());
                match event {
                    0 => sides[node].exchange = KeyExchange::default(),
                    1 => (sides[node].exchange, sides[node].installed) = Default::default(),
                    2 => replayed.into_iter().for_each(|note| sides[node].hear(note, &keys)),
                    3 => keys.reverse(),
                    _ => send(&mut sides, node, &keys, true),
                }
            }
            (0..12).for_each(|turn| send(&mut sides, turn % 2, &keys, true));
            prop_assert_eq!(proven(&sides), [true; 2]);
            for node in [0, 1] {
                let mut inbound = sides[1 - node].installed.inbound.iter();
                prop_assert!(inbound.any(|it| Some(it.spi) == sides[node].installed.outbound));
            }
        }
    }
}
