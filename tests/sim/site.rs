//! The enumeration of faults at a small site (src/sim/proof.md).
use latido_sim::site::{SiteBounds, SiteData, SiteLayout, search};
use std::time::Instant;

fn variable(name: &str) -> Option<u8> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

/// Searches each kind of site in a thread of its own, and prints the sizes.
fn search_all(faults: u8, hasty: u8) {
    let layouts = [SiteLayout::Lan, SiteLayout::Serial, SiteLayout::NoRouter];
    let sites = [SiteData::Disk, SiteData::Files].map(|data| layouts.map(|layout| (data, layout)));
    let only = std::env::var("LATIDO_SITE").unwrap_or_default();
    let run = |(data, layout)| {
        let (bounds, begun) = (SiteBounds { data, layout, faults, hasty }, Instant::now());
        let counts = search(bounds)?;
        println!("{bounds:?}: {counts:?}, {:.0?}", begun.elapsed());
        Ok::<(), latido_sim::Violation>(())
    };
    let failures = std::thread::scope(|scope| {
        let wanted = sites.as_flattened().iter().filter(|it| format!("{it:?}").contains(&only));
        let threads = Vec::from_iter(wanted.map(|site| scope.spawn(move || run(*site))));
        Vec::from_iter(threads.into_iter().filter_map(|it| it.join().expect("no panic").err()))
    });
    let all = Vec::from_iter(failures.iter().map(|it| it.what.as_str())).join("\n");
    assert!(failures.is_empty(), "{}\nall violations:\n{all}", failures[0]);
}

#[test]
fn no_single_fault_of_a_site_loses_a_write_or_its_service() {
    search_all(1, 0);
}

#[test]
#[ignore = "takes minutes; part of the full run"]
fn no_sequence_of_faults_of_a_site_loses_a_write_or_its_service() {
    match (variable("LATIDO_SITE_FAULTS"), variable("LATIDO_SITE_HASTY")) {
        (None, None) => [(2, 0), (1, 1)].into_iter().for_each(|it| search_all(it.0, it.1)),
        (faults, hasty) => search_all(faults.unwrap_or(2), hasty.unwrap_or(0)),
    }
}
