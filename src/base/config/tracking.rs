//! `track` of a group: checks that run on every node, for services that Latido does not start.
use super::write::{ToToml, TomlEntries};
use super::{Check, CheckKind, NodeConfig};
use std::time::Duration;

/// A check that decides where a group runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Track {
    /// What is checked.
    pub check: Check,
    /// Its name in the status; by default derived from the check.
    pub label: Option<String>,
    /// If true, the group never runs where the check fails; if false, it only avoids such nodes.
    pub required: bool,
    /// A failure counts as a pass, and a pass as a failure.
    pub invert: bool,
    /// The nodes that run the check. Empty means all nodes.
    pub nodes: Vec<String>,
}

/// A tracked check on one node. Groups that track the same check share a single instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackedCheck {
    /// The name of the condition that holds the check's result.
    pub condition: String,
    /// The check's settings, from the first group that tracks it.
    pub track: Track,
    /// The index of each group that tracks the check, and whether that group requires the check to
    /// pass.
    pub groups: Vec<(usize, bool)>,
}

/// The longest label, in bytes.
pub(super) const LABEL_MAX: usize = 40;

pub(super) fn is_label_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_.-".contains(c)
}

/// A tracked check with the default settings.
pub(super) fn default_check(kind: CheckKind) -> Check {
    let mut check = Check::new(kind);
    check.every = Duration::from_secs(1);
    // Keep the longer timeout for SMTP, because mail servers delay their greeting.
    if !matches!(check.kind, CheckKind::Service { protocol: super::Protocol::Smtp, .. }) {
        check.timeout = Duration::from_secs(2);
    }
    check.options.strict = matches!(check.kind, CheckKind::Exec { .. });
    check
}

impl Track {
    /// The prefix of the condition names.
    pub const PREFIX: &str = "track:";

    fn name(&self) -> String {
        let subject = self.check.kind.short_name();
        let name = self.label.as_deref().or(subject.rsplit('/').next()).unwrap_or_default();
        name.chars().filter(|c| is_label_character(*c)).take(LABEL_MAX).collect()
    }

    /// The check's identity, excluding its timing. A result stays valid while this is unchanged.
    pub fn subject(&self) -> String {
        let mut check = Check::new(self.check.kind.clone());
        check.options = self.check.options.clone();
        check.table().put("invert", self.invert).toml()
    }

    pub(super) fn fields(&self) -> TomlEntries {
        (self.check.changes_from(&default_check(self.check.kind.clone())))
            .optional("label", self.label.as_ref())
            .changed("required", self.required, false)
            .changed("invert", self.invert, false)
            .list("nodes", &self.nodes)
    }
}

impl TrackedCheck {
    /// Whether any group requires this check to pass.
    pub fn is_required(&self) -> bool {
        self.groups.iter().any(|(_, required)| *required)
    }
}

impl NodeConfig {
    /// Whether an entry of `group` that is limited to `nodes` applies to node number `me`.
    pub(super) fn applies(&self, group: &super::GroupConfig, nodes: &[String], me: usize) -> bool {
        let is_named = self.nodes.get(me).is_some_and(|name| nodes.contains(name));
        group.prefer.contains(&me) && (nodes.is_empty() || is_named)
    }

    /// The tracked checks of node number `me`.
    pub fn tracked_checks(&self, me: usize) -> Vec<TrackedCheck> {
        let mut all: Vec<TrackedCheck> = Vec::new();
        for (index, group) in self.groups.iter().enumerate() {
            for track in group.tracks.iter().filter(|it| self.applies(group, &it.nodes, me)) {
                let (name, user) = (track.name(), (index, track.required));
                let is_same = |other: &Track| {
                    (&other.check, other.invert) == (&track.check, track.invert)
                        && other.label == track.label
                };
                if let Some(known) = all.iter_mut().find(|known| is_same(&known.track)) {
                    known.groups.push(user);
                    continue;
                }
                let condition = match all.iter().filter(|it| it.track.name() == name).count() {
                    0 => [Track::PREFIX, &name].concat(),
                    namesakes => format!("{}{name}:{}", Track::PREFIX, namesakes + 1),
                };
                all.push(TrackedCheck { condition, track: track.clone(), groups: vec![user] });
            }
        }
        all
    }
}
