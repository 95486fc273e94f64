//! The CPU time of each interface, at a usual size and at ten times that:
//! `benches/figures interfaces`.
use crate::web::scene::{curl, pair, until};
use crate::world::{Config, NODES, Scene, daemon_program};
use std::path::Path;
use std::time::Duration;

const PAGE: &str = "[page]\nlisten = '0.0.0.0:7694'\n[metrics]\n";
const LIMIT: Duration = Duration::from_secs(120);
/// The commands that ask a running daemon.
const COMMANDS: [&str; 7] =
    ["status", "status --json", "events", "report", "explain", "resource list", "advise"];
const ROUTES: [&str; 3] = ["/", "/metrics", "/health"];

/// The milliseconds of CPU time that a command takes on `pi`, as a mean.
fn cost(scene: &Scene, command: &str, runs: u32) -> f64 {
    let program = daemon_program();
    let script = format!(
        "TIMEFORMAT='%3U %3S'; time for run in {{1..{runs}}}; do {program} {command} >out 2>&1; \
         [ $? -lt 2 ] || exit 9; done"
    );
    let script = format!("cd {}; {script}", scene.node("pi").dir().display());
    let times = scene.run_ok_within("pi", &["bash", "-c", &script], LIMIT);
    let seconds = times.split_whitespace().map(|it| it.parse::<f64>().expect("seconds"));
    seconds.sum::<f64>() * 1e3 / f64::from(runs)
}

/// The same for the web companion and a route.
fn cost_of_route(scene: &Scene, route: &str) -> f64 {
    const RUNS: u32 = 200;
    let processes = scene.node("pi").processes();
    let web = processes.iter().find(|it| it.command.get(1).is_some_and(|word| word == "desk"));
    let file = format!("/proc/{}/schedstat", web.expect("the companion").pid);
    let nanos = || {
        let text = std::fs::read_to_string(&file).expect("alive");
        text.split(' ').next().and_then(|it| it.parse::<f64>().ok()).expect("nanoseconds")
    };
    let url = format!("http://10.77.0.1:7694{route}");
    until(scene, &[&url], "an answer", |reply| reply.status == 200);
    let before = nanos();
    curl(scene, &[&format!("{url}?[1-{RUNS}]")]);
    (nanos() - before) / 1e6 / f64::from(RUNS)
}

fn costs_of_a_pair(scene: &Scene) -> Vec<f64> {
    // The history is written after a delay.
    std::thread::sleep(Duration::from_secs(11));
    let runtime = scene.runtime_dir("pi");
    let commands = COMMANDS.map(|it| cost(scene, &format!("{it} --runtime-dir {runtime}"), 20));
    commands.into_iter().chain(ROUTES.map(|it| cost_of_route(scene, it))).collect()
}

fn switch_over(scene: &Scene, times: usize) {
    for node in NODES.into_iter().rev().cycle().take(times) {
        scene.latido_ok(node, &["switchover", "--to", node]);
    }
}

fn group(number: usize) -> String {
    let host = 101 + number;
    format!("[[group]]\nname = 'g{number}'\nresources = [{{ address = '10.77.0.{host}/24' }}]\n")
}

fn row(name: &str, costs: &[f64]) {
    let cell = |it: &f64| format!(" {it:.2} ({:.1}) |", it / costs[0]);
    println!("| {name} | {:.2} |{}", costs[0], String::from_iter(costs[1..].iter().map(cell)));
}

#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_a_running_pair() {
    let with_groups =
        |count: usize| pair(&(PAGE.to_owned() + &String::from_iter((1..count).map(group))));
    let scene = with_groups(3);
    switch_over(&scene, 20);
    let usual = costs_of_a_pair(&scene);
    switch_over(&scene, 180);
    let long = costs_of_a_pair(&scene);
    drop(scene);
    let scene = with_groups(30);
    switch_over(&scene, 20);
    let large = costs_of_a_pair(&scene);
    for (index, name) in COMMANDS.iter().chain(&ROUTES).enumerate() {
        row(&format!("`{name}`"), &[usual[index], long[index], large[index]]);
    }
}

/// A file for a number of things, which may make other files in `dir`.
type InputFile = fn(usize, &Path) -> String;

fn addresses(count: usize, _: &Path) -> String {
    let one = |it| format!("{{ address = '10.77.0.{}/24', interface = 'eth0' }},", 101 + it);
    let groups = Vec::from_iter(0..count);
    let groups = groups.chunks(5).map(|all| {
        let resources = String::from_iter(all.iter().map(one));
        format!("[[group]]\nname = 'g{}'\nresources = [{resources}]\n", all[0])
    });
    Config::PAIR.to_string() + &String::from_iter(groups)
}

fn sync_paths(count: usize, _: &Path) -> String {
    // Nothing in /tmp can be replicated.
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let paths = Vec::from_iter((0..count).map(|it| dir.join(format!("data/site-{it}"))));
    paths.iter().for_each(|path| std::fs::create_dir_all(path).expect("a directory"));
    format!("{}{}[[sync]]\ngroup = 'g0'\npaths = {paths:?}\n", Config::PAIR, group(0))
}

fn mon_cf(count: usize, _: &Path) -> String {
    String::from_iter((0..count).map(|it| {
        format!(
            "hostgroup h{it} 10.77.{}.{}\n\nwatch h{it}\n service ssh\n  interval 1m\n  \
             monitor tcp.monitor -p 22\n  period wd {{Mon-Fri}}\n   alert notify.alert\n\n",
            1 + it / 200,
            1 + it % 200
        )
    }))
}

fn keepalived_conf(count: usize, _: &Path) -> String {
    let server = |it| {
        let (net, host) = (1 + it / 200, 1 + it % 200);
        format!(" real_server 10.77.{net}.{host} 80 {{\n  TCP_CHECK {{\n  }}\n }}\n")
    };
    format!(
        "vrrp_instance web {{\n interface eth0\n virtual_router_id 51\n priority 100\n \
         virtual_ipaddress {{\n  10.77.0.100/24\n }}\n}}\n\
         virtual_server 10.77.0.100 80 {{\n lb_kind DR\n protocol TCP\n{}}}\n",
        String::from_iter((0..count).map(server))
    )
}

fn ldirectord_cf(count: usize, _: &Path) -> String {
    let server = |it| format!("\treal=10.77.{}.{}:80 gate\n", 1 + it / 200, 1 + it % 200);
    let servers = String::from_iter((0..count).map(server));
    format!("virtual=10.77.0.100:80\n{servers}\tchecktype=connect\n\tprotocol=tcp\n")
}

fn haresources(count: usize, dir: &Path) -> String {
    let ha_cf = "bcast eth0\nauto_failback on\nnode pi\nnode laptop\n";
    std::fs::write(dir.join("ha.cf"), ha_cf).expect("written");
    std::fs::write(dir.join("authkeys"), "auth 1\n1 sha1 a-secret-of-the-test\n").expect("written");
    let mode = std::os::unix::fs::PermissionsExt::from_mode(0o600);
    std::fs::set_permissions(dir.join("authkeys"), mode).expect("its mode");
    String::from_iter((0..count).map(|it| format!("pi IPaddr::10.77.0.{}/24/eth0\n", 101 + it)))
}

#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_reading_files() {
    let scene = Scene::pair();
    let inputs: [(&str, &str, usize, &str, InputFile); 7] = [
        ("check --config latido.toml", "addresses", 5, "latido.toml", addresses),
        ("doctor --config latido.toml", "addresses", 5, "latido.toml", addresses),
        ("check --config latido.toml", "paths of `[[sync]]`", 100, "latido.toml", sync_paths),
        ("check --mon mon.cf", "services", 100, "mon.cf", mon_cf),
        (
            "migrate --keepalived pi=k.conf --keepalived laptop=k.conf",
            "real servers",
            100,
            "k.conf",
            keepalived_conf,
        ),
        ("migrate --ldirectord l.cf --group web", "real servers", 100, "l.cf", ldirectord_cf),
        ("migrate --ha-dir .", "groups", 3, "haresources", haresources),
    ];
    scene.toml(&Config::PAIR);
    for (command, things, usual, file, text) in inputs {
        let costs = [usual, 10 * usual].map(|count| {
            scene.write("pi", file, &text(count, scene.node("pi").dir()));
            let cost = cost(&scene, command, 3);
            let said = std::fs::read_to_string(scene.path("pi", "out")).expect("its output");
            assert!(!said.contains("error:"), "{command}: {said}");
            cost
        });
        let name = Vec::from_iter(command.split(' ').take(2).filter(|it| *it != "--config"));
        row(&format!("`{}`, {usual} {things}", name.join(" ")), &costs);
    }
}
