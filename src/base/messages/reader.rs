//! The reader of a message, and what a visitor without a login may see of it.
//!
//! A visitor sees only Latido's own words: the catalogue, numbers, and values that are known to be
//! harmless. Any other text may be a service's output, a file's name or a user's, and is hidden.
//! That is decided when a message is shown, so it covers stored events and those of any peer.
use super::Language;

/// The arguments whose values come from the configuration, the kernel or Latido itself.
const PUBLIC: &str = " active address addresses after age ago architecture at attempt available \
    away back baud bound card cause channel checks cluster code count date day days degrees delay \
    device disk docker down ends every expires family firewall free fs gateway group groups host \
    hosts image index interface interval ip kernel kib kind lag larger lasted lasts left length \
    lifetime limit link links lost mac master me measured mib module month mtu name names needed \
    network nines node nodes number objective origin owner package pause peer peers percent pid \
    pin port ports prefix program protocol question resource role router rtt rule scheduler script \
    seconds sender senders server servers service signal silence since size slowest span state \
    term time unit verb version voter voters wanted window witness word ";
/// The exceptions, by the beginning of an id and an argument: files, users, processes and answers.
const PRIVATE: [(&str, &str); 9] = [
    ("sync-", "name"),
    ("sync-", "names"),
    ("sync-", "disk"),
    ("user-", "name"),
    ("volume-unlike-id", "name"),
    ("mount-holder", "name"),
    ("drbd-user-process", "name"),
    ("address-by-process", "name"),
    ("answer-", "addresses"),
];
/// The exceptions the other way.
const ALSO_PUBLIC: [(&str, &str); 1] = [("drill-passed", "there")];

/// Who a message is rendered for. A [`Language`] alone is an administrator, who sees everything.
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    /// The reader's language.
    pub language: Language,
    /// Looks up a pattern. A function pointer keeps catalogues out of code that needs none.
    pub(super) pattern: fn(&str) -> Option<&'static str>,
    /// For a visitor: the names of the cluster's nodes, groups and resources.
    pub(super) names: Option<&'a [String]>,
}

impl From<Language> for Reader<'_> {
    fn from(language: Language) -> Self {
        let pattern = match language {
            // Each message carries its English text.
            Language::English => |_: &str| None,
            Language::Spanish => Language::spanish_pattern,
        };
        Reader { language, pattern, names: None }
    }
}

impl<'a> Reader<'a> {
    pub(super) const ENGLISH: Reader<'static> =
        Reader { language: Language::English, pattern: |_| None, names: None };

    /// A visitor without a login. `names` are shown in any argument.
    pub fn visitor(language: Language, names: &'a [String]) -> Reader<'a> {
        let pattern = match language {
            Language::English => Language::english_pattern,
            Language::Spanish => Language::spanish_pattern,
        };
        Reader { language, pattern, names: Some(names) }
    }

    /// Whether it may see this text, wherever that comes from.
    pub(super) fn may_see(&self, text: &str) -> bool {
        self.names.is_none_or(|names| {
            let is_name = |word: &str| names.iter().any(|it| it == word);
            is_name(text) || text.split_whitespace().all(is_name) || is_kernel_error(text)
        })
    }

    /// Whether it may see any value of this argument of the message `id`.
    pub(super) fn may_see_argument(&self, id: &str, name: &str) -> bool {
        let is_in =
            |all: &[(&str, &str)]| all.iter().any(|it| it.1 == name && id.starts_with(it.0));
        self.names.is_none()
            || PUBLIC.split(' ').any(|it| it == name) && !is_in(&PRIVATE)
            || is_in(&ALSO_PUBLIC)
    }
}

/// Whether it is exactly the text of an `errno`.
fn is_kernel_error(text: &str) -> bool {
    let number = text.strip_suffix(')').and_then(|it| it.rsplit_once(' ')?.1.parse().ok());
    number.is_some_and(|it| std::io::Error::from_raw_os_error(it).to_string() == text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Message, msg};

    #[test]
    fn a_visitor_sees_our_words_and_names_but_no_outside_text() {
        let names = ["nginx".to_owned()];
        let refused = std::io::Error::from_raw_os_error(111);
        let stored = |json| serde_json::from_str::<Message>(json).expect("a message");
        let output = msg!(labelled, label = "nginx", text = "no order of Maria");
        for (message, shown) in [
            (output.clone(), "nginx: [log in to see]".to_owned()),
            (
                Message::join([output, "Maria".into()], "; "),
                "nginx: [log in to see]; [log in to see]".into(),
            ),
            (
                msg!(labelled, label = "Maria.pdf", text = refused),
                format!("[log in to see]: {refused}"),
            ),
            (msg!(page_on, nodes = Message::join(["pi", "nas"], "+")), "on pi+nas".into()),
            (msg!(page_acknowledged_by, user = "Maria"), "acknowledged by [log in to see]".into()),
            (format!("Maria: {refused}").into(), "[log in to see]".into()),
            (
                stored(r#"{"text":"Maria","message":{"id":"of-a-later-release"}}"#),
                "[log in to see]".into(),
            ),
            (stored(r#"{"text":"Maria","message":{"id":"labelled"}}"#), "[log in to see]".into()),
        ] {
            assert_eq!(message.render(Reader::visitor(Language::English, &names)), shown);
            let spanish = message.render(Reader::visitor(Language::Spanish, &names));
            assert!(!spanish.contains("Maria") && !spanish.contains("log in"), "{spanish}");
            assert_eq!(message.render(Language::English), message.as_str());
        }
    }
}
