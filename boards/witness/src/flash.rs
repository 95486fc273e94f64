//! A board's persistent state: its settings and its boot count.
//!
//! The settings are stored as one serial frame, including its checksum. The boot count is a base
//! number followed by one marker byte per boot, so its sector is erased only once in four thousand
//! boots.
use crate::{Board, NOISE_LEN};
use chacha20poly1305::aead::AeadInOut;
use chacha20poly1305::{KeyInit, XChaCha20Poly1305, XNonce};
use latido_core::framing::{Deframer, ENCODED_MAX};
use latido_core::id::Incarnation;
use latido_core::provision::{self, BoardSettings};
use latido_core::time::Duration;

/// The size of a sector, the unit of erasing, in bytes.
pub const SECTOR_LEN: usize = 4096;
/// The number of sectors that a board must provide.
pub const SECTORS: usize = 2;

const SETTINGS: usize = 0;
const STARTS: usize = 1;
/// The value of an erased flash byte.
const ERASED: u8 = 0xFF;
const BASE_LEN: usize = 4;
const PIECE: usize = 64;
/// How long the button must be held at boot to erase everything.
const HELD: Duration = Duration::from_millis(3_000);

/// Flash memory. Operations report no errors, so important writes are read back.
pub trait Flash {
    /// Fills `bytes` from `offset` in `sector`.
    fn read(&mut self, sector: usize, offset: usize, bytes: &mut [u8]);
    /// Writes `bytes` at `offset` in `sector`. This can only clear bits.
    fn program(&mut self, sector: usize, offset: usize, bytes: &[u8]);
    /// Erases a sector, which sets all its bits to one.
    fn erase(&mut self, sector: usize);
}

/// Increments and returns the boot count.
pub(crate) fn count_start(flash: &mut impl Flash) -> u32 {
    let mut base = [0; BASE_LEN];
    flash.read(STARTS, 0, &mut base);
    let number = if base == [ERASED; BASE_LEN] { 0 } else { u32::from_le_bytes(base) };
    let marks = marks(flash);
    let starts = number.saturating_add(marks).saturating_add(1);
    let place = BASE_LEN + usize::try_from(marks).unwrap_or(SECTOR_LEN);
    if place < SECTOR_LEN {
        flash.program(STARTS, place, &[0]);
    } else {
        flash.erase(STARTS);
        flash.program(STARTS, 0, &starts.to_le_bytes());
    }
    starts
}

/// The number of boot markers.
fn marks(flash: &mut impl Flash) -> u32 {
    let mut marks = 0;
    let mut offset = BASE_LEN;
    while offset < SECTOR_LEN {
        let mut piece = [ERASED; PIECE];
        let len = PIECE.min(SECTOR_LEN - offset);
        flash.read(STARTS, offset, piece.get_mut(..len).unwrap_or_default());
        for mark in piece {
            if mark == ERASED {
                return marks;
            }
            marks += 1;
        }
        offset += len;
    }
    marks
}

/// Erases the settings.
pub(crate) fn erase(flash: &mut impl Flash) {
    flash.erase(SETTINGS);
}

/// Writes the settings, and returns whether they read back correctly.
pub(crate) fn save(flash: &mut impl Flash, frame: &[u8]) -> bool {
    flash.erase(SETTINGS);
    flash.program(SETTINGS, 0, frame);
    let mut offset = 0;
    frame.chunks(PIECE).all(|part| {
        let mut piece = [0; PIECE];
        let Some(read) = piece.get_mut(..part.len()) else { return false };
        flash.read(SETTINGS, offset, read);
        offset += part.len();
        read == part
    })
}

/// Reads the settings, if any. `deframer` must be unused.
pub(crate) fn load(flash: &mut impl Flash, deframer: &mut Deframer) -> Option<BoardSettings> {
    let mut piece = [0; 1];
    flash.read(SETTINGS, 0, &mut piece);
    if piece == [ERASED] {
        return None;
    }
    for offset in 0..ENCODED_MAX {
        flash.read(SETTINGS, offset, &mut piece);
        if let Some(frame) = deframer.push(&mut &piece[..]) {
            return provision::decode(frame)?.ok();
        }
    }
    // Reset the deframer after invalid data.
    let _ = deframer.push(&mut &[0][..]);
    None
}

/// Derives this boot's incarnation. Even with poor noise, the boot count makes it unique and the
/// key makes it unpredictable.
pub(crate) fn incarnation(
    settings: &BoardSettings,
    starts: u32,
    noise: &[u8; NOISE_LEN],
) -> Incarnation {
    let mut nonce = [0; 24];
    let parts = starts.to_le_bytes().into_iter().chain(*noise);
    nonce.iter_mut().zip(parts).for_each(|(place, byte)| *place = byte);
    if let Some(last) = nonce.last_mut() {
        // Frame nonces end in zeros, so this avoids reusing one.
        *last |= 1;
    }
    let mut bytes = [0; 8];
    if let Some((_, key)) = settings.keys.first() {
        let cipher = XChaCha20Poly1305::new(&(*key).into());
        // Encryption fails only if the message is too long, and this is eight bytes.
        let _ = cipher.encrypt_inout_detached(&XNonce::from(nonce), &[], (&mut bytes[..]).into());
    }
    Incarnation(u64::from_le_bytes(bytes))
}

/// Whether the button is held at boot for long enough to rule out an accidental press.
pub(crate) fn button_held(board: &mut impl Board) -> bool {
    let start = board.now();
    while board.button() {
        board.pet();
        // Flicker faster than any status code.
        let now = board.now();
        board.light((now.micros() / 50_000).is_multiple_of(2));
        if now.since(start) >= HELD {
            return true;
        }
    }
    false
}
