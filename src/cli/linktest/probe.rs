//! Sending and receiving of test frames, and the findings.
use super::LinkTest;
use latido_config::{UNAUTHENTICATED_ID, UNAUTHENTICATED_KEY};
use latido_core::id::{Incarnation, LinkId, LinkSet, NodeId};
use latido_core::limits::{FRAME_MAX, VOTERS_MAX};
use latido_core::seal::{Keys, VerifyError};
use latido_core::wire::{Body, DecodeError, FrameBuf, Header, Heard, NodeFlags};
use latido_node::link::{Port, Received, Sent};
use latido_node::run_dir::draw_incarnation;
use latido_platform::clock;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::time::{Duration, Instant};

/// How long to keep listening after both directions are confirmed.
const LINGER: Duration = Duration::from_millis(300);
/// The number of invalid byte sequences that counts as noise. Fewer can result from starting to
/// read in the middle of a frame.
const NOISE: u64 = 3;

/// The observations of a test.
#[derive(Clone, Debug, Default)]
pub(super) struct Findings {
    /// The number of frames sent.
    pub(super) sent: u64,
    /// The last send error.
    pub(super) refusal: Option<rustix::io::Errno>,
    /// Why the device was lost, if it was.
    pub(super) lost: Option<String>,
    /// The number of complete frames received, of any kind.
    pub(super) frames: u64,
    /// The number of byte sequences that were not frames.
    pub(super) damaged: u64,
    /// Echoes of our own frames.
    pub(super) own: u64,
    /// Authenticated frames from each other voter.
    pub(super) heard: [u64; VOTERS_MAX],
    /// For each voter that acknowledged us, the first round-trip time.
    pub(super) hears_us: [Option<Duration>; VOTERS_MAX],
    /// Frames with this node's name from another sender: the local daemon, or a duplicate name.
    pub(super) namesakes: u64,
    /// For a frame of our cluster that failed authentication: its key number, and whether we have a
    /// key with that number.
    pub(super) unopened: Option<(u8, bool)>,
    /// A frame of another cluster: its tag, and whether our key decrypts it.
    pub(super) other_cluster: Option<(u32, bool)>,
    /// Frames in another format version.
    pub(super) other_version: u64,
}

impl Findings {
    /// Whether data arrived, but no frames.
    pub(super) fn is_noise(&self) -> bool {
        self.frames == 0 && self.damaged >= NOISE
    }

    fn both_ways(&self) -> bool {
        self.hears_us.iter().any(Option::is_some)
    }
}

/// Sends and receives the frames of the test.
pub(super) struct LinkProbe {
    keys: Keys,
    tag: u32,
    me: NodeId,
    incarnation: Incarnation,
    sent: u64,
    count: u16,
    every: Duration,
    /// The link tests heard from other nodes, whose frames we acknowledge.
    tests: Vec<Heard>,
    /// Whether the cluster's keys are available. Without a configuration, no frame can be
    /// decrypted.
    keyed: bool,
}

impl LinkProbe {
    pub(super) fn new(plan: &LinkTest) -> Result<LinkProbe, String> {
        let incarnation =
            draw_incarnation().map_err(|error| format!("cannot get random numbers: {error}"))?;
        let config = plan.config.as_ref();
        let public = [(UNAUTHENTICATED_ID, UNAUTHENTICATED_KEY)];
        let keys = match config {
            Some((config, _)) => Keys::new(config.keys.active, &config.keys.keys),
            None => Keys::new(UNAUTHENTICATED_ID, &public),
        };
        // Send slowly enough for a line of 9600 baud, which carries ten of our frames a second.
        let slow = Duration::from_millis(250);
        let every = config.map_or(slow, |(config, _)| config.timing.interval);
        let least = u64::from(plan.link.medium.every(Duration::from_millis(50))) * 50;
        let every =
            every.clamp(Duration::from_millis(least), slow.max(Duration::from_millis(least)));
        Ok(LinkProbe {
            keys: keys.ok_or("the active key is missing: run `latido check`")?,
            tag: config.map_or(0, |(config, _)| config.cluster_tag()),
            me: config.and_then(|(_, me)| NodeId::new(*me)).unwrap_or_default(),
            incarnation,
            sent: 0,
            count: 0,
            every,
            tests: Vec::new(),
            keyed: config.is_some(),
        })
    }

    /// Sends and listens until both directions are confirmed or the timeout expires.
    pub(super) fn exchange(
        &mut self,
        port: &mut Port,
        timeout: Duration,
    ) -> Result<Findings, String> {
        let mut found = Findings::default();
        let begun = Instant::now();
        let (mut next, mut end) = (begun, begun + timeout);
        let mut proven = false;
        while Instant::now() < end && found.lost.is_none() {
            if Instant::now() >= next {
                next = Instant::now() + self.every;
                self.send(port, &mut found);
            }
            self.take(port, &mut found, next.min(end))?;
            if found.both_ways() && !proven {
                proven = true;
                // Continue briefly: a test at the other end still needs our acknowledgement.
                end = end.min(Instant::now() + LINGER.max(self.every * 3));
            }
        }
        Ok(found)
    }

    /// Listens without sending, until a frame arrives or `time` elapses.
    pub(super) fn listen(&mut self, port: &mut Port, time: Duration) -> Result<Findings, String> {
        let mut found = Findings::default();
        let end = Instant::now() + time;
        while Instant::now() < end && found.frames == 0 && found.lost.is_none() {
            self.take(port, &mut found, end)?;
        }
        Ok(found)
    }

    fn send(&mut self, port: &mut Port, found: &mut Findings) {
        self.sent = clock::now().micros().max(self.sent + 1);
        let header = Header {
            key: self.keys.sealing(),
            tag: self.tag,
            node: self.me,
            incarnation: self.incarnation,
            sequence: self.sent,
        };
        self.count = self.count.wrapping_add(1);
        let flags = NodeFlags::default().with_testing(true);
        let now = clock::now().micros();
        let heard = self.tests.iter().map(|heard| Heard {
            // The stored `age` holds the arrival time, so convert it to an age.
            age: now.saturating_sub(heard.age),
            ..*heard
        });
        let body = Body { count: self.count, flags, heard: heard.collect(), ..Body::default() };
        let mut frame: FrameBuf = [0; FRAME_MAX];
        let Some(len) = self.keys.seal(&header, &body, &mut frame) else { return };
        match port.send(frame.get(..len).unwrap_or_default()) {
            Sent::Done => found.sent += 1,
            Sent::Busy => {}
            Sent::Lost(loss) => found.lost = Some(loss.to_string()),
        }
        found.refusal = port.tally().refusal;
    }

    /// Waits for input until `end` and reads it; polls at least once.
    fn take(&mut self, port: &mut Port, found: &mut Findings, end: Instant) -> Result<(), String> {
        let left = end.saturating_duration_since(Instant::now());
        let fd = port.fd();
        let mut polled = [PollFd::new(&fd, PollFlags::IN)];
        match poll(&mut polled, Timespec::try_from(left).ok().as_ref()) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(format!("cannot wait for the link: {error}")),
        }
        let mut buffer: FrameBuf = [0; FRAME_MAX];
        loop {
            match port.receive(&mut buffer) {
                Received::Frame(len) => {
                    self.classify_frame(buffer.get(..len).unwrap_or_default(), found)
                }
                Received::Nothing => break,
                // Modem lines are read separately, before sending.
                Received::Lines(_) => {}
                Received::Lost(loss) => {
                    found.lost = Some(loss.to_string());
                    break;
                }
            }
        }
        found.damaged = port.tally().damaged;
        Ok(())
    }

    fn classify_frame(&mut self, frame: &[u8], found: &mut Findings) {
        found.frames += 1;
        let header = match Header::decode(frame) {
            Ok(header) => header,
            Err(DecodeError::Version) => return found.other_version += 1,
            Err(_) => return found.damaged += 1,
        };
        let mut clear: FrameBuf = [0; FRAME_MAX];
        let opened = self.keys.open(&header, frame, &mut clear);
        if header.node == self.me && header.incarnation == self.incarnation {
            return found.own += 1;
        }
        if header.tag != self.tag || !self.keyed {
            let ours = self.keyed && opened.is_ok();
            let known = found.other_cluster.is_some_and(|(_, opened)| opened);
            if !known {
                found.other_cluster = Some((header.tag, ours));
            }
            return;
        }
        let text = match opened {
            Ok(text) => text,
            Err(VerifyError::UnknownKey) => return found.unopened = Some((header.key, false)),
            Err(VerifyError::Seal) => return found.unopened = Some((header.key, true)),
        };
        let Ok(body) = Body::decode(text) else { return found.other_version += 1 };
        if header.node == self.me {
            return found.namesakes += 1;
        }
        let place = header.node.index();
        found.heard[place] += 1;
        let ours = |heard: &&Heard| heard.node == self.me && heard.incarnation == self.incarnation;
        if let Some(echo) = body.heard.iter().find(ours)
            && echo.sequence <= self.sent
        {
            let there_and_back = clock::now().micros().saturating_sub(echo.sequence);
            let round_trip = Duration::from_micros(there_and_back.saturating_sub(echo.age));
            found.hears_us[place].get_or_insert(round_trip);
        }
        if body.flags.testing() {
            self.tests.retain(|heard| heard.node != header.node);
            self.tests.push(Heard {
                node: header.node,
                incarnation: header.incarnation,
                sequence: header.sequence,
                age: clock::now().micros(),
                links: LinkSet::EMPTY.with(LinkId::default()),
            });
        }
    }
}
