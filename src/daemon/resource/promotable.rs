//! Agents that run on every node and are promoted on their group's owner, such as replicated
//! databases and DRBD.
//!
//! For its group, such a resource counts as running where it is promoted. When the group leaves, it
//! is demoted but not stopped. This module keeps it running on the standby nodes until the daemon
//! shuts down or the group is stopped on all nodes.
use super::action::ActionError;
use super::events::{log_error, log_warning};
use super::orders::{Orders, ResourceOrder};
use super::script::{ScriptKind, ScriptStatus};
use super::status_query::StatusResult;
use super::worker::{ScriptAbort, Worker};
use latido_config::{Resource, ResourceSpec};
use latido_core::id::GroupId;
use latido_driver::state::ResourceHealth;
use latido_messages::{Message, msg};
use latido_platform::process::ChildExit;
use log::info;
use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};

/// OCF exit codes.
const UNKNOWN_ACTION: i32 = 3;
const NOT_RUNNING: i32 = 7;
const STATUS_LIMIT: Duration = Duration::from_secs(20);

/// Where a group's promotable resources run, and whether they should run on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Roles {
    /// They should run here unpromoted while the group is elsewhere.
    pub wanted: bool,
    /// The group's owner, on which the resources are promoted.
    pub promoted: Option<String>,
    /// The other nodes that are up.
    pub others: Vec<String>,
}

/// A worker's state for its unpromoted resources.
#[derive(Default)]
pub(super) struct Unpromoted {
    known_roles: Option<Roles>,
    /// The resources that have reached their wanted state since the group's last job.
    settled: BTreeSet<usize>,
    /// The promoted node, while the `notify` action runs.
    notice: Option<String>,
    /// The resources that do not support `notify`.
    without_notify: BTreeSet<usize>,
}

impl Unpromoted {
    /// Whether the resource at `index` runs unpromoted on this node.
    pub(super) fn runs_here(&self, index: usize) -> bool {
        self.settled.contains(&index) && self.known_roles.as_ref().is_some_and(|roles| roles.wanted)
    }
}

impl Orders {
    /// Passes the current roles to the group's worker.
    pub fn report_roles(&self, group: GroupId, roles: Roles) {
        self.give(group, ResourceOrder::Roles(roles));
    }
}

impl Worker {
    /// Discards the known states before a start, stop or probe of the group.
    pub(super) fn unsettle(&mut self) {
        self.unpromoted.settled.clear();
        for index in 0..self.watched.len() {
            if self.is_promotable(index) {
                self.watched[index].restarts.succeeded();
            }
        }
    }

    /// Runs the `promote` action.
    pub(super) fn promote(
        &mut self,
        label: &str,
        index: usize,
        program: &ScriptKind,
        end: Instant,
    ) -> Result<(), Message> {
        if !program.is_promotable() {
            return Ok(());
        }
        match self.act(label, Some(index), program, "promote", end, ScriptAbort::OnStop) {
            Ok(ran) if ran.end == ChildExit::Exited(0) => {
                info!(target: "resource", "{label}: promoted");
                Ok(())
            }
            Ok(ran) => Err(msg!(action_failed, action = "promote", how = ran.message())),
            Err(why) => Err(msg!(action_failed, action = "promote", how = why.message())),
        }
    }

    /// Runs the `demote` action. Returns true if the resource should keep running unpromoted.
    pub(super) fn demote(
        &mut self,
        label: &str,
        index: Option<usize>,
        program: &ScriptKind,
        end: Instant,
        abort: ScriptAbort,
    ) -> bool {
        match self.act(label, index, program, "demote", end, abort) {
            Ok(ran) if ran.end == ChildExit::Exited(0) => {
                info!(target: "resource", "{label}: demoted")
            }
            Ok(ran) if ran.end == ChildExit::Exited(NOT_RUNNING) => {}
            Ok(ran) => {
                log_warning(
                    label,
                    &msg!(
                        promotable_not_demoted,
                        why = msg!(action_failed, action = "demote", how = ran.message())
                    ),
                );
                return false;
            }
            Err(broken) => {
                log_warning(
                    label,
                    &msg!(
                        promotable_not_demoted,
                        why = msg!(action_failed, action = "demote", how = broken.message())
                    ),
                );
                return false;
            }
        }
        // A failed resource, or one that was removed from the group, must also be stopped.
        index.is_some() && !self.up && !self.killed
    }

    /// Adds Pacemaker's variables for promotable agents.
    pub(super) fn add_promotable_env(&self, command: &mut Command) {
        let count = self.group.prefer.len().max(1).to_string();
        let roles = self.unpromoted.known_roles.as_ref();
        let promoted = roles.and_then(|roles| roles.promoted.as_deref()).unwrap_or_default();
        let others = roles.map(|roles| roles.others.join(" ")).unwrap_or_default();
        let notice = self.unpromoted.notice.as_deref();
        let mut set_variable = |name: &str, value: &str| {
            command.env(format!("OCF_RESKEY_CRM_meta_{name}"), value);
        };
        for name in ["master_max", "master_node_max", "promoted_max", "promoted_node_max"] {
            set_variable(name, "1");
        }
        set_variable("promotable", "true");
        set_variable("clone", "0");
        set_variable("clone_max", &count);
        set_variable("clone_node_max", "1");
        set_variable("globally_unique", "false");
        set_variable("notify", "true");
        for name in ["start", "stop", "demote", "active", "inactive"] {
            set_variable(&format!("notify_{name}_uname"), "");
        }
        set_variable("notify_master_uname", promoted);
        set_variable("notify_slave_uname", &others);
        set_variable("notify_promote_uname", notice.unwrap_or_default());
        if notice.is_some() {
            set_variable("notify_type", "post");
            set_variable("notify_operation", "promote");
        }
    }

    /// Applies new roles.
    pub(super) fn take_roles(&mut self, roles: Roles) {
        let before = self.unpromoted.known_roles.replace(roles.clone());
        if before.as_ref().is_none_or(|before| before.wanted != roles.wanted) {
            self.unsettle();
        }
        let news = before.and_then(|before| before.promoted) != roles.promoted;
        let Some(node) = roles.promoted.filter(|_| news) else { return };
        for index in 0..self.group.resources.len() {
            let runs = self.up || self.unpromoted.runs_here(index);
            if runs && self.is_promotable(index) && !self.unpromoted.without_notify.contains(&index)
            {
                self.notify(index, &node);
            }
        }
    }

    /// Notifies a replica of the newly promoted node.
    fn notify(&mut self, index: usize, node: &str) {
        let resource = self.group.resources[index].clone();
        let label = self.label(&resource);
        let Ok(program) = ScriptKind::locate(&resource.kind) else { return };
        let end = Instant::now() + resource.start_timeout;
        self.unpromoted.notice = Some(node.to_owned());
        let ran = self.act(&label, Some(index), &program, "notify", end, ScriptAbort::OnJob);
        self.unpromoted.notice = None;
        match ran {
            Ok(ran) if ran.end == ChildExit::Exited(0) => {}
            Ok(ran) if ran.end == ChildExit::Exited(UNKNOWN_ACTION) => {
                self.unpromoted.without_notify.insert(index);
            }
            Err(ActionError::Aborted) => {}
            Ok(ran) => {
                log_warning(&label, &msg!(promotable_not_notified, node, how = ran.message()))
            }
            Err(why) => {
                log_warning(&label, &msg!(promotable_not_notified, node, how = why.message()))
            }
        }
    }

    pub(super) fn is_promotable(&self, index: usize) -> bool {
        let kind = self.group.resources.get(index).map(|resource| &resource.kind);
        matches!(kind, Some(ResourceSpec::Ocf(ocf)) if ocf.promotable)
    }

    /// Monitors a promotable resource while its group does not run here.
    pub(super) fn watch_unpromoted(&mut self, index: usize) {
        let watched = &mut self.watched[index];
        let Some(wanted) = self.unpromoted.known_roles.as_ref().map(|roles| roles.wanted) else {
            return watched.rest();
        };
        if !self.unpromoted.settled.contains(&index) {
            if self.shared.is_maintained() {
                watched.restarts.succeeded();
                return watched.rest();
            }
            if watched.restarts.due().is_none() || watched.restarts.is_due() {
                self.settle_unpromoted(index, wanted);
            }
            return;
        }
        let why = match self.poll_status(index) {
            None | Some(StatusResult::Starting) => return,
            Some(StatusResult::Unpromoted) => {
                self.watched[index].restarts.settle();
                self.find_heads(index);
                return self.board(index, ResourceHealth::Unpromoted);
            }
            Some(StatusResult::Runs) => {
                msg!(promotable_stray)
            }
            Some(
                StatusResult::Stopped(why) | StatusResult::Failed(why) | StatusResult::Unknown(why),
            ) => why,
        };
        self.unpromoted_failed(index, &why);
    }

    fn unpromoted_failed(&mut self, index: usize, why: &Message) {
        let resource = &self.group.resources[index];
        let (label, monitoring) = (self.label(resource), resource.monitoring.clone());
        latido_api::event_log::log_about(
            latido_api::Level::Warning,
            &label,
            msg!(promotable_failed, label, why),
        );
        self.unpromoted.settled.remove(&index);
        self.watched[index].rest();
        self.watched[index].restarts.next(&monitoring, Instant::now());
        let why = self.shared.board.explain((self.id.index(), index), why, true);
        self.board(index, ResourceHealth::Failed(why));
    }

    /// Starts or stops the unpromoted resource.
    fn settle_unpromoted(&mut self, index: usize, wanted: bool) {
        let resource = self.group.resources[index].clone();
        let label = self.label(&resource);
        let done = if wanted {
            self.start_unpromoted(&label, index, &resource)
        } else {
            self.stop_unpromoted(&label, index, &resource, ScriptAbort::OnJob)
        };
        match done {
            Ok(()) => {
                self.unpromoted.settled.insert(index);
                self.watched[index].restarts.succeeded();
                if !wanted {
                    self.watched[index].rest();
                    return self.board(index, ResourceHealth::Stopped);
                }
                self.watched[index].begin(&resource);
                self.board(index, ResourceHealth::Unpromoted);
                let promoted =
                    self.unpromoted.known_roles.as_ref().and_then(|it| it.promoted.clone());
                if let Some(node) = promoted {
                    self.notify(index, &node);
                }
            }
            // Aborted for an engine job or the daemon's exit: not a failure.
            Err(_) if self.slots.job_waits() || self.slots.quits() => {}
            Err(why) => self.unpromoted_failed(index, &why),
        }
    }

    fn start_unpromoted(
        &mut self,
        label: &str,
        index: usize,
        resource: &Resource,
    ) -> Result<(), Message> {
        let program = ScriptKind::locate(&resource.kind)?;
        let end = Instant::now() + resource.start_timeout;
        match self.unpromoted_state(label, &program)? {
            ScriptStatus::Unpromoted => return Ok(()),
            ScriptStatus::Running | ScriptStatus::Failed => {
                self.stop_unpromoted(label, index, resource, ScriptAbort::OnJob)?;
            }
            ScriptStatus::Stopped | ScriptStatus::Unknown => {}
        }
        match self.act(label, Some(index), &program, "start", end, ScriptAbort::OnJob) {
            Ok(ran) if ran.end == ChildExit::Exited(0) => {
                info!(target: "resource", "{label}: started, and waits for its promotion");
                Ok(())
            }
            Ok(ran) => Err(msg!(action_failed, action = "start", how = ran.message())),
            Err(why) => Err(msg!(action_failed, action = "start", how = why.message())),
        }
    }

    fn stop_unpromoted(
        &mut self,
        label: &str,
        index: usize,
        resource: &Resource,
        abort: ScriptAbort,
    ) -> Result<(), Message> {
        let program = ScriptKind::locate(&resource.kind)?;
        let end = Instant::now() + resource.stop_timeout;
        let state = self.status(label, &program, Instant::now() + STATUS_LIMIT, abort);
        match state {
            Ok(ScriptStatus::Stopped) => return Ok(()),
            Ok(ScriptStatus::Unknown) if !self.has_run(resource) => return Ok(()),
            Ok(ScriptStatus::Running) => _ = self.demote(label, None, &program, end, abort),
            Ok(ScriptStatus::Unpromoted | ScriptStatus::Failed | ScriptStatus::Unknown)
            | Err(_) => {}
        }
        match self.act(label, Some(index), &program, "stop", end, abort) {
            Ok(ran) if ran.end == ChildExit::Exited(0) => {
                info!(target: "resource", "{label}: stopped");
                Ok(())
            }
            Ok(ran) => Err(msg!(action_failed, action = "stop", how = ran.message())),
            Err(why) => Err(msg!(action_failed, action = "stop", how = why.message())),
        }
    }

    fn unpromoted_state(
        &mut self,
        label: &str,
        program: &ScriptKind,
    ) -> Result<ScriptStatus, Message> {
        let limit = Instant::now() + STATUS_LIMIT;
        self.status(label, program, limit, ScriptAbort::OnJob)
            .map_err(|why| msg!(action_failed, action = "status", how = why.message()))
    }

    /// Stops the unpromoted resources at shutdown, because nothing would monitor them.
    pub(super) fn end_unpromoted(&mut self) {
        if self.up {
            return;
        }
        for index in (0..self.group.resources.len()).rev() {
            let resource = self.group.resources[index].clone();
            let label = self.label(&resource);
            if self.is_promotable(index)
                && let Err(why) = self.stop_unpromoted(&label, index, &resource, ScriptAbort::Never)
            {
                log_error(&label, &msg!(promotable_not_stopped, why));
            }
        }
    }
}
