//! An owner whose daemons are all stopped or killed, while its service, kernel and cables keep
//! working.
use super::scene::{Cluster, FAST, Third};
use super::{long, signal};
use crate::world::ms;
use rustix::process::Signal;
use std::time::Instant;

/// The number of runs: half with SIGSTOP, half with SIGKILL.
fn runs() -> u64 {
    if long() { 100 } else { 12 }
}

#[test]
fn a_stopped_or_killed_owner_never_answers_after_its_successor() {
    let trio = Cluster::running(Third::Witness, FAST, ms(1));
    for run in 0..runs() {
        let owner = trio.settle();
        let other = Cluster::peer_of(owner);
        // Vary the phase relative to the heartbeats.
        std::thread::sleep(ms(run * 7 % 10));
        let from = Instant::now();
        let struck = trio.signal_daemons(owner, signal(run));
        let first = trio.first_answer(other, struck);
        let what = format!("run {run}, SIG{:?} of {owner}", signal(run));
        trio.assert_within_bound(&format!("{what}: {other} answered"), struck, first);
        // In some runs, wait until the old owner's address has expired.
        std::thread::sleep(if run % 16 == 8 { ms(1500) } else { trio.bound });
        revive(&trio, owner, signal(run));
        trio.settle();
        trio.assert_single_owner_in(&what, from, Instant::now());
        println!("{what}: {other} after {:.1?}", first - struck);
    }
    // Finally a power cut, after which the old owner cannot answer at all.
    let owner = trio.settle();
    let cut = trio.power_cut(owner);
    let first = trio.first_answer(Cluster::peer_of(owner), cut);
    trio.assert_within_bound("the plug pulled: answered", cut, first);
    trio.assert_single_owner_in("the plug pulled", cut, Instant::now());
}

/// Resumes a stopped daemon, or restarts a killed one.
pub(crate) fn revive(trio: &Cluster, node: &str, signal: Signal) {
    if signal == Signal::STOP {
        trio.signal_daemons(node, Signal::CONT);
    } else {
        trio.wait_daemons_gone(node);
        trio.start(node);
    }
}
