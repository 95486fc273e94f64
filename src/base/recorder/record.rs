//! A flight record: a file with a node's inputs and outputs before an incident.
//!
//! | bytes | what |
//! |---|---|
//! | 16 | `latido flight 1` and a newline |
//! | 4 | CRC-32C of the rest, little endian |
//! | the rest | [`Dump`], in the format of postcard |
//!
//! Every version can read the [`DumpHeader`]. Replaying the segments requires the version that
//! wrote them.
use super::redaction;
use super::tape::TapeSegment;
use crc::{CRC_32_ISCSI, Crc};
use latido_core::time::{Duration, Instant};
use serde::{Deserialize, Serialize};
use std::fmt;

const CRC: Crc<u32> = Crc::<u32>::new(&CRC_32_ISCSI);
const FORMAT: &[u8] = b"latido flight 1\n";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The metadata that can be read without a replay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DumpHeader {
    /// The version of the program that wrote the dump.
    pub version: String,
    /// The machine's boot id.
    pub boot: String,
    /// When the dump was written, measured from boot.
    pub at: Instant,
    /// When the dump was written, in µs since the Unix epoch.
    pub wall: u64,
    /// The name of the node that wrote the dump.
    pub node: String,
    /// The cluster's name.
    pub cluster: String,
    /// The nodes' names, indexed by node number.
    pub nodes: Vec<String>,
    /// The witnesses' names.
    pub witnesses: Vec<String>,
    /// The links' names.
    pub links: Vec<String>,
    /// The groups' names.
    pub groups: Vec<String>,
    /// The events that triggered the dump, oldest first.
    pub reasons: Vec<DumpReason>,
}

/// An event that triggered a dump.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DumpReason {
    /// When the event occurred.
    pub at: Instant,
    /// The event's log line.
    pub text: String,
}

impl DumpHeader {
    /// Converts `at` to wall-clock time, in µs since 1970, UTC.
    pub fn wall_at(&self, at: Instant) -> u64 {
        let (later, earlier) = (at.since(self.at), self.at.since(at));
        self.wall.saturating_add(later.micros()).saturating_sub(earlier.micros())
    }
}

/// A node's last minutes before an incident.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dump {
    /// The metadata.
    pub head: DumpHeader,
    /// Length in bytes of the configuration outline that the node sends to its peers.
    pub(super) text_len: u16,
    /// One or two contiguous segments, oldest first.
    pub(super) parts: Vec<TapeSegment>,
}

/// Why a record cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unreadable {
    /// The header is missing or of a later format.
    Format,
    /// The record is truncated or corrupt.
    Damaged,
    /// The record needs the named version of the program, or another build of it.
    Version(String),
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unreadable::Format => {
                write!(f, "not a flight record, or written by a later version of latido")
            }
            Unreadable::Damaged => write!(f, "the record is damaged or incomplete: copy it again"),
            Unreadable::Version(version) if version == VERSION => {
                write!(f, "written by another build of latido {version}: replay it with that build")
            }
            Unreadable::Version(version) => {
                write!(f, "written by latido {version}; only that version can replay it")
            }
        }
    }
}

impl std::error::Error for Unreadable {}

impl Dump {
    /// Creates a record from segments [copied](super::Tape::copy) from the tape. `text_len` is
    /// [`Cluster::text_len`](latido_core::Cluster::text_len).
    pub fn new(head: DumpHeader, text_len: usize, parts: Vec<TapeSegment>) -> Dump {
        let parts = parts.into_iter().map(redaction::redact).collect();
        let text_len = u16::try_from(text_len).unwrap_or(u16::MAX);
        Dump { head: DumpHeader { version: VERSION.to_owned(), ..head }, text_len, parts }
    }

    /// Encodes the record in its file format.
    pub fn encode(&self) -> Vec<u8> {
        // Serialising into a `Vec` cannot fail.
        let body = postcard::to_extend(self, Vec::new()).unwrap_or_default();
        [FORMAT, &CRC.checksum(&body).to_le_bytes(), &body].concat()
    }

    /// Decodes the contents of a dump file.
    ///
    /// # Errors
    /// [`Unreadable`] gives the reason.
    pub fn decode(bytes: &[u8]) -> Result<Dump, Unreadable> {
        let rest = bytes.strip_prefix(FORMAT).ok_or(Unreadable::Format)?;
        let (crc, body) = rest.split_first_chunk::<4>().ok_or(Unreadable::Damaged)?;
        if u32::from_le_bytes(*crc) != CRC.checksum(body) {
            return Err(Unreadable::Damaged);
        }
        // Later versions may append data.
        let (record, _) = postcard::take_from_bytes(body).map_err(|_| Unreadable::Damaged)?;
        Ok(record)
    }

    /// The start of the recorded period.
    pub fn began(&self) -> Instant {
        self.parts.first().map_or(self.head.at, |part| part.began)
    }

    /// The length of the recorded period.
    pub fn span(&self) -> Duration {
        self.head.at.since(self.began())
    }

    /// Whether this version of the program can replay the dump.
    pub(super) fn is_ours(&self) -> bool {
        self.head.version == VERSION
    }
}

/// Bulk serialisation of bytes, a hundred times faster than one by one.
pub(super) mod bytes {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(bytes)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        <&[u8]>::deserialize(from).map(<[u8]>::to_vec)
    }
}
