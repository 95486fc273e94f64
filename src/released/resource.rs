//! The released names of `latido::resource`, with wrappers for those that take a group.
use super::config::{GroupConfig, NodeConfig, Resource};
use latido_balance::Balancer;
use latido_core::health::LocalHealth;
use latido_core::id::{GroupId, JobId};
use latido_core::time::Instant;
use latido_platform::gate::{Cover, Ungated};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

pub use latido_resource::{JobResult, Orders, Roles, act, answer, described, read_on};

pub use latido_resource::{DataPhase as Moment, ResourceHealth as Health};

renamed! {
    Board = latido_resource::ResourceTable;
    Contest = latido_resource::AddressConflict;
    Report = latido_resource::JobResult;
    Known = latido_resource::ResourceStatus;
    Seen = latido_resource::CrmView;
    Trouble = latido_resource::RepeatedFailure;
    Who<'a> = latido_resource::NodeContext<'a>;
}

pub fn missing(config: &NodeConfig) -> Vec<String> {
    latido_resource::missing(&config.inner())
}

pub fn own_address(config: &NodeConfig) -> Result<Option<String>, String> {
    latido_resource::own_address(&config.inner())
}

pub fn refuse_own(config: &NodeConfig) -> Result<(), String> {
    latido_resource::refuse_own(&config.inner())
}

pub fn started_at_boot(config: &NodeConfig) -> Vec<(String, String)> {
    latido_resource::started_at_boot(&config.inner())
}

pub fn is_same(old: &Resource, new: &Resource) -> bool {
    latido_resource::is_same(&old.inner(), &new.inner())
}

pub fn processes_of(resource: &Resource) -> Option<(String, Option<String>)> {
    latido_resource::processes_of(&resource.inner())
}

fn inner_groups(groups: &[GroupConfig]) -> Vec<latido_config::GroupConfig> {
    groups.iter().map(GroupConfig::inner).collect()
}

pub struct Leftovers(Arc<latido_resource::Leftovers>);

impl Leftovers {
    pub fn new(
        left: Vec<GroupConfig>,
        keep: impl Fn(&[GroupConfig]) -> io::Result<()> + Send + Sync + 'static,
    ) -> Leftovers {
        Leftovers(Arc::new(latido_resource::Leftovers::new(inner_groups(&left), move |groups| {
            let copies: Result<Vec<_>, _> =
                groups.iter().cloned().map(GroupConfig::try_from).collect();
            keep(&copies.map_err(io::Error::other)?)
        })))
    }

    pub fn begin(&self, groups: Vec<GroupConfig>) -> io::Result<()> {
        self.0.begin(inner_groups(&groups))
    }

    pub fn has(&self, resource: &Resource) -> bool {
        self.0.has(&resource.inner())
    }

    pub fn settle(&self) {
        self.0.settle();
    }

    pub fn forget(&self, group: &str, stopped: impl Fn(&Resource) -> bool) {
        self.0.forget(group, |it| Resource::try_from(it.clone()).is_ok_and(|it| stopped(&it)));
    }
}

#[derive(Clone, Debug)]
pub struct Step {
    pub gone: Vec<bool>,
    pub next: GroupConfig,
    pub new: Vec<bool>,
}

#[derive(Clone)]
pub struct Parts(latido_resource::GroupChanger);

impl Parts {
    pub fn change(&self, steps: Vec<Step>) -> Result<Vec<String>, String> {
        let inner = |Step { gone, next, new }| latido_resource::GroupChange {
            gone,
            next: next.into(),
            new,
        };
        self.0.change(steps.into_iter().map(inner).collect())
    }

    pub fn take_back(&self) -> Result<(), String> {
        self.0.take_back()
    }
}

pub struct Resources(latido_resource::Resources);

impl Resources {
    pub fn new(
        groups: &[GroupConfig],
        who: Who<'_>,
        deadlines: Arc<[AtomicU64]>,
        report: impl Fn(JobResult) + Send + Sync + Clone + 'static,
    ) -> io::Result<Self> {
        Self::with_priority(groups, who, deadlines, report, None)
    }

    pub fn with_priority(
        groups: &[GroupConfig],
        who: Who<'_>,
        deadlines: Arc<[AtomicU64]>,
        report: impl Fn(JobResult) + Send + Sync + Clone + 'static,
        priority: Option<u8>,
    ) -> io::Result<Self> {
        let groups = inner_groups(groups);
        latido_resource::Resources::with_priority(&groups, who, deadlines, report, priority)
            .map(Self)
    }

    pub fn parts(&self) -> Parts {
        Parts(self.0.parts())
    }

    pub fn clear_up(&self, leftovers: &Arc<Leftovers>) {
        self.0.clear_up(&leftovers.0);
    }

    pub fn shutdown(self) {
        self.0.shutdown();
    }

    fn inner(&self) -> &latido_resource::Resources {
        &self.0
    }

    forward! {
        fn orders(&self) -> Orders;
        fn board(&self) -> Board;
        fn start(&self, group: GroupId, job: JobId);
        fn stop(&self, group: GroupId, job: JobId);
        fn probe(&self, group: GroupId, job: JobId);
        fn announce(&self, group: GroupId);
        fn set_heard(&self, heard: bool);
        fn set_lease(&self, group: GroupId, until: Option<Instant>);
        fn wait_for(&self, cover: Cover);
        fn trust_gate(&self, ungated: &Ungated);
        fn keep_output(&self, dir: &Path);
        fn balance_with(&self, balancer: Arc<Balancer>);
        fn cut_off(&self);
        fn tell_scripts(&self, environment: &[(String, String)]);
        fn tell_contests(&self, listener: impl Fn(Contest) + Send + Sync + 'static);
        fn tell_troubles(&self, listener: impl Fn(Trouble) + Send + Sync + 'static);
        fn tell_health(&self, listener: impl Fn(GroupId, LocalHealth) + Send + Sync + 'static);
        fn tell_carrier(
            &self,
            carrier: impl Fn(&str, Moment, Duration, &dyn Fn() -> bool) + Send + Sync + 'static
        );
    }
}
