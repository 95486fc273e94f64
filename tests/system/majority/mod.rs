//! Rule `majority`: three voters with the real daemon, in network namespaces; needs root.
//!
//! Whichever daemons fail and whichever cables are cut, no client gets an answer from the old owner
//! after one from the new owner.
mod cuts;
mod figures;
mod scene;
mod stream;
mod strikes;

use crate::world::long;
use rustix::process::Signal;

/// The signal for this run. The owner alternates, so each node gets each signal.
fn signal(run: u64) -> Signal {
    if run % 4 < 2 { Signal::STOP } else { Signal::KILL }
}
