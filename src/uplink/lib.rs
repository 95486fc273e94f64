//! The companion `uplink`: tests the connections to the Internet, and chooses the best one that
//! works.
//!
//! A process of its own, because it waits for strangers. The engine starts it ([`run`]) as a user
//! who may do nothing but open raw sockets and change routes. What it has set outlives it: the next
//! one goes on from there, and the engine removes it at an orderly end.
mod choice;
mod local_route;
mod probe;
mod scheduler;
mod summary;
mod verdict;

use latido_api::{Client, ClientError};
use rustix::process::{Signal, set_parent_process_death_signal};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

/// The process itself. Returns the exit code.
pub fn run() -> u8 {
    // It was started as /proc/self/exe, and `top` would know it as "exe".
    let _ = rustix::thread::set_name(c"latido-uplink");
    // A companion that is stopped would outlive its engine.
    let _ = set_parent_process_death_signal(Some(Signal::KILL));
    let Ok(input) = std::io::stdin().as_fd().try_clone_to_owned() else { return 1 };
    let mut client = Client::inherited(UnixStream::from(input));
    let settings = match client.uplink_settings() {
        Ok(settings) => settings,
        Err(ClientError::Refused(answer)) => return refused(&answer.why.unwrap_or_default()),
        Err(_) => {
            println!("this command is for Latido's own use: see `latido --help`");
            return 1;
        }
    };
    let mut round = match scheduler::UplinkLoop::new(client, settings) {
        Ok(round) => round,
        Err(error) => {
            println!("the ways out cannot be watched: {error}");
            return 1;
        }
    };
    loop {
        match round.turn() {
            Ok(()) => {}
            Err(ClientError::Refused(answer)) => return refused(&answer.why.unwrap_or_default()),
            // The engine has ended.
            Err(_) => return 0,
        }
    }
}

fn refused(why: &str) -> u8 {
    println!("the engine refuses: {why}");
    1
}
