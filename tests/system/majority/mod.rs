//! Rule `majority`: three voters with the real daemon, in network namespaces; needs root.
//!
//! However they are struck and whichever cables are cut: whoever asks the address never gets an
//! answer of the old owner after one of the new.
mod cuts;
mod figures;
mod scene;
mod stream;
mod strikes;

use crate::world::long;
use rustix::process::Signal;

/// How all of a node's daemons are struck in the run of this number: each of the two nodes in
/// each way.
fn signal(run: u64) -> Signal {
    if run % 4 < 2 { Signal::STOP } else { Signal::KILL }
}
