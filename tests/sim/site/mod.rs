//! The enumeration of faults at a small site: a pair under `assume-dead`, a router, and a client on
//! each side. Its one group has files or a disk.
//!
//! It tries every sequence of a few faults and their repairs (`faults.rs`), and judges each by what
//! has really happened (`judge.rs`). After most events the site runs until it has settled. Settled
//! states that look the same are explored once. A sequence may also have hasty events, which follow
//! their predecessor at once or in the middle of a takeover.
mod faults;
mod judge;
mod router;

use crate::disk::{SimCard, SimDisks};
use crate::fault::Fault;
use crate::last_writer::SimRecord;
use crate::setup::Setup;
use crate::world::{Violation, World};
use faults::{MachineFault, SiteEvent, SiteFault};
use judge::SiteTruth;
use latido_core::id::LinkSet;
use router::SimQueries;
use std::collections::{BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::ControlFlow;
use std::rc::Rc;

const SECOND: u64 = 1_000_000;
/// The threads around the core act this often, in µs.
const TICK: u64 = SECOND / 10;
/// This is longer than the copy's `lag`, and than every timer of the proofs.
const SETTLING: u64 = 12 * SECOND;
/// The times after which a hasty event follows: at once, just before `dead`, and just after it.
const HASTE: [u64; 3] = [0, 7 * TICK, 14 * TICK];

/// The data of the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SiteData {
    /// `[[sync]]`.
    Files,
    /// A volume.
    Disk,
}

/// The network of the site. The data is replicated over the LAN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SiteLayout {
    /// A LAN with a router.
    Lan,
    /// The same with a serial cable.
    Serial,
    /// A LAN without a router.
    NoRouter,
}

/// What is searched.
#[derive(Clone, Copy, Debug)]
pub struct SiteBounds {
    /// The group's data.
    pub data: SiteData,
    /// The network.
    pub layout: SiteLayout,
    /// The number of faults in a sequence. Each has its repair.
    pub faults: u8,
    /// The number of hasty events in a sequence.
    pub hasty: u8,
}

/// The size of a search.
#[derive(Clone, Copy, Debug, Default)]
pub struct SiteCounts {
    /// The events that were tried.
    pub events: u64,
    /// The different settled states.
    pub states: usize,
    /// Those among them in one of the cases that two nodes cannot tell apart.
    pub blind: u64,
}

#[derive(Clone)]
struct PairSite {
    world: World,
    /// What is left of the bounds.
    bounds: SiteBounds,
    /// `None` with files.
    disks: Option<SimDisks>,
    /// The faults that are not repaired yet, oldest first.
    faults: Vec<SiteFault>,
    /// An old image of each node, from a time when it was the last to write.
    images: [(SimCard, SimRecord); 2],
    queries: [SimQueries; 2],
    truth: SiteTruth,
    /// The events so far, each with the time until the next.
    story: Vec<(SiteEvent, u64)>,
}

impl PairSite {
    /// A pair that has served for a while, and whose images were taken earlier.
    fn new(bounds: SiteBounds) -> Result<PairSite, Violation> {
        let has_cable = bounds.layout == SiteLayout::Serial;
        let mut world = World::new(Setup {
            links: 1 + usize::from(has_cable),
            cables: if has_cable { LinkSet(2) } else { LinkSet::EMPTY },
            interval: SECOND / 10,
            warn: SECOND / 2,
            dead: SECOND,
            ..Setup::default()
        });
        world.trace.quiet = true;
        if bounds.data == SiteData::Files {
            world.copy_files(true);
        }
        let disks = (bounds.data == SiteData::Disk).then(|| SimDisks::new(2 * SECOND));
        for node in [0, 1] {
            // A start waits for the disk's promotion.
            let service = world.service(node, 0);
            (service.start_takes, service.limit) =
                (if disks.is_some() { 3 * SECOND } else { TICK }, 4 * SECOND);
            world.apply(Fault::PowerOn(node));
        }
        let (images, queries, truth) = Default::default();
        let (faults, story) = (Vec::new(), Vec::new());
        let mut site = PairSite { world, bounds, disks, faults, images, queries, truth, story };
        site.run_for(SETTLING)?;
        for node in [1, 0] {
            let cut = SiteFault::Machine(1 - node, MachineFault::PowerCut);
            let off = SiteFault::Machine(node, MachineFault::PowerOff);
            site.play(SiteEvent::Fault(cut), SETTLING)?;
            site.play(SiteEvent::Fault(off), SETTLING)?;
            site.take_image(node);
            site.play(SiteEvent::Repair(off), 0)?;
            site.play(SiteEvent::Repair(cut), SETTLING)?;
        }
        // Each node has been the last writer since it was last switched off.
        for cut in [0, 1].map(|node| SiteFault::Machine(node, MachineFault::PowerCut)) {
            site.play(SiteEvent::Fault(cut), SETTLING)?;
            site.play(SiteEvent::Repair(cut), SETTLING)?;
        }
        site.story.clear();
        Ok(site)
    }

    /// Applies an event, and lets `pause` pass.
    fn play(&mut self, event: SiteEvent, pause: u64) -> Result<(), Violation> {
        self.story.push((event, pause));
        self.truth.note(event);
        self.apply(event);
        self.run_for(pause)?;
        if pause == SETTLING { self.judge_settled() } else { Ok(()) }
    }

    fn run_for(&mut self, span: u64) -> Result<(), Violation> {
        let end = self.world.now + span;
        while self.world.now < end {
            self.world.run_until(self.world.now + TICK)?;
            for node in [0, 1] {
                self.switch_power(node);
                self.ask_router(node);
            }
            if let Some(disks) = &mut self.disks {
                disks.step(&mut self.world);
            }
            self.judge_writes()?;
        }
        Ok(())
    }

    /// All that can be seen of a settled state.
    fn looks(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        let mut faults = self.faults.clone();
        // What a paused machine has queued depends on the order.
        if self.world.machines.iter().all(|machine| machine.suspended.is_none()) {
            faults.sort_unstable();
        }
        (faults, self.bounds.hasty).hash(&mut hasher);
        self.hash_truth(&mut hasher);
        for (node, machine) in self.world.machines.iter().enumerate() {
            (machine.on, machine.record).hash(&mut hasher);
            if let Some(engine) = &machine.engine {
                let (cluster, group) = (&engine.cluster, engine.cluster.status().groups[0]);
                let evidence = cluster.disks().first().map(|it| cluster.copy_standing(it).evidence);
                let files = group.copies.nodes[node].map(|copy| (copy.sure, copy.bar));
                let handicaps = group.health.nodes[node].handicaps;
                format!("{:?}", (group.local, evidence, files, handicaps)).hash(&mut hasher);
            }
        }
        hasher.finish()
    }

    /// Plays an event of the search, and counts it against the bounds.
    fn step(&mut self, event: SiteEvent, pause: u64) -> Result<(), Violation> {
        self.bounds.faults -= u8::from(matches!(event, SiteEvent::Fault(_)));
        self.bounds.hasty -= u8::from(pause != SETTLING);
        self.play(event, pause).map_err(|violation| self.explain(violation))
    }

    /// Each next event, with each pause that may follow it.
    fn next_steps(&self) -> Vec<(SiteEvent, u64)> {
        let hasty = HASTE.into_iter().filter(|_| self.bounds.hasty > 0);
        let pauses = [SETTLING].into_iter().chain(hasty);
        let steps = |event| pauses.clone().map(move |pause| (event, pause));
        self.next_events().into_iter().flat_map(steps).collect()
    }

    /// Queues the repairs first and the faults last, which keeps the queue sorted by their number.
    fn queue_steps(self, queue: &mut VecDeque<(Rc<PairSite>, (SiteEvent, u64))>) {
        let site = Rc::new(self);
        for step in site.next_steps() {
            match step.0 {
                SiteEvent::Repair(_) => queue.push_front((Rc::clone(&site), step)),
                SiteEvent::Fault(_) => queue.push_back((Rc::clone(&site), step)),
            }
        }
    }

    fn explain(&self, violation: Violation) -> Violation {
        let story = Vec::from_iter(self.story.iter().map(step_text)).join("; ");
        let SiteBounds { data, layout, .. } = self.bounds;
        let what = format!("{} ({data:?}, {layout:?}: {story})", violation.what);
        Violation { what, trace: format!("{}{:?}\n", violation.trace, self.disks) }
    }
}

fn step_text((event, pause): &(SiteEvent, u64)) -> String {
    format!("{event:?}, {} ms", pause / 1000)
}

/// Tries every sequence within the bounds, those with the fewest faults first. A violation ends its
/// sequence, and `report` says whether the search goes on.
pub fn search(
    bounds: SiteBounds,
    mut report: impl FnMut(Violation) -> ControlFlow<()>,
) -> SiteCounts {
    // The site's first days have faults too.
    let Ok(first) = PairSite::new(bounds).map_err(&mut report) else {
        return SiteCounts::default();
    };
    let (mut seen, mut counts) = (BTreeSet::from([first.looks()]), SiteCounts::default());
    let mut queue = VecDeque::new();
    first.queue_steps(&mut queue);
    while let Some((site, (event, pause))) = queue.pop_front() {
        let mut next = Rc::unwrap_or_clone(site);
        counts.events += 1;
        let mut verdict = next.step(event, pause);
        if verdict.is_ok() && pause == SETTLING {
            // An earlier visit had at least as many faults left.
            if !seen.insert(next.looks()) {
                continue;
            }
            counts.blind += u64::from(next.truth.is_blind);
            verdict = next.judge_order().map_err(|violation| next.explain(violation));
        }
        match verdict.map_err(&mut report) {
            Ok(()) => next.queue_steps(&mut queue),
            Err(ControlFlow::Continue(())) => {}
            Err(ControlFlow::Break(())) => break,
        }
    }
    SiteCounts { states: seen.len(), ..counts }
}

/// Plays one sequence, in the words in which a violation lists it.
///
/// # Errors
/// The [`Violation`] that it causes.
///
/// # Panics
/// If one of its steps is not possible.
pub fn replay(data: SiteData, layout: SiteLayout, story: &str) -> Result<(), Violation> {
    let mut site = PairSite::new(SiteBounds { data, layout, faults: u8::MAX, hasty: u8::MAX })?;
    for text in story.split(';').map(str::trim) {
        let step = site.next_steps().into_iter().find(|step| step_text(step) == text);
        let (event, pause) = step.unwrap_or_else(|| panic!("not a possible step: {text}"));
        site.step(event, pause)?;
    }
    site.judge_order().map_err(|violation| site.explain(violation))
}
