//! A group's lease and worst-case takeover time, with their parts (src/core/protocol.md, rule 8).
use super::diagnostic::{Diagnostics, Located};
use super::{GroupConfig, NodeConfig, Resource, Rule, StopFailure, Timing, format_duration, span};

use std::time::Duration;

/// How long an address stays up after its last renewal if the daemon cannot remove it: its kernel
/// lifetime, plus the delay until the kernel checks for expiry.
pub const KERNEL_LIFETIME: Duration = Duration::from_millis(1300);

/// The mechanism that disables a group's addresses when the group's lease expires, even without the
/// daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Silencer {
    /// The kernel's lease gate, which acts immediately.
    Gate,
    /// The address lifetime in the kernel, which ends [`KERNEL_LIFETIME`] after the last renewal.
    Lifetime,
}

/// One part of a duration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimePart {
    /// The part's name.
    pub name: &'static str,
    /// The part's duration.
    pub span: Duration,
    /// An explanation of its origin, for display.
    pub source: String,
}

impl TimePart {
    fn new(name: &'static str, span: Duration, source: impl Into<String>) -> TimePart {
        TimePart { name, span, source: source.into() }
    }
}

/// A duration and its breakdown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// The total duration.
    pub total: Duration,
    /// The parts that add up to `total`.
    pub parts: Vec<TimePart>,
}

/// The time needed for the steps that must finish before a lease expires.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Endings {
    /// The time allowed for stopping the resources.
    stop: Duration,
    /// The explanation of `stop`, for display.
    stop_source: String,
    /// The time that this machine needs to reset itself if a stop hangs.
    reset: Option<Duration>,
    /// The timeout of the watchdog, which resets the machine if nothing else stops the resources.
    watchdog: Option<Duration>,
}

impl Endings {
    /// The parts, in the order in which they happen.
    fn parts(&self) -> Vec<TimePart> {
        let mut parts = vec![TimePart::new("stop", self.stop, &*self.stop_source)];
        let takes = "time for a machine to reset itself after a failed stop";
        parts.extend(self.reset.map(|span| TimePart::new("reset", span, takes)));
        let bites = "its timeout: the kernel feeds it once more if the daemon is killed";
        parts.extend(self.watchdog.map(|span| TimePart::new("watchdog", span, bites)));
        parts
    }
}

/// Computes a lease that leaves time for `endings`.
fn lease(timing: &Timing, endings: &Endings) -> Account {
    let mut parts = vec![
        TimePart::new(
            "dead",
            timing.dead,
            "[timing] dead: silence until the owner is declared dead",
        ),
        TimePart::new("interval", timing.interval, "[timing] interval: between two claims"),
        TimePart::new("round trip", timing.interval, "claim and grant in transit: one interval"),
    ];
    parts.extend(endings.parts());
    let needed: Duration = parts.iter().map(|part| part.span).sum();
    let total = Duration::from_micros(latido_core::Config::lease_for(span(needed)).micros());
    let source = "2/98 of the lease: two clocks, each drifting up to 1 %";
    parts.push(TimePart::new("clocks", total - needed, source));
    Account { total, parts }
}

impl NodeConfig {
    /// The longest time needed to stop `group`, so that no resource can run on two nodes.
    ///
    /// Addresses expire by themselves, at the end of the lease or of their lifetime. A graceful
    /// stop that is still running at the end of the lease is aborted and the processes are killed,
    /// so only the time to kill them counts.
    pub fn stop_budget(&self, group: &GroupConfig, silencer: Silencer) -> Duration {
        self.endings(group, silencer).stop
    }

    /// How long before its lease expires this machine resets itself if `group` has not stopped.
    /// `None`: it does not reset, for example because the group has only addresses.
    pub fn reset_budget(&self, group: &GroupConfig) -> Option<Duration> {
        let asked = self.rule == Rule::Majority && self.stop_failure == StopFailure::Reset;
        let needs = group.resources.iter().any(|resource| resource.outlasts_daemon());
        self.reset_takes().filter(|_| asked && needs)
    }

    fn endings(&self, group: &GroupConfig, silencer: Silencer) -> Endings {
        let (killed, undone) = group.kill_times();
        let stop = killed + undone;
        let mut parts = Vec::new();
        if !killed.is_zero() {
            parts.push(format!("{} to kill processes", format_duration(killed)));
        }
        let others = group.resources.iter().filter(|one| !one.ends_by_kill());
        let time =
            |one: &Resource| Some(format!("{} {}", one.name, format_duration(one.kill_timeout()?)));
        parts.extend(others.filter_map(time));
        let mut source = match parts.is_empty() {
            true => "addresses only".to_owned(),
            false => parts.join(" + "),
        };
        let reset = self.reset_budget(group);
        let has_address = group.has_address();
        let watchdog = self.watchdog.as_ref().map(|watchdog| watchdog.timeout);
        let mut ends = Endings { stop, reset, watchdog, ..Endings::default() };
        match silencer {
            Silencer::Gate if has_address => {
                source.push_str("; the lease gate blocks addresses when the lease expires");
            }
            Silencer::Lifetime if has_address && stop < KERNEL_LIFETIME => {
                let lifetime = format_duration(KERNEL_LIFETIME);
                ends.stop = KERNEL_LIFETIME;
                source = format!("no lease gate: {lifetime} until the kernel drops an address");
            }
            Silencer::Gate | Silencer::Lifetime => {}
        }
        Endings { stop_source: source, ..ends }
    }

    /// How long a grant of `group` binds a voter. This is the sum of `dead`, one interval, a round
    /// trip (counted as one interval) and the time to stop, plus 2/98 of the lease for two clocks
    /// that may each drift by 1 %.
    ///
    /// The same as [`latido_core::Config::lease`].
    pub fn lease(&self, group: &GroupConfig, silencer: Silencer) -> Account {
        lease(&self.timing, &self.endings(group, silencer))
    }

    /// The longest time from a power cut of the owner until another node starts `group`.
    pub fn takeover(&self, group: &GroupConfig, silencer: Silencer) -> Account {
        let under_way = |what| TimePart::new("interval", self.timing.interval, what);
        let parts = match self.rule {
            Rule::AssumeDead => {
                let mut parts = vec![
                    TimePart::new(
                        "dead",
                        self.timing.dead,
                        "[timing] dead: silence until presumed dead",
                    ),
                    under_way("[timing] interval: its last heartbeat in transit"),
                ];
                parts.extend(self.probing(group));
                parts
            }
            Rule::Fencing => {
                let off = "until it is powered off, if only the last fence attempt succeeds";
                vec![
                    TimePart::new(
                        "dead",
                        self.timing.dead,
                        "[timing] dead: silence until it is fenced",
                    ),
                    under_way("[timing] interval: its last heartbeat in transit"),
                    TimePart::new(
                        "delay",
                        self.fencing.delay,
                        "fence_delay: the peer may fence first",
                    ),
                    TimePart::new("fence", self.longest_fence(), off),
                ]
            }
            Rule::Majority => {
                let lease = self.lease(group, silencer).total;
                let mut parts = vec![
                    TimePart::new("lease", lease, "voters are bound by the owner's last claim"),
                    TimePart::new("slow clock", lease / 99, "a voter's clock may be 1 % slow"),
                    under_way("the owner's last claim, or the last grant, in transit"),
                ];
                if self.waits_for_power(group) {
                    let off = "its services may run until it is powered off: see [[fence]]";
                    parts.push(TimePart::new("fence", self.longest_fence(), off));
                }
                parts
            }
        };
        Account { total: parts.iter().map(|part| part.span).sum(), parts }
    }

    /// Reports groups whose takeover can exceed `takeover_max`.
    pub(super) fn check_takeover(&self, limit: &Located<Duration>, report: &mut Diagnostics) {
        let show = |span: Duration| format_duration(whole_ms(span));
        for group in &self.groups {
            let longest = |silencer| self.takeover(group, silencer).total;
            let (gated, ungated) = (longest(Silencer::Gate), longest(Silencer::Lifetime));
            if gated.max(ungated) <= limit.value {
                continue;
            }
            let (name, most) = (&group.name, show(limit.value));
            if gated <= limit.value {
                let message = format!(
                    "group {name}: without the lease gate a takeover takes up to {}, longer than \
                     {most}",
                    show(ungated)
                );
                let fix = "make sure every node has the lease gate (docs/gate.md)";
                report.warning(limit.at, message, fix);
                continue;
            }
            let parts = match self.rule {
                Rule::Majority => self.lease(group, Silencer::Gate).parts,
                Rule::AssumeDead | Rule::Fencing => self.takeover(group, Silencer::Gate).parts,
            };
            let Some(part) = parts.iter().max_by_key(|part| part.span) else { continue };
            let message = format!(
                "group {name}: a takeover takes up to {}, longer than {most}; largest part: {} \
                 {} ({})",
                show(gated),
                part.name,
                show(part.span),
                part.source
            );
            let fix = match part.name {
                "stop" => "shorten its kill_timeout, or raise takeover_max",
                "watchdog" => "use a shorter watchdog timeout, or raise takeover_max",
                "delay" | "fence" => "use a faster device or fewer tries, or raise takeover_max",
                "reset" => "use a faster reset, or raise takeover_max",
                _ => "shorten [timing] dead and interval, or raise takeover_max",
            };
            report.error(limit.at, message, fix);
        }
    }

    /// The time by which the address probe extends a takeover beyond `dead`. The probe starts when
    /// the owner has been silent for `warn`.
    fn probing(&self, group: &GroupConfig) -> Option<TimePart> {
        let timing = &self.timing;
        let window = latido_core::Config::ask_window_for(span(timing.dead));
        let window = Duration::from_micros(window.micros());
        let beyond = (timing.warn + window).saturating_sub(timing.dead);
        let asked = self.probe && group.has_address() && !beyond.is_zero();
        let source = "checks whether its addresses are still in use, starting at `warn`";
        asked.then(|| TimePart::new("probe", beyond, source))
    }
}

/// Rounds a duration up to whole milliseconds, for display.
pub fn whole_ms(span: Duration) -> Duration {
    let ms = span.as_nanos().div_ceil(1_000_000);
    Duration::from_millis(u64::try_from(ms).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        AddressConfig, ClusterKeys, ConfigSource, Failback, Fencing, Log, Monitoring, Mount,
        References, ResourceSpec, SelfFence,
    };
    use latido_core::id::{GroupId, GroupSet, NodeId, NodeSet};
    use latido_core::{GroupSettings, Settings};

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// The lease that leaves `needed` milliseconds after clock drift, in whole microseconds.
    fn leased(needed: u64) -> Duration {
        Duration::from_micros(needed * 1000 * 98 / 96)
    }

    fn address(stop: u64) -> Resource {
        let kind = ResourceSpec::Address(AddressConfig::new([10, 0, 0, 1].into()));
        Resource { stop_timeout: ms(stop), ..Resource::new(kind) }
    }

    /// A service with this kill timeout.
    fn service(kill: u64) -> Resource {
        let kind = ResourceSpec::Service { name: "httpd".into(), script_dirs: Vec::new() };
        let monitoring = Monitoring { kill_timeout: Some(ms(kill)), ..Monitoring::default() };
        Resource { monitoring, ..Resource::new(kind) }
    }

    fn disk() -> Resource {
        Resource::new(ResourceSpec::Mount(Mount { directory: "/srv".into(), ..Mount::default() }))
    }

    fn group(resources: Vec<Resource>) -> GroupConfig {
        let (prefer, needs) = (vec![0], Vec::new());
        let failback = Failback::Manual;
        GroupConfig {
            name: "web".into(),
            prefer,
            failback,
            resources,
            needs,
            tracks: Vec::new(),
            notify: Vec::new(),
            objective: None,
            ignore_ports: Vec::new(),
            tickle: None,
        }
    }

    fn config(rule: Rule, timing: [u64; 3], groups: Vec<GroupConfig>) -> NodeConfig {
        let [interval, warn, dead] = timing.map(ms);
        NodeConfig {
            balance: Default::default(),
            shared_digest: None,
            source: ConfigSource::Latido("latido.toml".into()),
            cluster: "test".into(),
            nodes: ["a", "b", "c"].map(str::to_owned).to_vec(),
            witnesses: Vec::new(),
            timing: Timing {
                interval,
                warn,
                dead,
                initial_dead: dead,
                failback_delay: Duration::ZERO,
            },
            rule,
            stop_failure: StopFailure::Block,
            is_stop_failure_set: false,
            allow_shared_disks: false,
            probe: true,
            references: References::default(),
            fencing: Fencing::default(),
            watchdog: None,
            wires: Vec::new(),
            panel: crate::Panel::default(),
            drill: None,
            service_files: crate::ServiceFilesConfig::default(),
            health: None,
            hooks: None,
            web: crate::WebConfig::default(),
            syncs: Vec::new(),
            volumes: Vec::new(),
            uplinks: Vec::new(),
            monitor: Default::default(),
            programs: Vec::new(),
            environment: Vec::new(),
            keys: ClusterKeys { authenticated: true, active: 1, keys: vec![(1, [1; 32])] },
            links: Vec::new(),
            groups,
            log: Log::default(),
            realtime: None,
        }
    }

    #[test]
    fn only_what_does_not_end_by_itself_is_waited_for() {
        use Silencer::{Gate, Lifetime};
        let lifetime = KERNEL_LIFETIME.as_millis() as u64;
        for (resources, gated, ungated) in [
            (vec![address(5000)], 0, lifetime),
            (vec![address(5000), address(5000)], 0, lifetime),
            (vec![address(5000), service(200)], 200, lifetime),
            // All processes are killed at once.
            (vec![address(5000), service(2000), service(300)], 2000, 2000),
            (vec![service(100), address(5000)], 100, lifetime),
            (vec![service(100)], 100, 100),
            // A disk is unmounted after its users have stopped.
            (vec![disk(), service(1000), address(5000)], 6000, 6000),
        ] {
            let group = group(resources);
            let config = config(Rule::Majority, [10, 20, 30], vec![group.clone()]);
            assert_eq!(config.stop_budget(&group, Gate), ms(gated), "{group:?}");
            assert_eq!(config.stop_budget(&group, Lifetime), ms(ungated), "{group:?}");
        }
    }

    #[test]
    fn the_parts_are_the_whole() {
        for rule in [Rule::Majority, Rule::AssumeDead] {
            for silencer in [Silencer::Gate, Silencer::Lifetime] {
                for resources in [vec![address(5000)], vec![address(1), service(60_000)]] {
                    let group = group(resources);
                    let config = config(rule, [100, 900, 1000], vec![group.clone()]);
                    for account in
                        [config.lease(&group, silencer), config.takeover(&group, silencer)]
                    {
                        let sum: Duration = account.parts.iter().map(|part| part.span).sum();
                        assert_eq!(sum, account.total, "{account:?}");
                    }
                }
            }
        }
    }

    #[test]
    fn an_address_behind_the_gate_moves_within_the_budget_of_the_design() {
        let group = group(vec![address(5000)]);
        let config = config(Rule::Majority, [10, 15, 30], vec![group.clone()]);
        let lease = |silencer| config.lease(&group, silencer).total;
        assert_eq!(lease(Silencer::Gate), leased(50));
        assert_eq!(lease(Silencer::Lifetime), leased(1350));
        assert!(lease(Silencer::Gate) - config.timing.interval / 2 < ms(60), "the median");
    }

    #[test]
    fn the_guards_of_assume_dead_take_time_only_beyond_dead() {
        for (warn, resources, expected) in [
            (500, vec![address(1)], 1100),
            (900, vec![address(1)], 1250),
            (900, vec![service(1)], 1100),
        ] {
            let group = group(resources);
            let config = config(Rule::AssumeDead, [100, warn, 1000], vec![group.clone()]);
            let takeover = config.takeover(&group, Silencer::Gate);
            assert_eq!(takeover.total, ms(expected), "{takeover:?}");
        }
    }

    #[test]
    fn a_reset_takes_of_the_lease_where_a_stop_may_hang() {
        let (web, bare) = (group(vec![address(9), service(2000)]), group(vec![address(9)]));
        let mut config = config(Rule::Majority, [10, 20, 30], vec![web.clone()]);
        config.fencing.own =
            Some(SelfFence { command: vec!["/sbin/reboot".into()], takes: ms(700) });
        assert_eq!(config.lease(&web, Silencer::Gate).total, leased(2050), "not asked for");
        config.stop_failure = StopFailure::Reset;
        let lease = |group, silencer| config.lease(group, silencer).total;
        assert_eq!(lease(&web, Silencer::Gate), leased(2750));
        assert_eq!(lease(&bare, Silencer::Gate), leased(50));
        assert_eq!(lease(&bare, Silencer::Lifetime), leased(1350));
    }

    #[test]
    fn fencing_takes_over_when_the_slowest_device_has_had_its_last_try() {
        let web = group(vec![address(9), service(2000)]);
        let mut config = config(Rule::Fencing, [100, 500, 1000], vec![web.clone()]);
        config.fencing.delay = ms(5000);
        let takeover = config.takeover(&web, Silencer::Gate);
        assert_eq!(takeover.total, ms(6100) + config.longest_fence(), "{takeover:?}");
    }

    fn in_the_core(timing: &Timing, endings: &Endings) -> latido_core::Config {
        let span =
            |span: Duration| latido_core::time::Duration::from_micros(span.as_micros() as u64);
        let node = NodeId::new(0).expect("in range");
        let group = GroupSettings {
            name: latido_core::wire::NameHash(1),
            prefer: [node].into_iter().collect(),
            failback: false,
            stop_budget: span(endings.stop),
            ask: false,
            reset: endings.reset.is_some(),
        };
        let settings = Settings {
            me: node,
            nodes: 3,
            witnesses: heapless::Vec::new(),
            in_force: true,
            interval: span(timing.interval),
            warn: span(timing.warn),
            dead: span(timing.dead),
            initial_dead: span(timing.initial_dead),
            failback_delay: span(timing.failback_delay),
            rule: latido_core::Rule::Majority,
            blackout: span(ms(10_000)),
            stop_failure: latido_core::StopFailure::Block,
            fence_delay: span(ms(0)),
            fence_retry: span(ms(0)),
            switched: NodeSet::EMPTY,
            off_first: GroupSet::EMPTY,
            reset_takes: endings.reset.map(span),
            watchdog: endings.watchdog.map(span),
            references: 0,
            settle: None,
            groups: [group].into_iter().collect(),
            every: heapless::Vec::new(),
            tag: 0,
            digest: 0,
            voters_digest: 0,
            keys: latido_core::seal::Keys::new(1, &[(1, [1; 32])]).expect("a key"),
        };
        latido_core::Config::new(settings).expect("sound")
    }

    #[test]
    fn the_core_counts_the_same() {
        let group = GroupId::new(0).expect("in range");
        for [interval, dead] in [[1, 3], [10, 30], [100, 1000], [333, 4999], [2000, 30_000]] {
            for stop in [0, 7, 1300, 65_000] {
                for reset in [None, Some(0), Some(1000), Some(20_000)] {
                    for watchdog in [None, Some(1000), Some(2300), Some(15_000), Some(60_000)] {
                        let timing =
                            config(Rule::Majority, [interval, dead - 1, dead], vec![]).timing;
                        let endings = Endings {
                            stop: ms(stop),
                            stop_source: String::new(),
                            reset: reset.map(ms),
                            watchdog: watchdog.map(ms),
                        };
                        let ours = lease(&timing, &endings).total.as_micros() as u64;
                        let core = in_the_core(&timing, &endings);
                        assert_eq!(ours, core.lease(group).micros(), "{timing:?} {endings:?}");
                        // The owner's share of the lease leaves time for all of these steps.
                        let last = stop + reset.unwrap_or(0) + watchdog.unwrap_or(0);
                        let counted = core.counted(group).micros();
                        assert!(counted + 1 >= (dead + 2 * interval + last) * 1000);
                    }
                }
            }
        }
    }

    #[test]
    fn a_silent_lan_is_asked_for_as_long_as_in_the_core() {
        for dead in [3, 20, 30, 1000, 4000, 30_000] {
            let group = group(vec![address(1)]);
            // With this `warn`, all but one millisecond of the window is after `dead`.
            let config = config(Rule::AssumeDead, [1, dead - 1, dead], vec![group.clone()]);
            let core = in_the_core(&config.timing, &Endings::default());
            let beyond = core.ask_window().micros() / 1000 - 1;
            let takeover = config.takeover(&group, Silencer::Gate).total;
            assert_eq!(takeover.as_millis() as u64, dead + 1 + beyond, "{dead}");
        }
    }
}
