//! The shipped program's locked memory: how much it is, and that a takeover needs nothing else.
use crate::world::{SOON, Scene, cluster};
use latido_lab::Exit;
use std::fs;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const NODES: [&str; 2] = ["pi", "laptop"];
/// Supervisor and engine together, in KiB.
const MEMORY_MAX: u64 = 5 * 1024;

/// A group with each kind of resource that needs no disk, over each kind of link.
const CONFIG: &str = concat!(
    cluster!("home", "interval = \"50ms\"\nwarn = \"300ms\"\ndead = \"1s\"\n"),
    r#"[[link]]
serial = "{serial}"
baud = 115200
[[link]]
ethernet = "eth1"
[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "manual"
resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { route = "10.8.0.0/24 via 10.77.0.9" },
  { service = "httpd", script_dirs = ["{dir}/init.d"] },
  { run = ["/bin/sleep", "1000"] },
]
"#
);

/// A copy of the program for one node: nodes that shared a file would each count half of it.
pub(crate) fn program(scene: &Scene, node: &str) -> PathBuf {
    let target = format!("{}-unknown-linux-musl", std::env::consts::ARCH);
    let shipped = latido_testing::repository(&format!("target/{target}/release/latido"));
    let copy = scene.lab.node(node).dir().join("latido");
    // By another process: a child of this one might still hold the copy open when it is started.
    let copied = Command::new("cp").arg(shipped).arg(&copy).status().expect("cp");
    assert!(copied.success(), "no shipped program: packaging/build-all {target}");
    copy
}

/// Where the section of the code that is not locked lies in the program's file.
fn unlocked(program: &Path) -> Range<u64> {
    let table = Command::new("readelf").arg("-SW").arg(program).output().expect("readelf");
    let table = String::from_utf8_lossy(&table.stdout);
    // Its type, address, offset and size follow its name.
    let mut words = table.split_whitespace().skip_while(|word| *word != "latido_unlocked").skip(3);
    let mut number = || u64::from_str_radix(words.next().expect("the section"), 16).expect("hex");
    let (offset, size) = (number(), number());
    assert!(size > 1 << 20, "only {size} bytes are unlocked:\n{table}");
    offset..offset + size
}

/// KiB of a part of the program's file that a process has in its page tables.
fn resident(pid: i32, program: &Path, part: &Range<u64>) -> u64 {
    let smaps = fs::read_to_string(format!("/proc/{pid}/smaps")).expect("it runs");
    let (mut inside, mut mapped, mut resident) = (false, 0, 0);
    for line in smaps.lines() {
        let words: Vec<&str> = line.split_whitespace().collect();
        let hex = |word| u64::from_str_radix(word, 16).expect("hex");
        if let Some((from, to)) = words[0].split_once('-') {
            let (offset, size) = (hex(words[2]), hex(to) - hex(from));
            inside = words.get(5).is_some_and(|file| Path::new(file) == program)
                && part.start <= offset
                && offset + size <= part.end;
            mapped += if inside { size } else { 0 };
        } else if inside && words[0] == "Rss:" {
            resident += words[1].parse::<u64>().expect("a number");
        }
    }
    // But for its ends, where a page is larger than the section's alignment.
    assert!(mapped + (128 << 10) > part.end - part.start, "no mapping of its own:\n{smaps}");
    resident
}

fn pss(pid: i32) -> u64 {
    let sums = fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).expect("it runs");
    let line = sums.lines().find_map(|line| line.strip_prefix("Pss:")).expect("Pss");
    line.trim_end_matches("kB").trim().parse().expect("a number")
}

fn daemons(scene: &Scene, node: &str) -> [i32; 2] {
    let node = scene.lab.node(node);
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

#[test]
fn a_node_stays_within_its_memory() {
    let scene = Scene::pair();
    scene.toml(crate::world::PAIR);
    start(&scene);
    for node in NODES {
        let [supervisor, engine] = daemons(&scene, node).map(pss);
        let both = supervisor + engine;
        println!("{node}: supervisor {supervisor} KiB + engine {engine} KiB = {both} KiB (PSS)");
        assert!(both <= MEMORY_MAX, "{node}: {both} KiB, at most {MEMORY_MAX}");
    }
}

#[test]
fn takeovers_touch_no_code_that_is_not_locked() {
    let scene = Scene::pair();
    scene.toml(CONFIG);
    scene.recorder("init.d", "httpd");
    let programs = start(&scene);
    let untouched = |index: usize| {
        let (node, program) = (NODES[index], &programs[index]);
        let used = daemons(&scene, node).map(|pid| resident(pid, program, &unlocked(program)));
        assert_eq!(used, [0, 0], "{node}: KiB of unlocked code in supervisor and engine");
    };
    for node in ["laptop", "pi"] {
        let (code, said) = scene.latido(node, &["takeover"]);
        assert_eq!(code, 0, "{said}");
        scene.settled("web", node);
    }
    untouched(0);
    scene.lab.node("pi").power_cut().expect("a power cut");
    scene.settled("web", "laptop");
    untouched(1);
}

/// The engine's children end too soon to be looked at, so their unlocked code is destroyed.
#[test]
fn the_children_of_a_takeover_need_no_code_that_is_not_locked() {
    let scene = Scene::pair();
    let program = program(&scene, "pi");
    let part = unlocked(&program);
    // An instruction that traps: `int3`, or zeros on ARM.
    let trap = if cfg!(target_arch = "x86_64") { 0xCC } else { 0 };
    let traps = vec![trap; usize::try_from(part.end - part.start).expect("small")];
    let file = fs::OpenOptions::new().write(true).open(&program).expect("the copy");
    file.write_all_at(&traps, part.start).expect("written");
    drop(file);
    let node = scene.lab.node("pi");
    let run = |script: &str| {
        let (program, dir) = (program.display().to_string(), node.dir().display().to_string());
        node.run(["sh", "-c", script, &program, &dir], SOON).expect("it ends")
    };
    assert!(matches!(run("exec $0 --version").0, Exit::Signal(_)), "commands need that code");

    let route = r#"LATIDO_RESOURCE='{"Route":{"to":["10.8.0.0",24],"via":"10.77.0.9"}}'"#;
    let (exit, said) = run(&format!(
        "set -e; export {route}
         $0 resource-action start; ip route; $0 resource-action stop
         echo 'printed by a service' | $0 output $1/output; cat $1/output
         $0 hooks </dev/null"
    ));
    assert_eq!(exit, Exit::Code(0), "{said}");
    assert!(said.contains("10.8.0.0/24 via") && said.contains("printed by a service"), "{said}");
}
