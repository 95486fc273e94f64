//! The state machine that decides everything: bytes and time in, decisions out.
//!
//! Internal to `latido`, with no stable interface: depend on `latido` with
//! `default-features = false`. There, `latido_core` is called `latido::core`.
//!
//! It runs in the daemon, in the simulator and on a microcontroller, and whoever wants to can build
//! on it. It has no heap, no clock and no I/O, and panics on no input; its work and its tables are
//! bounded ([`limits`]). The same inputs give the same outputs on every machine. docs/protocol.md
//! has its words and its rules, and says where each thing is decided.
//!
//! # How to drive it
//!
//! [`Cluster`] is one node. Three calls drive it:
//!
//! 1. [`handle`](Cluster::handle)`(now, input)` takes one thing that has happened: a frame, a link
//!    that was lost, the end of a job, a command.
//! 2. [`poll`](Cluster::poll)`(frame)` says what to do now. Call it until it returns `None`, and
//!    carry out each output before the next call: their order is part of the protocol.
//! 3. [`deadline`](Cluster::deadline) says when to call `handle(now, Input::Tick)` at the latest,
//!    if nothing else happens before.
//!
//! What the caller promises:
//!
//! * `now` comes from one clock that never goes back and counts while the machine sleeps. All
//!   inputs of one wake may have the same `now`.
//! * [`Output::Remember`](io::Output::Remember): [`memory`](Cluster::memory) is written before
//!   `poll` is called again. The next call takes it for written, unless it brings
//!   [`Input::NotRemembered`](io::Input::NotRemembered).
//! * [`Output::Transmit`](io::Output::Transmit): the frame is sent at once or never. A late one
//!   would say something that is no longer true.
//! * After each wake [`vouched_until`](Cluster::vouched_until) says for each group until when it
//!   may run here without another word. The caller ends it then, even if this code hangs.
//! * Several inputs may be handled before `poll` is called, but only one command: there is room for
//!   one answer.
//! * What was noted before ([`recall_leases`](Cluster::recall_leases),
//!   [`recall_wishes`](Cluster::recall_wishes), [`goes_on`](Cluster::goes_on)) is given back
//!   between [`Cluster::new`] and the first input.
//!
//! # Example
//!
//! Two nodes with one link between them. They find each other, and the first one takes the group.
//!
//! ```
//! use latido_core::id::{GroupSet, Incarnation, LinkId, NodeId, NodeSet};
//! use latido_core::io::{Input, Outcome, Output, Phase};
//! use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
//! use latido_core::seal::Keys;
//! use latido_core::time::{Duration, Instant};
//! use latido_core::wire::NameHash;
//! use latido_core::{Cluster, Config, GroupSettings, Identity, Rule, Settings, StopFailure};
//!
//! fn settings(me: NodeId) -> Settings {
//!     let group = GroupSettings {
//!         name: NameHash(1),
//!         prefer: NodeId::all().take(2).collect(),
//!         failback: false,
//!         stop_budget: Duration::from_millis(100),
//!         ask: false,
//!         reset: false,
//!     };
//!     Settings {
//!         me,
//!         nodes: 2,
//!         rule: Rule::AssumeDead,
//!         interval: Duration::from_millis(100),
//!         warn: Duration::from_millis(300),
//!         dead: Duration::from_millis(1000),
//!         initial_dead: Duration::from_millis(5000),
//!         groups: [group].into_iter().collect(),
//!         // One link, which carries every heartbeat.
//!         every: [1].into_iter().collect(),
//!         keys: Keys::new(1, &[(1, [7; 32])]).expect("the key that seals is among them"),
//!         stop_failure: StopFailure::Block,
//!         // The same on all nodes of a cluster.
//!         tag: 1,
//!         digest: 2,
//!         voters_digest: 3,
//!         // What this cluster does not have.
//!         witnesses: Default::default(),
//!         in_force: false,
//!         failback_delay: Duration::ZERO,
//!         blackout: Duration::ZERO,
//!         fence_delay: Duration::ZERO,
//!         fence_retry: Duration::ZERO,
//!         switched: NodeSet::EMPTY,
//!         off_first: GroupSet::EMPTY,
//!         reset_takes: None,
//!         watchdog: None,
//!         references: 0,
//!         settle: None,
//!     }
//! }
//!
//! let link = LinkId::new(0).expect("the first link");
//! let mut now = Instant::from_micros(1_000_000);
//! let mut nodes: Vec<Cluster> = NodeId::all()
//!     .take(2)
//!     .map(|me| {
//!         let config = Config::new(settings(me)).expect("settings that fit each other");
//!         let identity = Identity {
//!             // Random bits in a real node, other ones at each start.
//!             incarnation: Incarnation(100 + me.index() as u64),
//!             memory: None,
//!             held_until: [Instant::default(); GROUPS_MAX],
//!             seed: 1,
//!         };
//!         let mut node = Cluster::new(config, &identity, now);
//!         node.handle(now, Input::Link { link, up: true });
//!         node
//!     })
//!     .collect();
//!
//! let mut frame = [0; FRAME_MAX];
//! while nodes[0].status().groups[0].local != Phase::Running {
//!     for me in 0..2 {
//!         nodes[me].handle(now, Input::Tick);
//!         while let Some(output) = nodes[me].poll(&mut frame) {
//!             match output {
//!                 // The other node hears it at once.
//!                 Output::Transmit { len, .. } => {
//!                     let bytes = &frame[..usize::from(len)];
//!                     nodes[1 - me].handle(now, Input::Frame { link, bytes });
//!                 }
//!                 // A real node starts the group's services, and reports when they run.
//!                 Output::Start { group, job } => {
//!                     let outcome = Outcome::Running;
//!                     nodes[me].handle(now, Input::Report { group, job, outcome });
//!                 }
//!                 Output::Probe { group, job } | Output::Stop { group, job } => {
//!                     let outcome = Outcome::Stopped;
//!                     nodes[me].handle(now, Input::Report { group, job, outcome });
//!                 }
//!                 // A real node writes its memory, tells people what happens, and more.
//!                 _ => {}
//!             }
//!         }
//!     }
//!     // A real node sleeps until then, or until something comes.
//!     now = nodes.iter().map(|node| node.deadline().at).min().expect("two nodes");
//! }
//! assert!(now < Instant::from_micros(2_000_000), "found each other before `initial dead`");
//! assert_eq!(nodes[1].status().groups[0].owner, NodeId::new(0));
//! ```
//!
//! # Features
//!
//! The crate builds for a machine without an operating system. `small` makes the tables and frames
//! smaller, `defmt` lets firmware log the public types.
//!
//! # Deliberate mistakes
//!
//! `on(Mutation::…)` asks whether the core is to leave out a rule on purpose: the simulator must
//! notice each of these mistakes ([`mutation`]). In every other build the answer is `false` at
//! compile time, and nothing of the question is left.
#![cfg_attr(not(test), no_std)]
#![forbid(unsafe_code)]

#[path = "groups/admin_stop.rs"]
mod admin_stop;
#[path = "wire/appendix.rs"]
mod appendix;
#[path = "effects/back_off.rs"]
mod back_off;
pub mod balance;
mod cluster;
#[path = "health/cluster_orders.rs"]
pub mod cluster_orders;
#[path = "ownership/orders.rs"]
mod command;
pub mod config;
#[path = "local/identity.rs"]
mod duplicate_names;
#[path = "effects/events.rs"]
mod events;
#[path = "placement/failures.rs"]
mod failures;
#[path = "fencing/mod.rs"]
mod fence;
#[path = "peers/foreign_frames.rs"]
mod foreign_frames;
#[path = "wire/framing.rs"]
pub mod framing;
#[path = "io/generation.rs"]
pub mod generation;
#[path = "groups/mod.rs"]
mod group;
mod guard;
#[path = "io/handicap.rs"]
pub mod handicap;
#[path = "peers/hangup.rs"]
mod hangup;
pub mod health;
#[path = "health/frames.rs"]
mod health_frames;
pub mod id;
#[path = "cluster/inspect.rs"]
mod inspect;
mod invariants;
pub mod io;
mod jobs;
#[path = "peers/mod.rs"]
mod last_reported;
#[path = "quorum/longest_lease.rs"]
mod leases;
pub mod limits;
#[path = "peers/links.rs"]
mod links;
mod memory;
#[cfg_attr(not(feature = "_mutate"), allow(dead_code, unreachable_pub))]
pub mod mutation;
#[path = "health/observations.rs"]
pub mod observations;
#[path = "peers/one_way.rs"]
mod one_way_peers;
#[path = "sending/mod.rs"]
mod outbox;
#[path = "disks/mod.rs"]
pub mod outdating;
#[path = "wire/outline.rs"]
pub mod outline;
mod ownership;
mod pause;
#[path = "peers/peer.rs"]
mod peer;
#[path = "peers/configs.rs"]
mod peer_configs;
mod placement;
#[path = "placement/frames.rs"]
mod placement_frames;
#[path = "fencing/power.rs"]
mod power;
pub mod provision;
#[path = "peers/quality/mod.rs"]
pub mod quality;
mod quorum;
#[path = "placement/ranking.rs"]
pub mod ranking;
#[path = "peers/receive.rs"]
mod receive;
#[path = "sending/rekey/mod.rs"]
mod rekey;
#[path = "io/replica.rs"]
pub mod replica;
#[path = "replicas/comparison.rs"]
mod replica_placement;
mod replicas;
#[path = "effects/mod.rs"]
mod save_state;
#[path = "wire/seal.rs"]
pub mod seal;
#[path = "local/shutdown.rs"]
mod shutdown;
#[cfg(feature = "_record")]
#[path = "cluster/snapshot.rs"]
mod snapshot;
#[path = "local/startup_wait.rs"]
mod startup_wait;
#[path = "cluster/status.rs"]
mod status;
#[path = "replicas/switchover.rs"]
mod switchover;
#[cfg(test)]
mod test_settings;
pub mod time;
#[path = "io/tracking.rs"]
pub mod tracking;
#[path = "cluster/frames.rs"]
mod transmit;
#[path = "wire/vote_key.rs"]
mod vote_key;
#[path = "quorum/voter.rs"]
mod voter;
#[path = "quorum/voter_lists.rs"]
mod voter_lists;
#[path = "quorum/watchdog.rs"]
mod watchdog;
pub mod wire;
#[path = "placement/wish.rs"]
mod wish;
pub mod witness;

pub use admin_stop::Wishes;
pub use cluster::Cluster;
pub use config::{Config, ConfigError, GroupSettings, Identity, Rule, Settings, StopFailure};
#[doc(hidden)]
pub use inspect::{Inspected, identify_body};
pub use memory::{MEMORY_MAX, change_voters, rename_groups};
pub use outline::Outline;
pub use replica_placement::{Bar, CopiesStatus, CopyStatus};
#[cfg(feature = "_record")]
pub use snapshot::seal_for_replay;
pub use witness::Witness;
