//! Random fault tests with fresh seeds, and with every seed that has ever failed.
//!
//! `LATIDO_SIM_SEED=…` replays one seed. `LATIDO_SIM_SECONDS=…` sets the duration (default 30).
use latido_sim::{Fingerprint, Setup, Violation, data_swarm, harsh, order_swarm, swarm};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Seeds that once failed, each with its cause. A change to the swarm changes what a seed does, so
/// these bugs also need scenario tests.
const FAILED_ONCE: &[u64] = &[
    // The checker counted a node with a remembered failure as healthy.
    134_156_318_712_438,
    // A term was reused, because a clean shutdown discarded the saved state.
    220_042_494_139_638,
    // A group that was released after a failed stop left resources running.
    220_073_021_817_802,
    // A group was adopted under the other owner's term.
    220_105_861_869_281,
    // A group had two owners while a stop was hanging.
    220_210_750_531_995,
    // The checker ignored a stop that had begun while stops were hanging.
    224_766_132_957_331,
    // A deaf owner's engine was killed twice, the second time before any peer had heard it.
    111_391_890_820_286,
    // A crash loop filled the table of unproven incarnations.
    114_344_815_091_381,
];
/// Failed seeds of the majority swarm.
const FAILED_ONCE_MAJORITY: &[u64] = &[
    // The simulator counted frames that a frozen owner read late as a lease renewal.
    222_849_861_414_874,
    // The checker mistook the retry of a blocked stop for a lost lease.
    77,
];
/// Failed seeds of the swarm with different configurations.
const FAILED_ONCE_FILES: &[u64] = &[
    // A deaf owner restarted, and only knew its peer's incarnation from before a power cut.
    61_687_714_844_361,
    // The checker did not wait for a node in standby to return a group to one that had flapped.
    129_126_070_385_498,
];
/// Failed seeds of the data swarm.
const FAILED_ONCE_DATA: &[u64] = &[
    // The checker expected a wait of the last writer, and of a reinstalled node.
    25,
    29,
    // The owner with the better files yielded, because a move had been forced seconds before.
    239_258_470_737_520,
    // The checker treated diverged generations as ordered, because all files had arrived.
    243_209_404_007_739,
    246_006_854_257_481,
    // The owner of the better files gave way just before the other owner would have heard it.
    246_156_820_496_527,
    // The checker overlooked a split whose losing side lost its power right after a write.
    252_166_167_105_646,
    // `--force` on a refused command made the owner of the better files give way.
    253_762_047_809_891,
    // An emptied and a reinstalled node trusted each other while the third had the files.
    254_606_725_093_326,
];
/// Failed seeds of the swarm with images.
const FAILED_ONCE_IMAGES: &[u64] = &[
    // An image with every shared write was overruled: the simulator lacked the record's bound.
    189_014_358_499_706,
];
/// Failed seeds of the harsh swarm.
const FAILED_ONCE_HARSH: &[u64] = &[
    // A voter that restarted during its blackout granted immediately.
    10_395_626_280_119,
    // The checker expected a lease to survive a restart, although the state could not be saved.
    14_793_245_784_887,
    // A grant was sent to its holder's successor before it was saved.
    16_570_105_377_439,
    // The simulator's gate did not close earlier when a lease became shorter.
    25_713_929_350_738,
    // The checker excused a paused clock only for the shorter of two leases.
    26_893_221_386_464,
    // The checker expected peers to declare a node dead before they knew its timeouts.
    115_801_999_277_585,
];
/// Failed seeds of the witness swarm.
const FAILED_ONCE_WITNESS: &[u64] = &[
    // A voter that restarted with a longer lease began another blackout.
    25_318_185_382_391,
    // Terms were forgotten with the votes when the list of voters changed.
    15_712_177_390_340,
    // A voter that restarted twice mistook an unused entry of its saved state for a lost one.
    14_898_985_502_392,
    // A restarted voter did not pass its vote to the holder's successor, because it knew the holder
    // only from its saved state.
    15_958_938_491_530,
    // The checker expected the second of two quick successors to keep a lease.
    16_570_111_289_872,
    // The checker ignored that a blackout lasts for the longest lease of any configuration.
    25_713_933_243_794,
];
/// Failed seeds of the watchdog swarm.
const FAILED_ONCE_WATCHDOG: &[u64] = &[
    // The checker ignored that a watchdog is suspended along with its machine.
    13_141_004_581_149,
    14_603_933_426_165,
    14_793_297_427_621,
    // A term that could not be saved was reused after a restart.
    16_570_109_363_303,
    // A group started on votes that were older than the watchdog's timeout.
    27_656_321_560_096,
    // A group started although a peer reported that it could not stop it.
    39_728_719_867_279,
];
/// Failed seeds of the order swarm.
const FAILED_ONCE_ORDERS: &[u64] = &[
    // The checker left no time for a move after a remembered failure had expired.
    128_361_084_286_868,
    // It compared the nodes' health between the end of the settle time and the next heartbeat.
    128_725_499_046_856,
];

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

type Play = fn(u64) -> swarm::Summary;

fn play(seed: u64) -> swarm::Summary {
    let test = "fresh_seeds";
    swarm::run(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &swarm::setup(seed)))
}

fn play_files(seed: u64) -> swarm::Summary {
    let test = "files_seeds";
    swarm::run_files(seed)
        .unwrap_or_else(|violation| fail(&violation, seed, test, &swarm::setup_files(seed)))
}

fn play_majority(seed: u64) -> swarm::Summary {
    let (test, setup) = ("majority_seeds", swarm::setup_majority(seed));
    swarm::run_majority(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_harsh(seed: u64) -> swarm::Summary {
    let (test, setup) = ("harsh_seeds", harsh::setup(seed));
    harsh::run(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_watchdog(seed: u64) -> swarm::Summary {
    let (test, setup) = ("watchdog_seeds", harsh::setup_watchdog(seed));
    harsh::run_watchdog(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_witness(seed: u64) -> swarm::Summary {
    let (test, setup) = ("witness_seeds", harsh::setup_witness(seed));
    harsh::run_witness(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_relays(seed: u64) -> swarm::Summary {
    let (test, setup) = ("relay_seeds", harsh::setup_relays(seed));
    harsh::run_relays(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_fencing(seed: u64) -> swarm::Summary {
    let (test, setup) = ("fencing_seeds", harsh::setup_fencing(seed));
    harsh::run_fencing(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_data(seed: u64) -> swarm::Summary {
    let (test, setup) = ("data_seeds", data_swarm::setup(seed));
    data_swarm::run(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_images(seed: u64) -> swarm::Summary {
    let (test, setup) = ("image_seeds", data_swarm::setup(seed));
    data_swarm::run_images(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn play_orders(seed: u64) -> swarm::Summary {
    let (test, setup) = ("order_seeds", order_swarm::setup(seed));
    order_swarm::run(seed).unwrap_or_else(|violation| fail(&violation, seed, test, &setup))
}

fn fail(violation: &Violation, seed: u64, test: &str, setup: &Setup) -> ! {
    panic!(
        "{violation}\nseed {seed}: {setup:?}\nreplay: LATIDO_SIM_SEED={seed} cargo test \
         -p latido-sim {test} -- --nocapture"
    )
}

#[test]
fn seeds_that_failed_once() {
    for seed in FAILED_ONCE {
        play(*seed);
    }
    for seed in FAILED_ONCE_MAJORITY {
        play_majority(*seed);
    }
    for seed in FAILED_ONCE_FILES {
        play_files(*seed);
    }
    for seed in FAILED_ONCE_DATA {
        play_data(*seed);
    }
    for seed in FAILED_ONCE_IMAGES {
        play_images(*seed);
    }
    for seed in FAILED_ONCE_HARSH {
        play_harsh(*seed);
    }
    for seed in FAILED_ONCE_WITNESS {
        play_witness(*seed);
    }
    for seed in FAILED_ONCE_WATCHDOG {
        play_watchdog(*seed);
    }
    for seed in FAILED_ONCE_ORDERS {
        play_orders(*seed);
    }
}

#[test]
fn fresh_seeds() {
    swarm(play);
}

#[test]
fn files_seeds() {
    swarm(play_files);
}

#[test]
fn disk_seeds() {
    swarm(|seed| {
        latido_sim::disk_swarm::run(seed).unwrap_or_else(|why| panic!("{why}\nseed {seed}"))
    });
}

#[test]
fn account_seeds() {
    use latido_sim::account::{EpisodePace, run};
    swarm(|seed| run(seed, EpisodePace::Mixed).unwrap_or_else(|why| panic!("{why}\nseed {seed}")));
}

#[test]
fn cut_seeds() {
    swarm(|seed| {
        latido_sim::cut_swarm::run(seed).unwrap_or_else(|why| panic!("{why}\nseed {seed}"))
    });
}

#[test]
fn majority_seeds() {
    swarm(play_majority);
}

#[test]
fn harsh_seeds() {
    swarm(play_harsh);
}

#[test]
fn watchdog_seeds() {
    swarm(play_watchdog);
}

#[test]
fn witness_seeds() {
    swarm(play_witness);
}

#[test]
fn relay_seeds() {
    swarm(play_relays);
}

#[test]
fn fencing_seeds() {
    swarm(play_fencing);
}

#[test]
fn data_seeds() {
    swarm(play_data);
}

#[test]
fn image_seeds() {
    swarm(play_images);
}

#[test]
fn order_seeds() {
    swarm(play_orders);
}

#[test]
fn groups_are_served_under_random_orders() {
    (1..=40).for_each(|seed| drop(play_orders(seed)));
}

/// Prints one fingerprint per swarm, to compare before and after a refactoring.
/// `LATIDO_SIM_SEEDS=…` sets the number of seeds (default 20).
#[test]
#[ignore = "for comparing two versions"]
fn fingerprints() {
    let swarms: [(&str, Play); 10] = [
        ("pair", play),
        ("files", play_files),
        ("majority", play_majority),
        ("harsh", play_harsh),
        ("watchdog", play_watchdog),
        ("witness", play_witness),
        ("relays", play_relays),
        ("fencing", play_fencing),
        ("data", play_data),
        ("orders", play_orders),
    ];
    for (name, play) in swarms {
        let seeds = 0..variable("LATIDO_SIM_SEEDS").unwrap_or(20);
        let all = seeds.map(|seed| play(seed).fingerprint).reduce(Fingerprint::and);
        println!("{name}: {:?}", all.unwrap_or_default());
    }
}

fn swarm(play: Play) {
    if let Some(seed) = variable("LATIDO_SIM_SEED") {
        println!("seed {seed}: {:#?}", play(seed));
        return;
    }
    let clock = SystemTime::now().duration_since(UNIX_EPOCH).map_or(1, |now| now.as_nanos());
    let first = u64::try_from(clock & 0xffff_ffff_ffff).expect("masked");
    let span = Duration::from_secs(variable("LATIDO_SIM_SECONDS").unwrap_or(30));
    println!("seeds from {first}, for {span:?}");
    let begun = Instant::now();
    let mut all = swarm::Summary::default();
    let mut seeds = 0_u64;
    while begun.elapsed() < span {
        let one = play(first + seeds);
        seeds += 1;
        all.simulated += one.simulated;
        all.handled += one.handled;
        all.moves += one.moves;
        all.longest_two.0 = all.longest_two.0.max(one.longest_two.0);
        all.longest_two.1 = all.longest_two.1.max(one.longest_two.1);
        for (kind, count) in one.faults {
            *all.faults.entry(kind).or_default() += count;
        }
    }
    let hours = all.simulated / 3_600_000_000;
    println!("{seeds} seeds, {hours} simulated hours, 0 violations: {all:#?}");
    assert!(seeds > 0 && all.moves > 0, "the swarm did nothing");
}
