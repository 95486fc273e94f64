//! Tests of the disk table. Those with two nodes are in `cluster/disk_tests.rs`.
use crate::config::Rule;
use crate::disks::entries;
use crate::id::GroupSet;
use crate::io::disks::{Request, Step};
use crate::test_parts::{PEER, TestParts};
use crate::wire::NameHash;
use proptest::prelude::*;

#[test]
fn only_a_new_request_for_a_known_disk_is_urgent() {
    let mut it = TestParts::new(Rule::AssumeDead);
    let ask = Step::Ask(NameHash(7), PEER, Some(Request { number: 1, written: true }));
    assert!(!it.disks.apply_step(&it.config, ask, 0, &mut it.fx));
    it.disks.apply_step(&it.config, Step::Disk(NameHash(7), GroupSet::first(1)), 0, &mut it.fx);
    assert_eq!(it.disks.write_sections(&mut [0; 64]), 0);
    for is_urgent in [true, false] {
        it.disks.apply_step(&it.config, ask, 0, &mut it.fx);
        assert_eq!(it.take_effects(), (false, is_urgent));
    }
    assert!(it.disks.write_sections(&mut [0; 64]) > 0);
}

proptest! {
    #[test]
    fn any_section_is_read_to_an_end(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
        prop_assert!(entries::<super::DiskEntry>(&bytes).count() <= bytes.len() / 7);
    }
}
