//! Disks that are written on one machine and copied to the other, by the kernel's own DRBD.
use super::parts::{Apt, Processor, cache};
use super::site::{Kit, LONG, NODES, Site, up};
use serde_json::Value;
use std::path::PathBuf;

const CONFIG: &str = r#"
[quorum]
rule = "assume-dead"
[[group]]
name = "data"
resources = [{ drbd = "r0" }]
"#;

/// As docs/drbd.md advises, but slow enough for a look at the copying.
const RESOURCE: &str = r#"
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

/// Each block gets its number, and is on both disks when that is said. The kernel keeps silent: its
/// alert of a split brain would stand in the middle of an answer.
const SCRIPT: &str = r#"
loudness=1
ip addr add 10.9.1.$(cat /number)/24 dev eth1
mkdir -p /var/lib/drbd /var/lock /var/run/drbd /run/lock
drbdadm up r0
block() { echo "$2 $1" | dd of=/dev/drbd0 bs=4096 seek=$1 conv=notrunc,fsync 2>/dev/null; }
blocks() { n=0; while n=$((n + 1)) && block $n $1; do say "$1 $n"; done; }
words() { dd if=/dev/drbd0 bs=4096 count=$1 2>/dev/null | tr -d '\000'; }
"#;

/// The programs of DRBD, and the library that they need.
fn programs() -> Vec<(&'static str, PathBuf)> {
    let root = cache().join("drbd");
    // Knows the packages afterwards.
    Processor::X86.parts();
    if !root.exists() {
        let packages = ["drbd-utils", "libc6"];
        Apt::for_pc().unpack(&packages, &root).unwrap_or_else(|why| panic!("no DRBD: {why}"));
    }
    let files = [
        "sbin/drbdadm",
        "sbin/drbdsetup",
        "sbin/drbdmeta",
        "lib/drbd/drbdadm-84",
        "lib/drbd/drbdsetup-84",
        "lib/x86_64-linux-gnu/libc.so.6",
        "lib64/ld-linux-x86-64.so.2",
    ];
    files.map(|file| (file, root.join(file))).to_vec()
}

/// The machines, with the kernel's own DRBD, or with the modules of DRBD 9 in `$LATIDO_DRBD9`.
fn machines() -> Site {
    let (mut programs, mut drivers) = (programs(), vec!["crc32c_generic", "virtio_blk"]);
    let (mut script, mut resource) = (SCRIPT.to_owned(), RESOURCE.to_owned());
    if let Some(folder) = std::env::var_os("LATIDO_DRBD9") {
        drivers.extend(["lru_cache", "libcrc32c"]);
        // A kernel that is new enough has the first one itself.
        let modules = ["handshake.ko", "drbd.ko", "drbd_transport_tcp.ko"];
        let paths = modules.map(|module| (module, PathBuf::from(&folder).join(module)));
        programs.extend(paths.into_iter().filter(|(_, path)| path.exists()));
        script.insert_str(
            0,
            "for one in handshake drbd drbd_transport_tcp; do insmod /$one.ko; done",
        );
        resource = resource.replace("fencing resource-only;", "");
        resource = resource.replace("protocol C;", "protocol C; fencing resource-only;");
    } else {
        drivers.push("drbd");
    }
    Site::new(&Kit {
        config: CONFIG,
        drivers: &drivers,
        script: &script,
        programs: &programs,
        texts: &[("etc/drbd.conf", &resource)],
        disk: 32 << 20,
        ..Kit::default()
    })
}

/// Both daemons at work, and both disks the same.
fn pair() -> Site {
    let site = machines();
    for machine in &site.machines {
        let (code, said) = machine.run("drbdadm create-md --force r0 && drbdadm adjust r0");
        assert_eq!(code, 0, "{said}");
    }
    let line = "await connected eval 'drbdadm cstate r0 | grep -q Connected' && \
                drbdadm new-current-uuid --clear-bitmap r0/0";
    let (code, said) = site.machines[0].run(line);
    assert_eq!(code, 0, "{said}");
    site.machines.iter().for_each(up);
    site.met();
    site.until(0, "the owner of the data", |status| owner(status) == NODES[0]);
    site
}

/// Who works with the data, as a node has it.
fn owner(status: &Value) -> &str {
    let group = &status["groups"][1];
    let runs = group["state"] == "running";
    group["owner"].as_str().filter(|_| runs).unwrap_or_default()
}

/// What a node tells of its data.
fn quality(status: &Value) -> &str {
    let conditions = status["conditions"].as_array().map_or(&[][..], Vec::as_slice);
    let data = conditions.iter().find(|condition| condition["name"] == "drbd:r0");
    data.and_then(|data| data["state"].as_str()).unwrap_or_default()
}

fn run(site: &Site, node: usize, line: &str) -> String {
    let (code, said) = site.machines[node].run(line);
    assert_eq!(code, 0, "{}: {line}: {said}\n{}", NODES[node], site.log(node));
    said
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn every_write_survives_a_power_cut_and_the_group_returns_when_all_is_copied() {
    let mut site = pair();
    run(&site, 0, "blocks written &");
    site.machines[0].until("written 30", LONG);
    site.machines[0].cut();
    let console = site.machines[0].console();
    let (whole, _) = console.rsplit_once('\n').expect("lines");
    let acknowledged = whole.lines().filter(|line| line.starts_with("MARK written")).count();
    site.until(1, "the owner of the data", |status| owner(status) == NODES[1]);
    let there = run(&site, 1, &format!("words {}", acknowledged + 1));
    let words: Vec<&str> = there.lines().collect();
    for number in 1..=acknowledged {
        assert!(words.contains(&&*format!("written {number}")), "{number} of {acknowledged}");
    }
    // More than can be copied within the delay of a failback.
    run(&site, 1, "dd if=/dev/urandom of=/dev/drbd0 bs=1M seek=1 count=16 conv=notrunc,fsync");
    let sum = run(&site, 1, "md5sum </dev/drbd0");
    site.boot(0);
    let status = site.until(0, "told that its data is old", |status| quality(status) == "bad");
    assert_ne!(owner(&status), NODES[0], "{status:#}");
    site.until(0, "the owner again", |status| owner(status) == NODES[0]);
    assert_eq!(run(&site, 0, "md5sum </dev/drbd0"), sum, "all of it was copied before");
    let log = site.log(0);
    assert!(!log.contains("start failed"), "it was not tried too early: {log}");
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn the_handler_outdates_the_peer_over_the_serial_line_and_it_is_never_promoted() {
    let mut site = pair();
    let logged = |site: &Site, node: usize, words: &str| {
        site.until(node, words, |_| site.log(node).contains(words));
    };
    let disks = |site: &Site, node: usize, states: &str| {
        site.until(node, states, |_| run(site, node, "drbdadm dstate r0").contains(states));
    };
    site.lan.cut(true);
    site.crossover.cut(true);
    logged(&site, 0, "handler ends with 4");
    disks(&site, 0, "UpToDate/Outdated");
    disks(&site, 1, "Outdated/");
    run(&site, 0, "block 7 alone");
    assert_eq!(site.machines[0].run("latido standby --group data").0, 1);
    site.isolate(false);
    site.until(1, "copied", |status| quality(status) == "good");

    // The owner dies, and returns with only the serial line, while the other node has written.
    site.machines[0].cut();
    site.until(1, "the owner of the data", |status| owner(status) == NODES[1]);
    logged(&site, 1, "handler ends with 5");
    run(&site, 1, "block 7 later");
    site.lan.cut(true);
    site.crossover.cut(true);
    site.machines[0].power_on();
    site.machines[0].until("end", super::START);
    // Then its metadata is marked.
    run(&site, 0, "drbdadm down r0");
    up(&site.machines[0]);
    logged(&site, 0, "marked as outdated");
    run(&site, 0, "drbdadm up r0");
    disks(&site, 0, "Outdated/");
    site.machines[1].cut();
    logged(&site, 0, "its data is outdated");
    assert!(run(&site, 0, "drbdadm role r0").starts_with("Secondary"));
}

/// Both write without each other, and meet again: the one that runs the group then.
fn split(site: &Site) -> usize {
    site.isolate(true);
    for node in [0, 1] {
        site.until(node, "an owner", |status| owner(status) == NODES[node]);
        run(site, node, &format!("block 7 {}", NODES[node]));
    }
    site.isolate(false);
    for node in [0, 1] {
        site.until(node, "told of both decisions", shown);
    }
    // Until the other one has let go and says that its data is worse, the group may still move.
    let status = site.until(0, "of one mind with the other node", |status| {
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

/// Whether a node names both ways out of a split.
fn shown(status: &Value) -> bool {
    let problems = status["problems"].to_string();
    [0, 1].iter().all(|node| problems.contains(&decision(*node)))
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn data_that_both_have_written_is_shown_and_one_side_chosen() {
    let site = pair();
    // The data is kept of the node that goes on with the group, and then of the other one.
    for goes_on in [true, false] {
        let runs = split(&site);
        let kept = if goes_on { runs } else { 1 - runs };
        let lost = 1 - kept;
        let order = decision(kept);
        if !goes_on {
            let (code, said) = site.machines[lost].run(&format!("{order} --yes-really"));
            assert!(code == 1 && said.contains("latido stop --group data"), "{said}");
            run(&site, lost, "latido stop --group data");
        }
        let (code, said) = site.machines[lost].run(&order);
        assert!(code == 1 && said.contains("drbdadm connect --discard-my-data r0"), "{said}");
        for node in [lost, kept] {
            run(&site, node, &format!("{order} --yes-really"));
        }
        for node in [lost, kept] {
            site.until(node, "good again", |status| quality(status) == "good" && !shown(status));
        }
        if !goes_on {
            run(&site, lost, "latido start --group data");
        }
        for node in [kept, lost] {
            let status = site.until(node, "told of an owner", |status| !owner(status).is_empty());
            if owner(&status) != NODES[node] {
                run(&site, 1 - node, "latido standby --group data");
                site.until(node, "the owner", |status| owner(status) == NODES[node]);
            }
            assert!(run(&site, node, "words 8").contains(&format!("{} 7", NODES[kept])));
        }
    }
}
