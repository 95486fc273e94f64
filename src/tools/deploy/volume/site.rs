//! The nodes as the volume commands see them.
use super::node::{CopyFacts, DrbdCopyStatus, VolumeRequest, VolumeStep, VolumeSurvey};
use crate::apply::ApplyOptions;
use crate::remote::{AgentSession, ConfigDraft, progress, wait_until};
use latido_api::groups_with;
use latido_api::report::GroupReport;
use latido_api::volumes::{VolumeState, byte_size};
use serde::de::DeserializeOwned;
use std::path::Path;
use std::time::{Duration, Instant};

/// The timeout of a step, which may copy a whole volume.
const STEP_SECONDS: u32 = 86_400;
const CONNECT_SECONDS: u32 = 60;
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
pub(super) const DRY_RUN: &str = "dry run, nothing was changed";

pub(super) fn ask<T: DeserializeOwned>(
    machine: &AgentSession,
    request: &VolumeRequest,
) -> Result<T, String> {
    let input = serde_json::to_vec(request).map_err(|error| error.to_string())?;
    let output = machine.test_for(&["latido", "volume", "step"], &input, STEP_SECONDS)?.text;
    match serde_json::from_slice::<Result<T, String>>(output.as_bytes()) {
        Ok(reply) => reply.map_err(|why| machine.error(&why)),
        Err(_) => Err(machine.error(&format!(
            "`latido volume` does not work there: give all nodes this version of Latido ({})",
            output.lines().next().unwrap_or("it was killed")
        ))),
    }
}

/// Whether the command goes on after it has shown its plan.
pub(super) fn proceeds(args: &ApplyOptions) -> Result<bool, String> {
    if !args.dry_run && !args.yes {
        crate::console::confirm()?;
    }
    Ok(!args.dry_run)
}

/// All nodes, this one first.
pub(super) struct VolumeSite<'a> {
    machines: &'a [AgentSession],
    pub(super) surveys: Vec<VolumeSurvey>,
}

/// A node that has a volume, or should have it.
#[derive(Clone, Copy)]
pub(super) struct VolumeEnd<'a> {
    pub(super) machine: &'a AgentSession,
    pub(super) survey: &'a VolumeSurvey,
    pub(super) copy: &'a CopyFacts,
}

impl<'a> VolumeSite<'a> {
    pub(super) fn survey(machines: &'a [AgentSession], file: &ConfigDraft) -> Result<Self, String> {
        let survey = |machine: &AgentSession| {
            let draft = ConfigDraft { node: machine.name.clone(), ..file.clone() };
            ask(machine, &VolumeRequest::Survey(draft))
        };
        Ok(VolumeSite { machines, surveys: machines.iter().map(survey).collect::<Result<_, _>>()? })
    }

    pub(super) fn ends(&self) -> impl Iterator<Item = VolumeEnd<'_>> {
        self.machines.iter().zip(&self.surveys).flat_map(|(machine, survey)| {
            survey.copies.iter().map(move |copy| VolumeEnd { machine, survey, copy })
        })
    }

    /// The two nodes of each configured volume.
    pub(super) fn configured(&self) -> Vec<[VolumeEnd<'_>; 2]> {
        let mut ends = Vec::from_iter(self.ends().filter(|end| end.copy.config.is_some()));
        ends.sort_by_key(|end| &end.copy.name);
        let volumes = ends.chunk_by(|first, second| first.copy.name == second.copy.name);
        volumes.filter_map(|ends| ends.try_into().ok()).collect()
    }

    /// The nodes on which the volume with this name, directory or group exists.
    pub(super) fn find(&self, word: &str) -> Result<Vec<VolumeEnd<'_>>, String> {
        let existing = || self.ends().filter(|end| end.copy.record.is_some());
        let is_name = existing().any(|end| end.copy.name == word);
        let is_meant = |copy: &CopyFacts| match is_name {
            true => copy.name == word,
            false => {
                copy.config.as_ref().is_some_and(|config| config.group == word)
                    || copy.record.iter().flat_map(|it| &it.paths).any(|it| it == Path::new(word))
            }
        };
        let ends = Vec::from_iter(existing().filter(|end| is_meant(end.copy)));
        if !ends.is_empty() && ends.iter().all(|end| end.copy.name == ends[0].copy.name) {
            return Ok(ends);
        }
        let names = std::collections::BTreeSet::from_iter(existing().map(|end| &*end.copy.name));
        Err(match Vec::from_iter(names).join(", ").as_str() {
            "" => "no volume has been created: see `latido volume create --help`".to_owned(),
            names => format!("`{word}` does not name one volume; the volumes are: {names}"),
        })
    }

    /// Like [`find`](Self::find), for a volume that both its nodes use.
    pub(super) fn find_pair(&self, word: &str) -> Result<[VolumeEnd<'_>; 2], String> {
        let mut ends = self.find(word)?;
        ends.retain(|end| end.copy.stage().is_some_and(|stage| stage.is_usable()));
        ends.try_into()
            .map_err(|_| format!("{word} lacks a copy: run `latido volume create` first"))
    }
}

impl VolumeEnd<'_> {
    pub(super) fn step<T: DeserializeOwned>(&self, step: VolumeStep) -> Result<T, String> {
        ask(self.machine, &VolumeRequest::Step(self.copy.name.clone(), step))
    }

    pub(super) fn run(&self, step: VolumeStep) -> Result<(), String> {
        self.step(step)
    }

    pub(super) fn status(&self) -> Result<DrbdCopyStatus, String> {
        ask(self.machine, &VolumeRequest::Status(self.copy.name.clone()))
    }

    /// Prints a line of progress.
    pub(super) fn note(&self, text: &str) {
        progress(format_args!("{}: volume {}: {text}", self.machine.name, self.copy.name));
    }

    /// The group that has the volume or is to get it, if the daemon knows that group.
    pub(super) fn group(&self) -> Result<Option<GroupReport>, String> {
        let report = self.machine.report()?;
        let name = self.copy.config.as_ref().map(|config| &config.group);
        let name = name.or(self.copy.record.as_ref().map(|record| &record.group));
        let named = report.groups.iter().find(|group| Some(&group.name) == name);
        Ok(groups_with(&report, &self.copy.name).next().or(named).cloned())
    }

    /// Stops the group on all nodes, also across reboots.
    pub(super) fn stop_group(&self, seconds: u32) -> Result<(), String> {
        self.order("stop", seconds)
    }

    /// Starts the group, and waits until it serves.
    pub(super) fn start_group(&self, seconds: u32) -> Result<(), String> {
        self.order("start", seconds)
    }

    fn order(&self, verb: &str, seconds: u32) -> Result<(), String> {
        let Some(GroupReport { name, .. }) = self.group()? else { return Ok(()) };
        let daemon = format!("--runtime-dir={}", self.machine.runtime_dir);
        if verb == "start" {
            // Clear the failures of starts that lacked the volume.
            self.machine.test(&["latido", "resource", "clear", &daemon, "--", &name])?;
        }
        let (group, wait) = (format!("--group={name}"), format!("--wait={seconds}"));
        self.machine
            .start(&["latido", verb, &daemon, &group, &wait], seconds.saturating_add(30))?;
        progress(format_args!("{}", self.machine.wait()?));
        Ok(())
    }

    pub(super) fn wait_for_connection(&self) -> Result<(), String> {
        use VolumeState::{InSync, NoCurrentCopy, Syncing};
        self.wait_for_state(&[NoCurrentCopy, Syncing, InSync], "do not connect")
    }

    fn wait_for_state(&self, states: &[VolumeState], otherwise: &str) -> Result<(), String> {
        wait_until(CONNECT_SECONDS, &mut || {
            if states.contains(&self.status()?.state) {
                return Ok(None);
            }
            std::thread::sleep(POLL_INTERVAL);
            Ok(Some(format!("the copies of {} {otherwise}", self.copy.name)))
        })
    }

    /// Shows the progress of a resync until it ends.
    pub(super) fn wait_for_sync(&self) -> Result<(), String> {
        let mut shown: Option<Instant> = None;
        loop {
            let status = self.status()?;
            match status.state {
                VolumeState::InSync => return Ok(()),
                VolumeState::Syncing
                    if shown.is_some_and(|at| at.elapsed() < PROGRESS_INTERVAL) => {}
                VolumeState::Syncing => {
                    let hint = if shown.is_none() { " (it continues after Ctrl-C)" } else { "" };
                    self.note(&format!("syncing, {} left{hint}", byte_size(status.behind_bytes)));
                    shown = Some(Instant::now());
                }
                _ => self.wait_for_state(
                    &[VolumeState::Syncing, VolumeState::InSync],
                    "do not sync: see `latido volume status`",
                )?,
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}
