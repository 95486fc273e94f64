//! The measurement for benches/README.md: `benches/figures adopt`.
use super::site::{ADOPT, OldSite, UNDO, instance};
use std::time::{Duration, Instant};

const RUNS: usize = 3;

fn measure(site: &OldSite) {
    let [laptop, pi] = &site.nodes;
    let restart = || {
        for (node, verb) in [(pi, "stop"), (laptop, "restart"), (pi, "start")] {
            node.does(&format!("systemctl {verb} {}", site.old));
        }
    };
    let steps: [(&str, &dyn Fn()); 3] = [
        ("latido", &|| _ = laptop.succeeds(ADOPT)),
        (site.old, &|| _ = laptop.succeeds(UNDO)),
        (site.old, &restart),
    ];
    let mut longest = [Duration::ZERO; 3];
    site.until_in_charge(site.old, 0);
    for _ in 0..RUNS {
        for ((daemon, step), longest) in steps.iter().zip(&mut longest) {
            let since = Instant::now();
            step();
            site.until_in_charge(daemon, 0);
            *longest = site.client.missed(since, Instant::now()).silence.max(*longest);
        }
    }
    let [adopt, undo, restart] = longest;
    println!("| {} | {adopt:.1?} | {undo:.1?} | {restart:.1?} |", site.old);
}

#[test]
#[ignore = "a measurement: benches/figures adopt"]
fn figures_of_an_adoption() {
    measure(&OldSite::keepalived(|node| instance(node, 20, [150, 100][node], "")));
    measure(&OldSite::heartbeat(0));
}
