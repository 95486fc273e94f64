//! Tests of a pair linked only by a null-modem cable: at low speed, under load and with noise.
use super::scene::{Cluster, Path, Setup};
use crate::world::stalls::Stalls;
use crate::world::{VIRTUAL, ms};
use latido_config::line::{PERIOD_ON_LINE, frame_on_line};
use latido_lab::cable::CableEnd;
use latido_lab::wait;
use std::fs;
use std::time::{Duration, Instant};

/// How long the pair must stay stable.
fn period() -> Duration {
    let soak = std::env::var_os("LATIDO_SOAK").is_some_and(|value| value == "1");
    Duration::from_secs(if soak { 600 } else { 20 })
}

/// Starts two busy loops on each node.
fn load(pair: &Cluster) {
    for node in ["pi", "laptop"] {
        for number in 0..2 {
            let name = format!("load{number}");
            pair.node(node).spawn(&name, ["/bin/sh", "-c", "while :; do :; done"]).unwrap();
        }
    }
}

/// Prints the host's longest stall when dropped, even after a panic.
struct StallReport(Stalls, Instant);

impl Drop for StallReport {
    fn drop(&mut self) {
        let worst = self.0.worst(self.1, Instant::now());
        println!("meanwhile this machine stood still for at most {} ms", worst.as_millis());
    }
}

fn counter(pair: &Cluster, node: &str, name: &str) -> u64 {
    pair.status(node)["counters"][name].as_u64().unwrap_or_default()
}

fn holds(baud: u32, interval: u64, dead: u64) {
    let (interval, dead) = (ms(interval), ms(dead));
    let setup = Setup { paths: &[Path::Serial], baud, interval, dead, ..Setup::default() };
    // No client: its thousand requests a second would compete with the simulated cable for CPU
    // time.
    let pair = Cluster::powered(setup);
    pair.start_all();
    pair.settled("pi");
    load(&pair);
    let _meanwhile = StallReport(Stalls::start(), Instant::now());
    let term = || pair.status("pi")["groups"][0]["term"].clone();
    let owned = (Instant::now(), term());
    let marks = [pair.mark("pi"), pair.mark("laptop")];
    let before = ["pi", "laptop"].map(|node| counter(&pair, node, "fresh"));
    // No polling is needed: the logs and the address history record any change.
    std::thread::sleep(period());
    let held = pair.lab.ownership().held(VIRTUAL, owned.0, Instant::now());
    assert_eq!((held.both, held.nobody, held.arrivals), (ms(0), ms(0), 0), "{held:?}");
    assert_eq!((pair.holders(), term()), (vec!["pi".to_owned()], owned.1));
    // The frame size must match what `check` assumes.
    let (sent, carried) = (counter(&pair, "pi", "sent"), pair.lab.cable(0).unwrap());
    let frame = carried.carried(CableEnd::First) / sent.max(1);
    let counted = frame_on_line(2, 0, 1) + PERIOD_ON_LINE;
    assert!((counted * 3 / 4..=counted).contains(&frame), "{frame} bytes, not {counted}");
    for ((node, mark), before) in ["pi", "laptop"].into_iter().zip(&marks).zip(before) {
        mark.never("is dead");
        mark.never("claim");
        let fresh = counter(&pair, node, "fresh") - before;
        let log = mark.since();
        let late = log.lines().filter(|line| line.contains("late")).count();
        let slept = log.lines().filter(|line| line.contains("too late")).count();
        println!(
            "{baud} baud, dead {} ms, {} s under load: {node} took {fresh} frames, told {late} \
             times of a late one ({slept} of its own wake-ups)",
            dead.as_millis(),
            period().as_secs()
        );
        assert!(fresh > 0);
    }
}

#[test]
fn a_pair_at_9600_baud_with_dead_2s_holds_under_load() {
    holds(9_600, 200, 2_000);
}

#[test]
fn a_pair_at_115200_baud_with_dead_200ms_holds_under_load() {
    holds(115_200, 20, 200);
}

/// Processor time that a node's engine has used, in hundredths of a second.
fn ticks(pair: &Cluster, node: &str) -> u64 {
    let pid = pair.node(node).engine().expect("an engine").pid;
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).expect("its statistics");
    let rest = stat.rsplit_once(')').expect("a name").1;
    let fields: Vec<u64> = rest.split_whitespace().skip(11).take(2).flat_map(str::parse).collect();
    fields.iter().sum()
}

#[test]
fn garbage_at_full_rate_costs_no_valid_frame_and_little_cpu_time() {
    let setup = Setup { paths: &[Path::Serial], dead: ms(2000), ..Setup::default() };
    let pair = Cluster::running(setup);
    let baseline = pair.baseline();
    let (sent, fresh) = (counter(&pair, "pi", "sent"), counter(&pair, "laptop", "fresh"));
    let (begin, used) = (Instant::now(), ticks(&pair, "laptop"));
    let cable = pair.lab.cable(0).unwrap();
    let mut random = 1u64;
    let mut injected = 0;
    wait::never(Duration::from_secs(6), "a takeover", || {
        // Fill the part of the 11,520 bytes a second that heartbeats leave free.
        let due = begin.elapsed().as_millis() as usize * 8;
        while injected < due {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let noise: Vec<u8> = match random >> 62 {
                // A wrong baud rate, an open wire, a truncated frame, and noise.
                0 => (0..100).map(|n| if n % 3 == 0 { 0xf8 } else { 0x80 }).collect(),
                1 => vec![0; 100],
                2 => [vec![0, 9], vec![2; 98]].concat(),
                _ => (0..100u64).map(|n| (random.rotate_left(n as u32 % 64) >> 7) as u8).collect(),
            };
            cable.inject(CableEnd::Second, &noise);
            injected += noise.len();
        }
        (pair.holders() != ["pi"]).then_some(())
    })
    .unwrap();
    baseline.assert_unchanged();
    let (sent, fresh) =
        (counter(&pair, "pi", "sent") - sent, counter(&pair, "laptop", "fresh") - fresh);
    let share = (ticks(&pair, "laptop") - used) as f64 / begin.elapsed().as_secs_f64();
    println!("{injected} bytes of garbage: {fresh} of {sent} frames, {share:.1} % of a processor");
    // The last few are still in flight.
    assert!(fresh + 5 >= sent, "{fresh} of {sent} frames came through");
    assert!(share < 25.0, "{share} % of a processor");
}
