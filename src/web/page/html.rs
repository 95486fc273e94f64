//! The HTML writer. Literals in this program are markup; everything else is text, and escaped here.
use super::Language;
use super::labels::Label;
use crate::spanish;

/// A document that grows.
pub(super) struct Html {
    out: String,
    pub(super) language: Language,
}

impl Html {
    pub(super) fn new(language: Language) -> Html {
        Html { out: String::with_capacity(16 << 10), language }
    }

    /// Markup. It can only be a text of this program: names and log lines do not live for ever.
    pub(super) fn raw(&mut self, markup: &'static str) -> &mut Html {
        self.out.push_str(markup);
        self
    }

    /// Any text.
    pub(super) fn text(&mut self, text: &str) -> &mut Html {
        escape(text, &mut self.out);
        self
    }

    /// ` name="value"`, within a tag.
    pub(super) fn attribute(&mut self, name: &'static str, value: &str) -> &mut Html {
        self.out.push(' ');
        self.out.push_str(name);
        self.out.push_str("=\"");
        escape(value, &mut self.out);
        self.out.push('"');
        self
    }

    /// A hidden field of a form.
    pub(super) fn hidden(&mut self, name: &'static str, value: &str) -> &mut Html {
        self.raw("<input type=hidden").attribute("name", name).attribute("value", value).raw(">")
    }

    /// Words of the page itself.
    pub(super) fn label(&mut self, label: Label) -> &mut Html {
        self.text(label.of(self.language))
    }

    /// The same with names, numbers and times in their places.
    pub(super) fn say(&mut self, label: Label, with: &[&str]) -> &mut Html {
        let said = label.with(self.language, with);
        self.text(&said)
    }

    /// The same, with what stands in the places emphasised.
    pub(super) fn stress(&mut self, label: Label, with: &[&str]) -> &mut Html {
        for part in label.parts(self.language) {
            match part {
                Ok(words) => self.text(words),
                Err(place) => {
                    let text = with.get(place).copied().unwrap_or_default();
                    self.raw("<b>").text(text).raw("</b>")
                }
            };
        }
        self
    }

    /// What the daemon says: in the language of the page as far as that is known, with commands
    /// set apart, so that they can be copied.
    pub(super) fn daemon(&mut self, english: &str) -> &mut Html {
        let translated = match self.language {
            Language::English => english.to_owned(),
            Language::Spanish => spanish::translate(english),
        };
        let foreign = self.language != Language::English && translated == english;
        if foreign {
            self.raw("<span lang=en>");
        }
        for (command, text) in commands(&translated) {
            if command {
                self.raw("<code>").text(text).raw("</code>");
            } else {
                self.text(text);
            }
        }
        if foreign {
            self.raw("</span>");
        }
        self
    }

    pub(super) fn finish(self) -> String {
        self.out
    }
}

/// Characters that would end the text, or that no reader expects in one: control characters, and
/// those that turn the direction of what follows.
fn escape(text: &str, out: &mut String) {
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => out.push('\u{fffd}'),
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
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
        let mut html = Html::new(Language::English);
        html.raw("<b").attribute("title", odd).raw(">").text(odd).daemon(odd);
        html.say(Label::On, &[odd]).stress(Label::On, &[odd]).hidden("x", odd);
        let page = html.finish();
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
