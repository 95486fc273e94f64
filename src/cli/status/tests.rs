//! Tests of `latido status`.
use latido_api::health::HealthReport;
use latido_api::report::{
    EventReport, GateReport, GroupReport, LinkReport, NodeReport, PeerLinkReport, Quorum, Report,
    ResourceReport, TermReport,
};
use latido_api::trials::NodeTrial;
use latido_api::{RivalReport, problems};
use latido_messages::{Language, msg};

fn screen(report: &Report, colour: bool) -> String {
    super::screen(report, colour, Language::English)
}

fn resource(name: &str, kind: &str) -> ResourceReport {
    ResourceReport { name: name.into(), kind: kind.into(), ..ResourceReport::default() }
}

fn healthy() -> Report {
    let link = |name: &str, rtt_us| PeerLinkReport {
        name: name.into(),
        state: "up".into(),
        rtt_us: Some(rtt_us),
        ..PeerLinkReport::default()
    };
    let links = vec![link("eth0 broadcast", 310), link("/dev/ttyUSB0", 12_400)];
    let up = |name: &str| LinkReport { name: name.into(), up: true, ..LinkReport::default() };
    Report {
        ok: true,
        schema: 1,
        node: "pi".into(),
        version: "0.1.0".into(),
        ready: true,
        authenticated: true,
        uptime_s: 11_520,
        quorum: Quorum {
            rule: "assume-dead".into(),
            safe: false,
            why: "if all links between the nodes fail, both run all groups (split brain)".into(),
            ..Quorum::default()
        },
        nodes: vec![
            NodeReport {
                name: "debian".into(),
                state: "alive".into(),
                links,
                ..NodeReport::default()
            },
            NodeReport {
                name: "pi".into(),
                state: "alive".into(),
                me: true,
                ..NodeReport::default()
            },
        ],
        links: vec![up("eth0 broadcast"), up("/dev/ttyUSB0")],
        groups: vec![GroupReport {
            name: "ftp".into(),
            owner: Some("pi".into()),
            state: "running".into(),
            local: "running".into(),
            able: true,
            health: HealthReport { state: "serving".into(), ..HealthReport::default() },
            trials: vec![NodeTrial { node: "debian".into(), tried: true, ..NodeTrial::default() }],
            prefer: vec!["pi".into(), "debian".into()],
            candidates: vec!["debian".into(), "pi".into()],
            term: TermReport { count: 3, node: "pi".into() },
            resources: vec![resource("192.168.0.20/24", "address"), resource("vsftpd", "service")],
            ..GroupReport::default()
        }],
        events: vec![EventReport {
            time: "2026-11-03 12:00:01.123".into(),
            text: "group ftp: running here, term 3/pi".into(),
            ..EventReport::default()
        }],
        ..Report::default()
    }
}

#[test]
fn all_is_well_on_one_screen_without_colour() {
    let expected = "\
All is well. ftp is serving on pi. If pi fails, debian takes over.
Split brain: possible if all links fail. To prevent it:
  `latido pair --witness USER@HOST`

pi (this node), ready, up 3 h 12 min, latido 0.1.0

NODE             STATE      LINKS (round trip ± jitter, loss, last frame)
debian           alive      eth0 broadcast 310 µs, /dev/ttyUSB0 12 ms
pi               this node

GROUP            STATE      OWNER            TERM
ftp              running    pi               3/pi
  192.168.0.20/24, vsftpd
  health: serving for 0 s
";
    assert_eq!(screen(&healthy(), true), expected);
}

#[test]
fn problems_stand_first_with_what_to_do() {
    let mut report = healthy();
    report.nodes[0].state = "dead".into();
    report.nodes[0].silence_ms = Some(12_000);
    report.links[1].up = false;
    report.links[1].error = Some("No such file or directory".into());
    report.groups[0].state = "blocked".into();
    report.authenticated = false;
    let text = screen(&report, false);
    let expected = "\
PROBLEMS
  ! ftp is blocked on pi: a resource could not be stopped, so no node may start
    the group. Stop the resource manually, then run
    `latido failback --group ftp` there
  ! debian is dead: no heartbeat on any link for 12 s. Check its power and
    cables; until it is back it cannot take over. If it is running, check the
    firewalls (UDP port 694 by default), the key and the [cluster] name.
  ! link /dev/ttyUSB0 is down here: No such file or directory. Check its cable
    and its name.
";
    assert!(text.starts_with("All services are running, but debian is offline."), "{text}");
    assert!(text.contains(expected), "{text}");
    assert!(text.ends_with("RECENT EVENTS\n12:00:01.123 group ftp: running here, term 3/pi\n"));
    assert!(text.contains("unauthenticated"), "{text}");
    assert!(!text.contains('\x1b'));
    assert!(screen(&report, true).contains("\n\x1b[1;31mPROBLEMS\x1b[0m\n"));
}

#[test]
fn a_missing_gate_is_said_in_one_line() {
    let mut report = healthy();
    report.gate = GateReport { active: true, why: String::new() };
    assert!(!screen(&report, false).contains("gate"));
    report.gate = GateReport { active: false, why: "cannot load it: not permitted".into() };
    let text = screen(&report, false);
    assert!(text.contains("\nlease gate: off: cannot load it: not permitted. "), "{text}");
    report.gate = GateReport { active: true, why: "not on eth1: busy".into() };
    let text = screen(&report, false);
    assert!(text.contains("\nlease gate: incomplete: not on eth1: busy. "), "{text}");
}

#[test]
fn what_stands_against_safety_is_told_once_and_what_is_urgent_first() {
    let mut report = healthy();
    let clock = "the clock is wrong: wait".to_owned();
    report.quorum.warnings =
        vec!["tower is silent: look".into(), clock.clone(), "no key: make one".into()];
    (report.quorum.rule, report.quorum.why) = ("majority".into(), "tower is silent".into());
    report.quorum.urgent = vec![clock];
    let text = screen(&report, false);
    assert!(text.contains("\nPROBLEMS\n  ! the clock is wrong: wait.\n"), "{text}");
    assert!(text.contains("\nquorum majority: NOT safe: tower is silent: look\n"), "{text}");
    assert!(text.contains("\n  also: no key: make one\n"), "{text}");
    report.quorum = Quorum { rule: "majority".into(), safe: true, ..Quorum::default() };
    report.quorum.why = "one owner in every partition".into();
    let text = screen(&report, false);
    assert!(text.contains("\nquorum majority: safe: one owner in every"), "{text}");
}

#[test]
fn of_nodes_that_have_just_met_no_link_is_blamed() {
    let mut report = healthy();
    report.nodes[0].links[0].state = "one-way".into();
    assert_eq!(problems(&report).len(), 1);
    report.nodes[0].links[0].fresh = true;
    assert!(problems(&report).is_empty());
}

#[test]
fn every_state_that_needs_somebody_is_a_problem() {
    type Change = fn(&mut Report);
    let changes: [(Change, &str); 13] = [
        (|report| report.nodes[1].standby = true, "pi is in standby"),
        (|report| report.groups[0].failed_here = true, "latido resource clear ftp"),
        (|report| report.groups[0].able = false, "LAN cable"),
        (|report| report.groups[0].owner = None, "not running on any node"),
        (|report| report.nodes[0].config_differs = true, "latido reload"),
        (|report| report.nodes[0].state = "seen".into(), "firewall"),
        (|report| report.nodes[0].state = "left".into(), "Start it again"),
        (|report| report.nodes[0].state = "unknown".into(), "never been seen"),
        (|report| report.nodes[0].links[0].state = "one-way".into(), "one way only"),
        (|report| report.log_problem = Some("log file /x: full".into()), "/x"),
        (|report| report.supervisor_gone = true, "supervisor has exited"),
        (|report| report.namesake = Some("12:00".into()), "Rename one"),
        (|report| report.realtime.warnings.push("no real-time priority".into()), "real-time"),
    ];
    assert!(problems(&healthy()).is_empty());
    for (change, expected) in changes {
        let mut report = healthy();
        change(&mut report);
        let found = problems(&report);
        assert!(found.len() == 1 && found[0].contains(expected), "{expected}: {found:?}");
    }
}

#[test]
fn a_node_that_does_not_hear_us_may_own_what_it_likes() {
    let mut report = healthy();
    report.nodes[0].state = "seen".into();
    assert!(problems(&report)[0].contains("it may also own the groups running here"));
    report.groups[0].owner = None;
    let found = problems(&report);
    let expected = "debian, which is not receiving our heartbeats, may still be running it";
    assert!(found[0].contains(expected), "{found:?}");
    assert!(found[1].contains("this node will not take over"), "{found:?}");
    // Under `majority`, the other voters decide which node owns a group.
    report.quorum.rule = "majority".into();
    assert!(problems(&report)[1].ends_with("its firewall."), "{:?}", problems(&report));
}

#[test]
fn links_that_are_taken_for_each_other_are_one_problem() {
    let mut report = healthy();
    let links = &mut report.nodes[0].links;
    links.iter_mut().for_each(|link| link.state = "one-way".into());
    let names: Vec<String> = links.iter().map(|link| link.name.clone()).collect();
    assert!(names.len() > 1, "{names:?}");
    let found = problems(&report);
    assert_eq!(found.len(), 1, "{found:?}");
    assert!(names.iter().all(|name| found[0].contains(name)), "{found:?}");
    assert!(found[0].contains("different order") && found[0].contains("latido check"), "{found:?}");
    // A working link proves nothing about the others; silent links are still reported.
    report.nodes[0].links[0].state = "up".into();
    let found = problems(&report);
    assert!(found.iter().all(|problem| problem.contains("Check its cable")), "{found:?}");
}

#[test]
fn eight_nodes_and_links_stay_within_80_columns() {
    let mut report = healthy();
    let links = report.nodes[0].links.clone();
    report.nodes[0].links = links.iter().cycle().take(8).cloned().collect();
    report.nodes[0].name = "a-node-with-a-long-name".into();
    let text = screen(&report, false);
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn frames_under_another_key_and_another_configuration_are_the_first_suspects() {
    let mut report = healthy();
    report.nodes[0].state = "dead".into();
    assert!(problems(&report)[0].contains("[cluster] name"), "{:?}", problems(&report));
    report.counters.unsealed = 7;
    let found = problems(&report);
    assert!(found[0].contains("7 so far") && found[0].contains("on debian"), "{found:?}");
    assert!(!found[1].contains("[cluster]"), "{found:?}");

    let mut report = healthy();
    report.groups[0].owner = None;
    report.nodes[0].config_differs = true;
    let found = problems(&report);
    assert!(
        found[0].contains("latido reload") && found[1].contains("not running on any node"),
        "{found:?}"
    );
}

/// The output, joined into one line.
fn one_line(report: &Report) -> String {
    let text = screen(report, false);
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn another_machine_with_our_address_is_told_to_its_owner() {
    let mut report = healthy();
    report.rivals.push(RivalReport {
        group: "ftp".into(),
        address: "192.168.0.20".into(),
        mac: "02:be:ef:00:00:66".into(),
        interface: "eth0".into(),
        last_ms: 9_000,
        gateway: false,
    });
    let text = one_line(&report);
    assert!(text.contains("another machine is also using 192.168.0.20 of ftp: 02:be:ef"), "{text}");
    report.rivals[0].gateway = true;
    let text = one_line(&report);
    assert!(text.contains("192.168.0.20 of ftp is the address of this network's router"), "{text}");
    assert!(text.contains("leave the router unchanged, configure an unused address"), "{text}");
    // A node that does not run the group has no address to defend.
    report.groups[0].owner = Some("debian".into());
    assert!(problems(&report).is_empty());
}

#[test]
fn a_node_whose_own_links_are_down_blames_nobody_else() {
    let mut report = healthy();
    report.nodes[0].state = "dead".into();
    report.groups[0].owner = Some("debian".into());
    report.groups[0].held_back = Some("debian still responds on its addresses".into());
    for link in &mut report.links {
        (link.up, link.error) = (false, Some("eth0 has no carrier".into()));
    }
    let text = one_line(&report);
    assert!(text.contains("no link of this node works, so it cannot reach debian"), "{text}");
    assert!(!text.contains("debian is dead"), "{text}");
    // Offer a forced takeover, because the cable may lead directly to a machine that is off.
    assert!(
        text.contains("Check this node's network cable and switch. To force the takeover"),
        "{text}"
    );
    // With a working local link, the silence is the peer's fault.
    report.links[1].up = true;
    let text = one_line(&report);
    assert!(text.contains("debian is dead") && text.contains("is down here"), "{text}");
}

#[test]
fn a_node_whose_frames_come_is_neither_dead_nor_stopped() {
    for (why, words) in [
        ("key", "its frames fail authentication"),
        ("cluster", "has a different cluster name"),
        ("nodes", "is configured with different node names"),
        ("name", "another machine is sending as pi with our key: most likely that is debian"),
    ] {
        for state in ["dead", "left", "unknown"] {
            let mut report = healthy();
            report.quorum.rule = "fencing".into();
            report.nodes[0].state = state.into();
            report.nodes[0].refused = Some(why.into());
            report.namesake = (why == "name").then(|| "12:00".into());
            let text = one_line(&report);
            assert!(text.contains(words), "{why}, {state}: {text}");
            assert!(
                !text.contains("debian is dead") && !text.contains("stopped cleanly"),
                "{text}"
            );
            // A different node list may mean another cluster with a copied configuration file.
            assert_eq!(text.contains("confirm-dead"), why == "nodes" && state != "left", "{text}");
        }
    }
}

#[test]
fn an_owner_without_a_node_to_follow_says_so() {
    let mut report = healthy();
    report.groups[0].candidates = vec!["pi".into()];
    let text = one_line(&report);
    assert!(text.contains("No other node could take over ftp: it cannot run on debian"), "{text}");
    report.nodes[0].standby = true;
    assert!(!one_line(&report).contains("No other node could"), "its standby is said");
}

#[test]
fn what_a_node_has_left_running_is_stopped_before_it_is_started_again() {
    let mut report = healthy();
    report.nodes[0].state = "left".into();
    report.groups[0].may_still_run_on = vec!["debian".into()];
    let text = one_line(&report);
    assert!(text.contains("ftp may be running on both debian and pi"), "{text}");
    assert!(text.contains("Stop the resource manually, then start Latido there again"), "{text}");
    assert!(!text.contains("latido failback"), "nobody answers there: {text}");
}

#[test]
fn a_group_reads_running_only_while_it_serves() {
    let mut report = healthy();
    let serving = HealthReport { state: "serving".into(), since_s: 42, ..HealthReport::default() };
    report.groups[0].health = serving.clone();
    let text = one_line(&report);
    assert!(text.contains("ftp running pi") && text.contains("health: serving for 42 s"), "{text}");

    let why = report.messages.add(&msg!(health_check, resource = "vsftpd", node = "pi"));
    report.groups[0].health = HealthReport { state: "failing".into(), why, ..serving };
    let text = screen(&report, false);
    let expected = "
ftp              failing    pi               3/pi
  192.168.0.20/24, vsftpd
  health: failing for 42 s: vsftpd fails its check on pi
";
    assert!(text.contains(expected), "{text}");
    let text = super::screen(&report, false, Language::Spanish);
    let expected = "
GRUPO            ESTADO     PROPIETARIO      MANDATO
ftp              fallando   pi               3/pi
  192.168.0.20/24, vsftpd
  salud: fallando desde hace 42 s: vsftpd no pasa su comprobación en pi
";
    assert!(text.starts_with("ftp está fallando.\n") && text.contains(expected), "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn a_node_that_is_cut_off_calls_no_other_dead() {
    let mut report = healthy();
    report.nodes[0].state = "dead".into();
    assert!(one_line(&report).contains("debian dead eth0"));
    report.cut_off = true;
    assert!(one_line(&report).contains("debian no contact eth0"));
}

#[test]
fn the_maintenance_of_another_node_stands_first() {
    let mut report = healthy();
    report.nodes[0].maintenance = true;
    assert!(one_line(&report).starts_with("MAINTENANCE on debian: "), "{}", one_line(&report));
}
