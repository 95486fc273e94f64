//! The decision whether a standby catches up in one commit, for which it needs room for both the
//! old and the new files.

/// What a comparison has found for one disk, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct DiskRoom {
    /// The free space.
    pub free: u64,
    /// The files to fetch.
    pub needed: u64,
    /// The largest of them.
    pub largest: u64,
    /// The files that are deleted, which can be done first.
    pub deleted: u64,
    /// The files that are replaced, each only after its new version has arrived.
    pub replaced: u64,
}

impl DiskRoom {
    /// Whether to catch up in several commits, which gives up write ordering. True only if the
    /// files fit that way but not in one commit.
    pub fn needs_steps(self) -> bool {
        let first = self.free.saturating_add(self.deleted);
        self.needed > self.free
            && self.largest <= first
            && self.needed <= first.saturating_add(self.replaced)
    }
}

#[test]
fn the_order_is_given_up_only_if_that_helps() {
    for (needed, largest, steps) in
        [(10, 10, false), (60, 20, true), (61, 20, false), (21, 21, false)]
    {
        let room = DiskRoom { free: 10, needed, largest, deleted: 10, replaced: 40 };
        assert_eq!(room.needs_steps(), steps, "{room:?}");
    }
}
