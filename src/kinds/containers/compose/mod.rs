//! The `compose` resource: the containers of a Compose file, under Docker or Podman.
//!
//! Compose only starts them, with a second file that removes their restart policies and puts them
//! into one slice. Status and stop need neither Compose nor the file, and use the kernel's control
//! groups if the container engine does not answer.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod container;
mod data;
mod image;
mod needs;
mod ports;
mod project;
mod slice;
mod survey;
mod tools;
mod wrappers;
mod yaml;

#[cfg(test)]
mod tests;

pub(crate) use slice::{ContainerSlice, slice_name};
pub use survey::{ComposeSurvey, ComposeSurveyor};
pub(crate) use tools::daemon_unit;
pub use wrappers::starts_containers;
pub(crate) use wrappers::stray_containers;

use container::{Container, StartedContainer, first_failure};
use image::ContainerImage;
use latido_config::Compose;
use latido_driver::{ActionDeadline, NativeResult, NativeState, print_reason};
use latido_messages::{Message, msg};
use latido_platform::process_tree::Family;
use needs::{lack, needs, outdated_compose};
use project::ComposeProject;
use std::path::Path;
use std::time::Duration;
use tools::ContainerTools;

/// Compose's default for `stop_grace_period`.
const GRACE: Duration = Duration::from_secs(10);
/// Time allowed for killed processes to exit.
const KILL_TIME: Duration = Duration::from_secs(1);
/// Time allowed for the container engine's own work in stopping a container.
const STOP_MARGIN: Duration = Duration::from_secs(5);

fn slice_of(compose: &Compose) -> Result<ContainerSlice, Message> {
    let runtime = std::env::var_os(latido_driver::ACTION_RUNTIME_DIR)
        .ok_or("the runtime directory is not set")?;
    Ok(ContainerSlice::of(compose, Path::new(&runtime)))
}

/// Starts the containers. It does not wait for their health checks, which may first run a minute
/// later.
pub(crate) fn start(compose: &Compose, limit: ActionDeadline) -> NativeResult {
    let (tools, slice) = (ContainerTools::of(compose, limit), slice_of(compose)?);
    tools.start_engine();
    let project = ComposeProject::read(&tools, &compose.file)?;
    // Fail here if an image is missing: Compose 1 ignores `pull_policy` and would download it.
    ContainerImage::of_project(&tools, &project)?;
    for other in Container::all(&tools)?.iter().filter(|it| it.runs && !it.is_one_off) {
        let is_replaced =
            other.project == project.name && project.service(&other.service).is_some();
        match (other.is_from(&compose.file), is_replaced) {
            (false, true) => return Err(project.collision(&other.service)),
            (true, false) => tools.run(&["stop", &other.id]).map(drop)?,
            _ => {}
        }
    }
    slice.hold_at_shutdown();
    let overrides = slice.write_overrides(&project.overrides(&slice_name(compose)))?;
    tools
        .compose(&compose.file, &["-f", &overrides.to_string_lossy(), "up", "-d", "--no-build"])?;
    let containers = take_control(&tools, compose, &slice)?;
    let started: Vec<_> = containers.iter().filter_map(|it| project.started(it)).collect();
    slice.note_started(&started)?;
    match first_failure(&started, &containers) {
        Some(why) => Err(why),
        None if slice.families().is_empty() => Err(msg!(compose_no_processes)),
        None => Ok(()),
    }
}

/// Fails if a start would fail for the file, or for something that it needs.
pub(crate) fn validate(compose: &Compose, limit: ActionDeadline) -> NativeResult {
    let tools = ContainerTools::of(compose, limit);
    let project = ComposeProject::read(&tools, &compose.file)?;
    ContainerImage::of_project(&tools, &project)?;
    let missing = needs(&project).iter().find_map(|need| lack(&tools, need));
    missing.or_else(|| outdated_compose(&tools, &project)).map_or(Ok(()), Err)
}

/// Lists and records the file's containers, whoever created them. Afterwards they can be killed
/// without the container engine, which no longer restarts them by itself.
fn take_control(
    tools: &ContainerTools,
    compose: &Compose,
    slice: &ContainerSlice,
) -> Result<Vec<Container>, Message> {
    let mut containers = Container::all(tools)?;
    containers.retain(|it| it.is_from(&compose.file));
    slice.note_containers(&containers);
    for container in containers.iter().filter(|it| it.restarts) {
        if let Err(why) = container.remove_restart_policy(tools) {
            println!("{why}");
        }
    }
    Ok(containers)
}

/// Whether the containers run. An error means that some do, but not as they were started.
pub(crate) fn status(compose: &Compose, limit: ActionDeadline) -> Result<NativeState, Message> {
    let (tools, slice) = (ContainerTools::quick(compose, limit), slice_of(compose)?);
    let started = slice.started();
    // Check the control groups first: the kernel sees an exit before the container engine does.
    let groups = slice.control_groups();
    let is_gone =
        |it: &&StartedContainer| !it.may_exit && !groups.iter().any(|path| path.contains(&it.id));
    let gone = started.iter().find(is_gone).map(|it| msg!(container_gone, name = it.name));
    let (runs, failure) = match take_control(&tools, compose, &slice) {
        Ok(all) => (all.iter().any(|it| it.runs), first_failure(&started, &all).or(gone)),
        Err(why) => (false, gone.or(started.is_empty().then_some(why))),
    };
    if runs || !groups.is_empty() {
        return failure.map_or(Ok(NativeState::Running), Err);
    }
    print_reason(&failure.unwrap_or_else(|| msg!(resource_ended)));
    Ok(NativeState::Stopped)
}

/// Stops the containers, newest first. They are kept, with their logs and anonymous volumes.
pub(crate) fn stop(compose: &Compose, limit: ActionDeadline) -> NativeResult {
    let slice = slice_of(compose)?;
    let orderly = ActionDeadline::within(limit.left().saturating_sub(KILL_TIME));
    let list = || take_control(&ContainerTools::quick(compose, limit), compose, &slice);
    let listed = list();
    let needs_second_look = listed.as_ref().is_ok_and(|all| all.iter().any(|it| it.restarts));
    if let Err(why) = listed.and_then(|all| stop_in_order(compose, all, orderly)) {
        println!("{why}");
        slice.families().iter().for_each(Family::terminate);
        slice.empties_within(orderly.left().min(GRACE));
    }
    slice.families().iter().for_each(Family::kill);
    if !slice.empties_within(limit.left()) {
        return Err(msg!(kill_impossible));
    }
    match needs_second_look.then(list).transpose()?.into_iter().flatten().find(|it| it.runs) {
        Some(container) => Err(msg!(container_foreign, name = container.name)),
        None => Ok(()),
    }
}

fn stop_in_order(
    compose: &Compose,
    mut all: Vec<Container>,
    limit: ActionDeadline,
) -> NativeResult {
    all.retain(|it| it.runs);
    all.sort_by(|a, b| a.started_at.cmp(&b.started_at));
    while let Some(container) = all.pop() {
        // Keep half the time for the remaining containers, in case this one ignores the signal.
        let share = limit.left() / if all.is_empty() { 1 } else { 2 };
        let grace = container.grace.unwrap_or(GRACE).min(share.saturating_sub(KILL_TIME));
        let end = ActionDeadline::within(limit.left().min(grace + STOP_MARGIN));
        let seconds = grace.as_secs().to_string();
        ContainerTools::of(compose, end).run(&["stop", "-t", &seconds, &container.id])?;
    }
    Ok(())
}
