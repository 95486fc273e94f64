//! The event history, with the released shape of a record.
use latido_api::history as inner;
use std::io;
use std::path::{Path, PathBuf};

pub use latido_api::history::{
    Availability, BATCH, Day, ELSEWHERE, EVENTS, Journal, Objective, Outage,
    ReleasedRecord as Record, Span, place, places,
};

renamed! {
    Term = latido_api::history::RecordTerm;
}

fn convert<A, B: From<A>>(records: impl IntoIterator<Item = A>) -> Vec<B> {
    records.into_iter().map(B::from).collect()
}

/// Computes a group's availability within `wanted` from the nodes' merged records.
pub fn availability(records: &[Record], group: &str, wanted: Span) -> Availability {
    inner::availability(&convert(records.iter().cloned()), group, wanted)
}

/// Merges the records of several nodes, oldest first.
pub fn merge(nodes: impl IntoIterator<Item = Vec<Record>>) -> Vec<Record> {
    convert(inner::merge(nodes.into_iter().map(convert)))
}

/// The records that were fetched from peers, one list per peer.
pub fn others(place: &Path) -> Vec<Vec<Record>> {
    inner::others(place).into_iter().map(convert).collect()
}

/// All records in a history directory, oldest first.
pub fn read(place: &Path) -> Vec<Record> {
    convert(inner::read(place))
}

/// Corrects the times of records that were written before the clock was set.
pub fn settle_times(records: &mut [Record]) {
    let mut settled: Vec<inner::Record> = convert(records.iter().cloned());
    inner::settle_times(&mut settled);
    records.iter_mut().zip(settled).for_each(|(record, settled)| *record = settled.into());
}

/// A rotating log of records.
#[derive(Clone, Debug)]
pub struct Ring(inner::Ring);

impl Ring {
    /// The ring at `path`, with `limit` bytes per file.
    pub fn new(path: PathBuf, limit: u64) -> Ring {
        Ring(inner::Ring::new(path, limit))
    }

    /// Appends records and syncs them to disk.
    pub fn append(&self, records: &[Record]) -> io::Result<()> {
        self.0.append(&convert(records.iter().cloned()))
    }

    /// The number of the last record, and whether it marks a clean exit.
    pub fn last(&self) -> Option<(u64, bool)> {
        self.0.last()
    }

    /// All records, oldest first.
    pub fn read(&self) -> Vec<Record> {
        convert(self.0.read())
    }

    /// Calls `take` for each record, oldest first.
    pub fn each(&self, mut take: impl FnMut(Record)) {
        self.0.each(|record| take(record.into()));
    }
}
