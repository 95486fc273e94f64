//! The CPU use of an idle pair: `benches/figures idle`.
//!
//! The links are those that docs/links.md recommends: UDP on the LAN, and raw Ethernet on a direct
//! cable. For comparison it measures keepalived with one link, and a minimal loop that only sends
//! and receives on both links.
use crate::world::{NODES, PROGRAM, SOON};
use latido_config::{ETHERTYPE, Link as LinkConfig, Medium, PORT};
use latido_core::limits::FRAME_MAX;
use latido_lab::pair::{Pair, PairLink, PairSettings};
use latido_lab::process::descendants;
use latido_lab::{Lab, LabPlan};
use latido_node::link::{Port, Received, Sent};
use latido_platform::filter::HeaderFilter;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::time::{ClockId, clock_gettime};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_secs(30);
/// Intervals and dead times, in milliseconds.
const TIMINGS: [(u64, u64); 2] = [(100, 1000), (10, 30)];

/// The CPU time in ns and the number of sleeps of each thread of a process.
fn threads(pid: i32) -> BTreeMap<String, (u64, u64)> {
    let read = |path: &Path, name: &str| std::fs::read_to_string(path.join(name)).expect("alive");
    let tasks = std::fs::read_dir(format!("/proc/{pid}/task")).expect("a process");
    let look = |path: PathBuf| {
        let name = path.file_name().expect("a number").to_string_lossy().into_owned();
        let nanos = read(&path, "schedstat");
        let nanos = nanos.split(' ').next().and_then(|word| word.parse().ok());
        let status = read(&path, "status");
        let slept = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"));
        let slept = slept.and_then(|number| number.trim().parse().ok());
        let name = format!("{} {name}", read(&path, "comm").trim_end());
        (name, (nanos.expect("nanoseconds"), slept.expect("a number")))
    };
    tasks.flatten().map(|task| look(task.path())).collect()
}

fn children(parent: i32) -> Vec<i32> {
    descendants(parent).into_iter().map(|one| one.pid).collect()
}

/// Converts nanoseconds per [`PERIOD`] to milliseconds per minute.
fn minute(ns: u64) -> f64 {
    ns as f64 / 1e6 * 60.0 / PERIOD.as_secs_f64()
}

/// A row of the table: its title, and its processes on each node.
type Row = (String, [Vec<i32>; 2]);

/// Prints the CPU use of these rows over one [`PERIOD`], after an indented line for each thread.
fn measure(rows: &[Row]) {
    let look = |pids: &[i32]| BTreeMap::from_iter(pids.iter().copied().flat_map(threads));
    let before = look(&Vec::from_iter(rows.iter().flat_map(|(_, nodes)| nodes.concat())));
    std::thread::sleep(PERIOD);
    for (title, nodes) in rows {
        let mut row = format!("| {title} |");
        for pids in nodes {
            let mut all = 0;
            for (name, (cpu, slept)) in look(pids) {
                let (cpu_before, slept_before) = before.get(&name).copied().unwrap_or_default();
                all += cpu - cpu_before;
                let slept = (slept - slept_before) as f64 / PERIOD.as_secs_f64();
                let cpu = minute(cpu - cpu_before);
                println!("  {name:24} {cpu:6.1} ms a minute, {slept:5.1} wakes a second");
            }
            row += &format!(" {:.0} |", minute(all));
        }
        println!("{row}");
    }
}

fn latido(program: &str, (interval, dead): (u64, u64)) {
    let settings = PairSettings {
        interval: Duration::from_millis(interval),
        dead: Duration::from_millis(dead),
        links: vec![PairLink::Lan, PairLink::Ethernet(None)],
        probe: None,
        ..PairSettings::default()
    };
    let pair = Pair::start(Path::new(program), &settings).expect("a laboratory");
    let owner = pair.ready(Duration::from_secs(20)).expect("an owner");
    // Let the startup work finish.
    std::thread::sleep(Duration::from_secs(6));
    let other = pair.peer_of(&owner);
    let nodes = [&owner, &other].map(|node| pair.lab.node(node));
    let supervisors = nodes.map(|node| node.daemon().expect("a supervisor").pid);
    let engines = nodes.map(|node| node.engine().expect("an engine").pid);
    let daemons = [0, 1].map(|node| vec![supervisors[node], engines[node]]);
    measure(&[
        (format!("{interval} ms | Latido's supervisor and engine, 2 links"), daemons),
        (format!("{interval} ms | its companion `latido tickle`"), engines.map(children)),
    ]);
}

fn machines() -> Lab {
    let lab = Lab::new(&LabPlan::pair(PROGRAM, NODES)).expect("a laboratory");
    for node in lab.nodes() {
        node.power_on().expect("power");
    }
    lab
}

fn keepalived(interval: u64) {
    let lab = machines();
    let roots = NODES.map(|name| {
        let path = |what: &str| lab.dir().join(format!("{name}.{what}")).display().to_string();
        let priority = if name == NODES[0] { 100 } else { 90 };
        let file = format!(
            "vrrp_instance quiet {{\n state BACKUP\n interface eth0\n virtual_router_id 51\n \
             priority {priority}\n advert_int {}\n version 3\n \
             virtual_ipaddress {{ 10.77.0.100/24 }}\n}}\n",
            interval as f64 / 1000.0
        );
        std::fs::write(path("conf"), file).expect("a file");
        let [file, pid, vrrp] = ["conf", "pid", "vrrp"].map(path);
        let words = ["keepalived", "-n", "-P", "-l", "-f", &file, "-p", &pid, "-r", &vrrp];
        lab.node(name).spawn("keepalived", words).expect("keepalived is installed")
    });
    std::thread::sleep(Duration::from_secs(6));
    let processes = roots.map(|root| [vec![root], children(root)].concat());
    measure(&[(format!("{interval} ms | keepalived, 1 link"), processes)]);
}

/// Receives on both links, and sends every `interval`, or else in reply. Returns the CPU time in ns
/// for a [`PERIOD`].
fn beat(mut ports: [Port; 2], interval: Option<Duration>) -> u64 {
    // A frame of a heartbeat's size that passes the socket filter.
    let mut frame = vec![1, 1];
    frame.extend(TAG.to_le_bytes());
    frame.resize(105, 0x5A);
    let mut buffer = [0; FRAME_MAX];
    let begin = Instant::now();
    let mut next = begin;
    while begin.elapsed() < PERIOD {
        let limit = interval.map_or(SOON, |_| next.saturating_duration_since(Instant::now()));
        let limit = Timespec::try_from(limit).expect("seconds");
        let mut fds =
            ports.each_ref().map(|port| PollFd::from_borrowed_fd(port.fd(), PollFlags::IN));
        poll(&mut fds, Some(&limit)).expect("waits");
        let came = ports.iter_mut().fold(false, |came, port| {
            let first = port.receive(&mut buffer);
            while matches!(port.receive(&mut buffer), Received::Frame(_)) {}
            came || matches!(first, Received::Frame(_))
        });
        let due = interval.map_or(came, |_| Instant::now() >= next);
        if due {
            next += interval.unwrap_or_default();
            ports.iter_mut().for_each(|port| assert_eq!(port.send(&frame), Sent::Done));
        }
    }
    let spent = clock_gettime(ClockId::ThreadCPUTime);
    spent.tv_sec as u64 * 1_000_000_000 + spent.tv_nsec as u64
}

const TAG: u32 = 0x8A5C_1F03;

fn baseline(interval: u64) {
    let lab = machines();
    let threads = [Some(Duration::from_millis(interval)), None].into_iter().zip(NODES);
    let threads = threads.map(|(interval, node)| {
        let [lan, crossover] = ["eth0", "eth1"].map(str::to_owned);
        let (vlan, peers, ethertype) = (None, vec![], ETHERTYPE);
        let media = [
            Medium::Broadcast { interface: lan, port: PORT },
            Medium::Ethernet { interface: crossover, vlan, peers, ethertype },
        ];
        let ports = media.map(|medium| {
            let link = LinkConfig::new("quiet", medium);
            let opened = move || Port::open(&link, &HeaderFilter::new(1, &[TAG]));
            lab.node(node).inside(opened).expect("it is on").expect("opens")
        });
        std::thread::spawn(move || beat(ports, interval))
    });
    let threads = Vec::from_iter(threads).into_iter();
    let spent = Vec::from_iter(threads.map(|thread| minute(thread.join().expect("it ends"))));
    println!("| {interval} ms | baseline, 2 links | {:.0} | {:.0} |", spent[0], spent[1]);
}

#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_a_quiet_pair() {
    let program = std::env::var("LATIDO_PROGRAM").unwrap_or_else(|_| PROGRAM.to_owned());
    for pace in TIMINGS {
        latido(&program, pace);
        keepalived(pace.0);
        baseline(pace.0);
    }
}
