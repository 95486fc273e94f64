//! The `sync` companion, which replicates a group's files to all of its nodes.
//!
//! The owner of a group watches the files; the other nodes fetch what has changed, by the system's
//! rsync over ssh. A node fetches only from the owner that its own engine knows, or from the best
//! copy while there is no owner. It never fetches while it owns the group. Each node records its
//! copy's generation (`latido_api::replica`), and the core places the group by that.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod accounts;
mod apply;
mod area;
mod cluster_requests;
mod conflict_commands;
mod conflict_store;
mod databases;
mod differences;
mod duplicate;
mod error_messages;
#[doc(hidden)]
pub mod fuzz;
mod groups;
mod hazards;
mod identity;
mod journal;
mod known_versions;
mod local_changes;
mod open_files;
mod outbox;
mod pattern;
mod port;
mod programs;
mod protocol;
mod receive;
mod receiver_state;
mod record;
mod requests;
mod restore;
mod rsync;
mod scan;
mod serve;
mod setup;
mod socket;
mod ssh;
mod subprocess;
mod tree;

pub use accounts::is_account_file;
pub use cluster_requests::{Conflicts, FileSurvey, GroupFiles};
pub use conflict_commands::{
    ConflictCopy, each_kept, last_kept, remove_kept, restore_kept, review_kept,
};
pub use hazards::find_database;
pub use programs::missing as missing_programs;
pub use requests::RestoreStep;
pub use serve::serve;
pub use setup::set_up;

use groups::{SyncGroups, SyncNotice};
use latido_api::companion::{self, AfterEngine, CompanionExit};
use latido_api::history::Record;
use latido_api::{Client, ClientError, ControlRequest, Order, SyncSettings};
use latido_config::SYNC_DOOR;
use latido_platform::thread;
use port::SyncPort;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::{Duration, Instant};

/// The length at which the engine truncates an event, in characters.
const EVENT_MAX: usize = 600;
const STACK: usize = 256 << 10;
/// Polling interval for ownership, in the absence of events.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Polling interval for sync progress.
const TICK: Duration = Duration::from_secs(1);
/// Unchanged reports are repeated at this interval: the engine expires them after 30 s.
const REMIND: Duration = Duration::from_secs(10);

/// The entry point of the process. Returns the exit code.
pub fn run() -> u8 {
    // Run as root, to read and write the files of all users.
    let root = |_: &_| companion::Privileges::Root;
    companion::main(c"latido-sync", AfterEngine::Killed, Client::sync_settings, root, work)
}

fn work(client: Client, settings: SyncSettings) -> CompanionExit {
    let groups = Arc::new(SyncGroups::new(settings.clone()));
    let socket = settings.runtime.join(SYNC_DOOR);
    let opened = socket::open(&socket, groups.clone())
        .map_err(|error| format!("{}: {error}", socket.display()))
        .and_then(|()| {
            let none = |error| format!("cannot start a thread: {error}");
            Ok((follow(&settings.runtime).map_err(none)?, SyncPort::open(settings).map_err(none)?))
        });
    match opened {
        Ok((wakeups, port)) => {
            SyncLoop { client, groups, port, reported: Vec::new(), last_poll: None }.run(&wakeups)
        }
        Err(why) => CompanionExit::Failed(why),
    }
}

/// Returns a channel that is signalled on each new event.
fn follow(runtime: &Path) -> std::io::Result<Receiver<()>> {
    let (ring, wakeups) = sync_channel(1);
    let runtime = runtime.to_owned();
    thread::start("events", STACK, move || {
        // No need to reconnect: the connection closes when the engine exits, which also ends this
        // process.
        let Ok(mut client) = Client::connect(&runtime) else { return };
        let last = client.events(u64::MAX, false).map_or(0, |report| report.last);
        let mut next = client.events(last, true);
        while let Ok(report) = next {
            if !report.events.is_empty() {
                let _ = ring.try_send(());
            }
            next = client.next_events();
        }
    })?;
    Ok(wakeups)
}

struct SyncLoop {
    client: Client,
    groups: Arc<SyncGroups>,
    port: SyncPort,
    /// The last report sent for each group, and when.
    reported: Vec<(ControlRequest, Instant)>,
    /// When ownership was last polled.
    last_poll: Option<Instant>,
}

impl SyncLoop {
    fn run(&mut self, wakeups: &Receiver<()>) -> CompanionExit {
        let mut fresh = true;
        companion::repeat(|| {
            companion::keep_alive();
            self.turn(fresh)?;
            let waited = wakeups.recv_timeout(TICK);
            fresh = waited.is_ok();
            if waited == Err(std::sync::mpsc::RecvTimeoutError::Disconnected) {
                std::thread::sleep(TICK);
            }
            Ok(())
        })
    }

    fn turn(&mut self, fresh: bool) -> Result<(), ClientError> {
        let soon = if self.groups.is_waiting() { TICK } else { POLL_INTERVAL };
        if fresh || self.last_poll.is_none_or(|at| at.elapsed() >= soon) {
            let report = self.client.status()?;
            self.groups.follow(&report);
            self.last_poll = Some(Instant::now());
        }
        self.groups.update_records();
        for (place, report) in self.groups.reports(&self.port.problems()).into_iter().enumerate() {
            let known = self.reported.get(place);
            if known.is_some_and(|(known, at)| *known == report && at.elapsed() < REMIND) {
                continue;
            }
            self.client.send(&report)?;
            let now = (report, Instant::now());
            match self.reported.get_mut(place) {
                Some(known) => *known = now,
                None => self.reported.push(now),
            }
        }
        for SyncNotice { group, cause, text } in self.groups.notes() {
            println!("{text}");
            let cause = cause.map(str::to_owned);
            let event = Record {
                group: Some(group),
                cause,
                ..Record::saying("data", "notice", &text.one_line(EVENT_MAX))
            };
            self.client
                .send(&ControlRequest { event: Some(event), ..ControlRequest::of(Order::Note) })?;
        }
        Ok(())
    }
}
