//! Conversion of file contents to UTF-8 with Unix line endings.
//!
//! Only unambiguous encodings are converted. Single-byte encodings such as Latin-1 are left
//! unchanged, because converting a secret would change it.

/// Converts UTF-16 to UTF-8 and normalises line endings. Also returns whether it was UTF-16.
pub(super) fn decode(bytes: Vec<u8>) -> (Vec<u8>, bool) {
    let (mut bytes, converted) = match order(&bytes) {
        Some(order) => (utf16(&bytes, order), true),
        None => (bytes, false),
    };
    // Some editors add a byte-order mark, which has no meaning in any supported format.
    if bytes.starts_with("\u{feff}".as_bytes()) {
        bytes.drain(..3);
    }
    // Ctrl-Z is the DOS end-of-file marker.
    if bytes.last() == Some(&0x1a) {
        bytes.pop();
    }
    (if bytes.contains(&b'\r') { unix_lines(&bytes) } else { bytes }, converted)
}

/// Decodes one UTF-16 code unit.
type ByteOrder = fn([u8; 2]) -> u16;

/// Detects UTF-16 and its byte order, from a byte-order mark or from alternating zero bytes.
fn order(bytes: &[u8]) -> Option<ByteOrder> {
    match bytes {
        [0xff, 0xfe, ..] => return Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] => return Some(u16::from_be_bytes),
        _ => {}
    }
    let zeros = |first: usize| bytes.iter().skip(first).step_by(2).filter(|b| **b == 0).count();
    let (even, odd) = (zeros(0), zeros(1));
    let most = (bytes.len() * 3 / 8).max(1);
    match (even, odd) {
        (0, odd) if odd > most => Some(u16::from_le_bytes),
        (even, 0) if even > most => Some(u16::from_be_bytes),
        _ => None,
    }
}

fn utf16(bytes: &[u8], order: ByteOrder) -> Vec<u8> {
    let units = bytes.chunks_exact(2).map(|pair| order([pair[0], pair[1]]));
    let letters = char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER));
    letters.collect::<String>().into_bytes()
}

/// Converts line endings to LF: CR LF (Windows), CR (classic Mac OS), and several CRs before an LF
/// (a file that was converted twice).
fn unix_lines(bytes: &[u8]) -> Vec<u8> {
    let mut lines = Vec::with_capacity(bytes.len());
    let mut returns = 0;
    for byte in bytes {
        match byte {
            b'\r' => returns += 1,
            b'\n' => {
                returns = 0;
                lines.push(b'\n');
            }
            other => {
                lines.extend(std::iter::repeat_n(b'\n', std::mem::take(&mut returns)));
                lines.push(*other);
            }
        }
    }
    lines.extend(std::iter::repeat_n(b'\n', returns));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decoded(bytes: &[u8]) -> (String, bool) {
        let (bytes, converted) = decode(bytes.to_vec());
        (String::from_utf8_lossy(&bytes).into_owned(), converted)
    }

    #[test]
    fn whatever_saved_it_the_text_is_the_same() {
        let text = "# contraseña\nnode pi\n";
        let units = |mark: &str| format!("{mark}{text}").encode_utf16().collect::<Vec<u16>>();
        let little = |mark| units(mark).iter().flat_map(|u| u.to_le_bytes()).collect::<Vec<u8>>();
        let big = |mark| units(mark).iter().flat_map(|u| u.to_be_bytes()).collect::<Vec<u8>>();
        for mark in ["", "\u{feff}"] {
            assert_eq!(decoded(&little(mark)), (text.into(), true));
            assert_eq!(decoded(&big(mark)), (text.into(), true));
            assert_eq!(decoded(format!("{mark}{text}\u{1a}").as_bytes()), (text.into(), false));
        }
        for end in ["\r\n", "\r", "\r\r\n"] {
            assert_eq!(decoded(text.replace('\n', end).as_bytes()), (text.into(), false));
        }
        assert_eq!(decoded(b"a\r\rb\n"), ("a\n\nb\n".into(), false), "an empty line of a Mac");
    }

    #[test]
    fn other_bytes_stay() {
        for bytes in [&b"1 sha1 contrase\xf1a\n"[..], b"", b"\0", b"a\0b", b"\0\0\0\0"] {
            assert_eq!(decode(bytes.to_vec()), (bytes.to_vec(), false), "{bytes:?}");
        }
    }
}
