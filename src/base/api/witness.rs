//! The control socket of `latido witness`: its requests, its reports and a client.
//!
//! A request is one line, and so is its reply, which is JSON. Commands connect to the socket.
//! Companions inherit a connection that accepts only their own requests.
use latido_core::id::Incarnation;
use latido_core::time::Instant;
use latido_core::witness::HandedVotes;
use latido_core::witness::seat::{SeatPermit, SeatValue};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// The socket's name in the runtime directory.
pub const SOCKET: &str = "witness.sock";
/// The request for a [`WitnessReport`].
pub const STATUS: &str = "status";
/// The request to reload the configuration; the reply is a [`WitnessReloaded`].
pub const RELOAD: &str = "reload";
/// The metrics companion's keep-alive request. The reply lists the addresses to listen on.
pub const PING: &str = "ping";

/// The etcd companion's question whether the witness is stopping; the reply is a [`HandOver`] or
/// `null`.
pub const STOPPING: &str = "stopping";

/// The votes of a witness that stops, for each cluster's name.
pub type FleetVotes = Vec<(String, HandedVotes)>;

/// What a witness that has stopped voting leaves to the next holder of its seat.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HandOver {
    /// The tenure of its last permit.
    pub tenure: SeatValue,
    /// Its votes.
    pub votes: FleetVotes,
}

/// The reply to a [`SeatUpdate`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SeatOrders<Settings> {
    /// The present `[etcd]`.
    pub settings: Settings,
    /// The number of clusters that the witness hears, excluding those that do not hear it in
    /// return.
    pub heard: usize,
    /// The incarnation and time at which an earlier witness on this machine held the seat.
    pub predecessor: Option<(Incarnation, Instant)>,
}

/// The output of `latido witness status --json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessReport {
    /// The version of the report format. It changes only when the meaning of a field changes.
    pub schema: u32,
    /// The witness's name.
    pub name: String,
    /// Whether the witness answers nodes, which it does if it holds its seat in etcd or uses no
    /// seat.
    pub active: bool,
    /// The state of the witness's seat in etcd.
    pub seat: Option<SeatReport>,
    /// Why the last reload was refused.
    pub reload_error: Option<String>,
    /// Why `/metrics` is not served.
    pub metrics_error: Option<String>,
    /// The links that are not open.
    pub links_down: Vec<String>,
    /// The number of clusters from which authenticated frames arrive. A standby candidate counts
    /// them too.
    pub clusters_heard: usize,
    /// Frames received since the start.
    pub received: u64,
    /// Frames sent.
    pub sent: u64,
    /// Recent senders of frames for clusters that are not served; at most eight.
    pub unknown_senders: Vec<String>,
    /// Senders whose frames are read at a limited rate.
    pub throttled: Vec<String>,
    /// The clusters, ordered by state and name.
    pub clusters: Vec<SiteReport>,
}

/// A candidate's view of the seat in etcd, whose holder is the active witness.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatReport {
    /// The seat's name.
    pub name: String,
    /// Whether this candidate holds the seat.
    pub held: bool,
    /// The host name of the candidate that last wrote the seat's entry in etcd.
    pub holder: Option<String>,
    /// Why etcd cannot be used.
    pub error: Option<String>,
    /// Why the reloaded settings do not work. The previous ones are still in use.
    pub settings_error: Option<String>,
}

/// The state of one cluster that a witness serves.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteReport {
    /// The cluster's name.
    pub name: String,
    /// The cluster's state, determined by its most severe problem.
    pub state: SiteState,
    /// The error in the cluster's key file.
    pub error: Option<String>,
    /// The witness has the cluster's own key, not a vote-only one.
    pub full_key: bool,
    /// The cluster's nodes.
    pub nodes: Vec<SiteNodeReport>,
    /// The witness's vote for each of the cluster's groups.
    pub votes: Vec<VoteReport>,
}

/// A node, as a witness sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteNodeReport {
    /// The node's name, or its 1-based number if the key file does not name it.
    pub name: String,
    /// Frames pass in both directions.
    pub heard: bool,
    /// Seconds since the node's last frame; `None` if no frame has been received.
    pub silent_seconds: Option<u64>,
    /// The source address of the node's last frame.
    pub address: Option<String>,
}

/// A witness's vote for one group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoteReport {
    /// The group's name, or its hash if the key file does not name it.
    pub group: String,
    /// The node that holds the vote.
    pub node: Option<String>,
    /// How long that node has held the vote without interruption.
    pub held_seconds: Option<u64>,
}

/// The state of a cluster at a witness, worst first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SiteState {
    /// Two machines use the name of one node, or of this witness.
    Duplicate,
    /// The cluster's key file cannot be used.
    #[default]
    Refused,
    /// Incoming frames cannot be decrypted with the cluster's keys.
    WrongKey,
    /// A node's configuration does not list this witness.
    NotListed,
    /// A node's frames arrive, but do not acknowledge the witness's replies.
    OneWay,
    /// No node is heard.
    Silent,
    /// At least one group is not claimed by any node.
    NoOwner,
    /// A node is not heard.
    NodeMissing,
    /// The witness hears all nodes, but one node hears none of its peers.
    Partitioned,
    /// The cluster sends too many frames.
    Flooding,
    /// Its key file has become unusable, so the previously loaded keys are in use.
    StaleKeys,
    /// The witness waits for earlier votes to expire.
    Starting,
    /// This candidate is not active.
    Standby,
    /// All nodes are heard, and the vote for every group is held by a node.
    Ok,
}

impl SiteState {
    /// Returns the state's name in JSON, metrics and tables.
    pub fn word(self) -> String {
        serde_json::to_string(&self).unwrap_or_default().replace('"', "")
    }

    /// Whether this state needs attention.
    pub fn is_problem(self) -> bool {
        self < SiteState::Starting
    }
}

/// The result of a reload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessReloaded {
    /// A summary of the changes.
    pub summary: String,
    /// What was refused, and why.
    pub errors: Vec<String>,
}

/// The request of the etcd companion. The reply is a [`SeatOrders`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatUpdate {
    /// The permission to vote.
    pub permit: Option<SeatPermit>,
    /// With the first permit after a hand-over: the predecessor's votes.
    pub votes: FleetVotes,
    /// After an attempt to release the seat: whether it succeeded.
    pub released: Option<bool>,
    /// This candidate is about to take the seat from a holder that is still alive.
    pub displaces: bool,
    /// The seat's state, for the status report.
    pub report: SeatReport,
}

/// Sends a request, and returns its reply.
///
/// # Errors
/// The witness closes the connection, or does not reply within 30 s.
pub fn request<T: DeserializeOwned>(mut witness: &UnixStream, request: &str) -> io::Result<T> {
    witness.set_read_timeout(Some(Duration::from_secs(30)))?;
    witness.write_all(format!("{request}\n").as_bytes())?;
    let mut line = String::new();
    BufReader::new(witness).read_line(&mut line).map_err(|error| match error.kind() {
        io::ErrorKind::WouldBlock => io::ErrorKind::TimedOut.into(),
        _ => error,
    })?;
    Ok(serde_json::from_slice(line.as_bytes())?)
}
