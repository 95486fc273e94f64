//! The findings of a replay: who was heard, what was decided, and what was known at that moment.
use latido_api::Names;
use latido_core::id::{GroupSet, LinkId, NodeId};
use latido_core::io::{Event, Input, Output, Status};
use latido_core::time::{Duration, Instant};
use latido_core::{Cluster, Settings};
use latido_node::logging;
use latido_recorder::{Dump, ReplayStep, Replayed, StepKind, Unreadable};
use std::collections::{BTreeMap, VecDeque};

/// The number of recent heartbeats used to estimate their interval.
const LATEST: usize = 32;

/// Statistics of the heartbeats from one node on one link.
#[derive(Clone, Debug, Default)]
pub(super) struct HeartbeatStats {
    pub(super) count: u64,
    pub(super) first: Instant,
    latest: VecDeque<Instant>,
}

impl HeartbeatStats {
    /// Records a heartbeat.
    pub(super) fn note(&mut self, now: Instant) {
        if self.count == 0 {
            self.first = now;
        }
        self.count += 1;
        if self.latest.len() == LATEST {
            self.latest.pop_front();
        }
        self.latest.push_back(now);
    }

    pub(super) fn last(&self) -> Instant {
        self.latest.back().copied().unwrap_or_default()
    }

    /// The interval between recent heartbeats; `None` if there was only one.
    pub(super) fn every(&self) -> Option<Duration> {
        let pauses = self.latest.iter().zip(self.latest.iter().skip(1));
        let mut pauses: Vec<Duration> = pauses.map(|(one, next)| next.since(*one)).collect();
        pauses.sort();
        pauses.get(pauses.len() / 2).copied()
    }
}

/// A period of address probing on the LAN.
#[derive(Clone, Copy, Debug)]
pub(super) struct LanQuery {
    pub(super) since: Instant,
    /// The groups whose addresses were probed.
    pub(super) groups: GroupSet,
    ended: Option<Instant>,
}

/// Heartbeat statistics per node and link.
pub(super) type HeardPaths = BTreeMap<(u8, u8), HeartbeatStats>;

/// The node's state at the event being explained.
pub(super) struct StateAtEvent {
    pub(super) at: Instant,
    pub(super) event: Event,
    pub(super) heard: HeardPaths,
    pub(super) status: Box<Status>,
    pub(super) settings: Box<Settings>,
    /// The address probing before the event.
    pub(super) asked: Option<LanQuery>,
    /// When a probe was last answered.
    pub(super) answered: Option<Instant>,
}

impl StateAtEvent {
    /// How long a node had been silent, as the core counts it; `None` if the record has no earlier
    /// heartbeat from it.
    pub(super) fn silence(&self, node: NodeId) -> Option<Duration> {
        let heard = self.heard.keys().any(|(heard, _)| *heard == u8::from(node));
        heard.then(|| self.status.nodes[node.index()].silence)
    }
}

/// The data from which the explanation is rendered.
#[derive(Default)]
pub(super) struct Timeline {
    pub(super) names: Names,
    pub(super) events: Vec<(Instant, Event)>,
    /// The index of the event being explained, among those that triggered the record.
    pub(super) about: usize,
    pub(super) known: Option<StateAtEvent>,
    pub(super) replayed: Replayed,
    heard: HeardPaths,
    asked: Option<LanQuery>,
    answered: Option<Instant>,
}

impl Timeline {
    /// Replays a record. `about` selects which of its triggering events is explained.
    pub(super) fn of(record: &Dump, about: usize) -> Result<Timeline, Unreadable> {
        let mut timeline = Timeline { about, ..Timeline::begin(record) };
        let replayed = record.replay(|step, node| _ = timeline.take(record, step, node))?;
        timeline.replayed = replayed;
        Ok(timeline)
    }

    /// An empty timeline, before the replay.
    pub(super) fn begin(record: &Dump) -> Timeline {
        Timeline { names: names(record), ..Timeline::default() }
    }

    /// Processes one replay step. Returns the node and link of its heartbeat, if any.
    pub(super) fn take(
        &mut self,
        record: &Dump,
        step: &ReplayStep<'_>,
        node: &mut Cluster,
    ) -> Option<(NodeId, LinkId)> {
        match step.what {
            StepKind::Input(Input::Frame { .. }) => {
                let heard = node.received()?;
                let key = (heard.node.into(), heard.link.into());
                self.heard.entry(key).or_default().note(step.at);
                return Some((heard.node, heard.link));
            }
            StepKind::Input(Input::Answered { .. }) => self.answered = Some(step.at),
            StepKind::Output(Output::Ask { on, groups, .. }) => {
                let before = self.asked.filter(|asked| asked.ended.is_none());
                let asked = before.unwrap_or(LanQuery { since: step.at, groups, ended: None });
                self.asked = Some(if on {
                    LanQuery { groups, ..asked }
                } else {
                    LanQuery { ended: Some(step.at), ..asked }
                });
            }
            StepKind::Output(Output::Event(event)) => {
                self.events.push((step.at, event));
                if self.known.is_none() && self.is_reason(record, step.at, event) {
                    self.known = Some(StateAtEvent {
                        at: step.at,
                        event,
                        heard: self.heard.clone(),
                        status: Box::new(node.status()),
                        settings: Box::new(node.settings().clone()),
                        asked: self
                            .asked
                            .filter(|asked| asked.ended.is_none_or(|at| at == step.at)),
                        answered: self.answered,
                    });
                }
            }
            StepKind::Input(_) | StepKind::Output(_) => {}
        }
        None
    }

    /// Whether this event triggered the record.
    fn is_reason(&self, record: &Dump, at: Instant, event: Event) -> bool {
        let reason = record.head.reasons.get(self.about);
        reason.is_some_and(|reason| {
            reason.at <= at && reason.text == logging::event(event, &self.names).text
        })
    }
}

/// Extracts the cluster's name tables from the record's header.
fn names(record: &Dump) -> Names {
    let head = record.head.clone();
    Names {
        resources: Vec::new(),
        cluster: head.cluster,
        nodes: head.nodes,
        witnesses: head.witnesses,
        links: head.links,
        groups: head.groups,
    }
}
