//! Frame encryption with XChaCha20-Poly1305. The header is authenticated but not encrypted.
//!
//! The nonce is node ‖ incarnation ‖ sequence. That is 17 bytes, hence the extended 24-byte nonce.
//! It must never repeat under one key:
//!
//! * **Different nodes** have different numbers. Two machines with the same name have different
//!   incarnations.
//! * **Each start or reload** gets a 64-bit incarnation from the kernel's random generator, never
//!   from disk. Even a collision would also need the same sequence number, which is impossible
//!   within one boot.
//! * **Within one incarnation**, the sequence number is the clock in µs, and a frame is only sent
//!   with a larger number than the previous one. A clock that stops or goes back delays frames.
//! * **A key change** with [`Input::Keys`](crate::io::Input::Keys) does not reset the sequence, so
//!   returning to an earlier key is safe. Frames that test a key get their own numbers.
//! * **A clone or restored snapshot of a running machine** is the exception. Both copies share the
//!   incarnation and the clock, so nonces can collide. Once a copy sees the other's frame, or an
//!   echo of it, it stops sending until it has a new incarnation. A collision reveals the XOR of
//!   two bodies. A forgery needs both frames, and a receiver that has accepted neither.
//!
//! The key rotation tests check in random scenarios that nonces are unique.
use crate::wire::outline::Tail;
use crate::wire::{BODY_MAX, Body, FRAME_MIN, FrameBuf, HEADER_LEN, Header, NameHash, SEAL_LEN};
use crate::witness::power::SwitchRequest;
use chacha20poly1305::aead::AeadInOut;
use chacha20poly1305::{KeyInit, Tag, XChaCha20Poly1305, XNonce};
use heapless::Vec;

/// The maximum number of accepted keys.
pub const KEYS_MAX: usize = 16;

/// The accepted keys, one of which is used for sending.
#[derive(Clone)]
pub struct Keys {
    sealing: u8,
    accepted: Vec<(u8, XChaCha20Poly1305), KEYS_MAX>,
}

/// Why a frame could not be verified and decrypted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum VerifyError {
    /// The frame's key number matches none of our keys.
    UnknownKey,
    /// Authentication failed: the key differs, or the frame is corrupt or forged.
    Seal,
}

impl core::fmt::Debug for Keys {
    /// Shows only the key numbers.
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let numbers = self.accepted.iter().map(|key| key.0);
        write!(f, "Keys({}", self.sealing)?;
        numbers.filter(|number| *number != self.sealing).try_for_each(|n| write!(f, ", {n}"))?;
        f.write_str(")")
    }
}

impl Keys {
    /// Creates a set of numbered keys that sends with number `sealing`. Returns `None` if that key
    /// is missing, or if there are more than [`KEYS_MAX`].
    pub fn new(sealing: u8, keys: &[(u8, [u8; 32])]) -> Option<Keys> {
        if keys.len() > KEYS_MAX || !keys.iter().any(|key| key.0 == sealing) {
            return None;
        }
        let accepted = keys.iter().map(|(number, key)| (*number, cipher(key))).collect();
        Some(Keys { sealing, accepted })
    }

    /// The number of the key used for sending.
    pub fn sealing(&self) -> u8 {
        self.sealing
    }

    /// Derives from key `number` the vote-only key for `witness` in the cluster `tag`.
    ///
    /// The result is 32 bytes of XChaCha20 key stream. Its nonce cannot collide with a frame's,
    /// which ends in zeros. It reveals neither the original key nor other derived keys.
    pub fn vote_key(&self, number: u8, tag: u32, witness: NameHash) -> Option<[u8; 32]> {
        let mut nonce = *b"tag-namelatido vote key1";
        let names = tag.to_le_bytes().into_iter().chain(witness.0.to_le_bytes());
        nonce.iter_mut().zip(names).for_each(|(byte, part)| *byte = part);
        let mut key = [0; 32];
        let cipher = self.cipher(number)?;
        cipher.encrypt_inout_detached(&nonce.into(), &[], key.as_mut_slice().into()).ok()?;
        Some(key)
    }

    pub(crate) fn cipher(&self, number: u8) -> Option<&XChaCha20Poly1305> {
        self.accepted.iter().find(|key| key.0 == number).map(|key| &key.1)
    }

    /// Encodes and encrypts a frame with the key `header.key`. Returns its length, or `None` if the
    /// body does not fit or the key is unknown.
    pub fn seal(&self, header: &Header, body: &Body, out: &mut FrameBuf) -> Option<usize> {
        self.seal_with(header, body, None, out)
    }

    /// Like [`seal`](Self::seal), and appends a relay request for a witness.
    pub fn seal_with(
        &self,
        header: &Header,
        body: &Body,
        request: Option<SwitchRequest>,
        out: &mut FrameBuf,
    ) -> Option<usize> {
        self.seal_all(header, body, request, None, out)
    }

    /// Like [`seal_with`](Self::seal_with), and appends a [`Tail`].
    pub fn seal_all(
        &self,
        header: &Header,
        body: &Body,
        request: Option<SwitchRequest>,
        tail: Option<&Tail<'_>>,
        out: &mut FrameBuf,
    ) -> Option<usize> {
        self.seal_sections(header, (body, request, tail), |_| 0, out)
    }

    /// Like [`seal_all`](Self::seal_all), and appends sections. `sections` writes them and returns
    /// their length.
    #[doc(hidden)] // For the fuzzer.
    pub fn seal_sections(
        &self,
        header: &Header,
        (body, request, tail): (&Body, Option<SwitchRequest>, Option<&Tail<'_>>),
        sections: impl FnOnce(&mut [u8]) -> usize,
        out: &mut FrameBuf,
    ) -> Option<usize> {
        let plaintext = out.get_mut(HEADER_LEN..)?.get_mut(..BODY_MAX)?;
        let mut len = body.encode(plaintext)?;
        if let Some(request) = request {
            // If the request does not fit, the heartbeat is sent without it.
            let appended = postcard::to_slice(&request, plaintext.get_mut(len..)?);
            len += appended.map_or(0, |written| written.len());
        }
        if let Some(tail) = tail {
            len += tail.encode(plaintext.get_mut(len..)?);
        }
        len += sections(plaintext.get_mut(len..)?);
        close(self.cipher(header.key)?, header, len, out)
    }

    /// Whether the key with the given number is accepted.
    pub fn accepts(&self, number: u8) -> bool {
        self.cipher(number).is_some()
    }

    /// The numbers of the accepted keys.
    #[cfg(feature = "_record")]
    pub(crate) fn numbers(&self) -> impl Iterator<Item = u8> + '_ {
        self.accepted.iter().map(|key| key.0)
    }

    /// Authenticates `frame`, decrypts it into `out`, and returns the plaintext.
    ///
    /// # Errors
    /// [`VerifyError`] if the frame was not sealed with one of our keys.
    pub fn open<'a>(
        &self,
        header: &Header,
        frame: &[u8],
        out: &'a mut FrameBuf,
    ) -> Result<&'a [u8], VerifyError> {
        open(self.cipher(header.key).ok_or(VerifyError::UnknownKey)?, header, frame, out)
    }
}

pub(crate) fn cipher(key: &[u8; 32]) -> XChaCha20Poly1305 {
    XChaCha20Poly1305::new(&(*key).into())
}

/// Encrypts the `len` bytes at [`HEADER_LEN`] in `out`, and adds the header and the seal. Returns
/// the frame's length.
pub(crate) fn close(
    cipher: &XChaCha20Poly1305,
    header: &Header,
    len: usize,
    out: &mut FrameBuf,
) -> Option<usize> {
    let head = header.encode();
    let (start, rest) = out.split_first_chunk_mut::<HEADER_LEN>()?;
    *start = head;
    let (text, end) = rest.split_at_mut_checked(len)?;
    let tag = cipher.encrypt_inout_detached(&nonce(header), &head, text.into()).ok()?;
    end.get_mut(..SEAL_LEN)?.copy_from_slice(&tag);
    Some(FRAME_MIN + len)
}

/// Authenticates `frame`, decrypts it into `out`, and returns the plaintext.
pub(crate) fn open<'a>(
    cipher: &XChaCha20Poly1305,
    header: &Header,
    frame: &[u8],
    out: &'a mut FrameBuf,
) -> Result<&'a [u8], VerifyError> {
    let copy = out.get_mut(..frame.len()).ok_or(VerifyError::Seal)?;
    copy.copy_from_slice(frame);
    open_in_place(cipher, header, copy)
}

/// Like [`open`], but decrypts in place.
pub(crate) fn open_in_place<'a>(
    cipher: &XChaCha20Poly1305,
    header: &Header,
    frame: &'a mut [u8],
) -> Result<&'a [u8], VerifyError> {
    let (head, rest) = frame.split_at_mut_checked(HEADER_LEN).ok_or(VerifyError::Seal)?;
    let (text, tag) = rest.split_last_chunk_mut::<SEAL_LEN>().ok_or(VerifyError::Seal)?;
    cipher
        .decrypt_inout_detached(&nonce(header), head, (&mut *text).into(), &Tag::from(*tag))
        .map_err(|_| VerifyError::Seal)?;
    Ok(text)
}

fn nonce(header: &Header) -> XNonce {
    let parts = [u8::from(header.node)].into_iter();
    let parts =
        parts.chain(header.incarnation.0.to_le_bytes()).chain(header.sequence.to_le_bytes());
    let mut nonce = [0; 24];
    nonce.iter_mut().zip(parts).for_each(|(byte, part)| *byte = part);
    nonce.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{Incarnation, NodeId};
    use crate::limits::FRAME_MAX;

    fn header(sequence: u64) -> Header {
        let node = NodeId::new(1).unwrap();
        Header { key: 1, tag: 7, node, incarnation: Incarnation(99), sequence }
    }

    fn sealed(keys: &Keys, sequence: u64) -> (FrameBuf, usize) {
        let mut frame = [0; FRAME_MAX];
        let len = keys.seal(&header(sequence), &Body::default(), &mut frame).unwrap();
        (frame, len)
    }

    #[test]
    fn every_flipped_bit_is_noticed() {
        let keys = Keys::new(1, &[(1, [5; 32])]).unwrap();
        let (mut frame, len) = sealed(&keys, 12);
        let mut out = [0; FRAME_MAX];
        let body = keys.open(&header(12), &frame[..len], &mut out).unwrap();
        assert_eq!(Body::decode(body), Ok(Body::default()));
        for bit in 0..len * 8 {
            frame[bit / 8] ^= 1 << (bit % 8);
            let opened = Header::decode(&frame[..len])
                .map(|header| keys.open(&header, &frame[..len], &mut out).is_ok());
            assert_ne!(opened, Ok(true), "bit {bit}");
            frame[bit / 8] ^= 1 << (bit % 8);
        }
    }

    #[test]
    fn rotation_accepts_every_listed_key() {
        let old = Keys::new(1, &[(1, [5; 32])]).unwrap();
        let both = Keys::new(2, &[(1, [5; 32]), (2, [6; 32])]).unwrap();
        let mut out = [0; FRAME_MAX];
        let (frame, len) = sealed(&old, 3);
        assert!(both.open(&header(3), &frame[..len], &mut out).is_ok());
        let newer = Header { key: 2, ..header(4) };
        let mut frame = [0; FRAME_MAX];
        let len = both.seal(&newer, &Body::default(), &mut frame).unwrap();
        let opened = old.open(&newer, &frame[..len], &mut out);
        assert_eq!(opened, Err(VerifyError::UnknownKey));
        assert!(Keys::new(3, &[(1, [0; 32])]).is_none());
    }
}
