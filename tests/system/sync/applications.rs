//! Random days of real applications (`applications.sh`) over a slow link. After each power cut,
//! restore and resolution their own checks pass, and nothing is missing that had been copied.
use super::days::play_days;
use super::on_purpose::follow_recipe;
use super::scene::{Files, other};
use crate::world::{NODES, ms};
use latido_sim::random::Random;
use std::fs;

const REDIS: &str = r#"{ run = ["/usr/bin/redis-server", "--port", "0", "--dir", "/srv/ftp",
    "--unixsocket", "/srv/redis.sock", "--appendonly", "yes", "--loglevel", "warning"] }"#;
const CUTS: usize = 2;

#[test]
fn git_redis_and_a_maildir_survive_random_days() {
    play_days(play);
}

/// The last round of work that a node has.
fn rounds(files: &Files, node: &str) -> u64 {
    let text = fs::read_to_string(files.disk(node, "done")).expect("it is never missing");
    text.trim().parse().expect("a number")
}

fn check(files: &Files, node: &str, least: u64) {
    files.sh(node, "bash applications check");
    assert!(rounds(files, node) >= least, "{node} has lost round {least}");
}

fn play(seed: u64) {
    let (files, mut random) = (&Files::with_resource(REDIS), Random::new(seed));
    for node in NODES {
        files.scene.write(node, "disk/applications", include_str!("applications.sh"));
    }
    files.sh("pi", "bash applications init; mkdir backup; cp -a ftp backup");
    files.has("laptop", "done", Some("1\n"));
    for _ in 0..CUTS {
        let copied = cut_while_busy(files, &mut random);
        let owner = files.calm();
        check(files, owner, copied);
        let kept = NODES[random.index(2)];
        println!("day {seed}: {copied} rounds copied, {owner} serves, {kept} is kept");
        files.resolve(owner, &["--keep", kept]);
        check(files, files.calm(), copied);
    }
    if random.chance(500_000) {
        let owner = files.calm();
        let backup = files.scene.lab.node("pi").dir().join("disk/backup").display().to_string();
        follow_recipe(files, owner, "Restore a backup", &[("/backup", &backup)]);
        files.has(other(owner), "done", Some("1\n"));
        let owner = files.calm();
        files.cut(owner);
        files.scene.settled("ftp", other(owner));
        check(files, other(owner), 1);
    }
}

/// Cuts the owner's power, or that of both, and lets the standby serve. Returns what it has.
fn cut_while_busy(files: &Files, random: &mut Random) -> u64 {
    let owner = files.calm();
    let (standby, before) = (other(owner), rounds(files, owner));
    files.slow_down(owner, "40mbit");
    files
        .sh(owner, &format!("setsid -f bash applications work {} >log 2>&1", random.below(30_000)));
    let wanted = before + random.between(1, 8);
    files.scene.wait(format!("round {wanted} to be copied"), || {
        assert_eq!(fs::read_to_string(files.disk(owner, "../log")).expect("its output"), "");
        (rounds(files, standby) >= wanted).then_some(())
    });
    // The cut falls anywhere in a transfer.
    std::thread::sleep(ms(random.below(1500)));
    let copied = rounds(files, standby);
    if random.chance(200_000) {
        files.blackout();
        files.serve_when_unsure();
        files.boot(standby);
    } else {
        files.cut(owner);
    }
    files.scene.settled("ftp", standby);
    check(files, standby, copied);
    files.boot(owner);
    copied
}
