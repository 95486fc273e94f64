//! Many services, many traps, and programs that misbehave.
use super::scene::{Cluster, OPEN, service};
use latido_lab::{CLIENT, wait};
use latido_mon::Trap;
use std::net::UdpSocket;
use std::time::{Duration, Instant};

fn lines(name: &str, monitor: &str) -> String {
    format!("service {name}\ninterval 1s\nmonitor {monitor}\n")
}

#[test]
fn monitors_that_hang_fork_or_print_garbage_block_nothing_and_are_cleaned_up() {
    let programs = [
        ("hangs", "trap '' TERM; sleep 987"),
        ("forks", "sleep 986 & (sleep 986 >/dev/null 2>&1 &); exit 0"),
        ("floods", "exec yes"),
        (
            "garbage",
            r"printf '\033[2J\377\000<b>\r\n220 done\n'; head -c 3000000 /dev/urandom; exit 7",
        ),
        ("dies", "kill -9 $$"),
        (
            "tells",
            "echo \"$(id -un) $* $COLOUR $MON_GROUP $(grep CapEff /proc/self/status)\"; exit 1",
        ),
    ];
    let services: String =
        programs.iter().map(|(name, _)| lines(name, &format!("{name}.monitor 'a b'"))).collect();
    let alerted = "period\nalertevery 1h\nalert note.alert note\nalert absent.alert\n";
    let mon_cf =
        format!("watch host\n{services}COLOUR=red\n{}{alerted}", lines("calm", "file.monitor"));
    let site = Cluster::new(&mon_cf, OPEN, "timeout = \"3s\"\nuser = \"daemon\"\n");
    for (name, text) in programs {
        site.setup.write(&format!("{name}.monitor"), &format!("#!/bin/sh\n{text}\n"));
    }
    site.start();
    for (name, words) in [
        ("hangs", "timed out after 3s"),
        ("floods", "timed out after 3s"),
        ("dies", "killed by signal 9"),
        ("garbage", " [2J\u{fffd} <b>"),
        ("tells", "daemon a b host red host CapEff: 0000000000000000"),
    ] {
        site.until_service("laptop", name, |it| {
            it["summary"].as_str().is_some_and(|it| it.contains(words))
        });
    }
    assert_eq!(service(&site.list("pi"), "forks")["state"], "well");
    site.setup.write("calm", "host\n");
    site.wait_alert("failure calm host @pi");
    let said = |status: &serde_json::Value| {
        status["problems"].to_string().contains("program absent.alert does not exist")
    };
    site.wait_status("pi", "the alert that is missing", |it| said(it).then_some(()));
    let listed = site.as_client("moncmd -s 10.77.0.1 list failures");
    assert!(listed.is_ascii() && listed.lines().count() == 7, "{listed}");
    site.latido_ok("pi", &["monitor", "disable", "host"]);
    site.wait("no process of theirs to be left", || {
        let all = site.node("pi").processes();
        (!all
            .iter()
            .any(|it| it.command.first().is_some_and(|name| name == "sleep" || name == "yes")))
        .then_some(())
    });
}

#[test]
fn an_alert_can_restart_a_resource() {
    let mon_cf = format!(
        "watch 10.77.0.1\n{}period\nalertevery 1h\nalert apache.alert\n",
        lines("http", "file.monitor")
    );
    let site = Cluster::new(
        &mon_cf,
        OPEN,
        "[[group]]\nname = \"www\"\nprefer = [\"pi\", \"laptop\"]\nresources = [{ script = \"{shared}/httpd\" }]\n",
    );
    site.recorder("resource.d", "httpd");
    let recorder = site.node("pi").dir().join("resource.d/httpd");
    let text = std::fs::read_to_string(recorder).expect("it is there");
    site.setup.write("httpd", &text.replace(".mark", ".$(uname -n)"));
    site.start();
    site.settled("www", "pi");
    let before = site.calls().len();
    site.latido_ok("pi", &["maintenance", "on"]);
    site.setup.write("http", "10.77.0.1 in a maintenance\n");
    site.until("pi", "its alert", |all| all["history"][0]["kind"] == "alert");
    site.wait_two_checks("pi", "http");
    assert_eq!(site.calls_with_action("pi", "stop", before), [""; 0]);
    site.latido_ok("pi", &["maintenance", "off"]);
    site.setup.write("http", "10.77.0.1\n");
    site.scene.wait("a restart", || {
        (site.calls_with_action("pi", "start", before) == ["httpd"]).then_some(())
    });
}

/// 1,000 services in 100 watches, each checked once a minute by this monitor.
fn thousand(monitor: &str) -> String {
    let services: String = (0..10)
        .map(|it| {
            format!(
                "service s{it}\ninterval 1m\nmonitor {monitor}\nperiod\nalert note.alert note\n"
            )
        })
        .collect();
    (0..100)
        .map(|watch| format!("hostgroup w{watch} 127.0.0.1\n\nwatch w{watch}\n{services}\n"))
        .collect()
}

/// Sends traps at this rate for ten seconds, alternating between failure and recovery for each
/// service. Then waits until both nodes have recorded an outage for each failure.
fn traps(site: &Cluster, each_second: u32) {
    let count = each_second * 10;
    site.lab.client(CLIENT).run(move || {
        let (socket, began) = (UdpSocket::bind("0.0.0.0:0").expect("a socket"), Instant::now());
        for number in 0..count {
            let (watch, service) = ("default".to_owned(), format!("t{}", number % 100));
            let trap = Trap {
                watch,
                service,
                status: i32::from(number / 100 % 2 == 0),
                ..Trap::default()
            };
            std::thread::sleep(
                (began + Duration::from_secs(1) * number / each_second)
                    .saturating_duration_since(Instant::now()),
            );
            socket.send_to(trap.datagram(0, None).as_bytes(), "10.77.0.1:2583").expect("sent");
        }
    });
    for address in ["10.77.0.1", "10.77.0.2"] {
        let outages = || {
            site.as_client(&format!("moncmd -s {address} list dtlog")).matches(" default t").count()
        };
        site.wait(format!("every outage at {address}"), || {
            (outages() == count as usize / 2).then_some(())
        });
    }
}

fn waiting_for_traps() -> String {
    (0..100).fold("watch default\n".to_owned(), |text, it| text + &format!("service t{it}\n"))
}

#[test]
fn a_thousand_services_are_checked_and_no_trap_is_lost_at_a_thousand_a_second() {
    let site = Cluster::new(
        &format!("randstart = 10s\n{}{}", thousand("file.monitor"), waiting_for_traps()),
        OPEN,
        "",
    );
    site.start();
    let healthy = || site.list("laptop").to_string().matches("\"state\":\"well\"").count();
    let all = || {
        (healthy() == 1000 || {
            std::thread::sleep(Duration::from_secs(1));
            false
        })
        .then_some(())
    };
    wait::until(Duration::from_secs(90), "all to be asked", all).expect("they are");
    traps(&site, 1000);
    site.settled("web", "pi");
}

/// Resource use of the matching processes: their own CPU time and that of their reaped children in
/// milliseconds, and their memory (PSS) in KiB.
fn used(site: &Cluster, node: &str, word: &str) -> [u64; 3] {
    let mut sum = [0; 3];
    for process in site
        .scene
        .lab
        .node(node)
        .processes()
        .iter()
        .filter(|it| it.command.iter().any(|it| it == word))
    {
        let read = |name: &str| {
            std::fs::read_to_string(format!("/proc/{}/{name}", process.pid)).unwrap_or_default()
        };
        let numbers = |text: &str| {
            text.split_whitespace().map(|it| it.parse().unwrap_or(0)).collect::<Vec<u64>>()
        };
        let (stat, memory) = (read("stat"), read("smaps_rollup"));
        let (Some((_, stat)), Some((_, memory))) =
            (stat.rsplit_once(") "), memory.split_once("Pss:"))
        else {
            continue;
        };
        let (ticks, memory) = (numbers(stat), numbers(memory)[0]);
        sum = [
            sum[0] + (ticks[11] + ticks[12]) * 10,
            sum[1] + (ticks[13] + ticks[14]) * 10,
            sum[2] + memory,
        ];
    }
    sum
}

fn measure(site: &Cluster, what: &str, who: &[(&str, &str)], work: impl FnOnce()) {
    let before: Vec<_> = who.iter().map(|(node, word)| used(site, node, word)).collect();
    work();
    for ((node, word), before) in who.iter().zip(before) {
        let after = used(site, node, word);
        let (own, children) = (after[0] - before[0], after[1] - before[1]);
        let memory = after[2] as f64 / 1024.0;
        println!("| {what} | {word} on {node} | {own} | {children} | {memory:.1} |");
    }
}

#[test]
#[ignore = "the figures of benches/README.md: ten minutes, with LATIDO_PROGRAM=a release program"]
fn figures() {
    let minute = || std::thread::sleep(Duration::from_secs(60));
    let both = [("pi", "monitor"), ("laptop", "monitor"), ("pi", "engine")];
    for monitor in ["file.monitor", "tcp.monitor -p 2583"] {
        let head = "randstart = 60s\nmondir = {shared}:/usr/lib/mon/mon.d\nstatedir = {shared}\nlogdir = {shared}\ncfbasedir = {shared}\n";
        let site =
            Cluster::new(&format!("{head}{}{}", thousand(monitor), waiting_for_traps()), OPEN, "");
        site.start();
        minute();
        measure(&site, monitor, &both, minute);
        if monitor == "file.monitor" {
            measure(&site, "10,000 traps", &both, || traps(&site, 1000));
        }
        site.latido_ok("laptop", &["stop"]);
        site.latido_ok("pi", &["stop"]);
        site.wait_for_end("pi");
        let file = site.setup.0.join("mon.cf").display().to_string();
        site.scene
            .lab
            .node("pi")
            .spawn("mon", ["/usr/sbin/mon", "-P", "", "-c", &file])
            .expect("it starts");
        minute();
        measure(&site, monitor, &[("pi", "/usr/sbin/mon")], minute);
    }
}
