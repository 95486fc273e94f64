//! Handling of another machine's claim to an address of ours (RFC 5227, section 2.4; RFC 4861).
use super::address::AddressPlan;
use latido_config::Rule;
use latido_messages::{Message, msg};
use latido_platform::neighbour::{self, AddressHolder};

/// RFC 5227: an address is defended at most once in ten seconds. In microseconds.
pub(super) const DEFEND_INTERVAL: u64 = 10_000_000;

/// The claims of other machines to one address.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AddressClaims {
    /// When a claim was answered last; how many there were since, and whose the last one was.
    defended: Option<u64>,
    unsaid: u32,
    claimant: [u8; 6],
}

/// Somebody else's claim that is to be answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RivalClaim {
    /// The Ethernet address that the claimant says the address lives at.
    pub(super) mac: [u8; 6],
    /// Claims since the last one that was answered.
    pub(super) more: u32,
}

impl AddressClaims {
    /// When a claim is answered that had to wait.
    pub(super) fn next(&self) -> u64 {
        if self.unsaid > 0 { self.defend_at() } else { u64::MAX }
    }

    fn defend_at(&self) -> u64 {
        self.defended.map_or(0, |last| last.saturating_add(DEFEND_INTERVAL))
    }

    /// Somebody says to have an address; returns whether it is a claim of this one. `ours`: whether
    /// an Ethernet address is one of this machine's.
    pub(super) fn hear(
        &mut self,
        plan: &AddressPlan,
        holder: AddressHolder,
        ours: impl FnMut([u8; 6]) -> bool,
    ) -> bool {
        let claim = is_claim(holder, plan, ours);
        if claim {
            self.unsaid = self.unsaid.saturating_add(1);
            self.claimant = holder.mac;
        }
        claim
    }

    /// A claim that is to be answered now. What came too soon after the last one is answered later:
    /// it has misled neighbours.
    pub(super) fn due(&mut self, now: u64) -> Option<RivalClaim> {
        if self.unsaid == 0 || now < self.defend_at() {
            return None;
        }
        self.defended = Some(now);
        let more = std::mem::take(&mut self.unsaid) - 1;
        Some(RivalClaim { mac: self.claimant, more })
    }
}

/// What this machine sends through its interfaces does not come back, except over a bridge of its
/// own or a switch with a loop: then it is not the claim of another. A virtual MAC is that of the
/// other node as well, and what arrives with it was sent by that.
fn is_claim(
    holder: AddressHolder,
    plan: &AddressPlan,
    mut ours: impl FnMut([u8; 6]) -> bool,
) -> bool {
    let virtual_mac = plan.wanted.virtual_mac;
    let mut own = |mac: [u8; 6]| Some(mac) != virtual_mac && ours(mac);
    holder.address == plan.address.address && !own(holder.mac) && !own(holder.sender)
}

/// What such a claim means, for people.
/// `heard`: the other node of a pair is, both ways.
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
