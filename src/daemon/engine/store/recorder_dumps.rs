//! Flight recorder dumps, written to a file after significant events and read by `latido explain`.
//!
//! Related events share one file. It is written shortly after the first event, to include the
//! aftermath, and rewritten when more events follow.
use latido_api::{Level, Names};
use latido_config::{Durability, NodeConfig, replace_file};
use latido_core::health::HealthChange;
use latido_core::io::{Event, Reason as ClaimReason, StopReason, Subject};
use latido_core::time::{Duration, Instant};
use latido_node::logging::{self, Logger};
use latido_platform::clock;
use latido_platform::threads;
use latido_recorder::{Dump, DumpHeader, DumpReason, RecordedCluster, Tape, records};
use std::io;
use std::mem::{Discriminant, discriminant};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::SystemTime;

/// Queue length: enough for the events of all groups at once.
const WAITING: usize = 128;
/// Seconds between an event and the write. The delay grows with each rewrite, to limit flash wear.
const AFTER_S: [u64; 4] = [1, 4, 16, 30];
/// Events within this time of the first belong to the same record.
const TOGETHER: Duration = Duration::from_millis(60_000);
/// A recurring event is recorded again only after a pause of this length.
const REPEATED: Duration = Duration::from_millis(3_600_000);
/// How often an event is recorded before [`REPEATED`] applies: automatic retries, other events.
const FIRST: [u32; 2] = [1, 4];
/// How long a clean shutdown waits for a pending record.
const LAST: std::time::Duration = std::time::Duration::from_secs(2);
/// The number of records kept.
const KEPT: usize = 16;

/// The engine's non-blocking handle to the writer thread.
pub(crate) struct DumpSender {
    events: SyncSender<(Instant, Event)>,
    ended: Receiver<()>,
}

/// How an event affects flight recorder dumps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DumpTrigger {
    /// The event triggers a dump.
    Asked,
    /// It needs an explanation, and may recur.
    Repeated,
    /// This machine is about to be reset.
    Last,
    /// The event shows the outcome of an earlier event that is already recorded.
    Sequel,
}

impl DumpSender {
    /// Requests a dump if `event` warrants one.
    pub(crate) fn log(&self, now: Instant, event: Event) {
        if weight(event).is_some() {
            // If the queue is full, a dump is already pending and will include this event.
            let _ = self.events.try_send((now, event));
        }
    }

    /// Waits up to `LAST` for pending dumps to be written.
    pub(crate) fn finish(self) {
        drop(self.events);
        let _ = self.ended.recv_timeout(LAST);
    }
}

fn weight(event: Event) -> Option<DumpTrigger> {
    match event {
        Event::Claim(_, _, ClaimReason::OwnerDead(_))
        | Event::Stopping(_, StopReason::LeaseOver)
        | Event::Health(_, HealthChange::Resumed(..))
        | Event::Rival(..) => Some(DumpTrigger::Asked),
        Event::Health(_, HealthChange::Moving(_, _, Some(cause))) if cause.is_fault() => {
            Some(DumpTrigger::Asked)
        }
        Event::HeldBack(..)
        | Event::NobodyAble(_)
        | Event::StartFailed(_)
        | Event::StopFailed(..)
        | Event::FenceFailed(_)
        | Event::FenceUnseen(_) => Some(DumpTrigger::Repeated),
        Event::Reset(_) => Some(DumpTrigger::Last),
        Event::Running(..)
        | Event::Released(_)
        | Event::ClaimWithdrawn(_)
        | Event::Proven(..)
        | Event::NodeAlive(_) => Some(DumpTrigger::Sequel),
        _ => None,
    }
}

/// Starts the thread that writes dumps.
///
/// # Errors
/// Cannot start a thread.
pub(crate) fn start(
    config: &NodeConfig,
    (me, state_dir): (usize, &Path),
    node: &RecordedCluster,
    logger: &Logger,
) -> io::Result<DumpSender> {
    let (events, orders) = sync_channel(WAITING);
    let (end, ended) = sync_channel(1);
    let names = Names::of(config);
    let head = DumpHeader {
        boot: clock::boot().unwrap_or_default(),
        node: config.nodes.get(me).cloned().unwrap_or_default(),
        cluster: names.cluster.clone(),
        nodes: names.nodes.clone(),
        witnesses: names.witnesses.clone(),
        links: names.links.clone(),
        groups: names.groups.clone(),
        ..DumpHeader::default()
    };
    let mut clerk = DumpWriter {
        dir: records::dir(state_dir),
        tape: node.tape(),
        text_len: node.text_len(),
        head,
        names,
        logger: logger.clone(),
        open: None,
        repeated: Vec::new(),
    };
    threads::FLIGHT.start(move || {
        clerk.work(&orders);
        let _ = end.try_send(());
    })?;
    Ok(DumpSender { events, ended })
}

/// A dump to which later events may still be added.
#[derive(Default)]
struct OpenDump {
    path: Option<PathBuf>,
    /// The number of times that the dump has been written.
    written: usize,
    reasons: Vec<DumpReason>,
}

/// An event that may recur.
struct RepeatedEvent {
    what: (Discriminant<Event>, Subject),
    last: Instant,
    count: u32,
}

struct DumpWriter {
    dir: PathBuf,
    tape: Tape,
    text_len: usize,
    head: DumpHeader,
    names: Names,
    logger: Logger,
    open: Option<OpenDump>,
    /// The events of the last hour.
    repeated: Vec<RepeatedEvent>,
}

impl DumpWriter {
    fn work(&mut self, orders: &Receiver<(Instant, Event)>) {
        while let Ok((at, event)) = orders.recv() {
            let due = self.take(at, event);
            let begun = std::time::Instant::now();
            let mut last = weight(event) == Some(DumpTrigger::Last);
            while due && !last {
                let left = self.pause().checked_sub(begun.elapsed()).unwrap_or_default();
                // Queued events are already on the tape, so they must not delay the write.
                if left.is_zero() {
                    break;
                }
                let Ok((at, event)) = orders.recv_timeout(left) else { break };
                self.take(at, event);
                last = weight(event) == Some(DumpTrigger::Last);
            }
            if due && let Err(error) = self.write() {
                let text = format!(
                    "cannot save a flight record in {}: {error}; `latido explain` will not show \
                     this event: free disk space or make it writable",
                    self.dir.display()
                );
                self.logger.say(Level::Warning, text);
            }
        }
    }

    /// Registers an event, and returns whether a dump should be written for it.
    fn take(&mut self, at: Instant, event: Event) -> bool {
        let weight = weight(event);
        let first = self.open.as_ref().and_then(|open| open.reasons.first());
        let together = first.is_some_and(|first| at.since(first.at) < TOGETHER);
        if weight == Some(DumpTrigger::Sequel) {
            return together;
        }
        let often = FIRST[usize::from(weight != Some(DumpTrigger::Repeated))];
        if self.count(at, event) > often {
            return false;
        }
        if !together {
            self.open = None;
        }
        let open = self.open.get_or_insert_with(OpenDump::default);
        open.reasons.push(DumpReason { at, text: logging::event(event, &self.names).text });
        true
    }

    /// Counts an occurrence of the event. The count restarts after an hour without one.
    fn count(&mut self, at: Instant, event: Event) -> u32 {
        let what = (discriminant(&event), event.subject());
        self.repeated.retain(|known| at.since(known.last) < REPEATED);
        let place = self.repeated.iter().position(|known| known.what == what);
        let mut often = match place {
            Some(place) => self.repeated.swap_remove(place),
            None => RepeatedEvent { what, last: at, count: 0 },
        };
        (often.last, often.count) = (at, often.count.saturating_add(1));
        let count = often.count;
        self.repeated.push(often);
        count
    }

    /// The delay between an event and the writing of the dump.
    fn pause(&self) -> std::time::Duration {
        let written = self.open.as_ref().map_or(0, |open| open.written);
        std::time::Duration::from_secs(AFTER_S[written.min(AFTER_S.len() - 1)])
    }

    /// Writes the current tape, replacing an earlier version of the same record.
    fn write(&mut self) -> io::Result<()> {
        let Some(open) = &mut self.open else { return Ok(()) };
        let parts = self.tape.copy();
        let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let head = DumpHeader {
            at: clock::now(),
            wall: u64::try_from(wall.as_micros()).unwrap_or(u64::MAX),
            reasons: open.reasons.clone(),
            ..self.head.clone()
        };
        let record = Dump::new(head, self.text_len, parts);
        let first = open.reasons.first().map_or(Instant::NEVER, |first| first.at);
        if open.path.is_some() && record.began() > first {
            // The tape no longer contains the first event, so keep the existing file, which does.
            return Ok(());
        }
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.dir)?;
        let path = match &open.path {
            Some(path) => path,
            None => open.path.insert(records::next(&self.dir)?),
        };
        open.written += 1;
        replace_file(path, &record.encode(), 0o600, Durability::PowerCut)?;
        records::thin_out(&self.dir, KEPT);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::{GroupId, NodeId, Term};
    use latido_core::io::Doubt;
    use latido_testing::TempDir;

    fn clerk(dir: PathBuf) -> DumpWriter {
        let settings = logging::LogSettings::new(latido_config::Log::default());
        let (logger, _) = logging::start(settings, Names::default()).expect("a log");
        DumpWriter {
            dir,
            tape: Tape::default(),
            text_len: 0,
            head: DumpHeader::default(),
            names: Names::default(),
            logger,
            open: None,
            repeated: Vec::new(),
        }
    }

    #[test]
    fn what_belongs_together_is_one_record_and_sixteen_are_kept() {
        let dir = TempDir::new();
        let mut clerk = clerk(dir.join("flight"));
        let (group, node) = (GroupId::default(), NodeId::default());
        let (term, minute) =
            (Term::default(), |count: u64| Instant::from_micros(count * 60_000_000));
        let taken = |group| Event::Claim(group, term, ClaimReason::OwnerDead(node));
        let numbers = || records::all(&dir.join("flight")).into_iter().map(|(number, _)| number);
        assert!(!clerk.take(minute(1), Event::Running(group, term)), "nothing is open");
        for (count, group) in (2..22).zip(GroupId::all()) {
            assert!(clerk.take(minute(count), taken(group)));
            clerk.write().expect("written");
            assert!(clerk.take(minute(count), Event::Running(group, term)));
            assert_eq!(clerk.pause().as_secs(), AFTER_S[1]);
            clerk.write().expect("written again");
        }
        assert_eq!(numbers().collect::<Vec<_>>(), (5..=20).collect::<Vec<_>>());
        clerk.dir = "/dev/null/flight".into();
        assert!(clerk.take(minute(25), taken(group)) && clerk.write().is_err());
    }

    #[test]
    fn what_never_ends_does_not_push_out_how_it_began() {
        let mut clerk = clerk("/dev/null/flight".into());
        let (group, node) = (GroupId::default(), NodeId::default());
        let minute = |count: u64| Instant::from_micros(count * 60_000_000);
        let held = Event::HeldBack(group, node, Doubt::Answers);
        assert!(clerk.take(minute(30), held) && !clerk.take(minute(40), held));
        assert!(!clerk.take(minute(99), held), "it never ended");
        assert!(clerk.take(minute(200), held));
        let taken = Event::Claim(group, Term::default(), ClaimReason::OwnerDead(node));
        let recorded = (300..320).filter(|count| clerk.take(minute(*count), taken)).count();
        assert_eq!(recorded, 4);
    }
}
