//! A scene with clients that ask its address throughout the test.
use super::safety::Overlap;
use super::stalls::Stalls;
use super::verdict::one_owner;
use super::{Scene, VIRTUAL, ms, takeover_bound};
use latido_lab::{CLIENT, LabClient};
use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The cluster of a suite. `S` is what only that suite needs: its settings, a power strip or a
/// board. The suite adds its own methods with `impl Cluster<S>`.
pub struct Cluster<S> {
    // Declared first, so that requests stop before the nodes are removed.
    clients: Vec<(&'static str, LabClient)>,
    pub scene: Arc<Scene>,
    pub setup: S,
    /// The longest time from the owner's last heartbeat to the takeover, according to
    /// `latido check`. Zero unless the cluster is [timed](Cluster::timed).
    pub bound: Duration,
    /// The host's stalls, and the margin on top of the bound.
    timing: Option<(Stalls, Duration)>,
}

impl<S> Deref for Cluster<S> {
    type Target = Scene;

    fn deref(&self) -> &Scene {
        &self.scene
    }
}

impl<S> Cluster<S> {
    pub fn of(scene: impl Into<Arc<Scene>>, setup: S) -> Self {
        let (clients, bound, timing) = Default::default();
        Cluster { clients, scene: scene.into(), setup, bound, timing }
    }

    /// Reads the bound from the configuration. `margin` is for latency, scheduling and polling.
    pub fn timed(self, margin: Duration) -> Self {
        let summary = self.summary();
        Cluster { bound: takeover_bound(&summary), timing: Some((Stalls::start(), margin)), ..self }
    }

    /// Adds a client that asks every 2 ms. The old owner may then keep the address, in silence.
    pub fn watched(mut self) -> Self {
        self.safety.set(Overlap::Silent);
        self.add_client(CLIENT, self.udp_client(CLIENT, ms(2)));
        self
    }

    pub fn add_client(&mut self, name: &'static str, client: LabClient) {
        self.clients.push((name, client));
    }

    /// The first client.
    pub fn client(&self) -> &LabClient {
        self.clients().next().expect("a client was started")
    }

    pub fn client_named(&self, name: &str) -> &LabClient {
        &self.clients.iter().find(|it| it.0 == name).expect("a client of that name").1
    }

    pub fn clients(&self) -> impl Iterator<Item = &LabClient> {
        self.clients.iter().map(|(_, client)| client)
    }

    /// Waits for the first client's next answer from `node`, and returns its time.
    pub fn answered_by(&self, node: &str) -> Instant {
        self.scene.answered_by(self.client(), node)
    }

    /// The nodes that answered the requests sent after `since`.
    pub fn servers_since(&self, since: Instant) -> BTreeSet<String> {
        let answers = self.clients().flat_map(|client| client.answers(since, Instant::now()));
        answers.filter(|one| one.asked >= since).map(|one| one.server).collect()
    }

    /// The nodes that have [`VIRTUAL`].
    pub fn holders(&self) -> Vec<String> {
        self.scene.holders(VIRTUAL)
    }

    /// How long two nodes had it after `since`.
    pub fn both_since(&self, since: Instant) -> Duration {
        self.lab.ownership().held(VIRTUAL, since, Instant::now()).both
    }

    /// How often a node added it after `since`.
    pub fn arrivals_since(&self, since: Instant) -> usize {
        self.lab.ownership().held(VIRTUAL, since, Instant::now()).arrivals
    }

    /// Fails if the answering node changed more often in this period than the address moved.
    pub fn judge(&self, from: Instant, to: Instant) -> Result<(), String> {
        self.judge_moves(from, to, self.lab.ownership().held(VIRTUAL, from, to).arrivals)
    }

    fn judge_moves(&self, from: Instant, to: Instant, moves: usize) -> Result<(), String> {
        let heard = self.clients.iter().map(|(name, client)| (*name, client.answers(from, to)));
        one_owner(heard, moves, from)
    }

    /// Asserts that the answers to a [watched](Cluster::watched) cluster never showed two owners.
    pub fn assert_single_owner(&self) {
        let (from, to) = (self.begun, Instant::now());
        assert!(!self.client().answers(from, to).is_empty(), "the client was never answered");
        // The client started before any node had the address, so the first arrival is not a move.
        let moves = self.lab.ownership().held(VIRTUAL, from, to).arrivals - 1;
        self.judge_moves(from, to, moves).unwrap_or_else(|why| panic!("{why}"));
    }

    /// The host's longest stall in this period.
    pub fn stalled(&self, from: Instant, to: Instant) -> Duration {
        self.timing.as_ref().expect("a timed cluster").0.worst(from, to)
    }

    /// Asserts that a takeover stayed within the bound, allowing for stalls of the host.
    #[track_caller]
    pub fn assert_within_bound(&self, what: &str, since: Instant, until: Instant) {
        let (stalls, margin) = self.timing.as_ref().expect("a timed cluster");
        stalls.assert_within(what, since, until, self.bound + *margin);
    }
}
