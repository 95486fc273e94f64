//! Tests of replicated files and disks: their order, and which copy is served.
use crate::scene::SECOND;
use latido_sim::swarm::Summary;
use latido_sim::{DataFault, Fault, Setup, Violation, World, cut_swarm, disk_swarm};

#[test]
fn a_standby_only_has_states_that_the_owner_had() {
    for seed in 0..300 {
        cut_swarm::run(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
    }
}

/// Plays steps on a pair, each some faults followed by some writes. In the end one node must serve
/// `expected` writes.
fn play(seed: u64, steps: &[(&[Fault], u32)], expected: u32) -> Result<Summary, Violation> {
    let mut world = World::new(Setup { seed, ..Setup::default() });
    world.copy_files(false);
    world.service(0, 0).probe_takes = SECOND / 10;
    for (faults, writes) in steps {
        faults.iter().for_each(|fault| world.apply(*fault));
        world.run_until(world.now + 5 * SECOND)?;
        for _ in 0..*writes {
            world.apply(Fault::Data(DataFault::Write));
            world.run_until(world.now + SECOND)?;
        }
    }
    let served: Vec<u32> = world.serving(0).iter().map(|node| world.writes_on(*node).0).collect();
    let what = format!("{served:?} writes are served instead of {expected}");
    (served == [expected])
        .then(Summary::default)
        .ok_or_else(|| Violation { what, trace: world.story() })
}

/// Each node serves alone in turn, one for twelve writes and the other for one. Then they meet.
pub(crate) fn diverge(seed: u64) -> Result<Summary, Violation> {
    let [first, second] = if seed & 1 == 0 { [0, 1] } else { [1, 0] };
    let writes = if seed & 2 == 0 { [12, 1] } else { [1, 12] };
    let steps: [(&[Fault], u32); 4] = [
        (&[Fault::PowerOn(first), Fault::PowerOn(second)], 1),
        (&[Fault::PowerOff(second)], writes[0]),
        (&[Fault::PowerOff(first), Fault::PowerOn(second)], writes[1]),
        (&[Fault::PowerOn(first)], 0),
    ];
    play(seed, &steps, 13)
}

/// After three writes, a backup or an empty directory replaces the owner's. Then it loses power.
pub(crate) fn replace(seed: u64) -> Result<Summary, Violation> {
    let (kept, expected) = if seed & 1 == 0 { (1, 1) } else { (0, 3) };
    let steps: [(&[Fault], u32); 3] = [
        (&[Fault::PowerOn(0), Fault::PowerOn(1)], 3),
        (&[Fault::Data(DataFault::Replace(kept))], 0),
        (&[Fault::PowerOff(0)], 0),
    ];
    play(seed, &steps, expected)
}

/// The owner's daemon is killed. When it returns, its service still runs beside the new owner's.
pub(crate) fn outlive_daemon(seed: u64) -> Result<Summary, Violation> {
    let steps: [(&[Fault], u32); 3] = [
        (&[Fault::PowerOn(0), Fault::PowerOn(1)], 1),
        (&[Fault::KillAll(0)], 1),
        (&[Fault::Revive(0)], 0),
    ];
    play(seed, &steps, 2)
}

#[test]
fn no_files_are_received_under_a_service_that_has_outlived_its_daemon() {
    (0..4).for_each(|seed| {
        _ = outlive_daemon(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}"))
    });
}

#[test]
fn a_restored_backup_is_replicated_and_an_empty_directory_is_not() {
    (0..8).for_each(|seed| _ = replace(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}")));
}

#[test]
fn the_side_with_less_to_lose_gives_way() {
    (0..8).for_each(|seed| _ = diverge(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}")));
}

#[test]
fn a_stale_copy_of_a_disk_is_never_served() {
    let seeds =
        std::env::var("LATIDO_SIM_SEEDS").map_or(24, |text| text.parse().expect("a number"));
    // 187: a peer's first frames passed for those of an earlier release. 380: two owners with
    // connected disks outbid each other. The third: the simulator swapped a running node's card.
    let failed = [187, 380, 256_401_987_525_790]
        .into_iter()
        .chain(0..seeds)
        .filter_map(|seed| Some((seed, disk_swarm::run(seed).err()?)));
    let failed: Vec<_> = failed.take(8).map(|(seed, why)| format!("seed {seed}: {why}")).collect();
    assert!(failed.is_empty(), "{}", failed.join("\n\n"));
}
