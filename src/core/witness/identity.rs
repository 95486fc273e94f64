//! The state by which the exhaustive search compares witnesses; not used in production.
use super::Witness;
use super::table::{Table, Voter, VoterCandidate, WitnessGrant, WitnessGroup};
use core::hash::{Hash, Hasher};

impl<const CLUSTERS: usize> Witness<CLUSTERS> {
    /// Hashes all state that affects future behaviour, like
    /// [`Cluster::identify`](crate::Cluster::identify).
    pub fn identify(&self, hasher: &mut impl Hasher) {
        let Witness {
            name,
            incarnation,
            started,
            now,
            sent,
            links_up,
            tables,
            // Events, counters and health are only diagnostics.
            events: _,
            counters: _,
            must_restart,
            health: _,
            has_health: _,
            relays,
        } = self;
        (name, incarnation, started, now, sent, links_up, must_restart, relays).hash(hasher);
        tables.iter().for_each(|table| table.identify(hasher));
    }
}

impl Table {
    fn identify(&self, hasher: &mut impl Hasher) {
        // The keys are configuration, and the frame count affects no decision.
        let Table {
            tag,
            ciphers: _,
            voters,
            candidates,
            groups,
            longest,
            unproven_answered_at,
            sent: _,
            has_inherited,
            uses_promises,
        } = self;
        (tag, longest, unproven_answered_at, has_inherited, uses_promises).hash(hasher);
        (voters.len(), candidates.len(), groups.len()).hash(hasher);
        for voter in voters {
            let Voter {
                node,
                address,
                incarnation,
                sequence,
                heard_at,
                echoed,
                left,
                reported_alive,
                due,
                replaced,
                promises,
            } = voter;
            promises.hash(hasher);
            (node, address, incarnation, sequence, heard_at, echoed).hash(hasher);
            (left, reported_alive, due, replaced).hash(hasher);
        }
        for candidate in candidates {
            let VoterCandidate { node, address, incarnation, sequence, at, due } = candidate;
            (node, address, incarnation, sequence, at, due).hash(hasher);
        }
        for group in groups {
            let WitnessGroup { name, term, grant, rival, listed } = group;
            (name, term, listed).hash(hasher);
            for grant in [grant, rival] {
                let fields = |grant: &WitnessGrant| {
                    let WitnessGrant { node, incarnation, sequence, until, owns } = *grant;
                    (node, incarnation, sequence, until, owns)
                };
                grant.as_ref().map(fields).hash(hasher);
            }
        }
    }
}
