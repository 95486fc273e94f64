//! The history and the notifications, compared with what a client and a phone have seen.
use latido_sim::account;

#[test]
fn users_are_told_what_happened() {
    for seed in 1..=40 {
        account::run(seed).unwrap_or_else(|why| panic!("{why}\nseed {seed}"));
    }
}

/// Lists the seeds that fail. `LATIDO_SIM_SEEDS=…` sets their number (default 200).
#[test]
#[ignore = "for comparing two versions"]
fn failing_accounts() {
    let seeds = std::env::var("LATIDO_SIM_SEEDS").map_or(200, |it| it.parse().expect("a number"));
    let failed = (1..=seeds).filter_map(|seed| Some((seed, account::run(seed).err()?.what)));
    let count = failed.inspect(|(seed, what)| println!("seed {seed}: {what}")).count();
    assert_eq!(count, 0, "of {seeds} seeds");
}
