//! The enumeration of faults at a small site (tests/sim/proof.md).
use latido_sim::site::{SiteBounds, SiteData, SiteLayout, replay, search};
use std::ops::ControlFlow::{Break, Continue};
use std::time::Instant;

fn variable(name: &str) -> Option<u8> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

/// More than these are rarely of different kinds.
const MOST_VIOLATIONS: usize = 100;

/// The kinds of site. `LATIDO_SITE` selects among them.
fn sites() -> Vec<(SiteData, SiteLayout)> {
    let layouts = [SiteLayout::Lan, SiteLayout::Serial, SiteLayout::NoRouter];
    let sites = [SiteData::Disk, SiteData::Files].map(|data| layouts.map(|layout| (data, layout)));
    let only = std::env::var("LATIDO_SITE").unwrap_or_default();
    sites.into_iter().flatten().filter(|it| format!("{it:?}").contains(&only)).collect()
}

/// Searches each kind of site in a thread of its own, and prints the sizes.
fn search_all(faults: u8, hasty: u8) {
    let run = |(data, layout)| {
        let (bounds, begun) = (SiteBounds { data, layout, faults, hasty }, Instant::now());
        let mut violations = Vec::new();
        let counts = search(bounds, |violation| {
            println!("{}", violation.what);
            violations.push(violation);
            if violations.len() < MOST_VIOLATIONS { Continue(()) } else { Break(()) }
        });
        println!("{bounds:?}: {counts:?}, {:.0?}", begun.elapsed());
        violations
    };
    let violations = std::thread::scope(|scope| {
        let threads = Vec::from_iter(sites().into_iter().map(|it| scope.spawn(move || run(it))));
        Vec::from_iter(threads.into_iter().flat_map(|it| it.join().expect("no panic")))
    });
    assert!(violations.is_empty(), "{}", violations[0]);
}

#[test]
#[ignore = "plays the sequence in LATIDO_SITE_STORY"]
fn one_story() {
    let story = std::env::var("LATIDO_SITE_STORY").expect("LATIDO_SITE_STORY is set");
    for (data, layout) in sites() {
        replay(data, layout, &story).unwrap_or_else(|violation| panic!("{violation}"));
    }
}

#[test]
fn no_single_fault_of_a_site_loses_a_write_or_its_service() {
    search_all(1, 0);
}

#[test]
fn the_last_writer_serves_after_a_boot_or_a_pause_although_its_peer_is_deaf() {
    for stop in ["PowerCut", "Pause"] {
        let (owner, peer) = (format!("Machine(1, {stop})"), "Machine(0, PowerCut)");
        let steps = [
            format!("Fault({peer})"),
            "Fault(Port(0, Deaf))".to_owned(),
            format!("Fault({owner})"),
            format!("Repair({peer})"),
            format!("Repair({owner})"),
        ];
        let story = steps.map(|step| step + ", 12000 ms").join(";");
        for (data, layout) in sites() {
            replay(data, layout, &story).unwrap_or_else(|violation| panic!("{violation}"));
        }
    }
}

/// The old owner has handed over without its last files, and never sees its peer absent.
#[test]
fn a_paused_node_does_not_yield_to_an_image_of_its_successor() {
    let story = "Fault(Port(0, Dead)), 12000 ms; Fault(Machine(0, PauseClock)), 12000 ms; \
                 Fault(Machine(1, Restore)), 12000 ms; Repair(Machine(1, Restore)), 12000 ms; \
                 Repair(Machine(0, PauseClock)), 12000 ms";
    replay(SiteData::Files, SiteLayout::Serial, story).unwrap_or_else(|it| panic!("{it}"));
}

/// The peer claims with its outdated disk while the last writer shuts down.
#[test]
fn a_claim_that_cannot_start_does_not_cost_the_last_writer_its_record() {
    let story = "Fault(Port(0, Dead)), 12000 ms; Fault(Machine(1, Reboot)), 12000 ms; \
                 Fault(Machine(0, PowerCut)), 12000 ms; Repair(Machine(1, Reboot)), 12000 ms";
    replay(SiteData::Disk, SiteLayout::Serial, story).unwrap_or_else(|it| panic!("{it}"));
}

/// The request to outdate a disk has outlived its sender's daemon, and the resync.
#[test]
fn a_standby_that_has_caught_up_is_not_outdated_by_an_old_request() {
    let story = "Fault(Machine(1, PauseClock)), 12000 ms; Fault(Machine(0, Stop)), 12000 ms; \
                 Repair(Machine(1, PauseClock)), 12000 ms; Repair(Machine(0, Stop)), 12000 ms; \
                 Fault(Machine(0, PowerCut)), 12000 ms";
    replay(SiteData::Disk, SiteLayout::Serial, story).unwrap_or_else(|it| panic!("{it}"));
}

/// The owner has written alone, and its power-off by hand has voided its record.
#[test]
fn a_paused_standby_does_not_count_as_following_an_owner_that_has_booted() {
    for pause in ["Machine(1, Pause)", "Machine(1, PauseClock)"] {
        let story = format!(
            "Fault({pause}), 12000 ms; Fault(Machine(0, PowerOff)), 12000 ms; \
             Fault(Port(0, Unplugged)), 12000 ms; Repair(Machine(0, PowerOff)), 12000 ms; \
             Repair({pause}), 12000 ms"
        );
        replay(SiteData::Files, SiteLayout::Serial, &story).unwrap_or_else(|it| panic!("{it}"));
    }
}

#[test]
#[ignore = "takes minutes; part of the full run"]
fn no_sequence_of_faults_of_a_site_loses_a_write_or_its_service() {
    match (variable("LATIDO_SITE_FAULTS"), variable("LATIDO_SITE_HASTY")) {
        (None, None) => [(3, 0), (1, 1)].into_iter().for_each(|it| search_all(it.0, it.1)),
        (faults, hasty) => search_all(faults.unwrap_or(3), hasty.unwrap_or(0)),
    }
}
