//! The one decision whether a copy of a group's data may be served, for volumes, DRBD disks and
//! replicated files alike (rules 19 and 20).
use crate::config::Rule;
use crate::disks::promises::{Assurance, SoloWrite};
use crate::io::disk_copies::{CopyDoubt, CopyState};
use crate::io::evidence::CopyEvidence;
use crate::mutation::{Mutation, on};

/// All that decides whether a copy may be served.
#[derive(Clone, Copy, Debug)]
pub struct ServeFacts {
    /// The quorum rule.
    pub rule: Rule,
    /// What the node has seen and recorded.
    pub evidence: CopyEvidence,
    /// The copy itself.
    pub copy: ServedCopy,
}

/// What is known of a copy, apart from the node's evidence.
#[derive(Clone, Copy, Debug)]
pub enum ServedCopy {
    /// Replicated files.
    Files {
        /// Another node may have a complete copy. A reinstalled node knows of none, so only a
        /// peer or the running group rules that out.
        may_be_replicated: bool,
        /// `when_unsure = "serve"`.
        serves_unsure: bool,
    },
    /// A DRBD disk.
    Disk {
        /// What DRBD knows of it.
        state: CopyState,
        /// What the comparison with the peer's copy has shown.
        doubt: Option<CopyDoubt>,
        /// The node has owned the group and the disk since before the connection was lost.
        is_writing: bool,
        /// What the voters say of the peer's copy.
        assurance: Assurance,
    },
}

/// Why a copy may be served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyProof {
    /// The peer says that it is not behind, or there has never been another copy.
    Peer,
    /// The voters or a fence say that the peer has not written alone.
    Voters,
    /// It was in sync when the peer fell silent, and its node was not the one that was cut off.
    SawPeerGo,
    /// Its node is the last to write, by its own record or by an administrator's command.
    LastWriter,
    /// The administrator's configuration says so.
    Person,
}

/// Why a copy may not be served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyObjection {
    /// It is missing or incomplete, so not even a person can have it served.
    Unusable,
    /// It is marked as outdated.
    Outdated,
    /// The peer's copy is known to be better.
    Doubt(CopyDoubt),
    /// Nothing rules out that another node has written alone.
    NoProof,
    /// A peer or the router is about to answer.
    Awaited,
    /// Too few voters have answered yet.
    Unanswered,
    /// DRBD has not compared the copies, and the voters do not vouch for this one.
    Unconfirmed,
}

/// The proof with which a copy may be served.
///
/// # Errors
/// Why it must wait for a peer or a person.
pub fn may_serve(facts: ServeFacts) -> Result<CopyProof, CopyObjection> {
    let own = match facts.evidence {
        CopyEvidence::PeerAgrees => Ok(CopyProof::Peer),
        CopyEvidence::SawPeerGo => Ok(CopyProof::SawPeerGo),
        CopyEvidence::LastWriter => Ok(CopyProof::LastWriter),
        CopyEvidence::Awaited => Err(CopyObjection::Awaited),
        CopyEvidence::None => Err(CopyObjection::NoProof),
    };
    let (state, doubt, is_writing, assurance) = match facts.copy {
        ServedCopy::Files { may_be_replicated: false, .. } => return own.or(Ok(CopyProof::Peer)),
        ServedCopy::Files { serves_unsure, .. } if serves_unsure || on(Mutation::NeverWaits) => {
            return own.or(Ok(CopyProof::Person));
        }
        ServedCopy::Files { .. } => return own,
        ServedCopy::Disk { state, doubt, is_writing, assurance } => {
            (state, doubt, is_writing, assurance)
        }
    };
    let has_voters = !facts.rule.presumes_death();
    let by_voters = |write| match assurance {
        _ if assurance.permits(write) => Ok(CopyProof::Voters),
        Assurance::Unanswered => Err(CopyObjection::Unanswered),
        _ => Err(CopyObjection::Unconfirmed),
    };
    match (state, doubt) {
        (CopyState::Missing | CopyState::Incomplete, _) => Err(CopyObjection::Unusable),
        (CopyState::Connected, _) => Ok(CopyProof::Peer),
        (_, Some(doubt)) => Err(CopyObjection::Doubt(doubt)),
        (CopyState::Outdated, None) => Err(CopyObjection::Outdated),
        // DRBD's own mark is no proof, because an image of the card has it too.
        (CopyState::Ahead, None)
            if has_voters && (is_writing || assurance == Assurance::Current) =>
        {
            own.or(Ok(CopyProof::Voters))
        }
        (CopyState::Ahead, None) => own,
        (CopyState::Current, None) if has_voters && is_writing => by_voters(SoloWrite::Continue),
        (CopyState::Current, None) if has_voters => by_voters(SoloWrite::TakeOver),
        (CopyState::Current, None) => own,
        (CopyState::Unconfirmed, None) if has_voters => by_voters(SoloWrite::ColdStart),
        (CopyState::Unconfirmed, None) => match own? {
            CopyProof::LastWriter => own,
            _ => Err(CopyObjection::Unconfirmed),
        },
    }
}

/// What has happened to a node since it recorded that it is the last to write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordHistory {
    /// The record is on a card with the same serial number.
    pub is_same_card: bool,
    /// The machine has booted after a stop that was neither a reboot nor a UPS's shutdown.
    pub was_switched_off: bool,
    /// At that stop, the record was more than an hour old.
    pub was_long_alone: bool,
}

impl RecordHistory {
    /// Whether the card may be an image, whose record is void. People switch a pair off to take
    /// images, but not long after one node has failed.
    pub fn suggests_image(self) -> bool {
        let is_suspect = !self.is_same_card || self.was_switched_off && !self.was_long_alone;
        is_suspect && !on(Mutation::TrustsAnyRecord)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use CopyEvidence::{Awaited, LastWriter, None as Nothing, PeerAgrees, SawPeerGo};
    use CopyObjection as No;

    #[test]
    fn which_files_may_be_served() {
        for (evidence, may_be_replicated, serves_unsure, expected) in [
            (PeerAgrees, true, false, Ok(CopyProof::Peer)),
            (SawPeerGo, true, false, Ok(CopyProof::SawPeerGo)),
            (LastWriter, true, true, Ok(CopyProof::LastWriter)),
            (Awaited, true, false, Err(No::Awaited)),
            (Nothing, true, false, Err(No::NoProof)),
            (Nothing, false, false, Ok(CopyProof::Peer)),
            (Nothing, true, true, Ok(CopyProof::Person)),
        ] {
            for rule in [Rule::AssumeDead, Rule::Fencing, Rule::Majority] {
                let copy = ServedCopy::Files { may_be_replicated, serves_unsure };
                let facts = ServeFacts { rule, evidence, copy };
                assert_eq!(may_serve(facts), expected, "{facts:?}");
            }
        }
    }

    #[test]
    fn which_disk_may_be_served() {
        use Assurance::{Current as Vouched, MaybeStale, Unanswered, Unchecked};
        use CopyState::{Ahead, Connected, Current, Incomplete, Outdated, Unconfirmed};
        use Rule::{AssumeDead, Fencing, Majority};
        let (voters, gave_way) = (Ok(CopyProof::Voters), Some(CopyDoubt::GaveWay));
        for (rule, evidence, state, doubt, is_writing, assurance, expected) in [
            (AssumeDead, SawPeerGo, Current, None, false, Unanswered, Ok(CopyProof::SawPeerGo)),
            (AssumeDead, Awaited, Current, None, false, Vouched, Err(No::Awaited)),
            (AssumeDead, Nothing, Current, None, true, Vouched, Err(No::NoProof)),
            (AssumeDead, Nothing, Ahead, None, false, Vouched, Err(No::NoProof)),
            (AssumeDead, LastWriter, Ahead, None, false, Unanswered, Ok(CopyProof::LastWriter)),
            (AssumeDead, Nothing, Unconfirmed, None, false, Vouched, Err(No::NoProof)),
            (AssumeDead, PeerAgrees, Unconfirmed, None, false, Vouched, Err(No::Unconfirmed)),
            (AssumeDead, Nothing, Connected, None, false, Unanswered, Ok(CopyProof::Peer)),
            (
                Majority,
                LastWriter,
                Ahead,
                gave_way,
                false,
                Vouched,
                Err(No::Doubt(CopyDoubt::GaveWay)),
            ),
            (Majority, Nothing, Ahead, None, false, MaybeStale, Err(No::NoProof)),
            (Majority, Nothing, Ahead, None, false, Vouched, voters),
            (Majority, SawPeerGo, Current, None, true, Unanswered, Err(No::Unanswered)),
            (Majority, Nothing, Current, None, true, MaybeStale, voters),
            (Majority, SawPeerGo, Current, None, false, MaybeStale, Err(No::Unconfirmed)),
            (Majority, Nothing, Current, None, false, Unchecked, voters),
            (Fencing, Nothing, Unconfirmed, None, false, Unchecked, Err(No::Unconfirmed)),
            (Fencing, Nothing, Unconfirmed, None, false, Vouched, voters),
            (Fencing, LastWriter, Outdated, None, false, Vouched, Err(No::Outdated)),
            (Fencing, LastWriter, Incomplete, None, false, Vouched, Err(No::Unusable)),
        ] {
            let copy = ServedCopy::Disk { state, doubt, is_writing, assurance };
            let facts = ServeFacts { rule, evidence, copy };
            assert_eq!(may_serve(facts), expected, "{facts:?}");
        }
    }

    #[test]
    fn which_record_may_be_from_an_image() {
        for (is_same_card, was_switched_off, was_long_alone, expected) in [
            (true, false, false, false),
            (true, true, false, true),
            (true, true, true, false),
            (false, false, true, true),
        ] {
            let history = RecordHistory { is_same_card, was_switched_off, was_long_alone };
            assert_eq!(history.suggests_image(), expected, "{history:?}");
        }
    }
}
