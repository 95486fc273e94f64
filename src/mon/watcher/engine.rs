//! The exchange between the watcher and the engine: who owns what, and how the services are.
use super::super::alert::{Alert, AlertKind, summary};
use super::super::now::MonTime;
use super::super::scheduler::{RunResult, Scheduler};
use super::super::service_state::one_line;
use super::{SECOND, Watcher, say};
use latido_api::history::Record;
use latido_api::report::Report;
use latido_api::{ClientError, ControlRequest, Order};
use latido_messages::Message;
use latido_messages::MessageTable;
use latido_messages::msg;
use latido_platform::thread::lock;
use std::sync::Arc;

/// While nothing happens, the status is asked for and conditions are told once in so many seconds.
const IDLE: u32 = 10;
/// After an event the status is asked for so many times: a group's owner changes a moment later.
const AFTER_NEWS: u32 = 3;
/// A condition holds for so many milliseconds.
const HOLDS_MS: u64 = 30_000;
/// Longest reason of a failure in an event, in characters.
const REASON_MAX: usize = 500;

/// Keeps up with the engine until it ends, and this process with it.
pub(super) fn follow(watcher: &Arc<Watcher>) {
    let (mut marks, mut curious, mut conditions) = (None::<(String, String)>, 0, Vec::new());
    for round in 0_u32.. {
        let (report, ending) = watcher.with(|board, now| (board.report(now), board.ending));
        let request = ControlRequest { watches: Some(report), ..ControlRequest::of(Order::Told) };
        let Some(note) = watcher.tell(&request).ok().filter(|_| !ending) else { watcher.end() };
        // The engine answers with the number of its last event, and how often it was reloaded.
        let (event, reloads) = note.split_once(' ').unwrap_or_default();
        let before = marks.replace((event.to_owned(), reloads.to_owned()));
        if before.as_ref().is_some_and(|before| before.1 != reloads) {
            watcher.reload();
        }
        curious = if before.is_some_and(|before| before.0 == event) { curious } else { AFTER_NEWS };
        let waits = watcher.with(|board, _| board.cluster.groups.is_none());
        if waits || curious > 0 || round % IDLE == 0 {
            curious = curious.saturating_sub(1);
            let status = lock(&watcher.engine).status();
            status
                .into_iter()
                .for_each(|status| watcher.with(|board, now| see(board, &status, now)));
        }
        let present = watcher.with(|board, _| board.conditions());
        for told in present.iter().filter(|it| round % IDLE == 0 || !conditions.contains(*it)) {
            watcher.tell_condition(told);
        }
        conditions = present;
        watcher.note_certificates();
        latido_checks::report_warnings(&watcher.engine);
        watcher.wait(SECOND, |board, _| board.ending);
    }
}

fn see(board: &mut Scheduler, status: &Report, now: &MonTime) {
    for known in &status.nodes {
        let Some(node) = board.cluster.node(&known.name) else { continue };
        node.alive = known.is_heard().then(|| node.alive.unwrap_or(now.steady));
        node.address = known.address.clone().or(node.address.take());
    }
    let groups = status.groups.iter().map(|group| (group.name.clone(), group.owner.clone()));
    // An engine that has just started waits for its peers: a switch's port may take half a minute.
    if status.ready {
        board.cluster.groups = Some(groups.collect());
    }
    board.place(now);
    board.urgent = true;
}

impl Watcher {
    /// Somebody has said `latido reload`, or has changed the keys.
    fn reload(&self) {
        if let Ok(settings) = lock(&self.engine).monitor_settings() {
            *lock(&self.keys) = settings.keys;
        }
        if let Err(why) = self.read_again(true) {
            let first = why.lines().next().unwrap_or_default();
            let text = msg!(watch_files_refused, why = first);
            self.with(|board, now| board.complain("files", text, u64::MAX, now));
        }
    }

    /// The note of the answer.
    fn tell(&self, request: &ControlRequest) -> Result<String, ClientError> {
        lock(&self.engine).send(request).map(|answer| answer.note.unwrap_or_default())
    }

    fn tell_condition(&self, (name, bad): &(String, Option<Message>)) {
        let mut messages = MessageTable::default();
        let request = ControlRequest {
            name: Some(name.clone()),
            state: Some(if bad.is_some() { "bad" } else { "good" }.to_owned()),
            why: bad.as_ref().map(|why| messages.add(why)),
            messages,
            for_ms: Some(HOLDS_MS),
            ..ControlRequest::of(Order::Condition)
        };
        if let Err(error) = self.tell(&request) {
            let text = msg!(watch_condition_not_set, name, error = error.to_string());
            self.with(|board, now| board.complain(&format!("condition {name}"), text, 30, now));
        }
    }

    fn note(&self, event: Record) -> Result<String, ClientError> {
        self.tell(&ControlRequest { event: Some(event), ..ControlRequest::of(Order::Note) })
    }

    /// `name`: `WATCH/SERVICE`.
    fn note_watch(&self, name: String, cause: &str, text: &Message) -> Result<String, ClientError> {
        let (cause, peer) = (Some(cause.to_owned()), Some(name));
        self.note(Record { cause, peer, ..Record::saying("watch", "info", text) })
    }

    /// An event for each certificate that has become due.
    fn note_certificates(&self) {
        while let Some((name, text)) = self.with(Scheduler::certificate_to_note) {
            if self.note_watch(name.replace(' ', "/"), "certificate", &text).is_ok() {
                self.with(|board, now| board.certificate_noted(&name, now));
            }
        }
    }

    /// Notes in the history that somebody has given a command.
    pub(in super::super) fn note_command(&self, user: &str, command: &str) {
        let text = one_line(&format!("{user}: monitor {command}"));
        let (cause, by) = (Some("monitor".to_owned()), Some(one_line(user)));
        if let Err(error) = self.note(Record { cause, by, ..Record::new("command", "info", text) })
        {
            say(&error.to_string());
        }
    }

    /// `notify.alert`: an event, of which the desks tell people. `None`: the engine has ended.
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
