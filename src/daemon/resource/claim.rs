//! Handling of another machine's claim to a floating address (RFC 5227, section 2.4; RFC 4861).
use super::address::AddressPlan;
use latido_config::Rule;
use latido_messages::{Message, msg};
use latido_platform::neighbour::{self, AddressHolder};

/// The minimum interval between defences of an address (RFC 5227), in microseconds.
pub(super) const DEFEND_INTERVAL: u64 = 10_000_000;

/// The claims of other machines to one address.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AddressClaims {
    /// The time of the last defence, the number of claims since, and the last claimant.
    defended: Option<u64>,
    unanswered: u32,
    claimant: [u8; 6],
}

/// A claim that must be answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RivalClaim {
    /// The claimed MAC address.
    pub(super) mac: [u8; 6],
    /// The number of other claims received since the last defence.
    pub(super) more: u32,
}

impl AddressClaims {
    /// When the next deferred claim is due.
    pub(super) fn next(&self) -> u64 {
        if self.unanswered > 0 { self.defend_at() } else { u64::MAX }
    }

    fn defend_at(&self) -> u64 {
        self.defended.map_or(0, |last| last.saturating_add(DEFEND_INTERVAL))
    }

    /// Records an announcement, and returns whether it claims this address. `ours` tests whether a
    /// MAC address belongs to this machine.
    pub(super) fn hear(
        &mut self,
        plan: &AddressPlan,
        holder: AddressHolder,
        ours: impl FnMut([u8; 6]) -> bool,
    ) -> bool {
        let claim = is_claim(holder, plan, ours);
        if claim {
            self.unanswered = self.unanswered.saturating_add(1);
            self.claimant = holder.mac;
        }
        claim
    }

    /// The claim to answer now. Rate-limited claims are deferred rather than dropped, because they
    /// have misled the neighbours.
    pub(super) fn due(&mut self, now: u64) -> Option<RivalClaim> {
        if self.unanswered == 0 || now < self.defend_at() {
            return None;
        }
        self.defended = Some(now);
        let more = std::mem::take(&mut self.unanswered) - 1;
        Some(RivalClaim { mac: self.claimant, more })
    }
}

/// Whether a frame is another machine's claim. Our own frames can return through a bridge or a
/// switch loop, and are ignored. A frame with the shared virtual MAC counts as the peer's.
fn is_claim(
    holder: AddressHolder,
    plan: &AddressPlan,
    mut ours: impl FnMut([u8; 6]) -> bool,
) -> bool {
    let virtual_mac = plan.wanted.virtual_mac;
    let mut own = |mac: [u8; 6]| Some(mac) != virtual_mac && ours(mac);
    holder.address == plan.address.address && !own(holder.mac) && !own(holder.sender)
}

/// The explanation of a claim for the log. `heard`: the nodes of a pair hear each other.
pub(super) fn meaning(claim: RivalClaim, plan: &AddressPlan, rule: Rule, heard: bool) -> Message {
    let mac = neighbour::show(claim.mac);
    let means = match rule {
        _ if Some(claim.mac) == plan.wanted.virtual_mac => {
            msg!(address_claim_virtual)
        }
        Rule::AssumeDead if heard => {
            msg!(address_claim_heard)
        }
        Rule::AssumeDead => {
            msg!(address_claim_unsure)
        }
        Rule::Fencing | Rule::Majority => {
            msg!(address_claim_stranger)
        }
    };
    let (address, name) = (plan.address.address, &plan.lan.name);
    msg!(address_conflict, mac, name, address, more = claim.more, means)
}
