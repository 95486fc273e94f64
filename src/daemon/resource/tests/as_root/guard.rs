//! Tests that addresses are restored, but only by a node that may hold them, and only behind the
//! lease gate.
use super::*;
use latido_config::Rule;
use latido_platform::clock;
use latido_platform::gate::{Gate, Tag, Ungated};
use std::sync::atomic::AtomicBool;

/// Removes an address as soon as it appears, until dropped.
struct AddressRemover(Arc<AtomicBool>, Option<std::thread::JoinHandle<u32>>);

impl AddressRemover {
    fn of(text: &'static str) -> AddressRemover {
        let end = Arc::new(AtomicBool::new(false));
        let seen = Arc::clone(&end);
        let thread = std::thread::spawn(move || {
            let (mut socket, mut times) = (NetlinkSocket::open().expect("netlink"), 0);
            while !seen.load(Ordering::Relaxed) {
                for there in socket.addresses().expect("a list") {
                    if there.address == ip(text) {
                        times += u32::from(socket.delete_address(&there).expect("deleted"));
                    }
                }
                std::thread::sleep(Duration::from_micros(300));
            }
            times
        });
        AddressRemover(end, Some(thread))
    }

    fn end(&mut self) -> u32 {
        self.0.store(true, Ordering::Relaxed);
        self.1.take().map_or(0, |thread| thread.join().expect("no panic"))
    }
}

/// Asserts that the address stays absent for long enough that any pending restore would finish.
fn stays_away(lab: &mut Lab, text: &str) {
    let begin = Instant::now();
    while begin.elapsed() < Duration::from_millis(600) {
        assert!(lab.find(text).is_none(), "it came back");
        std::thread::sleep(Duration::from_micros(500));
    }
}

#[test]
fn what_is_stopped_while_it_is_deleted_and_put_back_stays_away() {
    let mut lab = Lab::new();
    lab.run(vec![address("192.168.7.20")]);
    let mut times = 0;
    for _ in 0..5 {
        assert_eq!(lab.start(), Outcome::Running);
        let mut remover = AddressRemover::of("192.168.7.20");
        std::thread::sleep(Duration::from_millis(60));
        assert_eq!(lab.stop(), Outcome::Stopped);
        times += remover.end();
        stays_away(&mut lab, "192.168.7.20");
    }
    assert!(times > 5, "it was put back {times} times before the stops");
}

#[test]
fn what_is_taken_away_in_the_middle_of_a_stop_is_not_put_back() {
    let mut lab = Lab::new();
    let slow = lab.script("slow", "case $action in stop) sleep 1;; esac", Duration::from_secs(9));
    lab.run(vec![address("192.168.7.20"), slow]);
    assert_eq!(lab.start(), Outcome::Running);
    let job = lab.ask(Resources::stop);
    // The engine confirms ownership until all has stopped, so existing addresses are renewed.
    std::thread::sleep(Duration::from_millis(500));
    let there = lab.find("192.168.7.20").expect("stopped last");
    assert!(lab.socket.delete_address(&there).expect("deleted"));
    stays_away(&mut lab, "192.168.7.20");
    assert_eq!(lab.outcome(job), Outcome::Stopped);
    assert_eq!(lab.start(), Outcome::Running);
    let there = lab.find("192.168.7.20").expect("there");
    assert!(lab.socket.delete_address(&there).expect("deleted"));
    wait_until("it is guarded again", || lab.find("192.168.7.20").is_some());
    assert_eq!(lab.stop(), Outcome::Stopped);
}

#[test]
fn what_nobody_vouches_for_any_more_is_not_put_back() {
    let mut lab = Lab::new();
    lab.run(vec![address("192.168.7.20")]);
    assert_eq!(lab.start(), Outcome::Running);
    let mut remover = AddressRemover::of("192.168.7.20");
    std::thread::sleep(Duration::from_millis(60));
    lab.deadlines[0].store(clock::now().micros(), Ordering::Relaxed);
    std::thread::sleep(Duration::from_millis(60)); // the iteration in progress
    remover.end();
    stays_away(&mut lab, "192.168.7.20");
    assert_eq!(lab.stop(), Outcome::Stopped);
}

#[test]
fn an_address_waits_for_the_next_engine_but_not_past_its_deadline() {
    for (left_ms, lifetimes) in [(1_900, 0..=1), (3_900, 2..=3), (60_000, 4..=5)] {
        let mut lab = Lab::new();
        lab.run(vec![address("192.168.7.20")]);
        assert_eq!(lab.start(), Outcome::Running);
        lab.deadlines[0].store(clock::now().micros() + left_ms * 1000, Ordering::Release);
        lab.resources.take().expect("running").cut_off();
        let seconds = lab.find("192.168.7.20").expect("it stays").lifetime.valid;
        assert!(lifetimes.contains(&seconds), "{seconds} s with {left_ms} ms left");
    }
}

/// Deletes and recreates the test's veth pair.
fn exchange(lab: &mut Lab, pause: Duration) {
    lab.socket.delete_link(lab.veth).expect("deleted");
    std::thread::sleep(pause);
    let kind = LinkKind::Veth { peer: "peer0", peer_namespace: None };
    // Create another interface in between, so that the index differs.
    let other = LinkKind::Veth { peer: "other1", peer_namespace: None };
    lab.socket.add_link("other0", other).expect("a cable");
    lab.veth = lab.socket.add_link("veth0", kind).expect("a cable");
    lab.peer = lab.socket.link("peer0").expect("asked").expect("there").index;
    plug_in(&mut lab.socket, [lab.veth, lab.peer]);
}

fn on_veth0(mut wanted: Resource, virtual_mac: Option<[u8; 6]>) -> Resource {
    if let ResourceSpec::Address(address) = &mut wanted.kind {
        address.interface = Some("veth0".into());
        address.virtual_mac = virtual_mac;
    }
    wanted
}

#[test]
fn an_interface_that_goes_and_returns_gets_its_addresses_back() {
    let mut lab = Lab::new();
    let mac = Some([2, 0, 1, 2, 3, 4]);
    let mut wanted = vec![
        on_veth0(address("192.168.7.20"), None),
        on_veth0(address("192.168.7.21"), mac),
        on_veth0(address("fd00:7::20"), None),
    ];
    for resource in &mut wanted {
        if let ResourceSpec::Address(address) = &mut resource.kind {
            address.prefix = Some(if address.address.is_ipv4() { 24 } else { 64 });
        }
    }
    lab.run(wanted);
    assert_eq!(lab.start(), Outcome::Running);
    for pause in [Duration::ZERO, Duration::from_millis(900)] {
        exchange(&mut lab, pause);
        let other = lab.socket.link("other0").expect("asked").expect("there").index;
        lab.socket.delete_link(other).expect("deleted");
        wait_until("all are back", || {
            let there = ["192.168.7.20", "192.168.7.21", "fd00:7::20"].map(|one| lab.find(one));
            there.iter().all(Option::is_some)
        });
        let found = lab.find("192.168.7.20").expect("there");
        assert_eq!(found.index, lab.veth);
        let there = lab.find("192.168.7.21").expect("there").index;
        let link = lab.socket.link_by_index(there).expect("asked").expect("there");
        assert_eq!((link.mac, link.parent), (mac, Some(lab.veth)));
    }
    assert_eq!(lab.stop(), Outcome::Stopped);
    let links = lab.socket.links().expect("a list");
    assert!(!links.iter().any(latido_platform::virtual_mac::is_ours), "{links:?}");
}

#[test]
fn a_virtual_mac_that_somebody_switches_off_or_removes_returns() {
    let mut lab = Lab::new();
    let answers_for = |lab: &mut Lab| {
        let setting = netlink::Ipv4Setting::ArpIgnore;
        lab.socket.ipv4_setting(lab.veth, setting).expect("asked")
    };
    let before = answers_for(&mut lab);
    let mut wanted = vec![
        on_veth0(address("192.168.7.20"), Some([2, 0, 1, 2, 3, 4])),
        on_veth0(address("fd00:7::20"), Some([2, 0, 1, 2, 3, 5])),
    ];
    wanted.iter_mut().for_each(|one| {
        if let ResourceSpec::Address(address) = &mut one.kind {
            address.prefix = Some(if address.address.is_ipv4() { 24 } else { 64 });
        }
    });
    lab.run(wanted);
    assert_eq!(lab.start(), Outcome::Running);
    for text in ["192.168.7.20", "fd00:7::20"] {
        let index = lab.find(text).expect("there").index;
        for _ in 0..3 {
            lab.socket.set_up(index, false).expect("switched off");
            wait_until("it is on again, with its address", || {
                let link = lab.socket.link_by_index(index).expect("asked").expect("there");
                link.up && lab.find(text).is_some_and(|there| there.index == index)
            });
        }
        lab.socket.delete_link(index).expect("deleted");
        wait_until("it is back", || lab.find(text).is_some());
    }
    assert_ne!(answers_for(&mut lab), before, "only the virtual MAC answers for its address");
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert_eq!(answers_for(&mut lab), before, "as if nobody had removed anything");
}

#[test]
fn a_virtual_mac_of_a_former_configuration_is_removed() {
    let mut lab = Lab::new();
    let ours = |lab: &mut Lab| {
        let links = lab.socket.links().expect("a list");
        links.iter().filter(|link| latido_platform::virtual_mac::is_ours(link)).count()
    };
    lab.run(vec![on_veth0(address("192.168.7.20"), Some([2, 0, 1, 2, 3, 4]))]);
    assert_eq!(lab.start(), Outcome::Running);
    assert_eq!(ours(&mut lab), 1);
    let found = lab.find("192.168.7.20").expect("there");
    assert_eq!(found.prefix, 32, "veth0 leads to that network itself");
    drop(lab.resources.take()); // as if the daemon was killed
    lab.run(vec![on_veth0(address("192.168.7.20"), None)]);
    assert_eq!(lab.start(), Outcome::Running);
    assert_eq!(lab.find("192.168.7.20").map(|one| one.index), Some(lab.veth));
    assert_eq!(ours(&mut lab), 0);
    assert_eq!(lab.stop(), Outcome::Stopped);
}

/// With the gate the address is already silenced, and is removed at its next lifetime renewal.
#[test]
fn an_address_that_nobody_vouches_for_is_removed_with_the_gate_and_without() {
    for gated in [false, true] {
        let mut lab = Lab::new();
        lab.run(vec![address("192.168.7.20")]);
        if gated {
            lab.resources.as_ref().expect("running").trust_gate(&Ungated::default());
        }
        assert_eq!(lab.start(), Outcome::Running);
        lab.deadlines[0].store(clock::now().micros(), Ordering::Release);
        let begin = Instant::now();
        while lab.find("192.168.7.20").is_some() {
            assert!(begin.elapsed() < Duration::from_secs(2), "it stays");
            std::thread::sleep(Duration::from_millis(1));
        }
        stays_away(&mut lab, "192.168.7.20");
        lab.deadlines[0].store(FOREVER, Ordering::Release);
        while lab.find("192.168.7.20").is_none() {
            assert!(begin.elapsed() < Duration::from_secs(9), "it does not come back");
            std::thread::sleep(Duration::from_millis(1));
        }
        assert_eq!(lab.stop(), Outcome::Stopped);
    }
}

#[test]
fn no_address_appears_on_a_new_interface_before_the_gate_stands_there() {
    let mut lab = Lab::new();
    let mut wanted = on_veth0(address("192.168.7.20"), None);
    if let ResourceSpec::Address(address) = &mut wanted.kind {
        address.prefix = Some(24);
    }
    lab.run(vec![wanted]);
    let tag = Tag::of(b"the gate of this test");
    let gate = Gate::open(tag, &[vec![ip("192.168.7.20")]]).expect("needs CAP_BPF");
    let cover = gate.cover();
    assert!(cover.wait(Duration::from_secs(5)), "it works");
    lab.resources.as_ref().expect("running").wait_for(cover);
    assert_eq!(lab.start(), Outcome::Running);
    // A gate whose thread has exited is never attached to a new interface.
    drop(gate);
    exchange(&mut lab, Duration::ZERO);
    stays_away(&mut lab, "192.168.7.20");
    assert_eq!(lab.stop(), Outcome::Stopped);
    latido_platform::gate::sweep(tag).expect("swept");
}

#[test]
fn a_claim_is_judged_by_what_ownership_rests_on() {
    use crate::claim::{RivalClaim, meaning};
    let mut lab = Lab::new();
    let ResourceSpec::Address(mut wanted) = address("192.168.7.20").kind else {
        panic!("an address")
    };
    let claim = RivalClaim { mac: [2, 0, 0, 0, 0, 9], more: 3 };
    let mut said = |wanted: &AddressConfig, rule, heard| {
        let plan = crate::address::resolve(&mut lab.socket, wanted, &[]).expect("a plan");
        meaning(claim, &plan, rule, heard)
    };
    for rule in [Rule::Majority, Rule::Fencing] {
        let text = said(&wanted, rule, false);
        assert!(
            text.contains("02:00:00:00:00:09") && text.contains("excludes another owner"),
            "{text}"
        );
        assert!(text.contains("at least 3 more times"), "{text}");
    }
    let text = said(&wanted, Rule::AssumeDead, false);
    assert!(text.contains("the peer also owns the group"), "{text}");
    let text = said(&wanted, Rule::AssumeDead, true);
    assert!(text.contains("the peer is reachable") && !text.contains("links are down"), "{text}");
    wanted.virtual_mac = Some(claim.mac);
    let text = said(&wanted, Rule::Majority, true);
    assert!(text.contains("the peer also has the address"), "{text}");
}
