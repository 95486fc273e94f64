//! Tests of rendering, of JSON and of the choice of a language.
use super::Language::{English, Spanish};
use super::*;

#[test]
fn a_message_in_a_message_is_translated_and_outside_text_is_not() {
    let days = msg!(span_days, days = 3);
    let all = Message::join([msg!(list, items = vec![days.clone(), "1 days".into()]), days], "; ");
    assert_eq!(all, "3 days and 1 days; 3 days");
    assert_eq!(all.render(Spanish), "3 días y 1 days; 3 días");
    assert_eq!(msg!(span_days, days = 1).render(Spanish), "1 día");
    assert_eq!(msg!(list, items = vec!["a", "b", "c"]), "a, b and c");
    assert_eq!(msg!(list, items = "\u{1}items\u{2}").render(Spanish), "\u{1}items\u{2}");
}

#[test]
fn a_name_is_quoted_for_the_shell_only_in_an_advised_command() {
    let advice = |group: &str| msg!(problem_drill, what = group, group);
    for text in [English, Spanish].map(|language| advice("shop & mail").render(language)) {
        assert!(text.contains(": shop & mail.") && text.contains("`latido drill 'shop & mail'`"));
    }
    assert!(advice("web-1.lan").contains("`latido drill web-1.lan`"));
}

#[test]
fn json_keeps_a_message_and_an_unknown_one_stays_english() {
    let message = msg!(list, items = vec![Some(msg!(span_days, days = 2)), None]);
    let json = serde_json::to_string(&message).unwrap();
    assert_eq!(serde_json::from_str::<Message>(&json).unwrap(), message);
    for source in [r#"{"id":"of-a-later-release"}"#, r#"{"id":"span-days","args":{"n":2}}"#] {
        let json = format!(r#"{{"text":"as it was","message":{source}}}"#);
        assert_eq!(serde_json::from_str::<Message>(&json).unwrap().render(Spanish), "as it was");
    }
}

#[test]
fn one_line_is_clean_and_bounded_in_every_language() {
    let message = msg!(labelled, label = "a\nb", text = "ü".repeat(600)).one_line(100);
    for text in [English, Spanish].map(|language| message.render(language)) {
        assert!(text.starts_with("a b: ü") && text.ends_with('…') && text.len() < 220, "{text}");
    }
    assert_eq!(msg!(list, items = vec!["word"; 1000]).one_line(100).source(), None);
}

#[test]
fn the_locale_chooses_the_language() {
    let cases = [
        ("LANG=es_ES.UTF-8", Spanish),
        ("LANG=es_MX.UTF-8 LC_ALL=C", English),
        ("LANG=en_US.UTF-8 LC_MESSAGES=es_AR LC_ALL=", Spanish),
        ("LANG=ca_ES.UTF-8 LANGUAGE=ca:es:en", Spanish),
        ("LANG=C.UTF-8 LANGUAGE=es", English),
        ("LANG=est", English),
    ];
    for (set, language) in cases {
        let value = |name: &str| set.split(' ').find_map(|it| it.strip_prefix(&format!("{name}=")));
        assert_eq!(Language::of_environment(|name| value(name).map(Into::into)), language, "{set}");
    }
}
