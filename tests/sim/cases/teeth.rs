//! Tests that the simulator catches every mutation of the core within a bounded number of seeds.
//!
//! Run them separately, because a mutation affects the whole process: `cargo test --profile sim -p
//! latido-sim --features mutate teeth`. `-- --nocapture` shows the seeds. `LATIDO_SIM_SEED` sets
//! the first seed, `LATIDO_SIM_SEEDS` runs that many seeds per mutation and counts the detections,
//! and `LATIDO_SIM_MUTATION` selects one mutation.
use latido_core::Rule;
use latido_core::mutation::{Mutation, choose};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::site::{SiteBounds, SiteData, SiteLayout, search};
use latido_sim::{Fault, Setup, Violation, World, data_swarm, harsh, order_swarm, swarm};
use std::ops::ControlFlow;
use std::process::Command;
use std::sync::Mutex;

/// Each mutation must be caught within this many seeds.
const BOUND: u64 = 1_000;

type Play = fn(u64) -> Result<swarm::Summary, Violation>;

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

fn all() -> impl Iterator<Item = Mutation> {
    Mutation::ALL.iter().copied()
}

fn name(mutation: Mutation) -> String {
    format!("{mutation:?}")
}

/// The swarm or scenario that exposes a mutation.
fn play(mutation: Mutation) -> Play {
    use Mutation as M;
    match mutation {
        M::ForgetsBlackouts => account::<1>,
        M::IgnoresPeers => account::<2>,
        M::BlamesSwitchovers => account::<3>,
        M::StallIsSplitBrain => account::<4>,
        M::UnknownIsGood => account::<5>,
        M::TrustsAnyPeer
        | M::TrustsQueuedFrames
        | M::IgnoresGaps
        | M::IgnoresRouter
        | M::NeverLastWriter
        | M::KeepsRecord
        | M::TrustsAnyRecord
        | M::IgnoresOrder => site,
        M::WritesUnrecorded
        | M::TakesOverStale
        | M::StartsStale
        | M::IgnoresWithdrawal
        | M::VouchesForUnheard
        | M::TermBeatsWrites
        | M::ForgetsGivingWay
        | M::IgnoresStamps => latido_sim::disk_swarm::run,
        M::WishIsVeto | M::ForgetsFailures | M::WarningIsFault | M::FailedTakesBack => {
            order_swarm::run
        }
        M::ReceivesUnderService => crate::replication::outlive_daemon,
        M::DistrustsRestore | M::TrustsEmptyDirectory => crate::replication::replace,
        M::IgnoresWeight => crate::replication::diverge,
        M::TrustsImages => data_swarm::run_images,
        M::CutsOnce | M::CommitsUnverified | M::NeverFreezes => latido_sim::cut_swarm::run,
        M::StartsOnOlderFiles
        | M::StaysOnOlderFiles
        | M::TermBeatsFiles
        | M::IgnoresIntegrity
        | M::ServesPartOfTheFiles
        | M::TrustsNewChains
        | M::ForgetsLastOwner
        | M::NeverWaits
        | M::HandsOverUncopied
        | M::DeletesUnsaved => data_swarm::run,
        M::KeepsProof | M::LateFence | M::OldProofs => harsh::run_fencing,
        M::WitnessTwice => counted_twice,
        M::PetsToTheEnd => harsh::run_watchdog,
        M::StartsBesideWhatHangs => harsh::run_relays,
        M::IgnoresHeirs => swarm::run,
        M::IgnoresOtherNames | M::OwnTimesOnly => swarm::run_files,
        M::ForgetsLeases => forgotten_leases,
        M::StartsBesideWhatIsHeard => heard_to_be_there,
        M::StartsUnchecked | M::StaysWhereForbidden => crate::tracking::play,
        M::OutlivesSeat | M::SkipsSeatWait => {
            |seed| latido_sim::seats::run(seed).map(|_| swarm::Summary::default())
        }
        _ => harsh::run,
    }
}

/// The enumeration of two faults. Seeds choose the kind of data.
fn site(seed: u64) -> Result<swarm::Summary, Violation> {
    let data = if seed.is_multiple_of(2) { SiteData::Files } else { SiteData::Disk };
    let bounds = SiteBounds { data, layout: SiteLayout::Lan, faults: 2, hasty: 0 };
    // Further seeds would only repeat the first two.
    let mut found = Ok(swarm::Summary::default());
    if seed <= 2 {
        search(bounds, |violation| {
            found = Err(violation);
            ControlFlow::Break(())
        });
    }
    found
}

/// The swarm for what users are told, in which only one invariant counts.
fn account<const INVARIANT: u8>(seed: u64) -> Result<swarm::Summary, Violation> {
    match latido_sim::account::run(seed, latido_sim::account::EpisodePace::Mixed) {
        Err(other) if !other.what.starts_with(&format!("{INVARIANT}:")) => Ok(Default::default()),
        result => result,
    }
}

/// A scenario in which voters forget a long lease after switching to a configuration with a short
/// lease. It is too rare for a swarm to find within the bound.
fn forgotten_leases(seed: u64) -> Result<swarm::Summary, Violation> {
    let rule = Rule::Majority;
    let drift = vec![0; 3];
    let mut world =
        World::new(Setup { seed, nodes: 3, rule, drift, stretch: 20, ..Setup::default() });
    for node in 0..3 {
        world.apply(Fault::PowerOn(node));
        world.apply(Fault::Configure(node, 1));
    }
    let longest = world.setup.longest_lease();
    // Make the owner's stop use most of its budget.
    let budget = world.setup.stop_budget * world.setup.stretch;
    let service = world.service(0, 0);
    (service.stop_takes, service.limit) = (budget * 8 / 10, budget * 9 / 10);
    world.run_until(15_000_000 + 3 * longest)?;
    for link in 0..world.setup.links {
        for (from, to) in [(0, 1), (1, 0), (0, 2), (2, 0)] {
            world.apply(Fault::Cut { link, from, to, cut: true });
        }
    }
    for node in [1, 2] {
        world.apply(Fault::Configure(node, 0));
        world.apply(Fault::PowerOff(node));
        world.run_until(world.now + 50_000)?;
        world.apply(Fault::PowerOn(node));
    }
    world.run_until(world.now + 3 * longest)?;
    Ok(swarm::Summary::default())
}

/// A scenario in which the owner and the witness are cut off from the other three nodes. A swarm
/// finds it in only about one of 600 seeds.
fn counted_twice(seed: u64) -> Result<swarm::Summary, Violation> {
    let (rule, drift) = (Rule::Majority, vec![0; 5]);
    let setup = Setup { seed, nodes: 4, witnesses: 1, rule, drift, ..Setup::default() };
    let mut world = World::new(setup);
    for machine in 0..5 {
        world.apply(Fault::PowerOn(machine));
    }
    world.run_until(15_000_000)?;
    for link in 0..world.setup.links {
        for one in [0, 4] {
            for other in [1, 2, 3] {
                world.apply(Fault::Cut { link, from: one, to: other, cut: true });
                world.apply(Fault::Cut { link, from: other, to: one, cut: true });
            }
        }
    }
    world.run_until(world.now + 5 * world.setup.lease())?;
    Ok(swarm::Summary::default())
}

/// The owner cannot stop its group, its watchdog fires late, and it is heard again just before
/// another node's lease begins. A swarm hits this about once in 2,000 seeds.
fn heard_to_be_there(seed: u64) -> Result<swarm::Summary, Violation> {
    let rule = Rule::Majority;
    let (drift, watchdog) = (vec![0; 3], Some(1_000_000));
    let mut world = World::new(Setup { seed, nodes: 3, rule, drift, watchdog, ..Setup::default() });
    for node in 0..3 {
        world.apply(Fault::PowerOn(node));
    }
    world.run_until(10_000_000)?;
    world.apply(Fault::Stops(0, 0, ScriptBehaviour::Fails));
    world.apply(Fault::Able(0, 0, false));
    for cut in [true, false] {
        for link in 0..world.setup.links {
            for (from, to) in [(0, 1), (1, 0), (0, 2), (2, 0)] {
                world.apply(Fault::Cut { link, from, to, cut });
            }
        }
        world.run_until(world.now + world.setup.lease() - 500_000)?;
        if cut {
            world.apply(Fault::KillAll(0));
            world.apply(Fault::Revive(0));
        }
    }
    world.run_until(world.now + 3_000_000)?;
    Ok(swarm::Summary::default())
}

/// Runs one mutation. Returns whether it was caught.
fn bites(mutation: Mutation) -> bool {
    let first = variable("LATIDO_SIM_SEED").unwrap_or(1);
    let all = variable("LATIDO_SIM_SEEDS");
    let play = play(mutation);
    let mut found: Vec<(u64, String)> = Vec::new();
    let mut played = 0;
    while played < all.unwrap_or(BOUND) && (all.is_some() || found.is_empty()) {
        choose(Some(mutation));
        let caught = play(first + played).err();
        choose(None);
        // Ignore panics, which may come from the simulator itself.
        let caught = caught.filter(|violation| !violation.what.starts_with("panicked"));
        found.extend(caught.map(|violation| (first + played, violation.what)));
        played += 1;
    }
    println!("{}: caught in {} of {played} seeds", name(mutation), found.len());
    let Some((seed, what)) = found.first() else { return false };
    println!("    {seed}: {what}");
    // The same seed must pass without the mutation.
    play(*seed).unwrap_or_else(|violation| panic!("seed {seed}, no mistake: {violation}"));
    true
}

/// Runs each mutation in its own process, one per CPU at a time.
#[test]
fn teeth() {
    if let Ok(only) = std::env::var("LATIDO_SIM_MUTATION") {
        let mutation = all().find(|one| name(*one) == only);
        assert!(bites(mutation.expect("no such mistake")), "{only} is not caught");
        return;
    }
    let program = std::env::current_exe().unwrap();
    let (waiting, missed) = (Mutex::new(all()), Mutex::new(Vec::new()));
    let next = || waiting.lock().unwrap().next();
    let work = || {
        while let Some(mutation) = next().map(name) {
            let mut command = Command::new(&program);
            command.args(["teeth::teeth", "--exact", "--nocapture"]);
            let done = command.env("LATIDO_SIM_MUTATION", &mutation).output().unwrap();
            let text = String::from_utf8_lossy(&done.stdout);
            let reported = |line: &&str| line.starts_with(&mutation) || line.starts_with("    ");
            text.lines().filter(reported).for_each(|line| println!("{line}"));
            if !done.status.success() {
                let why = String::from_utf8_lossy(&done.stderr).into_owned();
                missed.lock().unwrap().push(format!("{mutation}: {why}"));
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    let missed = missed.into_inner().unwrap();
    assert!(missed.is_empty(), "not caught: {missed:#?}");
}
