//! The companion `monitor`: a cluster-aware mon, which watches any host's services and sends one
//! alert for each failure.
//!
//! The engine starts it, as `latido monitor run`, if watches are configured. It is two processes,
//! because monitors and alerts run as other users, and the process that faces the network may only
//! ping, and must not be able to change its user:
//!
//! ```text
//!  engine ──starts──► executor (root): reads mon.cf, runs only the programs named there
//!     ▲                  │ starts, and runs jobs for
//!     └──── status ──► watcher (unprivileged): schedules checks and alerts; built-in monitors
//!                        ├── traps, mon's clients, `latido monitor`, the page
//!                        └── the other nodes' watchers
//! ```
//!
//! The watcher's scheduler makes the decisions, without a clock or I/O. Its persistent state is the
//! ledger, which is replicated so that any node can take over a watch during an outage.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod alert;
mod clients;
mod downtime;
mod escape;
mod executor;
mod ledger;
mod listen;
mod monitors;
mod now;
mod output;
mod peers;
mod placement;
mod scheduler;
mod service_state;
mod trap;
mod watcher;

#[doc(hidden)]
pub mod fuzz;
#[doc(hidden)]
pub mod virtual_time;

pub use downtime::downtimes;
pub use executor::run;
pub use trap::Trap;
pub use watcher::run as run_watcher;
