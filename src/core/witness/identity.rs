//! The state by which the exhaustive search compares witnesses; not used in production.
use super::Witness;
use super::table::{Table, Voter, VoterCandidate, WitnessGrant, WitnessGroup};
use core::hash::{Hash, Hasher};

impl<const CLUSTERS: usize> Witness<CLUSTERS> {
    /// Feeds everything that what this witness does from now on depends on, as
    /// [`Cluster::identify`](crate::Cluster::identify) does.
    pub fn identify(&self, hasher: &mut impl Hasher) {
        let Witness {
            name,
            incarnation,
            started,
            now,
            sent,
            links_up,
            tables,
            // For people.
            notes: _,
            counters: _,
            cloned,
            health: _,
            healthy: _,
            relays,
        } = self;
        (name, incarnation, started, now, sent, links_up, cloned, relays).hash(hasher);
        tables.iter().for_each(|table| table.identify(hasher));
    }
}

impl Table {
    fn identify(&self, hasher: &mut impl Hasher) {
        // The keys are settings; nobody decides by the count of frames.
        let Table {
            tag,
            ciphers: _,
            voters,
            candidates,
            groups,
            longest,
            spaced,
            sent: _,
            has_inherited,
        } = self;
        (tag, longest, spaced, has_inherited).hash(hasher);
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
                told,
                due,
                replaced,
            } = voter;
            (node, address, incarnation, sequence, heard_at, echoed).hash(hasher);
            (left, told, due, replaced).hash(hasher);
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
