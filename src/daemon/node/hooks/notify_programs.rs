//! The groups' notify programs, as the hooks' runner process calls them.
//!
//! Each group has a thread, so its programs run in order and delay no other group's. The last role
//! is kept in the runtime directory, so that no program runs when a new engine repeats that role.
use super::{HookSettings, await_exit};
use latido_config::{NodeConfig, Redacted, name_hash};
use latido_core::tracking::GroupRole;
use latido_platform::output_reader::OutputReader;
use latido_platform::process::{Child, Launch, spawn};
use latido_platform::systemd_jobs::{QUEUED_START, end_waits};
use latido_platform::thread::lock;
use latido_platform::threads;
use latido_platform::user::User;
use latido_platform::{permissions, user_program};
use serde::{Deserialize, Serialize};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, PoisonError, mpsc};
use std::time::Duration;

/// Maximum number of queued role changes. Beyond it the oldest is dropped: the latest matters most.
const WAITING_MAX: usize = 8;
/// A placeholder role: the previous daemon has called the programs for BACKUP or FAULT.
const NOT_MASTER: &str = "not MASTER";

/// A notify program with its arguments for one role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotifyCall {
    group: String,
    role: String,
    pub(super) command: Vec<String>,
    user: Option<String>,
    user_group: Option<String>,
    timeout: Duration,
    is_required: bool,
}

impl NotifyCall {
    /// All notify calls for the node with index `me`, in configuration order.
    pub fn all(config: &NodeConfig, me: usize) -> Vec<NotifyCall> {
        let mut calls = Vec::new();
        for group in &config.groups {
            for program in config.notify_programs(group, me) {
                for role in GroupRole::ALL {
                    calls.extend(program.command_for(&group.name, role).map(|command| {
                        NotifyCall {
                            group: group.name.clone(),
                            role: role.word().to_owned(),
                            command,
                            user: program.user.clone(),
                            user_group: program.group.clone(),
                            timeout: program.timeout,
                            is_required: program.required,
                        }
                    }));
                }
            }
        }
        calls
    }

    /// Sets a group's role when the daemon starts. `is_master` is set if the daemon that Latido
    /// replaces has already called the programs. With `None` they are called again, because a crash
    /// has stopped what they had started.
    ///
    /// # Errors
    /// The runtime directory is not writable.
    pub fn reset(runtime: &Path, group: &str, is_master: Option<bool>) -> io::Result<()> {
        let role = is_master.map(|is| if is { GroupRole::Master.word() } else { NOT_MASTER });
        NotifyCall::clear_failure(runtime, group);
        std::fs::write(role_file(runtime, group), role.unwrap_or_default())
    }

    /// Whether the group's programs have all run for a role other than MASTER.
    pub fn has_stepped_down(runtime: &Path, group: &str) -> bool {
        let role = std::fs::read_to_string(role_file(runtime, group));
        role.is_ok_and(|role| !role.is_empty() && role != GroupRole::Master.word())
    }

    /// The failure of a group's MASTER notify program. It is kept until the role changes.
    pub fn master_failure(runtime: &Path, group: &str) -> Option<String> {
        std::fs::read_to_string(failure_file(runtime, group)).ok()
    }

    /// Clears the failure of a group's MASTER notify program.
    pub fn clear_failure(runtime: &Path, group: &str) {
        let _ = std::fs::remove_file(failure_file(runtime, group));
    }

    /// Runs the program. The process that reads its services' output is added to `readers`.
    fn run(&self, settings: &HookSettings, readers: &mut Vec<Child>) -> Result<(), String> {
        let (program, arguments) = self.command.split_first().ok_or("no program")?;
        let name = self.user.as_deref().or(self.user_group.as_ref().map(|_| "root"));
        let user = name.map(|name| User::find(name, self.user_group.as_deref())).transpose()?;
        if user.as_ref().is_none_or(|user| user.uid == 0) {
            permissions::reject_untrusted_command(&self.command)?;
        }
        let mut command = user_program::command(program);
        command.args(arguments).envs(settings.environment.iter().cloned());
        command.env("LATIDO_GROUP", &self.group);
        user.iter().for_each(|user| _ = command.envs(user.environment()));
        let (child, pipe) = spawn(command, Launch { user: user.as_ref(), ..Launch::default() })
            .map_err(|error| format!("cannot start: {error}"))?;
        let dir = settings.lock.with_file_name("output");
        let reader = OutputReader::appoint(&dir, (&self.group, program), &pipe);
        let result = await_exit((child, pipe), program, self.timeout);
        readers.retain_mut(|reader| reader.ended().is_none());
        readers.extend(reader.ok().map(OutputReader::take_over));
        result
    }
}

fn role_file(runtime: &Path, group: &str) -> PathBuf {
    runtime.join(format!("notified-{:08x}", name_hash(group)))
}

fn failure_file(runtime: &Path, group: &str) -> PathBuf {
    role_file(runtime, group).with_extension("failed")
}

/// A queue of a group's role changes whose notify calls are pending. `None` marks the end.
#[derive(Default)]
struct RoleQueue(Mutex<Vec<Option<GroupRole>>>, Condvar);

impl RoleQueue {
    /// Queues a role. Returns whether the oldest role was dropped.
    fn push(&self, role: Option<GroupRole>) -> bool {
        let mut waiting = lock(&self.0);
        // Drop stale MASTER calls: they would promote a database or take an address while a peer is
        // the owner.
        waiting.retain(|old| role.is_none() || *old != Some(GroupRole::Master));
        waiting.push(role);
        self.1.notify_one();
        waiting.len() > WAITING_MAX && waiting.remove(0).is_some()
    }

    fn pop(&self) -> Option<GroupRole> {
        let waiting = self.1.wait_while(lock(&self.0), |waiting| waiting.is_empty());
        waiting.unwrap_or_else(PoisonError::into_inner).remove(0)
    }
}

/// Handles `ROLE GROUP` lines until EOF, then waits for all calls to finish.
pub(super) fn serve(settings: HookSettings, lines: &mut dyn Iterator<Item = String>) {
    let (settings, mut threads) = (Arc::new(settings), Vec::new());
    let mut queues: Vec<(&str, Arc<RoleQueue>)> = Vec::new();
    for NotifyCall { group, .. } in &settings.notify {
        if queues.iter().all(|(known, _)| known != group) {
            let (queue, name, settings) = (Arc::default(), group.clone(), settings.clone());
            queues.push((group, Arc::clone(&queue)));
            match threads::NOTIFY.start(move || follow(&name, &queue, &settings)) {
                Ok(thread) => threads.push(thread),
                Err(error) => warn(group, format_args!("cannot start a thread: {error}")),
            }
        }
    }
    for line in lines {
        let (role, group) = line.split_once(' ').unwrap_or_default();
        let queue = queues.iter().find(|(known, _)| *known == group);
        if queue.zip(GroupRole::from_word(role)).is_some_and(|(it, role)| it.1.push(Some(role))) {
            warn(group, format_args!("the programs are too slow; an old state was skipped"));
        }
    }
    queues.iter().for_each(|(_, queue)| _ = queue.push(None));
    threads.into_iter().for_each(|thread| _ = thread.join());
}

fn follow(group: &str, queue: &RoleQueue, settings: &HookSettings) {
    let runtime = latido_config::directory(&settings.lock);
    let file = role_file(runtime, group);
    let (mut last, mut readers) = (std::fs::read_to_string(&file).unwrap_or_default(), Vec::new());
    while let Some(role) = queue.pop() {
        let word = role.word();
        let is_standby = matches!(role, GroupRole::Backup | GroupRole::Fault);
        if last != word && !(last == NOT_MASTER && is_standby) {
            // Remove the saved role first: if this process is killed, its successor repeats the
            // calls.
            let _ = std::fs::remove_file(&file);
            NotifyCall::clear_failure(runtime, group);
            // The helper thread exits at the end of this block.
            let _waits = (role == GroupRole::Master).then(|| end_waits_meanwhile(group));
            for call in settings.notify.iter().filter(|it| it.group == group && it.role == word) {
                if let Err(why) = call.run(settings, &mut readers) {
                    let why = format!("{} for {word}: {why}", Redacted::command(&call.command));
                    warn(group, format_args!("{why}"));
                    if role == GroupRole::Master && call.is_required {
                        let _ = std::fs::write(failure_file(runtime, group), why);
                    }
                }
            }
        }
        // If this write fails, a reload repeats the calls.
        let _ = std::fs::write(&file, word);
        last = word.to_owned();
    }
}

/// Keeps the units that a program starts from waiting for an unused port, until the result is
/// dropped.
fn end_waits_meanwhile(group: &str) -> mpsc::Sender<()> {
    let ((running, ended), group) = (mpsc::channel(), group.to_owned());
    let watch = move || {
        while ended.recv_timeout(2 * QUEUED_START) == Err(mpsc::RecvTimeoutError::Timeout) {
            end_waits(None).iter().for_each(|text| warn(&group, format_args!("{text}")));
        }
    };
    // Without the thread, the units wait for systemd's own timeout.
    let _ = threads::WAITS.start(watch);
    running
}

fn warn(group: &str, text: std::fmt::Arguments<'_>) {
    // The write fails if the engine has exited.
    let _ = writeln!(io::stdout(), "group {group}: notify: {text}");
}
