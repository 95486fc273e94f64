//! Tests that a takeover needs only the locked memory of the shipped program.
use crate::world::memory::{assert_all_locked, mappings};
use crate::world::{Config, Link, NODES, Scene};
use latido_lab::process::descendants;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A group with each kind of resource that needs no disk, over each kind of link.
const CONFIG: Config = Config {
    name: "home",
    timing: "interval=50ms warn=300ms dead=1s",
    links: &[
        Link::Udp("eth0"),
        Link::Udp("eth1"),
        Link::Serial(115_200),
        Link::Other("ethernet = \"eth1\""),
    ],
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "manual"
resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { route = "10.8.0.0/24 via 10.77.0.9" },
  { service = "httpd", script_dirs = ["{dir}/init.d"] },
  { run = ["/bin/sleep", "1000"] },
]
"#,
    ..Config::PAIR
};

/// Copies the binary for each node, because sharing it would split its PSS between them.
pub(crate) fn program(scene: &Scene, node: &str) -> PathBuf {
    let target = format!("{}-unknown-linux-musl", std::env::consts::ARCH);
    let shipped = latido_testing::repository(&format!("target/{target}/release/latido"));
    let copy = scene.node(node).dir().join("latido");
    // Use `cp`: a child forked by this process could still have the copy open for writing when it
    // is executed.
    let copied = Command::new("cp").arg(shipped).arg(&copy).status().expect("cp");
    assert!(copied.success(), "no shipped program: packaging/build-all {target}");
    copy
}

/// The number of major page faults of a process. See proc_pid_stat(5).
fn major_faults(pid: i32) -> u64 {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).expect("it runs");
    let (_, fields) = stat.rsplit_once(") ").expect("a name");
    fields.split(' ').nth(9).and_then(|count| count.parse().ok()).expect("majflt")
}

fn pss(pid: i32) -> u64 {
    let sums = fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).expect("it runs");
    let line = sums.lines().find_map(|line| line.strip_prefix("Pss:")).expect("Pss");
    line.trim_end_matches("kB").trim().parse().expect("a number")
}

fn daemons(scene: &Scene, node: &str) -> [i32; 2] {
    let node = scene.node(node);
    [node.daemon().expect("a supervisor").pid, node.engine().expect("an engine").pid]
}

fn start(scene: &Scene) -> [PathBuf; 2] {
    let programs = NODES.map(|node| program(scene, node));
    for (node, program) in NODES.iter().zip(&programs) {
        scene.start_program(node, &program.display().to_string());
    }
    scene.settled("web", "pi");
    for node in NODES {
        assert_eq!(scene.status(node)["realtime"]["locked"], true, "{node}");
    }
    programs
}

/// Prints table rows for docs/performance.md.
#[test]
#[ignore = "a benchmark: benches/figures memory"]
fn figures_of_memory() {
    let scene = Scene::pair();
    scene.toml(&crate::world::PAIR);
    start(&scene);
    for (node, role) in NODES.into_iter().zip(["owner", "standby"]) {
        let [supervisor, engine] = daemons(&scene, node);
        let companions = descendants(engine).into_iter().map(|it| pss(it.pid)).sum();
        let parts = [pss(supervisor), pss(engine), companions].map(|kib| kib as f64 / 1024.0);
        let [supervisor, engine, companions] = parts;
        let all: f64 = parts.iter().sum();
        println!("| {role} | {supervisor:.1} | {engine:.1} | {companions:.1} | {all:.1} |");
    }
}

#[test]
fn takeovers_touch_no_memory_that_is_not_locked() {
    let scene = Scene::pair();
    scene.toml(&CONFIG);
    scene.recorder("init.d", "httpd");
    let programs = start(&scene);
    let engines = NODES.map(|node| daemons(&scene, node)[1]);
    for (engine, program) in engines.into_iter().zip(&programs) {
        let mut parts = mappings(engine);
        parts.retain(|part| Path::new(&part.name) == program);
        assert!(parts.iter().all(|it| it.is_locked && it.resident == it.size), "{parts:?}");
        let locked = parts.iter().map(|part| part.resident << 10).sum::<u64>();
        let whole = fs::metadata(program).expect("the copy").len();
        assert!(locked > whole / 10 * 9, "{locked} of {whole} bytes are locked");
        // Simulate memory pressure: evict the binary's unlocked pages.
        let file = fs::File::open(program).expect("the copy");
        file.sync_all().expect("written");
        rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed).expect("advised");
    }
    let before = major_faults(engines[1]);
    for node in ["laptop", "pi"] {
        scene.latido_ok(node, &["takeover"]);
        scene.settled("web", node);
    }
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    assert_eq!(major_faults(engines[1]), before, "the engine has waited for the disk");
    assert_all_locked(engines[1]);
}
