//! The periodic inspection of containers: images that differ from the owner's, data that would not
//! move with its group, and containers that run without their service.
use crate::compose::{ComposeSurvey, ComposeSurveyor};
use crate::image_note::{IMAGES_MAX, ImageNote};
use crate::releases::{KnownReleases, LastReleases, LocalReleases, ReleasesFile};
use crate::strays::StraySearch;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::problems::ProblemKind;
use latido_config::NodeConfig;
use latido_core::Cluster;
use latido_core::id::NodeId;
use latido_core::observations::Observation;
use latido_core::shared::{PiecePlace, SharedTopic};
use latido_driver::state::Observer;
use latido_driver::state::SensorEvent;
use latido_driver::state::log_readiness;
use latido_driver::state::{Defects, Observations, ResourceStatus, ResourceTable};
use latido_driver::{KindFindings, KindSensor, SensorContext};
use latido_messages::{Message, ids, msg};
use latido_platform::mailbox::Sender;
use latido_platform::thread::lock;
use latido_platform::threads;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Interval between queries of the container runtime, such as Docker.
pub(crate) const INTERVAL: Duration = Duration::from_secs(15);
/// Interval between comparisons with the owner's notes.
const TURN: Duration = Duration::from_secs(1);

const OBSERVER: Observer = Observer::Kind(crate::driver::WORD);

/// The results, by the index of the group.
#[derive(Default)]
struct ContainerFindings {
    images: Mutex<LastReleases>,
    /// Since this engine started, a peer has announced a running release or a newer one.
    must_compare: AtomicBool,
    warnings: Mutex<BTreeMap<usize, Vec<Message>>>,
    missed_deployments: Mutex<BTreeMap<usize, Vec<Message>>>,
    /// The groups whose release an administrator has just accepted.
    accepted: Mutex<BTreeSet<usize>>,
    starts: Mutex<BTreeMap<usize, ContainerStart>>,
}

/// What a start of one group's containers would be like on this node.
#[derive(Clone, Debug, Default)]
struct ContainerStart {
    /// The key and a hash of each image.
    images: Vec<(u32, u32)>,
    ports: Vec<std::net::SocketAddr>,
    has_obstacles: bool,
    has_chains: Option<bool>,
}

impl ContainerFindings {
    fn differs(&self, own: &ImageNote) -> bool {
        lock(&self.images).of(own.key).is_some_and(|last| !last.matches(own))
    }
}

/// The engine's view of the inspection.
pub(crate) struct ContainerSensor {
    groups: Vec<String>,
    findings: Arc<ContainerFindings>,
    strays: StraySearch,
}

impl KindSensor for ContainerSensor {
    /// Stores a peer's note. If the lock is busy, the note is dropped: it will be sent again.
    fn observe_frame(&self, cluster: &Cluster, from: NodeId) {
        let piece = cluster.shared_by(from, SharedTopic::Images);
        let Some(Ok(note)) = piece.map(postcard::from_bytes::<ImageNote>) else { return };
        let is_newer = self.findings.images.try_lock().is_ok_and(|mut all| all.learn(note));
        self.findings.must_compare.fetch_or(is_newer || note.is_running, Ordering::Relaxed);
    }

    fn inspect(&self) {
        self.strays.turn();
    }

    fn find(&self, group: usize, to: &mut KindFindings) {
        let (all, Some(name)) = (&self.findings, self.groups.get(group)) else { return };
        let missed = lock(&all.missed_deployments).get(&group).cloned().unwrap_or_default();
        to.problems.extend(ProblemKind::ContainerRelease.each(name, missed));
        to.warnings.extend(lock(&all.warnings).get(&group).cloned().unwrap_or_default());
        to.strays.extend(self.strays.of(group));
        if let Some(start) = lock(&all.starts).get(&group) {
            to.parts.extend(&start.images);
            to.ports.extend(&start.ports);
            to.would_not_start |= start.has_obstacles;
            to.has_chains = start.has_chains;
        }
    }

    fn clear(&self, group: usize) {
        lock(&self.findings.accepted).insert(group);
    }
}

/// A `compose` resource that this node may run.
struct SurveyedResource {
    /// The indices of the group and the resource.
    place: (usize, usize),
    /// Which start of the resource was running here at the last survey, if any.
    run: Option<u64>,
    survey: ComposeSurvey,
    next: Instant,
}

struct ContainerInspection {
    config: NodeConfig,
    node: String,
    findings: Arc<ContainerFindings>,
    board: ResourceTable,
    observations: Observations,
    defects: Defects,
    events: Sender<SensorEvent>,
    surveyor: ComposeSurveyor,
    resources: Vec<SurveyedResource>,
    announced: Vec<ImageNote>,
    local: LocalReleases,
    releases: ReleasesFile,
}

/// Starts the thread, if this node may run a `compose` resource.
///
/// # Errors
/// The thread cannot be started.
pub(crate) fn start(cx: &SensorContext<'_>) -> std::io::Result<ContainerSensor> {
    let (config, me, findings) = (cx.config, cx.me, Arc::<ContainerFindings>::default());
    let groups = config.groups.iter().map(|group| group.name.clone()).collect();
    let sensor =
        ContainerSensor { groups, findings: findings.clone(), strays: StraySearch::new(cx) };
    let mut resources = Vec::new();
    for (index, group) in config.groups.iter().enumerate().filter(|it| it.1.prefer.contains(&me)) {
        let own = group.resources.iter().enumerate().filter(|it| it.1.compose().is_some());
        resources.extend(own.map(|(resource, _)| SurveyedResource {
            place: (index, resource),
            run: None,
            survey: ComposeSurvey::default(),
            next: Instant::now(),
        }));
    }
    if resources.is_empty() {
        return Ok(sensor);
    }
    let releases = ReleasesFile::open(cx.state_dir, &config.cluster, &config.nodes[me]);
    *lock(&findings.images) =
        LastReleases::new(&releases.saved().images, IMAGES_MAX * config.nodes.len());
    let mut inspection = ContainerInspection {
        config: config.clone(),
        node: config.nodes[me].clone(),
        findings,
        board: cx.resources.clone(),
        observations: cx.observations.clone(),
        defects: cx.defects.clone(),
        events: cx.events.clone(),
        surveyor: ComposeSurveyor::default(),
        resources,
        announced: Vec::new(),
        local: releases.saved().local.clone(),
        releases,
    };
    inspection.announce(inspection.releases.saved().images.clone());
    let guard = guard_first_survey(&inspection)?;
    let run = move || {
        inspection.survey();
        guard();
        loop {
            inspection.survey();
            let notes = inspection.update_releases();
            inspection.announce(notes);
            (0..inspection.config.groups.len()).for_each(|group| inspection.publish(group));
            inspection.save_releases();
            std::thread::sleep(TURN);
        }
    };
    threads::CONTAINERS.start(run).map(|_| sensor)
}

/// Keeps this node from getting a running group, or one whose images were different, until the
/// returned function is called. After a boot, the first survey can take longer than
/// `failback_delay`.
fn guard_first_survey(inspection: &ContainerInspection) -> std::io::Result<impl FnOnce() + use<>> {
    let observations = inspection.observations.clone();
    let findings = inspection.findings.clone();
    let board = inspection.board.clone();
    let differing = &inspection.releases.saved().differing;
    let has_differed = |group: usize| differing.contains(&inspection.config.groups[group].name);
    let groups = inspection.resources.iter().map(|it| (it.place.0, has_differed(it.place.0)));
    let groups: Vec<(usize, bool)> = groups.collect();
    let guard = move || {
        let must_compare = findings.must_compare.load(Ordering::Relaxed);
        for (group, has_differed) in &groups {
            let is_up = board.of(*group).iter().any(ResourceStatus::is_up);
            let waits = (must_compare || *has_differed) && !is_up;
            let why = Vec::from_iter(waits.then(|| msg!(compose_not_compared)));
            observations.set(*group, (Observation::NotReady, OBSERVER), why);
        }
    };
    guard();
    let (done, wait) = channel::<()>();
    let thread = threads::FIRST_SURVEY.start(move || {
        while wait.recv_timeout(TURN / 10) == Err(RecvTimeoutError::Timeout) {
            guard();
        }
    })?;
    Ok(move || {
        drop(done);
        let _ = thread.join();
    })
}

impl ContainerInspection {
    fn survey(&mut self) {
        for one in &mut self.resources {
            let known = self.board.of(one.place.0).into_iter().nth(one.place.1);
            let run = known.filter(ResourceStatus::is_up).map(|it| it.run);
            if run != one.run || Instant::now() >= one.next {
                one.survey = self.surveyor.survey(&self.config, one.place, run.is_some());
                let pause = if one.survey.obstacles.is_empty() { INTERVAL } else { INTERVAL / 3 };
                (one.run, one.next) = (run, Instant::now() + pause);
            }
        }
    }

    /// Records what runs here. Returns those notes, and then the last ones of the other services.
    fn update_releases(&mut self) -> Vec<ImageNote> {
        let findings = &self.findings;
        let mut last = lock(&findings.images);
        let surveys = || self.resources.iter().map(|it| &it.survey);
        let mut notes = Vec::new();
        for running in surveys().flat_map(|it| &it.running) {
            let (before, note) = (last.of(running.key), last.run(*running));
            before.into_iter().for_each(|before| self.local.note_start(note, before));
            self.local.note_present(&note, &last);
            notes.push(note);
        }
        let accepted = std::mem::take(&mut *lock(&findings.accepted));
        for one in &self.resources {
            for (image, _) in &one.survey.images {
                self.local.note_present(image, &last);
                if accepted.contains(&one.place.0) {
                    self.local.accept(image.key);
                }
            }
        }
        self.local.forget_outdated(&last);
        // Omit removed services, unless a failed survey may have missed some.
        let is_current = |key| {
            let mut own = surveys().flat_map(|it| it.images.iter().chain(&it.file));
            own.any(|(note, _)| note.key == key) || surveys().any(|it| !it.obstacles.is_empty())
        };
        for known in last.all().iter().filter(|known| is_current(known.key)) {
            if notes.iter().all(|note| note.key != known.key) {
                notes.push(*known);
            }
        }
        notes
    }

    /// Sends these notes to the peers from now on.
    fn announce(&mut self, notes: Vec<ImageNote>) {
        if notes != self.announced {
            let count = notes.len().min(IMAGES_MAX) as u8; // at most 32
            let share = |index: u8| {
                let place = PiecePlace { topic: SharedTopic::Images, index, count };
                let note = notes.get(usize::from(index)).copied().unwrap_or_default();
                self.events.put(SensorEvent::share(place, &note))
            };
            // An empty list takes an input too.
            if (0..count.max(1)).all(share) {
                self.announced = notes;
            }
        }
    }

    fn save_releases(&mut self) {
        let findings = &self.findings;
        let differs = |one: &&SurveyedResource| {
            one.run.is_none() && one.survey.images.iter().any(|(note, _)| findings.differs(note))
        };
        let differing = self.resources.iter().filter(differs);
        let differing = differing.map(|it| self.config.groups[it.place.0].name.clone()).collect();
        let images = lock(&findings.images).all().to_vec();
        let known = KnownReleases { images, differing, local: self.local.clone() };
        self.releases.save(known, &self.defects);
    }

    fn publish(&self, index: usize) {
        let (group, findings) = (&self.config.groups[index], &self.findings);
        let (mut obstacles, mut warnings, mut missed) = (Vec::new(), Vec::new(), Vec::new());
        let mut start = ContainerStart::default();
        for one in self.resources.iter().filter(|it| it.place.0 == index) {
            let (survey, label) = (&one.survey, &group.resources[one.place.1].name);
            let hash = |note: &ImageNote| latido_config::name_hash(&format!("{:?}", note.marks));
            start.images.extend(survey.images.iter().map(|(note, _)| (note.key, hash(note))));
            start.ports.extend(&survey.ports);
            start.has_chains = start.has_chains.or(survey.has_chains);
            start.has_obstacles |= !survey.obstacles.is_empty();
            let labelled = |text: &Message| msg!(labelled, label, text);
            let differs = |(note, _): &&(ImageNote, Message)| findings.differs(note);
            let images = survey.images.iter().filter(differs).map(|it| &it.1);
            // On the owner these are only warnings, since they affect just the next start.
            let list = if one.run.is_some() { &mut warnings } else { &mut obstacles };
            list.extend(survey.obstacles.iter().chain(images).map(labelled));
            let file = survey.file.iter().filter(differs).map(|it| &it.1);
            warnings.extend(survey.warnings.iter().chain(file).map(labelled));
            if survey.images.iter().any(|(note, _)| self.local.has_missed(note.key)) {
                let (group, node) = (&group.name, &self.node);
                missed.push(msg!(compose_missed_deployment, node, group, label));
            }
            let is_cut_off = self.announced.get(IMAGES_MAX).is_some_and(|it| it.is_running);
            if !survey.running.is_empty() && is_cut_off {
                warnings.push(labelled(&msg!(compose_too_many, most = IMAGES_MAX)));
            }
        }
        lock(&findings.starts).insert(index, start);
        let what = (Observation::NotReady, OBSERVER);
        let mut before = self.observations.set(index, what, obstacles.clone());
        // A takeover ends the obstacles without removing their cause.
        let is_running = self.resources.iter().any(|it| it.place.0 == index && it.run.is_some());
        before.retain(|why| {
            !why.is(ids::compose_not_compared) && (!is_running || obstacles.contains(why))
        });
        log_readiness(&group.name, &before, &obstacles);
        for (all, now) in [(&findings.warnings, warnings), (&findings.missed_deployments, missed)] {
            let before = lock(all).insert(index, now.clone()).unwrap_or_default();
            for warning in now.iter().filter(|it| !before.contains(it)) {
                log_event(Level::Warning, &group.name, warning);
            }
        }
    }
}
