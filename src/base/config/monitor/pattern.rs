//! Detection of regular expressions that the built-in monitors cannot match as Perl does.
//!
//! `regex-lite` rejects these or interprets them differently, so mon's own monitors handle them.
//! Each `skip` function returns the text after one element, or `None` if the element needs Perl.

/// Whether a regular expression must be evaluated by Perl.
pub fn needs_perl(pattern: &str) -> bool {
    let start = pattern.strip_prefix("(?i)").unwrap_or(pattern);
    !std::iter::successors(Some(start), |rest| skip(rest)).any(str::is_empty)
}

/// Like `needs_perl`, for a telnet prompt such as `/ogin:/i`. A prompt is Perl code, so `$` and `@`
/// start variables.
pub(super) fn prompt_needs_perl(prompt: &str) -> bool {
    let parts = prompt.strip_prefix('/').and_then(|rest| rest.rsplit_once('/'));
    let (pattern, flags) = parts.unwrap_or((prompt, ""));
    let code = pattern.replace("\\\\", "").replace("\\$", "").replace("\\@", "");
    code.split('$').skip(1).any(|rest| rest.starts_with(|c| !" )|".contains(c)))
        || code.split('@').skip(1).any(|rest| rest.starts_with(char::is_alphanumeric))
        || prompt.strip_prefix('m').is_some_and(|rest| rest.starts_with(['/', '#', '!', '{', '(']))
        || flags.contains(|flag| !"is".contains(flag))
        || needs_perl(pattern)
}

fn skip(text: &str) -> Option<&str> {
    if let Some(rest) = text.strip_prefix("(?:").or(text.strip_prefix(['(', '|'])) {
        return Some(rest);
    }
    let (first, rest) = split_first(text)?;
    let rest = match first {
        '*' | '+' | '?' | '{' => return None,
        // Perl's `$` also matches before a final newline, which the rest of the pattern could
        // consume.
        '$' if rest.contains(['.', '[', '\\', '{', '\n']) => return None,
        '\\' => skip_escape(rest, "dswbDSWB")?,
        '[' => skip_class(rest.strip_prefix('^').unwrap_or(rest))?,
        _ => rest,
    };
    let rest = match split_first(rest) {
        Some(('*' | '+' | '?', rest)) => rest,
        Some(('{', rest)) => {
            let (counts, rest) = rest.split_once('}')?;
            let count = |text: &str| text.parse::<u8>().ok().filter(|it| it.to_string() == text);
            let (least, most) = counts.split_once(',').unwrap_or((counts, ""));
            let least = count(least)?;
            (most.is_empty() || least <= count(most)?).then_some(rest)?
        }
        _ => return Some(rest),
    };
    Some(rest.strip_prefix('?').unwrap_or(rest))
}

fn skip_escape<'a>(text: &'a str, letters: &str) -> Option<&'a str> {
    let (c, rest) = split_first(text)?;
    let is_literal = c.is_ascii() && !c.is_ascii_alphanumeric() && !"<>".contains(c);
    (is_literal || letters.contains(c)).then_some(rest)
}

fn skip_class(mut text: &str) -> Option<&str> {
    let is_set = |item: &str| item.starts_with('[') || item.get(..2).is_some_and(is_perl_set);
    let whole = text;
    loop {
        let (first, rest) = split_first(text)?;
        let rest = match first {
            ']' if text != whole => return Some(rest),
            '\\' => skip_escape(rest, "dswDSW")?,
            '[' if rest.starts_with(":^") => return None,
            '[' => rest.strip_prefix(':')?.split_once(":]")?.1,
            '&' | '-' | '~' if rest.starts_with(first) => return None,
            _ => rest,
        };
        // In Perl, the dash in `[\w-.]` is literal, and `[]-a]` is a range.
        let end = rest.strip_prefix('-').filter(|end| !end.starts_with(']'));
        if end.is_some_and(|end| first == ']' || is_set(text) || is_set(end)) {
            return None;
        }
        text = rest;
    }
}

fn is_perl_set(item: &str) -> bool {
    item.starts_with('\\') && item.ends_with(char::is_alphabetic)
}

fn split_first(text: &str) -> Option<(char, &str)> {
    let mut chars = text.chars();
    Some((chars.next()?, chars.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_change_its_meaning_is_left_to_perl() {
        let same = r"(?i)^a[\s\S]*?b$ \+?34 (?:a|b){2,3}\b [^]a-z[:digit:]\w-] (\s|$) \\n \(?";
        for pattern in same.split(' ') {
            assert!(!needs_perl(pattern), "{pattern}");
        }
        let other = r"(?=a) (a)\1 \<b\> a*+ {a} a{,2} [\w-.] [a[] [a&&b] [\b] a$\s \Z (*F)";
        for pattern in other.split(' ') {
            assert!(needs_perl(pattern), "{pattern}");
        }
        let prompts = ["/ogin:/i", r"/[\$#] $/", "/^a/m", "/$a/", "/a@b/", "m#a#"];
        assert_eq!(prompts.map(prompt_needs_perl), [false, false, true, true, true, true]);
    }
}
