//! Fuzz targets for the watcher's network input. Each panics if an invariant is violated. They are
//! not part of the program.
use super::clients::commands::{MonSession, reply_text, split};
use super::scheduler::Scheduler;
use super::trap::{Trap, TrapFilter};
use super::virtual_time::SimSite;
use latido_config::monitor::{Auth, MonPlan};
use latido_config::plan_of;
use std::net::IpAddr;
use std::sync::LazyLock;

const PLAN: &str = "[[watch]]\nname = 'w'\nhosts = ['h']\nmonitor = 'm'\ninterval = '1s'\n";
const OPEN_TO: [u8; 4] = [192, 0, 2, 1];

/// Two nodes with one watch that fails.
fn site() -> SimSite {
    static READ: LazyLock<MonPlan> = LazyLock::new(|| plan_of(PLAN).expect("a valid plan"));
    let mut site = SimSite::new(&READ, 2, 1_800_000_000);
    run(&mut site);
    site
}

fn run(site: &mut SimSite) {
    (0..3).for_each(|_| site.second(&|_, _, _, _| (1, "220 h\n520 down".to_owned())));
}

fn scheduler(site: &mut SimSite) -> &mut Scheduler {
    site.schedulers[0].as_mut().expect("it is on")
}

/// Runs a command, and asserts that the reply has exactly one status line, at its end.
fn ask(site: &mut SimSite, session: &mut MonSession, line: &str) {
    let ((command, rest), now) = (split(line.trim()), site.now);
    let reply = session.run_on_scheduler(scheduler(site), (command, rest), &now);
    let text = reply_text((command, rest), reply, "node0");
    let is_end = |line: &&str| line.starts_with("220 ") || line.starts_with("520 ");
    assert_eq!(text.lines().filter(is_end).count(), 1, "{text:?}");
    assert!(text.lines().next_back().is_some_and(|last| is_end(&last)), "{text:?}");
}

/// Advances the time, and renders every view of the state.
fn render_all(site: &mut SimSite) {
    run(site);
    let mut session = MonSession::from(None);
    for list in ["opstatus", "failures", "disabled", "alerthist", "failurehist", "dtlog"] {
        ask(site, &mut session, &format!("list {list}"));
    }
    let now = site.now;
    scheduler(site).overview(&now);
}

/// Handles a datagram as if it had arrived on the trap port.
///
/// # Panics
/// If it is accepted without a required password, or changes when encoded and parsed again.
pub fn trap(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let rules = [["192.0.2.1", "*", "*"], ["192.0.2.2", "cron", "x"]];
    let traps = rules.map(|rule| rule.map(str::to_owned)).to_vec();
    let mut filter = TrapFilter::new(&Auth { traps, ..Auth::default() }, false, None);
    let mut site = site();
    for stranger in [[192, 0, 2, 2], [192, 0, 2, 3]] {
        assert!(filter.admit(&text, IpAddr::from(stranger), &site.now).is_err());
    }
    let Ok(trap) = filter.admit(&text, IpAddr::from(OPEN_TO), &site.now) else { return };
    assert_eq!(Trap::read(&trap.datagram(0, None)).as_ref(), Ok(&trap));
    site.trap(0, &trap);
    render_all(&mut site);
}

/// Commands from a mon client with full access.
///
/// # Panics
/// If a data line looks like a status line.
pub fn commands(data: &[u8]) {
    let mut site = site();
    let mut session = MonSession::from(Some(IpAddr::from(OPEN_TO)));
    for line in String::from_utf8_lossy(data).split('\n').take(32) {
        ask(&mut site, &mut session, line);
        site.second(&|_, _, _, _| (1, line.to_owned()));
    }
    render_all(&mut site);
}

/// A decrypted message from another node's watcher.
///
/// # Panics
/// If the merged state later crashes the watcher.
pub fn peer_update(data: &[u8]) {
    let mut site = site();
    let now = site.now;
    super::peers::apply_update(scheduler(&mut site), "node1", data, &now);
    render_all(&mut site);
}
