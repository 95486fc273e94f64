//! The simulator: real [`Cluster`](latido_core::Cluster)s, simulated machines, clocks and cables.
//!
//! A seed determines the whole run. Virtual time jumps from event to event, and the invariants are
//! checked after each. A violation includes the trace that led to it.
//!
//! * [`world`]: the simulated cluster and its event queue;
//! * [`fault`]: the faults and their repair;
//! * [`network`], [`clock`], [`machine`]: the parts;
//! * [`swarm`]: each seed draws its own settings and its own mix of faults;
//! * [`data_swarm`]: the same for a group with files;
//! * [`cut_swarm`]: a standby that follows an application's files;
//! * [`disk_swarm`]: a group on a replicated disk;
//! * [`site`]: every sequence of a few faults, for files and for a disk;
//! * [`order_swarm`]: the same for orders and failing services;
//! * [`account`]: the history and the notifications, against a client and a phone;
//! * [`seats`]: candidates for a witness's seat, and their etcd.
//!
#![cfg_attr(doc, doc = include_str!("proof.md"))]

pub mod account;
mod availability;
mod checker;
pub mod clock;
pub mod cut_swarm;
mod data;
mod data_checker;
pub mod data_swarm;
mod disk;
mod disk_checker;
pub mod disk_swarm;
mod engine;
pub mod fault;
mod files;
mod fingerprint;
pub mod harsh;
mod health;
mod last_writer;
pub mod machine;
pub mod network;
pub mod order_swarm;
mod power;
pub mod random;
mod script;
pub mod seats;
mod setup;
pub mod site;
pub mod swarm;
mod trace;
mod witness;
mod worker;
pub mod world;

pub use data::DataFault;
pub use fault::Fault;
pub use files::ConfigSkew;
pub use fingerprint::Fingerprint;
pub use power::SimFenceDevice;
pub use setup::Setup;
pub use world::{Violation, World};
