//! The measurements for docs/performance.md. `LATIDO_RUNS` is the number of runs of each kind:
//! `cargo test --test system majority::figures -- --ignored --nocapture --test-threads=1`.
use super::scene::{Cluster, FAST, Third, Timing};
use super::strikes::revive;
use crate::world::{VIRTUAL, ms};
use rustix::process::Signal;
use std::time::{Duration, Instant};

/// How the owner fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Stop,
    Kill,
    Power,
}

/// The times of one takeover, from the owner's failure.
struct Takeover {
    /// The time until the new owner had the address.
    address: Duration,
    /// The time until the new owner answered a client.
    answer: Duration,
    /// The time until the old owner's last answer.
    silent: Duration,
    /// The host's longest stall during the takeover.
    stalled: Duration,
}

fn end(trio: &Cluster, how: End) -> Takeover {
    let owner = trio.settle();
    let other = Cluster::peer_of(owner);
    let from = Instant::now();
    let ended = match how {
        End::Stop => trio.signal_daemons(owner, Signal::STOP),
        End::Kill => trio.signal_daemons(owner, Signal::KILL),
        End::Power => trio.power_cut(owner),
    };
    let answer = trio.first_answer(other, ended) - ended;
    std::thread::sleep(trio.bound);
    let holdings = trio.lab.ownership().of(VIRTUAL);
    let new = holdings.iter().rev().find(|one| one.node == other).expect("it has the address");
    let (address, to) = (new.from - ended, Instant::now());
    let silent = trio.last_answer(owner, from).saturating_duration_since(ended);
    let stalled = trio.stalled(from, to);
    match how {
        End::Stop => revive(trio, owner, Signal::STOP),
        End::Kill => revive(trio, owner, Signal::KILL),
        End::Power => {
            trio.reboot(owner);
            trio.settle();
            // For ten seconds after a boot, a node does not vote, not even for itself.
            trio.wait_status(owner, "it has been up for eleven seconds", |status| {
                status["uptime_s"].as_u64().filter(|seconds| *seconds >= 11)
            });
        }
    }
    trio.settle();
    trio.assert_single_owner_in("a figure", from, Instant::now());
    Takeover { address, answer, silent, stalled }
}

/// The median and the range, in milliseconds.
fn cell(mut all: Vec<Duration>) -> String {
    all.sort();
    let ms = |duration: Duration| duration.as_secs_f64() * 1000.0;
    format!("{:.1} ({:.1}-{:.1})", ms(all[all.len() / 2]), ms(all[0]), ms(all[all.len() - 1]))
}

fn takeovers(timing: Timing) {
    let runs = std::env::var("LATIDO_RUNS").ok().and_then(|runs| runs.parse().ok()).unwrap_or(5);
    let trio = Cluster::running(Third::Witness, timing, ms(1));
    for (fault, how) in [("frozen", End::Stop), ("killed", End::Kill), ("power cut", End::Power)] {
        let all: Vec<Takeover> = (0..runs).map(|_| end(&trio, how)).collect();
        let of = |time: fn(&Takeover) -> Duration| cell(all.iter().map(time).collect());
        println!(
            "| {fault} | {} | {} | {} | {:.1} |",
            of(|one| one.silent),
            of(|one| one.address),
            of(|one| one.answer),
            trio.bound.as_secs_f64() * 1000.0
        );
        println!("the test machine itself stalled for {} ms", of(|one| one.stalled));
    }
}

#[test]
#[ignore = "figures, not a verdict: takes minutes"]
fn figures_of_takeovers_10_ms() {
    takeovers(FAST);
}

#[test]
#[ignore = "figures, not a verdict: takes minutes"]
fn figures_of_takeovers_100_ms() {
    takeovers(Timing { interval: ms(100), dead: ms(1000), ..FAST });
}
