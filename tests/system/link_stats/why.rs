//! The diagnosis in the event for a dead peer.
use super::scene::{Links, running};
use crate::world::{Scene, node_of};
use latido_lab::cable::CableEnd;
use latido_lab::{CROSSOVER, LAN, Switch};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Waits until `laptop` reports this cause for `pi` in its status, events and log.
fn wait_diagnosis(scene: &Scene, from: usize, cause: &str, words: &[&str]) {
    scene.wait_status("laptop", format!("pi is silent because: {cause}"), |status| {
        let pi = node_of(status, "pi")?;
        let why = &pi["why"];
        let text = why["text"].as_str()?;
        let events = status["events"].as_array()?;
        let reported = events.iter().any(|event| event["cause"] == cause && event["text"] == text);
        let words = words.iter().all(|word| text.contains(word));
        (pi["state"] == "dead" && why["cause"] == cause && reported && words).then_some(())
    });
    scene.logged("laptop", from, &["no valid heartbeat from node pi: "]);
    let (code, screen) = scene.latido("laptop", &["status"]);
    assert!(code == 0 && screen.contains("no valid heartbeat from node pi: "), "{screen}");
}

fn scene() -> (Scene, usize) {
    let scene = running(Switch::Bridge, Links::All, 100);
    let from = scene.log("laptop").len();
    (scene, from)
}

#[test]
fn a_stopped_daemon_on_a_running_machine_is_diagnosed_as_hung() {
    let (scene, from) = scene();
    scene.node("pi").freeze();
    wait_diagnosis(&scene, from, "hung", &["still responds", "10.77."]);
    // The diagnosis is cleared once the peer is back.
    scene.node("pi").thaw();
    scene.met();
    let status = scene.status("laptop");
    assert!(node_of(&status, "pi").expect("pi")["why"].is_null(), "{status}");
}

#[test]
fn a_firewall_is_suspected_before_a_hung_daemon() {
    let scene = running(Switch::Bridge, Links::Lan, 100);
    let from = scene.log("laptop").len();
    // Like a distribution's default firewall: only allowed services and replies are accepted.
    let rules = "table inet filter { chain input { type filter hook input priority 0; policy drop; \
                 iif lo accept; ct state established,related accept; ip protocol icmp accept; }; }";
    for node in ["pi", "laptop"] {
        scene.nft(node, rules);
    }
    let words = ["still responds", "Usually a firewall", "UDP port 694", "ufw allow 694/udp"];
    wait_diagnosis(&scene, from, "hung", &words);
    let (_, screen) = scene.latido("laptop", &["status"]);
    assert!(!screen.contains("powered off"), "{screen}");
}

#[test]
fn a_machine_without_power_is_silent_on_every_path() {
    let (scene, from) = scene();
    scene.cut_power("pi");
    wait_diagnosis(
        &scene,
        from,
        "silent",
        &["answers neither ICMP nor ARP", "1 of 1 reference hosts"],
    );
}

#[test]
fn a_pulled_cable_is_diagnosed() {
    let (scene, from) = scene();
    scene.lab.set_cables(CROSSOVER, false).unwrap();
    scene.logged("laptop", from, &["link eth1 broadcast is lost here"]);
    scene.cut_serial(true);
    // Split the LAN without a loss of carrier. The gateway still answers there.
    scene.lab.split(LAN, true).unwrap();
    wait_diagnosis(&scene, from, "carrier", &["no carrier on eth1 broadcast"]);
}

#[test]
fn console_output_on_the_serial_line_is_diagnosed() {
    let (scene, from) = scene();
    // pi reboots, and its kernel writes to the serial port.
    scene.cut_power("pi");
    let (cable, end) = (scene.lab.cable(0).expect("a cable"), AtomicBool::new(false));
    cable.set(CableEnd::First, true);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while !end.load(Ordering::Relaxed) {
                cable.inject(
                    CableEnd::Second,
                    b"[    0.000000] Booting Linux on physical CPU 0\r\n\0",
                );
                std::thread::sleep(Duration::from_millis(50));
            }
        });
        // Catch a panic, so that the other thread is stopped even if the test fails.
        let said = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            wait_diagnosis(&scene, from, "noise", &["data arrives on", "but no valid frames"]);
        }));
        end.store(true, Ordering::Relaxed);
        said.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    });
}

#[test]
fn an_isolated_node_diagnoses_its_own_isolation() {
    let (scene, from) = scene();
    let laptop = scene.node("laptop");
    laptop.set_cable(LAN, false).unwrap();
    laptop.set_cable(CROSSOVER, false).unwrap();
    scene.cut_serial(true);
    wait_diagnosis(
        &scene,
        from,
        "us",
        &["0 of 1", "no carrier here on eth0 broadcast", "the fault is local"],
    );
    // The cables return, but the peer is gone meanwhile.
    scene.cut_power("pi");
    laptop.set_cable(LAN, true).unwrap();
    scene.wait_status("laptop", "another diagnosis", |status| {
        node_of(status, "pi")?["why"]["cause"].as_str().filter(|cause| *cause != "us").map(drop)
    });
}
