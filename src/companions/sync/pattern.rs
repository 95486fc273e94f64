//! Exclude patterns with the meaning that rsync(1) gives them ("PATTERN MATCHING RULES").
use super::area::OWN;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// The patterns of one `exclude`, in order. The first match decides.
#[derive(Clone, Debug, Default)]
pub(super) struct Patterns(Vec<Pattern>);

impl Patterns {
    pub(super) fn new(words: &[String]) -> Patterns {
        let mut patterns = Vec::new();
        for word in words {
            match word.as_str() {
                "!" => patterns.clear(),
                word => patterns.extend(Pattern::new(word)),
            }
        }
        Patterns(patterns)
    }

    /// Whether a full path is below one of `roots` and not excluded.
    pub(super) fn carry(&self, roots: &[PathBuf], path: &Path, is_directory: bool) -> bool {
        let below = roots.iter().find_map(|root| path.strip_prefix(root).ok());
        below.is_some_and(|below| {
            below.iter().all(|part| part != OWN) && !self.leave_out(below, is_directory)
        })
    }

    /// Whether a pattern matches a path, either below one of these directories or in full.
    pub(super) fn names(&self, roots: &[PathBuf], path: &Path, is_directory: bool) -> bool {
        let bases = roots.iter().map(PathBuf::as_path).chain([Path::new("/")]);
        bases.filter_map(|it| path.strip_prefix(it).ok()).any(|it| self.leave_out(it, is_directory))
    }

    /// Whether an entry or one of its parents is excluded. `path` is relative to the synced root.
    fn leave_out(&self, path: &Path, is_directory: bool) -> bool {
        let bytes = path.as_os_str().as_bytes();
        let ends = (0..bytes.len()).filter(|at| bytes[*at] == b'/').map(|at| (at, true));
        !self.0.is_empty()
            && ends.chain([(bytes.len(), is_directory)]).any(|(end, is_directory)| {
                let path = &bytes[..end];
                let first = self.0.iter().find(|pattern| pattern.fits(path, is_directory));
                first.is_some_and(|pattern| pattern.leaves_out)
            })
    }
}

/// Which part of a path a pattern is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PatternAnchor {
    /// The whole path.
    Whole,
    /// Its last components, this many.
    Last(usize),
    /// Any suffix that starts at a component boundary.
    Any,
}

#[derive(Clone, Debug)]
struct Pattern {
    /// False: a match is included, whatever patterns follow.
    leaves_out: bool,
    /// It matches only directories.
    directories: bool,
    place: PatternAnchor,
    /// It begins with `**`, which may match an empty prefix.
    open: bool,
    /// It ends with `***`, which matches a directory and all its contents.
    contents: bool,
    parts: Vec<PatternToken>,
}

/// One element of a pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
enum PatternToken {
    Byte(u8),
    /// `?` and `[…]`: one byte from this set.
    OneOf(ByteSet),
    /// `*`: any number of characters other than a slash.
    Star,
    /// `**`: any number of characters.
    Stars,
}

impl Pattern {
    fn new(word: &str) -> Option<Pattern> {
        let (leaves_out, word) = match word.split_at_checked(2) {
            Some(("+ ", rest)) => (false, rest),
            Some(("- ", rest)) => (true, rest),
            _ => (true, word),
        };
        let plain = word.strip_suffix('/').filter(|plain| !plain.is_empty());
        let (directories, word) = (plain.is_some(), plain.unwrap_or(word));
        let is_wild = word.contains(['*', '?', '[']);
        let anchored = word.strip_prefix('/');
        let slashes = word.matches('/').count();
        let (open, spans) = (word.starts_with("**"), word.contains("**"));
        let place = match () {
            () if anchored.is_some() || open => PatternAnchor::Whole,
            () if spans => PatternAnchor::Any,
            () => PatternAnchor::Last(slashes + 1),
        };
        let text = anchored.unwrap_or(word).as_bytes();
        let parts = if is_wild {
            parts(text)?
        } else {
            text.iter().copied().map(PatternToken::Byte).collect()
        };
        let contents = is_wild && word.ends_with("***");
        (!word.is_empty()).then_some(Pattern {
            leaves_out,
            directories,
            place,
            open,
            contents,
            parts,
        })
    }

    fn fits(&self, path: &[u8], is_directory: bool) -> bool {
        if self.directories && !is_directory {
            return false;
        }
        let mut text = Vec::with_capacity(path.len() + 2);
        text.extend(self.open.then_some(b'/'));
        text.extend(path);
        text.extend((self.contents && is_directory).then_some(b'/'));
        let slashes = (0..text.len()).filter(|at| text[*at] == b'/');
        match self.place {
            PatternAnchor::Whole => self.is_like(&text),
            PatternAnchor::Last(names) => {
                let mut begins = std::iter::once(0).chain(slashes.map(|slash| slash + 1)).rev();
                begins.nth(names - 1).is_some_and(|begin| self.is_like(&text[begin..]))
            }
            PatternAnchor::Any => {
                self.is_like(&text) || slashes.into_iter().any(|at| self.is_like(&text[at + 1..]))
            }
        }
    }

    /// Whether the pattern matches the whole text. Tracks all match states at once, to avoid
    /// exponential backtracking.
    fn is_like(&self, text: &[u8]) -> bool {
        // Whether each position in the pattern is reachable.
        let mut reached = vec![false; self.parts.len() + 1];
        reached[0] = true;
        self.pass_stars(&mut reached);
        for byte in text {
            let mut next = vec![false; reached.len()];
            for (at, part) in self.parts.iter().enumerate().filter(|(at, _)| reached[*at]) {
                match part {
                    PatternToken::Byte(wanted) => next[at + 1] |= wanted == byte,
                    PatternToken::OneOf(set) => next[at + 1] |= set.has(*byte),
                    PatternToken::Star => next[at] |= *byte != b'/',
                    PatternToken::Stars => next[at] = true,
                }
            }
            self.pass_stars(&mut next);
            reached = next;
        }
        reached.last() == Some(&true)
    }

    /// Advances past stars, which may match the empty string.
    fn pass_stars(&self, reached: &mut [bool]) {
        for (at, part) in self.parts.iter().enumerate() {
            if matches!(part, PatternToken::Star | PatternToken::Stars) {
                reached[at + 1] |= reached[at];
            }
        }
    }
}

/// A set of bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct ByteSet([u64; 4]);

impl ByteSet {
    fn add(&mut self, byte: u8) {
        self.0[usize::from(byte / 64)] |= 1 << (byte % 64);
    }

    fn has(&self, byte: u8) -> bool {
        self.0[usize::from(byte / 64)] >> (byte % 64) & 1 == 1
    }

    /// The complement of the set, excluding the slash.
    fn others(self) -> ByteSet {
        ByteSet(self.0.map(|bits| !bits)).without_slash()
    }

    fn without_slash(mut self) -> ByteSet {
        self.0[0] &= !(1 << b'/');
        self
    }
}

/// Tokenises a pattern. `None`: it has an unclosed `[`, and matches nothing.
fn parts(text: &[u8]) -> Option<Vec<PatternToken>> {
    let mut parts = Vec::new();
    let mut rest = text;
    while let Some((first, after)) = rest.split_first() {
        parts.push(match first {
            b'*' => {
                let stars = after.iter().take_while(|byte| **byte == b'*').count();
                rest = &after[stars..];
                if stars == 0 { PatternToken::Star } else { PatternToken::Stars }
            }
            b'?' => {
                rest = after;
                PatternToken::OneOf(ByteSet::default().others())
            }
            b'[' => {
                let (set, after) = class(after)?;
                rest = after;
                PatternToken::OneOf(set)
            }
            _ => {
                let (byte, after) = literal(rest)?;
                rest = after;
                PatternToken::Byte(byte)
            }
        });
    }
    Some(parts)
}

/// Parses a character class after its `[`. Also returns the remaining text.
fn class(text: &[u8]) -> Option<(ByteSet, &[u8])> {
    let negated = matches!(text.first(), Some(b'!' | b'^'));
    let mut rest = &text[usize::from(negated)..];
    let mut set = ByteSet::default();
    let mut before = None;
    let mut is_first = true;
    loop {
        match rest {
            [b']', after @ ..] if !is_first => {
                rest = after;
                break;
            }
            [b'[', b':', after @ ..] => {
                let end = after.windows(2).position(|two| two == b":]")?;
                let is_in = named(&after[..end])?;
                (0..=u8::MAX).filter(is_in).for_each(|byte| set.add(byte));
                rest = &after[end + 2..];
                before = None;
            }
            [b'-', after @ ..] if before.is_some() && after.first() != Some(&b']') => {
                let (last, after) = literal(after)?;
                (before.take()?..=last).for_each(|byte| set.add(byte));
                rest = after;
            }
            _ => {
                let (byte, after) = literal(rest)?;
                set.add(byte);
                before = Some(byte);
                rest = after;
            }
        }
        is_first = false;
    }
    Some((if negated { set.others() } else { set.without_slash() }, rest))
}

/// Splits off the first byte, which may be escaped with a backslash.
fn literal(text: &[u8]) -> Option<(u8, &[u8])> {
    match text {
        [b'\\', byte, after @ ..] | [byte, after @ ..] => Some((*byte, after)),
        [] => None,
    }
}

/// The predicate for the character class `[:NAME:]`.
fn named(name: &[u8]) -> Option<fn(&u8) -> bool> {
    Some(match name {
        b"alnum" => u8::is_ascii_alphanumeric,
        b"alpha" => u8::is_ascii_alphabetic,
        b"blank" => |byte| matches!(byte, b' ' | b'\t'),
        b"cntrl" => u8::is_ascii_control,
        b"digit" => u8::is_ascii_digit,
        b"graph" => u8::is_ascii_graphic,
        b"lower" => u8::is_ascii_lowercase,
        b"print" => |byte| matches!(byte, b' '..=b'~'),
        b"punct" => u8::is_ascii_punctuation,
        b"space" => |byte| matches!(byte, b' ' | b'\t'..=b'\r'),
        b"upper" => u8::is_ascii_uppercase,
        b"xdigit" => u8::is_ascii_hexdigit,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::collections::BTreeSet;
    use std::process::Command;

    const FILES: [&str; 36] = [
        "a",
        "foo",
        "bar",
        "x.tmp",
        "X.TMP",
        "a*b",
        "a\\b",
        "[x]",
        "a b",
        "ñ",
        ".hidden",
        "a-b",
        "foo.d/a",
        "foo.d/foo/a",
        "foo.d/foo/bar",
        "foo.d/x.tmp",
        "foo.d/x/y/bar",
        "cache/a",
        "cache/b/c",
        "sub/cache/a",
        "sub/cache/b/c",
        "sub/foo/bar",
        "sub/foo/x/bar",
        "sub/a/b/c/d",
        "sub/bar/foo",
        "sub/x.tmp/y",
        "1/2/3/4/5",
        "1/22/3/44/5",
        "sub/b]",
        "sub/b-",
        "sub/b^",
        "sub/B",
        "sub/b7",
        "sub/b!",
        "sub/foo/cache",
        "z/z/z/z",
    ];
    const LISTS: &[&[&str]] = &[
        &["*.tmp"],
        &["foo"],
        &["/foo"],
        &["foo/"],
        &["cache/"],
        &["/cache/"],
        &["/cache"],
        &["foo/bar"],
        &["/foo/bar"],
        &["sub/foo"],
        &["foo/*"],
        &["foo/**"],
        &["/sub/**"],
        &["**/bar"],
        &["**bar"],
        &["**/foo/bar"],
        &["/sub/**/bar"],
        &["sub/**/bar"],
        &["foo/*/bar"],
        &["cache/***"],
        &["/sub/***"],
        &["foo*/***"],
        &["**"],
        &["*"],
        &["*/"],
        &["?"],
        &["??"],
        &["b[0-9]"],
        &["b[!0-9]"],
        &["b[^a-z]"],
        &["b[]]"],
        &["b[]-]"],
        &["b[a-]"],
        &["b[[:digit:]]"],
        &["[[:upper:]]*"],
        &["b[[:nothing:]]"],
        &["b["],
        &["b[a"],
        &["a\\b"],
        &["a\\*b"],
        &["a\\\\*"],
        &["\\[x]"],
        &["[[]x]"],
        &["ñ"],
        &["??.tmp"],
        &["1/*/3"],
        &["/1/*/3/*4"],
        &["1/**/5"],
        &["2*/**5"],
        &["z/z"],
        &["/z/z"],
        &["z/z/z/z"],
        &["z/z/z/z/z"],
        &["z**z"],
        &["- *.tmp"],
        &["+ foo/", "foo*"],
        &["+ */", "+ a", "*"],
        &["*.tmp", "!", "foo"],
        &["+ /sub/", "+ /sub/foo/***", "*"],
        &["/"],
        &["//"],
        &["a b", "a-b"],
        &[".*"],
        &["sub/*/"],
        &["*/*/bar"],
        &["/*/*/bar"],
        &["***"],
        &["foo.d/***"],
        &["b[7-]"],
        &["b[\\]]"],
        &["b[!]]"],
        &["a***b"],
        &["**/"],
        &["/**/b"],
        &["x*y"],
        &["sub/b[!/]"],
        &["sub[/]foo"],
        &["sub?foo"],
        &["b[9-0]"],
        &["b[!9-0]"],
        &["+ cache", "- cache/", "cache/b"],
        &["foo/"],
        &["bar/foo/"],
    ];

    /// The paths that rsync lists in `directory` with these exclude patterns.
    fn listed(directory: &Path, exclude: &[&str]) -> BTreeSet<String> {
        let mut command = Command::new("rsync");
        command.args(["-r", "-n", "--8-bit-output", "--out-format=%n"]);
        command.args(exclude.iter().map(|pattern| format!("--exclude={pattern}")));
        let output = command.arg(format!("{}/", directory.display())).arg("/nowhere/").output();
        let output = output.expect("this test needs rsync: install it");
        let text = String::from_utf8(output.stdout).expect("UTF-8");
        let lines = text.lines().map(|line| line.trim_end_matches('/').to_owned());
        // No unescaping is needed: rsync escapes a backslash only before `#` and digits.
        lines.filter(|line| line != "." && !line.starts_with("created ")).collect()
    }

    #[test]
    fn patterns_mean_what_rsync_means() {
        let ground = TempDir::new();
        for file in FILES {
            let path = ground.join(file);
            std::fs::create_dir_all(path.parent().expect("has one")).expect("created");
            std::fs::write(path, "").expect("written");
        }
        let all = listed(&ground, &[]);
        assert!(all.len() > FILES.len(), "{all:?}");
        let mut wrong = Vec::new();
        for list in LISTS {
            let words: Vec<String> = list.iter().map(|word| (*word).to_owned()).collect();
            let patterns = Patterns::new(&words);
            let carried =
                |path: &&String| !patterns.leave_out(Path::new(path), ground.join(path).is_dir());
            let ours: BTreeSet<String> = all.iter().filter(carried).cloned().collect();
            let theirs = listed(&ground, list);
            let differ: Vec<&String> = ours.symmetric_difference(&theirs).collect();
            if !differ.is_empty() {
                wrong.push(format!("{list:?}: {differ:?}"));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }

    #[test]
    fn no_pattern_takes_long() {
        let patterns = Patterns::new(&["*a".repeat(200) + "b", "**a".repeat(200) + "b"]);
        // A naive backtracking matcher would never finish on this name.
        assert!(!patterns.leave_out(Path::new(&"a".repeat(4000)), false));
    }
}
