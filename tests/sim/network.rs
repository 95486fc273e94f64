//! The links between the machines. Each direction is modelled separately.
use super::random::Random;

/// One direction of one link. Times in µs, chances in parts per million.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SimWire {
    /// Whether the wire is cut, so that all frames are lost.
    pub cut: bool,
    /// The minimum transit time.
    pub delay: u64,
    /// The maximum additional delay, which can reorder frames.
    pub jitter: u64,
    /// The probability that a frame is lost.
    pub loss: u64,
    /// The probability that a frame is duplicated.
    pub doubled: u64,
    /// The probability that a frame starts a burst of losses.
    pub bursts: u64,
    /// The length of a burst.
    pub burst: u64,
    /// The true time at which the current burst ends.
    pub bad_until: u64,
}

impl SimWire {
    /// A good cable, with a delay of 100 to 150 µs and no loss.
    pub const GOOD: SimWire = SimWire {
        cut: false,
        delay: 100,
        jitter: 50,
        loss: 0,
        doubled: 0,
        bursts: 0,
        burst: 0,
        bad_until: 0,
    };

    /// Whether every frame is delivered within `prompt` µs.
    pub fn is_good(&self, now: u64, prompt: u64) -> bool {
        let passes = !self.cut && self.delay + self.jitter <= prompt;
        passes && self.loss == 0 && self.bursts == 0 && now >= self.bad_until
    }
}

/// The simulated network: a [`SimWire`] for each link, sender and receiver.
#[derive(Clone, Debug)]
pub struct SimNetwork {
    nodes: usize,
    links: usize,
    wires: Vec<SimWire>,
}

impl SimNetwork {
    /// Creates a network in which good cables connect all nodes on every link.
    pub fn new(nodes: usize, links: usize) -> SimNetwork {
        SimNetwork { nodes, links, wires: vec![SimWire::GOOD; nodes * nodes * links] }
    }

    /// How many links there are.
    pub fn links(&self) -> usize {
        self.links
    }

    /// The direction `from` → `to` of `link`.
    pub fn wire(&mut self, link: usize, from: usize, to: usize) -> &mut SimWire {
        &mut self.wires[(link * self.nodes + from) * self.nodes + to]
    }

    /// All directions of all links.
    pub fn wires(&mut self) -> impl Iterator<Item = &mut SimWire> {
        self.wires.iter_mut()
    }

    /// Returns the arrival times of a frame sent at `now` and of its duplicate, if any.
    pub fn carry(&mut self, random: &mut Random, now: u64, path: [usize; 3]) -> [Option<u64>; 2] {
        let [link, from, to] = path;
        let wire = self.wire(link, from, to);
        if random.chance(wire.bursts) {
            wire.bad_until = now + wire.burst;
        }
        if wire.cut || now < wire.bad_until || random.chance(wire.loss) {
            return [None, None];
        }
        let mut arrival = || now + wire.delay + random.between(0, wire.jitter);
        let (first, second) = (arrival(), arrival());
        [Some(first), random.chance(wire.doubled).then_some(second)]
    }
}
