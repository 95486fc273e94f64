//! The layout of a snapshot: a node's complete state as bytes, for the flight recorder.
//!
//! Existing flight records fix the order of the fields, which does not follow the parts. So a
//! snapshot is a sequence of [`SnapshotSlot`]s, and each part lists its fields for each slot with
//! [`snapshot_fields`]. New state goes into an optional section after the slots.
//!
//! A snapshot contains key numbers, but no keys. On restore each number gets a well-known key, with
//! which a replay re-encrypts the frames.
use crate::id::GroupId;
use crate::wire::appendix::Mark;
use crate::wire::seal::{KEYS_MAX, Keys, cipher, close};
use crate::wire::{FrameBuf, HEADER_LEN, Header, appendix};
use heapless::Vec;
use serde::de::SeqAccess;
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A run of adjacent fields that belong to one part.
#[derive(Clone, Copy)]
pub(crate) enum SnapshotSlot {
    Identity,
    Time,
    Peers,
    Fences,
    PeerConfigs,
    Quorum,
    Guard,
    Foreign,
    Group(GroupId, GroupSlot),
    Modes,
    Links,
    Startup,
    Urgent,
    Schedule,
    Saving,
    Shutdown,
    Jobs,
    KeyTrial,
    Power,
    Reply,
    Events,
    Reported,
    Counters,
}

/// A run of adjacent fields within the state of one group.
#[derive(Clone, Copy)]
pub(crate) enum GroupSlot {
    Claim,
    Votes,
    Term,
    Able,
    Placement,
    History,
    Guard,
    Reset,
}

impl SnapshotSlot {
    /// All slots, in the order in which they follow the configuration.
    pub(crate) fn all() -> impl Iterator<Item = SnapshotSlot> {
        use SnapshotSlot::*;
        let groups = GroupId::all().flat_map(|id| {
            use GroupSlot::*;
            [Claim, Votes, Term, Able, Placement, History, Guard, Reset].map(|slot| Group(id, slot))
        });
        [Identity, Time, Peers, Fences, PeerConfigs, Quorum, Guard, Foreign]
            .into_iter()
            .chain(groups)
            .chain([Modes, Links, Startup, Urgent, Schedule, Saving, Shutdown, Jobs])
            .chain([KeyTrial, Power, Reply, Events, Reported, Counters])
    }
}

/// State with fields in slots of type `T`. Both methods ignore the slots of other parts.
pub(crate) trait InSnapshot<T> {
    fn save_slot<S: SerializeTuple>(&self, slot: T, to: &mut S) -> Result<(), S::Error>;
    fn load_slot<'de, A: SeqAccess<'de>>(&mut self, slot: T, from: &mut A) -> Result<(), A::Error>;
}

/// Reads the next field.
pub(crate) fn next_field<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(
    from: &mut A,
) -> Result<T, A::Error> {
    from.next_element()?.ok_or_else(|| serde::de::Error::custom("the snapshot is too short"))
}

/// Implements [`InSnapshot`]. Every field must be named, so that a new one cannot be forgotten: in
/// a slot, as an array with an entry `per_group`, among nested `parts`, or as stored `elsewhere` or
/// not at all.
macro_rules! snapshot_fields {
    (
        $type:ident in $slots:ident { $($slot:ident: $($field:ident),+;)* }
        $(per_group: $array:ident;)?
        $(parts: $($part:ident),+;)?
        $(elsewhere: $($other:ident),+;)?
    ) => {
        impl $crate::snapshot::InSnapshot<$crate::snapshot::$slots> for $type {
            fn save_slot<S: serde::ser::SerializeTuple>(
                &self,
                slot: $crate::snapshot::$slots,
                to: &mut S,
            ) -> Result<(), S::Error> {
                let $type { $($($field,)+)* $($array,)? $($($part,)+)? $($($other: _,)+)? } = self;
                $(if let $crate::snapshot::$slots::$slot = slot {
                    $(to.serialize_element($field)?;)+
                })*
                $(if let $crate::snapshot::SnapshotSlot::Group(id, slot) = slot {
                    $array[id.index()].save_slot(slot, to)?;
                })?
                $($($part.save_slot(slot, to)?;)+)?
                Ok(())
            }

            fn load_slot<'de, A: serde::de::SeqAccess<'de>>(
                &mut self,
                slot: $crate::snapshot::$slots,
                from: &mut A,
            ) -> Result<(), A::Error> {
                $(if let $crate::snapshot::$slots::$slot = slot {
                    $(self.$field = $crate::snapshot::next_field(from)?;)+
                })*
                $(if let $crate::snapshot::SnapshotSlot::Group(id, slot) = slot {
                    self.$array[id.index()].load_slot(slot, from)?;
                })?
                $($(self.$part.load_slot(slot, from)?;)+)?
                Ok(())
            }
        }
    };
}
pub(crate) use snapshot_fields;

/// Stores an enum as the tuple of flags that the layout has for it.
macro_rules! stored_as {
    ($type:ident: $tuple:ty { $($variant:ident $(($value:ident))? = $flags:tt,)+ }) => {
        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                let flags: $tuple = match *self {
                    $($type::$variant $(($value))? => $flags,)+
                };
                serde::Serialize::serialize(&flags, to)
            }
        }

        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                match <$tuple as serde::Deserialize>::deserialize(from)? {
                    $($flags => Ok($type::$variant $(($value))?),)+
                    #[allow(unreachable_patterns)]
                    _ => Err(serde::de::Error::custom("impossible state")),
                }
            }
        }
    };
}
pub(crate) use stored_as;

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

/// Writes `state` as a section into `out`, if it `is_used`. Returns the length, or `None` if it
/// does not fit.
pub(crate) fn save_section(
    mark: Mark,
    is_used: bool,
    state: &impl Serialize,
    out: &mut [u8],
) -> Option<usize> {
    if !is_used {
        return Some(0);
    }
    let fill = |out: &mut [u8]| postcard::to_slice(state, out).map_or(0, |written| written.len());
    Some(appendix::write(mark, out, fill)).filter(|len| *len > 0)
}

/// Reads `state` from its section, if there is one. Returns `None` if that is invalid.
pub(crate) fn load_section<'a, T: Deserialize<'a>>(
    mark: Mark,
    sections: &'a [u8],
    state: &mut T,
) -> Option<()> {
    if let Some(section) = appendix::find(mark, sections) {
        *state = postcard::from_bytes(section).ok()?;
    }
    Some(())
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
