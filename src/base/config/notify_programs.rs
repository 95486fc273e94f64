//! A group's `notify`: keepalived-style programs that run when this node's role changes.
use super::write::{TomlEntries, entry};
use super::{GroupConfig, NodeConfig, ResourceSpec};
use latido_core::tracking::GroupRole;
use std::collections::BTreeSet;
use std::time::Duration;

/// A notify program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotifyProgram {
    /// The role that triggers it. `None`: every role, and keepalived's four arguments are appended.
    pub(super) on: Option<GroupRole>,
    /// The program's path and configured arguments.
    pub command: Vec<String>,
    /// The user to run as. Defaults to root.
    pub user: Option<String>,
    /// The Unix group to run as. Defaults to the user's group.
    pub group: Option<String>,
    /// The time after which the program is killed.
    pub timeout: Duration,
    /// Whether its failure for MASTER makes a group without checks fail.
    pub required: bool,
    /// The nodes that run the program. Empty means all nodes.
    pub(super) nodes: Vec<String>,
    /// Overrides for the arguments that are appended in keepalived's style.
    pub(super) kind: Option<String>,
    pub(super) name: Option<String>,
    pub(super) priority: Option<u32>,
}

impl NotifyProgram {
    pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

    /// The command line for a change to `role` in `group`, or `None` if the program is not called
    /// for that role.
    pub fn command_for(&self, group: &str, role: GroupRole) -> Option<Vec<String>> {
        let mut command = self.command.clone();
        if self.on.is_none() {
            let (kind, name) = (self.kind.as_deref(), self.name.as_deref());
            let priority = self.priority.unwrap_or(100).to_string();
            for word in [kind.unwrap_or("INSTANCE"), name.unwrap_or(group), role.word(), &priority]
            {
                command.push(word.to_owned());
            }
        }
        self.on.is_none_or(|on| on == role).then_some(command)
    }

    pub(super) fn fields(&self) -> TomlEntries {
        entry("exec", &self.command)
            .optional("on", self.on.map(|role| role.word().to_ascii_lowercase()))
            .optional("user", self.user.as_ref())
            .optional("group", self.group.as_ref())
            .changed("timeout", self.timeout, Self::TIMEOUT)
            .changed("required", self.required, true)
            .list("nodes", &self.nodes)
            .optional("type", self.kind.as_ref())
            .optional("name", self.name.as_ref())
            .optional("priority", self.priority)
    }
}

impl GroupConfig {
    /// What a node runs when it becomes the owner, and may not be able to undo: the paths of the
    /// notify programs for MASTER, and the names of promotable agents. Drills need consent to each.
    pub fn promotions(&self) -> Vec<String> {
        let called = self.notify.iter().filter(|it| it.on.is_none_or(|on| on == GroupRole::Master));
        let agents = self.resources.iter().filter_map(|resource| match &resource.kind {
            ResourceSpec::Ocf(ocf) if ocf.promotable => Some(ocf.title()),
            _ => None,
        });
        let programs = called.filter_map(|it| it.command.first().cloned());
        BTreeSet::from_iter(programs.chain(agents)).into_iter().collect()
    }
}

impl NodeConfig {
    /// The notify programs that node number `me` calls for `group`.
    pub fn notify_programs<'a>(&self, group: &'a GroupConfig, me: usize) -> Vec<&'a NotifyProgram> {
        group.notify.iter().filter(|it| self.applies(group, &it.nodes, me)).collect()
    }
}
