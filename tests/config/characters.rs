//! Files saved by editors on other systems, or pasted from a web page.
use super::*;

/// Loads these bytes as the file of an otherwise valid configuration.
fn toml(text: &[u8]) -> (Dir, Loaded) {
    let (dir, _) = Dir::toml(TOML);
    let loaded = load(&ConfigSource::Latido(dir.write("latido.toml", text)));
    (dir, loaded)
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn harmless_encodings_and_line_ends_are_accepted() {
    let (_dir, plain) = Dir::toml(TOML);
    let expected = good(&plain).digest();
    for (name, text) in [
        ("Windows", TOML.replace('\n', "\r\n")),
        ("an old Mac", TOML.replace('\n', "\r")),
        ("converted twice", TOML.replace('\n', "\r\r\n")),
        ("no-break spaces", TOML.replace(" = ", "\u{a0}=\u{a0}")),
        ("a zero-width space at a line's end", TOML.replace("]\n", "]\u{200b}\n")),
    ] {
        let (_dir, loaded) = toml(text.as_bytes());
        assert_eq!((good(&loaded).digest(), said(&loaded).as_str()), (expected, ""), "{name}");
    }
    let (_dir, loaded) = toml(
        b"# contrase\xf1a\n".iter().chain(TOML.as_bytes()).copied().collect::<Vec<u8>>().as_slice(),
    );
    assert_eq!((good(&loaded).digest(), said(&loaded).as_str()), (expected, ""), "Latin-1");
    // Other programs cannot read UTF-16, so it gets a warning.
    let (_dir, loaded) = toml(&utf16(TOML));
    assert_eq!(good(&loaded).digest(), expected);
    assert!(find(&loaded, "saved as UTF-16").fix.contains("save it as UTF-8"));
    for bytes in [utf16(TOML).split_off(2), format!("{TOML}\u{1a}").into()] {
        find(&toml(&bytes).1, "a control character");
    }
}

#[test]
fn heartbeat_files_accept_them_too() {
    let plain = Dir::heartbeat(None, None, None);
    let expected = good(&plain.load()).clone();
    type Change = fn(&str) -> Vec<u8>;
    let changes: [Change; 5] = [
        |text| text.replace('\n', "\r\n").into(),
        |text| text.replace('\n', "\r").into(),
        |text| format!("\u{feff}{text}").into(),
        |text| text.replace(' ', "\u{a0}").into(),
        utf16,
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let dir = Dir::heartbeat(None, None, None);
        for name in ["ha.cf", "haresources", "authkeys"] {
            let text = fs::read_to_string(dir.0.join(name)).unwrap();
            dir.write(name, change(&text));
        }
        let loaded = dir.load();
        let config = good(&loaded);
        assert_eq!(
            (config.digest(), &config.keys),
            (expected.digest(), &expected.keys),
            "{number}"
        );
        assert!(errors(&loaded).is_empty() && loaded.diagnostics.len() <= 3, "{}", said(&loaded));
    }
}

#[test]
fn invisible_and_lookalike_characters_are_reported() {
    let changed = |from: &str, to: &str| toml(TOML.replace(from, to).as_bytes());
    let (_dir, loaded) = changed("\"ftp\"\nnodes", "“ftp”\nnodes");
    only_error(&loaded, 2, "“ is a typographic quote", "`name  = \"ftp\"`");
    let (_dir, loaded) = changed("\"ftp\"\nnodes", "\"ftp”\nnodes");
    only_error(&loaded, 2, "” is a typographic quote", "`name  = \"ftp\"`");
    let (_dir, loaded) = changed("assume-dead", "assume–dead");
    only_error(&loaded, 12, "unknown rule", "is an en dash (U+2013): type -; did you mean");
    let (_dir, loaded) = changed("[\"pi\", \"debian\"]\n\n", "[\"pi\u{200b}\", \"debian\"]\n\n");
    assert!(
        find(&loaded, "is not a valid node name").fix.contains("a zero-width space"),
        "{}",
        said(&loaded)
    );
    // A name may contain any character, so this one is valid but differs from the other node's.
    let (_dir, loaded) = changed("\"ftp\"\nnodes", "\"ftp\u{200b}\"\nnodes");
    good(&loaded);
    let found = find(&loaded, "a zero-width space (U+200B) is hidden here");
    assert_eq!((found.line, found.column), (2, 13));
    let (_dir, loaded) = changed("\"ftp\"\nnodes", "\"O’Brien – Ñ\"\nnodes");
    assert_eq!((good(&loaded).cluster.as_str(), said(&loaded).as_str()), ("O’Brien – Ñ", ""));

    let dir = Dir::heartbeat(None, Some("alpha 10.1.1.5/24/\u{200b}eth0\n"), None);
    assert_eq!(find(&dir.load(), "a zero-width space (U+200B) is hidden here").column, 19);
    let dir = Dir::heartbeat(Some(&HA_CF.replace("alpha", "аlpha")), None, None);
    assert!(find(&dir.load(), "invalid node name").fix.contains("a Cyrillic letter"));
}

#[test]
fn a_letter_of_latin_1_in_a_name_is_named() {
    let text = TOML.replace("name  = \"ftp\"", "name  = \"?\"");
    let bytes: Vec<u8> = text.bytes().map(|b| if b == b'?' { 0xf1 } else { b }).collect();
    let (_dir, loaded) = toml(&bytes);
    good(&loaded);
    let found = find(&loaded, "not UTF-8, probably Latin-1");
    assert_eq!((found.line, found.column), (2, 10));
}
