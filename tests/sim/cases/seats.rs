//! Candidates for a witness's seat in etcd (rule 18).
use crate::scene::SECOND;
use latido_sim::seats::{self, REPLACED_WITHIN, SeatFault, SeatWorld};

fn run(world: &mut SeatWorld, span: u64) {
    world.run(span).unwrap_or_else(|violation| panic!("{violation}"));
}

/// Returns a world with two candidates, and the index of the active one. The seed also selects the
/// time since its last renewal.
fn settled(seed: u64) -> (SeatWorld, usize) {
    let mut world = SeatWorld::new(seed, 2);
    run(&mut world, 17 * SECOND + seed * SECOND / 10);
    let holder = world.active().expect("a free seat is taken at once");
    (world, holder)
}

/// `LATIDO_SIM_SEEDS=N` sets the number of seeds.
#[test]
fn never_two_witnesses_vote_for_one_seat() {
    let seeds = std::env::var("LATIDO_SIM_SEEDS").map_or(500, |text| text.parse().unwrap());
    let play = |seed| seats::run(seed).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
    let witnesses: u64 = (0..seeds).map(play).sum();
    assert!(witnesses > 3 * seeds, "the seat changed hands only {witnesses} times");
}

#[test]
fn a_failed_holder_of_a_seat_is_replaced_within_a_minute() {
    use SeatFault::{Freeze, FreezeCompanion, FreezeWitness, LoseReplies, Partition, PowerOff};
    for seed in 0..50 {
        for fault in [PowerOff, Freeze, FreezeCompanion, FreezeWitness, Partition, LoseReplies] {
            let (mut world, holder) = settled(seed);
            world.apply(fault(holder), REPLACED_WITHIN);
            run(&mut world, REPLACED_WITHIN);
            assert_eq!(world.active(), Some(1 - holder), "seed {seed}: {:?}", fault(holder));
            run(&mut world, REPLACED_WITHIN);
            assert_eq!((world.active(), world.witnesses), (Some(1 - holder), 2));
        }
    }
}

#[test]
fn a_short_fault_does_not_cost_the_seat() {
    for seed in 0..50 {
        let (mut world, holder) = settled(seed);
        for (fault, seconds) in [
            (SeatFault::NoLeader, 8),
            (SeatFault::LoseReplies(holder), 6),
            (SeatFault::Partition(holder), 6),
            (SeatFault::Freeze(holder), 8),
            (SeatFault::Slow(1_400_000), 60),
        ] {
            world.apply(fault, seconds * SECOND);
            run(&mut world, 60 * SECOND);
            assert_eq!((world.active(), world.witnesses), (Some(holder), 1), "{seed}: {fault:?}");
        }
    }
}

/// The successor's last renewal is still valid when its wait ends, but it must not vote.
#[test]
fn a_second_restore_may_give_the_seat_back() {
    let mut given_back = 0;
    for seed in 0..50 {
        let (mut world, holder) = settled(seed);
        world.apply(SeatFault::FreezeCompanion(holder), 8 * SECOND);
        world.apply(SeatFault::Restore(usize::MAX), 0);
        run(&mut world, 7 * SECOND);
        world.apply(SeatFault::Partition(1 - holder), 60 * SECOND);
        // Restore the value from before the successor's two writes and the first restore.
        world.apply(SeatFault::Restore(3), 0);
        run(&mut world, 30 * SECOND);
        given_back += u32::from(world.active() == Some(holder) && world.witnesses == 1);
    }
    assert!(given_back > 40, "{given_back}");
}

#[test]
fn a_released_seat_is_taken_at_once() {
    for seed in 0..50 {
        let (mut world, holder) = settled(seed);
        world.apply(SeatFault::Restart(holder), 60 * SECOND);
        run(&mut world, SECOND);
        assert_eq!(world.active(), Some(1 - holder), "seed {seed}");

        let mut alone = SeatWorld::new(seed, 1);
        run(&mut alone, 17 * SECOND + seed * SECOND / 10);
        alone.apply(SeatFault::Restart(0), SECOND / 5);
        run(&mut alone, SECOND / 2);
        assert_eq!((alone.active(), alone.witnesses), (Some(0), 2), "seed {seed}");
    }
}
