//! A record: a file with a node's inputs and outputs before something that needs explaining.
//!
//! | bytes | what |
//! |---|---|
//! | 16 | `latido flight 1` and a line's end |
//! | 4 | CRC-32C of the rest, little endian |
//! | the rest | [`Dump`], in the format of postcard |
//!
//! Every version reads the [`DumpHeader`]. The parts are replayed by the version that has written
//! them.
use super::redaction;
use super::tape::TapeSegment;
use crc::{CRC_32_ISCSI, Crc};
use latido_core::time::{Duration, Instant};
use serde::{Deserialize, Serialize};
use std::fmt;

const CRC: Crc<u32> = Crc::<u32>::new(&CRC_32_ISCSI);
const FORMAT: &[u8] = b"latido flight 1\n";
/// The version of this program: no other one replays its records.
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// What is known of a record without replaying it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DumpHeader {
    /// Version of the program that wrote it.
    pub version: String,
    /// Tells that boot of the machine from others.
    pub boot: String,
    /// When it was written, since the machine's start.
    pub at: Instant,
    /// The same on the wall clock: in µs since 1970, UTC.
    pub wall: u64,
    /// Name of the node that wrote it.
    pub node: String,
    /// The cluster's name.
    pub cluster: String,
    /// The nodes' names, by their numbers.
    pub nodes: Vec<String>,
    /// The witnesses'.
    pub witnesses: Vec<String>,
    /// The links'.
    pub links: Vec<String>,
    /// The groups'.
    pub groups: Vec<String>,
    /// What it was written for, the first first.
    pub reasons: Vec<DumpReason>,
}

/// Something that needs explaining.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DumpReason {
    /// When it happened.
    pub at: Instant,
    /// As the log has it.
    pub text: String,
}

impl DumpHeader {
    /// On the wall clock, in µs since 1970, UTC.
    pub fn wall_at(&self, at: Instant) -> u64 {
        let (later, earlier) = (at.since(self.at), self.at.since(at));
        self.wall.saturating_add(later.micros()).saturating_sub(earlier.micros())
    }
}

/// The last minutes of a node before something that needs explaining.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dump {
    /// What is known without replaying it.
    pub head: DumpHeader,
    /// Bytes of the text in which the node's file is told to others.
    pub(super) text_len: u16,
    /// One or two, the older one first: the second begins where the first ends.
    pub(super) parts: Vec<TapeSegment>,
}

/// Why bytes are no record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unreadable {
    /// They do not begin like one, or like one of a later format.
    Format,
    /// Some are missing, or are others than were written.
    Damaged,
    /// The parts are of this version of the program, or of another one.
    Version(String),
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unreadable::Format => {
                write!(f, "this is no record, or one of a later version of latido")
            }
            Unreadable::Damaged => write!(f, "the record is damaged or incomplete: copy it again"),
            Unreadable::Version(version) if version == VERSION => {
                write!(
                    f,
                    "it was written by another build of latido {version}: replay it with that"
                )
            }
            Unreadable::Version(version) => {
                write!(f, "it was written by latido {version}, and only that version replays it")
            }
        }
    }
}

impl std::error::Error for Unreadable {}

impl Dump {
    /// A record of what was [copied](super::Tape::copy). `text_len` is
    /// [`Cluster::text_len`](latido_core::Cluster::text_len).
    pub fn new(head: DumpHeader, text_len: usize, parts: Vec<TapeSegment>) -> Dump {
        let parts = parts.into_iter().map(redaction::without).collect();
        let text_len = u16::try_from(text_len).unwrap_or(u16::MAX);
        Dump { head: DumpHeader { version: VERSION.to_owned(), ..head }, text_len, parts }
    }

    /// The file.
    pub fn encode(&self) -> Vec<u8> {
        // Cannot fail: memory takes everything.
        let body = postcard::to_extend(self, Vec::new()).unwrap_or_default();
        [FORMAT, &CRC.checksum(&body).to_le_bytes(), &body].concat()
    }

    /// Reads a file.
    ///
    /// # Errors
    /// [`Unreadable`] says why it is none.
    pub fn decode(bytes: &[u8]) -> Result<Dump, Unreadable> {
        let rest = bytes.strip_prefix(FORMAT).ok_or(Unreadable::Format)?;
        let (crc, body) = rest.split_first_chunk::<4>().ok_or(Unreadable::Damaged)?;
        if u32::from_le_bytes(*crc) != CRC.checksum(body) {
            return Err(Unreadable::Damaged);
        }
        // What later versions add stands behind.
        let (record, _) = postcard::take_from_bytes(body).map_err(|_| Unreadable::Damaged)?;
        Ok(record)
    }

    /// From when on it tells what happened.
    pub fn began(&self) -> Instant {
        self.parts.first().map_or(self.head.at, |part| part.began)
    }

    /// How long before its end it begins.
    pub fn span(&self) -> Duration {
        self.head.at.since(self.began())
    }

    /// Whether this version of the program can replay it.
    pub(super) fn is_ours(&self) -> bool {
        self.head.version == VERSION
    }
}

/// Bytes as a whole: one by one they take a hundred times as long.
pub(super) mod bytes {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(in super::super) fn serialize<S: Serializer>(
        bytes: &[u8],
        to: S,
    ) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(bytes)
    }

    pub(in super::super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Vec<u8>, D::Error> {
        <&[u8]>::deserialize(from).map(<[u8]>::to_vec)
    }
}
