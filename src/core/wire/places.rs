//! The translation of group numbers in a peer's frame, whose list of groups may differ from ours.
use crate::config::Config;
use crate::id::{GroupId, GroupSet};
use crate::io::Phase;
use crate::limits::GROUPS_MAX;
use crate::wire::{Body, GroupPart};

/// Our group for each position in the body of a peer's frame.
pub(crate) type Places = [Option<GroupId>; GROUPS_MAX];

/// Translates a set of places in a peer's body into this node's groups.
pub(crate) fn own_groups(places: &Places, theirs: u32) -> GroupSet {
    if theirs == 0 {
        return GroupSet::EMPTY;
    }
    let listed = places.iter().enumerate().filter(|(place, _)| theirs >> place & 1 != 0);
    listed.filter_map(|(_, id)| *id).fold(GroupSet::EMPTY, GroupSet::with)
}

/// Finds the groups of `body` in our list. Must be called before the body is aligned.
pub(crate) fn places_of(config: &Config, body: &Body) -> Places {
    core::array::from_fn(|place| {
        let name = body.groups.get(place)?.name;
        config.names().position(|own| own == name).and_then(GroupId::new)
    })
}

/// The groups that `body` claims or has not stopped. Must be called before the body is aligned.
pub(crate) fn claims_of(places: &Places, body: &Body) -> GroupSet {
    let is_used = |part: &GroupPart| part.claim.is_some() || part.phase != Phase::Stopped;
    let used = places.iter().zip(&body.groups).filter(|(_, part)| is_used(part));
    used.filter_map(|(id, _)| *id).fold(GroupSet::EMPTY, GroupSet::with)
}
