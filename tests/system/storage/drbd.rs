//! Disk replication between two nodes with the kernel's real DRBD.
use super::pair::{LONG, NODES, Pair};
use super::site::{Kit, Site};
use latido_testing::wait_for;
use serde_json::Value;
use std::time::{Duration, Instant};

pub(crate) const CONFIG: &str = r#"
[quorum]
rule = "assume-dead"
[[group]]
name = "data"
resources = [{ drbd = "r0" }]
"#;

/// The DRBD resource that docs/drbd.md recommends, but slow enough to observe a resync.
pub(crate) const RESOURCE: &str = r#"
global { usage-count no; }
resource r0 {
  device /dev/drbd0;
  disk /dev/vda;
  meta-disk internal;
  net { protocol C; ping-int 2; timeout 20; connect-int 3; }
  disk { fencing resource-only; c-plan-ahead 0; resync-rate 1M; }
  handlers { fence-peer "/bin/latido drbd fence-peer"; }
  on alpha { address 10.9.1.1:7789; }
  on beta { address 10.9.1.2:7789; }
}
"#;

/// Brings DRBD up, and defines shell functions that write and read blocks. Each block contains its
/// number, and is on both disks by the time it is reported.
pub(crate) const SCRIPT: &str = r#"
mkdir -p /var/lib/drbd /var/lock /var/run/drbd /run/lock
drbdadm up r0
block() { echo "$2 $1" | dd of=/dev/drbd0 bs=4096 seek=$1 conv=notrunc,fsync 2>/dev/null; }
blocks() { n=0; while n=$((n + 1)) && block $n $1; do say "$1 $n"; done; }
words() { dd if=/dev/drbd0 bs=4096 count=$1 2>/dev/null | tr -d '\000'; }
"#;

fn kernels() -> Site {
    let config = format!("{WEB}{CONFIG}");
    let script = format!("ln -s ubda /dev/vda\n{SCRIPT}");
    let files = [("/etc/drbd.conf", RESOURCE)];
    Site::new(&Kit {
        config: &config,
        files: &files,
        script: &script,
        disk: 32 << 20,
        ..Kit::default()
    })
}

/// A group that needs no data, like the one on the emulated machines.
const WEB: &str = r#"
[[link]]
serial = "/dev/ttyS0"
baud = 38400
[[group]]
name = "web"
failback = "manual"
resources = [{ address = "192.168.0.100/24", interface = "eth0" }]
"#;

/// Gives both nodes a new disk, and connects the two without an initial sync.
pub(super) fn join_new_disks(site: &impl Pair) {
    for node in [0, 1] {
        site.does(node, "drbdadm create-md --force r0 && drbdadm adjust r0");
    }
    let mut begun = Instant::now();
    wait_for(LONG, "DRBD's connection", || {
        // Its handshake can time out on a busy machine, and then does not always recover.
        if begun.elapsed() > Duration::from_secs(30) {
            for node in [0, 1] {
                site.does(node, "drbdadm disconnect r0; drbdadm adjust r0");
            }
            begun = Instant::now();
        }
        site.does(0, "sleep 0.2; drbdadm cstate r0").contains("Connected").then_some(())
    });
    site.does(0, "drbdadm new-current-uuid --clear-bitmap r0/0");
}

/// Starts both daemons, and waits until their three links are up and the disks are in sync.
fn begin(site: &impl Pair) {
    join_new_disks(site);
    for node in [0, 1] {
        site.does(node, "up");
    }
    for node in [0, 1] {
        site.until(node, "together on every link", &|status| {
            let links = status["nodes"][1 - node]["links"].as_array().expect("links");
            links.iter().filter(|link| link["state"] == "up").count() == 3
        });
    }
    site.until(0, "the owner of the data", &|status| owner(status) == NODES[0]);
}

/// The node that runs the data group, according to this status.
fn owner(status: &Value) -> &str {
    let group = &status["groups"][1];
    let runs = group["state"] == "running";
    group["owner"].as_str().filter(|_| runs).unwrap_or_default()
}

/// The state that a node reports for its data.
fn quality(status: &Value) -> &str {
    let conditions = status["conditions"].as_array().map_or(&[][..], Vec::as_slice);
    let data = conditions.iter().find(|condition| condition["name"] == "drbd:r0");
    data.and_then(|data| data["state"].as_str()).unwrap_or_default()
}

#[test]
fn every_write_survives_a_power_cut_and_the_group_returns_when_all_is_copied() {
    power_cut(kernels());
}

pub(crate) fn power_cut(mut site: impl Pair) {
    begin(&site);
    site.does(0, "blocks written &");
    wait_for(LONG, "30 blocks", || site.said(0).contains("MARK written 30").then_some(()));
    site.cut_power(0);
    let console = site.said(0);
    let (whole, _) = console.rsplit_once('\n').expect("lines");
    let acknowledged = whole.lines().filter(|line| line.starts_with("MARK written")).count();
    site.until(1, "the owner of the data", &|status| owner(status) == NODES[1]);
    let there = site.does(1, &format!("words {}", acknowledged + 1));
    let words: Vec<&str> = there.lines().collect();
    for number in 1..=acknowledged {
        assert!(words.contains(&&*format!("written {number}")), "{number} of {acknowledged}");
    }
    // Write more than can be resynced within the failback delay.
    site.does(1, "dd if=/dev/urandom of=/dev/drbd0 bs=1M seek=1 count=16 conv=notrunc,fsync");
    let sum = site.does(1, "md5sum </dev/drbd0");
    // Pause the resync, so that the other node sees it however slowly it starts.
    site.does(1, "drbdadm pause-sync r0");
    site.power_on(0);
    site.does(0, "up");
    let status = site.until(0, "told that its data is old", &|status| quality(status) == "bad");
    assert_ne!(owner(&status), NODES[0], "{status:#}");
    site.does(1, "drbdadm resume-sync r0");
    site.until(0, "the owner again", &|status| owner(status) == NODES[0]);
    assert_eq!(site.does(0, "md5sum </dev/drbd0"), sum, "all of it was copied before");
    let log = site.log(0);
    assert!(!log.contains("start failed"), "it was not tried too early: {log}");
}

#[test]
fn the_handler_outdates_the_peer_over_the_serial_line_and_it_is_never_promoted() {
    outdated_peer(kernels());
}

pub(crate) fn outdated_peer(mut site: impl Pair) {
    begin(&site);
    let logged = |site: &dyn Pair, node: usize, words: &str| {
        site.until(node, words, &|_| site.log(node).contains(words));
    };
    let disks = |site: &dyn Pair, node: usize, states: &str| {
        site.until(node, states, &|_| site.does(node, "drbdadm dstate r0").contains(states));
    };
    site.cut_networks();
    logged(&site, 0, "handler exits with 4");
    disks(&site, 0, "UpToDate/Outdated");
    disks(&site, 1, "Outdated/");
    site.does(0, "block 7 alone");
    assert_eq!(site.run(0, "latido standby --group data").0, 1);
    site.isolate(false);
    site.until(1, "copied", &|status| quality(status) == "good");

    // The owner dies, and returns with only the serial line, while the other node has written.
    site.cut_power(0);
    site.until(1, "the owner of the data", &|status| owner(status) == NODES[1]);
    logged(&site, 1, "handler exits with 5");
    site.does(1, "block 7 later");
    site.cut_networks();
    site.power_on(0);
    // Take the resource down, so that it must be marked as outdated in its metadata.
    site.does(0, "drbdadm down r0");
    site.does(0, "up");
    logged(&site, 0, "marked as outdated");
    site.does(0, "drbdadm up r0");
    disks(&site, 0, "Outdated/");
    site.cut_power(1);
    site.until(0, "a copy that waits", &|status| {
        status["problems"].to_string().contains("beta has written without this node")
    });
    assert!(site.does(0, "drbdadm role r0").starts_with("Secondary"));
}

/// Causes a split brain with writes on both nodes, then reconnects them. Returns the group's owner.
fn split(site: &impl Pair) -> usize {
    site.isolate(true);
    for node in [0, 1] {
        site.until(node, "an owner", &|status| owner(status) == NODES[node]);
        site.does(node, &format!("block 7 {}", NODES[node]));
    }
    site.isolate(false);
    for node in [0, 1] {
        site.until(node, "told of both decisions", &shown);
    }
    // The group may still move until the other node has released it and reports its data as worse.
    let status = site.until(0, "of one mind with the other node", &|status| {
        let Some(other) = site.status(1) else { return false };
        let idle = if owner(status) == NODES[0] { &other } else { status };
        let settled = idle["groups"][1]["local"] == "stopped" && quality(idle) == "bad";
        settled && !owner(status).is_empty() && owner(&other) == owner(status)
    });
    usize::from(owner(&status) == NODES[1])
}

fn decision(node: usize) -> String {
    format!("latido drbd resolve r0 --keep {}", NODES[node])
}

/// Whether a node shows both options for resolving a split brain.
fn shown(status: &Value) -> bool {
    let problems = status["problems"].to_string();
    [0, 1].iter().all(|node| problems.contains(&decision(*node)))
}

#[test]
fn data_that_both_have_written_is_shown_and_one_side_chosen() {
    split_brain(kernels());
}

pub(crate) fn split_brain(site: impl Pair) {
    begin(&site);
    // First keep the data of the node that still runs the group, then that of the other node.
    for goes_on in [true, false] {
        let runs = split(&site);
        let kept = if goes_on { runs } else { 1 - runs };
        let lost = 1 - kept;
        let order = decision(kept);
        if !goes_on {
            let (code, said) = site.run(lost, &format!("{order} --yes-really"));
            assert!(code == 1 && said.contains("latido stop --group data"), "{said}");
            site.does(lost, "latido stop --group data");
        }
        let (code, said) = site.run(lost, &order);
        assert!(code == 1 && said.contains("drbdadm connect --discard-my-data r0"), "{said}");
        for node in [lost, kept] {
            site.does(node, &format!("{order} --yes-really"));
        }
        for node in [lost, kept] {
            site.until(node, "good again", &|status| quality(status) == "good" && !shown(status));
        }
        if !goes_on {
            site.does(lost, "latido start --group data");
        }
        for node in [kept, lost] {
            let status = site.until(node, "told of an owner", &|status| !owner(status).is_empty());
            if owner(&status) != NODES[node] {
                site.does(0, &format!("latido {} --group data", ["failback", "standby"][node]));
                site.until(node, "the owner", &|status| owner(status) == NODES[node]);
            }
            assert!(site.does(node, "words 8").contains(&format!("{} 7", NODES[kept])));
        }
    }
}
