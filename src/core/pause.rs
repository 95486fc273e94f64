//! Handling of process pauses: a process that stood still must doubt itself before its peers.
use super::cluster::Cluster;
use super::io::Event;
use super::time::Instant;

impl Cluster {
    /// A process that stood still must doubt itself before its peers: its own votes are over once
    /// the pause reaches `dead`, and its peers' silence does not count for that time.
    pub(super) fn notice_pause(&mut self, now: Instant) {
        // Since the last call at the earliest: what was overdue then says nothing of a pause.
        let late = now.since(self.deadline().at.max(self.now));
        if late < self.config.dead.ratio(1, 2) {
            return;
        }
        self.events.push(Event::Stalled(late));
        self.silence_counts_from = now + self.longest_dead();
        self.outbox.next_beat = now;
        for peer in &mut self.peers {
            peer.excuse(late, now);
            peer.has_more_time(late);
        }
        // Under `majority` the votes of others run out by themselves.
        // Under `fencing` nobody took them: a peer needs our vote or a proof that we are off.
        if self.config.rule.presumes_death() && now.since(self.now) >= self.config.dead {
            self.void_own_votes();
        }
    }

    /// This node stood still for `dead`: it may no longer count on its own vote.
    fn void_own_votes(&mut self) {
        for group in &mut self.groups {
            if group.claim.is_some() {
                group.grant = None;
                self.saving.dirty = true;
            }
        }
    }
}
