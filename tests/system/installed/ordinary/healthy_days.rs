//! Seeded days without a fault, each with a night in which the schedule that `pair` writes is due.
//!
//! A day lasts a minute, so it moves the schedule to the next one. The variables of `days` apply.
use super::days::on_sites;
use super::phone::Phone;
use super::site::WebSite;
use crate::installed::lan::PI;
use crate::world::dice::Dice;
use std::time::{Duration, Instant, SystemTime};

const APPLY_TIME: Duration = Duration::from_secs(25);
/// The time that a due drill gets to begin.
const MARGIN: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Routine {
    ReloadOfNginx,
    RestartOfStandby,
    RebootOfStandby,
}

fn now() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().expect("a clock")
}

fn carry_out(site: &mut WebSite, routine: Routine) {
    match routine {
        Routine::ReloadOfNginx => _ = site.node(0).does("systemctl reload nginx"),
        Routine::RestartOfStandby => _ = site.node(1).does("systemctl restart latido"),
        Routine::RebootOfStandby => {
            let mut pi = site.nodes[1].take().expect("it is on");
            pi.run("systemctl poweroff");
            pi.until_off();
            site.nodes[1] = Some(site.lan.power_on(PI, site.lan.cut_power(PI, pi)));
        }
    }
    site.until_all_is_well();
}

/// Schedules the drill for the first minute that begins after `apply`, and returns that.
fn schedule(site: &WebSite) -> u64 {
    let minute = (now() + APPLY_TIME).as_secs() / 60 + 1;
    let time = site.node(0).does(&format!("date -d @{} +%H:%M", minute * 60));
    site.apply(|file| {
        let is_time = |line: &&str| line.split_whitespace().next() == Some("time");
        let old = file.lines().find(is_time).unwrap_or_else(|| panic!("no schedule: {file}"));
        file.replace(old, &format!("time = {:?}", time.trim()))
    });
    minute
}

fn live(seed: u64, days: u64) {
    use Routine::*;
    let (mut site, mut dice) = (WebSite::new(), Dice(seed));
    let mut phone = Phone::of(&site);
    site.node(0).succeeds("sudo latido drill --moves-only");
    for day in 0..days {
        let routine =
            dice.one_of(&[ReloadOfNginx, RestartOfStandby, RebootOfStandby, RebootOfStandby]);
        let (story, morning) = (format!("seed {seed}, day {day}, {routine:?}:"), Instant::now());
        carry_out(&mut site, routine);
        let (laptop, due) = (site.node(0), Duration::from_secs(schedule(&site) * 60));
        let is_drilled = || site.servers_since(morning).iter().any(|it| it == "pi");
        laptop.until_after(Duration::from_secs(100), "the night", || now() > due + MARGIN);
        laptop.until("pi is tried, and laptop serves", || {
            let group = &site.status(0)["groups"][0];
            group["trials"][1]["tried"] == true && group["health"]["drill"].is_null()
        });
        site.until_served_by(0);
        site.until_all_is_well();
        // The client may miss a drill, but never sees one without need.
        assert!(routine == RebootOfStandby || !is_drilled(), "{story} a needless drill");
        let notified = phone.check(&site, morning, &story);
        assert!(notified.is_empty(), "{story} {notified:?}");
        println!("{story} longest outage {:.1?}", site.longest_outage(morning));
    }
    let report = site.node(0).does("latido report --json");
    assert!(!report.contains(r#""planned":false"#), "{report}");
}

#[test]
fn ordinary_days_without_a_fault_raise_no_alarm() {
    on_sites(live);
}
