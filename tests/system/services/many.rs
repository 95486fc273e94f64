//! The cost of monitoring the maximum number of resources, for benches/README.md:
//! `cargo test --test system figures_of_many -- --ignored --nocapture`.
use super::scene::etc;
use crate::world::{Config, Scene, group_of};
use std::time::Duration;

const GROUPS: usize = 32;
const RESOURCES: usize = 8;
const PERIOD: Duration = Duration::from_secs(60);

/// A minimal script with a `status` action.
const SCRIPT: &str = "#!/bin/sh
case $1 in
start) touch $0.$2;;
stop) rm -f $0.$2;;
status) test -e $0.$2 || exit 3;;
esac
";

/// The CPU times of a process and of its finished children, in clock ticks.
fn ticks(pid: i32) -> [u64; 2] {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).expect("it lives");
    let (_, fields) = stat.rsplit_once(')').expect("a name");
    let fields: Vec<u64> = fields.split(' ').map(|word| word.parse().unwrap_or(0)).collect();
    // proc(5): utime, stime, cutime and cstime are the fields 14 to 17.
    [fields[12] + fields[13], fields[14] + fields[15]]
}

fn measure(monitor: &str) {
    let scene = Scene::pair();
    let etc = etc(&scene);
    let head = Config { timing: "interval=100ms dead=1s", key_file: "keys", ..Config::PAIR };
    let mut text = format!("{head}[resources]\nmonitor = {monitor}\n");
    for group in 0..GROUPS {
        let one = |number| {
            format!("  {{ script = \"{etc}/init.d/one\", args = [\"{group}.{number}\"] }},\n")
        };
        let resources: String = (0..RESOURCES).map(one).collect();
        text.push_str(&format!("[[group]]\nname = \"g{group}\"\nresources = [\n{resources}]\n\n"));
    }
    scene.toml(&text);
    ["pi", "laptop"].iter().for_each(|node| scene.write(node, "etc/init.d/one", SCRIPT));
    scene.start_all();
    (0..GROUPS).for_each(|group| scene.settled(&format!("g{group}"), "pi"));
    let engine = scene.node("pi").engine().expect("an engine").pid;
    let before = ticks(engine);
    std::thread::sleep(PERIOD);
    let after = ticks(engine);
    // A tick is 10 ms and the period one minute, so this gives ms per minute.
    let [own, scripts] = [0, 1].map(|which| (after[which] - before[which]) * 10);
    println!("monitor = {monitor}: Latido {own} ms a minute, the scripts {scripts}");
    let status = scene.status("laptop");
    assert!(group_of(&status, "g0").is_some());
    for link in status["nodes"]
        .as_array()
        .into_iter()
        .flatten()
        .flat_map(|node| node["links"].as_array().cloned().unwrap_or_default())
    {
        println!("  heartbeats of pi: jitter {} µs", link["jitter_us"]);
    }
}

#[test]
#[ignore = "prints figures for benches/README.md"]
fn figures_of_many_watched_resources() {
    measure("false");
    measure("\"10s\"");
}
