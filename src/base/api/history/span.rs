//! Intervals of time, and sets of them.
use serde::{Deserialize, Serialize};

/// A time interval, with bounds in seconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Span {
    /// The start time.
    pub from: f64,
    /// The end time.
    pub to: f64,
}

impl Span {
    /// All time.
    pub const ALWAYS: Span = Span { from: 0.0, to: f64::MAX };

    /// The length in seconds.
    pub fn seconds(&self) -> f64 {
        (self.to - self.from).max(0.0)
    }

    /// Its intersection with `other`.
    pub fn within(&self, other: Span) -> Span {
        let from = self.from.max(other.from);
        Span { from, to: self.to.min(other.to).max(from) }
    }

    /// Whether `time` is in it. Its end is not.
    pub(super) fn contains(&self, time: f64) -> bool {
        (self.from..self.to).contains(&time)
    }

    /// Its parts that are in none of `others`, in their order.
    pub(super) fn without(self, others: impl IntoIterator<Item = Span>) -> Vec<Span> {
        let others = others.into_iter().map(|it| it.within(self));
        let mut others = Vec::from_iter(others.filter(|it| it.seconds() > 0.0));
        others.sort_by(|a, b| a.from.total_cmp(&b.from));
        let (mut parts, mut from) = (Vec::new(), self.from);
        for other in others.into_iter().chain([Span { from: self.to, to: self.to }]) {
            parts.extend((other.from > from).then_some(Span { from, to: other.from }));
            from = from.max(other.to);
        }
        parts
    }
}
