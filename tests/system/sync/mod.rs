//! Tests of file replication with real daemons and the system's rsync, ssh and sshd.
mod applications;
mod away;
mod conflicts;
mod databases;
mod days;
mod drills;
mod hazards;
mod images;
mod measure;
mod newest;
mod on_purpose;
mod order;
mod paths;
mod scene;
mod single_files;
mod slow;
mod small_site;
mod switchover;
mod takeover;
mod upgrade;
mod ways;

use crate::world;
use latido_lab::Exit;
use std::fs;
use std::path::PathBuf;
use world::{PAIR, SOON, Scene};

/// The `[[sync]]` table of the tests. Each node has its own `/srv`.
const SYNC: &str = "[[sync]]\ngroup = \"web\"\npaths = [\"/srv/www\"]\n";

/// Creates a pair with these extra tables, without starting the daemons.
fn pair(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{tables}"));
    ["pi", "laptop"].iter().for_each(|node| own_disk(&scene, node));
    scene
}

/// Mounts a private `/srv` on a node. This is needed after each boot.
fn own_disk(scene: &Scene, node: &str) {
    let dir = files(scene, node);
    fs::create_dir_all(dir.join("www")).expect("a directory");
    let dir = dir.display().to_string();
    done(scene, node, &["mount", "--bind", &dir, "/srv"]);
}

/// The host path of a node's `/srv`.
fn files(scene: &Scene, node: &str) -> PathBuf {
    scene.lab.node(node).dir().join("srv")
}

/// Starts both daemons, and waits until `pi` owns the group and sends its files.
fn start(scene: &Scene) {
    scene.start_and_settle();
    scene.wait_status("pi", "it sends the files", |status| {
        (status["syncs"][0]["role"] == "sends").then_some(())
    });
}

/// Runs a command on a node. Returns whether it succeeded, and its output.
fn run(scene: &Scene, node: &str, command: &[&str]) -> (bool, String) {
    match scene.lab.node(node).run(command.iter().copied(), SOON) {
        Ok((exit, output)) => (exit == Exit::Code(0), output),
        Err(why) => panic!("{command:?} on {node}: {why}"),
    }
}

/// Runs a command that must succeed, and returns its output.
fn done(scene: &Scene, node: &str, command: &[&str]) -> String {
    let (done, output) = run(scene, node, command);
    assert!(done, "{command:?} on {node}: {output}");
    output
}
