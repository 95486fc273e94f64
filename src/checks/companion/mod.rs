//! The companion `watch`: runs the checks of the resources that run here.
//!
//! A process of its own, because it reads what strangers say and waits for them. The engine starts
//! it ([`run`]) as a user without rights. Its standard input is a connection to the control socket
//! that may do little more than this: ask which checks there are, and tell what they have come to.
//! When that connection ends it ends.
//!
//! Each question takes a thread for as long as it lasts, so that a slow one holds up no other.
mod scheduler;

pub use crate::{CheckError, CheckResult, ask};

use latido_api::Client;
use latido_api::companion::{self, AfterEngine};
use scheduler::CheckLoop;

/// The process itself. `user`: asks the programs that run as this user, as whom it was started;
/// `None`: everything else. Returns the exit code.
pub fn run(user: Option<String>) -> u8 {
    // Raw sockets are for this program alone, not for those that it runs.
    let _ = rustix::thread::clear_ambient_capability_set();
    companion::main(c"latido-watch", AfterEngine::Killed, Client::checks, |client, _| {
        let mut round = CheckLoop::new(client, user);
        companion::repeat(|| round.turn())
    })
}
