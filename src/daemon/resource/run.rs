//! Foreground programs: started, monitored and stopped without a script.
use super::events::log_warning;
use super::worker::{ScriptAbort, Worker};
use latido_config::{Resource, RunSpec};
use latido_messages::{Message, msg};
use latido_platform::output::ScriptOutput;
use latido_platform::output_reader::OutputReader;
use latido_platform::process::{Child, ChildExit, Launch, Orphaned, spawn, wait_readable};
use latido_platform::user::User;
use latido_platform::{permissions, user_program};
use log::{Level, info};
use std::time::{Duration, Instant};

/// A program that exits within this time has failed to start.
const SETTLED: Duration = Duration::from_millis(100);
/// The last part of the stop timeout, reserved for killing processes that ignore SIGTERM.
const KILL_RESERVE: Duration = Duration::from_secs(1);

/// Converts a limit's name to its setrlimit(2) number.
fn limit_number(name: &str) -> Option<u32> {
    let number = match name {
        "nofile" => libc::RLIMIT_NOFILE,
        "nproc" => libc::RLIMIT_NPROC,
        "core" => libc::RLIMIT_CORE,
        "memlock" => libc::RLIMIT_MEMLOCK,
        "as" => libc::RLIMIT_AS,
        "stack" => libc::RLIMIT_STACK,
        "fsize" => libc::RLIMIT_FSIZE,
        "cpu" => libc::RLIMIT_CPU,
        _ => return None,
    };
    // The constants' type differs between C libraries.
    #[allow(clippy::unnecessary_cast)]
    Some(number as u32)
}

impl Worker {
    pub(super) fn start_program(
        &mut self,
        label: &str,
        index: usize,
        run: &RunSpec,
    ) -> Result<(), Message> {
        self.started[index] = true;
        if !self.watched[index].family.is_empty() {
            info!(target: "resource", "{label}: already running");
            return Ok(());
        }
        let (mut child, pipe) = self.spawn_program(index, run)?;
        self.watched[index].family.begins_with(child.pid());
        // The reader continues after this process exits.
        let reader = self.reader(label, &pipe);
        let mut output = ScriptOutput::new(pipe, "resource", label.to_owned(), Level::Info);
        let end = Instant::now() + SETTLED;
        let check = |_: &_, _| if self.slots.stop_waits() { Err(()) } else { Ok(end) };
        let ended = child.supervise(&mut output, None, check).unwrap_or(None);
        if ended.is_some() {
            self.watched[index].family.begins_with(0);
        }
        let background =
            ended == Some(ChildExit::Exited(0)) && !self.watched[index].family.is_empty();
        if background {
            log_warning(label, &msg!(run_in_background));
        } else if let Some(end) = ended {
            output.finish();
            self.readers.extend(reader.map(OutputReader::take_over));
            return Err(describe(end, output.last()));
        }
        let watched = &mut self.watched[index];
        (watched.main, watched.output, watched.reader) = (Some(child), Some(output), reader);
        watched.has_spoken();
        info!(target: "resource", "{label}: started");
        Ok(())
    }

    fn spawn_program(
        &self,
        index: usize,
        run: &RunSpec,
    ) -> Result<(Child, rustix::fd::OwnedFd), Message> {
        let user = match (&run.user, &run.group) {
            (None, None) => None,
            (user, group) => {
                Some(User::lookup(user.as_deref().unwrap_or("root"), group.as_deref())?)
            }
        };
        let program = run.command.first().map_or("", String::as_str);
        let directory = run.directory.as_deref().unwrap_or(std::path::Path::new("/"));
        match user.as_ref().is_none_or(|user| user.uid == 0) {
            true => permissions::reject_untrusted_command_in(&run.command, directory)?,
            false => permissions::reject_world_writable(std::path::Path::new(program))?,
        }
        let mut command = user_program::command(program);
        command.args(run.command.iter().skip(1));
        let mut command = self.prepare(command, "start", Duration::ZERO);
        if let Some(user) = &user {
            command.env("USER", &user.name).env("LOGNAME", &user.name).env("HOME", &user.home);
        }
        command.envs(run.env.iter().cloned());
        let limit = |(name, value): &(String, u64)| Some((limit_number(name)?, *value));
        let limits: Vec<(u32, u64)> = run.limits.iter().filter_map(limit).collect();
        let family = &self.watched[index].family;
        family.enter();
        let launch = Launch {
            family: Some(family),
            user: user.as_ref(),
            directory: run.directory.as_deref(),
            limits: &limits,
            orphaned: Orphaned::Outlives,
            ..Launch::default()
        };
        spawn(command, launch).map_err(|error| msg!(run_not_started, program, error))
    }

    /// Sends SIGTERM, then SIGKILL after the timeout.
    pub(super) fn stop_program(
        &mut self,
        label: &str,
        index: Option<usize>,
        resource: &Resource,
        abort: ScriptAbort,
    ) -> Result<(), Message> {
        let own = || super::watch::WatchedResource::new(self.shared.tag(), resource).family;
        let family = match index.and_then(|index| self.watched.get(index)) {
            Some(watched) => watched.family.clone(),
            None => own(),
        };
        let end = Instant::now() + resource.stop_timeout.saturating_sub(KILL_RESERVE);
        family.terminate();
        while !family.is_empty() {
            let now = Instant::now();
            let due = self.kill_due().is_some_and(|at| now >= at);
            if !due && abort == ScriptAbort::OnStop && abort.is_due(&self.slots) {
                // The group's stop will wait for the program to exit.
                return Err(msg!(resource_stop_wanted));
            }
            if now >= end || due || abort.is_due(&self.slots) {
                if !self.kill_family(label, &family) {
                    return Err(msg!(run_unkillable));
                }
                break;
            }
            let main = index.and_then(|index| self.watched[index].main.as_ref());
            let left = end.saturating_duration_since(now).min(Duration::from_millis(20));
            wait_readable(&[main.and_then(Child::fd)], Some(left));
            if let Some(main) = index.and_then(|index| self.watched[index].main.as_mut()) {
                main.ended();
            }
            self.pump();
        }
        if let Some(watched) = index.and_then(|index| self.watched.get_mut(index)) {
            // Forget the main process, and reap it.
            watched.family.begins_with(0);
            watched.main.take().iter_mut().for_each(|main| _ = main.ended());
            watched.output.take().iter_mut().for_each(ScriptOutput::finish);
            self.readers.extend(watched.reader.take().map(OutputReader::take_over));
        }
        family.leave();
        info!(target: "resource", "{label}: stopped");
        Ok(())
    }

    /// Describes the program's exit, if this process observed it.
    pub(super) fn how_it_ended(&mut self, index: usize) -> Option<Message> {
        self.pump();
        let watched = &mut self.watched[index];
        let end = watched.main.as_mut()?.ended()?;
        let last = watched.output.as_ref().map_or("", ScriptOutput::last).to_owned();
        Some(describe(end, &last))
    }
}

fn describe(end: ChildExit, last: &str) -> Message {
    let last = Some(last).filter(|last| !last.is_empty());
    match end {
        ChildExit::Exited(code) => msg!(run_exited, code, last),
        ChildExit::Signalled(signal) => msg!(run_signalled, signal, last),
    }
}
