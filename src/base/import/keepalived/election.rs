//! The conversion of priorities and weights to equivalent `prefer`, `failback` and `track`.
//!
//! For each pair of nodes and each combination of tracker results, this compares whether a standby
//! preempts a live owner under keepalived and under Latido. Unweighted trackers exclude a node in
//! both, so they need no comparison. A set of trackers is a bit mask: bit N is the instance's Nth
//! weighted tracker.
use super::instance::{ADDRESS_OWNER, VrrpInstance};
use super::tables::NodeTable;
use super::trackers::VrrpTracker;

/// The Latido settings that correspond to a VRRP election.
#[derive(Default, PartialEq)]
pub(super) struct ElectionOutcome {
    pub(super) prefer: Vec<String>,
    pub(super) fails_back: bool,
    /// The weighted trackers that can move the group.
    movers: Vec<String>,
}

struct VrrpCandidate<'r, 'a> {
    instance: &'r VrrpInstance<'a>,
    weighted: Vec<&'r VrrpTracker<'a>>,
    /// The effective priorities, indexed by the bit mask of failing weighted trackers.
    priorities: Vec<u32>,
    /// The bit mask of the weighted trackers that can change the owner.
    movers: usize,
}

/// Returns the priority of an instance while the weighted trackers in the bit mask `failing` fail.
pub(super) fn priority(instance: &VrrpInstance, failing: usize) -> u32 {
    if instance.priority == ADDRESS_OWNER {
        return ADDRESS_OWNER;
    }
    let weights = instance.trackers.iter().map(|it| it.weight).filter(|weight| *weight != 0);
    let applied = weights.enumerate().filter(|(bit, it)| (failing >> bit & 1 == 1) == (*it < 0));
    instance.priority.saturating_add_signed(applied.map(|(_, it)| it).sum()).clamp(1, 254)
}

impl VrrpCandidate<'_, '_> {
    fn preempts(&self, own: u32, owner: u32) -> bool {
        self.instance.preempts && own > owner
    }

    /// Returns the bit mask of this candidate's trackers whose result can decide an election
    /// against `other`.
    fn decisive_against(&self, other: &Self) -> usize {
        let mut found = 0;
        for &theirs in &other.priorities {
            let outcome = |own| (self.preempts(own, theirs), other.preempts(theirs, own));
            for (failing, &own) in self.priorities.iter().enumerate() {
                for bit in 0..self.weighted.len() {
                    let changed = self.priorities[failing | 1 << bit];
                    found |= usize::from(outcome(own) != outcome(changed)) << bit;
                }
            }
        }
        found
    }

    fn describe(&self, failing: usize) -> String {
        let mut names = Vec::new();
        for (bit, VrrpTracker { name, table, .. }) in self.weighted.iter().enumerate() {
            if failing >> bit & 1 == 1 {
                let is_inverted = !table.get("invert").is_empty();
                names.push(if is_inverted { format!("inverted {name}") } else { name.clone() });
            }
        }
        let names = if failing == 0 { "nothing".to_owned() } else { names.join(" and ") };
        let priority = self.priorities[failing];
        format!("{names} failing on {} (priority {priority})", self.instance.host.name)
    }
}

/// Converts the election of a virtual router, and appends the resulting entries to `track`. If the
/// peer's file is unknown, every weight is assumed to be large enough to move the group.
pub(super) fn map<'a>(
    router: &[VrrpInstance<'a>],
    is_peer_unknown: bool,
    track: &mut Vec<NodeTable<'a>>,
) -> ElectionOutcome {
    let mut all = Vec::new();
    for instance in router {
        let weighted = Vec::from_iter(instance.trackers.iter().filter(|it| it.weight != 0));
        let priorities = (0..1 << weighted.len()).map(|set| priority(instance, set)).collect();
        let movers = if is_peer_unknown && instance.preempts { usize::MAX } else { 0 };
        all.push(VrrpCandidate { instance, weighted, priorities, movers });
    }
    all.sort_by_key(|it| (ADDRESS_OWNER - it.priorities[0], !it.instance.starts_as_master));
    for (one, other) in pairs(all.len()) {
        all[one].movers |= all[one].decisive_against(&all[other]);
    }
    let second = all.get(1).map_or(0, |it| it.priorities[0]);
    let fails_back = all[0].preempts(all[0].priorities[0], second);
    if fails_back && !is_peer_unknown && !can_be_overtaken(&all) {
        all.iter_mut().for_each(|it| it.movers = 0);
    }
    report_difference(&all, fails_back);
    let mut outcome = ElectionOutcome { fails_back, ..ElectionOutcome::default() };
    for candidate in &all {
        outcome.prefer.push(candidate.instance.host.name.clone());
        let required = candidate.instance.trackers.iter().filter(|it| it.weight == 0);
        required.for_each(|tracker| track.push(tracker.table.clone()));
        for (bit, tracker) in candidate.weighted.iter().enumerate() {
            if candidate.movers >> bit & 1 == 1 {
                outcome.movers.push(tracker.table.subject.clone());
                // `preempt_delay` also delays the takeover from a weakened owner.
                let others = all.iter().map(|it| it.instance).filter(|it| it.preempts);
                let others =
                    others.filter(|it| is_peer_unknown || it.host.name != tracker.table.node);
                track
                    .push(tracker.delayed(others.map(|it| it.preempt_delay_ms).min().unwrap_or(0)));
            } else {
                report_useless(&all, candidate, tracker);
            }
        }
    }
    outcome
}

/// All ordered pairs of different indices.
fn pairs(count: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..count * count).map(move |it| (it / count, it % count)).filter(|(a, b)| a != b)
}

/// Whether failures can ever move the group to a less preferred node. Equal priorities do not move
/// the group.
fn can_be_overtaken(all: &[VrrpCandidate]) -> bool {
    pairs(all.len()).any(|(owner, standby)| {
        let worst = priority(all[owner].instance, usize::MAX);
        owner < standby && all[standby].preempts(all[standby].priorities[0], worst)
    })
}

fn report_useless(all: &[VrrpCandidate], candidate: &VrrpCandidate, tracker: &VrrpTracker) {
    let priorities = Vec::from_iter(all.iter().map(|it| it.priorities[0].to_string()));
    let why = match all.iter().all(|it| it.instance.preempts) {
        true => format!("at priorities {}", priorities.join(" and ")),
        false => "with `nopreempt`".to_owned(),
    };
    let (subject, node, weight) = (&tracker.table.subject, tracker.table.node, tracker.weight);
    let problem = format!(
        "{subject} on {node} never moved anything and is not converted: weight {weight} has no \
         effect {why}"
    );
    let fix = "to use it, remove the weight or make it larger, and convert again";
    candidate.instance.host.notes.warn(tracker.table.at, problem, fix);
}

/// Reports the case with the fewest failures in which keepalived and Latido choose different
/// owners.
fn report_difference(all: &[VrrpCandidate], fails_back: bool) {
    let (mut count, mut fewest, mut simplest) = (0_u32, u32::MAX, None);
    for (one, other) in pairs(all.len()) {
        let (owner, standby) = (&all[one], &all[other]);
        for (here, &own) in owner.priorities.iter().enumerate() {
            for (there, &theirs) in standby.priorities.iter().enumerate() {
                let (bad_here, bad_there) = (here & owner.movers != 0, there & standby.movers != 0);
                let moves =
                    if bad_here == bad_there { fails_back && other < one } else { bad_here };
                if moves != standby.preempts(theirs, own) {
                    count += 1;
                    let failures = here.count_ones() + there.count_ones();
                    if failures < fewest {
                        (fewest, simplest) = (failures, Some((owner, here, standby, there, moves)));
                    }
                }
            }
        }
    }
    let Some((owner, here, standby, there, moves)) = simplest else { return };
    let instance = owner.instance;
    let names = [&instance.host.name, &standby.instance.host.name];
    let (ours, theirs) = (names[usize::from(moves)], names[usize::from(!moves)]);
    let (owner_name, group) = (names[0], instance.name());
    let (here, there) = (owner.describe(here), standby.describe(there));
    let problem = format!(
        "if {owner_name} owns {group}, with {here} and {there}, keepalived chooses {theirs} but \
         Latido chooses {ours} (combinations that differ: {count})"
    );
    let fix = "Latido does not add up weights: it prefers a node where all checks pass. Review \
               `track` and `failback`";
    instance.host.notes.loss(instance.block.at, problem, fix);
}
