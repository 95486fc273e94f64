//! The companion `uplink`: tests the connections to the Internet, and chooses the best one that
//! works.
//!
//! It is a separate process because it waits for untrusted hosts. The engine starts it ([`run`])
//! with only the capabilities to open raw sockets and change routes. Its routes and rules survive a
//! restart of the companion; the engine removes them on a clean shutdown.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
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

/// Runs the companion. Returns the exit code.
pub fn run() -> u8 {
    let role = |_: &_| Privileges::Role(CompanionRole::Uplink, None);
    companion::main(c"latido-uplink", AfterEngine::Killed, Client::uplink_settings, role, work)
}

fn work(client: Client, settings: UplinkSettings) -> CompanionExit {
    match scheduler::UplinkLoop::new(client, settings) {
        Ok(mut uplink_loop) => companion::repeat(|| uplink_loop.run_once()),
        Err(error) => CompanionExit::Failed(format!("the uplinks cannot be monitored: {error}")),
    }
}
