//! Serial lines: their wiring, the transmission time of frames, and the timing of a bus.
use super::{Link, Medium, NodeConfig, micros};
use latido_core::framing;
use latido_core::id::{Incarnation, LinkSet, NodeId, Term};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX, VOTERS_MAX};
use latido_core::wire::{
    BODY_MAX, Body, ClaimPart, FRAME_MIN, GrantPart, GroupPart, Heard, NameHash,
};
use std::path::PathBuf;
use std::time::Duration;

/// Bits per byte on the line: one start bit, eight data bits and one stop bit.
const BITS_PER_BYTE: u64 = 10;
/// The size of a UART's FIFO: the most bytes that it buffers before it delivers them.
const FIFO: u64 = 16;
/// The allowance for scheduling and for the adapter. Most USB adapters buffer input for up to 16
/// ms.
const LATENCY: Duration = Duration::from_millis(20);
/// The number of bus cycles that must fit into `dead`, allowing for two consecutive lost frames and
/// one in transit.
const TURNS: u32 = 4;

/// How a serial line is wired and used.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SerialLine {
    /// Hardware flow control.
    pub flow: Flow,
    /// The source of the modem lines that indicate the peer's presence.
    pub modem: Modem,
    /// RS-485: several nodes on one pair of wires.
    pub bus: Option<Bus>,
}

/// Hardware flow control: whether the peer can pause transmission with RTS.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Flow {
    /// No flow control, so a dead peer cannot block transmission.
    #[default]
    None,
    /// RTS/CTS flow control, for adapters that would otherwise lose bytes.
    RtsCts,
}

/// The source of the modem lines DSR, DCD and CTS.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Modem {
    /// From the device.
    #[default]
    Device,
    /// The modem lines are not read.
    Off,
    /// From a file that lists the asserted lines, for tests.
    File(PathBuf),
}

/// An RS-485 bus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bus {
    /// How the transmitter is enabled.
    pub direction: Direction,
    /// How long the next node waits for a silent node; `None`: derived from the baud rate.
    pub slot: Option<Duration>,
    /// The number of nodes on the bus. Witnesses are never on a bus.
    pub stations: u8,
    /// The encoded size of a typical frame, in bytes.
    pub frame: u16,
}

/// How an RS-485 transceiver is switched between sending and receiving.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Direction {
    /// By the port's driver if it supports that, otherwise by the adapter itself.
    #[default]
    Auto,
    /// By Latido, using RTS.
    Rts,
}

/// The timing of an RS-485 bus, in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BusTiming {
    /// The number of nodes on the bus.
    pub stations: u8,
    /// The transmission time of one byte.
    pub byte: u64,
    /// The transmission time of a typical frame.
    pub frame: u64,
    /// The time reserved for a node to start sending.
    pub slot: u64,
}

impl Bus {
    /// The bus timing at this baud rate.
    pub fn pace(&self, baud: u32) -> BusTiming {
        let byte = BITS_PER_BYTE * 1_000_000 / u64::from(baud.max(1));
        let own = micros(LATENCY) + FIFO * byte;
        BusTiming {
            stations: self.stations.max(2),
            byte: byte.max(1),
            frame: bytes_us(u64::from(self.frame), baud),
            slot: self.slot.map_or(own, micros).max(1000),
        }
    }
}

impl BusTiming {
    /// The length of one bus cycle in which every node sends a typical frame.
    pub fn turn(&self) -> Duration {
        let each = self.frame.saturating_add(self.slot);
        Duration::from_micros(each.saturating_mul(u64::from(self.stations)))
    }

    /// How late in its slot a node may start sending, in µs. The next node must detect the
    /// transmission before its own slot begins, despite the delay of its UART's FIFO.
    pub fn window(&self) -> u64 {
        (self.slot.saturating_sub(FIFO * self.byte) / 2).max(self.slot / 4)
    }

    /// The shortest `dead` that the bus allows.
    pub fn least_dead(&self) -> Duration {
        self.turn() * TURNS
    }
}

impl Medium {
    /// Returns n if this link carries every n-th heartbeat of `bytes` bytes; 1 unless it is too
    /// slow.
    pub(super) fn every_of(&self, interval: Duration, bytes: u64) -> u8 {
        let Medium::Serial { baud, line, .. } = self else { return 1 };
        let needed = match &line.bus {
            Some(bus) => micros(bus.pace(*baud).turn()),
            // Reserve a fifth of the line's capacity for unscheduled frames.
            None => bytes_us(bytes, *baud).saturating_mul(5) / 4,
        };
        u8::try_from(needed.div_ceil(micros(interval).max(1)).max(1)).unwrap_or(u8::MAX)
    }
}

impl NodeConfig {
    /// Returns n if `link` carries every n-th heartbeat; 1 unless it is too slow.
    pub fn every(&self, link: &Link) -> u8 {
        link.medium.every_of(self.timing.interval, self.frame_on_line())
    }

    /// The encoded size of a typical frame, in bytes.
    pub fn frame_on_line(&self) -> u64 {
        let voters = self.nodes.len() + self.witnesses.len();
        let mut resources = self.groups.iter().flat_map(|group| &group.resources);
        frame_on_line(voters, self.witnesses.len(), self.groups.len())
            + PERIOD_ON_LINE
            + RECORD_ON_LINE * self.syncs.len() as u64
            + BALANCE_ON_LINE * u64::from(self.balance.is_used())
            + IMAGE_ON_LINE * u64::from(resources.any(|it| it.compose().is_some()))
    }
}

/// The bytes that the id of a period of service adds to an owner's frame.
pub const PERIOD_ON_LINE: u64 = 8;
/// The most bytes that the generation record of a group's files adds to a frame.
const RECORD_ON_LINE: u64 = 40;
/// The bytes that the load balancer's section adds to a frame, with a few drains pending.
const BALANCE_ON_LINE: u64 = 48;
/// The most bytes that the note about a container image adds to a frame.
const IMAGE_ON_LINE: u64 = 34;

/// The transmission time of `bytes`, in microseconds.
pub fn bytes_us(bytes: u64, baud: u32) -> u64 {
    bytes.saturating_mul(BITS_PER_BYTE).saturating_mul(1_000_000).div_ceil(u64::from(baud).max(1))
}

/// The encoded size of a frame from the owner of all groups in a fully connected cluster, with
/// delimiters, checksum and byte stuffing.
pub fn frame_on_line(voters: usize, witnesses: usize, groups: usize) -> u64 {
    // Sequence numbers count microseconds since startup; this is about four months.
    const SEQUENCE: u64 = 10_000_000_000_000;
    const AGE: u64 = 1_000_000;
    let mut body =
        Body { count: u16::MAX, predecessor: Some(Incarnation(u64::MAX)), ..Body::default() };
    for _ in 0..witnesses.min(VOTERS_MAX) {
        let _ = body.witnesses.push(NameHash::default());
    }
    for _ in 1..voters.min(VOTERS_MAX) {
        let _ = body.heard.push(Heard {
            node: NodeId::default(),
            incarnation: Incarnation(u64::MAX),
            sequence: SEQUENCE,
            age: AGE,
            links: LinkSet::EMPTY,
        });
    }
    let claim = Some(ClaimPart { behind: SEQUENCE, lease: 10 * AGE });
    for _ in 0..groups.min(GROUPS_MAX) {
        let _ = body.groups.push(GroupPart {
            claim,
            term: Term { count: 1000, ..Term::default() },
            ..GroupPart::default()
        });
        let _ = body.grants.push(GrantPart::Heard { node: NodeId::default(), behind: AGE });
    }
    let len = body.encode(&mut [0; BODY_MAX]).unwrap_or(BODY_MAX) + FRAME_MIN;
    let mut out = [0; framing::ENCODED_MAX];
    let frame = [0xff; FRAME_MAX];
    let encoded = framing::encode(frame.get(..len).unwrap_or(&frame), &mut out);
    encoded.unwrap_or(framing::ENCODED_MAX) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pairs_frame_is_as_small_as_promised() {
        // docs/cables.md relies on this range.
        let frame = frame_on_line(2, 0, 2);
        assert!((90..=150).contains(&frame), "{frame}");
        let mut before = 0;
        for voters in 2..=VOTERS_MAX {
            let frame = frame_on_line(voters, 0, 1);
            assert!(frame > before, "{voters} voters: {frame} bytes");
            before = frame;
        }
        assert!(frame_on_line(VOTERS_MAX, 0, GROUPS_MAX) <= framing::ENCODED_MAX as u64);
    }

    /// The table in docs/cables.md.
    fn table() -> String {
        use std::fmt::Write as _;
        let (pair, three) = (frame_on_line(2, 0, 1), frame_on_line(3, 0, 1));
        let mut text = format!(
            "| baud | frame of a pair, {pair} bytes | heartbeats a second | three nodes on RS-485, \
             {three} bytes: a turn | dead above |\n|---:|---:|---:|---:|---:|\n"
        );
        let tenths = |us: u64| format!("{}.{} ms", us / 1000, us % 1000 / 100);
        for baud in [9600, 19_200, 38_400, 57_600, 115_200, 230_400, 460_800, 921_600, 3_000_000] {
            let frame = bytes_us(pair, baud);
            let bus = Bus { direction: Direction::Auto, slot: None, stations: 3, frame: 0 };
            let pace = Bus { frame: u16::try_from(three).expect("short"), ..bus }.pace(baud);
            let _ = writeln!(
                text,
                "| {baud} | {} | {} | {} | {} |",
                tenths(frame),
                4_000_000 / (frame * 5),
                tenths(micros(pace.turn())),
                tenths(micros(pace.least_dead()))
            );
        }
        text
    }

    #[test]
    fn the_speeds_of_the_documentation_are_the_real_ones() {
        let docs = latido_testing::repository("docs/cables.md");
        let text = std::fs::read_to_string(docs).expect("docs/cables.md");
        assert!(text.contains(&table()), "docs/cables.md should have:\n{}", table());
    }

    #[test]
    fn a_turn_is_everybodys_frame_and_slot() {
        let bus = Bus { direction: Direction::Auto, slot: None, stations: 3, frame: 150 };
        // At 9600 baud a byte takes 1.04 ms, a frame 156 ms, and a slot 20 ms plus 16 byte times.
        let pace = bus.pace(9600);
        assert_eq!((pace.frame, pace.slot), (156_250, 20_000 + 16 * 1041));
        assert_eq!(pace.turn(), Duration::from_micros(3 * (156_250 + 36_656)));
        assert_eq!(pace.least_dead(), pace.turn() * 4);
        let quick = Bus { slot: Some(Duration::from_millis(5)), ..bus };
        assert_eq!(quick.pace(115_200).slot, 5000);
    }
}
