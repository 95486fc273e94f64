//! Vote-only keys: the translation of frames on a link that leads to one witness.
//!
//! Such a witness has a key derived from the cluster's ([`Keys::vote_key`]). Frames are
//! re-encrypted between the link and the state machine, and reduced to what a vote needs. The state
//! machine and the flight recorder therefore see ordinary frames, and the witness needs no special
//! code.
//!
//! [`Keys::vote_key`]: crate::seal::Keys::vote_key
use crate::config::Config;
use crate::id::{Incarnation, LinkSet, NodeId, Term};
use crate::io::Phase;
use crate::limits::FRAME_MAX;
use crate::wire::promises::PromiseSection;
use crate::wire::{
    Body, FrameBuf, GrantPart, GroupFlags, GroupPart, HEADER_LEN, Header, Heard, NodeFlags, seal,
};
use chacha20poly1305::XChaCha20Poly1305;

/// The highest term accepted from a witness, so that a witness cannot exhaust the term counter
/// (rule 12).
const TERM_MAX: u32 = u32::MAX / 2;

/// The translator for one node's frames.
pub(crate) struct VoteKeyFilter<'a> {
    pub(crate) config: &'a Config,
    pub(crate) incarnation: Incarnation,
    /// The sequence number of the node's last frame.
    pub(crate) sent: u64,
}

impl VoteKeyFilter<'_> {
    /// Re-encrypts an outgoing frame's body and promises with the vote key.
    pub(crate) fn seal_for_witness<'a>(
        &self,
        witness: NodeId,
        frame: &[u8],
        out: &'a mut FrameBuf,
    ) -> Option<&'a [u8]> {
        let header = Header::decode(frame).ok()?;
        let mut clear = [0; FRAME_MAX];
        let text = self.config.keys.open(&header, frame, &mut clear).ok()?;
        let rest = Body::default().read(text).ok()?;
        let (body, after) =
            out.get_mut(HEADER_LEN..)?.split_at_mut_checked(text.len() - rest.len())?;
        body.copy_from_slice(text.get(..body.len())?);
        let len = body.len() + copy_promises(PromiseSection::of_node(rest), after);
        let len = seal::close(&self.vote_cipher(witness, header.key)?, &header, len, out)?;
        out.get(..len)
    }

    /// Re-encrypts an incoming frame's votes with the cluster's key, in place.
    pub(crate) fn admit_from_witness(
        &self,
        witness: NodeId,
        frame: &mut FrameBuf,
        len: usize,
    ) -> Option<usize> {
        let (bytes, mut clear) = (frame.get(..len)?, [0; FRAME_MAX]);
        let Ok(header) = Header::decode(bytes) else { return Some(len) };
        let cipher = self.vote_cipher(witness, header.key);
        let text = cipher.and_then(|cipher| seal::open(&cipher, &header, bytes, &mut clear).ok());
        let Some(text) = text else { return Some(len) };
        let mut body = Body::default();
        let promises = PromiseSection::of_witness(body.read(text).ok()?);
        let expected = (witness, self.config.tag, self.config.voters_digest);
        if (header.node, header.tag, body.voters) != expected {
            return None;
        }
        body.align(self.config.names());
        let len = self.votes_of(&body)?.encode(frame.get_mut(HEADER_LEN..)?)?;
        let len = len + copy_promises(promises, frame.get_mut(HEADER_LEN + len..)?);
        seal::close(self.config.keys.cipher(header.key)?, &header, len, frame)
    }

    fn vote_cipher(&self, witness: NodeId, number: u8) -> Option<XChaCha20Poly1305> {
        let mut names = self.config.witnesses.iter().enumerate();
        let (_, name) = names.find(|(place, _)| Config::witness(*place) == Some(witness))?;
        Some(seal::cipher(&self.config.keys.vote_key(number, self.config.tag, *name)?))
    }

    /// Builds a body with only the votes, terms and echoes of `body`. Returns `None` if `body`
    /// refers to a frame that this node has not sent, because accepting it would restart this node
    /// or extend its lease.
    fn votes_of(&self, body: &Body) -> Option<Body> {
        let own = self.incarnation;
        let unsent = |incarnation, sequence| incarnation == own && sequence > self.sent;
        let flags = NodeFlags::default().with_witness(true).with_ready(true);
        let mut votes = Body { count: body.count, flags, voters: body.voters, ..Body::default() };
        for heard in &body.heard {
            if unsent(heard.incarnation, heard.sequence) {
                return None;
            }
            if heard.node == self.config.me && heard.incarnation != own {
                // Drop the echo of a namesake, which could also restart this node. Only request an
                // answer.
                votes.flags = flags.with_asks(true);
            } else {
                votes.heard.push(Heard { links: LinkSet::EMPTY, ..*heard }).ok()?;
            }
        }
        for (id, part) in self.config.group_ids().zip(&body.groups) {
            let flags = GroupFlags::default().with_blind(part.flags.blind());
            let term = if part.term.count <= TERM_MAX { part.term } else { Term::NONE };
            let (name, phase) = (part.name, Phase::Stopped);
            votes.groups.push(GroupPart { name, phase, flags, term, ..GroupPart::NONE }).ok()?;
            let grant = match body.grant(id) {
                Some((_, incarnation, sequence)) if unsent(incarnation, sequence) => return None,
                None => GrantPart::None,
                Some((node, incarnation, sequence)) => {
                    GrantPart::of(node, incarnation, sequence, &votes.heard)
                }
            };
            votes.grants.push(grant).ok()?;
        }
        Some(votes)
    }
}

fn copy_promises(section: Option<PromiseSection<'_>>, out: &mut [u8]) -> usize {
    section.map_or(0, |section| PromiseSection::write(section.entries(), out))
}
