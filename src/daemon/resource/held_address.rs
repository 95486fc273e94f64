//! A floating address that this node should hold, and its timers.
use super::address::AddressPlan;
use super::claim::AddressClaims;
use super::listeners::Subscription;
use super::neighbour_check::NeighbourCheck;
use latido_messages::{Message, msg};
use latido_platform::announce::AGAIN;
use latido_platform::clock;
use std::time::Duration;

/// Lifetime renewal interval, in microseconds. An address survives one failed renewal.
pub(super) const REFRESH: u64 = 400_000;
/// Maximum interval between announcements while a node has no contact with its peer.
const ALONE: Duration = Duration::from_secs(10);
/// Minimum interval between warnings about the same address, in microseconds.
const COMPLAIN: u64 = 5_000_000;
/// Removals less than this many microseconds apart are treated as one `ip address flush`.
const FLUSH: u64 = 50_000;
pub(super) const NEVER: u64 = u64::MAX;

/// Why an address is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Missing {
    /// Removed because the engine stopped confirming ownership.
    Withdrawn,
    /// Removed by another process, through this netlink port; 0 means the kernel.
    Taken(u32),
    /// The address's interface, or its virtual MAC interface, was removed.
    InterfaceGone,
    /// The address is still assigned, but its virtual MAC interface was set down.
    SwitchedOff,
    /// Kept off its interface, which has no carrier or waits for the machine's own address.
    Suspended,
}

/// An address that this node should hold.
pub(super) struct HeldAddress {
    pub(super) plan: AddressPlan,
    /// When the address's lifetime is next renewed.
    pub(super) refresh_at: u64,
    pub(super) missing: Option<Missing>,
    /// Its interface was removed. Before the address is added to a new one of the same name, the
    /// lease gate must be attached to that interface.
    pub(super) moved: bool,
    /// The virtual MAC interface is down while its parent interface is up.
    pub(super) off: bool,
    /// The removal has been logged.
    pub(super) removal_logged: bool,
    /// How many times the address was restored without a log message.
    pub(super) unlogged: u32,
    /// Time of the next announcement, and the step of [`AGAIN`] that follows it.
    pub(super) announce_at: u64,
    announce_from: u64,
    step: usize,
    /// When it was last removed by another process, or suspended.
    pub(super) removed_at: u64,
    /// Whether the interface is up, as last reported. `plan.lan.carrier` is kept up to date, too.
    pub(super) up: bool,
    /// Claims to this address by other machines.
    pub(super) claims: AddressClaims,
    /// Whether claims are processed. They are ignored in the first iteration, which delivers
    /// packets received before the address was added.
    pub(super) listens: bool,
    /// The running neighbour check, and whether one should start as soon as possible.
    pub(super) check: Option<NeighbourCheck>,
    pub(super) check_wanted: bool,
    complained: u64,
}

impl HeldAddress {
    /// A newly added address; `announced` is whether it has already been announced.
    pub(super) fn new(plan: AddressPlan, announced: bool) -> Self {
        let now = clock::now().micros();
        let up = plan.lan.up;
        let mut held = HeldAddress {
            plan,
            refresh_at: now + REFRESH,
            missing: None,
            moved: false,
            off: false,
            removal_logged: false,
            unlogged: 0,
            announce_at: NEVER,
            announce_from: now,
            step: 0,
            removed_at: 0,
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

    /// Records a removal by the process with netlink port `by`. The address is restored at once,
    /// unless it has just been restored: `ip address flush` repeats until no address is left.
    pub(super) fn note_removal(&mut self, by: u32, now: u64) {
        let is_repeated = now < self.removed_at.saturating_add(FLUSH);
        self.refresh_at = if is_repeated { now + FLUSH } else { now };
        (self.missing, self.removed_at) = (Some(Missing::Taken(by)), now);
    }

    /// The label of this address in the log.
    pub(super) fn label(&self, group: &str) -> String {
        format!("{group}/{}", self.plan.address.address)
    }

    /// Announces the address immediately and then a few more times, as after a takeover.
    pub(super) fn announce_again(&mut self, now: u64) {
        (self.announce_from, self.announce_at, self.step) = (now, now, 0);
    }

    /// Announces the address and verifies that the neighbours have learnt it, because another
    /// machine may have announced it too.
    pub(super) fn announce_and_verify(&mut self, now: u64) {
        self.announce_again(now);
        self.check_wanted = true;
    }

    /// Stops announcements and neighbour checks. Discards the claims received so far, which may
    /// come from a legitimate owner.
    pub(super) fn stop_announcing(&mut self) {
        (self.claims, self.listens) = (AddressClaims::default(), false);
        (self.check, self.check_wanted) = (None, false);
    }

    /// Schedules the next announcement. `alone` (no contact with the peer) caps the interval, so
    /// that a peer that also holds the address soon detects the conflict.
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

    /// The next timer deadline while this node may hold the address.
    pub(super) fn next(&self) -> u64 {
        let check = self.check.as_ref().map_or(NEVER, NeighbourCheck::next);
        self.refresh_at.min(self.announce_at).min(self.claims.next()).min(check)
    }

    /// The packet subscriptions that this address needs.
    pub(super) fn wanted(&self) -> impl Iterator<Item = Subscription> {
        let lan = &self.plan.lan;
        let ethernet = !lan.no_arp && !lan.loopback && lan.mac.is_some();
        let rivals = ethernet.then(|| Subscription::holder(lan.index, self.plan.address.address));
        rivals.into_iter().chain(self.check.iter().flat_map(NeighbourCheck::wanted))
    }

    /// Whether a warning may be logged; at most one per [`COMPLAIN`].
    pub(super) fn complain(&mut self, now: u64) -> bool {
        let due = self.complained == 0 || now >= self.complained.saturating_add(COMPLAIN);
        if due {
            self.complained = now;
        }
        due
    }

    /// Switches to new interfaces and discards everything opened on the old ones.
    pub(super) fn move_to(&mut self, plan: AddressPlan) {
        self.up = plan.lan.up;
        (self.claims, self.listens, self.check) = (AddressClaims::default(), false, None);
        (self.moved, self.off, self.removal_logged) = (false, false, false);
        self.plan = plan;
    }
}

/// The highest PID (`PID_MAX_LIMIT`). A process's additional netlink sockets have higher ports.
const PROCESS_MAX: u32 = 4_194_304;

/// Identifies the process behind a netlink port, if possible. A process's first socket uses the PID
/// as its port.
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
