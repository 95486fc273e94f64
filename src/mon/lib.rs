//! The companion `monitor`: watches any host's services and sends one alert for each failure, as
//! mon would if it knew of the other nodes.
//!
//! Internal to `latido`, with no stable interface: depend on `latido` instead.
//!
//! It is two processes, because monitors and alerts run as users of their own, and what faces the
//! network must not be able to become them:
//!
//! ```text
//!  engine ──starts──► keeper (root): reads mon.cf, runs the programs that it names, and no others
//!     ▲                  │ starts, and does jobs for
//!     └──── status ──► watcher (no rights): when what is asked, who is alerted; built-in monitors
//!                        ├── traps, mon's clients, `latido monitor`, the page
//!                        └── the other nodes' watchers
//! ```
//!
//! The board decides, without a clock and without input or output. What it must not forget stands
//! in the ledger, which every node has: so a node that takes a watch over goes on in the middle
//! of an outage.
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
