//! The reported status of each resource of this node.
use latido_config::{GroupConfig, Resource};
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, MessageTable};
use latido_platform::clock;
use latido_platform::netlink::TranslatedTcp;
use latido_platform::process_tree::Family;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex};

/// The number of response times kept for each check.
const TIMES: usize = 30;

/// The state of a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ResourceHealth {
    /// It has not been queried yet.
    #[default]
    NotRun,
    /// The resource is running.
    Runs,
    /// It is stopped because its group does not run here.
    Stopped,
    /// The resource has failed for this reason, and has not recovered.
    Failed(String),
    /// It has failed for this reason, and recovery is off: `latido maintenance`, or `on_failure =
    /// "report"`.
    LeftAlone(String),
    /// Its status cannot be queried, for this reason.
    Unknown(String),
    /// The resource is running although its group is not.
    Stray,
    /// The resource is running without its group, waiting to be promoted.
    Unpromoted,
}

/// The published status of a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResourceStatus {
    /// The resource's state.
    pub health: ResourceHealth,
    /// When it entered that state.
    pub since: Instant,
    /// The number of recent restarts.
    pub restarts: u32,
    /// Changes at each start.
    pub run: u64,
    /// How a failure would be detected.
    pub means: String,
    /// The time and reason of the last failure.
    pub last: Option<(Instant, String)>,
    /// Each check's last result, and whether it passed.
    pub checks: Vec<(String, bool)>,
    /// The details of each check.
    pub check_details: Vec<CheckStatus>,
    /// The grace period for failed checks after a start; `None` if its checks should not run.
    pub checks_patience: Option<Duration>,
    /// The message ids and arguments of its texts, except those of checks.
    pub messages: MessageTable,
}

/// The status of one check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CheckStatus {
    /// The description of the check.
    pub kind: String,
    /// The description with the last result.
    pub message: Message,
    /// The last response times in microseconds, oldest first; `None` for a failure.
    pub times_us: Vec<Option<u32>>,
    /// When the server's certificate expires, in seconds since 1970.
    pub certificate_expires: Option<i64>,
}

/// A worker's update of a resource's status.
pub struct ResourceNote {
    /// The resource's state.
    pub health: ResourceHealth,
    /// Changes at each start.
    pub run: u64,
    /// The number of recent restarts.
    pub restarts: u32,
    /// How a failure would be detected.
    pub means: Message,
    /// See [`ResourceStatus::checks_patience`].
    pub checks_patience: Option<Duration>,
}

impl ResourceStatus {
    /// Whether the resource's group runs on this node.
    pub fn is_up(&self) -> bool {
        matches!(
            self.health,
            ResourceHealth::Runs
                | ResourceHealth::Failed(_)
                | ResourceHealth::LeftAlone(_)
                | ResourceHealth::Unknown(_)
        )
    }
}

/// The status of all resources, written by the groups' workers and read by the control socket's
/// thread.
#[derive(Clone, Debug, Default)]
pub struct ResourceTable {
    rows: Arc<Mutex<Vec<Vec<ResourceStatus>>>>,
    /// The [full names](latido_config::Resource::full_name), which may contain secrets.
    full_names: Arc<[Vec<String>]>,
    /// Where the processes of each resource are, by the indices of its group and itself.
    processes: Arc<Mutex<BTreeMap<(usize, usize), ProcessPlaces>>>,
    /// The translated connections of released addresses, which conntrack no longer has.
    ended: Arc<Mutex<Vec<TranslatedTcp>>>,
}

/// The control groups of a resource, and the ids of its processes elsewhere.
pub type ProcessPlaces = (Vec<Family>, Vec<i32>);

impl ResourceTable {
    /// The ids of the processes of a group's resources, as far as they are known.
    pub fn processes(&self, group: usize) -> Vec<i32> {
        let known = lock(&self.processes).clone();
        let own = known.into_iter().filter(|(place, _)| place.0 == group).map(|(_, it)| it);
        own.flat_map(|(families, others)| {
            Vec::from_iter(families.iter().flat_map(Family::processes).chain(others))
        })
        .collect()
    }

    /// Takes the translated connections that were ended since the last call.
    pub fn take_ended(&self) -> Vec<TranslatedTcp> {
        std::mem::take(&mut lock(&self.ended))
    }

    /// Keeps the connections that were ended when these addresses were released.
    pub fn note_ended(&self, addresses: &[IpAddr], connections: Vec<TranslatedTcp>) {
        let mut ended = lock(&self.ended);
        ended.retain(|it| !addresses.contains(&it.ends.local.ip()));
        let room = latido_api::tickle::CONNECTIONS_MAX.saturating_sub(ended.len());
        ended.extend(connections.into_iter().take(room));
    }

    /// Records where the processes of a resource are.
    pub fn note_processes(&self, place: (usize, usize), places: ProcessPlaces) {
        lock(&self.processes).insert(place, places);
    }

    /// A table in which no resource has been queried yet.
    pub fn new(groups: &[GroupConfig]) -> ResourceTable {
        let rows = |group: &GroupConfig| vec![ResourceStatus::default(); group.resources.len()];
        let names = |group: &GroupConfig| group.resources.iter().map(Resource::full_name).collect();
        ResourceTable {
            rows: Arc::new(Mutex::new(groups.iter().map(rows).collect())),
            full_names: groups.iter().map(names).collect(),
            processes: Arc::default(),
            ended: Arc::default(),
        }
    }

    /// Whether `name` is a resource's name with all arguments, as in the configuration.
    pub fn has_full_name(&self, (group, resource): (usize, usize), name: &str) -> bool {
        self.full_names
            .get(group)
            .and_then(|names| names.get(resource))
            .is_some_and(|it| it == name)
    }

    /// The status of a group's resources, in their order.
    pub fn of(&self, group: usize) -> Vec<ResourceStatus> {
        lock(&self.rows).get(group).cloned().unwrap_or_default()
    }

    /// Whether one of a group's resources is stopped, so that the group does not run here.
    pub fn has_stopped(&self, group: usize) -> bool {
        self.of(group).iter().any(|resource| resource.health == ResourceHealth::Stopped)
    }

    fn change(&self, (group, resource): (usize, usize), change: impl FnOnce(&mut ResourceStatus)) {
        lock(&self.rows).get_mut(group).and_then(|group| group.get_mut(resource)).map(change);
    }

    /// Records what a worker knows about a resource.
    pub fn note(&self, place: (usize, usize), note: ResourceNote) {
        self.change(place, |known| {
            if std::mem::discriminant(&known.health) != std::mem::discriminant(&note.health) {
                known.since = clock::now();
            }
            if note.health == ResourceHealth::Stopped {
                (known.checks, known.check_details) = (Vec::new(), Vec::new());
            }
            (known.health, known.run, known.restarts) = (note.health, note.run, note.restarts);
            known.means = known.messages.add(&note.means);
            known.checks_patience = note.checks_patience;
        });
    }

    /// Records why a resource has failed or cannot be monitored. Returns the text for its
    /// [`ResourceHealth`].
    pub fn explain(&self, place: (usize, usize), why: &Message, failed: bool) -> String {
        self.change(place, |known| {
            if failed {
                known.last = Some((clock::now(), why.to_string()));
            }
            let last = known.last.iter().map(|(_, last)| last);
            let used = last.chain([&known.means]).map(|text| known.messages.get(text));
            let mut messages = MessageTable::default();
            messages.add_all(&[why.clone()].into_iter().chain(used).collect::<Vec<_>>());
            known.messages = messages;
        });
        why.to_string()
    }

    /// Records a new run, so that the results of checks already under way are discarded.
    pub fn note_run(&self, place: (usize, usize), run: u64) {
        self.change(place, |known| known.run = run);
    }

    /// Clears the failure history.
    pub fn clear(&self, place: (usize, usize)) {
        self.change(place, |known| (known.last, known.restarts) = (None, 0));
    }

    /// Records a check's result with its new response times.
    pub fn note_check(&self, place: (usize, usize), check: usize, mut news: CheckStatus, ok: bool) {
        self.change(place, |known| {
            if known.checks.len() <= check {
                known.checks.resize(check + 1, (String::new(), true));
                known.check_details.resize(check + 1, CheckStatus::default());
            }
            known.checks[check] = (news.message.to_string(), ok);
            let before = std::mem::take(&mut known.check_details[check]);
            news.times_us.splice(..0, before.times_us);
            news.times_us.drain(..news.times_us.len().saturating_sub(TIMES));
            news.certificate_expires = news.certificate_expires.or(before.certificate_expires);
            known.check_details[check] = news;
        });
    }

    /// Resets a group's entries for a new list of resources.
    pub fn resize(&self, group: usize, resources: usize) {
        if let Some(known) = lock(&self.rows).get_mut(group) {
            known.clear();
            known.resize(resources, ResourceStatus::default());
        }
    }
}
