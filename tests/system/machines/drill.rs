//! The drill's last step, in which a watchdog really resets one machine while the other serves.
use super::board::Board;
use super::site::{Kit, LONG, NODES, Site, up};
use std::time::Instant;

const WATCHDOG: &str = r#"
[quorum]
rule = "assume-dead"
[watchdog]
device = "/dev/watchdog0"
timeout = "20s"
"#;

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn the_drill_resets_its_machine_while_the_peer_serves() {
    let mut site = Site::new(&Kit {
        boards: [Board::Pc, Board::Pc],
        config: WATCHDOG,
        drivers: &["i6300esb", "softdog"],
        hardware: &["-device", "i6300esb"],
        ..Kit::default()
    });
    site.machines.iter().for_each(up);
    site.met();
    let begun = Instant::now();
    let (code, said) = site.machines[0].run("latido drill --yes-really reset >/tmp/drill 2>&1 &");
    assert_eq!(code, 0, "{said}");
    site.machines[0].until_it_ends(LONG);
    assert!(site.machines[0].watchdog_fired(), "{:?}", site.machines[0].events());
    // The group moved before the reset. The drill's earlier switchover and failback may be too
    // quick to be seen.
    let owners = site.owners(begun);
    assert!(owners.starts_with(&NODES) && owners.ends_with(&NODES), "{owners:?}");
    let back = site.machines[0].cut();
    site.boot(0);
    site.met();
    assert_eq!(site.owners(back), NODES[1..], "who comes back takes nothing");
}
