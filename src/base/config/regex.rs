//! Regular expressions in Perl's syntax, for checks and for the built-in monitors.
use regex_lite::{Regex, RegexBuilder};

/// A compiled regular expression.
pub struct PerlRegex(Regex);

impl PerlRegex {
    /// Compiles a pattern. Only `i` and `s` in `flags` have an effect.
    ///
    /// # Errors
    /// Why the pattern is invalid or unsupported.
    pub fn new(pattern: &str, flags: &str) -> Result<PerlRegex, String> {
        let mut builder = RegexBuilder::new(&bytewise(pattern.as_bytes()));
        builder.case_insensitive(flags.contains('i')).dot_matches_new_line(flags.contains('s'));
        builder.build().map(PerlRegex).map_err(|error| error.to_string())
    }

    /// Whether the pattern matches anywhere in `text`.
    pub fn is_in(&self, text: &[u8]) -> bool {
        let text = bytewise(text);
        // Perl's `$` also matches before a final newline.
        self.0.is_match(&text) || text.strip_suffix('\n').is_some_and(|text| self.0.is_match(text))
    }
}

/// Maps each byte to one character, because responses are matched without decoding.
fn bytewise(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_people_write_for_perl_is_found() {
        for (pattern, flags, text, found) in [
            (r"^10\.[\d]+\s\S+ (?:a|b)$", "", "10.25 x-y b", true),
            (r"^10\.\d+$", "", "10x25", false),
            ("(?i)welcome", "", "<p>\0ñ WELCOME", true),
            (r"Welcome[\s\S]*OK", "", "Welcome, all is OK", true),
            (r"a[\S]b", "", "a b", false),
            (r"\+?34", "", "0034", true),
            ("a.b$", "s", "a\nb\n", true),
            ("a.b", "", "a\nb", false),
            ("^A..o ñ$", "i", "año ñ", true),
        ] {
            let regex = PerlRegex::new(pattern, flags).expect(pattern);
            assert_eq!(regex.is_in(text.as_bytes()), found, "{pattern}");
        }
        assert!(PerlRegex::new("(open", "").is_err());
    }
}
