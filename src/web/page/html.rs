//! Pieces of HTML that all pages use, and the last step before a page is sent.
use super::Language;
use super::labels::Label;
use crate::spanish;
use maud::{Markup, html};

/// A label, with what fills its places emphasised.
pub(super) fn stress(label: Label, language: Language, with: &[&str]) -> Markup {
    html! {
        @for part in label.parts(language) {
            @match part {
                Ok(words) => (words),
                Err(place) => b { (with.get(place).copied().unwrap_or_default()) },
            }
        }
    }
}

/// What the daemon says: in the language of the page as far as that is known, with commands set
/// apart, so that they can be copied.
pub(super) fn daemon(english: &str, language: Language) -> Markup {
    let translated = match language {
        Language::English => english.to_owned(),
        Language::Spanish => spanish::translate(english),
    };
    let sentence = html! {
        @for (command, text) in commands(&translated) {
            @if command { code { (text) } } @else { (text) }
        }
    };
    let foreign = language != Language::English && translated == english;
    if foreign {
        html! { span lang="en" { (sentence) } }
    } else {
        sentence
    }
}

/// A hidden field of a form.
pub(super) fn hidden(name: &str, value: &str) -> Markup {
    html! { input type="hidden" name=(name) value=(value); }
}

/// The text to send. `maud` escapes only `&<>"`; this also escapes the apostrophe, and replaces
/// control characters and those that turn the direction of what follows. The markup itself
/// contains none of them.
pub(super) fn finish(page: Markup) -> String {
    let mut out = String::with_capacity(page.0.len());
    for c in page.into_string().chars() {
        match c {
            '\'' => out.push_str("&#39;"),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => out.push('\u{fffd}'),
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
    out
}

/// Splits a sentence into text and commands. Those stand between backticks, or at the end of a
/// sentence behind a colon: `then: latido failback --group web`.
fn commands(sentence: &str) -> Vec<(bool, &str)> {
    let mut parts = Vec::new();
    for (number, part) in sentence.split('`').enumerate() {
        if number % 2 == 1 {
            parts.push((true, part));
            continue;
        }
        let mut rest = part;
        while let Some(colon) = rest.find(": latido ") {
            let (before, command) = rest.split_at(colon + 2);
            let end = command.find(". ").unwrap_or_else(|| command.trim_end_matches('.').len());
            let (command, after) = command.split_at(end);
            parts.extend([(false, before), (true, command)]);
            rest = after;
        }
        parts.push((false, rest));
    }
    parts.retain(|(_, text)| !text.is_empty());
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text_whatever_is_in_it() {
        let odd = "</b><script>alert(\"1\")</script>'&\u{0}\u{202e}";
        let language = Language::English;
        let page = finish(html! {
            b title=(odd) { (odd) (daemon(odd, language)) (Label::On.with(language, &[odd])) }
            (stress(Label::On, language, &[odd])) (hidden("x", odd))
        });
        assert!(!page.contains("<script") && !page.contains('\'') && !page.contains('\u{0}'));
        assert_eq!(page.matches("&lt;script&gt;").count(), 6, "{page}");
        assert!(!page.contains('\u{202e}'));
    }

    #[test]
    fn commands_stand_apart() {
        let parts = commands("Mend it, then: latido failback --group web. `latido status` there");
        let found: Vec<&str> =
            parts.iter().filter(|(command, _)| *command).map(|part| part.1).collect();
        assert_eq!(found, ["latido failback --group web", "latido status"]);
        let whole: String = parts.into_iter().map(|(_, text)| text).collect();
        assert!(whole.ends_with("web. latido status there"), "{whole}");
        assert_eq!(commands("it is well"), [(false, "it is well")]);
    }
}
