//! A snapshot of which node serves what, as the engine sees it.
use super::incident::Incident;
use latido_api::report::{GroupReport, NodeReport, PeerLinkReport, Report};
use latido_core::io::{LinkState, Phase};

/// The present moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ServingSnapshot {
    /// In seconds, by the desk's clock.
    pub(super) now: f64,
    /// The time on the wall minus that; `None`: nobody has set the clock.
    pub(super) wall: Option<f64>,
    /// The local time in minutes after midnight.
    pub(super) minute: Option<u16>,
    /// Groups that are meant to be served.
    pub(super) groups: Vec<GroupService>,
}

/// A group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct GroupService {
    pub(super) name: String,
    /// Who owns it, or did when he was heard last.
    pub(super) owner: Option<String>,
    /// It runs there, and that node is heard.
    pub(super) runs: bool,
}

/// What the engine knows of the subjects of incidents.
#[derive(Clone, Copy)]
pub(super) struct StatusView<'a>(pub(super) &'a Report);

impl StatusView<'_> {
    fn node(&self, name: &str) -> Option<&NodeReport> {
        self.0.nodes.iter().chain(&self.0.witnesses).find(|node| node.name == name)
    }

    fn group(&self, name: &str) -> Option<&GroupReport> {
        self.0.groups.iter().find(|group| group.name == name)
    }

    /// The other end of a link of this node, and how the link is.
    fn link(&self, name: &str) -> Option<&PeerLinkReport> {
        let (ends, link) = name.split_once('/')?;
        let other = ends.split(' ').find(|end| *end != self.0.node)?;
        self.node(other)?.links.iter().find(|one| one.name == link)
    }

    /// Whether the configuration has what it is about.
    pub(super) fn knows(&self, incident: &Incident) -> bool {
        match incident.kind() {
            ("node", name) => self.node(name).is_some(),
            ("group", name) => self.group(name).is_some(),
            // Links of two other nodes are theirs.
            ("link", name) if name.split([' ', '/']).any(|end| end == self.0.node) => {
                let own = name.split_once('/').map_or("", |(_, link)| link);
                self.0.links.iter().any(|link| link.name == own)
            }
            _ => true,
        }
    }

    /// Whether the engine sees that it is over.
    pub(super) fn is_over(&self, incident: &Incident) -> bool {
        match incident.kind() {
            ("node", name) => self.node(name).is_some_and(|node| node.is_heard()),
            ("group", name) => self.group(name).is_some_and(|group| service(group, self.0).runs),
            ("link", name) => self.link(name).is_some_and(|link| link.state == LinkState::Up),
            _ => false,
        }
    }
}

impl ServingSnapshot {
    /// Takes over what the engine says.
    pub(super) fn look(&mut self, report: &Report) {
        let meant = report.groups.iter().filter(|group| !group.stopped_by_hand);
        self.groups = meant.map(|group| service(group, report)).collect();
    }

    /// The group of this name.
    pub(super) fn group(&self, name: &str) -> Option<&GroupService> {
        self.groups.iter().find(|group| group.name == name)
    }

    /// The groups that an incident is about: those that it names, and those of a dead node.
    pub(super) fn concerned(&self, incident: &Incident) -> Vec<&GroupService> {
        let (kind, name) = incident.kind();
        let named = |group: &GroupService| match kind {
            "group" => group.name == name,
            _ => incident.points.iter().any(|point| point.group.as_ref() == Some(&group.name)),
        };
        let lost = |group: &GroupService| {
            let owned = group.owner.as_deref() == Some(name);
            kind == "node" && incident.ended.is_none() && owned
        };
        let kinds = ["node", "group"].contains(&kind);
        self.groups.iter().filter(|group| kinds && (named(group) || lost(group))).collect()
    }

    /// Whether it is known who serves from now on, or that nobody does.
    pub(super) fn is_settled(&self, incident: &Incident) -> bool {
        let given_up = |group: &GroupService| {
            let held = format!("held:{}", group.name);
            incident.points.iter().any(|point| point.key == "nowhere" || point.key == held)
        };
        self.concerned(incident).iter().all(|group| group.runs || given_up(group))
    }

    /// Whether clients are without service for it, or data is in danger.
    pub(super) fn is_urgent(&self, incident: &Incident) -> bool {
        let two = |key: &str| key.starts_with("two:");
        self.concerned(incident).iter().any(|group| !group.runs)
            || incident.points.iter().any(|point| two(&point.key))
    }

    /// So many seconds are left of the quiet hours; `None`: it is none of them.
    pub(super) fn left_of(&self, (from, to): (u16, u16)) -> Option<f64> {
        const DAY: u16 = 1440;
        let after = |at: u16, since: u16| (DAY + at - since) % DAY;
        let minute = self.minute?;
        let quiet = after(minute, from) < after(to, from);
        quiet.then(|| f64::from(after(to, minute)) * 60.0)
    }
}

fn service(group: &GroupReport, report: &Report) -> GroupService {
    let owner = group.owner.clone();
    let heard = |name: &String| {
        let node = report.nodes.iter().find(|node| node.name == *name);
        node.is_some_and(|node| node.me || node.is_heard())
    };
    let runs = group.state == Phase::Running && owner.as_ref().is_some_and(heard);
    GroupService { name: group.name.clone(), owner, runs }
}
