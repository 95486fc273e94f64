//! Statements and their nesting. As in keepalived, the keyword opens a block, not the brace.
use super::notes::ConversionNotes;
use super::version::KeepalivedVersion;
use latido_config::diagnostic::At;
use std::cell::Cell;

/// The keywords that open a block at the top level.
const TOP_LEVEL_BLOCKS: &[&str] = &[
    "global_defs",
    "vrrp_instance",
    "vrrp_sync_group",
    "vrrp_script",
    "vrrp_track_process",
    "track_file",
    "vrrp_track_file",
    "virtual_server",
    "virtual_server_group",
    "static_ipaddress",
    "static_routes",
    "static_rules",
    "track_group",
    "garp_group",
    "linkbeat_interfaces",
    "interface_up_down_delays",
    "bfd_instance",
    "SSL",
];

/// The blocks that may be nested in each kind of block. There are no cycles, so depth is bounded.
const INNER_BLOCKS: &[(&[&str], &[&str])] = &[
    (&["global_defs"], &["notification_email"]),
    (&["vrrp_sync_group", "track_group", "garp_group"], &["group", "interfaces"]),
    (
        &["vrrp_instance", "vrrp_sync_group"],
        &["track_script", "track_interface", "track_process", "track_file", "track_bfd"],
    ),
    (
        &["vrrp_instance"],
        &[
            "authentication",
            "auth_hmac",
            "unicast_peer",
            "virtual_ipaddress",
            "virtual_ipaddress_excluded",
            "virtual_routes",
            "virtual_rules",
        ],
    ),
    (&["virtual_server"], &["real_server"]),
    (
        &["real_server"],
        &[
            "TCP_CHECK",
            "HTTP_GET",
            "SSL_GET",
            "MISC_CHECK",
            "SMTP_CHECK",
            "DNS_CHECK",
            "PING_CHECK",
            "UDP_CHECK",
            "FILE_CHECK",
            "BFD_CHECK",
        ],
    ),
    (&["HTTP_GET", "SSL_GET"], &["url"]),
    (&["SMTP_CHECK"], &["host"]),
];

/// A keyword, or an array or slice of alternatives. Words are compared exactly.
pub(super) trait KeywordSet: Copy {
    fn includes(self, word: &str) -> bool;
}

impl KeywordSet for &str {
    fn includes(self, word: &str) -> bool {
        self == word
    }
}

impl KeywordSet for &[&str] {
    fn includes(self, word: &str) -> bool {
        self.contains(&word)
    }
}

impl<const N: usize> KeywordSet for [&str; N] {
    fn includes(self, word: &str) -> bool {
        self.contains(&word)
    }
}

/// How much of a statement the conversion has accounted for.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StatementUse {
    #[default]
    Unread,
    /// Its keyword and the usual words after it.
    Keyword,
    /// All its words, and its block.
    Whole,
}

/// A keyword with its words and its block, or an entry of a list.
#[derive(Default)]
pub(super) struct ConfStatement {
    pub(super) text: String,
    pub(super) words: Vec<String>,
    /// The significant bytes of an `auth_pass`, which are in neither `text` nor `words`.
    pub(super) password: Vec<u8>,
    pub(super) at: At,
    /// The statement's position among all statements of the node.
    pub(super) position: usize,
    pub(super) body: Vec<ConfStatement>,
    pub(super) used: Cell<StatementUse>,
}

/// Splits text into words. Single quotes and backslashes are special only in commands.
pub(super) fn split_words(text: &str, is_command: bool) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if quote.is_none() && c.is_ascii_whitespace() {
            words.extend(word.take());
            continue;
        }
        let word = word.get_or_insert_default();
        match c {
            _ if quote == Some(c) => quote = None,
            '"' | '\'' if quote.is_none() && (is_command || c == '"') => quote = Some(c),
            '\\' if is_command => word.push(match chars.next().unwrap_or(c) {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                other => other,
            }),
            _ => word.push(c),
        }
    }
    words.extend(word);
    words
}

impl ConfStatement {
    pub(super) fn new(text: &str, at: At, position: usize) -> Self {
        // Ignore `auth_pass` inside quotes, where it is part of a command.
        let keyword = text.find("auth_pass").filter(|place| {
            let before = &text[..*place];
            !before.contains('"') && before.bytes().last().is_none_or(|c| c <= b' ')
        });
        let (text, secret) = text.split_at(keyword.map_or(text.len(), |it| it + "auth_pass".len()));
        let mut password =
            split_words(secret, false).first().cloned().unwrap_or_default().into_bytes();
        password.truncate(8);
        let words = split_words(text, false);
        Self { text: text.to_owned(), words, password, at, position, ..Self::default() }
    }

    /// The word at `index`, or empty if there is none. The keyword is word 0.
    pub(super) fn word(&self, index: usize) -> &str {
        self.words.get(index).map_or("", String::as_str)
    }

    pub(super) fn is(&self, keywords: impl KeywordSet) -> bool {
        keywords.includes(self.word(0))
    }

    /// Returns this block's statements with any of the keywords, and marks them as read.
    pub(super) fn all(&self, keywords: impl KeywordSet) -> Vec<&Self> {
        self.all_where(|keyword| keywords.includes(keyword))
    }

    /// Like [`Self::all`], for the keywords that pass a test.
    pub(super) fn all_where(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<&Self> {
        let found = self.body.iter().filter(|line| is_wanted(line.word(0)));
        found.inspect(|line| line.mark_keyword()).collect()
    }

    pub(super) fn last(&self, keywords: impl KeywordSet) -> Option<&Self> {
        self.all(keywords).pop()
    }

    pub(super) fn has(&self, keywords: impl KeywordSet) -> bool {
        self.last(keywords).is_some()
    }

    /// Returns the first argument of the last statement that has one of the `keywords`.
    pub(super) fn value(&self, keywords: impl KeywordSet) -> Option<&str> {
        Some(self.last(keywords)?.word(1)).filter(|word| !word.is_empty())
    }

    /// Reads a boolean keyword, optionally followed by `on` or `off`. Returns `None` if the keyword
    /// is absent.
    pub(super) fn switch(&self, keywords: impl KeywordSet) -> Option<bool> {
        Some(!matches!(self.last(keywords)?.word(1), "off" | "false" | "no"))
    }

    /// The first block of this kind and name.
    pub(super) fn named(&self, keywords: impl KeywordSet, name: &str) -> Option<&Self> {
        let found = self.body.iter().find(|block| block.word(1) == name && block.is(keywords));
        found.inspect(|block| block.mark_keyword())
    }

    pub(super) fn mark_keyword(&self) {
        self.used.set(self.used.get().max(StatementUse::Keyword));
    }

    /// Marks this statement and all nested ones as read.
    pub(super) fn mark_read(&self) {
        self.used.set(StatementUse::Whole);
    }
}

/// Moves statements into the blocks that they belong to.
pub(super) fn nest(
    mut root: ConfStatement,
    version: Option<KeepalivedVersion>,
    notes: &ConversionNotes,
) -> ConfStatement {
    root.body.reverse();
    root.body = body_of(None, &mut root.body, version, notes);
    root
}

/// Whether `line` opens a block within `parent`, or at the top level if there is none.
pub(super) fn opens_block(line: &ConfStatement, parent: Option<&ConfStatement>) -> bool {
    match parent {
        None => line.is(TOP_LEVEL_BLOCKS),
        Some(parent) => {
            INNER_BLOCKS.iter().any(|&(outer, inner)| parent.is(outer) && line.is(inner))
        }
    }
}

/// Parses a block's body. `rest` holds the remaining statements in reverse order.
fn body_of(
    block: Option<&ConfStatement>,
    rest: &mut Vec<ConfStatement>,
    version: Option<KeepalivedVersion>,
    notes: &ConversionNotes,
) -> Vec<ConfStatement> {
    let mut body = Vec::new();
    while let Some(mut line) = rest.pop() {
        if line.is("}") && block.is_some() {
            return body;
        } else if line.is(["{", "}"]) {
            let problem =
                format!("keepalived ignores this `{}`, so a block may end too early", line.word(0));
            notes.quirk(version, line.at, &problem, "check the braces and the keywords before it");
            continue;
        }
        // Skip a newer keepalived's unknown block, so that its `}` does not end the enclosing one.
        if version > Some(KeepalivedVersion::MODEL) && !opens_block(&line, block) {
            skip_block(&line, rest, notes);
        } else if opens_block(&line, block) {
            if rest.pop_if(|next| next.is("{")).is_none() {
                let problem = format!(
                    "`{}` has no `{{`, so keepalived takes the lines up to the next `}}` as its \
                     content",
                    line.word(0)
                );
                notes.quirk(version, line.at, &problem, "add the braces");
            }
            line.body = body_of(Some(&line), rest, version, notes);
        }
        body.push(line);
    }
    if let Some(block) = block {
        let problem = format!("`{}` has no `}}`, so it ends with the file", block.word(0));
        notes.quirk(version, block.at, &problem, "add the brace");
    }
    body
}

/// Drops the block after `line`, if there is one. Its lines are not shown: they may be secret.
fn skip_block(line: &ConfStatement, rest: &mut Vec<ConfStatement>, notes: &ConversionNotes) {
    if rest.pop_if(|next| next.is("{")).is_none() {
        return;
    }
    let mut depth = 1;
    while depth > 0
        && let Some(inner) = rest.pop()
    {
        depth += i32::from(inner.is("{")) - i32::from(inner.is("}"));
    }
    line.mark_read();
    let problem = format!("the block `{}` is not understood, so it is not converted", line.word(0));
    notes.loss(line.at, problem, "check its spelling, and that you can do without it");
}
