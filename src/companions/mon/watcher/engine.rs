//! The watcher's connection to the engine: fetches group owners, and reports service states.
use super::{SECOND, Watcher, log_line};
use crate::alert::{Alert, AlertKind, summary};
use crate::now::MonTime;
use crate::scheduler::{RunResult, Scheduler};
use crate::service_state::one_line;
use latido_api::history::Record;
use latido_api::report::Report;
use latido_api::{ClientError, ControlRequest, Order};
use latido_messages::Message;
use latido_messages::MessageTable;
use latido_messages::msg;
use latido_platform::thread::lock;
use std::sync::Arc;

/// Seconds between status requests and condition renewals while nothing changes.
const IDLE_INTERVAL: u32 = 10;
/// Number of status requests after an event, because a group's owner changes slightly later.
const POLLS_AFTER_EVENT: u32 = 3;
/// How long a reported condition stays valid.
const CONDITION_TTL_MS: u64 = 30_000;
/// Maximum length of the failure reason in an event, in characters.
const REASON_MAX: usize = 500;

/// Polls the engine until it exits, then ends this process.
pub(super) fn poll(watcher: &Arc<Watcher>) {
    let (mut marks, mut polls_left, mut conditions) = (None::<(String, String)>, 0, Vec::new());
    for round in 0_u32.. {
        let (report, shutting_down) =
            watcher.with(|scheduler, now| (scheduler.report(now), scheduler.shutting_down));
        let request = ControlRequest { watches: Some(report), ..ControlRequest::of(Order::Report) };
        let Some(note) = watcher.request(&request).ok().filter(|_| !shutting_down) else {
            watcher.end()
        };
        // The reply contains the number of the engine's last event and its reload count.
        let (event, reloads) = note.split_once(' ').unwrap_or_default();
        let before = marks.replace((event.to_owned(), reloads.to_owned()));
        if before.as_ref().is_some_and(|before| before.1 != reloads) {
            watcher.reload();
        }
        polls_left = if before.is_some_and(|before| before.0 == event) {
            polls_left
        } else {
            POLLS_AFTER_EVENT
        };
        let waits = watcher.with(|scheduler, _| scheduler.cluster.groups.is_none());
        if waits || polls_left > 0 || round % IDLE_INTERVAL == 0 {
            polls_left = polls_left.saturating_sub(1);
            let status = lock(&watcher.engine).status();
            status.into_iter().for_each(|status| {
                watcher.with(|scheduler, now| apply_status(scheduler, &status, now))
            });
        }
        let present = watcher.with(|scheduler, _| scheduler.conditions());
        for condition in
            present.iter().filter(|it| round % IDLE_INTERVAL == 0 || !conditions.contains(*it))
        {
            watcher.report_condition(condition);
        }
        conditions = present;
        watcher.note_certificates();
        latido_checks::report_warnings(&watcher.engine);
        watcher.wait(SECOND, |scheduler, _| scheduler.shutting_down);
    }
}

fn apply_status(scheduler: &mut Scheduler, status: &Report, now: &MonTime) {
    for known in &status.nodes {
        let Some(node) = scheduler.cluster.node(&known.name) else { continue };
        node.alive = known.is_heard().then(|| node.alive.unwrap_or(now.monotonic));
        // A restarted engine knows no path until it has heard the node.
        let paths = status.paths_to(&known.name);
        if !paths.is_empty() {
            node.paths = paths;
        }
    }
    let groups = status.groups.iter().map(|group| (group.name.clone(), group.owner.clone()));
    // Use the owners only once the engine is ready. After a start it waits for its peers, because a
    // switch port may take half a minute to come up.
    if status.ready {
        scheduler.cluster.groups = Some(groups.collect());
    }
    scheduler.assign_services(now);
    scheduler.urgent = true;
}

impl Watcher {
    /// Handles `latido reload` or a change of keys.
    fn reload(&self) {
        if let Ok(settings) = lock(&self.engine).monitor_settings() {
            *lock(&self.keys) = settings.keys;
        }
        if let Err(why) = self.reload_config(true) {
            let first = why.lines().next().unwrap_or_default();
            let text = msg!(watch_files_refused, why = first);
            self.with(|scheduler, now| scheduler.report_problem("files", text, u64::MAX, now));
        }
    }

    /// Sends a request, and returns the `note` of the reply.
    fn request(&self, request: &ControlRequest) -> Result<String, ClientError> {
        lock(&self.engine).send(request).map(|answer| answer.note.unwrap_or_default())
    }

    fn report_condition(&self, (name, bad): &(String, Option<Message>)) {
        let mut messages = MessageTable::default();
        let request = ControlRequest {
            name: Some(name.clone()),
            state: Some(if bad.is_some() { "bad" } else { "good" }.to_owned()),
            why: bad.as_ref().map(|why| messages.add(why)),
            messages,
            for_ms: Some(CONDITION_TTL_MS),
            ..ControlRequest::of(Order::Condition)
        };
        if let Err(error) = self.request(&request) {
            let text = msg!(watch_condition_not_set, name, error = error.to_string());
            self.with(|scheduler, now| {
                scheduler.report_problem(&format!("condition {name}"), text, 30, now)
            });
        }
    }

    fn note(&self, event: Record) -> Result<String, ClientError> {
        self.request(&ControlRequest { event: Some(event), ..ControlRequest::of(Order::Note) })
    }

    /// Records an event about the service named `WATCH/SERVICE`.
    fn note_watch(&self, name: String, cause: &str, text: &Message) -> Result<String, ClientError> {
        let (cause, peer) = (Some(cause.to_owned()), Some(name));
        self.note(Record { cause, peer, ..Record::saying("watch", "info", text) })
    }

    /// Records an event for each certificate that has entered its warning period.
    fn note_certificates(&self) {
        while let Some((name, text)) = self.with(Scheduler::certificate_to_note) {
            if self.note_watch(name.replace(' ', "/"), "certificate", &text).is_ok() {
                self.with(|scheduler, now| scheduler.certificate_noted(&name, now));
            }
        }
    }

    /// Records a user's command in the history.
    pub(crate) fn note_command(&self, user: &str, command: &str) {
        let text = one_line(&format!("{user}: monitor {command}"));
        let (cause, by) = (Some("monitor".to_owned()), Some(one_line(user)));
        if let Err(error) = self.note(Record { cause, by, ..Record::new("command", "info", text) })
        {
            log_line(&error.to_string());
        }
    }

    /// Implements `notify.alert`: records an event, which the web companion turns into a
    /// notification. Returns `None` if the engine has exited.
    pub(super) fn notify(&self, alert: &Alert) -> Option<RunResult> {
        let name = format!("{}/{}", alert.watch, alert.service);
        let said = one_line(summary(&alert.output));
        let text = match alert.occasion {
            AlertKind::Up => msg!(watch_up, name),
            AlertKind::Startup => msg!(watch_started, name),
            AlertKind::Ack => msg!(watch_acknowledged, name, said),
            AlertKind::Disable => msg!(watch_disabled, name, said),
            AlertKind::Test => msg!(watch_test, name),
            _ => msg!(
                watch_fails,
                name,
                why = alert.messages.reason(&alert.output).one_line(REASON_MAX)
            ),
        };
        match self.note_watch(name, alert.occasion.names().variable, &text) {
            Ok(_) => Some(RunResult::of(0, String::new())),
            Err(error @ ClientError::Refused(_)) => {
                Some(RunResult::not_run(error.to_string().into()))
            }
            Err(_) => None,
        }
    }
}
