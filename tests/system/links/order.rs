//! Two nodes that list the same links in a different order.
use super::scene::{Cluster, link, toml};
use crate::world::GROUP;
use latido_lab::cable::CableEnd;
use rustix::process::Signal;

#[test]
fn a_different_link_order_is_reported_with_a_fix() {
    let (raw, serial) = (link("ethernet = \"eth1\""), link("serial = \"{serial}\"\nbaud = 115200"));
    let (here, there) = (format!("{raw}{serial}"), format!("{serial}{raw}"));
    let bare = Cluster::new(&here);
    bare.write("laptop", "latido.toml", &toml(&there));
    bare.start_all();
    // While all links work there is no problem, and nothing moves.
    bare.met();
    bare.settled(GROUP, "pi");
    for place in 0..2 {
        bare.wait_link("pi", "laptop", place, "up");
    }
    bare.lab.cable(0).expect("the serial cable").set(CableEnd::First, false);
    bare.lab.cable(0).expect("the serial cable").set(CableEnd::Second, false);
    bare.wait("pi to tell that the order differs", || {
        let screen = unwrapped_status(&bare);
        let reported = screen.contains("a different order") && screen.contains("latido check");
        reported.then_some(())
    });
    bare.settled(GROUP, "pi");
    let files = ["pi", "laptop"].map(|node| bare.path(node, "latido.toml"));
    let (code, text) = checked(&files);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("differ in the order of the links"), "{text}");

    bare.write("laptop", "latido.toml", &toml(&here));
    bare.signal("laptop", Signal::HUP);
    for (node, peer) in [("pi", "laptop"), ("laptop", "pi")] {
        bare.wait_link(node, peer, 0, "up");
        bare.wait_link(node, peer, 1, "down");
    }
    let screen = unwrapped_status(&bare);
    assert!(!screen.contains("a different order"), "{screen}");
    let (code, text) = checked(&files);
    assert!(!text.contains("order of the links"), "{code}: {text}");
    bare.settled(GROUP, "pi");
}

/// Runs `latido check` on both files; returns its exit code and output.
fn checked(files: &[String; 2]) -> (i32, String) {
    let (code, out, err) =
        crate::world::run(&["check", "--config", &files[0], "--config", &files[1]]);
    let all = format!("{out}{err}").split_whitespace().collect::<Vec<_>>().join(" ");
    (code, all)
}

/// The output of `latido status` on pi, without line breaks.
fn unwrapped_status(bare: &Cluster) -> String {
    bare.latido("pi", &["status"]).1.split_whitespace().collect::<Vec<_>>().join(" ")
}
