//! Tests of the order in which a standby gets files, and of which side of a divergence wins.
use crate::scene::SECOND;
use latido_sim::swarm::Summary;
use latido_sim::{DataFault, Fault, Setup, Violation, World, cut_swarm};

#[test]
fn a_standby_only_has_states_that_the_owner_had() {
    for seed in 0..300 {
        cut_swarm::run(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
    }
}

/// Each node serves alone in turn, one for twelve writes and the other for one. Then they meet.
pub(crate) fn diverge(seed: u64) -> Result<Summary, Violation> {
    let mut world = World::new(Setup { seed, ..Setup::default() });
    world.copy_files(false);
    let mut play = |faults: &[Fault], writes: u32| {
        faults.iter().for_each(|fault| world.apply(*fault));
        world.run_until(world.now + 5 * SECOND)?;
        (0..writes).try_for_each(|_| {
            world.apply(Fault::Data(DataFault::Write));
            world.run_until(world.now + SECOND)
        })
    };
    let [first, second] = if seed & 1 == 0 { [0, 1] } else { [1, 0] };
    let writes = if seed & 2 == 0 { [12, 1] } else { [1, 12] };
    play(&[Fault::PowerOn(first), Fault::PowerOn(second)], 1)?;
    play(&[Fault::PowerOff(second)], writes[0])?;
    play(&[Fault::PowerOff(first), Fault::PowerOn(second)], writes[1])?;
    play(&[Fault::PowerOn(first)], 0)?;
    let served: Vec<u32> = world.serving(0).iter().map(|node| world.writes_on(*node).0).collect();
    let what = format!("{served:?} writes are served instead of 13");
    (served == [13]).then(Summary::default).ok_or_else(|| Violation { what, trace: world.story() })
}

#[test]
fn the_side_with_less_to_lose_gives_way() {
    (0..8).for_each(|seed| _ = diverge(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}")));
}
