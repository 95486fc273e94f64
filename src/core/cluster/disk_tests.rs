//! Tests of the requests to outdate a peer's disk.
use crate::config::{Config, Identity, Settings};
use crate::id::{GroupSet, Incarnation, LinkId, NodeId};
use crate::io::{Command, Input, Outcome, Output, Phase};
use crate::limits::{FRAME_MAX, GROUPS_MAX};
use crate::outdating::*;
use crate::time::{Duration, Instant};
use crate::wire::NameHash;
use crate::{Cluster, test_settings};

const DISK: NameHash = NameHash(7);
const WRITTEN: Option<Request> = Some(Request { number: 41, written: true });

fn node(index: usize) -> NodeId {
    NodeId::new(index).unwrap()
}

/// Two nodes with one group, which prefers node 1 and is run by node 0.
struct Pair {
    nodes: [Option<Cluster>; 2],
    now: Instant,
}

impl Pair {
    fn new() -> Pair {
        let mut pair = Pair { nodes: [None, None], now: Instant::from_micros(1_000_000) };
        pair.boot(0, true);
        pair.run(500);
        assert_eq!(pair.phase(0), Phase::Running);
        pair
    }

    /// `knows`: the node is given the disk. Otherwise it ignores the section.
    fn boot(&mut self, me: usize, knows: bool) {
        let group =
            test_settings::group(NameHash(1), [node(1), node(0)], Duration::from_millis(10));
        let settings =
            Settings { groups: [group].into_iter().collect(), ..test_settings::pair(node(me)) };
        let incarnation = Incarnation(self.now.micros() + me as u64);
        let held_until = [Instant::default(); GROUPS_MAX];
        let identity = Identity { incarnation, memory: None, held_until, periods: &[], seed: 5 };
        self.nodes[me] = Some(Cluster::new(Config::new(settings).unwrap(), &identity, self.now));
        if knows {
            self.step(me, Step::Disk(DISK, GroupSet::first(1)));
        }
        self.give(me, Input::Link { link: LinkId::new(0).unwrap(), up: true });
    }

    fn give(&mut self, me: usize, input: Input<'_>) {
        let now = self.now;
        self.nodes[me].iter_mut().for_each(|node| node.handle(now, input));
    }

    fn step(&mut self, me: usize, step: Step) {
        self.give(me, Input::Disk { step });
    }

    fn run(&mut self, milliseconds: usize) {
        let mut frame = [0; FRAME_MAX];
        for me in (0..2 * milliseconds).map(|turn| turn % 2) {
            self.now = self.now + Duration::from_micros(500);
            self.give(me, Input::Tick);
            while let Some(output) = self.nodes[me].as_mut().and_then(|it| it.poll(&mut frame)) {
                match output {
                    Output::Transmit { len, .. } => {
                        let (link, bytes) = (LinkId::new(0).unwrap(), &frame[..usize::from(len)]);
                        self.give(1 - me, Input::Frame { link, bytes });
                    }
                    Output::Start { group, job } => {
                        self.give(me, Input::Report { group, job, outcome: Outcome::Running });
                    }
                    Output::Probe { group, job } | Output::Stop { group, job } => {
                        self.give(me, Input::Report { group, job, outcome: Outcome::Stopped });
                    }
                    _ => {}
                }
            }
        }
    }

    fn phase(&self, me: usize) -> Phase {
        self.nodes[me].as_ref().unwrap().status().groups[0].local
    }

    fn exchange(&self, me: usize) -> Exchange {
        self.nodes[me].as_ref().unwrap().disks()[0].peers[1 - me]
    }

    /// A pair in which node 0 has written to its disk while node 1 was away, and node 1 then
    /// rejoins.
    fn apart() -> Pair {
        let mut pair = Pair::new();
        pair.step(0, Step::Ask(DISK, node(1), WRITTEN));
        pair.run(50);
        assert_eq!(pair.exchange(0).reply, DiskReply::None);
        pair.boot(1, true);
        pair.run(50);
        assert_eq!(pair.exchange(1).theirs, WRITTEN);
        pair
    }
}

#[test]
fn a_request_waits_for_its_peer_is_answered_and_withdrawn() {
    let mut pair = Pair::apart();
    assert_eq!(pair.exchange(0).reply, DiskReply::Given(Answer::Pending));
    pair.step(1, Step::Answer(DISK, node(0), 40, Answer::Outdated));
    assert_eq!(pair.exchange(1).answer, Answer::Pending, "that was to another request");
    pair.step(1, Step::Answer(DISK, node(0), 41, Answer::Outdated));
    pair.run(1);
    assert_eq!(
        pair.exchange(0).reply,
        DiskReply::Given(Answer::Outdated),
        "before the next heartbeat"
    );
    pair.give(0, Input::Command { id: 1, command: Command::Standby });
    pair.run(300);
    assert_eq!(pair.phase(0), Phase::Running, "the group is not given to old data");

    pair.step(0, Step::Ask(DISK, node(1), None));
    pair.run(50);
    pair.give(0, Input::Command { id: 2, command: Command::Standby });
    pair.run(300);
    assert_eq!(pair.phase(1), Phase::Running);
    for node in pair.nodes.iter().flatten() {
        assert_eq!(node.disks.write_sections(&mut [0; 64]), 0, "frames are as short as before");
    }
}

#[test]
fn nothing_is_claimed_before_the_disk_is_marked_even_if_the_writer_dies() {
    for restarts in [false, true] {
        let mut pair = Pair::apart();
        if restarts {
            // The restarted node's first frames lack the request.
            pair.boot(0, true);
            pair.step(0, Step::Ask(DISK, node(1), None));
            pair.run(50);
        }
        pair.nodes[0] = None;
        for answer in [Answer::Pending, Answer::Failed] {
            pair.step(1, Step::Answer(DISK, node(0), 41, answer));
            pair.run(1000);
            assert_eq!(pair.phase(1), Phase::Stopped);
        }
        // Once the disk is marked as outdated, DRBD itself refuses to promote it unless forced.
        pair.step(1, Step::Answer(DISK, node(0), 41, Answer::Outdated));
        pair.run(50);
        assert_eq!(pair.phase(1), Phase::Running);
    }
}

#[test]
fn a_peer_that_does_not_know_the_section_is_seen_to_ignore_it() {
    let mut pair = Pair::new();
    pair.boot(1, false);
    pair.run(50);
    pair.step(0, Step::Ask(DISK, node(1), WRITTEN));
    assert_eq!(pair.exchange(0).reply, DiskReply::None);
    pair.run(50);
    assert_eq!(pair.exchange(0).reply, DiskReply::Ignored);
}

#[cfg(feature = "_record")]
#[test]
fn a_flight_record_has_the_requests() {
    let pair = Pair::apart();
    let (node, mut bytes) = (pair.nodes[1].as_ref().unwrap(), [0; 16 << 10]);
    let len = node.save(&mut bytes).unwrap();
    assert_eq!(Cluster::restore(&bytes[..len], "").unwrap().disks(), node.disks());
}
