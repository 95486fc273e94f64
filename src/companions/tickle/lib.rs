//! The companion `tickle`: after a move, it makes clients that wait on an open connection
//! reconnect.
//!
//! The engine starts it ([`run`]) with only the capabilities to send raw packets and to read
//! conntrack.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod event_loop;
mod exchange;
mod list;
mod port;
mod rounds;
mod scan;
mod segment;
mod stale;

use latido_api::Client;
use latido_api::companion::{self, AfterEngine, CompanionExit, Privileges};
use latido_api::tickle::TickleSettings;
use latido_platform::role::{CompanionRole, has_only_one_user};

/// Runs the companion. Returns the exit code.
pub fn run() -> u8 {
    // It runs without being configured, so also in the `latido demo` of an ordinary user.
    let role = |_: &_| match has_only_one_user() {
        true => Privileges::Root,
        false => Privileges::Role(CompanionRole::Tickle, None),
    };
    companion::main(c"latido-tickle", AfterEngine::Killed, Client::tickle_settings, role, work)
}

fn work(client: Client, settings: TickleSettings) -> CompanionExit {
    match event_loop::TickleLoop::new(client, settings) {
        Ok(mut tickle_loop) => companion::repeat(|| tickle_loop.turn()),
        Err(error) => CompanionExit::Failed(format!("cannot follow the addresses: {error}")),
    }
}

/// A connection from this port of one client to `10.0.0.HOST:80`.
#[cfg(test)]
fn connection(host: u8, port: usize) -> latido_platform::netlink::TcpEnds {
    let port = u16::try_from(port).expect("a port");
    let (local, remote) = (([10, 0, 0, host], 80).into(), ([10, 0, 9, 9], port).into());
    latido_platform::netlink::TcpEnds { local, remote }
}
