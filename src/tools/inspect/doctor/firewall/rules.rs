//! Evaluation of firewall rules against a packet, as far as the result is certain.
//!
//! If a condition cannot be evaluated, an `accept` rule is assumed to match and a `drop` rule is
//! not. A reported drop is therefore certain.

/// Maximum depth of nested jumps that are followed.
const DEPTH_MAX: u8 = 16;

/// Unicast, multicast or broadcast.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PacketCast {
    One,
    Group,
    All,
}

/// A packet that the firewall should allow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Packet {
    pub(super) v6: bool,
    /// True if incoming, false if outgoing.
    pub(super) input: bool,
    /// The interface; empty if unknown.
    pub(super) interface: String,
    /// `udp`, `tcp`, `esp`, `icmp` or `ipv6-icmp`.
    pub(super) protocol: &'static str,
    /// Both the source and the destination port; 0 if the protocol has no ports.
    pub(super) port: u16,
    pub(super) cast: PacketCast,
    /// Whether it is a reply to a packet from this machine.
    pub(super) answer: bool,
    /// Whether it is an unsolicited packet from a client.
    pub(super) from_client: bool,
}

/// Whether a packet matches a condition.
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
    /// Matches if any of the conditions matches.
    Any(Vec<RuleCondition>),
    /// Matches if all of the conditions match.
    All(Vec<RuleCondition>),
    Not(Box<RuleCondition>),
    /// The input interface: a name, or a prefix followed by `*` or `+`.
    Arrives(String),
    Leaves(String),
    V6(bool),
    Protocol(String),
    /// An inclusive range of source or destination ports.
    Port(u16, u16),
    /// A connection tracking state.
    State(String),
    Cast(PacketCast),
    Unknown,
}

/// What a rule does with a packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RuleTarget {
    Accept,
    Drop,
    /// Destination NAT to another address or port.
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

/// An ordered list of rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Chain {
    pub(super) name: String,
    /// Whether it is a base chain for incoming (true) or outgoing (false) packets, if either.
    pub(super) hook: Option<bool>,
    /// The interfaces to which the hook is limited; empty: all.
    pub(super) devices: Vec<String>,
    /// Whether the default policy is to drop.
    pub(super) drops: bool,
    pub(super) rules: Vec<FirewallRule>,
}

/// A table: chains that can jump to each other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct FirewallTable {
    /// The name used in the firewall's commands, such as `inet filter`.
    pub(super) name: String,
    /// Whether it applies only to IPv6 (true) or IPv4 (false); `None`: both.
    pub(super) v6: Option<bool>,
    pub(super) chains: Vec<Chain>,
}

/// The result of evaluating a chain for a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChainResult {
    /// Certainly dropped.
    Dropped,
    /// Possibly accepted.
    Accepted,
    /// No verdict; the calling chain or the policy decides.
    Undecided,
}

impl RuleCondition {
    fn fits(&self, packet: &Packet) -> RuleMatch {
        let interface = |pattern: &str| {
            let (name, begins) = match pattern.strip_suffix(['*', '+']) {
                Some(beginning) => (beginning, true),
                None => (pattern, false),
            };
            // An unknown interface may be any except `lo`, since the peer is another machine.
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
            // An outgoing packet has no input interface, and vice versa.
            RuleCondition::Arrives(_) | RuleCondition::Leaves(_) => RuleMatch::No,
            RuleCondition::V6(v6) => (packet.v6 == *v6).into(),
            RuleCondition::Protocol(name) => (packet.protocol == name).into(),
            RuleCondition::Port(first, last) => {
                (packet.port != 0 && (*first..=*last).contains(&packet.port)).into()
            }
            RuleCondition::State(state) => match (state.to_ascii_lowercase().as_str(), packet.cast)
            {
                ("established", _) if packet.answer => RuleMatch::Yes,
                // The first packet of a connection.
                (state, _) if packet.protocol == "tcp" || packet.from_client => {
                    (state == "new").into()
                }
                // Both nodes send, so connection tracking may treat a heartbeat as a reply.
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

    /// The base chain that certainly drops the packet, if any.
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
        // Whether an earlier `return` or `goto` may have matched.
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
                    let is_goto = matches!(rule.verdict, RuleTarget::Goto(_));
                    let target = self.chains.iter().find(|chain| chain.name == *name);
                    let Some(target) = target.filter(|_| depth > 0) else {
                        return ChainResult::Accepted;
                    };
                    match self.walk(target, packet, depth - 1) {
                        ChainResult::Accepted => return ChainResult::Accepted,
                        ChainResult::Dropped if sure => return ChainResult::Dropped,
                        _ if is_goto && fits == RuleMatch::Yes => return ChainResult::Undecided,
                        _ => gone |= is_goto,
                    }
                }
            }
        }
        ChainResult::Undecided
    }
}
