//! The companion `uplink`: tests the connections to the Internet, and chooses the best one that
//! works.
//!
//! Internal to `latido`, with no stable interface: depend on `latido` instead.
//!
//! A process of its own, because it waits for strangers. The engine starts it ([`run`]) as a user
//! who may do nothing but open raw sockets and change routes. What it has set outlives it: the next
//! one goes on from there, and the engine removes it at an orderly end.
mod choice;
mod local_route;
mod probe;
mod routing;
mod scheduler;
mod summary;
mod verdict;

use latido_api::companion::{self, AfterEngine, CompanionExit, Privileges};
use latido_api::{Client, UplinkSettings};
use latido_platform::role::CompanionRole;

/// The process itself. Returns the exit code.
pub fn run() -> u8 {
    let role = |_: &_| Privileges::Role(CompanionRole::Uplink, None);
    companion::main(c"latido-uplink", AfterEngine::Killed, Client::uplink_settings, role, work)
}

fn work(client: Client, settings: UplinkSettings) -> CompanionExit {
    match scheduler::UplinkLoop::new(client, settings) {
        Ok(mut round) => companion::repeat(|| round.turn()),
        Err(error) => CompanionExit::Failed(format!("the uplinks cannot be monitored: {error}")),
    }
}
