//! HTML fragments shared by all pages, and the final processing of a page before it is sent.
use latido_messages::{Language, Message, Reader, TextPiece};
use maud::{Markup, html};

/// A message, with its arguments emphasised.
pub(super) fn emphasize(message: &Message, reader: Reader<'_>) -> Markup {
    let mut pieces = Vec::new();
    message.render_pieces(reader, &mut |piece| {
        pieces.push(match piece {
            TextPiece::Words(words) => html! { (words) },
            TextPiece::Value(value) => html! { b { (value) } },
        });
    });
    html! { @for piece in pieces { (piece) } }
}

/// Renders text in backticks as `<code>`.
pub(super) fn commands(text: &str) -> Markup {
    html! { @for (number, part) in text.split('`').enumerate() {
        @if number % 2 == 1 { code { (part) } } @else { (part) }
    } }
}

/// Renders a message like [`commands`]. Untranslatable text is marked as English.
pub(super) fn render_message(message: &Message, reader: Reader<'_>) -> Markup {
    let sentence = commands(&message.render(reader));
    if reader.language != Language::English && message.source().is_none() {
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
/// control and bidirectional formatting characters. The markup itself contains none of them.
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

#[cfg(test)]
mod tests {
    use super::*;
    use latido_messages::msg;

    #[test]
    fn text_is_escaped() {
        let odd = "</b><script>alert(\"1\")</script>'&\u{0}\u{202e}";
        let (language, on) = (Reader::from(Language::English), msg!(page_on, nodes = odd));
        let page = finish(html! {
            b title=(odd) { (odd) (render_message(&odd.into(), language)) (on.render(language)) }
            (emphasize(&on, language)) (hidden("x", odd))
        });
        assert!(!page.contains("<script") && !page.contains('\'') && !page.contains('\u{0}'));
        assert_eq!(page.matches("&lt;script&gt;").count(), 6, "{page}");
        assert!(!page.contains('\u{202e}'));
    }

    #[test]
    fn backticks_become_code() {
        let text = render_message(&"run `latido status` there".into(), Language::English.into())
            .into_string();
        assert_eq!(text, "run <code>latido status</code> there");
    }
}
