//! Encryption and authentication of bytes with a key of this cluster.
use chacha20poly1305::aead::AeadInOut;
use chacha20poly1305::{KeyInit, Tag, XChaCha20Poly1305, XNonce};
use rustix::rand::{GetRandomFlags, getrandom};

const NONCE: usize = 24;
const TAG: usize = 16;

/// Keys with their ids. The first is used for encryption.
pub type SealKeys = [(u8, [u8; 32])];

/// Returns `N` random bytes.
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    let mut filled = 0;
    while filled < N {
        // This fails only before the kernel's generator is initialized, so retry.
        filled += getrandom(&mut bytes[filled..], GetRandomFlags::empty()).unwrap_or(0);
    }
    bytes
}

/// Encrypts `text`, with `purpose` as associated data. Returns the key id, nonce, tag and
/// ciphertext.
pub fn seal(keys: &SealKeys, purpose: &[u8], text: &[u8]) -> Vec<u8> {
    let Some((number, key)) = keys.first() else { return Vec::new() };
    let nonce: [u8; NONCE] = random();
    let mut body = text.to_vec();
    let cipher = XChaCha20Poly1305::new(key.into());
    let nonce = XNonce::from(nonce);
    let Ok(tag) = cipher.encrypt_inout_detached(&nonce, purpose, body.as_mut_slice().into()) else {
        return Vec::new();
    };
    [&[*number][..], &nonce, &tag, &body].concat()
}

/// Decrypts the output of [`seal`]; `None` if the key or purpose is wrong, or the data was changed.
pub fn open(keys: &SealKeys, purpose: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
    let (number, rest) = sealed.split_first()?;
    let (nonce, rest) = rest.split_first_chunk::<NONCE>()?;
    let (tag, body) = rest.split_first_chunk::<TAG>()?;
    let (_, key) = keys.iter().find(|(known, _)| known == number)?;
    let mut body = body.to_vec();
    let cipher = XChaCha20Poly1305::new(key.into());
    let text = body.as_mut_slice().into();
    cipher
        .decrypt_inout_detached(&XNonce::from(*nonce), purpose, text, &Tag::from(*tag))
        .ok()
        .map(|()| body)
}

/// Encodes bytes as lowercase hexadecimal.
pub fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Decodes hexadecimal; `None` if it is invalid.
pub fn from_hex(text: &str) -> Option<Vec<u8>> {
    let pairs = text.as_bytes().chunks(2);
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok();
    text.len().is_multiple_of(2).then(|| pairs.map(byte).collect())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opening_needs_the_key_and_the_purpose() {
        let keys = [(2, [5; 32]), (1, [6; 32])];
        let sealed = seal(&keys, b"cookie", b"ana");
        assert_eq!(open(&keys, b"cookie", &sealed).as_deref(), Some(&b"ana"[..]));
        // During key rotation, another node may still use the older key.
        let older = seal(&keys[1..], b"cookie", b"ana");
        assert_eq!(open(&keys, b"cookie", &older).as_deref(), Some(&b"ana"[..]));
        assert_eq!(open(&keys, b"order", &sealed), None);
        assert_eq!(open(&[(2, [7; 32])], b"cookie", &sealed), None);
        for at in 0..sealed.len() {
            let mut forged = sealed.clone();
            forged[at] ^= 1;
            assert_eq!(open(&keys, b"cookie", &forged), None, "byte {at}");
            assert_eq!(open(&keys, b"cookie", &sealed[..at]), None);
        }
        assert_eq!(from_hex(&to_hex(&sealed)), Some(sealed));
        assert_eq!((from_hex("abc"), from_hex("xy"), from_hex("é")), (None, None, None));
    }
}
