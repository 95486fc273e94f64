//! The readiness of this node for each group that does not run here, and whether it can write
//! the replicated files of any group.
use latido_config::{GroupConfig, NodeConfig};
use latido_core::observations::Observation;
use latido_driver::state::log_readiness;
use latido_driver::state::{Observations, Observer};
use latido_messages::{Message, msg};
use latido_platform::mount_table::{is_full, is_read_only};
use latido_resource::{Inspection, Obstacle, obstacles, prepare_units};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// Interval between inspections that run programs. While there is an obstacle they run on every
/// turn, so that a fix is noticed quickly.
const PROGRAM_INTERVAL: Duration = Duration::from_secs(60);
/// Interval between attempts to start a unit.
const UNIT_RETRY: Duration = Duration::from_secs(10);
/// How long an owner keeps a group whose files it cannot write. A temporary file can fill a disk.
const UNWRITABLE_GRACE: Duration = Duration::from_secs(10);

/// The groups that this node may run.
pub(crate) struct StandbyInspection(Vec<StandbyGroup>);

struct StandbyGroup {
    index: usize,
    /// The paths of its `[[sync]]`.
    replicated: Vec<PathBuf>,
    /// Since when one of them has been read-only or full.
    unwritable_since: Option<Instant>,
    /// The obstacles found by running programs.
    from_programs: Vec<Obstacle>,
    /// The dependencies that its systemd units would wait for.
    awaited: Vec<Obstacle>,
    /// When programs are run again.
    next: Instant,
}

impl StandbyInspection {
    pub(crate) fn new(config: &NodeConfig, me: usize) -> StandbyInspection {
        let replicated = |group: &GroupConfig| {
            let syncs = config.syncs.iter().filter(|sync| sync.group == group.name);
            Vec::from_iter(syncs.flat_map(|sync| sync.paths.clone()))
        };
        let concerns_us = |(_, group): &(usize, &GroupConfig)| group.prefer.contains(&me);
        let (from_programs, awaited, next) = (Vec::new, Vec::new, Instant::now());
        let new = |(index, group)| StandbyGroup {
            index,
            replicated: replicated(group),
            unwritable_since: None,
            from_programs: from_programs(),
            awaited: awaited(),
            next,
        };
        StandbyInspection(config.groups.iter().enumerate().filter(concerns_us).map(new).collect())
    }

    /// `running`: whether each group runs here. `may_act`: units may be started.
    pub(crate) fn turn(
        &mut self,
        all: &[GroupConfig],
        (running, may_act): (&[bool], bool),
        observations: &Observations,
    ) {
        for one in &mut self.0 {
            let warning = one.disk_warning(&all[one.index].name, running[one.index]);
            let what = (Observation::Warning, Observer::Resources);
            observations.set(one.index, what, Vec::from_iter(warning));
            let now = one.inspect(all, running[one.index], may_act);
            let what = (Observation::NotReady, Observer::Resources);
            let before = observations.set(one.index, what, now.clone());
            log_readiness(&all[one.index].name, &before, &now);
        }
    }
}

impl StandbyGroup {
    /// Why a node that can write the group's files should rank higher. Checks rarely write, so they
    /// pass while every upload fails.
    fn disk_warning(&mut self, group: &str, runs_here: bool) -> Option<Message> {
        let since = self.unwritable_since.take().unwrap_or_else(Instant::now);
        let place = self.replicated.iter().find(|path| is_read_only(path) || is_full(path))?;
        self.unwritable_since = Some(since);
        (!runs_here || since.elapsed() >= UNWRITABLE_GRACE)
            .then(|| msg!(sync_disk_warning, place, group))
    }

    fn inspect(&mut self, all: &[GroupConfig], runs_here: bool, may_act: bool) -> Vec<Message> {
        let group = &all[self.index];
        if runs_here {
            (self.from_programs, self.awaited, self.next) =
                (Vec::new(), Vec::new(), Instant::now());
            return Vec::new();
        }
        let is_due = Instant::now() >= self.next;
        if is_due || !self.awaited.is_empty() || !self.from_programs.is_empty() {
            self.awaited = prepare_units(group, all, is_due && may_act);
            self.from_programs = obstacles(group, all, Inspection::Programs);
        }
        if is_due {
            self.next = Instant::now()
                + if self.awaited.is_empty() { PROGRAM_INTERVAL } else { UNIT_RETRY };
        }
        let seen = obstacles(group, all, Inspection::Files);
        let labelled = |one: &Obstacle| {
            msg!(labelled, label = group.resources[one.resource].name, text = one.why)
        };
        let own = latido_resource::own_address_among(std::slice::from_ref(group)).ok().flatten();
        let found = seen.iter().chain(&self.from_programs).chain(&self.awaited).map(labelled);
        let read_only = self.replicated.iter().find(|path| is_read_only(path));
        let read_only = read_only.map(|place| msg!(sync_read_only, place));
        found.chain(own.map(|own| own.message())).chain(read_only).collect()
    }
}
