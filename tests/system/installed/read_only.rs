//! A Pi whose root is an overlay with its changes in memory, as in docs/raspberry-pi.md.
use super::disk::Disk;
use super::lan::{FILE, LAPTOP, Lan, PAIR, PI};
use super::machine::Machine;
use super::manual::page;
use serde_json::Value;

const FORGETS: &str = "a boot would undo";
const CMDLINE: &str = "/boot/firmware/cmdline.txt";

fn power_cycle(lan: &Lan, pi: Machine) -> Machine {
    let pi = lan.power_on(PI, lan.cut_power(PI, pi));
    pi.until_all_is_well();
    pi
}

/// Rotates the key as docs/keys.md says, and returns the output on `pi`.
fn rotate_key(laptop: &Machine, pi: &Machine) -> String {
    let mut output = laptop.succeeds(
        "sudo latido key add >/dev/null
         sudo cat /etc/latido/keys | ssh pi 'sudo tee /etc/latido/keys >/dev/null'",
    );
    output += &pi.does("latido reload");
    for step in ["latido key use 2", "latido key retire 1"] {
        assert!(!laptop.does(step).contains(FORGETS));
        output += &pi.does(step);
    }
    output
}

fn forgotten(node: &Machine) -> Value {
    let status: Value = serde_json::from_str(&node.does("latido status --json")).expect("JSON");
    status["forgotten_at_boot"].clone()
}

#[test]
fn what_a_boot_would_undo_is_named_before_it_is_changed() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    assert!(!laptop.succeeds(PAIR).contains(FORGETS), "a container's overlay does not forget");
    assert_eq!(forgotten(&pi), Value::Null);
    pi.write(CMDLINE, "overlayroot=tmpfs rootwait\n");
    let pi = power_cycle(&lan, pi);

    let purposes = forgotten(&pi).as_array().expect("a list").clone();
    let purposes = Vec::from_iter(purposes.iter().filter_map(|file| file["purpose"].as_str()));
    assert_eq!(purposes, ["configuration", "keys", "state", "program"]);
    let status = pi.does("latido status | tr -s '\\n ' ' '");
    assert!(status.contains("Storage of pi: / is an overlay"), "{status}");
    let doctor = pi.does("latido doctor | grep ' storage '");
    assert!(doctor.starts_with("warning") && !doctor.contains("good"), "{doctor}");

    let asked = pi.run("echo n | script -qec 'latido key add' /dev/null");
    assert!(asked.code == Some(1) && asked.text.contains("Continue?"), "{asked:?}");
    let warning = "pi: warning: / is an overlay that keeps its changes in memory";
    assert_eq!(rotate_key(&laptop, &pi).matches(warning).count(), 3);
    assert_eq!(forgotten(&pi)[1]["changed"], true);
    assert!(pi.does("echo 'a password' | latido page user add ana").contains(warning));

    laptop.write(FILE, &(laptop.config() + "[[sync]]\npaths = [\"/srv/uploads\"]\n"));
    laptop.does("cp /usr/bin/latido /opt/latido && echo >>/opt/latido");
    for (command, file) in [
        ("latido apply --yes", "/srv/uploads"),
        ("latido upgrade --program /opt/latido --dry-run --force", "/usr/bin/latido"),
        ("latido pair ana@pi --dry-run", "/var/lib/latido"),
    ] {
        let output = laptop.succeeds(command);
        let lines = Vec::from_iter(output.lines().filter(|line| line.contains(FORGETS)));
        assert!(
            matches!(lines[..], [it] if it.starts_with(warning) && it.contains(file)),
            "{output}"
        );
    }
}

#[test]
fn the_read_only_pi_of_the_manual_keeps_its_key_and_its_configuration() {
    let (lan, partition) = (Lan::new(), Disk::new());
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.succeeds(PAIR);
    partition.build_in(&pi, "/dev/mmcblk0p3");
    pi.write(CMDLINE, "console=tty1 rootwait\n");
    let manual = page("raspberry-pi.md");
    let (_, block) = manual.split_once("```sh\n# On pi\n").expect("the commands");
    pi.succeeds(block.split("```").next().expect("their end"));
    let pi = power_cycle(&lan, pi);

    pi.does("touch /etc/forgotten");
    laptop.write(FILE, &laptop.config().replace("\"500ms\"", "\"400ms\""));
    let output = laptop.succeeds("latido apply --yes") + &rotate_key(&laptop, &pi);
    assert!(!output.contains(FORGETS), "{output}");
    assert_eq!(forgotten(&pi), Value::Null);
    pi.does("latido doctor | grep '^note .* the program /usr/bin/latido$'");

    let pi = power_cycle(&lan, pi);
    pi.does("test ! -e /etc/forgotten && ! grep '^1 ' /etc/latido/keys");
    assert_eq!(pi.config(), laptop.config());
    laptop.until("moved", || laptop.run("latido switchover --to pi").code == Some(0));
}
