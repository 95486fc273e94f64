//! Unusual units, and the order in which units stop at a shutdown.
use super::{Machine, Naming, assert_left_alone, log, machines, start, until_served_by};

fn with_units(units: &[(&str, &str)]) -> [Machine; 2] {
    let nodes = machines();
    for node in &nodes {
        for (name, text) in units {
            node.write(
                &format!("/etc/systemd/system/{name}.service"),
                &format!("[Service]\n{text}\n"),
            );
            node.write(&format!("/etc/init.d/{name}"), "#!/bin/sh\n. /lib/lsb/init-functions\n");
            node.does(&format!("chmod +x /etc/init.d/{name}"));
        }
    }
    nodes
}

#[test]
fn healthy_units_of_every_kind_raise_no_alarm() {
    let units = [
        ("once", "Type=oneshot\nExecStart=true"),
        ("remains", "Type=oneshot\nRemainAfterExit=yes\nExecStart=true"),
        ("slow", "ExecStartPre=sleep 3\nExecStart=sleep infinity"),
        ("idle", "ExecStart=sleep 2\n[Unit]\nRequires=idle.socket"),
        ("chatty", "ExecStart=sh -c 'sleep 2; echo avahi is not running; exec sleep infinity'"),
    ];
    let nodes = with_units(&units);
    for node in &nodes {
        node.write("/etc/systemd/system/idle.socket", "[Socket]\nListenStream=7000\n");
    }
    start(&nodes, Naming::Haresources, &units.map(|(name, _)| name));
    assert_left_alone(&nodes[0]);
    nodes[0].does("latido status --check");
}

#[test]
fn neither_a_background_job_nor_a_silent_systemd_is_a_failure() {
    let job = "Type=forking\nRemainAfterExit=yes\nGuessMainPID=no\nExecStart=/opt/job start\n\
               [Unit]\nSourcePath=/opt/job";
    let nodes = with_units(&[("job", job), ("once", "Type=oneshot\nExecStart=true")]);
    let systemctl = "#!/bin/sh\ncase \"$*\" in *show*once*)\n\
                     [ ! -e /silent ] || { echo >>/silent; exit 1; };; esac\n\
                     exec /usr/bin/systemctl \"$@\"\n";
    for node in &nodes {
        node.write("/opt/job", "#!/bin/sh\n(sleep 8; touch /done) &\n");
        node.write("/usr/local/bin/systemctl", systemctl);
        node.does("chmod +x /opt/job /usr/local/bin/systemctl");
    }
    start(&nodes, Naming::Toml, &["job", "once"]);
    let pi = &nodes[0];
    pi.does("touch /silent");
    pi.until("both", || pi.run("test -e /done -a $(wc -l </silent) -ge 2").code == Some(0));
    pi.does("rm /silent");
    assert_left_alone(pi);
}

#[test]
fn a_repaired_unit_starts_although_it_has_reached_its_start_limit() {
    let text = "ExecStartPre=test ! -e /broken\nExecStart=sleep infinity\n\
                [Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=1h";
    let nodes = with_units(&[("shop", text)]);
    start(&nodes, Naming::Toml, &["shop"]);
    nodes[1].does("touch /broken; ! systemctl start shop && rm /broken && ! systemctl start shop");
    nodes[0].does("latido switchover");
    until_served_by(&nodes, "laptop");
}

#[test]
fn a_unit_that_systemd_restarts_for_ever_is_moved() {
    let text = "ExecStart=sh -c 'sleep .4; test -e /broken || exec sleep infinity; exit 1'\n\
                Restart=always\nRestartSec=0\n[Unit]\nStartLimitIntervalSec=0";
    let nodes = with_units(&[("loops", text)]);
    start(&nodes, Naming::Toml, &["loops"]);
    nodes[0].does("touch /broken; systemctl kill --signal=KILL loops");
    until_served_by(&nodes, "laptop");
    assert!(log(&nodes[0]).contains("times within a minute"), "{}", log(&nodes[0]));
}

#[test]
fn a_shutdown_stops_a_group_in_its_order() {
    for naming in [Naming::Haresources, Naming::Toml] {
        let unit = |name, pause| {
            let report = format!("echo {name} | socat -u - UDP:10.88.0.2:7000");
            format!("ExecStart=sleep infinity\nExecStop=sh -c 'sleep {pause}; {report}'")
        };
        // systemd stops this one before Latido's own unit.
        let late = unit("shop", 1) + "\n[Unit]\nAfter=multi-user.target";
        let mut nodes = with_units(&[("store", &unit("store", 0)), ("shop", &late)]);
        nodes[0].does("systemctl enable latido");
        nodes[1].does("systemd-run socat -u UDP-RECV:7000 CREATE:/tmp/order");
        start(&nodes, naming, &["store", "shop"]);
        let [pi, laptop] = &mut nodes;
        pi.run("systemctl --no-block poweroff");
        laptop.until("serving", || laptop.run("systemctl is-active shop").code == Some(0));
        assert_eq!(laptop.does("cat /tmp/order"), "shop\nstore\n", "{naming:?}");
        pi.until_off();
    }
}

#[test]
fn a_switchover_ends_what_a_kill_mode_leaves_and_the_socket_of_a_unit() {
    let worker = "#!/bin/sh\ntrap 'sleep 2; echo $1 >>/saved; exit' TERM\nsleep infinity &\nwait\n";
    let unit = |mode| {
        format!("KillMode={mode}\nExecStart=sh -c '/opt/worker {mode} & exec sleep infinity'")
    };
    let (process, none) = (unit("process"), unit("none"));
    let nodes = with_units(&[
        ("process", &process),
        ("none", &none),
        ("asked", "ExecStart=sleep infinity"),
    ]);
    for node in &nodes {
        node.write("/opt/worker", worker);
        let socket = "[Socket]\nListenStream=7000\n[Install]\nWantedBy=sockets.target\n";
        node.write("/etc/systemd/system/asked.socket", socket);
        node.does("chmod +x /opt/worker; systemctl enable --now asked.socket");
    }
    start(&nodes, Naming::Toml, &["process", "none", "asked"]);
    let pi = &nodes[0];
    pi.does("latido switchover");
    until_served_by(&nodes, "laptop");
    assert_eq!(pi.does("cat /saved"), "none\nprocess\n", "{}", log(pi));
    assert_eq!(pi.run("pgrep -x 'sleep|worker'").code, Some(1), "{}", log(pi));
    assert_eq!(pi.run("systemctl is-active asked.socket").text.trim(), "inactive");
    nodes[1].does("latido switchover");
    until_served_by(&nodes, "pi");
    pi.does("systemctl is-active asked.socket");
}

#[test]
fn a_stray_instance_of_a_template_is_restarted_when_its_group_arrives() {
    // systemd quotes the names of this unit's slice and socket, because of their escapes.
    const UNIT: &str = r"vpn-server@my\x2dhome";
    let nodes = machines();
    for node in &nodes {
        let socket = "[Socket]\nListenStream=7000\n[Install]\nWantedBy=sockets.target\n";
        node.write("/etc/systemd/system/vpn-server@.socket", socket);
        node.write("/etc/systemd/system/vpn-server@.service", "[Service]\nExecStart=sleep 9000\n");
        node.does(&format!("systemctl enable --now '{UNIT}.socket'"));
    }
    start(&nodes, Naming::Toml, &[UNIT]);
    let [pi, laptop] = &nodes;
    let stray = laptop.does(&format!("systemctl start '{UNIT}'; pgrep -xf 'sleep 9000'"));
    assert!(!laptop.run("latido check").text.contains("a takeover fails"));
    pi.does("latido switchover");
    until_served_by(&nodes, "laptop");
    let restarted = laptop.does("pgrep -xf 'sleep 9000'");
    assert_ne!(restarted, stray, "{}", log(laptop));
    assert_eq!(pi.run(&format!("systemctl is-active '{UNIT}.socket'")).text.trim(), "inactive");

    laptop.does("kill -KILL $(pgrep --full '^latido engine')");
    laptop.until("adopted", || log(laptop).contains(": adopted"));
    until_served_by(&nodes, "laptop");
    assert_eq!(laptop.does("pgrep -xf 'sleep 9000'"), restarted);
}
