//! The log format of Linux-HA Heartbeat 3.0.6, for programs that match its lines.
//!
//! Each event is logged with Latido's text, and again with Heartbeat's if it had one.
use super::sink::{LogLine, short_date};
use latido_api::{Level, Names};
use latido_core::id::{GroupId, GroupSet, NodeId};
use latido_core::io::{Event, LinkState, Proof, Reason, StopReason};
use latido_core::limits::GROUPS_MAX;
use latido_core::time::{Duration, Instant};
use latido_platform::calendar::Calendar;
use std::time::SystemTime;

/// The initial acquisition counts as complete if no group is claimed within this time.
const QUIET: Duration = Duration::from_millis(1000);

/// The source of a line. Heartbeat's scripts used a different format from its daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Author {
    Daemon,
    Script(&'static str),
}

/// A log line in Heartbeat's format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HeartbeatLine {
    author: Author,
    /// `info`, `WARN`, `ERROR` or `CRIT`.
    level: &'static str,
    text: String,
}

impl HeartbeatLine {
    fn new(level: &'static str, text: String) -> HeartbeatLine {
        HeartbeatLine { author: Author::Daemon, level, text }
    }

    fn by(script: &'static str, level: &'static str, text: String) -> HeartbeatLine {
        HeartbeatLine { author: Author::Script(script), level, text }
    }

    /// The formatted line.
    pub(super) fn line(&self, wall: SystemTime) -> String {
        let HeartbeatLine { author, level, text } = self;
        match author {
            Author::Daemon => daemon(wall, "heartbeat", level, text),
            Author::Script(script) => {
                let pid = std::process::id();
                let date = Calendar::local(wall).map_or(String::new(), |at| {
                    let Calendar { year, month, day, hour, minute, second, .. } = at;
                    format!("{year}/{month:02}/{day:02}_{hour:02}:{minute:02}:{second:02}  ")
                });
                format!("{date}{script}(default)[{pid}]:    {level}: {text}\n")
            }
        }
    }
}

/// Formats one of Latido's own lines in Heartbeat's style.
pub(super) fn line(line: LogLine<'_>) -> String {
    let level = match line.level {
        Level::Error => "ERROR",
        Level::Warning => "WARN",
        Level::Notice | Level::Info => "info",
        Level::Debug => "debug",
    };
    daemon(line.wall, "heartbeat", level, line.text)
}

/// `Nov  3 12:00:01 alice heartbeat: [74]: info: …`; without a date if the clock is not set.
pub fn daemon(wall: SystemTime, program: &str, level: &str, text: &str) -> String {
    let date = Calendar::local(wall).map_or(String::new(), short_date);
    let (host, pid) = (host(), std::process::id());
    format!("{date}{host} {program}: [{pid}]: {level}: {text}\n")
}

fn host() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Translates events into Heartbeat's lines, some of which summarise several events.
#[derive(Debug)]
pub(super) struct HeartbeatLog {
    /// The previous owner of each group that is being taken over.
    taken: [Option<NodeId>; GROUPS_MAX],
    /// Groups that were claimed and do not run yet.
    begun: GroupSet,
    /// The groups in `begun` that were handed over.
    handed: GroupSet,
    /// When this node became ready to claim groups. Cleared once the initial acquisition is
    /// complete.
    ready: Option<Instant>,
    ending: bool,
}

impl Default for HeartbeatLog {
    fn default() -> Self {
        let (begun, handed) = (GroupSet::EMPTY, GroupSet::EMPTY);
        HeartbeatLog { taken: [None; GROUPS_MAX], begun, handed, ready: None, ending: false }
    }
}

impl HeartbeatLog {
    /// Heartbeat's lines for an event.
    pub(super) fn of(&mut self, event: Event, names: &Names, now: Instant) -> Vec<HeartbeatLine> {
        let (node, group) = (|id| names.node(id), |id| names.group(id));
        let info = |text: String| vec![HeartbeatLine::new("info", text)];
        let warn = |text: String| vec![HeartbeatLine::new("WARN", text)];
        match event {
            Event::NodeSeen(id) => info(format!("Status update for node {}: status up", node(id))),
            Event::NodeAlive(id) => {
                info(format!("Status update for node {}: status active", node(id)))
            }
            Event::NodeLate(id, silence) => {
                warn(format!("Late heartbeat: Node {}: interval {} ms", node(id), silence.millis()))
            }
            Event::NodeDead(id, _) => warn(format!("node {}: is dead", node(id))),
            Event::NodeLeft(id) => {
                let id = node(id);
                vec![
                    HeartbeatLine::new("info", format!("Received shutdown notice from '{id}'.")),
                    // Log "is dead" even after a clean shutdown, because alerts match this line.
                    HeartbeatLine::new("WARN", format!("node {id}: is dead")),
                    HeartbeatLine::new("info", format!("Dead node {id} gave up resources.")),
                ]
            }
            Event::NodeRestarted(id) => info(format!("Heartbeat restart on node {}", node(id))),
            Event::PeerLink(id, link, state) => {
                let state = if state == LinkState::Up { "up" } else { "dead" };
                info(format!("Link {}:{} {state}.", node(id), link_word(names.link(link))))
            }
            Event::Fencing(id) => info(format!("Resetting node {} with [latido]", node(id))),
            Event::Proven(id, Proof::Fence) => info(format!("node {} now reset.", node(id))),
            Event::FenceFailed(id) => {
                let text = format!("STONITH of {} failed.  Retrying...", node(id));
                vec![HeartbeatLine::new("ERROR", text)]
            }
            Event::Rival(_, id, ..) => {
                let text = format!("Cluster node {} returning after partition.", node(id));
                vec![HeartbeatLine::new("CRIT", text)]
            }
            Event::Ready => {
                self.ready = Some(now);
                ["Comm_now_up(): updating status to active", "Local status now set to: 'active'"]
                    .map(|text| HeartbeatLine::new("info", text.to_owned()))
                    .into()
            }
            Event::Claim(id, _, reason) => self.claimed(id, reason, names),
            Event::Starting(id, _) => resources(format!("Acquiring resource group: {}", group(id))),
            Event::Running(id, _) | Event::Adopted(id, _) => self.runs(id, names),
            Event::ClaimWithdrawn(id) => {
                self.forget(id);
                Vec::new()
            }
            Event::StartFailed(id) => {
                self.forget(id);
                let text = format!("Giving up resources due to failure of {}", group(id));
                vec![HeartbeatLine::by("ResourceManager", "CRIT", text)]
            }
            Event::Stopping(id, reason) => self.stopping(id, reason, names),
            Event::StopFailed(..) => {
                let text = "Resource STOP failure.".to_owned();
                vec![HeartbeatLine::by("ResourceManager", "CRIT", text)]
            }
            _ => Vec::new(),
        }
    }

    fn claimed(&mut self, id: GroupId, reason: Reason, names: &Names) -> Vec<HeartbeatLine> {
        self.begun = self.begun.with(id);
        let text = match reason {
            Reason::OwnerDead(node) => {
                let is_new = !self.taken.contains(&Some(node));
                self.taken[id.index()] = Some(node);
                // Logged once for all groups of that node.
                is_new.then(|| format!("Resources being acquired from {}.", names.node(node)))
            }
            Reason::HandedOver => {
                self.handed = self.handed.with(id);
                Some(format!("standby: acquire [{}] resources", names.group(id)))
            }
            Reason::Free => None,
        };
        text.map(|text| HeartbeatLine::new("info", text)).into_iter().collect()
    }

    fn runs(&mut self, id: GroupId, names: &Names) -> Vec<HeartbeatLine> {
        let (from, handed) = (self.taken[id.index()], self.handed.contains(id));
        self.forget(id);
        let mut lines = Vec::new();
        let mut how = "T_RESOURCES(us)";
        if let Some(node) = from.filter(|node| !self.taken.contains(&Some(*node))) {
            let text = format!("mach_down takeover complete for node {}.", names.node(node));
            lines.push(HeartbeatLine::by("mach_down", "info", text));
            lines.push(HeartbeatLine::new("info", "mach_down takeover complete.".to_owned()));
            how = "mach_down";
        }
        if handed {
            let text = format!("Standby resource acquisition done [{}].", names.group(id));
            lines.push(HeartbeatLine::new("info", text));
        }
        if self.begun.is_empty() {
            lines.extend(self.acquired(how));
        }
        lines
    }

    fn stopping(&mut self, id: GroupId, reason: StopReason, names: &Names) -> Vec<HeartbeatLine> {
        self.forget(id);
        let mut lines = Vec::new();
        if reason == StopReason::Shutdown {
            lines.extend(self.shutdown());
        }
        lines.extend(resources(format!("Releasing resource group: {}", names.group(id))));
        lines
    }

    fn forget(&mut self, id: GroupId) {
        self.taken[id.index()] = None;
        self.begun = self.begun.without(id);
        self.handed = self.handed.without(id);
    }

    /// The first lines of a clean shutdown.
    pub(super) fn shutdown(&mut self) -> Vec<HeartbeatLine> {
        if std::mem::replace(&mut self.ending, true) {
            return Vec::new();
        }
        let pid = std::process::id();
        vec![
            HeartbeatLine::new("info", format!("Heartbeat shutdown in progress. ({pid})")),
            HeartbeatLine::new("info", "Giving up all HA resources.".to_owned()),
        ]
    }

    /// The last lines of a clean shutdown.
    pub(super) fn end(&mut self) -> Vec<HeartbeatLine> {
        let mut lines = self.shutdown();
        lines.push(HeartbeatLine::new("info", format!("{} Heartbeat shutdown complete.", host())));
        lines
    }

    /// Whether [`quiet`](Self::quiet) must be called soon.
    pub(super) fn waits(&self) -> bool {
        self.ready.is_some()
    }

    /// The line that completes the initial acquisition if nothing was claimed.
    pub(super) fn quiet(&mut self, now: Instant) -> Option<HeartbeatLine> {
        let over = self.ready.is_some_and(|since| now.since(since) >= QUIET);
        (over && self.begun.is_empty()).then(|| self.acquired("T_RESOURCES(us)")).flatten()
    }

    fn acquired(&mut self, how: &str) -> Option<HeartbeatLine> {
        self.ready.take()?;
        Some(HeartbeatLine::new("info", format!("Initial resource acquisition complete ({how})")))
    }
}

fn resources(text: String) -> Vec<HeartbeatLine> {
    vec![HeartbeatLine::by("ResourceManager", "info", text)]
}

/// Returns Heartbeat's name for a link, which is its interface or device: `eth0` for `eth0
/// broadcast`.
pub fn link_word(name: &str) -> &str {
    name.split(' ').next().unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::{LinkId, Term};

    fn names() -> Names {
        Names {
            nodes: vec!["alice".into(), "bob".into()],
            links: vec!["eth0 broadcast".into()],
            groups: vec!["web".into(), "mail".into()],
            ..Names::default()
        }
    }

    fn log_lines(log: &mut HeartbeatLog, event: Event) -> Vec<String> {
        let phrases = log.of(event, &names(), Instant::default());
        phrases.into_iter().map(|one| format!("{}: {}", one.level, one.text)).collect()
    }

    #[test]
    fn a_takeover_is_logged_as_by_heartbeat() {
        let bob = NodeId::new(1).expect("in range");
        let (web, mail) = (GroupId::default(), GroupId::new(1).expect("in range"));
        let mut log = HeartbeatLog::default();
        let mut all = Vec::new();
        let term = Term::default();
        for event in [
            Event::NodeLate(bob, Duration::from_millis(1010)),
            Event::NodeDead(bob, Duration::from_millis(3010)),
            Event::PeerLink(bob, LinkId::default(), LinkState::Down),
            Event::Claim(web, term, Reason::OwnerDead(bob)),
            Event::Claim(mail, term, Reason::OwnerDead(bob)),
            Event::Starting(web, term),
            Event::Starting(mail, term),
            Event::Running(web, term),
            Event::Running(mail, term),
        ] {
            all.extend(log_lines(&mut log, event));
        }
        assert_eq!(
            all,
            [
                "WARN: Late heartbeat: Node bob: interval 1010 ms",
                "WARN: node bob: is dead",
                "info: Link bob:eth0 dead.",
                "info: Resources being acquired from bob.",
                "info: Acquiring resource group: web",
                "info: Acquiring resource group: mail",
                "info: mach_down takeover complete for node bob.",
                "info: mach_down takeover complete.",
            ]
        );
    }

    #[test]
    fn the_initial_acquisition_ends_once_with_or_without_groups() {
        let text = "Initial resource acquisition complete (T_RESOURCES(us))";
        let later = |ms| Instant::default() + Duration::from_millis(ms);
        let mut idle = HeartbeatLog::default();
        assert!(!idle.waits() && idle.quiet(later(9000)).is_none(), "not before it is ready");
        log_lines(&mut idle, Event::Ready);
        assert!(idle.waits() && idle.quiet(later(10)).is_none());
        assert_eq!(idle.quiet(later(1000)).map(|one| one.text).as_deref(), Some(text));
        assert!(!idle.waits() && idle.quiet(later(2000)).is_none());

        let (web, term) = (GroupId::default(), Term::default());
        let mut busy = HeartbeatLog::default();
        log_lines(&mut busy, Event::Ready);
        log_lines(&mut busy, Event::Claim(web, term, Reason::Free));
        assert!(busy.quiet(later(9000)).is_none(), "it starts still");
        assert_eq!(log_lines(&mut busy, Event::Running(web, term)), [format!("info: {text}")]);
    }

    #[test]
    fn lines_look_as_those_of_the_daemon_and_of_its_scripts() {
        let wall = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(1_793_000_000);
        let (pid, host) = (std::process::id(), host());
        let text = HeartbeatLine::new("WARN", "node bob: is dead".into()).line(wall);
        let end = format!(" {host} heartbeat: [{pid}]: WARN: node bob: is dead\n");
        assert!(text.starts_with("Oct 2") && text.ends_with(&end), "{text}");
        let text = HeartbeatLine::by("mach_down", "info", "x".into()).line(wall);
        let end = format!("  mach_down(default)[{pid}]:    info: x\n");
        assert!(text.starts_with("2026/10/2") && text.ends_with(&end), "{text}");
    }
}
