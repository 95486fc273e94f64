//! Fuzz targets for what reaches the watcher from the network. Each panics if a promise is broken.
//! They are not part of the program.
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

fn board(site: &mut SimSite) -> &mut Scheduler {
    site.boards[0].as_mut().expect("it is on")
}

/// What a client reads ends with its only status line.
fn ask(site: &mut SimSite, session: &mut MonSession, line: &str) {
    let ((command, rest), now) = (split(line.trim()), site.now);
    let reply = session.on_board(board(site), (command, rest), &now);
    let text = reply_text((command, rest), reply, "node0");
    let is_end = |line: &&str| line.starts_with("220 ") || line.starts_with("520 ");
    assert_eq!(text.lines().filter(is_end).count(), 1, "{text:?}");
    assert!(text.lines().next_back().is_some_and(|last| is_end(&last)), "{text:?}");
}

/// Lets time pass, and shows all of the state.
fn look(site: &mut SimSite) {
    run(site);
    let mut session = MonSession::from(None);
    for list in ["opstatus", "failures", "disabled", "alerthist", "failurehist", "dtlog"] {
        ask(site, &mut session, &format!("list {list}"));
    }
    let now = site.now;
    board(site).overview(&now);
}

/// A datagram at the trap port.
///
/// # Panics
/// If it is admitted without a password that it needs, or changes on its way to another node.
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
    look(&mut site);
}

/// The lines of a client of mon that `auth.cf` allows everything.
///
/// # Panics
/// If data could be taken for the end of an answer.
pub fn commands(data: &[u8]) {
    let mut site = site();
    let mut session = MonSession::from(Some(IpAddr::from(OPEN_TO)));
    for line in String::from_utf8_lossy(data).split('\n').take(32) {
        ask(&mut site, &mut session, line);
        site.second(&|_, _, _, _| (1, line.to_owned()));
    }
    look(&mut site);
}

/// A message of another node's watcher, after its seal was opened.
///
/// # Panics
/// If what it has stored ends the watcher later.
pub fn letter(data: &[u8]) {
    let mut site = site();
    let now = site.now;
    super::peers::take(board(&mut site), "node1", data, &now);
    look(&mut site);
}
