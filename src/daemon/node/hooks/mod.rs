//! `[hooks]`: a program that is run for each event.
//!
//! A small separate process, the runner, reads events from a pipe and runs the program for each in
//! order. It survives an engine restart or crash until all events are delivered. A program that
//! hangs or fails delays only the events after it.
//!
//! The groups' notify programs use a separate runner: see `notify_programs.rs`.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod notify_programs;

pub use notify_programs::NotifyCall;

use crate::logging::{EventNames, LogMessage, Notice};
use latido_api::Names;
use latido_core::io::{Event, LinkState, Proof, Reason, StopReason};
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, Launch, file_of, spawn, wait_readable};
use latido_platform::user_program;
use rustix::fd::{AsFd, OwnedFd};
use rustix::fs::{FlockOperation, OFlags, flock};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use serde::{Deserialize, Serialize};
use std::io::{BufRead, Write};
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// Time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(1);
/// How long a clean shutdown waits for hooks, and for notify programs, which may stop services.
const LAST_HOOKS: Duration = Duration::from_secs(5);
const LAST_NOTIFY_CALLS: Duration = Duration::from_secs(60);
/// Maximum bytes of runner output per read.
const READ_MAX: usize = 4096;

const KILLED: &str = "hooks: the runner process was killed; queued events are lost";

/// The hook program and its settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookSettings {
    /// The hook program's path and arguments.
    pub program: Vec<String>,
    /// The time after which the program is killed.
    pub timeout: Duration,
    /// The events that trigger it; empty means all.
    pub events: Vec<String>,
    /// Environment variables in addition to the event's.
    pub environment: Vec<(String, String)>,
    /// The lock file that the active runner holds. The next runner waits for the lock, which keeps
    /// events in order.
    pub lock: PathBuf,
    /// This node's name.
    pub node: String,
    /// The notify calls, which the runner makes if `program` is empty.
    #[serde(default)]
    pub notify: Vec<NotifyCall>,
}

impl HookSettings {
    /// The secrets that the programs may quote.
    fn secrets(&self) -> latido_messages::Secrets {
        let mut finder = latido_config::SecretFinder::default();
        finder.command(&self.program);
        self.notify.iter().for_each(|call| finder.command(&call.command));
        self.environment.iter().for_each(|(name, value)| finder.named(name, value));
        finder.finish()
    }
}

/// An event in the form passed to the hook program on standard input.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct HookEvent {
    event: String,
    /// Unix time in seconds, from this machine's clock.
    time: f64,
    cluster: String,
    /// This node.
    node: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<String>,
    /// The other node or witness that the event is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    peer: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<String>,
    /// The log level: `error`, `warning`, `notice` or `info`.
    level: String,
    /// The event's log message.
    text: String,
}

/// The name used in `events`; `None` if the event has no hook.
fn name(event: Event) -> Option<&'static str> {
    Some(match event {
        Event::Running(..) => "group-running",
        Event::Released(_) => "group-stopped",
        Event::StartFailed(_)
        | Event::StopFailed(..)
        | Event::Reset(_)
        | Event::Stopping(_, StopReason::Failing) => "group-failed",
        Event::NobodyAble(_) => "group-nowhere",
        Event::Claim(_, _, Reason::OwnerDead(_)) => "takeover",
        Event::Claim(_, _, Reason::HandedOver) => "switchover",
        Event::Rival(..) => "split-brain",
        Event::NodeAlive(_) => "node-alive",
        Event::NodeDead(..) => "node-dead",
        Event::NodeLeft(_) => "node-left",
        Event::PeerLink(_, _, LinkState::Up) => "link-up",
        Event::PeerLink(..) => "link-down",
        Event::Proven(_, Proof::Fence) => "fenced",
        Event::FenceFailed(_) => "fence-failed",
        _ => return None,
    })
}

fn to_hook_event(
    event: Event,
    names: &Names,
    node: &str,
    sentence: &LogMessage,
) -> Option<HookEvent> {
    let about = EventNames::of(event, names);
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Some(HookEvent {
        event: name(event)?.to_owned(),
        // Millisecond precision is sufficient.
        time: since.as_millis() as f64 / 1e3,
        cluster: names.cluster.clone(),
        node: node.to_owned(),
        group: about.group,
        peer: about.peer,
        link: about.link,
        level: format!("{:?}", sentence.level).to_lowercase(),
        text: sentence.text.clone(),
    })
}

impl HookEvent {
    fn line(&self) -> Vec<u8> {
        let mut line = serde_json::to_vec(self).unwrap_or_default();
        line.push(b'\n');
        line
    }

    /// The variables, including those by which Heartbeat's `rc.d` scripts identify a message.
    fn variables(&self) -> Vec<(&'static str, String)> {
        let mut all = vec![("LATIDO_EVENT", self.event.clone())];
        all.extend(self.group.iter().map(|group| ("LATIDO_GROUP", group.clone())));
        all.extend(self.peer.iter().map(|peer| ("LATIDO_PEER", peer.clone())));
        let (kind, state) = match self.event.as_str() {
            "node-dead" | "node-left" => ("status", Some("dead")),
            "node-alive" => ("status", Some("active")),
            "link-up" => ("ifstat", Some("up")),
            "link-down" => ("ifstat", Some("dead")),
            "group-running" => ("ip-request-resp", None),
            "switchover" => ("ask_resources", None),
            _ => return all,
        };
        all.push(("HA_t", kind.to_owned()));
        all.push(("HA_src", self.peer.as_ref().unwrap_or(&self.node).clone()));
        all.extend(state.map(|state| ("HA_st", state.to_owned())));
        if kind == "ip-request-resp" {
            let group = self.group.clone().unwrap_or_default();
            all.extend([("HA_ipaddr", group), ("HA_ok", "OK".to_owned())]);
        }
        all
    }
}

/// The engine's end of the pipe.
pub(super) struct HookSender {
    calls: HookSettings,
    caller: Option<HookProcess>,
    /// Consecutive events dropped because the pipe was full.
    lost: u32,
    /// The latest role event line of each group. These lines are sent to a new runner first.
    roles: [String; latido_core::limits::GROUPS_MAX],
}

/// The runner process.
struct HookProcess {
    /// The pipe for sending events, or `None` after the last event.
    events: Option<OwnedFd>,
    /// The runner's output. EOF means that the runner has exited.
    words: Arc<OwnedFd>,
    process: Child,
}

impl HookSender {
    pub(super) fn new(calls: HookSettings) -> HookSender {
        HookSender { calls, caller: None, lost: 0, roles: Default::default() }
    }

    /// Starts the runner if needed. Returns any error, for the log.
    pub(super) fn begin(&mut self) -> Option<String> {
        self.caller().err()
    }

    fn caller(&mut self) -> Result<&HookProcess, String> {
        let caller = match self.caller.take() {
            Some(caller) => caller,
            None => HookProcess::start(&self.calls, &self.roles.concat())
                .map_err(|error| format!("hooks: cannot start the runner process: {error}"))?,
        };
        Ok(self.caller.insert(caller))
    }

    /// Queues an event, if the configuration selects it.
    ///
    /// # Errors
    /// A description of the failure, for the log.
    pub(super) fn dispatch(
        &mut self,
        notice: Notice,
        names: &Names,
        sentence: &LogMessage,
    ) -> Result<(), String> {
        if !self.calls.notify.is_empty() {
            let Notice::Role(group, role) = notice else { return Ok(()) };
            let line = [role.word(), " ", names.group(group), "\n"].concat();
            let sent = self.caller().map(|caller| caller.send(line.as_bytes()));
            self.roles[group.index()] = line;
            if sent?.is_err() {
                self.caller = None;
            }
            return Ok(());
        }
        let Notice::Core(event) = notice else { return Ok(()) };
        let Some(payload) = to_hook_event(event, names, &self.calls.node, sentence) else {
            return Ok(());
        };
        let events = &self.calls.events;
        if !events.is_empty() && !events.contains(&payload.event) {
            return Ok(());
        }
        let line = payload.line();
        match self.caller()?.send(&line) {
            Ok(()) => {
                let lost = std::mem::take(&mut self.lost);
                if lost > 1 {
                    return Err(format!("hooks: {lost} events dropped: the queue was full"));
                }
                Ok(())
            }
            Err(Errno::AGAIN) => {
                self.lost += 1;
                // Report only the first dropped event until the pipe has room again.
                if self.lost > 1 {
                    return Ok(());
                }
                let (program, event) = (&self.calls.program[0], payload.event);
                Err(format!("hooks: {program} is too slow: queue full, {event} dropped"))
            }
            Err(_) => {
                self.caller = None;
                // Resend the event to a new runner.
                let _ = self.caller()?.send(&line);
                Err(KILLED.into())
            }
        }
    }

    /// A descriptor that becomes readable when the runner has output.
    pub(super) fn words(&self) -> Option<Arc<OwnedFd>> {
        self.caller.as_ref().map(|caller| caller.words.clone())
    }

    /// Reads the runner's output as log lines.
    pub(super) fn hear(&mut self) -> Vec<String> {
        let Some(caller) = &mut self.caller else { return Vec::new() };
        let mut text = [0; READ_MAX];
        match rustix::io::read(&caller.words, &mut text) {
            Ok(0) => {
                let in_order = caller.events.is_none();
                caller.process.ended();
                self.caller = None;
                if in_order { Vec::new() } else { vec![KILLED.to_owned()] }
            }
            Ok(len) => String::from_utf8_lossy(&text[..len]).lines().map(str::to_owned).collect(),
            Err(_) => Vec::new(),
        }
    }

    /// Closes the queue and waits a while for it to drain. Runner output goes to `log`.
    pub(super) fn finish(mut self, log: impl Fn(&str)) {
        let limit = if self.calls.notify.is_empty() { LAST_HOOKS } else { LAST_NOTIFY_CALLS };
        if let Some(caller) = &mut self.caller {
            caller.events = None;
        }
        let until = Instant::now() + limit;
        while let Some(words) = self.words() {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                log("hooks: timed out waiting for the last hooks; exiting anyway");
                return;
            }
            wait_readable(&[Some(words.as_fd())], Some(left));
            self.hear().iter().for_each(|line| log(line));
        }
    }
}

impl HookProcess {
    fn start(calls: &HookSettings, lines: &str) -> std::io::Result<HookProcess> {
        let (input, events) = pipe_with(PipeFlags::CLOEXEC)?;
        let (words, output) = pipe_with(PipeFlags::CLOEXEC)?;
        // Use /proc/self/exe, not the program's path: an upgrade may have replaced that file.
        let mut command = Command::new("/proc/self/exe");
        command.arg("hooks");
        let (process, _) = spawn(command, Launch::staying(input, output))?;
        let mut first = serde_json::to_vec(calls)?;
        first.push(b'\n');
        first.extend(lines.as_bytes());
        let mut rest = &first[..];
        while !rest.is_empty() {
            let written = rustix::io::retry_on_intr(|| rustix::io::write(&events, rest))?;
            rest = &rest[written..];
        }
        for end in [&events, &words] {
            rustix::fs::fcntl_setfl(end, OFlags::NONBLOCK)?;
        }
        Ok(HookProcess { events: Some(events), words: Arc::new(words), process })
    }

    /// Sends a line to the runner. It is short enough to be written atomically (pipe(7)).
    fn send(&self, line: &[u8]) -> Result<(), Errno> {
        let events = self.events.as_ref().ok_or(Errno::PIPE)?;
        rustix::io::write(events, line).map(drop)
    }
}

/// The runner: reads [`HookSettings`], then events, from standard input until EOF. Prints one line
/// per failure on standard output.
pub fn call() {
    let _ = rustix::thread::set_name(c"latido-hooks");
    let mut lines = std::io::stdin().lock().lines().map_while(Result::ok);
    let calls =
        lines.next().and_then(|line| serde_json::from_slice::<HookSettings>(line.as_bytes()).ok());
    let Some(calls) = calls else { return };
    calls.secrets().register();
    // Wait for the previous runner to exit. If the lock file cannot be created, both runners run
    // concurrently.
    let lock = std::fs::File::create(&calls.lock);
    let _ = lock.as_ref().map(|file| flock(file, FlockOperation::LockExclusive));
    if calls.program.is_empty() {
        return notify_programs::serve(calls, &mut lines);
    }
    for line in lines {
        let payload: HookEvent = serde_json::from_slice(line.as_bytes()).unwrap_or_default();
        if let Err(why) = call_once(&calls, &payload) {
            let program = &calls.program[0];
            // The write fails if the engine has exited.
            let _ = writeln!(std::io::stdout(), "hooks: {program} for {}: {why}", payload.event);
        }
    }
}

fn call_once(calls: &HookSettings, payload: &HookEvent) -> Result<(), String> {
    let program = &calls.program[0];
    latido_platform::permissions::reject_untrusted_command(&calls.program)?;
    let mut command = user_program::command(program);
    command.args(&calls.program[1..]).envs(calls.environment.iter().cloned());
    command.envs(payload.variables());
    let started = file_of(&payload.line())
        .and_then(|it| spawn(command, Launch::reading(it)))
        .map_err(|error| format!("cannot start: {error}"))?;
    await_exit(started, program, calls.timeout)
}

/// Waits for a program, and kills it after `timeout`. An error includes its last line of output.
fn await_exit(
    (mut child, pipe): (Child, OwnedFd),
    program: &str,
    timeout: Duration,
) -> Result<(), String> {
    let mut output = ScriptOutput::new(pipe, "hooks", program.to_owned(), log::Level::Debug);
    let Some(ended) = child.run_until(Instant::now() + timeout, GRACE, &mut output) else {
        let limit = latido_config::format_duration(timeout);
        return Err(format!("timed out after {limit} and was killed"));
    };
    output.finish();
    let how = match ended {
        ChildExit::Exited(0) => return Ok(()),
        ChildExit::Exited(code) => format!("exit code {code}"),
        ChildExit::Signalled(signal) => format!("killed by signal {signal}"),
    };
    Err(if output.last().is_empty() { how } else { format!("{how}: {}", output.last()) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logging::event;
    use latido_core::id::{GroupId, NodeId, Term};
    use latido_testing::{TempDir, write_script};

    fn names() -> Names {
        Names {
            cluster: "home".into(),
            nodes: vec!["alice".into(), "bob".into()],
            groups: vec!["web".into()],
            ..Names::default()
        }
    }

    fn hook_event_of(one: Event) -> HookEvent {
        to_hook_event(one, &names(), "alice", &event(one, &names()))
            .expect("somebody is called for it")
    }

    #[test]
    fn an_event_names_what_it_is_about() {
        let (bob, web, term) =
            (NodeId::new(1).expect("in range"), GroupId::default(), Term::default());
        let payload = hook_event_of(Event::Claim(web, term, Reason::OwnerDead(bob)));
        assert_eq!(payload.event, "takeover");
        assert_eq!((payload.group.as_deref(), payload.peer.as_deref()), (Some("web"), Some("bob")));
        assert!(payload.text.contains("its owner bob is dead") && payload.level == "notice");
        let line = String::from_utf8(payload.line()).expect("text");
        let json: serde_json::Value = serde_json::from_str(&line).expect("JSON");
        assert!(json["node"] == "alice" && json["cluster"] == "home" && json.get("link").is_none());
        assert!(json["time"].as_f64().is_some_and(|time| time > 1.7e9));
    }

    #[test]
    fn programs_for_heartbeat_find_its_variables() {
        let bob = NodeId::new(1).expect("in range");
        let all = hook_event_of(Event::NodeDead(bob, Default::default())).variables();
        for (name, value) in [("HA_t", "status"), ("HA_src", "bob"), ("HA_st", "dead")] {
            assert!(all.contains(&(name, value.to_owned())), "{name}: {all:?}");
        }
        let all = hook_event_of(Event::Running(GroupId::default(), Term::default())).variables();
        for (name, value) in [("HA_ipaddr", "web"), ("HA_src", "alice"), ("LATIDO_GROUP", "web")] {
            assert!(all.contains(&(name, value.to_owned())), "{name}: {all:?}");
        }
    }

    #[test]
    fn the_program_gets_the_event_and_its_failure_is_reported() {
        let dir = TempDir::new();
        let script = dir.join("hook");
        let text = "#!/bin/sh\ncat > $DIR/told\necho \"$LATIDO_EVENT $WORD\"\nexit $1\n";
        write_script(&script, text);
        let calls = |words: &[&str], timeout| HookSettings {
            program: words.iter().map(|word| (*word).to_owned()).collect(),
            timeout,
            environment: vec![
                ("DIR".into(), dir.display().to_string()),
                ("WORD".into(), "heard".into()),
            ],
            ..HookSettings::default()
        };
        let (path, payload) =
            (script.display().to_string(), hook_event_of(Event::Released(GroupId::default())));
        let long = Duration::from_secs(30);
        assert_eq!(call_once(&calls(&[&path, "0"], long), &payload), Ok(()));
        assert_eq!(std::fs::read(dir.join("told")).expect("there"), payload.line());
        let why = call_once(&calls(&[&path, "3"], long), &payload).expect_err("it failed");
        assert_eq!(why, "exit code 3: group-stopped heard");
        let slow = calls(&["/bin/sleep", "60"], Duration::from_millis(10));
        let why = call_once(&slow, &payload).expect_err("it hangs");
        assert!(why.contains("timed out after 10ms"), "{why}");
        std::fs::set_permissions(&script, std::os::unix::fs::PermissionsExt::from_mode(0o777))
            .expect("a mode");
        let why = call_once(&calls(&[&path], long), &payload).expect_err("refused");
        assert!(why.contains("chmod o-w"), "{why}");
    }

    #[test]
    fn every_name_of_an_event_is_one_that_the_configuration_knows() {
        let samples = crate::logging::samples();
        let mut found: Vec<&str> = samples.into_iter().filter_map(name).collect();
        found.sort_unstable();
        found.dedup();
        let mut known = latido_config::EVENTS.to_vec();
        known.sort_unstable();
        assert_eq!(found, known);
    }
}
