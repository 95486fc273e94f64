//! Escaping in mon's protocols: an unprintable byte is a backslash and two hex digits.
pub(super) use latido_api::watched::escape;

/// Reverses [`escape`], and removes surrounding quotes.
pub(super) fn unescape(word: &str) -> String {
    let bare = |quote: char| word.strip_prefix(quote)?.strip_suffix(quote);
    let mut rest = bare('\'').or(bare('"')).unwrap_or(word).as_bytes();
    let mut bytes = Vec::with_capacity(rest.len());
    let digit = |byte: &u8| char::from(*byte).to_digit(16).and_then(|it| u8::try_from(it).ok());
    while let Some((first, after)) = rest.split_first() {
        let (byte, length) = match (first, after.first().and_then(digit), after.get(1)) {
            (b'\\', Some(high), Some(low)) if digit(low).is_some() => {
                (high * 16 + digit(low).unwrap_or(0), 3)
            }
            _ => (*first, 1),
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn escaping_yields_one_word_and_round_trips(text in proptest::prelude::any::<String>()) {
            let word = escape(&text);
            assert!(word.bytes().all(|byte| byte.is_ascii_graphic()));
            assert_eq!(unescape(&format!("'{word}'")), text);
            unescape(&text);
        }
    }
}
