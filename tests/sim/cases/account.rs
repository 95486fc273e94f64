//! The history and the notifications, compared with what a client and a phone have seen.
use latido_sim::account::{self, EpisodePace};

#[test]
fn users_are_told_what_happened() {
    for seed in 1..=40 {
        account::run(seed, EpisodePace::Mixed).unwrap_or_else(|why| panic!("{why}\nseed {seed}"));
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
    ("a node that lost its voters one by one invented an outage", &[265_112_483_537_274]),
    ("the judge expected news of a short planned outage", &[300_016_925]),
];

/// The same for bursts.
const BURSTS_FAILED_ONCE: &[(&str, &[u64])] = &[
    ("the owner repeated an isolated peer's guess", &[500_007_149, 500_045_497]),
    ("an outage took the name of one after a stop by hand", &[500_016_544]),
    ("the owner was back before anyone could take over", &[500_022_769]),
    ("a stop by hand was blamed on the dead owner", &[500_033_656, 500_035_880]),
];

#[test]
fn accounts_that_were_once_wrong() {
    for (pace, all) in [(EpisodePace::Mixed, FAILED_ONCE), (EpisodePace::Burst, BURSTS_FAILED_ONCE)]
    {
        for (cause, seeds) in all {
            for seed in *seeds {
                account::run(*seed, pace)
                    .unwrap_or_else(|why| panic!("{why}\nseed {seed}: {cause}"));
            }
        }
    }
}

/// Lists the bursts that fail. `LATIDO_SIM_SEEDS=…` sets their number (default 200), and
/// `LATIDO_SIM_SEED=…` the first.
#[test]
#[ignore = "a search for rare faults"]
fn failing_bursts() {
    let number = |name, default| std::env::var(name).map_or(default, |it| it.parse().expect(name));
    let (first, seeds) = (number("LATIDO_SIM_SEED", 1_u64), number("LATIDO_SIM_SEEDS", 200));
    let failed = (first..first + seeds)
        .filter_map(|it| Some((it, account::run(it, EpisodePace::Burst).err()?)));
    let count = failed.inspect(|(seed, why)| println!("{why}\nseed {seed}")).count();
    assert_eq!(count, 0, "of {seeds} seeds");
}
