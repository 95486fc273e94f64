//! Tests of the simulated clock.
use latido_core::time::Instant;
use latido_sim::clock::Clock;

#[test]
fn a_deadline_is_never_early_and_hardly_late() {
    for drift in [-10_000, -37, 0, 12, 10_000] {
        let clock = Clock::new(1_000, 77, drift);
        for local in [77, 78, 1_000, 123_457, 98_765_432_109] {
            let at = clock.when(Instant::from_micros(local));
            assert!(clock.local(at) >= Instant::from_micros(local));
            assert!(at == 1_000 || clock.local(at - 1) < Instant::from_micros(local));
        }
    }
}
