//! A witness's log messages about its clusters.
use super::floods::PeriodCounter;
use super::site::Site;
use latido_api::{Level, span};
use latido_config::WitnessConfig;
use latido_core::time::Instant;
use latido_core::witness::WitnessEvent;
use latido_node::logging::Logger;

/// Maximum number of messages about nodes joining or leaving, per ten seconds. All nodes do so
/// after a start, or when the witness's own network fails.
const PRESENCE_MAX: u32 = 64;

pub(super) struct WitnessLog {
    name: String,
    logger: Logger,
    pub(super) verbose: bool,
    presence: PeriodCounter<10_000>,
}

impl WitnessLog {
    pub(super) fn new(config: &WitnessConfig, logger: Logger, verbose: bool) -> WitnessLog {
        WitnessLog { name: config.name.clone(), logger, verbose, presence: Default::default() }
    }

    pub(super) fn not_alone(&self, cluster: &str) {
        let text = format!(
            "cluster {cluster}: a node has received frames of another witness {} (a second \
             process, a clone or a restored snapshot); starting again without votes",
            self.name
        );
        self.logger.say(Level::Error, text);
    }

    /// Returns the log level of an event, or `None` if the event is not logged.
    pub(super) fn level_of(&mut self, now: Instant, event: WitnessEvent) -> Option<Level> {
        use WitnessEvent::*;
        let level = match event {
            Alive(_) | Left(_) | Restarted(_) => Level::Notice,
            Silent(_) => Level::Warning,
            Granted(..) | Lost(_) | UnknownCluster(_) => {
                return self.verbose.then_some(Level::Debug);
            }
            Unsealed(..) | Namesake(_) | NotListed(_) | Full(_) => return Some(Level::Error),
        };
        let count = if self.verbose { 0 } else { self.presence.add(now, 1) };
        if count == PRESENCE_MAX {
            let text = "many nodes come or go at once: see `latido witness status` for the rest";
            self.logger.say(level, text);
        }
        (count < PRESENCE_MAX).then_some(level)
    }

    /// Logs an event, which a frame from `sender` may have caused.
    pub(super) fn event(
        &self,
        level: Level,
        now: Instant,
        site: &Site,
        event: WitnessEvent,
        sender: &str,
    ) {
        let (name, node) = (&self.name, |node| site.node_name(node));
        let text = match event {
            WitnessEvent::Alive(who) => format!("node {} is alive", node(who)),
            WitnessEvent::Silent(who) => format!("node {} is not responding", node(who)),
            WitnessEvent::Left(who) => format!("node {} has shut down", node(who)),
            WitnessEvent::Restarted(who) => {
                format!("node {} has started again, at {sender}", node(who))
            }
            WitnessEvent::Granted(who, group, until) => format!(
                "node {} has the vote for group {} for {}, unless it renews it",
                node(who),
                site.group_name(group),
                span(until.since(now))
            ),
            WitnessEvent::Unsealed(who, _) => format!(
                "node {}: received frames from {sender} that no local key decrypts; copy the key \
                 file again. A vote-only key needs `witness = \"{name}\"` in the node's [[link]]",
                node(who)
            ),
            WitnessEvent::Namesake(_) => format!(
                "another witness {name} is also answering the nodes, from {sender}; stop one of \
                 the two: together they can give two nodes the same group"
            ),
            WitnessEvent::NotListed(who) => format!(
                "node {}: its configuration has no witness {name}; add `[[witness]]` there, or \
                 correct the name here",
                node(who)
            ),
            WitnessEvent::Full(who) => format!(
                "node {}: no free slot for it or for one of its groups; has its list changed too \
                 often?",
                node(who)
            ),
            WitnessEvent::Lost(count) => format!("{count} events were lost: too many at once"),
            // Cannot happen, because a site receives only frames with its own tag.
            WitnessEvent::UnknownCluster(_) => return,
        };
        self.logger.say(level, format!("cluster {}: {text}", site.name()));
    }
}
