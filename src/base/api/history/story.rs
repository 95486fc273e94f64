//! The story in a history: one line for each thing that happened, whichever nodes have recorded it.
use super::{HEALTH_EVENT, Outage, Record};
use crate::health::is_planned;
use latido_messages::{Message, Template, ids, msg};

/// Records from different nodes within this many seconds describe the same event.
const TOGETHER: f64 = 10.0;
/// Seconds after a node's start during which `node-alive` and `link-up` are hidden.
const START: f64 = 60.0;
/// How many records before and after one may say the same.
const NEIGHBOURS: usize = 100;

/// A record that the story has, among its neighbours.
#[derive(Clone, Copy)]
pub struct StoryLine<'a> {
    /// The record.
    pub record: &'a Record,
    around: &'a [Record],
}

/// The records that no other one covers, in the order of `records`.
pub fn story(records: &[Record]) -> impl DoubleEndedIterator<Item = StoryLine<'_>> {
    let lines = records.iter().enumerate().map(|(at, record)| {
        let around = &records[at.saturating_sub(NEIGHBOURS)..records.len().min(at + NEIGHBOURS)];
        StoryLine { record, around }
    });
    lines.filter(|line| line.is_reported())
}

/// Whether a record has this message, after its label.
fn says(record: &Record, id: Template) -> bool {
    record.says().part("text").is_some_and(|text| text.is(id))
}

impl<'a> StoryLine<'a> {
    /// The other records of this kind that are close in time.
    fn near(self, event: &'a str) -> impl Iterator<Item = &'a Record> + Clone {
        self.around
            .iter()
            .filter(move |it| it.event == event && (it.time - self.record.time).abs() < TOGETHER)
    }

    /// Whether the event is a normal part of a node's start.
    fn is_of_start(self) -> bool {
        let event = self.record;
        self.around.iter().filter(|other| other.event == "started").any(|start| {
            let about = start.node == event.node || Some(&start.node) == event.peer.as_ref();
            about && (0.0..START).contains(&(event.time - start.time))
        })
    }

    /// Whether it is about an obstacle on a standby that has gone by itself, or about its going.
    fn is_soon_ready(self) -> bool {
        let event = self.record;
        let is_ready = |it: &Record| {
            (&it.node, &it.resource) == (&event.node, &event.resource)
                && (0.0..START).contains(&(it.time - event.time))
                && says(it, ids::standby_ready)
        };
        (says(event, ids::standby_obstacle) || is_ready(event)) && self.around.iter().any(is_ready)
    }

    /// Whether this node's next attempt to start the group has failed.
    fn has_failed(self) -> bool {
        let event = self.record;
        let is_later = |it: &&Record| {
            (&it.node, &it.group) == (&event.node, &event.group) && it.number > event.number
        };
        let mut results = self.around.iter().filter(is_later).map(|it| it.event.as_str());
        results.find(|it| ["group-running", "group-failed"].contains(it)) == Some("group-failed")
    }

    fn is_reported(self) -> bool {
        let event = self.record;
        let is_claim = |it: &&Record| ["takeover", "switchover"].contains(&it.event.as_str());
        let is_of_peer = |it: &Record| it.node == event.node && it.peer == event.peer;
        let with_node =
            |kinds: &[&'a str]| kinds.iter().any(|kind| self.near(kind).any(is_of_peer));
        match (event.event.as_str(), event.cause.as_deref()) {
            // `group-stopped` follows.
            ("group-stopping", _) | ("group-stopped", Some("hand-over")) => false,
            // `group-failed` follows, and nothing has moved.
            ("takeover", _) if event.peer.is_none() && self.has_failed() => false,
            // Implied by a takeover or switchover.
            ("group-running", _) => !self.around.iter().filter(is_claim).any(|claim| {
                claim.node == event.node && claim.group == event.group && claim.term == event.term
            }),
            (HEALTH_EVENT, _) => self.is_health_reported(),
            // Deliveries and their repeats would push out what they are about.
            ("notified", Some("told")) => false,
            ("node-alive" | "link-up", _) if self.is_of_start() => false,
            // A node that has just started is not ready at once, and nobody can act on that.
            ("resource", _) if self.is_of_start() && self.is_soon_ready() => false,
            // A node's links come and go with it.
            ("link-up", _) if with_node(&["node-alive"]) => false,
            ("link-down", _) if with_node(&["node-dead", "node-left"]) => false,
            ("node-alive" | "link-up" | "link-down", _) => !self.near(&event.event).any(|other| {
                other.link == event.link
                    && other.peer.as_ref() == Some(&event.node)
                    && event.peer.as_ref() == Some(&other.node)
                    && other.node < event.node
            }),
            _ => true,
        }
    }

    /// Tells a change of health once, and only if no other event covers it. The owner's record is
    /// preferred, because it has the names of the resources.
    fn is_health_reported(self) -> bool {
        let event = self.record;
        let of_group = |kind| self.near(kind).filter(|it| it.group == event.group);
        let rank = |it: &'a Record| (it.peer.as_ref() != Some(&it.node), &it.node);
        let is_first =
            !of_group(HEALTH_EVENT).any(|it| it.cause == event.cause && rank(it) < rank(event));
        // A node that was frozen has not seen what happened. The new owner's records say it.
        let was_frozen = self.near("stalled").any(|it| it.node == event.node)
            && self.around.iter().any(|it| {
                it.event == "takeover"
                    && it.group == event.group
                    && it.peer.as_ref() == Some(&event.node)
            });
        is_first
            && !was_frozen
            && match event.cause.as_deref().unwrap_or_default() {
                "serving" => event.lost_ms.is_some() && of_group("group-running").next().is_none(),
                // Other events say these.
                "unknown" | "node-dead" | "start-failed" | "stop-failed" | "nowhere" | "rival" => {
                    false
                }
                cause => !is_planned(cause),
            }
    }

    /// The seconds of the outage that this event has ended. `outages` are those of its group.
    pub fn downtime(self, outages: &[Outage]) -> Option<f64> {
        let event = self.record;
        if !["takeover", "switchover", "group-running"].contains(&event.event.as_str()) {
            return None;
        }
        // A restarted daemon goes on in the same term.
        let runs = std::iter::once(event).chain(self.around).find(|it| {
            it.event == "group-running"
                && it.node == event.node
                && it.group == event.group
                && it.term == event.term
        })?;
        // The outage ends at the first passed check, which may be after the group has started.
        let mut ended = outages.iter().filter(|outage| !outage.lasts && outage.cause != "boot");
        ended
            .rfind(|it| (it.span.from..it.span.to + 1.0).contains(&runs.time))
            .map(|it| it.span.seconds())
    }

    /// A short text for the event, or else the logged one.
    pub fn sentence(self) -> Message {
        let event = self.record;
        let Record { node, group, peer, link, .. } = event;
        let cause = event.cause.as_deref().unwrap_or_default();
        match (event.event.as_str(), cause) {
            ("takeover", _) if event.peer.is_some() => {
                msg!(page_event_took_over, node, group, peer)
            }
            ("takeover", _) | ("switchover", "handed-over" | "") => {
                msg!(page_event_moved, node, group)
            }
            ("group-running", "adopted") => msg!(page_event_goes_on, node, group),
            ("group-running", _) => msg!(page_event_runs, node, group),
            ("group-stopped", _) => msg!(page_event_stopped, node, group),
            ("group-failed", "start") => msg!(page_event_start_failed, node, group),
            ("group-failed", "stop") => msg!(page_event_stop_failed, node, group),
            ("group-failed", "reset") => msg!(page_event_reset_itself, node, group),
            ("group-nowhere", _) => msg!(page_event_nobody_able, group),
            ("group-by-hand", "stopped") => msg!(page_event_stopped_by_hand, group),
            ("group-by-hand", _) => msg!(page_event_started_by_hand, group),
            ("held-back", _) => msg!(page_event_held_back, node, group, peer),
            ("split-brain", _) => msg!(page_event_split_brain, group),
            ("node-alive", _) => msg!(page_event_node_alive, node, peer),
            ("node-dead", "deaf") => msg!(page_event_node_deaf, node, peer),
            ("node-dead", _) => msg!(page_event_node_dead, node, peer),
            ("node-left", _) => msg!(page_event_node_left, peer),
            ("link-up", "here") => msg!(page_event_own_link_up, node, link),
            ("link-down", "here") => msg!(page_event_own_link_down, node, link),
            ("link-up", _) => msg!(page_event_link_up, node, peer, link),
            ("link-down", "one-way") => msg!(page_event_link_one_way, node, peer, link),
            ("link-down", _) => msg!(page_event_link_silent, node, peer, link),
            ("fenced", "fence") => msg!(page_event_power_cut, node, peer),
            ("fenced", _) => msg!(page_event_confirmed_off, peer),
            ("fence-failed", _) => msg!(page_event_power_not_cut, node, peer),
            ("started", _) => msg!(page_event_started, node),
            ("ending", _) => msg!(page_event_ending, node),
            ("stalled", _) => msg!(page_event_stalled, node),
            ("clock", _) => msg!(page_event_clock_set, node),
            _ => event.says(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::outages;

    /// Each line is "SECONDS NODE EVENT CAUSE PEER", with `-` for no value.
    fn records(lines: &[&str]) -> Vec<Record> {
        let record = |(number, line): (u64, &&str)| {
            let words = Vec::from_iter(line.split(' '));
            let word = |at: usize| Some(words[at].to_owned()).filter(|it| it != "-");
            Record {
                number,
                time: 1e9 + words[0].parse::<f64>().expect("seconds"),
                node: words[1].to_owned(),
                group: Some("web".into()),
                cause: word(3),
                peer: word(4),
                ..Record::new(words[2], "info", "")
            }
        };
        (1..).zip(lines).map(record).collect()
    }

    fn reported(lines: &[&str]) -> Vec<u64> {
        story(&records(lines)).map(|line| line.record.number).collect()
    }

    #[test]
    fn a_retry_that_fails_is_no_move() {
        let retries = [
            "0 pi takeover node-dead laptop",
            "1 pi group-failed start -",
            "5 pi takeover - -",
            "6 pi group-failed start -",
            "15 pi takeover - -",
            "16 pi group-running - -",
        ];
        assert_eq!(reported(&retries), [1, 2, 4, 5]);
    }

    #[test]
    fn a_thawed_owner_adds_no_outage_to_its_peers_takeover() {
        let thawed = ["18 laptop stalled - -", "18 laptop health lease-over laptop"];
        assert_eq!(reported(&thawed), [1, 2]);
        assert_eq!(reported(&["1 pi takeover node-dead laptop", thawed[0], thawed[1]]), [1, 2]);
    }

    #[test]
    fn a_restarted_daemon_does_not_repeat_the_last_outage() {
        let records = records(&[
            "0 pi health serving pi",
            "10 pi health resource pi",
            "26 pi group-running - -",
            "26 pi health serving pi",
            "40 pi group-running adopted -",
        ]);
        let (_, named) = outages(&records, "web", 1e9 + 50.0);
        let outages = Vec::from_iter(named.into_iter().map(|it| it.outage));
        let runs = story(&records).filter(|line| line.record.event == "group-running");
        assert_eq!(Vec::from_iter(runs.map(|line| line.downtime(&outages))), [Some(16.0), None]);
    }
}
