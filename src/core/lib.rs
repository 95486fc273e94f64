//! Latido's state machine for failure detection, quorum and the ownership of resource groups.
//!
//! The core has no heap, clock or I/O, so the same code runs in the daemon, in the simulator and on
//! microcontrollers. It is deterministic, its work and memory are bounded ([`limits`]), and no
//! input makes it panic. [The protocol](#the-protocol) defines its terms and rules.
//!
//! # Porting Latido to another board
//!
//! [`Cluster`] is one node. It needs a monotonic clock, 64 random bits per start, and a way to send
//! frames. `examples/udp_pair.rs` in the repository is a complete node over UDP. Run it in two
//! terminals:
//!
//! ```text
//! cargo run -p latido-core --example udp_pair -- 0 127.0.0.1:7000 127.0.0.1:7001
//! cargo run -p latido-core --example udp_pair -- 1 127.0.0.1:7001 127.0.0.1:7000
//! ```
//!
//! Node 0 prints `serving`. End it with Ctrl-C, and node 1 takes over after about a second. A port
//! has the same five steps as the example, and repeats the last three:
//!
//! 1. **Describe the cluster** in [`Settings`], and validate them with [`Config::new`]. The example
//!    uses [`Rule::AssumeDead`], under which both nodes serve if the link fails. The other rules
//!    prevent that, with a fence device or a third voter.
//! 2. **Create the node** with [`Cluster::new`], and report each working link with
//!    [`Input::Link`](io::Input::Link). The incarnation in [`Identity`] must be random for each
//!    start, because it is part of the encryption nonce.
//! 3. **Perform the outputs.** Call [`poll`](Cluster::poll) until it returns `None`, and act on
//!    each [`Output`](io::Output) before the next call. Send a frame immediately or drop it. A
//!    `Start`, `Stop` or `Probe` may run in the background; answer it with
//!    [`Input::Report`](io::Input::Report) when it ends.
//! 4. **Enforce [`vouched_until`](Cluster::vouched_until).** A group must stop at that time even if
//!    your loop hangs. The example's service checks it in its own thread. A board can use a
//!    hardware timer or a watchdog.
//! 5. **Wait** for a frame or the [`deadline`](Cluster::deadline). Pass received frames to
//!    [`handle`](Cluster::handle) first, then [`Input::Tick`](io::Input::Tick).
//!
//! ## Beyond the example
//!
//! * **Time.** `now` must never go back, and must keep counting while the machine is suspended.
//!   Inputs that arrive together may share one value.
//! * **Serial lines.** [`framing`] splits a byte stream into frames.
//! * **Restarts.** If groups keep running while your program restarts, save
//!   [`memory`](Cluster::memory) on [`Output::Remember`](io::Output::Remember), and pass it to the
//!   next start in the same boot as [`Identity::memory`]. The core assumes that saving succeeded
//!   unless the next call brings [`Input::NotRemembered`](io::Input::NotRemembered).
//! * **Other saved state.** Call [`recall_leases`](Cluster::recall_leases),
//!   [`recall_wishes`](Cluster::recall_wishes) and [`goes_on`](Cluster::goes_on) before the first
//!   input. [`Rule::Majority`] needs storage that survives a reboot, for
//!   [`Output::Note`](io::Output::Note) and [`Output::InForce`](io::Output::InForce).
//! * **Commands.** Several inputs may be handled before the next `poll`, but only one
//!   [`Command`](io::Command), because the core stores only one reply.
//! * **A board that only votes** needs just a [`Witness`]. `boards/witness` has such firmware.
//!
//! ## Testing without a network
//!
//! A test can pass frames directly and skip to the next deadline. Here two nodes with settings like
//! the example's find each other, and the first one starts the group.
//!
//! ```
//! # use latido_core::id::{GroupSet, Incarnation, LinkId, NodeId, NodeSet};
//! # use latido_core::io::{Input, Outcome, Output, Phase};
//! # use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
//! # use latido_core::seal::Keys;
//! # use latido_core::time::{Duration, Instant};
//! # use latido_core::wire::NameHash;
//! # use latido_core::{Cluster, Config, GroupSettings, Identity, Rule, Settings, StopFailure};
//! # fn settings(me: NodeId) -> Settings {
//! #     let group = GroupSettings {
//! #         name: NameHash(1),
//! #         prefer: NodeId::all().take(2).collect(),
//! #         failback: false,
//! #         stop_budget: Duration::from_millis(100),
//! #         ask: false,
//! #         reset: false,
//! #     };
//! #     Settings {
//! #         me,
//! #         nodes: 2,
//! #         rule: Rule::AssumeDead,
//! #         interval: Duration::from_millis(100),
//! #         warn: Duration::from_millis(300),
//! #         dead: Duration::from_millis(1000),
//! #         initial_dead: Duration::from_millis(5000),
//! #         groups: [group].into_iter().collect(),
//! #         every: [1].into_iter().collect(),
//! #         keys: Keys::new(1, &[(1, [7; 32])]).expect("the key that seals is among them"),
//! #         stop_failure: StopFailure::Block,
//! #         tag: 1,
//! #         digest: 2,
//! #         voters_digest: 3,
//! #         witnesses: Default::default(),
//! #         in_force: false,
//! #         failback_delay: Duration::ZERO,
//! #         blackout: Duration::ZERO,
//! #         fence_delay: Duration::ZERO,
//! #         fence_retry: Duration::ZERO,
//! #         switched: NodeSet::EMPTY,
//! #         off_first: GroupSet::EMPTY,
//! #         reset_takes: None,
//! #         watchdog: None,
//! #         references: 0,
//! #         settle: None,
//! #     }
//! # }
//! let link = LinkId::new(0).expect("the first link");
//! let mut now = Instant::from_micros(1_000_000);
//! let mut nodes: Vec<Cluster> = NodeId::all()
//!     .take(2)
//!     .map(|me| {
//!         let config = Config::new(settings(me)).expect("valid settings");
//!         let identity = Identity {
//!             // A real node needs new random bits for each start.
//!             incarnation: Incarnation(100 + me.index() as u64),
//!             memory: None,
//!             held_until: [Instant::default(); GROUPS_MAX],
//!             periods: &[],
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
//!                 // Deliver the frame without delay.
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
//!                 // A real node also saves its state and logs events.
//!                 _ => {}
//!             }
//!         }
//!     }
//!     // A real node sleeps until then, or until a frame arrives.
//!     now = nodes.iter().map(|node| node.deadline().at).min().expect("two nodes");
//! }
//! assert!(now < Instant::from_micros(2_000_000), "found each other before `initial dead`");
//! assert_eq!(nodes[1].status().groups[0].owner, NodeId::new(0));
//! ```
//!
//! # Features
//!
//! The crate is `no_std`. `small` shrinks the tables and frames, and `defmt` lets firmware log the
//! public types.
//!
//! # Mutation tests
//!
//! `on(Mutation::…)` in the source marks a deliberate bug that the simulator must catch
//! ([`mutation`]). In normal builds it is `false` at compile time.
//!
#![cfg_attr(doc, doc = include_str!("protocol.md"))]
#![cfg_attr(not(test), no_std)]
#![forbid(unsafe_code)]

// Types and formats that all parts use.
pub mod config;
mod context;
mod effects;
pub mod id;
pub mod io;
pub mod limits;
#[cfg_attr(not(feature = "_mutate"), allow(dead_code, unreachable_pub))]
pub mod mutation;
pub mod provision;
mod quorum_rule;
pub mod time;
pub mod wire;

// The parts of a node. ARCHITECTURE.md shows their order.
mod disks;
mod evidence;
mod fencing;
mod groups;
mod guard;
pub mod health;
mod local;
mod memory;
mod ownership;
mod peers;
mod placement;
mod quorum;
mod replicas;
mod sending;

// The two state machines.
mod cluster;
pub mod witness;

#[cfg(test)]
mod test_parts;
#[cfg(test)]
mod test_settings;

pub use cluster::Cluster;
#[doc(hidden)]
pub use cluster::accessors::Inspected;
#[cfg(feature = "_record")]
pub use cluster::snapshot::seal_for_replay;
pub use config::{Config, ConfigError, GroupSettings, Identity, Rule, Settings, StopFailure};
pub use io::copies::{Bar, CopiesStatus, CopyStatus};
pub use io::{
    cluster_orders, generation, group_input, handicap, observations, replica, shared, tracking,
};
pub use memory::wishes::Wishes;
pub use memory::{MEMORY_MAX, change_voters, rename_groups};
#[doc(hidden)]
pub use peers::identify_body;
pub use peers::reception::Reception;
pub use wire::outline::Outline;
pub use wire::{framing, outline, seal};
pub use witness::Witness;

/// Requests to mark a replicated disk as outdated, and their answers.
pub mod outdating {
    pub use crate::disks::promises::{Assurance, CopyVotes, SoloWrite};
    pub use crate::disks::{DISKS_MAX, Disk, DiskReply, Disks, Exchange};
    pub use crate::io::disk_copies::{
        CopyDoubt, CopyInput, CopyStanding, CopyState, DiskCopy, Stamp, StampVerdict,
    };
    pub use crate::io::disks::{Answer, Request, Step};
}

/// The proofs with which a copy of a group's data may be served.
pub mod proofs {
    pub use crate::evidence::proofs::{
        CopyObjection, CopyProof, RecordHistory, ServeFacts, ServedCopy, may_serve,
    };
    pub use crate::io::evidence::{CopyEvidence, RouterDemand, WriterRecord};
}

/// The result of ranking the nodes for a group.
pub mod ranking {
    pub use crate::io::health::WhyNot;
}
