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

use latido_api::{Client, ClientError};
use rustix::process::{Signal, set_parent_process_death_signal};
use scheduler::CheckLoop;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

/// The process itself. `user`: asks the programs that run as this user, as whom it was started;
/// `None`: everything else. Returns the exit code.
pub fn run(user: Option<String>) -> u8 {
    // It was started as /proc/self/exe, and `top` would know it as "exe".
    let _ = rustix::thread::set_name(c"latido-watch");
    // Raw sockets are for this program alone, not for those that it runs.
    let _ = rustix::thread::clear_ambient_capability_set();
    // A companion that is stopped would outlive its engine.
    let _ = set_parent_process_death_signal(Some(Signal::KILL));
    let Ok(input) = std::io::stdin().as_fd().try_clone_to_owned() else { return 1 };
    let mut round = CheckLoop::new(Client::inherited(UnixStream::from(input)), user);
    if round.turn().is_err() {
        println!("this command is for Latido's own use: see `latido --help`");
        return 1;
    }
    loop {
        match round.turn() {
            Ok(()) => {}
            Err(ClientError::Refused(answer)) => {
                println!("the engine refuses: {}", answer.why.unwrap_or_default());
                return 1;
            }
            // The engine has ended.
            Err(_) => return 0,
        }
    }
}
