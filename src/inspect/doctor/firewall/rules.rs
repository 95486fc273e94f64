//! Evaluation of firewall rules against a packet, as far as the result is certain.
//!
//! A condition that is not known may hold or not: then an `accept` counts and a `drop` does not.
//! What is said to be dropped is dropped.

/// Rules that call each other deeper than this are not followed.
const DEPTH_MAX: u8 = 16;

/// Whom a packet is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PacketCast {
    One,
    Group,
    All,
}

/// A packet that is to pass.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Packet {
    pub(super) v6: bool,
    /// It arrives; else it leaves.
    pub(super) input: bool,
    /// Empty: that is not known.
    pub(super) interface: String,
    /// `udp`, `tcp`, `icmp` or `ipv6-icmp`.
    pub(super) protocol: &'static str,
    /// Of its sender and its receiver; 0: it has none.
    pub(super) port: u16,
    pub(super) cast: PacketCast,
    /// It answers something that this machine has sent.
    pub(super) answer: bool,
    /// It comes from a client, to which this machine has sent nothing.
    pub(super) from_client: bool,
}

/// Whether a condition holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RuleMatch {
    No,
    Maybe,
    Yes,
}

impl From<bool> for RuleMatch {
    fn from(yes: bool) -> RuleMatch {
        if yes { RuleMatch::Yes } else { RuleMatch::No }
    }
}

/// A condition of a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RuleCondition {
    /// One of these holds.
    Any(Vec<RuleCondition>),
    /// Each of these holds.
    All(Vec<RuleCondition>),
    Not(Box<RuleCondition>),
    /// By this name, or by its beginning and `*` or `+`.
    Arrives(String),
    Leaves(String),
    V6(bool),
    Protocol(String),
    /// Of the sender, or of the receiver; the first and the last.
    Port(u16, u16),
    /// The state that connection tracking sees.
    State(String),
    Cast(PacketCast),
    Unknown,
}

/// What a rule does with a packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RuleTarget {
    Accept,
    Drop,
    /// It gets another destination address or port.
    Redirect,
    Return,
    Jump(String),
    Goto(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FirewallRule {
    pub(super) conditions: Vec<RuleCondition>,
    pub(super) verdict: RuleTarget,
}

/// Rules in their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Chain {
    pub(super) name: String,
    /// Every packet comes here that arrives (true) or leaves (false).
    pub(super) hook: Option<bool>,
    /// But only on these interfaces; empty: on all.
    pub(super) devices: Vec<String>,
    /// What no rule decides is dropped.
    pub(super) drops: bool,
    pub(super) rules: Vec<FirewallRule>,
}

/// Chains that know each other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct FirewallTable {
    /// As the program that lists it names it: `inet filter`.
    pub(super) name: String,
    /// Only packets of IPv6 (true) or IPv4 (false) come here.
    pub(super) v6: Option<bool>,
    pub(super) chains: Vec<Chain>,
}

/// What becomes of a packet in a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChainResult {
    /// Surely.
    Dropped,
    /// Perhaps.
    Accepted,
    /// Nothing yet.
    Undecided,
}

impl RuleCondition {
    fn fits(&self, packet: &Packet) -> RuleMatch {
        let interface = |pattern: &str| {
            let (name, begins) = match pattern.strip_suffix(['*', '+']) {
                Some(beginning) => (beginning, true),
                None => (pattern, false),
            };
            // It may come by any, but what answers somebody else does not come by this one.
            if packet.interface.is_empty() && pattern != "lo" {
                return RuleMatch::Maybe;
            }
            let whole = packet.interface == name;
            RuleMatch::from(whole || begins && packet.interface.starts_with(name))
        };
        match self {
            RuleCondition::Any(some) => {
                some.iter().map(|one| one.fits(packet)).max().unwrap_or(RuleMatch::No)
            }
            RuleCondition::All(all) => {
                all.iter().map(|one| one.fits(packet)).min().unwrap_or(RuleMatch::Yes)
            }
            RuleCondition::Not(one) => match one.fits(packet) {
                RuleMatch::No => RuleMatch::Yes,
                RuleMatch::Maybe => RuleMatch::Maybe,
                RuleMatch::Yes => RuleMatch::No,
            },
            RuleCondition::Arrives(name) if packet.input => interface(name),
            RuleCondition::Leaves(name) if !packet.input => interface(name),
            // A packet that leaves has arrived nowhere.
            RuleCondition::Arrives(_) | RuleCondition::Leaves(_) => RuleMatch::No,
            RuleCondition::V6(v6) => (packet.v6 == *v6).into(),
            RuleCondition::Protocol(name) => (packet.protocol == name).into(),
            RuleCondition::Port(first, last) => {
                (packet.port != 0 && (*first..=*last).contains(&packet.port)).into()
            }
            RuleCondition::State(state) => match (state.to_ascii_lowercase().as_str(), packet.cast)
            {
                ("established", _) if packet.answer => RuleMatch::Yes,
                // A connection that begins.
                (state, _) if packet.protocol == "tcp" || packet.from_client => {
                    (state == "new").into()
                }
                // Both nodes send: what one has sent makes an answer of the other's.
                ("established", PacketCast::One) => RuleMatch::Maybe,
                ("new", PacketCast::One) if !packet.answer => RuleMatch::Maybe,
                ("new", _) => (!packet.answer).into(),
                ("untracked", _) => RuleMatch::Maybe,
                _ => RuleMatch::No,
            },
            RuleCondition::Cast(cast) => (packet.cast == *cast).into(),
            RuleCondition::Unknown => RuleMatch::Maybe,
        }
    }
}

impl FirewallRule {
    fn fits(&self, packet: &Packet) -> RuleMatch {
        self.conditions.iter().map(|one| one.fits(packet)).min().unwrap_or(RuleMatch::Yes)
    }
}

impl Chain {
    /// Whether it drops anything at all.
    pub(super) fn may_drop(&self) -> bool {
        self.drops || self.rules.iter().any(|rule| rule.verdict == RuleTarget::Drop)
    }
}

impl FirewallTable {
    pub(super) fn applies_to(&self, packet: &Packet) -> bool {
        self.v6.is_none_or(|v6| v6 == packet.v6)
    }

    /// Whether NAT may send a packet elsewhere, as Docker does with a published port. The rules for
    /// its original destination then do not apply.
    pub(super) fn may_redirect(&self, packet: &Packet) -> bool {
        let redirects = |rule: &FirewallRule| {
            rule.verdict == RuleTarget::Redirect && rule.fits(packet) != RuleMatch::No
        };
        self.applies_to(packet) && self.chains.iter().flat_map(|chain| &chain.rules).any(redirects)
    }

    /// The chain in which a packet surely ends.
    pub(super) fn dropped(&self, packet: &Packet) -> Option<&Chain> {
        if !self.applies_to(packet) {
            return None;
        }
        let there =
            |chain: &&Chain| chain.devices.is_empty() || chain.devices.contains(&packet.interface);
        let hooked = self.chains.iter().filter(|chain| chain.hook == Some(packet.input));
        let hooked = hooked.filter(there);
        hooked.into_iter().find(|chain| match self.walk(chain, packet, DEPTH_MAX) {
            ChainResult::Dropped => true,
            ChainResult::Accepted => false,
            ChainResult::Undecided => chain.drops,
        })
    }

    fn walk(&self, chain: &Chain, packet: &Packet, depth: u8) -> ChainResult {
        // Whether it may have left the chain before.
        let mut gone = false;
        for rule in &chain.rules {
            let fits = rule.fits(packet);
            if fits == RuleMatch::No {
                continue;
            }
            let sure = fits == RuleMatch::Yes && !gone;
            match &rule.verdict {
                RuleTarget::Accept | RuleTarget::Redirect => return ChainResult::Accepted,
                RuleTarget::Drop if sure => return ChainResult::Dropped,
                RuleTarget::Drop => {}
                RuleTarget::Return if fits == RuleMatch::Yes => return ChainResult::Undecided,
                RuleTarget::Return => gone = true,
                RuleTarget::Jump(name) | RuleTarget::Goto(name) => {
                    let goes = matches!(rule.verdict, RuleTarget::Goto(_));
                    let target = self.chains.iter().find(|chain| chain.name == *name);
                    let Some(target) = target.filter(|_| depth > 0) else {
                        return ChainResult::Accepted;
                    };
                    match self.walk(target, packet, depth - 1) {
                        ChainResult::Accepted => return ChainResult::Accepted,
                        ChainResult::Dropped if sure => return ChainResult::Dropped,
                        _ if goes && fits == RuleMatch::Yes => return ChainResult::Undecided,
                        _ => gone |= goes,
                    }
                }
            }
        }
        ChainResult::Undecided
    }
}
