//! Fuzz tests of the configuration parsers.
use super::{bodies, run_corpus};
use proptest::prelude::*;
use std::fs;
use std::path::Path;

#[test]
fn fuzz_kept_files() {
    run_corpus("latido_toml", bodies::latido_toml);
    run_corpus("key_file", bodies::key_file);
    run_corpus("ha_cf", bodies::ha_cf);
    run_corpus("haresources", bodies::haresources);
    run_corpus("authkeys", bodies::authkeys);
    run_corpus("incron", bodies::incron);
    run_corpus("lsyncd", bodies::lsyncd);
    run_corpus("keepalived_conf", bodies::keepalived_conf);
    run_corpus("ldirectord_cf", bodies::ldirectord_cf);
    run_corpus("mon_cf", bodies::mon_cf);
}

/// Generates noise mixed with words from a libFuzzer dictionary (one quoted word per line).
pub(crate) fn text(dictionary: &str) -> impl Strategy<Value = Vec<u8>> + use<> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/dictionaries").join(dictionary);
    let text = fs::read_to_string(&file).unwrap_or_else(|error| panic!("{file:?}: {error}"));
    let quoted = |line: &str| line.strip_prefix('"')?.strip_suffix('"').map(unescaped);
    let words: Vec<Vec<u8>> = text.lines().filter_map(quoted).collect();
    assert!(words.len() > 5, "{file:?} has {} words", words.len());
    let word = prop_oneof![
        8 => prop::sample::select(words),
        3 => prop::sample::select(&[" ", "\n", "\t", "1", "10", "alpha", "beta"][..])
            .prop_map(|word| word.as_bytes().to_vec()),
        1 => prop::collection::vec(any::<u8>(), 0..8),
    ];
    prop::collection::vec(word, 0..60).prop_map(|words| words.concat())
}

/// Decodes the escapes that the dictionaries use: quote, backslash, newline and é.
fn unescaped(word: &str) -> Vec<u8> {
    let word = word.replace("\\x0a", "\n").replace("\\xc3\\xa9", "é");
    word.replace("\\\"", "\"").replace("\\\\", "\\").into_bytes()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 150, failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn fuzz_latido_toml(data in text("latido_toml")) {
        bodies::latido_toml(&data);
    }

    #[test]
    fn fuzz_key_file(data in text("key_file")) {
        bodies::key_file(&data);
    }

    #[test]
    fn fuzz_ha_cf(data in text("ha_cf")) {
        bodies::ha_cf(&data);
    }

    #[test]
    fn fuzz_haresources(data in text("haresources")) {
        bodies::haresources(&data);
    }

    #[test]
    fn fuzz_incron(data in text("incron")) {
        bodies::incron(&data);
    }

    #[test]
    fn fuzz_keepalived_conf(data in text("keepalived_conf")) {
        bodies::keepalived_conf(&data);
    }

    #[test]
    fn fuzz_ldirectord_cf(data in text("ldirectord_cf")) {
        bodies::ldirectord_cf(&data);
    }

    #[test]
    fn fuzz_mon_cf(data in text("mon_cf")) {
        bodies::mon_cf(&data);
    }

    #[test]
    fn fuzz_lsyncd(data in text("lsyncd")) {
        bodies::lsyncd(&data);
    }

    #[test]
    fn fuzz_authkeys(data in text("authkeys")) {
        bodies::authkeys(&data);
    }
}
