//! An address that this node should hold, and the timers of its upkeep.
use super::address::AddressPlan;
use super::announce::AGAIN;
use super::claim::AddressClaims;
use super::listeners::Subscription;
use super::neighbour_check::NeighbourCheck;
use latido_messages::{Message, msg};
use latido_platform::clock;
use std::time::Duration;

/// Lifetimes are renewed this often, in microseconds: one may fail before an address vanishes.
pub(super) const REFRESH: u64 = 400_000;
/// A node that does not hear the other one announces its addresses at least so often.
const ALONE: Duration = Duration::from_secs(10);
/// A complaint about the same address is not repeated sooner, in microseconds.
const COMPLAIN: u64 = 5_000_000;
pub(super) const NEVER: u64 = u64::MAX;

/// Why an address that should be there is not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Missing {
    /// Removed because nobody vouched for it.
    Withdrawn,
    /// Removed by somebody else, who did it through the netlink port with this number; 0: the
    /// kernel by itself.
    Taken(u32),
    /// Gone with its interface, or with the one that has its virtual MAC.
    InterfaceGone,
    /// There, but the interface that has its virtual MAC was switched off.
    SwitchedOff,
}

/// An address that should be there.
pub(super) struct HeldAddress {
    pub(super) plan: AddressPlan,
    /// When its lifetime is renewed.
    pub(super) refresh_at: u64,
    pub(super) missing: Option<Missing>,
    /// Its interface has gone: there may be another of that name, which has to be gated first.
    pub(super) moved: bool,
    /// The interface that has its virtual MAC is switched off, that below it is not.
    pub(super) off: bool,
    /// That it has gone was said.
    pub(super) said_gone: bool,
    /// How often it was put back without a word.
    pub(super) unsaid: u32,
    /// When it is announced again, and which of [`AGAIN`] comes after that.
    pub(super) announce_at: u64,
    announce_from: u64,
    step: usize,
    /// The interface had a carrier, and was on, when it was last heard of.
    pub(super) carrier: bool,
    pub(super) up: bool,
    /// What was heard of rivals.
    pub(super) claims: AddressClaims,
    /// Claims count. They do not in the first turn, which brings what was heard before this address
    /// was here.
    pub(super) listens: bool,
    /// The neighbours are asked: now, or as soon as they can be.
    pub(super) check: Option<NeighbourCheck>,
    pub(super) check_wanted: bool,
    complained: u64,
}

impl HeldAddress {
    /// An address that was added just now, and was announced (`announced`) or not.
    pub(super) fn new(plan: AddressPlan, announced: bool) -> Self {
        let now = clock::now().micros();
        let (carrier, up) = (plan.lan.carrier, plan.lan.up);
        let mut held = HeldAddress {
            plan,
            refresh_at: now + REFRESH,
            missing: None,
            moved: false,
            off: false,
            said_gone: false,
            unsaid: 0,
            announce_at: NEVER,
            announce_from: now,
            step: 0,
            carrier,
            up,
            claims: AddressClaims::default(),
            listens: false,
            check: None,
            check_wanted: false,
            complained: 0,
        };
        if announced {
            held.announce_at = now + AGAIN[0];
            held.step = 1;
        }
        held
    }

    /// What the log calls it.
    pub(super) fn label(&self, group: &str) -> String {
        format!("{group}/{}", self.plan.address.address)
    }

    /// Announces it at once and again a few times, as after a takeover.
    pub(super) fn announce_anew(&mut self, now: u64) {
        (self.announce_from, self.announce_at, self.step) = (now, now, 0);
    }

    /// The same, and neighbours are asked whether they have heard: somebody may have told them
    /// something else.
    pub(super) fn teach(&mut self, now: u64) {
        self.announce_anew(now);
        self.check_wanted = true;
    }

    /// Nobody is told of it or asked about it any more. What was heard until now is forgotten: it
    /// may be the voice of a rightful owner.
    pub(super) fn be_silent(&mut self) {
        (self.claims, self.listens) = (AddressClaims::default(), false);
        (self.check, self.check_wanted) = (None, false);
    }

    /// It was announced: when is the next time? `alone`: the other node is not heard. It may have
    /// the address as well behind a switch that does not forward yet, and is to learn of us soon.
    pub(super) fn announced(&mut self, now: u64, alone: bool) {
        let every = self.plan.wanted.announcing.every;
        let every = if alone { every.min(ALONE) } else { every };
        self.announce_at = match AGAIN.get(self.step) {
            Some(after) => self.announce_from + after,
            None if every.is_zero() => NEVER,
            None => now.saturating_add(u64::try_from(every.as_micros()).unwrap_or(NEVER)),
        };
        self.step = (self.step + 1).min(AGAIN.len() + 1);
    }

    /// When something is to be done about it while it may be here.
    pub(super) fn next(&self) -> u64 {
        let check = self.check.as_ref().map_or(NEVER, NeighbourCheck::next);
        self.refresh_at.min(self.announce_at).min(self.claims.next()).min(check)
    }

    /// What is to be heard for its sake.
    pub(super) fn wanted(&self) -> impl Iterator<Item = Subscription> {
        let lan = &self.plan.lan;
        let ethernet = !lan.no_arp && !lan.loopback && lan.mac.is_some();
        let rivals = ethernet.then(|| Subscription::holder(lan.index, self.plan.address.address));
        rivals.into_iter().chain(self.check.iter().flat_map(NeighbourCheck::wanted))
    }

    /// Whether a complaint is due; at most one each [`COMPLAIN`].
    pub(super) fn complain(&mut self, now: u64) -> bool {
        let due = self.complained == 0 || now >= self.complained.saturating_add(COMPLAIN);
        if due {
            self.complained = now;
        }
        due
    }

    /// Nothing that was opened on its former interfaces is of use any more.
    pub(super) fn move_to(&mut self, plan: AddressPlan) {
        (self.carrier, self.up) = (plan.lan.carrier, plan.lan.up);
        (self.claims, self.listens, self.check) = (AddressClaims::default(), false, None);
        (self.moved, self.off, self.said_gone) = (false, false, false);
        self.plan = plan;
    }
}

/// No process has a higher number (`PID_MAX_LIMIT`); a process's further sockets do.
const PROCESS_MAX: u32 = 4_194_304;

/// Who did it, as far as that can be found out: a process's first netlink socket has its number.
pub(super) fn culprit(port: u32) -> Message {
    if port == 0 {
        return msg!(address_by_kernel);
    }
    match std::fs::read_to_string(format!("/proc/{port}/comm")) {
        Ok(name) => msg!(address_by_process, name = name.trim_end(), port),
        Err(_) if port > PROCESS_MAX => msg!(address_by_unknown),
        Err(_) => msg!(address_by_ended, port),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_took_it_away_is_named() {
        let me = std::process::id();
        let comm = std::fs::read_to_string("/proc/self/comm").expect("a name");
        assert_eq!(culprit(me).as_str(), format!("by {} (process {me})", comm.trim_end()));
        assert!(culprit(0).starts_with("by the kernel"));
        assert!(culprit(u32::MAX - 4000).contains("another program"));
        assert!(culprit(PROCESS_MAX).contains("which has exited"));
    }
}
