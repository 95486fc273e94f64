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
    ("a peer's date replaced the owner's", &[11465, 13128, 14427, 1_052_876, 1_493_353, 1_861_651]),
    ("the owner's last frame was ignored", &[12575, 1_194_126, 1_235_742]),
    ("a node that was cut off counted as a witness", &[1_130_897]),
    (
        "a stop by hand hid or moved an outage",
        &[1_102_601, 1_253_843, 1_291_845, 1_787_330, 2_167_103],
    ),
    ("a node sent at once after a short absence", &[11983, 12054, 1_029_320, 1_614_417]),
    ("a takeover and its outage were sent apart", &[10573, 10890, 15585, 1_057_485, 1_075_902]),
    (
        "a takeover was told again",
        &[1_134_151, 1_152_650, 1_206_747, 1_857_031, 2_046_905, 200_002_675],
    ),
    ("an unfinished takeover counted as told", &[1_003_598, 1_008_037, 1_049_429, 1_166_985]),
    ("an earlier all-clear counted for an outage", &[1_123_813, 1_195_624, 2_071_451, 2_242_794]),
    ("an outage was mistaken for a relapse", &[1_054_425, 2_078_138]),
    ("a peer's date reached back across a stop by hand", &[254_757_199_541_294]),
    ("a clock step repeated an all-clear", &[1_325_462]),
    ("a node that resumed served for a moment beside the owner", &[2_457_749]),
    ("a peer that was reloading dated an outage", &[2_667_126]),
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
