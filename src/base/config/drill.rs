//! `[drill]`: the schedule on which each owner tries its standbys.
use super::write::entry;

/// The days of the week, as the file names them.
pub(super) const DAYS: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// When drills run by themselves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrillSchedule {
    /// The days, from 0 for Monday. None means every day.
    pub days: Vec<usize>,
    /// The local time, in minutes after midnight.
    pub minute: u16,
    /// The groups. None means all.
    pub groups: Vec<String>,
    /// The promotions that a drill may run.
    pub allow: Vec<String>,
    /// Only untried standbys are tried, and only with groups that a drill cannot harm.
    pub only_untried: bool,
    /// The groups that are tried in addition.
    pub also: Vec<String>,
}

impl DrillSchedule {
    /// Whether a drill begins in this minute of this day.
    pub fn is_due(&self, day: usize, minute: u16) -> bool {
        minute == self.minute && (self.days.is_empty() || self.days.contains(&day))
    }

    /// Whether a group with these promotions is tried. One that is named is, if only to be refused.
    /// `is_harmless`: it has no data, and its files and packages agree on its nodes.
    pub fn includes(&self, group: &str, promotions: &[String], is_harmless: bool) -> bool {
        let is_allowed = promotions.iter().all(|it| self.allow.contains(it));
        self.groups.is_empty()
            && is_allowed
            && (is_harmless && promotions.is_empty() || !self.only_untried)
            || self.groups.iter().chain(&self.also).any(|name| name == group)
    }

    pub(super) fn table(&self) -> String {
        let days: Vec<&str> = self.days.iter().filter_map(|day| DAYS.get(*day).copied()).collect();
        entry("time", format!("{:02}:{:02}", self.minute / 60, self.minute % 60))
            .list("days", &days)
            .list("groups", &self.groups)
            .list("allow", &self.allow)
            .changed("only_untried", self.only_untried, false)
            .list("also", &self.also)
            .under("[drill]")
    }
}
