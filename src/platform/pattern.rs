//! Regular expressions, by the C library: regex(7), with Perl's `\d`, `\s` and `\w`.
use std::ffi::CString;

/// A regular expression that was compiled.
pub struct PosixRegex(Box<libc::regex_t>);

#[allow(unsafe_code)]
impl PosixRegex {
    /// `None`: it is none. `(?i)` at its beginning is the same as `any_case`.
    pub fn new(text: &str, any_case: bool) -> Option<PosixRegex> {
        let marked = text.strip_prefix("(?i)");
        let text = CString::new(from_perl(marked.unwrap_or(text))).ok()?;
        let case = if any_case || marked.is_some() { libc::REG_ICASE } else { 0 };
        // SAFETY: plain data, which the call fills in; the text ends with a zero byte.
        unsafe {
            let mut compiled: Box<libc::regex_t> = Box::new(std::mem::zeroed());
            let flags = libc::REG_EXTENDED | libc::REG_NOSUB | case;
            (libc::regcomp(&mut *compiled, text.as_ptr(), flags) == 0).then(|| PosixRegex(compiled))
        }
    }

    /// Whether it is found anywhere in a text.
    pub fn is_in(&self, text: &str) -> bool {
        let Ok(text) = CString::new(text.replace('\0', "")) else { return false };
        // SAFETY: it was compiled, the text ends with a zero byte, and no places are asked for.
        unsafe { libc::regexec(&*self.0, text.as_ptr(), 0, std::ptr::null_mut(), 0) == 0 }
    }
}

impl Drop for PosixRegex {
    #[allow(unsafe_code)]
    fn drop(&mut self) {
        // SAFETY: it was compiled, and is not used again.
        unsafe { libc::regfree(&mut *self.0) }
    }
}

fn from_perl(text: &str) -> String {
    let (mut posix, mut in_class) = (String::new(), false);
    let text = text.replace("(?:", "(").replace("*?", "*").replace("+?", "+");
    let mut letters = text.chars();
    while let Some(c) = letters.next() {
        let escaped = if c == '\\' { letters.next() } else { None };
        let class = match escaped.map(|letter| letter.to_ascii_lowercase()) {
            Some('d') => "0-9",
            Some('s') => "[:space:]",
            Some('w') => "[:alnum:]_",
            Some(_) if in_class => {
                posix.extend(escaped);
                continue;
            }
            _ => {
                in_class = escaped.is_none() && (c == '[' || (in_class && c != ']'));
                posix.extend([c].into_iter().chain(escaped));
                continue;
            }
        };
        let not = if escaped.is_some_and(|letter| letter.is_ascii_uppercase()) { "^" } else { "" };
        posix.push_str(&if in_class { class.to_owned() } else { format!("[{not}{class}]") });
    }
    posix
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_people_write_for_perl_is_found() {
        let finds =
            |pattern: &str, text: &str| PosixRegex::new(pattern, false).map(|it| it.is_in(text));
        assert_eq!(finds(r"^10\.[\d]+\s\S+ (?:a|b)$", "10.25 x-y b"), Some(true));
        assert_eq!(finds(r"^10\.\d+$", "10x25"), Some(false));
        assert_eq!(finds("(?i)welcome", "<p>\0ñ WELCOME"), Some(true));
        assert_eq!(finds("(open", ""), None);
    }
}
