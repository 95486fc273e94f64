//! `latido demo`: a whole cluster on one machine, in network namespaces.
mod fault;
mod picture;
mod table;

use crate::cli::durations;
use clap::{Args as ClapArgs, ValueEnum};
use fault::{DemoFault, FaultParams};
use latido_config::{ConfigSource, Diagnostic, Severity, differences, print_all};
use latido_import::load;
use latido_lab::client::Probe;
use latido_lab::error::{ErrorContext, LabResult};
use latido_lab::pair::{Pair, PairLink, PairSettings, StepResult};
use latido_lab::{Switch, heartbeat, permission, process, wait};
use latido_platform::signal::{self, Signals};
use std::collections::BTreeMap;
use std::io::{Write, stderr, stdout};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Arguments of `latido demo`.
#[derive(ClapArgs, Clone, Debug)]
#[command(after_help = AFTER)]
pub struct DemoArgs {
    /// Inject this fault instead of the default scenario; can be repeated.
    #[arg(long, value_name = "NAME", value_enum)]
    fault: Vec<DemoFault>,
    /// Number of runs, each in a fresh lab.
    #[arg(long, value_name = "N", default_value_t = 1,
        value_parser = clap::value_parser!(u32).range(1..=10_000))]
    runs: u32,
    /// Print JSON with the results of every run and their medians.
    #[arg(long)]
    json: bool,
    /// Run a copy of this directory's Heartbeat configuration in the lab's networks.
    #[arg(long, value_name = "DIR")]
    ha_dir: Option<PathBuf>,
    /// Override the timing of --ha-dir: 100 ms interval, 1 s dead time.
    #[arg(long, requires = "ha_dir")]
    fast: bool,
    /// Heartbeat interval; a bare number is milliseconds.
    #[arg(long, value_name = "TIME", default_value = "100ms", conflicts_with = "ha_dir",
        value_parser = durations::milliseconds)]
    interval: u32,
    /// Time without heartbeats before a node is declared dead; a bare number is milliseconds.
    #[arg(long, value_name = "TIME", default_value = "1000ms", conflicts_with = "ha_dir",
        value_parser = durations::milliseconds)]
    dead: u32,
    /// Heartbeat links.
    #[arg(long, value_name = "NAME,…", value_enum, value_delimiter = ',', conflicts_with = "ha_dir",
        default_values_t = [LinkName::Lan, LinkName::Crossover, LinkName::Serial])]
    links: Vec<LinkName>,
    /// Protocol of the client's requests.
    #[arg(long, value_enum, default_value_t = ProbeName::Http)]
    probe: ProbeName,
    /// Duration of the `loss` and `steady` faults.
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = durations::seconds)]
    seconds: u32,
}

const AFTER: &str = "\
Requires root, or a kernel that allows unprivileged user namespaces. Leaves nothing behind.

Examples:
  latido demo                                     default scenario: switchover, power cut, failback
  latido demo --fault power-cut --runs 20 --json --interval 10 --dead 30
  latido demo --fault partition
  latido demo --ha-dir /etc/ha.d --fast           your own Heartbeat configuration";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum LinkName {
    Lan,
    Crossover,
    Serial,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ProbeName {
    /// One new connection per request.
    Http,
    /// One datagram per request.
    Udp,
}

/// Everything measured in one run.
#[derive(Clone, Debug, Default)]
struct DemoRun {
    /// The time from the start of the daemons to the first response.
    start: Duration,
    /// The result of each step.
    steps: Vec<StepResult>,
    /// Resource usage of each node's daemon during `steady`.
    usage: BTreeMap<String, DaemonUsage>,
}

/// Resource usage of a node's daemon.
#[derive(Clone, Copy, Debug)]
struct DaemonUsage {
    cpu: Duration,
    during: Duration,
    pss_kib: u64,
}

/// The conventional exit code after Ctrl-C.
const INTERRUPTED: u8 = 130;

/// Runs the demo. Exit codes: 0 success, 1 failed, 130 interrupted.
pub fn run(args: &DemoArgs) -> ExitCode {
    match demo(args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) if wait::is_interrupted() => {
            let _ = writeln!(stderr(), "latido demo: interrupted: everything is cleaned up");
            ExitCode::from(INTERRUPTED)
        }
        Err(why) => {
            let _ = writeln!(stderr(), "latido demo: {why}");
            ExitCode::FAILURE
        }
    }
}

/// Returns the errors in the original Heartbeat files, checked in place so that diagnostics show
/// their paths. Permissions are ignored, because the demo runs a private copy.
fn faults_of(dir: &Path) -> LabResult<Vec<Diagnostic>> {
    let (mut found, mut configs) = (Vec::new(), Vec::new());
    for dir in heartbeat::directories(dir)? {
        let loaded = load(&ConfigSource::Heartbeat(dir));
        let is_fault = |one: &Diagnostic| one.is_error() && !one.is_about_permissions();
        if loaded.diagnostics.iter().any(is_fault) {
            found.extend(loaded.diagnostics.into_iter().filter(|one| !one.is_about_permissions()));
        }
        configs.extend(loaded.config);
    }
    if let [one, two] = configs.as_slice() {
        let fix = "use the same haresources, and the same node and time lines, on both nodes";
        found.extend(differences(one, two).iter().map(|what| {
            let message = format!("the nodes differ in {what}");
            Diagnostic::whole(Severity::Error, dir, &message, fix)
        }));
    }
    Ok(found)
}

/// Makes SIGINT and SIGTERM interrupt any wait, so that the lab is torn down cleanly.
fn end_on_signals() -> LabResult<()> {
    let signals = Signals::install(&[signal::INTERRUPT, signal::TERMINATE])
        .doing("installing signal handlers")?;
    let listen = move || {
        loop {
            let mut fds = [rustix::event::PollFd::new(&signals, rustix::event::PollFlags::IN)];
            let _ = rustix::event::poll(&mut fds, None);
            if signals.take().is_some() {
                wait::interrupt();
            }
        }
    };
    std::thread::Builder::new().spawn(listen).map(drop).doing("starting a thread")
}

fn demo(args: &DemoArgs) -> LabResult<()> {
    if let Some(dir) = &args.ha_dir {
        let found = faults_of(dir)?;
        if !found.is_empty() {
            print_all(&found);
            let message = format!("{} has errors: correct them first", dir.display());
            return Err(latido_lab::LabError::new(message));
        }
    }
    // Only a single-threaded process can enter a user namespace.
    permission::acquire()?;
    end_on_signals()?;
    let program = std::env::current_exe().doing("locating the executable")?;
    let faults = match args.fault.as_slice() {
        [] => vec![DemoFault::Switchover, DemoFault::PowerCut],
        chosen => chosen.to_vec(),
    };
    let mut runs = Vec::new();
    for number in 1..=args.runs {
        if !args.json && args.runs > 1 {
            narrate(&format!("Run {number} of {}", args.runs));
        }
        runs.push(one_run(args, &program, &faults)?);
    }
    let text = if args.json { table::json(args, &runs) } else { table::text(&runs) };
    // A closed pipe is not an error.
    let _ = writeln!(stdout(), "{text}");
    Ok(())
}

/// Prints a line of narration.
fn narrate(line: &str) {
    let _ = writeln!(stdout(), "{line}");
}

fn one_run(args: &DemoArgs, program: &Path, faults: &[DemoFault]) -> LabResult<DemoRun> {
    let narrated = !args.json && args.runs == 1;
    let begun = Instant::now();
    let mut announce = |line: &str| {
        if narrated {
            narrate(&format!("{:7.3} s  {line}", begun.elapsed().as_secs_f64()));
        }
    };
    let settings = settings(args, faults);
    let seconds = Duration::from_secs(args.seconds.into());
    let pair = match &args.ha_dir {
        None => {
            let paths = paths(&args.links);
            if narrated {
                introduce(&settings.nodes, &paths);
                narrate(&format!(
                    "Heartbeats are sent every {} ms; a node is declared dead after {} ms \
                     without one.",
                    args.interval, args.dead
                ));
                narrate(&sooner(&settings));
            }
            let only = picture::only(&paths);
            let measure = FaultParams { dead: settings.dead, seconds, failback: true, only };
            (Pair::start(program, &settings)?, measure)
        }
        Some(dir) => {
            let copy = heartbeat::HeartbeatFiles::of(dir, args.fast)?;
            let path = |(link, name, heartbeats)| picture::DemoPath { link, name, heartbeats };
            let paths: Vec<picture::DemoPath> = copy.paths().into_iter().map(path).collect();
            if narrated {
                introduce(&copy.nodes(), &paths);
            }
            for line in copy.notes() {
                announce(line);
            }
            let only = picture::only(&paths);
            let measure =
                FaultParams { dead: copy.dead(), seconds, failback: copy.failback(), only };
            (copy.start(program, settings.switch, settings.probe)?, measure)
        }
    };
    let (pair, measure) = pair;
    let started = Instant::now();
    let owner = pair.ready(measure.dead * 5 + Duration::from_secs(20))?;
    let mut run = DemoRun { start: started.elapsed(), ..DemoRun::default() };
    announce(&format!("{owner} has the address {} and serves the client.", pair.address()));
    for &fault in faults {
        let before = (fault == DemoFault::Steady).then(|| usage(&pair));
        let mut report = |step: StepResult| {
            if narrated {
                narrate(&format!("{:10}  {}", "", table::sentence(&step)));
            }
            run.steps.push(step);
        };
        fault::run(fault, &pair, measure, &mut announce, &mut report)?;
        if let Some((since, before)) = before {
            run.usage = used_since(since, &before, &usage(&pair).1);
        }
    }
    drop(pair);
    announce("Everything is cleaned up.");
    Ok(run)
}

fn settings(args: &DemoArgs, faults: &[DemoFault]) -> PairSettings {
    let dead = Duration::from_millis(args.dead.into());
    let relay = faults.iter().any(|fault| fault.switch() == Switch::Relay);
    PairSettings {
        interval: Duration::from_millis(args.interval.into()),
        dead,
        initial_dead: (dead * 5).max(Duration::from_secs(5)),
        links: args.links.iter().copied().map(LinkName::link).collect(),
        switch: if relay { Switch::Relay } else { Switch::Bridge },
        probe: Some(match args.probe {
            ProbeName::Http => Probe::Http,
            ProbeName::Udp => Probe::Udp,
        }),
        ..PairSettings::default()
    }
}

impl LinkName {
    fn link(self) -> PairLink {
        match self {
            LinkName::Lan => PairLink::Lan,
            LinkName::Crossover => PairLink::Crossover,
            LinkName::Serial => PairLink::Serial,
        }
    }
}

/// The network paths of the built-in configuration: the LAN, which clients need, and the selected
/// links.
fn paths(links: &[LinkName]) -> Vec<picture::DemoPath> {
    let all = [
        (LinkName::Lan, "LAN"),
        (LinkName::Crossover, "crossover cable"),
        (LinkName::Serial, "null-modem"),
    ];
    let path = |(link, name): (LinkName, &str)| {
        let heartbeats = links.contains(&link);
        let there = heartbeats || link == LinkName::Lan;
        there.then(|| picture::DemoPath { link: link.link(), name: name.into(), heartbeats })
    };
    all.into_iter().filter_map(path).collect()
}

/// Explains how the crossover cable speeds up failure detection.
fn sooner(settings: &PairSettings) -> String {
    let asked = settings.links.len() > 1 && settings.links.contains(&PairLink::Crossover);
    let Some(warn) = settings.warn().filter(|_| asked) else { return String::new() };
    format!("If the crossover cable also loses its carrier, {} ms are enough.\n", warn.as_millis())
}

fn introduce(nodes: &[String; 2], paths: &[picture::DemoPath]) {
    narrate(
        "Two machines and a client, simulated on this computer in separate network namespaces:\n",
    );
    narrate(&picture::draw(nodes, paths));
    narrate("");
}

/// The current time, and the resource usage so far of each node's daemon processes.
fn usage(pair: &Pair) -> (Instant, BTreeMap<String, (Duration, u64)>) {
    let mut all = BTreeMap::new();
    for node in pair.lab.nodes() {
        let Some(daemon) = node.daemon() else { continue };
        let family = process::descendants(daemon.pid);
        let pids = std::iter::once(daemon.pid).chain(family.iter().map(|one| one.pid));
        let mut sum = (Duration::ZERO, 0);
        for used in pids.filter_map(|pid| process::usage(pid).ok()) {
            sum = (sum.0 + used.cpu, sum.1 + used.pss_kib);
        }
        all.insert(node.name().to_owned(), sum);
    }
    (Instant::now(), all)
}

fn used_since(
    since: Instant,
    before: &BTreeMap<String, (Duration, u64)>,
    after: &BTreeMap<String, (Duration, u64)>,
) -> BTreeMap<String, DaemonUsage> {
    let during = since.elapsed();
    let used = |(name, (cpu, pss_kib)): (&String, &(Duration, u64))| {
        let cpu = cpu.saturating_sub(before.get(name)?.0);
        Some((name.clone(), DaemonUsage { cpu, during, pss_kib: *pss_kib }))
    };
    after.iter().filter_map(used).collect()
}
