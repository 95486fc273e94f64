//! The history and the notifications, compared with what a client and a phone have seen.
use latido_sim::account;

#[test]
fn users_are_told_what_happened() {
    for seed in 1..=40 {
        account::run(seed).unwrap_or_else(|why| panic!("{why}\nseed {seed}"));
    }
}

/// Seeds that once failed, by their causes.
const FAILED_ONCE: &[(&str, &[u64])] = &[
    (
        "a node that was away dated an outage",
        &[1163, 1293, 2000, 2466, 3427, 3650, 7771, 8078, 9311],
    ),
    ("an outage between two periods was lost", &[2086, 2559, 3299, 9088]),
    ("an outage took the cause of the next one", &[7869]),
    ("the clock had not been set yet", &[1022, 1239, 2836, 5760, 6818, 6890]),
    ("a node sent before it had heard its peers", &[2032, 2504]),
    ("two nodes had different names for an outage", &[1318, 1332, 2248, 2701, 3311]),
    ("a takeover was told too early or too late", &[2944, 4564, 7990]),
    ("a retry waited although the network was back", &[1173]),
    ("a shutdown that cost the quorum raised no alarm", &[8255]),
];

#[test]
fn accounts_that_were_once_wrong() {
    for (cause, seeds) in FAILED_ONCE {
        for seed in *seeds {
            account::run(*seed).unwrap_or_else(|why| panic!("{why}\nseed {seed}: {cause}"));
        }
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
