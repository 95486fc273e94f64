//! Tests of what a restart keeps.
use crate::config::Rule;
use crate::id::Term;
use crate::limits::GROUPS_MAX;
use crate::memory::{MEMORY_MAX, MemoryReader, MemoryWriter};
use crate::test_parts::{GROUP, ME, TestParts};

#[test]
fn an_owned_group_is_adoptable_only_while_its_lease_runs() {
    let mut it = TestParts::new(Rule::Fencing);
    let term = Term { count: 4, node: ME };
    it.groups.add_claim(GROUP, term, it.now, &mut it.fx);
    it.groups.set_running(GROUP, &mut it.fx);
    let TestParts { config, local, fences, groups, quorum, placement, .. } = &it;
    let writer =
        MemoryWriter { config, local, fences, peers: it.cx().peers, groups, quorum, placement };
    let mut bytes = [0; MEMORY_MAX];
    let len = writer.write(&mut bytes).unwrap();
    for (held, is_adoptable) in [(it.now, false), (it.now + config.dead, true)] {
        let TestParts { config, local, fences, groups, quorum, placement, .. } =
            &mut TestParts::new(Rule::Fencing);
        MemoryReader { config, now: it.now, local, fences, groups, quorum, placement }
            .recall(&bytes[..len], &[held; GROUPS_MAX]);
        assert_eq!(groups.get(GROUP).term(), term);
        assert_eq!(groups.get(GROUP).adoptable().is_some(), is_adoptable);
    }
}
