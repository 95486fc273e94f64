//! Conversion of file contents to UTF-8 with Unix line endings.
//!
//! Only UTF-16 with a byte-order mark is converted. Other bytes, such as Latin-1, are left
//! unchanged, because converting a secret would change it.
use encoding_rs::{Encoding, UTF_8};

/// Also returns whether it was UTF-16.
pub(super) fn decode(bytes: Vec<u8>) -> (Vec<u8>, bool) {
    let (encoding, mark) = Encoding::for_bom(&bytes).unwrap_or((UTF_8, 0));
    let text = (encoding != UTF_8).then(|| encoding.decode(&bytes).0);
    let bytes = text.as_ref().map_or(&bytes[mark..], |text| text.as_bytes());
    let lines = bytes.split(|byte| *byte == b'\n').map(without_returns);
    let lines = lines.flat_map(|line| line.split(|byte| *byte == b'\r'));
    (Vec::from_iter(lines).join(&b'\n'), text.is_some())
}

fn without_returns(line: &[u8]) -> &[u8] {
    &line[..line.iter().rposition(|byte| *byte != b'\r').map_or(0, |last| last + 1)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whatever_saved_it_the_text_is_the_same() {
        let text = "# contraseña\nnode pi\n";
        let marked = format!("\u{feff}{text}");
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes = marked.encode_utf16().flat_map(order).collect();
            assert_eq!(decode(bytes), (text.into(), true));
        }
        for saved in [marked, text.replace('\n', "\r\n"), text.replace('\n', "\r\r\n")] {
            assert_eq!(decode(saved.into()), (text.into(), false));
        }
    }

    #[test]
    fn other_bytes_stay() {
        for bytes in [&b"1 sha1 contrase\xf1a\n"[..], b"", b"\0", b"a\0b", b"\0\0\0\0"] {
            assert_eq!(decode(bytes.to_vec()), (bytes.to_vec(), false), "{bytes:?}");
        }
    }
}
