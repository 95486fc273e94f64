//! One cluster of a witness. Each has its own [`Witness`], so none can restart or block another.
mod report;

use super::floods::{FrameWorth, PeriodCounter};
use super::messages::WitnessLog;
use super::network::{FrameOrigin, WitnessNetwork};
use super::routes::ReturnRoutes;
use latido_config::{ServedCluster, tag_of};
use latido_core::id::{LinkId, NodeId};
use latido_core::limits::FRAME_MAX;
use latido_core::seal::Keys;
use latido_core::time::{Duration, Instant};
use latido_core::wire::{Header, NameHash};
use latido_core::witness::{HandedVotes, Key, Witness, WitnessEvent, WitnessInput, WitnessOutput};
use latido_node::run_dir::draw_incarnation;
use report::SiteHistory;
use std::io;
use std::sync::Arc;

/// Maximum frames per second; more are a flood. A pair with `interval = "10ms"` sends 200.
const RATE_MAX: u32 = 1_000;
/// Maximum number of log lines per minute.
const LINES_MAX: u32 = 30;
/// Timers are set at most this far ahead, so that obsolete ones cannot accumulate.
const HORIZON: Duration = Duration::from_millis(20_000);
/// The only link that the core knows about. [`ReturnRoutes`] chooses the actual network paths.
const LINK: LinkId = LinkId::new(0).unwrap();

/// The shared witness state that a site needs.
pub(super) struct SiteContext<'a> {
    pub(super) now: Instant,
    pub(super) name: NameHash,
    /// The time since which the witness may answer, or `None` if it may not answer at `now` (rule
    /// 18).
    pub(super) active_since: Option<Instant>,
    pub(super) network: &'a mut WitnessNetwork,
    pub(super) log: &'a mut WitnessLog,
}

pub(super) struct Site {
    cluster: Arc<ServedCluster>,
    /// Votes given before this time are unknown (rule 4).
    since: Instant,
    /// The voter, created when the first frame arrives.
    voter: Option<Witness<1>>,
    /// The predecessor's votes, until `voter` is created.
    inherited: Option<Box<HandedVotes>>,
    /// When the active witness last heard the cluster without being heard by it.
    unanswered_at: Option<Instant>,
    routes: ReturnRoutes,
    history: SiteHistory,
    timer: Instant,
    /// When the cluster's last useful frame arrived, whether or not the witness was active.
    pub(super) heard_at: Option<Instant>,
    frames: PeriodCounter<1_000>,
    lines: PeriodCounter<60_000>,
}

impl Site {
    pub(super) fn new(cluster: Arc<ServedCluster>, since: Instant) -> Site {
        Site {
            cluster,
            since,
            voter: None,
            inherited: None,
            unanswered_at: None,
            routes: ReturnRoutes::default(),
            history: SiteHistory::default(),
            timer: Instant::NEVER,
            heard_at: None,
            frames: PeriodCounter::default(),
            lines: PeriodCounter::default(),
        }
    }

    pub(super) fn name(&self) -> &str {
        &self.cluster.cluster
    }

    /// Applies a new key file. The votes are kept if the old and new files share a key, which shows
    /// that the nodes are the same.
    pub(super) fn change(&mut self, cluster: Arc<ServedCluster>, now: Instant) {
        let same = self.cluster.shares_a_key(&cluster);
        self.cluster = cluster;
        let keys = self.keys();
        if !same || self.voter.as_mut().is_some_and(|voter| voter.rekey(&keys).is_err()) {
            self.forget(now);
        }
    }

    /// The number of a key that a node is using, and that `new` lacks.
    pub(super) fn needed_key(&self, new: &ServedCluster) -> Option<u8> {
        let voter = self.voter.as_ref()?;
        let dropped = self.cluster.keys.keys.iter().filter(|key| !new.keys.keys.contains(key));
        dropped.map(|key| key.0).find(|key| voter.nodes().any(|it| it.alive && it.key == *key))
    }

    /// Whether one of the cluster's keys decrypts the frame.
    pub(super) fn opens(&self, header: &Header, frame: &[u8]) -> bool {
        let keys = Keys::new(header.key, &self.cluster.keys.keys);
        keys.is_some_and(|keys| keys.open(header, frame, &mut [0; FRAME_MAX]).is_ok())
    }

    fn keys(&self) -> Vec<Key> {
        let tag = tag_of(self.name());
        self.cluster.keys.keys.iter().map(|&(number, key)| Key { tag, number, key }).collect()
    }

    fn forget(&mut self, since: Instant) {
        (self.since, self.voter) = (since, None);
        (self.routes, self.history, self.inherited) = Default::default();
    }

    pub(super) fn inherit(&mut self, votes: HandedVotes, now: Instant) {
        self.forget(now);
        self.inherited = Some(Box::new(votes));
    }

    /// Its name and its votes, if it knows them all.
    pub(super) fn hand_over(
        self,
        now: Instant,
        active_since: Instant,
    ) -> Option<(String, HandedVotes)> {
        let votes = match self.voter {
            Some(voter) => voter.hand_over(now),
            None => self.inherited.map(|votes| *votes),
        };
        Some((self.cluster.cluster.clone(), votes.filter(|_| self.since >= active_since)?))
    }

    /// The voter, if the witness is active. It is discarded whenever the seat is lost.
    fn voter(&mut self, context: &SiteContext<'_>) -> io::Result<Option<&mut Witness<1>>> {
        let Some(active_since) = context.active_since else {
            if self.voter.is_some() {
                self.forget(context.now);
            }
            return Ok(None);
        };
        if self.since < active_since {
            self.forget(active_since);
        }
        if self.voter.is_none() {
            let voter = Witness::new(context.name, &self.keys(), draw_incarnation()?, self.since);
            // This should not fail, because configuration validation enforces the same limits on
            // keys.
            let voter = voter.map_err(|error| io::Error::other(format!("bad keys: {error:?}")))?;
            let up = WitnessInput::Link { link: LINK, up: true };
            let voter = self.voter.insert(voter);
            self.inherited.take().iter().for_each(|votes| voter.inherit(votes));
            voter.handle(context.now, up);
        }
        Ok(self.voter.as_mut())
    }

    /// Handles and answers a frame. It is decrypted in place if it is authentic.
    pub(super) fn take(
        &mut self,
        context: &mut SiteContext<'_>,
        header: &Header,
        frame: &mut [u8],
        origin: &FrameOrigin,
    ) -> io::Result<FrameWorth> {
        let now = context.now;
        let floods = self.frames.add(now, 1) > RATE_MAX;
        let worth = if floods { FrameWorth::Wasted } else { FrameWorth::Useful };
        let Some(voter) = self.voter(context)? else {
            let is_authentic = self.opens(header, frame);
            self.history.note_on_standby(now, is_authentic);
            return Ok(if is_authentic { worth } else { FrameWorth::Wasted });
        };
        voter.readmit(now);
        let before = *voter.counters();
        voter.handle_in_place(now, LINK, frame);
        let after = *voter.counters();
        self.history.note_frame(
            context,
            (header.node, origin.address()),
            frame,
            [&before, &after],
            floods,
        );
        let [accepted_before, accepted] =
            [before, after].map(|frames| frames.fresh + frames.doubled + frames.unproven);
        if accepted > accepted_before {
            self.routes.learn(header, origin);
        }
        self.drain(context, Some(origin));
        Ok(if accepted > accepted_before { worth } else { FrameWorth::Wasted })
    }

    pub(super) fn tick(&mut self, context: &mut SiteContext<'_>) -> io::Result<()> {
        if self.timer <= context.now {
            self.timer = Instant::NEVER;
            if let Some(voter) = self.voter(context)? {
                voter.handle(context.now, WitnessInput::Tick);
            }
            self.drain(context, None);
        }
        Ok(())
    }

    /// When [`tick`](Self::tick) is due, if that is earlier than the time returned before.
    pub(super) fn new_timer(&mut self, now: Instant) -> Option<Instant> {
        let due = self.voter.as_ref()?.deadline();
        (due < self.timer).then(|| {
            self.timer = due.min(now + HORIZON);
            self.timer
        })
    }

    fn drain(&mut self, context: &mut SiteContext<'_>, origin: Option<&FrameOrigin>) {
        let (now, mut frame, mut only) = (context.now, [0; FRAME_MAX], None);
        while let Some(voter) = &mut self.voter
            && let Some(output) = voter.poll_addressed(&mut frame, |node| {
                let count = self.routes.count(node);
                only = count.map(|_| node);
                count
            })
        {
            match output {
                WitnessOutput::Transmit { len, .. } => {
                    self.routes.send(only, &frame[..len.into()], context.network);
                }
                WitnessOutput::Event(note) => {
                    self.history.note_event(now, voter, note.event);
                    self.log(context, note.event, origin);
                }
                WitnessOutput::Restart => {
                    self.forget(now);
                    if self.lines.add(now, 1) <= LINES_MAX {
                        context.log.not_alone(self.name());
                    }
                }
            }
        }
    }

    fn log(
        &mut self,
        context: &mut SiteContext<'_>,
        event: WitnessEvent,
        by: Option<&FrameOrigin>,
    ) {
        let Some(level) = context.log.level_of(context.now, event) else { return };
        if context.log.verbose || self.lines.add(context.now, 1) <= LINES_MAX {
            let sender = by.map(|origin| context.network.name_of(origin)).unwrap_or_default();
            context.log.event(level, context.now, self, event, &sender);
        }
    }

    /// Returns a node's name from the key file, or its number if the name is unknown or the nodes
    /// now use a different voter list.
    pub(super) fn node_name(&self, node: NodeId) -> String {
        let name = self.node_names().get(node.index());
        name.cloned().unwrap_or_else(|| (node.index() + 1).to_string())
    }

    fn node_names(&self) -> &[String] {
        let labels = &self.cluster.labels;
        let outdated = labels.voters.zip(self.voters()).is_some_and(|(then, now)| then != now);
        if outdated { &[] } else { &labels.nodes }
    }

    /// Returns the digest of the most recently received voter list.
    fn voters(&self) -> Option<u32> {
        Some(self.voter.as_ref()?.nodes().max_by_key(|node| node.heard_at)?.voters)
    }

    pub(super) fn group_name(&self, group: NameHash) -> String {
        let mut names = self.cluster.labels.groups.iter();
        let name = names.find(|name| latido_config::name_hash(name) == group.0);
        name.cloned().unwrap_or_else(|| format!("{:08x}", group.0))
    }
}
