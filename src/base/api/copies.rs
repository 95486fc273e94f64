//! The copies of a group's files in a report, and the problems that follow from them.
use super::companions::SyncRole;
use super::report::{GroupReport, Report};
pub use crate::report::CopyReport;
use latido_config::FileSync;
use latido_core::io::Phase;
use latido_core::replica::Integrity;
use latido_messages::{Message, msg};

impl GroupReport {
    /// Returns the copy of the group's files on `node`.
    pub fn copy_on(&self, node: &str) -> Option<&CopyReport> {
        self.copies.iter().find(|copy| copy.node == node)
    }
}

impl CopyReport {
    fn is_whole(&self) -> bool {
        self.state.known().is_none_or(Integrity::is_whole)
    }
}

/// Marks a standby as incomplete if its heartbeats report damage that the owner's companion does
/// not know of, or that it has no proof yet with which to take over.
pub fn correct(report: &mut Report) {
    for sync in &mut report.syncs {
        let Some(group) = report.groups.iter().find(|group| group.name == sync.group) else {
            continue;
        };
        let sends = sync.role == SyncRole::Sends;
        let is_harmed = |copy: &CopyReport| {
            sends && (copy.state == Integrity::Damaged || copy.state == Integrity::Altered)
        };
        for peer in &mut sync.peers {
            let standby = group.copy_on(if sends { &peer.node } else { &report.node });
            peer.complete &= !standby.is_some_and(|copy| is_harmed(copy) || !copy.sure);
        }
    }
}

/// Returns the silent peers that are allowed to own the group.
fn away<'a>(group: &GroupReport, report: &'a Report) -> Vec<&'a str> {
    let away = report.nodes.iter().filter(|node| !node.me && !node.is_heard());
    let away = away.map(|node| node.name.as_str());
    away.filter(|name| group.prefer.iter().any(|node| node == name)).collect()
}

/// Why a group that runs nowhere does not start here, if its files are the reason.
pub(super) fn why_not_started(group: &GroupReport, report: &Report) -> Option<Message> {
    let own = group.copy_on(&report.node).filter(|own| own.barred)?;
    let (name, me, away) = (&group.name, &report.node, away(group, report));
    Some(match &own.better {
        _ if !group.candidates.is_empty() => return None,
        Some(node) => msg!(copies_better_elsewhere, name, node, me),
        None if away.is_empty() => return None,
        None if own.is_whole() || !own.replicated => msg!(copies_unsure_waits, name, away, me),
        None => msg!(copies_incomplete_waits, name, me, away),
    })
}

/// The problems with the copies of all groups' files.
pub fn file_problems(report: &Report) -> Vec<Message> {
    report.groups.iter().flat_map(|group| problems(group, report)).collect()
}

pub(super) fn problems(group: &GroupReport, report: &Report) -> Vec<Message> {
    let (name, me) = (&group.name, &report.node);
    let is_heard = |node: &str| {
        report.nodes.iter().any(|known| known.name == node && (known.me || known.is_heard()))
    };
    let mut problems = Vec::new();
    for copy in &group.copies {
        let node = &copy.node;
        if copy.conflicts {
            problems.push(msg!(copies_conflicts, node, name));
        }
        let serves = group.owner.as_ref() == Some(node);
        problems.extend(match copy.state.known().filter(|_| is_heard(node)) {
            Some(Integrity::Damaged) if serves => Some(msg!(copies_owner_damaged, name, node)),
            Some(Integrity::Damaged) => Some(msg!(copies_standby_damaged, name, node)),
            Some(Integrity::Empty | Integrity::Foreign | Integrity::Partial) if copy.barred => {
                Some(msg!(copies_standby_incomplete, node, name))
            }
            _ => None,
        });
    }
    let unsure = group.copy_on(me).is_some_and(|own| !own.sure);
    let away = away(group, report);
    if unsure
        && group.owner.as_ref() == Some(me)
        && group.state != Phase::Stopping
        && !away.is_empty()
    {
        problems.push(msg!(copies_unsure_serves, name, me, away));
    }
    problems
}

/// Seconds after start-up by which the companion `sync` should have reported.
const FIRST_REPORT_S: u64 = 30;

impl Report {
    /// Whether this condition is bad only because a group's files have not been compared yet. That
    /// affects placement, but should not trigger a notification.
    pub fn awaits_comparison(&self, condition: &str) -> bool {
        let mut groups = self.groups.iter().map(|group| &group.name);
        groups.find(|group| FileSync::condition(group) == condition).is_some_and(|group| {
            let sync = self.syncs.iter().find(|sync| sync.group == *group);
            sync.map_or(self.uptime_s < FIRST_REPORT_S, |sync| sync.unverified)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SyncReport;

    #[test]
    fn files_that_were_not_compared_since_a_restart_are_no_incident() {
        let groups = vec![GroupReport { name: "web".into(), ..GroupReport::default() }];
        let mut report = Report { groups, ..Report::default() };
        assert!(report.awaits_comparison("data:web") && !report.awaits_comparison("uplink"));
        report.uptime_s = FIRST_REPORT_S;
        assert!(!report.awaits_comparison("data:web"), "the companion does not report");
        for unverified in [true, false] {
            let sync = SyncReport { group: "web".into(), unverified, ..SyncReport::default() };
            report.syncs = vec![sync];
            assert_eq!(report.awaits_comparison("data:web"), unverified);
        }
    }
}
