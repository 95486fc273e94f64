//! Reporting of the state of DRBD data on this node, as a condition that their groups need.
//!
//! So the node whose data is the newest is the better place, and a group returns to its preferred
//! node after the end of a resync, not before. DRBD itself cannot know that it is old as long as it
//! does not hear its peer; the heartbeats may tell: who is cut off from an owner that goes on
//! writing has its data marked as outdated, and nothing starts on it any more. The owner requests
//! that (`fencing.rs`); where it does not, this node concludes it by itself a few seconds later.
mod answer;
mod call;
mod fencing;
mod socket;

use super::interfaces::SensorEvent;
use crate::control::{Conditions, Defects};
use fencing::DiskRequests;
use latido_api::report::Report;
use latido_api::{Client, Level, groups_with};
use latido_config::{NodeConfig, ResourceSpec, drbd_condition};
use latido_core::io::Phase;
use latido_messages::{Message, msg};
use latido_node::logging::Logger;
use latido_node::resource::drbd::{self, DrbdResource, DrbdState};
use latido_platform::backoff::Backoff;
use latido_platform::mailbox::Sender;
use latido_platform::process::{Child, printed_by, spawn, wait_readable};
use latido_platform::thread;
use rustix::fd::{AsFd, OwnedFd};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};

/// Where the loop shows the requests about disks; `None`: there is no DRBD resource.
pub(super) type SharedDisks = Option<Arc<DiskRequests>>;

const STACK: usize = 192 << 10;
/// A start waits so long for the first word, so that nothing is claimed before it is known.
const FIRST: Duration = Duration::from_secs(1);
/// What changes in one go is judged when nothing has changed for so long: DRBD passes through many
/// states when it connects.
const QUIET: Duration = Duration::from_millis(200);
/// Between two looks at an owner that goes on without this node.
const LOOK: Duration = Duration::from_secs(2);
/// Before a program that has ended is started again.
const PAUSES: Backoff = Backoff::millis(1000, 60_000);
/// For a program of DRBD.
const LIMIT: Duration = Duration::from_secs(20);
/// How long after the end of the connection an owner must have been heard: it did not end with it.
const AFTERWARDS: Duration = Duration::from_secs(2);

/// Starts to tell it, if the configuration has DRBD resources. `first`: nothing runs here yet.
///
/// # Errors
/// No thread is to be had.
pub(super) fn start(
    (config, me): (&NodeConfig, usize),
    runtime: &Path,
    (conditions, sender): (&Conditions, &Sender<SensorEvent>),
    (teller, defects): (&Logger, &Defects),
    first: bool,
) -> std::io::Result<SharedDisks> {
    let mut names = BTreeMap::new();
    for group in &config.groups {
        let nodes = group.prefer.iter().filter_map(|node| config.nodes.get(*node).cloned());
        let nodes: Vec<String> = nodes.collect();
        for resource in &group.resources {
            if let ResourceSpec::Drbd(name) = &resource.kind {
                names.insert(
                    name.clone(),
                    DrbdFacts { nodes: nodes.clone(), ..DrbdFacts::default() },
                );
            }
        }
    }
    if names.is_empty() {
        return Ok(None);
    }
    let (asked, requests) = sync_channel(1);
    let board = fencing::start((config, me), runtime, (sender, teller), asked)?;
    let (told, wait) = sync_channel(1);
    let mut watch = DrbdWatcher {
        board: board.clone(),
        names,
        runtime: runtime.to_owned(),
        conditions: conditions.clone(),
        teller: teller.clone(),
        defects: defects.clone(),
        told,
    };
    thread::start("drbd", STACK, move || watch.run())?;
    if first {
        let end = Instant::now() + FIRST;
        for word in [wait, requests] {
            let _ = word.recv_timeout(end.saturating_duration_since(Instant::now()));
        }
    }
    Ok(Some(board))
}

/// What is known of a resource.
#[derive(Debug, Default)]
struct DrbdFacts {
    /// Nodes that may work with it.
    nodes: Vec<String>,
    /// What was told last: what speaks against this node, if anything does. `None`: nothing yet.
    flaw: Option<Option<Message>>,
    /// Since when no peer was connected.
    apart: Option<Instant>,
}

struct DrbdWatcher {
    board: Arc<DiskRequests>,
    names: BTreeMap<String, DrbdFacts>,
    runtime: PathBuf,
    conditions: Conditions,
    teller: Logger,
    defects: Defects,
    told: SyncSender<()>,
}

/// `drbdsetup events2`: tells every state at first, and then what changes.
struct DrbdEvents {
    child: Child,
    pipe: OwnedFd,
    /// The beginning of a line.
    rest: Vec<u8>,
    picture: DrbdState,
}

impl DrbdEvents {
    fn open() -> std::io::Result<DrbdEvents> {
        let mut command = Command::new("drbdsetup");
        command.args(["events2", "all"]);
        let (child, pipe) = spawn(command)?;
        Ok(DrbdEvents { child, pipe, rest: Vec::new(), picture: DrbdState::default() })
    }

    /// Waits for news at most so long, and reads them. `None`: there were none; false: it has
    /// ended.
    fn read(&mut self, limit: Duration) -> Option<bool> {
        wait_readable(&[Some(self.pipe.as_fd())], Some(limit));
        let (mut part, mut news) = ([0; 4096], None);
        loop {
            match rustix::io::read(&self.pipe, &mut part) {
                Ok(0) => return Some(false),
                Ok(count) => {
                    self.rest.extend_from_slice(&part[..count]);
                    while let Some(end) = self.rest.iter().position(|byte| *byte == b'\n') {
                        let line: Vec<u8> = self.rest.drain(..=end).collect();
                        self.picture.read(&String::from_utf8_lossy(&line));
                    }
                    // No line of it is that long.
                    self.rest.truncate(part.len());
                    news = Some(true);
                }
                Err(rustix::io::Errno::INTR) => {}
                Err(rustix::io::Errno::AGAIN) => return news,
                Err(_) => return Some(false),
            }
        }
    }
}

impl DrbdWatcher {
    fn run(&mut self) {
        let mut pause = PAUSES.first;
        loop {
            let begun = Instant::now();
            if !drbd::is_loaded() {
                self.judge(&DrbdState::default());
            } else if let Err(why) = self.follow() {
                self.teller.say(Level::Warning, format!("DRBD cannot be watched: {why}"));
                for name in self.names.keys() {
                    // Then nobody tells it: that moves nothing, and is named in the status.
                    self.conditions.forget(&drbd_condition(name));
                }
                self.names.values_mut().for_each(|known| (known.flaw, known.apart) = (None, None));
            }
            pause =
                if begun.elapsed() > PAUSES.longest { PAUSES.first } else { PAUSES.after(pause) };
            // A module that is loaded is noticed soon.
            std::thread::sleep(if drbd::is_loaded() { pause } else { LOOK });
        }
    }

    /// Tells what happens until the program ends.
    fn follow(&mut self) -> Result<(), String> {
        let mut events = DrbdEvents::open().map_err(|error| format!("drbdsetup: {error}"))?;
        let mut fresh = false;
        loop {
            let apart = self.names.values().any(|known| known.apart.is_some());
            let limit = if fresh {
                QUIET
            } else if apart {
                LOOK
            } else {
                PAUSES.longest
            };
            match events.read(limit) {
                Some(true) => fresh = true,
                Some(false) => {
                    events.child.kill(Duration::ZERO);
                    let told = events.picture.is_complete();
                    return if told { Ok(()) } else { Err("drbdsetup events2 fails".to_owned()) };
                }
                None if fresh && events.picture.is_complete() => {
                    fresh = false;
                    self.judge(&events.picture);
                }
                None => {}
            }
            if apart && !fresh {
                self.outdate(&events.picture);
            }
        }
    }

    /// Tells how each resource is, where that is news.
    fn judge(&mut self, picture: &DrbdState) {
        let mut split = Vec::new();
        for (name, known) in &mut self.names {
            let data = picture.of(name);
            let flaw = match &data {
                Some(data) => data.flaw(),
                None => Some(msg!(drbd_watch_down, name)),
            };
            let apart = data.as_ref().is_some_and(is_cut_off);
            known.apart = apart.then(|| known.apart.unwrap_or_else(Instant::now));
            split.extend(data.and_then(|data| separation(name, &data, &known.nodes)));
            if known.flaw.as_ref() == Some(&flaw) {
                continue;
            }
            let why = flaw.clone().unwrap_or_default();
            if let Err(why) = self.conditions.set(&drbd_condition(name), flaw.is_some(), &why, None)
            {
                self.teller.say(Level::Warning, format!("DRBD resource {name}: {why}"));
            }
            match &flaw {
                Some(why) => self.teller.say(Level::Notice, format!("DRBD resource {name}: {why}")),
                None if known.flaw.is_some() => {
                    let text = format!("DRBD resource {name}: its data here is good again");
                    self.teller.say(Level::Notice, text);
                }
                None => {}
            }
            known.flaw = Some(flaw);
        }
        match split.is_empty() {
            true => self.defects.remove("drbd"),
            false => _ = self.defects.add("drbd", Message::join(split, ". ")),
        }
        let _ = self.told.try_send(());
        self.board.wake.set();
    }

    /// Has data marked as outdated that an owner elsewhere goes on writing without this node.
    fn outdate(&mut self, picture: &DrbdState) {
        for (name, known) in &mut self.names {
            let Some(since) = known.apart.filter(|since| since.elapsed() > AFTERWARDS) else {
                continue;
            };
            let Some(data) = picture.of(name).filter(is_cut_off) else { continue };
            let report = Client::connect(&self.runtime).and_then(|mut client| client.status());
            let Some(owner) = report.ok().and_then(|report| writer(&report, name, since)) else {
                continue;
            };
            // `drbdadm outdate` fails with DRBD 9: it passes the name on, where a number is wanted.
            let failed = data.volumes.iter().find(|volume| {
                let mut command = Command::new("drbdsetup");
                command.args(["outdate", &volume.minor]);
                printed_by(command, LIMIT).is_none()
            });
            let text = match failed {
                None => outdated(name, &owner),
                Some(volume) => {
                    let minor = &volume.minor;
                    format!("DRBD resource {name}: `drbdsetup outdate {minor}` fails")
                }
            };
            self.teller.say(Level::Warning, text);
            known.apart = None;
        }
    }
}

fn outdated(name: &str, owner: &str) -> String {
    format!(
        "DRBD resource {name}: {owner} goes on writing without this node, whose data is marked as \
         outdated until DRBD has copied the rest"
    )
}

/// Whether a peer may write what never comes here.
///
/// Data that was written here without the peer is not old, but different, and somebody has to
/// choose: were it marked as outdated, DRBD could not make it the good one any more.
fn is_cut_off(data: &DrbdResource) -> bool {
    let apart = !data.is_connected() && !data.is_alone();
    !data.primary && apart && data.is_up_to_date() && !data.has_outdated_peer()
}

/// The node that runs the group of a resource, and was heard after the connection had ended.
fn writer(report: &Report, name: &str, since: Instant) -> Option<String> {
    if report.maintenance.is_some() {
        return None;
    }
    let mut groups = groups_with(report, name).filter(|group| group.state == Phase::Running);
    let owner = groups.next()?.owner.as_ref()?;
    let node = report.nodes.iter().find(|node| node.name == *owner && !node.me)?;
    let silent = Duration::from_millis(node.silence_ms?);
    (node.is_heard() && silent + AFTERWARDS < since.elapsed()).then(|| owner.clone())
}

/// What to do where DRBD keeps both sides apart: one sentence for each decision that there is.
fn separation(name: &str, data: &DrbdResource, nodes: &[String]) -> Option<Message> {
    // DRBD does not look for a peer, either, when it could not take the disk.
    let apart = data.split || data.is_alone() && data.has_disk();
    if !apart || data.is_connected() {
        return None;
    }
    let begin = match data.split {
        true => msg!(drbd_watch_split, name),
        false => msg!(drbd_watch_standalone, name),
    };
    let keep = |node: &String| msg!(drbd_watch_keep, node, name);
    let choices = Message::join(nodes.iter().map(keep), "; ");
    Some(msg!(drbd_watch_choose, begin, choices))
}
