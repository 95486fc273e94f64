//! A witness's status and reloads. The slow parts run in the caller's thread.
use super::WitnessLoader;
use super::event_loop::FleetJob;
use super::fleet::Fleet;
use super::network::WitnessNetwork;
use latido_api::witness::{
    HandOver, SeatReport, SeatUpdate, SiteReport, SiteState, WitnessReloaded, WitnessReport,
};
use latido_config::{Diagnostic, RefusedCluster, ServedCluster, Severity, WitnessConfig, log_all};
use latido_core::id::Incarnation;
use latido_core::time::Instant;
use latido_platform::mailbox::Sender;
use latido_platform::thread::lock;
use log::{error, info, warn};
use std::sync::mpsc::{self, channel};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

/// Maximum number of clusters in one job for the event loop.
const CHUNK: usize = 32;
/// Maximum number of refused files that a reload reports individually.
const ERRORS_MAX: usize = 20;
/// How long a stop waits for etcd.
const RELEASE: Duration = Duration::from_secs(4);

pub(super) struct WitnessControl {
    load: WitnessLoader,
    jobs: Sender<FleetJob>,
    /// The configuration without its clusters.
    pub(super) settings: Mutex<WitnessConfig>,
    /// Held while the event loop's clusters are read or changed.
    loaded: Mutex<LoadedClusters>,
    pub(super) seat: Mutex<SeatReport>,
    pub(super) metrics_error: Mutex<Option<String>>,
    /// The incarnation under which the last witness on this machine had the seat, and when.
    pub(super) predecessor: OnceLock<(Incarnation, Instant)>,
    /// The state for the companion to hand over, and the channel for the result.
    pub(super) stopping: Mutex<Option<(HandOver, mpsc::Sender<bool>)>>,
}

/// The served clusters and the refused ones, each ordered by name.
struct LoadedClusters {
    served: Vec<Arc<ServedCluster>>,
    refused: Vec<RefusedCluster>,
    reload_error: Option<String>,
}

impl LoadedClusters {
    fn take_from(config: &mut WitnessConfig) -> LoadedClusters {
        let mut served: Vec<_> =
            std::mem::take(&mut config.clusters).into_iter().map(Arc::new).collect();
        served.sort_by(|one, other| one.cluster.cmp(&other.cluster));
        let mut refused = std::mem::take(&mut config.refused);
        refused.sort_by(|one, other| one.cluster.cmp(&other.cluster));
        LoadedClusters { served, refused, reload_error: None }
    }

    fn place(&self, name: &str) -> Result<usize, usize> {
        self.served.binary_search_by(|known| known.cluster.as_str().cmp(name))
    }

    fn refusal(&self, name: &str) -> Option<String> {
        let place = self.refused.binary_search_by(|known| known.cluster.as_str().cmp(name));
        Some(self.refused[place.ok()?].why.to_string())
    }

    /// Logs and returns the errors of the refused files.
    fn errors(&self) -> Vec<String> {
        let line = |RefusedCluster { cluster, why }: &RefusedCluster| match self.place(cluster) {
            Ok(_) => format!("cluster {cluster} keeps its previous keys: {why}"),
            Err(_) => format!("cluster {cluster} is not served: {why}"),
        };
        let mut errors: Vec<String> = self.refused.iter().take(ERRORS_MAX).map(line).collect();
        if let more @ 1.. = self.refused.len() - errors.len() {
            errors.push(format!("{more} more files are refused: see `latido witness status`"));
        }
        errors.iter().for_each(|line| error!("{line}"));
        errors
    }
}

impl WitnessControl {
    /// Creates the control state, and gives `fleet` its clusters.
    pub(super) fn new(
        mut config: WitnessConfig,
        load: WitnessLoader,
        jobs: Sender<FleetJob>,
        fleet: &mut Fleet,
    ) -> WitnessControl {
        let loaded = LoadedClusters::take_from(&mut config);
        loaded.errors();
        loaded.served.iter().for_each(|cluster| fleet.put(cluster.clone()));
        let (seat, metrics_error, predecessor, stopping) = Default::default();
        let (settings, loaded) = (Mutex::new(config), Mutex::new(loaded));
        WitnessControl { load, jobs, settings, loaded, seat, metrics_error, predecessor, stopping }
    }

    /// Runs `job` in the event loop and waits for it. The result is empty if the loop has ended.
    fn in_loop<T: Default + Send + 'static>(
        &self,
        job: impl FnOnce(&mut Fleet, &WitnessNetwork) -> T + Send + 'static,
    ) -> T {
        let (sender, result) = channel();
        self.jobs.put(Box::new(move |fleet, network| _ = sender.send(job(fleet, network))));
        result.recv().unwrap_or_default()
    }

    /// Returns the number of clusters that are reached.
    pub(super) fn update_seat(&self, update: SeatUpdate) -> usize {
        let SeatUpdate { permit, report, votes, released, .. } = update;
        *lock(&self.seat) = report;
        if let Some(released) = released {
            lock(&self.stopping).take().iter().for_each(|(_, done)| _ = done.send(released));
        }
        self.in_loop(move |fleet, _| {
            fleet.permit(permit, votes);
            fleet.reached()
        })
    }

    /// Has the companion release the seat, and waits for that.
    pub(super) fn release_seat(&self, hand_over: HandOver) {
        let (done, outcome) = channel();
        *lock(&self.stopping) = Some((hand_over, done));
        match outcome.recv_timeout(RELEASE) {
            Ok(true) => info!("the seat is released: the next holder continues with these votes"),
            _ => warn!("cannot release the seat: another candidate votes in about 40 s"),
        }
    }

    pub(super) fn status(&self) -> WitnessReport {
        let loaded = lock(&self.loaded);
        let mut clusters = Vec::with_capacity(loaded.served.len());
        for first in (0..loaded.served.len()).step_by(CHUNK) {
            clusters.extend(self.in_loop(move |fleet, _| fleet.site_reports(first..first + CHUNK)));
        }
        for refused in loaded.refused.iter().filter(|it| loaded.place(&it.cluster).is_err()) {
            let (name, state) = (refused.cluster.clone(), SiteState::Refused);
            clusters.push(SiteReport { name, state, ..SiteReport::default() });
        }
        for site in &mut clusters {
            site.error = loaded.refusal(&site.name);
            if site.error.is_some() {
                site.state = site.state.min(SiteState::StaleKeys);
            }
        }
        clusters.sort_by(|a, b| (a.state, &a.name).cmp(&(b.state, &b.name)));
        let report = self.in_loop(|fleet, network| fleet.report(network));
        let (settings, seat) = (lock(&self.settings), lock(&self.seat).clone());
        WitnessReport {
            schema: 1,
            name: settings.name.clone(),
            seat: settings.etcd.as_ref().map(|it| SeatReport { name: it.seat.clone(), ..seat }),
            reload_error: loaded.reload_error.clone(),
            metrics_error: lock(&self.metrics_error).clone(),
            clusters,
            ..report
        }
    }

    pub(super) fn reload(&self) -> WitnessReloaded {
        let mut config = match self.read() {
            Ok(config) => config,
            Err(why) => {
                error!("reload refused, nothing was changed: {why}");
                lock(&self.loaded).reload_error = Some(why.clone());
                let summary = "nothing was changed".to_owned();
                return WitnessReloaded { summary, errors: vec![why] };
            }
        };
        let mut new = LoadedClusters::take_from(&mut config);
        *lock(&self.settings) = config;
        let mut old = lock(&self.loaded);
        let (mut changed, mut removed) = (Vec::new(), Vec::new());
        for cluster in &old.served {
            match new.place(&cluster.cluster) {
                Ok(place) if new.served[place] == *cluster => new.served[place] = cluster.clone(),
                Ok(place) => match self.locks_out(&new.served[place]) {
                    None => changed.push(new.served[place].clone()),
                    Some(refused) => {
                        new.served[place] = cluster.clone();
                        let at = new.refused.partition_point(|it| it.cluster < refused.cluster);
                        new.refused.insert(at, refused);
                    }
                },
                Err(place) if new.refusal(&cluster.cluster).is_some() => {
                    new.served.insert(place, cluster.clone());
                }
                Err(_) => removed.push(cluster.clone()),
            }
        }
        let added = new.served.iter().filter(|it| old.place(&it.cluster).is_err());
        let added: Vec<_> = added.cloned().collect();
        let summary = format!(
            "reloaded: {} added, {} changed, {} removed; clusters served: {}",
            self.apply(&added, Fleet::put),
            self.apply(&changed, Fleet::put),
            self.apply(&removed, |fleet, cluster| fleet.remove(&cluster.cluster)),
            new.served.len()
        );
        self.in_loop(|fleet, _| fleet.forget_unknown_senders());
        info!("{summary}");
        *old = new;
        WitnessReloaded { summary, errors: old.errors() }
    }

    /// Refuses a changed key file that would lock out a node.
    fn locks_out(&self, new: &Arc<ServedCluster>) -> Option<RefusedCluster> {
        let asked = new.clone();
        let number = self.in_loop(move |fleet, _| fleet.needed_key(&asked))?;
        let message = format!("a node is using key {number}, which is missing or different here");
        let fix = "install the right file, or change the nodes first and reload 10 s later; to \
                    revoke the key, remove the cluster and add it again";
        let why = Diagnostic::whole(Severity::Error, &new.file, &message, fix);
        Some(RefusedCluster { cluster: new.cluster.clone(), why })
    }

    /// Applies `change` to each of `clusters` in the event loop. Returns their count as text, with
    /// their names if there are at most five.
    fn apply(
        &self,
        clusters: &[Arc<ServedCluster>],
        change: fn(&mut Fleet, Arc<ServedCluster>),
    ) -> String {
        for chunk in clusters.chunks(CHUNK).map(<[_]>::to_vec) {
            self.in_loop(move |fleet, _| chunk.into_iter().for_each(|it| change(fleet, it)));
        }
        let names: Vec<&str> = clusters.iter().map(|served| &*served.cluster).collect();
        match names.len() {
            count @ 1..=5 => format!("{count} ({})", names.join(", ")),
            count => count.to_string(),
        }
    }

    /// Reads the configuration, and refuses it if it cannot be applied.
    fn read(&self) -> Result<WitnessConfig, String> {
        let (config, diagnostics) = (self.load)();
        if let Some(first) = diagnostics.iter().find(|found| found.is_error()) {
            return Err(first.to_string());
        }
        log_all(&diagnostics);
        let new = config?;
        let is_empty = new.clusters.is_empty() && new.refused.is_empty();
        if is_empty && lock(&self.loaded).served.len() > 1 {
            let why = "all key files are gone: restore them, or restart the witness to confirm it";
            return Err(why.to_owned());
        }
        let old = lock(&self.settings);
        let seat = |config: &WitnessConfig| config.etcd.as_ref().map(|etcd| etcd.seat.clone());
        let fixed = [
            ("`name`", old.name != new.name),
            ("[[link]]", old.links != new.links),
            ("`listen`", old.listen != new.listen),
            ("[metrics]", old.metrics != new.metrics),
            ("the seat in [etcd]", seat(&old) != seat(&new)),
        ];
        match fixed.iter().find(|(_, changed)| *changed) {
            Some((what, _)) => {
                Err(format!("{what} has changed: restart the witness, or undo that"))
            }
            None => Ok(new),
        }
    }
}
