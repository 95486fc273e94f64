//! The administrator's orders that survive a reboot: standby, stopped groups, and switchover
//! targets.
use crate::groups::admin_stop::StopCounter;
use crate::limits::GROUPS_MAX;
use crate::memory::{MemoryReader, MemoryWriter};
use crate::placement::wish::GroupWish;
use crate::wire::NameHash;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The administrator's lasting orders, which survive a reboot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wishes {
    /// This node is in standby.
    pub standby: bool,
    /// The groups for which an order was given.
    groups: Vec<(NameHash, StoredOrders), GROUPS_MAX>,
    /// The targets of switchovers. They follow the rest, and stored data may lack them.
    #[serde(skip)]
    targets: Vec<(NameHash, GroupWish), GROUPS_MAX>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct StoredOrders {
    stops: StopCounter,
    /// The last switchover went to another node. Stored data may have no more than this.
    declined: bool,
}

impl Wishes {
    /// Whether there are no orders.
    pub fn is_empty(&self) -> bool {
        !self.standby && self.groups.is_empty() && self.targets.is_empty()
    }

    pub(super) fn rename(&mut self, renamed: impl Fn(NameHash) -> Option<NameHash>) {
        for (name, _) in &mut self.groups {
            *name = renamed(*name).unwrap_or(*name);
        }
    }

    /// Writes them into `out`. Returns the length, or `None` if they do not fit.
    pub fn encode(&self, out: &mut [u8]) -> Option<usize> {
        let len = postcard::to_slice(self, out).ok()?.len();
        if self.targets.is_empty() {
            return Some(len);
        }
        Some(len + postcard::to_slice(&self.targets, out.get_mut(len..)?).ok()?.len())
    }

    /// Reads the bytes that [`encode`](Self::encode) wrote.
    pub fn decode(bytes: &[u8]) -> Option<Wishes> {
        let (wishes, rest) = postcard::take_from_bytes::<Wishes>(bytes).ok()?;
        Some(Wishes { targets: postcard::from_bytes(rest).unwrap_or_default(), ..wishes })
    }
}

impl MemoryWriter<'_> {
    pub(crate) fn wishes(&self) -> Wishes {
        let mut wishes = Wishes { standby: self.local.is_standby(), ..Wishes::default() };
        for (id, settings) in self.config.group_ids().zip(&self.config.groups) {
            let target = self.placement.wish(id);
            let declined = target.target.is_some_and(|node| node != self.config.me);
            let wish = StoredOrders { stops: self.groups.get(id).stops(), declined };
            // Cannot fail: the capacity is the maximum number of groups.
            if wish != StoredOrders::default() {
                let _ = wishes.groups.push((settings.name, wish));
            }
            if target != GroupWish::default() {
                let _ = wishes.targets.push((settings.name, target));
            }
        }
        wishes
    }
}

impl MemoryReader<'_> {
    /// Restores stored orders. State saved during this boot is newer, and takes precedence.
    pub(crate) fn recall_wishes(&mut self, stored: &Wishes) {
        let has_rebooted = self.local.predecessor().is_none();
        if stored.standby && has_rebooted {
            self.local.restore_standby(true);
        }
        for (id, name) in self.config.group_ids().zip(self.config.names()) {
            let orders = stored.groups.iter().find(|it| it.0 == name).map(|it| it.1);
            if let Some((_, target)) = stored.targets.iter().find(|it| it.0 == name) {
                let target = target.renumbered(self.config, !orders.is_some_and(|it| it.declined));
                self.placement.restore_wish(id, self.placement.wish(id).max(target));
            }
            let Some(wish) = orders else { continue };
            if wish.declined && has_rebooted && self.placement.wish(id) == GroupWish::default() {
                self.set_target(id, self.first_other_node(id));
            }
            self.groups.restore_stops(id, wish.stops);
        }
    }
}
