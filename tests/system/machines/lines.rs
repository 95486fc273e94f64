//! The modem lines of a null-modem cable, as a real UART's driver sees them.
use super::board::Board;
use super::site::Site;
use std::time::Instant;

/// Sets the first serial line's modem control register to loopback with its outputs low, so the
/// inputs read low. (No emulated cable carries the modem lines.)
const LOW: &str = "o /b 0x2fc 0x10";
/// Restores the driver's setting.
const HIGH: &str = "o /b 0x2fc 0x0b";

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn dropped_modem_lines_trigger_a_probe_and_move_nothing() {
    let mut site = Site::pair([Board::Virt, Board::Pc]);
    let down = |status: &serde_json::Value| {
        let modem = &status["links"][2]["modem"];
        let count = |key: &str| modem[key].as_array().map_or(0, Vec::len);
        count("wired") - count("up")
    };
    site.until(1, "with all modem lines up", |status| {
        down(status) == 0
            && status["links"][2]["modem"]["up"].as_array().is_some_and(|up| up.len() == 3)
    });
    let dropped = Instant::now();
    site.machines[1].order("human-monitor-command", serde_json::json!({"command-line": LOW}));
    site.until(1, "without modem lines", |status| down(status) == 3);
    let log = site.log(1);
    assert!(log.contains("the peer's modem lines have dropped"), "{log}");
    assert!(log.contains("probing it on all links"), "{log}");
    // The peer responds; otherwise it would be declared dead within this time.
    std::thread::sleep(std::time::Duration::from_secs(5));
    let status =
        site.until(1, "together with its peer", |status| status["nodes"][0]["state"] == "alive");
    assert_eq!(status["groups"][0]["owner"], "alpha");
    site.machines[1].order("human-monitor-command", serde_json::json!({"command-line": HIGH}));
    site.until(1, "with all modem lines up", |status| down(status) == 0);
    site.met();
    assert_eq!(site.owners(dropped), ["alpha"], "nothing has moved");
}
