//! Tests that open the memory file as a release has left it for the next engine.
use super::*;
use latido_config::{core_config, load_draft};
use latido_core::id::Incarnation;
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Instant;
use latido_core::{Cluster, Identity, Wishes};
use latido_testing::{dir_with, repository};

const MEMORY: &[u8] = include_bytes!("../../../../../tests/stored/memory-3/0.4.0/memory");
/// The same node's orders at the same time: a standby, a stop and a switchover.
const WISHES: &[u8] = include_bytes!("../../../../../tests/stored/wishes-1/0.4.0/wishes-shop-alfa");

#[test]
fn a_stored_memory_keeps_the_terms_and_the_wishes() {
    let dir = dir_with(&[("memory", MEMORY)]);
    let file = std::fs::File::open(dir.path("memory")).expect("opened");
    let boot = BootId::parse("7488b9af-d1b5-4a53-8335-fa52d9235660").expect("an id");
    let (file, memory) = MemoryFile::open(file.into(), boot).expect("readable");
    assert_eq!((file.generation, memory.as_ref().map(Vec::len)), (18, Some(120)));

    let config = load_draft(&repository("tests/stored/pair.toml"), "alfa").config.expect("valid");
    let held_until = [Instant::default(); GROUPS_MAX];
    let identity = Identity {
        incarnation: Incarnation(1),
        memory: memory.as_deref(),
        held_until,
        periods: &[],
        seed: 1,
    };
    let now = Instant::from_micros(900_000_000);
    let cluster = Cluster::new(core_config(&config, 0).expect("valid"), &identity, now);
    let status = cluster.status();
    let groups = [0, 1].map(|index| {
        let group = &status.groups[index];
        (group.term.count, group.term.node.index(), group.by_hand)
    });
    assert_eq!((status.standby, groups), (true, [(2, 1, false), (1, 0, true)]));
    let wishes = WISHES.strip_prefix(b"latido wishes 1\n").and_then(Wishes::decode);
    assert_eq!(Some(cluster.wishes()), wishes);
}
