//! The safety verdict: whether two nodes can never own one group at once, judged here and nowhere
//! else.
//!
//! What is not known counts against it. A node judges its own gate, clock and files; of the others
//! it knows what their frames say, and `latido status` there says the rest.
use latido_config::lease::{KERNEL_LIFETIME, Silencer};
use latido_config::{StopFailure, ToNodeConfig, format_duration};
use latido_core::Rule;
use latido_core::io::NodeState;
use latido_messages::{Message, MessageTable, msg};
use latido_node::fence::{DeviceState, Test};
use latido_platform::slew::Slew;

/// How wrong a clock may run, in parts per million; the lease allows for it.
const SLEW_MAX_PPM: u64 = 10_000;

/// What is configured, and what was found when the engine started.
#[derive(Clone, Debug)]
pub struct Basis {
    /// Who may own a group.
    pub rule: Rule,
    /// By what the leases are counted.
    pub silencer: Silencer,
    /// Frames are sealed.
    pub sealed: bool,
    /// What cannot be stopped is given away all the same.
    pub releases: bool,
    /// Some group has an address.
    pub addresses: bool,
    /// The names of all other resources (services, scripts): the kernel cannot silence them, and
    /// they do not end by themselves.
    pub others: Vec<String>,
    /// The engine pets a watchdog that resets this machine when it no longer does.
    pub watchdog: bool,
    /// Under `majority`: every node has a fence device, and these resources are not started
    /// elsewhere before the silent node was switched off.
    pub cycled: bool,
    /// Fence devices whose word proves nothing, and why.
    pub hollow: Vec<(String, &'static str)>,
    /// The messages of `hollow`.
    pub messages: MessageTable,
}

impl Default for Basis {
    fn default() -> Basis {
        Basis {
            rule: Rule::AssumeDead,
            silencer: Silencer::Lifetime,
            sealed: false,
            releases: true,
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
    /// What a configuration says, and by what the leases are counted.
    pub fn of(config: &impl ToNodeConfig, silencer: Silencer) -> Basis {
        let config = &*config.to_node_config();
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

    /// The judgement if everything works that is configured. `gate`: as far as it was tried.
    pub fn as_configured(&self, config: &impl ToNodeConfig, gate: GateCoverage) -> Judgement {
        let config = &*config.to_node_config();
        // The judgement is made as if this were the first node; any other gives the same result.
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

/// Where the lease gate stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GateCoverage {
    /// No group has an address.
    Unneeded,
    /// On every interface that it can be needed on.
    Everywhere,
    /// Not on these.
    Gaps(Vec<String>),
    /// Nowhere, for this reason.
    Missing(String),
}

/// What is known of a voter other than this node.
#[derive(Clone, Debug)]
pub struct VoterFacts {
    /// Its name.
    pub name: String,
    /// It owns nothing.
    pub witness: bool,
    /// Whether it is heard.
    pub state: NodeState,
    /// It has another configuration.
    pub differs: bool,
    /// It has another list of voters.
    pub other_voters: bool,
    /// What stands against its name and its device.
    pub doubts: Doubts,
}

/// Signs that a node's name or its fence device cannot be trusted.
#[derive(Clone, Copy, Debug, Default)]
pub struct Doubts {
    /// Its device has said that it was off when it was not.
    pub lied: bool,
    /// It hears another machine in our place.
    pub elsewhere: bool,
    /// Two machines send under its name.
    pub twins: bool,
}

/// What can switch off another node's power.
#[derive(Clone, Debug)]
pub struct Power {
    /// The node.
    pub node: String,
    /// Its devices, in the order in which they are tried.
    pub devices: Vec<DeviceState>,
}

/// Everything that the judgement rests on.
#[derive(Clone, Debug)]
pub struct Evidence<'a> {
    /// What is configured.
    pub basis: &'a Basis,
    /// Where the lease gate stands now.
    pub gate: GateCoverage,
    /// How wrong this machine's clock runs now; or why that is not known.
    pub slew: Result<Slew, String>,
    /// All voters but this node.
    pub voters: Vec<VoterFacts>,
    /// What can switch off the other nodes' power.
    pub power: Vec<Power>,
    /// Every voter was heard showing this list of voters.
    pub in_force: bool,
    /// What must not be forgotten could not be written down.
    pub unsaved: bool,
    /// The messages of `gate`.
    pub messages: MessageTable,
}

/// Whether two nodes can never own one group at once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Judgement {
    /// They cannot.
    pub safe: bool,
    /// Why, or why not: one sentence.
    pub why: String,
    /// Everything that stands against it, most important first, each with its cure.
    pub warnings: Vec<String>,
    /// Those of them that ask for somebody now.
    pub urgent: Vec<String>,
    /// The messages of these texts.
    pub messages: MessageTable,
}

/// What stands against it.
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

/// The judgement.
pub fn judge(evidence: &Evidence<'_>) -> Judgement {
    let basis = evidence.basis;
    let mut reasons = names(evidence);
    match basis.rule {
        Rule::AssumeDead => {
            let what = msg!(safety_assume_dead);
            reasons.push(SafetyIssue::new(what, msg!(safety_assume_dead_fix)));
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

/// At least three, all heard, lists agreed.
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

/// Two machines of one name, and a device that has lied.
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

/// Something that can switch off each other node, and was found to work.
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
    // Under `fencing` a node that does not fall silent is switched off, or nobody takes over.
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

/// What is neither silenced by the kernel nor ends by itself.
fn services(basis: &Basis) -> Vec<SafetyIssue> {
    let mut reasons = Vec::new();
    let Some(first) = basis.others.first() else { return reasons };
    let name = match basis.others.len() {
        1 => Message::from(first),
        more => msg!(safety_and_more, first, count = more - 1),
    };
    // Under `fencing` nothing is taken from a node that still has power.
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
