//! The safety verdict: whether the cluster rules out two owners of one group.
//!
//! Anything unknown counts as unsafe. A node can assess only its own gate, clock and files, and
//! what its peers' frames show. `latido status` on each peer covers the rest.
use latido_config::lease::{KERNEL_LIFETIME, Silencer};
use latido_config::{NodeConfig, StopFailure, format_duration};
use latido_core::Rule;
use latido_core::io::NodeState;
use latido_messages::{Message, MessageTable, msg};
use latido_node::fence::{DeviceState, Test};
use latido_platform::slew::Slew;

/// The clock rate error that the leases tolerate, in parts per million.
const SLEW_MAX_PPM: u64 = 10_000;

/// The inputs of the verdict that are fixed when the engine starts.
#[derive(Clone, Debug)]
pub struct Basis {
    /// The quorum rule.
    pub rule: Rule,
    /// The mechanism that the leases are based on.
    pub silencer: Silencer,
    /// Frames are authenticated.
    pub sealed: bool,
    /// A group is released even if it fails to stop.
    pub releases: bool,
    /// A disk that two owners would corrupt.
    pub shared_disk: Option<String>,
    /// At least one group has an address.
    pub addresses: bool,
    /// The resources that outlive the daemon, such as services. The kernel cannot silence them.
    pub others: Vec<String>,
    /// A watchdog resets this machine if the engine hangs.
    pub watchdog: bool,
    /// Under `majority`: every node has a fence device, and is powered off before `others` move.
    pub cycled: bool,
    /// Fence devices whose confirmation does not prove that a node is off, each with the reason.
    pub hollow: Vec<(String, &'static str)>,
    /// The translatable messages behind the texts in `hollow`.
    pub messages: MessageTable,
}

impl Default for Basis {
    fn default() -> Basis {
        Basis {
            rule: Rule::AssumeDead,
            silencer: Silencer::Lifetime,
            sealed: false,
            releases: true,
            shared_disk: None,
            addresses: false,
            others: Vec::new(),
            watchdog: false,
            cycled: false,
            hollow: Vec::new(),
            messages: MessageTable::default(),
        }
    }
}

impl Basis {
    /// The basis for a configuration.
    pub fn of(config: &NodeConfig, silencer: Silencer) -> Basis {
        let resources = || config.groups.iter().flat_map(|group| &group.resources);
        let others = resources().filter(|resource| resource.outlasts_daemon());
        let reasons = config.fencing.devices.iter().filter_map(|device| device.why_no_proof());
        let mut messages = MessageTable::default();
        reasons.for_each(|why| _ = messages.add(&why));
        Basis {
            messages,
            rule: config.rule,
            silencer,
            sealed: config.keys.authenticated,
            releases: config.stop_failure == StopFailure::Release,
            shared_disk: config.unprotected_disk().map(str::to_owned),
            addresses: resources().any(latido_config::Resource::is_address),
            others: others.map(|resource| resource.name.clone()).collect(),
            watchdog: config.watchdog.is_some(),
            cycled: (0..config.nodes.len()).all(|node| config.is_cycled(node)),
            hollow: {
                let devices = config.fencing.devices.iter();
                devices.filter_map(|it| Some((it.name(), it.proves_nothing()?))).collect()
            },
        }
    }

    /// The verdict if everything works as configured, given this coverage of the gate.
    pub fn as_configured(&self, config: &NodeConfig, gate: GateCoverage) -> Judgement {
        // Evaluate as the first node. The result is the same for every node.
        let others = || config.nodes.iter().enumerate().skip(1);
        let names = others().map(|(_, name)| (name, false));
        let names = names.chain(config.witnesses.iter().map(|name| (name, true)));
        let voter = |(name, witness): (&String, bool)| VoterFacts {
            name: name.clone(),
            witness,
            state: NodeState::Alive,
            differs: false,
            other_voters: false,
            doubts: Doubts::default(),
        };
        let good = |device: &latido_config::FenceDevice| DeviceState {
            name: device.name(),
            test: Test::Good,
            ..DeviceState::default()
        };
        let power = |(index, name): (usize, &String)| Power {
            node: name.clone(),
            devices: config.devices_of(index).map(good).collect(),
        };
        let evidence = Evidence {
            basis: self,
            gate,
            slew: Ok(Slew::default()),
            voters: names.map(voter).collect(),
            power: others().map(power).collect(),
            in_force: true,
            unsaved: false,
            messages: MessageTable::default(),
        };
        judge(&evidence)
    }
}

/// The interfaces that the lease gate covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GateCoverage {
    /// No group has an address.
    Unneeded,
    /// All that may need it.
    Everywhere,
    /// All except these.
    Gaps(Vec<String>),
    /// No interface is covered. Contains the reason.
    Missing(String),
}

/// The known state of a voter other than this node.
#[derive(Clone, Debug)]
pub struct VoterFacts {
    /// The voter's name.
    pub name: String,
    /// Whether it is a witness.
    pub witness: bool,
    /// The voter's liveness state.
    pub state: NodeState,
    /// The voter's configuration differs from ours.
    pub differs: bool,
    /// The voter reports a voter list different from ours.
    pub other_voters: bool,
    /// Reasons to distrust its name or fence device.
    pub doubts: Doubts,
}

/// Signs that a node's name or its fence device cannot be trusted.
#[derive(Clone, Copy, Debug, Default)]
pub struct Doubts {
    /// Its fence device reported it as off while it was running.
    pub lied: bool,
    /// The node echoes another machine that uses our name.
    pub elsewhere: bool,
    /// Two machines are sending frames under the node's name.
    pub twins: bool,
}

/// The fence devices of a peer.
#[derive(Clone, Debug)]
pub struct Power {
    /// The peer's name.
    pub node: String,
    /// The peer's fence devices, in the order in which they are tried.
    pub devices: Vec<DeviceState>,
}

/// All inputs of the verdict.
#[derive(Clone, Debug)]
pub struct Evidence<'a> {
    /// The static inputs, from the configuration.
    pub basis: &'a Basis,
    /// The current coverage of the lease gate.
    pub gate: GateCoverage,
    /// The current rate error of this machine's clock, or why it is unknown.
    pub slew: Result<Slew, String>,
    /// All voters but this node.
    pub voters: Vec<VoterFacts>,
    /// The fence devices of the peers.
    pub power: Vec<Power>,
    /// Every voter has announced this voter list.
    pub in_force: bool,
    /// State that must survive a restart could not be saved.
    pub unsaved: bool,
    /// The translatable messages behind the texts in `gate`.
    pub messages: MessageTable,
}

/// The safety verdict.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Judgement {
    /// Two nodes can never own one group at once.
    pub safe: bool,
    /// The reason for the verdict, in one sentence.
    pub why: String,
    /// All reasons for an unsafe verdict with their remedies, most important first.
    pub warnings: Vec<String>,
    /// The warnings that need immediate attention.
    pub urgent: Vec<String>,
    /// The translatable messages behind the texts above.
    pub messages: MessageTable,
}

/// A reason for an unsafe verdict.
struct SafetyIssue {
    what: Message,
    fix: Message,
    urgent: bool,
}

impl SafetyIssue {
    fn new(what: Message, fix: Message) -> SafetyIssue {
        SafetyIssue { what, fix, urgent: false }
    }

    fn urgent(self) -> SafetyIssue {
        SafetyIssue { urgent: true, ..self }
    }
}

/// Computes the verdict.
pub fn judge(evidence: &Evidence<'_>) -> Judgement {
    let basis = evidence.basis;
    let mut reasons = names(evidence);
    match basis.rule {
        Rule::AssumeDead => {
            let what = msg!(safety_assume_dead);
            reasons.push(SafetyIssue::new(what, msg!(safety_assume_dead_fix)));
            reasons.extend(basis.shared_disk.as_ref().map(|disk| {
                SafetyIssue::new(msg!(safety_shared_disk, disk), msg!(safety_shared_disk_fix))
                    .urgent()
            }));
            reasons.extend(memory(evidence));
            return judgement(reasons, Message::default());
        }
        Rule::Majority => {
            reasons.extend(voters(evidence));
            if !basis.others.is_empty() && !basis.watchdog && basis.cycled {
                reasons.extend(power(evidence));
            }
        }
        Rule::Fencing => reasons.extend(power(evidence)),
    }
    reasons.extend(configurations(evidence));
    reasons.extend(memory(evidence));
    reasons.extend(addresses(evidence));
    reasons.extend(services(basis));
    if !basis.sealed {
        let what = msg!(safety_unsealed);
        reasons.push(SafetyIssue::new(what, msg!(safety_unsealed_fix)));
    }
    reasons.extend(clock(evidence));
    let count = evidence.voters.len() + 1;
    let why = match (basis.rule, basis.silencer) {
        (Rule::Majority, _) if !basis.addresses => msg!(safety_majority, count),
        (Rule::Majority, Silencer::Gate) => msg!(safety_majority_gate, count),
        (Rule::Majority, Silencer::Lifetime) => msg!(safety_majority_lifetime, count),
        (Rule::AssumeDead | Rule::Fencing, _) => msg!(safety_fencing),
    };
    judgement(reasons, why)
}

fn judgement(reasons: Vec<SafetyIssue>, why: Message) -> Judgement {
    let mut messages = MessageTable::default();
    let why = messages.add(reasons.first().map_or(&why, |reason| &reason.what));
    let mut text =
        |reason: &SafetyIssue| messages.add(&Message::join([&reason.what, &reason.fix], ": "));
    let warnings = reasons.iter().map(&mut text).collect();
    let urgent = reasons.iter().filter(|reason| reason.urgent).map(text).collect();
    Judgement { safe: reasons.is_empty(), why, warnings, urgent, messages }
}

/// Requires at least three voters, all alive and with the same voter list.
fn voters(evidence: &Evidence<'_>) -> Vec<SafetyIssue> {
    let mut reasons = Vec::new();
    let all = evidence.voters.len() + 1;
    if all < 3 {
        let what = msg!(safety_two_voters, all);
        reasons.push(SafetyIssue::new(what, msg!(safety_two_voters_fix)));
    }
    let unheard: Vec<Message> = evidence
        .voters
        .iter()
        .filter(|voter| !matches!(voter.state, NodeState::Alive | NodeState::Late))
        .map(unheard)
        .collect();
    if !unheard.is_empty() {
        let heard = all - unheard.len();
        let what = msg!(safety_unheard, heard, all, who = Message::join(&unheard, ", "));
        reasons.push(SafetyIssue::new(what, msg!(safety_unheard_fix)));
    }
    for voter in evidence.voters.iter().filter(|voter| voter.other_voters) {
        let what = msg!(safety_other_voters, name = voter.name);
        let fix = msg!(safety_other_voters_fix);
        reasons.push(SafetyIssue::new(what, fix).urgent());
    }
    if !evidence.in_force {
        let what = msg!(safety_new_voters);
        let fix = msg!(safety_new_voters_fix);
        reasons.push(SafetyIssue::new(what, fix).urgent());
    }
    reasons
}

/// Reports duplicate node names, and false confirmations by fence devices.
fn names(evidence: &Evidence<'_>) -> Vec<SafetyIssue> {
    let mut reasons = Vec::new();
    for voter in &evidence.voters {
        let (name, doubts) = (&voter.name, voter.doubts);
        if doubts.lied {
            let what = msg!(safety_fence_lied, name);
            let fix = msg!(safety_fence_lied_fix, name);
            reasons.push(SafetyIssue::new(what, fix).urgent());
        }
        if doubts.elsewhere {
            let what = msg!(safety_namesake, name);
            let fix = msg!(safety_namesake_fix);
            reasons.push(SafetyIssue::new(what, fix).urgent());
        }
        if doubts.twins {
            let what = msg!(safety_twins, name);
            let fix = msg!(safety_twins_fix);
            reasons.push(SafetyIssue::new(what, fix).urgent());
        }
    }
    reasons
}

fn unheard(voter: &VoterFacts) -> Message {
    let name = &voter.name;
    let who = if voter.witness { msg!(safety_witness, name) } else { name.into() };
    match voter.state {
        NodeState::Unknown => msg!(safety_voter_never_heard, who),
        NodeState::Seen => msg!(safety_voter_deaf, who),
        NodeState::Left => msg!(safety_voter_stopped, who),
        NodeState::Dead | NodeState::Alive | NodeState::Late => msg!(safety_voter_silent, who),
    }
}

/// Requires a fence device that has passed its test for each peer.
fn power(evidence: &Evidence<'_>) -> Vec<SafetyIssue> {
    let mut reasons = Vec::new();
    for (device, what) in &evidence.basis.hollow {
        reasons.push(SafetyIssue::new(
            msg!(safety_no_proof, device, what = evidence.basis.messages.get(what)),
            msg!(safety_no_proof_fix),
        ));
    }
    for voter in evidence.voters.iter().filter(|voter| !voter.witness) {
        let name = &voter.name;
        let none = Vec::new();
        let known = evidence.power.iter().find(|power| power.node == *name);
        let devices = known.map_or(&none, |power| &power.devices);
        if devices.iter().any(|device| device.test == Test::Good) {
            continue;
        }
        let state = |device: &DeviceState| match &device.test {
            Test::Failed(why) => {
                msg!(labelled, label = device.name, text = device.messages.get(why))
            }
            Test::Pending => msg!(safety_test_pending, device = device.name),
            Test::Good => Message::from(&device.name),
        };
        let states = match devices.is_empty() {
            true => msg!(safety_no_device),
            false => Message::join(devices.iter().map(state), "; "),
        };
        let what = msg!(safety_cannot_fence, name, states);
        reasons.push(SafetyIssue::new(what, msg!(safety_cannot_fence_fix)));
    }
    reasons
}

fn configurations(evidence: &Evidence<'_>) -> Vec<SafetyIssue> {
    let differ = evidence.voters.iter().filter(|voter| voter.differs && !voter.other_voters);
    let reason = |voter: &VoterFacts| {
        let what = msg!(safety_other_configuration, name = voter.name);
        SafetyIssue::new(what, msg!(safety_other_configuration_fix))
    };
    differ.map(reason).collect()
}

fn memory(evidence: &Evidence<'_>) -> Option<SafetyIssue> {
    let what = msg!(safety_unsaved);
    let fix = msg!(safety_unsaved_fix);
    evidence.unsaved.then(|| SafetyIssue::new(what, fix).urgent())
}

fn addresses(evidence: &Evidence<'_>) -> Option<SafetyIssue> {
    let basis = evidence.basis;
    // `fencing` does not rely on the gate: the old owner is powered off before a takeover.
    let matters = basis.rule == Rule::Majority && basis.silencer == Silencer::Gate;
    if !basis.addresses || !matters {
        return None;
    }
    let lifetime = format_duration(KERNEL_LIFETIME);
    match &evidence.gate {
        GateCoverage::Everywhere => None,
        GateCoverage::Unneeded => {
            Some(SafetyIssue::new(msg!(safety_gate_unknown), msg!(safety_gate_unknown_fix)))
        }
        GateCoverage::Gaps(places) => {
            let what = msg!(
                safety_gate_gaps,
                places =
                    Message::join(places.iter().map(|place| evidence.messages.get(place)), "; "),
                lifetime
            );
            let fix = msg!(safety_gate_gaps_fix);
            Some(SafetyIssue::new(what, fix).urgent())
        }
        GateCoverage::Missing(why) => {
            let what = msg!(safety_gate_missing, why = evidence.messages.get(why), lifetime);
            Some(SafetyIssue::new(what, msg!(safety_gate_missing_fix)))
        }
    }
}

/// Reports resources that might keep running after their lease.
fn services(basis: &Basis) -> Vec<SafetyIssue> {
    let mut reasons = Vec::new();
    let Some(first) = basis.others.first() else { return reasons };
    let name = match basis.others.len() {
        1 => Message::from(first),
        more => msg!(safety_and_more, first, count = more - 1),
    };
    // `fencing` needs no watchdog, because it never takes over from a node that still has power.
    if basis.rule == Rule::Majority && !basis.watchdog && !basis.cycled {
        let what = msg!(safety_no_watchdog, name);
        let fix = msg!(safety_no_watchdog_fix);
        reasons.push(SafetyIssue::new(what, fix));
    }
    if basis.releases {
        let what = msg!(safety_releases, name);
        reasons.push(SafetyIssue::new(what, msg!(safety_releases_fix)));
    }
    reasons
}

fn clock(evidence: &Evidence<'_>) -> Option<SafetyIssue> {
    match &evidence.slew {
        Ok(Slew { ppm }) if *ppm <= SLEW_MAX_PPM => None,
        Ok(Slew { ppm }) => {
            let percent = format!("{}.{}", ppm / 10_000, ppm / 1000 % 10);
            let what = msg!(safety_clock_slewed, percent);
            let fix = msg!(safety_clock_slewed_fix);
            Some(SafetyIssue::new(what, fix).urgent())
        }
        Err(why) => {
            let what = msg!(safety_clock_unknown, why);
            Some(SafetyIssue::new(what, msg!(safety_clock_unknown_fix)))
        }
    }
}

#[cfg(test)]
mod tests;
