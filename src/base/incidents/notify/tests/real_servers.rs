//! Tests of the notifications about real servers.
use super::{Pair, notify};
use crate::notify::real_servers::change;
use latido_api::balance::{BalanceReport, RealServerReport, VirtualServiceReport};

const BACK: &str = "web no longer has real servers down";

/// The titles of the notifications sent. In each step, a director sees some of 1,000 servers in a
/// given state for a given time.
fn titles(steps: &[(usize, usize, &str, f64)]) -> Vec<String> {
    let mut pair = Pair::new(&notify());
    for &(director, count, state, seconds) in steps {
        let server = |number| RealServerReport {
            address: format!("s{number}"),
            state: if number < count { state } else { "up" }.into(),
            ..RealServerReport::default()
        };
        let servers = (0..1000).map(server).collect();
        let service = VirtualServiceReport { group: "web".into(), servers, ..Default::default() };
        let report = BalanceReport { services: vec![service], ..BalanceReport::default() };
        let ledger = pair.companions[director].notifier.ledger.clone();
        if let Some(event) = change(&ledger, &report, "web", pair.now) {
            pair.note(director, event);
        }
        pair.advance(seconds);
    }
    pair.titles().into_iter().map(str::to_owned).collect()
}

#[test]
fn many_failures_are_one_message_even_across_a_takeover() {
    let sent = titles(&[
        (1, 600, "down", 2.0),
        (1, 900, "down", 60.0),
        (0, 1000, "unchecked", 60.0),
        (0, 901, "down", 60.0),
        (0, 5, "down", 60.0),
        (0, 0, "down", 60.0),
    ]);
    assert_eq!(sent, ["web has 900 of 1000 real servers down: s0, s1, s2, …", BACK]);
}

#[test]
fn a_server_that_stays_down_does_not_hide_further_failures() {
    let sent = titles(&[(1, 1, "down", 3.0), (1, 0, "down", 1.0), (1, 1, "down", 9.0)]);
    assert_eq!(sent, ["web has 1 of 1000 real servers down: s0"]);
    let sent = titles(&[1, 2, 3, 1, 2, 0].map(|count| (1, count, "down", 60.0)));
    assert_eq!(sent[1..], ["web has 2 of 1000 real servers down: s0, s1", BACK]);
}

#[test]
fn drains_and_brief_failures_are_not_notified() {
    assert!(
        titles(&[(1, 9, "drained", 60.0), (1, 1, "down", 2.0), (1, 0, "down", 60.0)]).is_empty()
    );
}
