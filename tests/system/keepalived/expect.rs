//! The steps of each `EXPECT` in `tests/fixtures/keepalived`, which were recorded with keepalived.
//!
//! Only the programs are replaced, by stubs. If a step changes the owner, the test waits for the
//! change. Otherwise it watches for the step's whole duration.
use crate::world::safety::TWO_OWNERS;
use crate::world::{SOON, Scene, SceneBuilder, fixture, port, run};
use latido_lab::{CLIENT, LAN};
use rustix::process::Signal;
use std::fs;
use std::net::{IpAddr, UdpSocket};
use std::time::{Duration, Instant};

const CHECK: &str = "#!/bin/sh\n[ ! -e \"$0.fails-on-$(uname -n)\" ]\n";
const NOTIFY: &str = "#!/bin/sh\necho \"$*\" >> \"$0.calls-on-$(uname -n)\"\n";

struct ConvertedPair {
    scene: Scene,
    expect: String,
    /// The directory of the stubs of both nodes.
    stubs: String,
}

impl ConvertedPair {
    /// `programs` lists each program in the files, with the name and text of its stub.
    fn new(name: &str, programs: &[(&str, &str, &str)]) -> Self {
        let mut builder = SceneBuilder::pair_named(["a", "b"]);
        let plan = &mut builder.plan;
        for (machine, last) in plan.nodes.iter_mut().chain(&mut plan.clients).zip([11, 12, 1]) {
            machine.ports = vec![port(LAN, "eth0", [192, 168, 50, last])];
        }
        let scene = builder.build();
        let read = |file: &str| fs::read_to_string(fixture("keepalived").join(name).join(file));
        let dir = scene.node("a").dir().display().to_string();
        let stubs = format!("{dir}/resource.d");
        let [a, b] = ["a", "b"].map(|node| {
            let mut text = read(&format!("{node}.conf")).unwrap();
            for (program, stub, script) in programs {
                scene.write("a", &format!("resource.d/{stub}"), script);
                text = text.replace(program, &format!("{stubs}/{stub}"));
            }
            scene.write("a", &format!("{node}.conf"), &text);
            format!("--keepalived={node}={dir}/{node}.conf")
        });
        let (code, toml, said) = run(&["migrate", &a, &b, "--keys", &format!("{dir}/new-keys")]);
        assert!(code == 0 && !toml.contains("# Warning"), "{toml}{said}");
        scene.toml(&toml);
        let (code, text, _) = run(&["check", "--config", &format!("{dir}/latido.toml")]);
        assert_eq!(code, 0, "{text}");
        ConvertedPair { expect: read("EXPECT").unwrap(), scene, stubs }
    }

    /// Runs all steps, and calls `after` with the text of each.
    fn play(&self, after: impl Fn(&str)) {
        let mut previous = "";
        for line in self.expect.lines().filter(|line| !line.starts_with('#')) {
            let [step, seconds, owners] = line.split('|').map(str::trim).collect::<Vec<_>>()[..]
            else {
                panic!("not a step: {line}");
            };
            let (began, period) = (Instant::now(), Duration::from_secs(seconds.parse().unwrap()));
            self.act(step);
            self.scene.wait(line, || {
                let (now, is_over) = (self.owners(owners), began.elapsed() >= period);
                if owners != previous {
                    return (now == owners).then_some(());
                }
                assert!(is_over || now == owners, "{line}: {now} after {:?}", began.elapsed());
                is_over.then_some(())
            });
            println!("{line}: {:.1?}", began.elapsed());
            previous = owners;
            after(step);
        }
    }

    fn act(&self, step: &str) {
        let mark = |node, script| format!("{}/{script}.fails-on-{node}", self.stubs);
        match step.split(' ').collect::<Vec<_>>()[..] {
            ["start", ref nodes @ ..] => nodes.iter().for_each(|node| self.scene.start(node)),
            ["stop", node] => {
                self.scene.signal(node, Signal::TERM);
                self.scene.wait_for_end(node);
            }
            ["off", node] => _ = self.scene.cut_power(node),
            ["fail", node, script] => fs::write(mark(node, script), "").unwrap(),
            ["mend", node, script] => fs::remove_file(mark(node, script)).unwrap(),
            ["wait"] => {}
            _ => panic!("unknown step: {step}"),
        }
    }

    /// The present owners of the addresses in `expected`, in the same form.
    fn owners(&self, expected: &str) -> String {
        let one = |item: &str| {
            let last = item.split_once('=').unwrap().0.parse().unwrap();
            let holders = self.scene.holders(IpAddr::from([192_u8, 168, 50, last]));
            assert!(holders.len() < 2, "{TWO_OWNERS} of {last}");
            format!("{last}={}", holders.first().map_or("-", String::as_str))
        };
        expected.split(' ').map(one).collect::<Vec<_>>().join(" ")
    }

    fn ip(&self, node: &str, object: &str) -> String {
        self.scene.node(node).run(["ip", object], SOON).unwrap().1
    }

    /// Asserts all calls of a stub so far; `form` has `{}` for each of the `words`.
    #[track_caller]
    fn called(&self, node: &str, stub: &str, form: &str, words: &str) {
        let expected = Vec::from_iter(words.split(' ').map(|word| form.replace("{}", word)));
        let calls = self.scene.wait(format!("{stub} on {node}: {expected:?}"), || {
            let calls = fs::read_to_string(format!("{}/{stub}.calls-on-{node}", self.stubs));
            calls.ok().filter(|calls| calls.lines().count() >= expected.len())
        });
        assert_eq!(Vec::from_iter(calls.lines()), expected, "{stub} on {node}");
    }
}

#[test]
fn pihole_follows_a_negative_weight() {
    ConvertedPair::new("pihole", &[("/etc/scripts/resolver_alive", "chk_resolver", CHECK)])
        .play(|_| ());
}

#[test]
fn haproxy_follows_a_positive_weight() {
    let pair = ConvertedPair::new("haproxy", &[("killall", "chk_haproxy", CHECK)]);
    pair.play(|_| ());
    let shown = pair.ip("b", "address");
    for part in ["192.168.50.20/32", "192.168.50.21/32", "eth0:1"] {
        assert!(shown.contains(part), "{shown}");
    }
}

#[test]
fn kube_api_moves_after_three_failures() {
    let check = ("/etc/keepalived/check_apiserver.sh", "check_apiserver", CHECK);
    ConvertedPair::new("kube-api", &[check]).play(|_| ());
}

#[test]
fn mysql_never_runs_where_it_fails_and_is_notified_of_its_role() {
    let programs = [
        ("/etc/keepalived/ask_mysql.py", "chk_mysql", CHECK),
        ("/etc/keepalived/role.py", "role", NOTIFY),
        ("/etc/keepalived/writable.sh", "writable", NOTIFY),
    ];
    let pair = ConvertedPair::new("mysql", &programs);
    pair.play(|_| ());
    pair.called("a", "role", "INSTANCE DB {} 100", "BACKUP MASTER FAULT BACKUP MASTER FAULT");
    for node in ["a", "b"] {
        pair.called(node, "writable", "{}", "off on off on");
    }
    pair.act("stop b");
    pair.called("b", "role", "INSTANCE DB {} 90", "BACKUP MASTER FAULT BACKUP MASTER STOP");
}

#[test]
fn router_moves_its_sync_group_with_routes_and_mac() {
    let programs = [
        ("/usr/bin/ping", "chk_line", CHECK),
        ("/etc/conntrackd/primary-backup.sh", "conntrackd", NOTIFY),
    ];
    let pair = ConvertedPair::new("router", &programs);
    let routes = |node| {
        let shown = pair.ip(node, "route");
        ["198.51.100.0/24 via 192.168.50.1 dev eth0", "blackhole 203.0.113.0/24"]
            .map(|route| shown.contains(route))
    };
    pair.play(|step| {
        let (owner, other, calls) = match step {
            "start a b" => ("a", "b", ["backup primary", "backup"]),
            "fail a chk_line" => ("b", "a", ["backup primary", "backup primary fault"]),
            "wait" => ("a", "b", ["backup primary fault backup primary", "backup primary backup"]),
            _ => return,
        };
        pair.called(owner, "conntrackd", "{}", calls[0]);
        pair.called(other, "conntrackd", "{}", calls[1]);
        assert_eq!((routes(owner), routes(other)), ([true; 2], [false; 2]));
    });
    pair.called("b", "conntrackd", "{}", "backup primary backup primary");
    assert_eq!(routes("b"), [true; 2]);
    pair.scene.wait("the client to learn the virtual MAC address", || {
        let neighbours = pair.scene.lab.client(CLIENT).run(|| {
            UdpSocket::bind("0.0.0.0:0")?.send_to(b"", "192.168.50.21:9")?;
            fs::read_to_string("/proc/thread-self/net/arp")
        });
        let is_it = |it: &str| it.contains("192.168.50.21 ") && it.contains("00:00:5e:00:01:3e");
        neighbours.unwrap().lines().any(is_it).then_some(())
    });
}
