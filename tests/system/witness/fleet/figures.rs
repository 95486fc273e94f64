//! The measurements of `benches/figures fleet`.
use super::Cluster;
use super::crowd::{self, Crowd};
use rustix::thread::{CpuSet, Pid, sched_setaffinity};
use std::time::{Duration, Instant};

/// The CPU time and the PSS in KiB of the witness and its companions.
fn usage(chain: &Cluster) -> (Duration, u64) {
    let number = |text: &str| text.split_whitespace().next().unwrap().parse::<u64>().unwrap();
    let read = |path| std::fs::read_to_string(path).unwrap();
    let (mut nanos, mut pss) = (0, 0);
    for process in chain.node("w1").processes() {
        let dir = std::path::Path::new("/proc").join(process.pid.to_string());
        pss += number(read(dir.join("smaps_rollup")).split("Pss:").nth(1).unwrap());
        for task in std::fs::read_dir(dir.join("task")).unwrap() {
            nanos += number(&read(task.unwrap().path().join("schedstat")));
        }
    }
    (Duration::from_nanos(nanos), pss)
}

/// Restricts a thread, and those that it starts, to these cores.
fn pin(thread: Option<Pid>, cores: &[usize]) {
    let mut set = CpuSet::new();
    cores.iter().for_each(|core| set.set(*core));
    sched_setaffinity(thread, &set).expect("two cores");
}

/// Measures 30 s with two scrapes of the metrics, a reload and a takeover.
fn measure(chain: &Cluster, crowd: &Crowd, pairs: usize, flood: Option<Crowd>) {
    crowd.tally();
    let (begun, (cpu_before, mut peak)) = (Instant::now(), usage(chain));
    let mut takeover = Duration::ZERO;
    for half in 1..=2 {
        chain.sh("crowd", "curl -sSf --noproxy '*' -o /dev/null http://10.99.0.11:7697/metrics");
        peak = peak.max(usage(chain).1);
        match half {
            1 => drop(chain.latido_ok("w1", &["witness", "reload"])),
            _ => takeover = chain.take_over(),
        }
        std::thread::sleep(Duration::from_secs(15 * half).saturating_sub(begun.elapsed()));
    }
    let (mut tally, (cpu, pss), took) = (crowd.tally(), usage(chain), begun.elapsed());
    assert_eq!(tally.without_vote, 0);
    let times = &mut tally.answer_times;
    times.sort_unstable();
    let millis = |percent: usize| times[(times.len() - 1) * percent / 100] as f64 / 1e3;
    println!(
        "| {pairs} | {:.0} | {:.0} | {:.1} | {} | {:.2} | {:.2} / {:.2} / {:.1} | {:.2} |",
        tally.sent as f64 / took.as_secs_f64(),
        flood.map_or(0, |flood| flood.tally().sent) as f64 / took.as_secs_f64(),
        (cpu - cpu_before).as_secs_f64() / took.as_secs_f64() * 100.0,
        peak.max(pss) / 1024,
        times.len() as f64 / tally.sent as f64 * 100.0,
        millis(50),
        millis(99),
        millis(100),
        takeover.as_secs_f64()
    );
}

#[test]
#[ignore = "a benchmark: benches/figures fleet"]
fn figures() {
    for (pairs, flooded) in [(10, false), (1_000, false), (10_000, false), (10_000, true)] {
        let chain = Cluster::new("interval=1s dead=5s");
        let names = crowd::install(&chain, pairs - super::PAIRS.len());
        chain.start_witness("w1", "[metrics]");
        chain.report_when("w1", "the witness", serde_json::Value::is_object);
        // On one core, the witness would preempt the load generator.
        pin(Pid::from_raw(chain.pid("w1", "--config")), &[0]);
        pin(None, &[1]);
        let crowd = Crowd::start(&chain, &names);
        pin(None, &[0]);
        crowd.settle(&chain, names.len());
        chain.voting(&["w1"]);
        let flood = flooded.then(|| Crowd::flood(&chain, "site-1"));
        pin(None, &[0, 1]);
        measure(&chain, &crowd, pairs, flood);
    }
}
