//! The watch for another machine that has one of a group's floating addresses.
//!
//! It cannot wait for a check to fail: this node may reach the owner while the clients reach the
//! other machine.
use super::address_holders::{OwnerIdentity, SecondHolder, count_answers, second_holder};
use crate::RiseFall;
use latido_messages::{Message, msg};
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// The interval between queries while nothing suggests a conflict.
const INTERVAL: Duration = Duration::from_secs(5);
/// The rounds in a row that end a conflict, and that begin one. An answer can get lost.
const ROUNDS: (u32, u32) = (2, 2);
/// How long this node's neighbour cache may point to a machine that has given up the address.
const STALE_NEIGHBOUR: Duration = Duration::from_secs(60);

/// A result for the engine.
pub(super) enum ConflictVerdict {
    /// Two machines have the address. It is repeated while it lasts.
    Found(Message),
    Ended,
}

/// The search for conflicts, during one ownership.
#[derive(Default)]
pub(super) struct ConflictWatch {
    count: RiseFall,
    /// The conflict that this round has found.
    found: Option<Message>,
    last_found: Option<Instant>,
    last_query: Option<Instant>,
}

impl ConflictWatch {
    pub(super) fn has_conflict(&self) -> bool {
        self.count.failed
    }

    /// Whether a conflict, now or shortly before, explains why a check of `address` has failed.
    pub(super) fn explains_failure(&mut self, address: IpAddr, owner: OwnerIdentity<'_>) -> bool {
        if self.found.is_none() {
            self.note(address, second_holder(address, owner));
        }
        self.is_recent()
    }

    /// Whether the next round must query the addresses.
    pub(super) fn is_due(&self) -> bool {
        self.is_recent() || self.last_query.is_none_or(|at| at.elapsed() >= INTERVAL)
    }

    /// Looks for a conflict although no check has failed. Two answers then count only if one is
    /// known to be the owner's, since both could come from its cards.
    pub(super) fn query(&mut self, addresses: &[IpAddr], owner: OwnerIdentity<'_>) {
        self.last_query = Some(Instant::now());
        for &address in addresses {
            if self.found.is_none() && count_answers(address) > 1 {
                self.note(address, second_holder(address, owner).filter(|it| it.is_owner_known));
            }
        }
    }

    /// Ends a round of checks and queries.
    pub(super) fn verdict(&mut self) -> Option<ConflictVerdict> {
        let (found, had_conflict) = (self.found.take(), self.has_conflict());
        self.count.count(found.is_none(), ROUNDS, false);
        if self.has_conflict() {
            found.map(ConflictVerdict::Found)
        } else {
            had_conflict.then_some(ConflictVerdict::Ended)
        }
    }

    fn is_recent(&self) -> bool {
        self.last_found.is_some_and(|at| at.elapsed() < STALE_NEIGHBOUR)
    }

    fn note(&mut self, address: IpAddr, holder: Option<SecondHolder>) {
        if let Some(SecondHolder { macs: [first, second], .. }) = holder {
            self.found = Some(msg!(outside_two_holders, address, first, second));
            self.last_found = Some(Instant::now());
        }
    }
}
