//! The settings of the companions `sync` and `uplink`, and the status that they and `monitor`
//! report.
use super::protocol::{ControlRequest, REQUEST_MAX};
use super::report::Report;
use super::states::StateWord;
use super::watched::WatchesReport;
use latido_config::{FileSync, Uplink};
use latido_messages::{Message, MessageTable};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use std::path::PathBuf;

/// The companion `sync` has reported so many seconds after the start.
const FIRST_REPORT_S: u64 = 30;

/// Everything that the companion `sync` works by. It has secrets in it: it goes over the control
/// socket alone.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncSettings {
    /// True.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: String,
    /// All nodes.
    pub nodes: Vec<String>,
    /// What is carried.
    pub syncs: Vec<FileSync>,
    /// For each of them: the nodes that may own its group.
    pub members: Vec<Vec<String>>,
    /// Keys by which the nodes know each other when they are set up, each with its number; the
    /// first one seals. None: heartbeats are not sealed, either.
    pub keys: Vec<(u8, [u8; 32])>,
    /// Where it keeps what must outlive a reboot.
    pub place: PathBuf,
    /// The runtime directory.
    pub runtime: PathBuf,
}

impl std::fmt::Debug for SyncSettings {
    /// Without the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SyncSettings({}, {}, {:?})", self.cluster, self.node, self.syncs)
    }
}

/// Everything that the companion `uplink` works by.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkSettings {
    /// True.
    pub ok: bool,
    /// This node.
    pub node: String,
    /// The ways out of this node, best first.
    pub uplinks: Vec<Uplink>,
    /// The one that somebody wants to be used.
    pub by_hand: Option<String>,
}

/// What a node does with the files of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncRole {
    /// It owns the group, and sends.
    Sends,
    /// It receives from the owner.
    Receives,
    /// Nobody owns the group, or the owner is not reached.
    Waits,
}

/// The files of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncReport {
    /// The group.
    pub group: String,
    /// sends, receives or waits.
    pub role: StateWord<SyncRole>,
    /// Who receives from this node, or the one that sends to it.
    pub peers: Vec<SyncPeerReport>,
    /// Conflict copies that this node keeps.
    pub kept: u64,
    /// What needs somebody, each with what to do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub troubles: Vec<String>,
    /// Why this node is a worse place for the group: its files are too old.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub behind: Option<String>,
    /// They are `behind` only because they were not compared yet, as after each restart.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
}

/// One other node, and the files that are under way to it or from it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncPeerReport {
    /// Its name.
    pub node: String,
    /// It is connected.
    pub connected: bool,
    /// Everything was compared once since the last takeover: from then on it is known what is
    /// missing there.
    pub complete: bool,
    /// The oldest change that the receiver lacks was made so many seconds ago; 0: it has all.
    pub lag_s: u64,
    /// It lacks so many files, as far as it is known.
    pub files: u64,
    /// These have so many bytes.
    pub bytes: u64,
}

/// The ways out of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinksReport {
    /// Best first.
    pub ways: Vec<UplinkReport>,
    /// Somebody has said which one is used: `latido uplink use`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// That one; it is used whenever it works.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wanted: Option<String>,
    /// The one that is used has been used for so many seconds.
    pub used_s: u64,
    /// Why that is not the best one, and when it will be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_best: Option<String>,
    /// Why this node has no way out, if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub none: Option<String>,
    /// While a way is down: a name server that answers by the one that is used. The machine's own
    /// may be the router that has died.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_server: Option<Ipv4Addr>,
    /// What needs somebody, each with what to do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub troubles: Vec<String>,
    /// What else decides where packets go: a VPN, another default route, IPv6.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// How a way out is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UplinkState {
    /// The Internet answers.
    Up,
    /// It does not.
    Down,
    /// That is not known yet.
    Unknown,
}

/// One way out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkReport {
    /// Its name.
    pub name: String,
    /// Its interface.
    pub interface: String,
    /// Its router.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateway: Option<String>,
    /// up, down or unknown.
    pub state: StateWord<UplinkState>,
    /// This machine's packets leave by it.
    pub used: bool,
    /// What speaks against it, or what was answered last.
    pub why: String,
    /// Seconds since it is so.
    pub since_s: u64,
}

impl Report {
    /// Whether this condition is bad only because a group's files were not compared yet. That
    /// places the group, and is no reason for a notification.
    pub fn awaits_comparison(&self, condition: &str) -> bool {
        let mut groups = self.groups.iter().map(|group| &group.name);
        groups.find(|group| FileSync::condition(group) == condition).is_some_and(|group| {
            let sync = self.syncs.iter().find(|sync| sync.group == *group);
            sync.map_or(self.uptime_s < FIRST_REPORT_S, |sync| sync.unverified)
        })
    }
}

impl ControlRequest {
    /// A companion's report, cut to [`REQUEST_MAX`]: first it loses its translations, then its last
    /// troubles.
    #[must_use]
    pub fn fitted(mut self) -> ControlRequest {
        let fits = |it: &Self| serde_json::to_vec(it).is_ok_and(|line| line.len() < REQUEST_MAX);
        while !fits(&self) {
            let syncs = self.sync.as_mut().map(|sync| &mut sync.troubles);
            let troubles = syncs.or(self.uplinks.as_mut().map(|uplinks| &mut uplinks.troubles));
            if !self.messages.is_empty() {
                self.messages = MessageTable::default();
            } else if troubles.and_then(Vec::pop).is_none() {
                break;
            }
        }
        self
    }
}

/// What needs attention.
pub(super) fn problems(report: &Report) -> Vec<Message> {
    let syncs = report.syncs.iter().flat_map(|sync| &sync.troubles);
    let ways = report.uplinks.iter().flat_map(|uplinks| &uplinks.troubles);
    let watches = report.watches.iter().flat_map(WatchesReport::problems);
    syncs.chain(ways).map(|text| report.messages.get(text)).chain(watches).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Order;
    use crate::report::GroupReport;
    use latido_messages::msg;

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

    #[test]
    fn a_long_report_fits_into_a_request() {
        for (count, translated, left) in [(2, true, 2), (6, false, 6), (20, false, 8)] {
            let mut request = ControlRequest::of(Order::Told);
            let trouble = |label: usize| msg!(labelled, label, text = "x".repeat(4000));
            let troubles = request.messages.add_all(&Vec::from_iter((0..count).map(trouble)));
            request.sync = Some(SyncReport { troubles, ..SyncReport::default() });
            let request = request.fitted();
            assert!(serde_json::to_vec(&request).expect("JSON").len() < REQUEST_MAX);
            assert_eq!(!request.messages.is_empty(), translated);
            assert_eq!(request.sync.expect("a report").troubles.len(), left);
        }
    }
}
