//! The web companion (`latido desk`): the engine's interface to the outside. It serves the page and
//! the metrics, sends notifications, and points dynamic DNS names at the serving node.
//!
//! The companion is a separate process, because it faces the network, needs large libraries, and
//! may block. It runs ([`run`]) as its own unprivileged user. Its standard input is a control
//! socket connection restricted to what the status page offers. The process exits when that
//! connection closes.
//!
//! All work runs as asynchronous tasks on one thread:
//!
//! ```text
//!  engine ──events, status──► WebState ◄──peer status── exchange ◄──► the peers
//!                              │
//!            page, metrics ◄───┼───► notify ──► mail, webhooks, brokers, programs
//!                              └───► ddns ──► DNS providers
//! ```
mod balance;
mod body;
mod clock;
mod commands;
mod ddns;
mod engine;
mod engine_requests;
mod exchange;
#[doc(hidden)]
pub mod fuzz;
mod history;
mod http;
mod login;
mod logouts;
mod metrics;
mod notify;
mod own_addresses;
mod page;
mod proxy;
mod resolve;
mod routes;
mod server;
mod state;
mod tls;
mod tls_test;
mod trust;
mod view;
mod watches;
pub mod witness;

pub use ddns::{ASKED_AGAIN, NameReport, name_reports};
pub use login::hash;
pub use notify::{OpenIncident, open_notices, way_labels};
pub use tls::certificate_problem;
pub use tls_test::test_tls;

use engine::EngineClient;
use latido_api::companion::{self, AfterEngine, CompanionExit, Privileges};
use latido_api::{Client, WebReport};
use latido_config::{Mail, NotifyMethod};
use latido_platform::launcher::ProgramList;
use latido_platform::role::CompanionRole;
use state::WebState;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::time::Duration;

/// The keep-alive interval. The engine treats a companion that stays silent as dead.
const ALIVE: Duration = Duration::from_secs(2);

/// Sample status pages for every situation, for visual review in a browser.
#[doc(hidden)]
#[cfg(feature = "samples")]
pub fn sample_pages() -> Vec<(String, String)> {
    page::sample_pages()
}

/// The entry point of the process. Returns the exit code.
pub fn run() -> u8 {
    companion::main(c"latido-desk", AfterEngine::Killed, Client::web, role, |client, settings| {
        match tokio::runtime::Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => runtime.block_on(serve(client.into_stream(), settings)),
            Err(error) => CompanionExit::Failed(format!("cannot create an event loop: {error}")),
        }
    })
}

/// The companion's own user, with a launcher if notifications need external programs.
fn role(settings: &WebReport) -> Privileges {
    let mut list = ProgramList::default();
    for notify in &settings.web.notify {
        match &notify.way {
            NotifyMethod::Exec { command } => list.commands.push(command.clone()),
            NotifyMethod::Mail(mail) if mail.server.is_none() => {
                list.programs = Mail::SENDMAIL.map(str::to_owned).to_vec();
            }
            _ => {}
        }
    }
    let has_programs = !list.commands.is_empty() || !list.programs.is_empty();
    Privileges::Role(CompanionRole::Web, has_programs.then_some(list))
}

async fn serve(connection: UnixStream, settings: WebReport) -> CompanionExit {
    let (engine, events) = match EngineClient::connect(connection) {
        Ok(connected) => connected,
        Err(error) => {
            let why = format!("cannot use the connection to the engine: {error}");
            return CompanionExit::Failed(why);
        }
    };
    for problem in &settings.problems {
        println!("{problem}");
    }
    let web = Arc::new(WebState::new(settings, engine));
    tokio::spawn(exchange::run(web.clone()));
    tokio::spawn(history::keep_archive(web.clone()));
    tokio::spawn(ddns::run(web.clone()));
    tokio::spawn(notify::run(web.clone()));
    tokio::spawn(server::run(web.clone()));
    tokio::spawn(keep_alive());
    // This returns when the engine exits.
    state::follow(web, events).await;
    CompanionExit::Ended
}

/// Signals that this process is alive.
async fn keep_alive() {
    loop {
        companion::keep_alive();
        tokio::time::sleep(ALIVE).await;
    }
}
