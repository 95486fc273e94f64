//! Tests of the safety verdict.
use super::*;

fn voter(name: &str) -> VoterFacts {
    VoterFacts {
        name: name.into(),
        witness: false,
        state: NodeState::Alive,
        differs: false,
        other_voters: false,
        doubts: Doubts::default(),
    }
}

/// A healthy cluster with three nodes and one address.
fn basis() -> Basis {
    Basis {
        messages: MessageTable::default(),
        rule: Rule::Majority,
        silencer: Silencer::Gate,
        sealed: true,
        releases: false,
        shared_disk: None,
        addresses: true,
        others: Vec::new(),
        watchdog: false,
        cycled: false,
        hollow: Vec::new(),
    }
}

fn healthy(basis: &Basis) -> Evidence<'_> {
    Evidence {
        messages: MessageTable::default(),
        basis,
        gate: GateCoverage::Everywhere,
        slew: Ok(Slew { ppm: 23 }),
        voters: vec![voter("laptop"), voter("tower")],
        power: Vec::new(),
        in_force: true,
        unsaved: false,
    }
}

fn device(name: &str, test: Test) -> DeviceState {
    DeviceState { name: name.into(), test, ..DeviceState::default() }
}

fn power(test: Test) -> Vec<Power> {
    vec![Power { node: "laptop".into(), devices: vec![device("relay", test)] }]
}

/// A healthy pair under `fencing`.
fn fenced(basis: &Basis) -> Evidence<'_> {
    Evidence { voters: vec![voter("laptop")], power: power(Test::Good), ..healthy(basis) }
}

/// Asserts that the verdict is unsafe for exactly one reason, which matches `what`, `fix` and
/// `urgent`.
fn unsafe_because(evidence: &Evidence<'_>, what: &str, fix: &str, urgent: bool) {
    let judged = judge(evidence);
    assert!(!judged.safe, "{judged:?}");
    assert!(judged.why.contains(what), "{what}: {judged:?}");
    assert_eq!(judged.warnings.len(), 1, "{judged:?}");
    assert!(judged.warnings[0].starts_with(&judged.why), "{judged:?}");
    assert!(judged.warnings[0].contains(fix), "{fix}: {judged:?}");
    assert_eq!(!judged.urgent.is_empty(), urgent, "{judged:?}");
    for text in [&judged.why, &judged.warnings[0]] {
        assert!(judged.messages.get(text).source().is_some(), "{text}");
    }
}

#[test]
fn majority_is_safe_when_everything_is_known_to_be_well() {
    let basis = basis();
    let judged = judge(&healthy(&basis));
    assert!(judged.safe && judged.warnings.is_empty() && judged.urgent.is_empty(), "{judged:?}");
    assert!(judged.why.contains("all 3 voters are reachable and agree"), "{judged:?}");
    assert!(judged.why.contains("each node verifies its own gate"), "{judged:?}");
    let mut late = healthy(&basis);
    late.voters[0].state = NodeState::Late;
    assert!(judge(&late).safe, "it is still heard");
}

#[test]
fn every_single_thing_that_is_not_well_counts() {
    type Change = fn(&mut Evidence<'_>);
    let changes: [(Change, &str, &str, bool); 14] = [
        (
            |it| it.voters[1].state = NodeState::Dead,
            "2 of 3 voters are reachable: tower is",
            "ca",
            false,
        ),
        (
            |it| it.voters[0].state = NodeState::Unknown,
            "laptop has never been seen",
            "and key",
            false,
        ),
        (
            |it| it.voters[0].state = NodeState::Seen,
            "laptop is not receiving this node's heartbeats",
            "cables",
            false,
        ),
        (|it| it.voters[0].state = NodeState::Left, "laptop was stopped", "power", false),
        (
            |it| {
                it.voters[1] =
                    VoterFacts { witness: true, state: NodeState::Dead, ..voter("ground") }
            },
            "witness ground is unreachable",
            "cables",
            false,
        ),
        (
            |it| it.voters[0].other_voters = true,
            "laptop has a different list",
            "restart Latido",
            true,
        ),
        (|it| it.voters[0].differs = true, "laptop has a different configuration", "copy", false),
        (
            |it| it.voters[0].doubts.lied = true,
            "fence device wrongly reported",
            "latido fence",
            true,
        ),
        (|it| it.voters[0].doubts.elsewhere = true, "another machine", "--node", true),
        (|it| it.voters[0].doubts.twins = true, "two machines", "stop or rename one", true),
        (
            |it| it.in_force = false,
            "not every voter has confirmed it",
            "start Latido on each",
            true,
        ),
        (|it| it.unsaved = true, "cannot write this node's state", "free up space", true),
        (|it| it.slew = Ok(Slew { ppm: 83_300 }), "slewed by 8.3 %", "maxslewrate", true),
        (|it| it.slew = Err("EPERM".into()), "clock slew rate (EPERM)", "adjtimex", false),
    ];
    for (change, what, fix, urgent) in changes {
        let basis = basis();
        let mut evidence = healthy(&basis);
        change(&mut evidence);
        unsafe_because(&evidence, what, fix, urgent);
    }
    for ppm in [0, 10_000] {
        let basis = basis();
        assert!(judge(&Evidence { slew: Ok(Slew { ppm }), ..healthy(&basis) }).safe);
    }
    let two = basis();
    let two = Evidence { voters: vec![voter("laptop")], ..healthy(&two) };
    unsafe_because(&two, "with 2 voters, a majority requires both", "a third", false);
}

#[test]
fn an_address_needs_the_gate_or_a_lease_that_waits() {
    let gaps = GateCoverage::Gaps(vec!["eth1: busy".into()]);
    let missing = GateCoverage::Missing("cannot load it: not permitted".into());
    let gated = basis();
    unsafe_because(
        &Evidence { gate: gaps.clone(), ..healthy(&gated) },
        "not attached to eth1",
        "restart",
        true,
    );
    unsafe_because(
        &Evidence { gate: missing.clone(), ..healthy(&gated) },
        "no lease gate",
        "docs",
        false,
    );
    let waiting = Basis { silencer: Silencer::Lifetime, ..basis() };
    for gate in [gaps.clone(), missing.clone(), GateCoverage::Everywhere] {
        let judged = judge(&Evidence { gate, ..healthy(&waiting) });
        assert!(judged.safe && judged.why.contains("every lease waits"), "{judged:?}");
    }
    // Under `fencing`, a node that does not silence itself is powered off.
    let fencing = Basis { rule: Rule::Fencing, ..basis() };
    for gate in [gaps, missing] {
        assert!(judge(&Evidence { gate, ..fenced(&fencing) }).safe);
    }
    let none = Basis { addresses: false, ..basis() };
    assert!(judge(&Evidence { gate: GateCoverage::Unneeded, ..healthy(&none) }).safe);
    // An unknown state does not count as safe.
    assert!(!judge(&Evidence { gate: GateCoverage::Unneeded, ..healthy(&gated) }).safe);
}

#[test]
fn what_is_no_address_needs_a_watchdog_or_a_power_fence() {
    let others = vec!["httpd".to_owned(), "disk".to_owned()];
    let with = Basis { others: others.clone(), ..basis() };
    unsafe_because(&healthy(&with), "nothing stops httpd and 1 more", "watchdog", false);
    let watched = Basis { watchdog: true, ..with.clone() };
    assert!(judge(&healthy(&watched)).safe);
    let released = Basis { releases: true, ..watched };
    unsafe_because(
        &healthy(&released),
        "httpd and 1 more may run on two nodes",
        "stop_failure",
        false,
    );
    let fencing = Basis { rule: Rule::Fencing, ..with };
    assert!(judge(&fenced(&fencing)).safe);
    let released = Basis { releases: true, ..basis() };
    assert!(judge(&healthy(&released)).safe, "the gate silences an address that cannot be removed");
}

#[test]
fn fencing_is_as_safe_as_its_devices() {
    let basis = Basis { rule: Rule::Fencing, ..basis() };
    let judged = judge(&fenced(&basis));
    assert!(judged.safe && judged.why.contains("passed its self-test"), "{judged:?}");
    let with = |power| Evidence { power, ..fenced(&basis) };
    let failed = Test::Failed("no route to it".into());
    let what = "no device could fence it (relay: no route to it)";
    unsafe_because(&with(power(failed.clone())), what, "check the device", false);
    unsafe_because(
        &with(power(Test::Pending)),
        "relay: its self-test has not finished",
        "check",
        false,
    );
    unsafe_because(&with(Vec::new()), "none is configured", "device", false);
    let mut second = power(failed);
    second[0].devices.push(device("board", Test::Good));
    assert!(judge(&with(second)).safe, "one that works is enough");
    let hollow = vec![("stonith null".to_owned(), "it is a test agent and does not cut power")];
    let dummy = Basis { hollow, ..basis.clone() };
    unsafe_because(&fenced(&dummy), "stonith null cannot confirm power-off", "outlet", false);
    // A silent node does not make the cluster unsafe: that is what fence devices are for.
    let mut silent = fenced(&basis);
    silent.voters[0].state = NodeState::Dead;
    assert!(judge(&silent).safe);
}

#[test]
fn assume_dead_and_open_frames_are_never_safe() {
    let rule = Basis { rule: Rule::AssumeDead, ..basis() };
    unsafe_because(&healthy(&rule), "all links between the nodes fail", "third voter", false);
    let open = Basis { sealed: false, ..basis() };
    unsafe_because(&healthy(&open), "frames are not authenticated", "keygen", false);
    assert!(!judge(&healthy(&Basis::default())).safe, "nothing is known");
}

#[test]
fn all_that_stands_against_it_is_told_most_important_first() {
    let basis = Basis { sealed: false, others: vec!["httpd".into()], ..basis() };
    let mut evidence = healthy(&basis);
    evidence.voters[0].state = NodeState::Dead;
    evidence.slew = Ok(Slew { ppm: 50_000 });
    let judged = judge(&evidence);
    assert_eq!(judged.warnings.len(), 4, "{judged:?}");
    assert!(judged.why.contains("laptop is unreachable"), "{judged:?}");
    assert_eq!(judged.urgent.len(), 1, "{judged:?}");
}
