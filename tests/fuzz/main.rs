//! Tests that run the fuzz targets on the corpus and on random bytes.
//!
//! `fuzz/run` searches for more inputs with libFuzzer. Its findings go to `fuzz/corpus`.
mod bodies;
mod files;
mod network;

use proptest::prelude::*;
use std::path::Path;

/// Runs `target` on each file in the corpus `name`.
fn run_corpus(name: &str, target: impl Fn(&[u8])) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus").join(name);
    let entries = std::fs::read_dir(&folder).unwrap_or_else(|error| panic!("{folder:?}: {error}"));
    let mut files: Vec<_> = entries.map(|entry| entry.expect("readable").path()).collect();
    files.sort();
    assert!(!files.is_empty(), "no inputs are kept in {folder:?}");
    for file in files {
        // The test harness shows this only if the target panics.
        println!("{}", file.display());
        target(&std::fs::read(&file).expect("readable"));
    }
}

/// Random bytes, biased towards a few values so that choices often coincide.
fn bytes(len: usize) -> impl Strategy<Value = Vec<u8>> {
    let byte = prop_oneof![3 => 0..16u8, 2 => any::<u8>(), 1 => Just(0u8), 1 => 240..=255u8];
    prop::collection::vec(byte, 0..len)
}

#[test]
fn fuzz_kept_frames() {
    run_corpus("frame", bodies::frame);
}

#[test]
fn fuzz_kept_lines() {
    run_corpus("line", bodies::line);
}

#[test]
fn fuzz_kept_clusters() {
    run_corpus("cluster", |data| {
        bodies::cluster(data);
    });
}

#[test]
fn fuzz_kept_records() {
    run_corpus("flight", bodies::flight);
    run_corpus("cluster", bodies::flight);
}

#[test]
fn fuzz_kept_witnesses() {
    run_corpus("witness", |data| {
        bodies::witness(data);
    });
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 500, failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn fuzz_frames(data in bytes(700)) {
        bodies::frame(&data);
    }

    #[test]
    fn fuzz_lines(data in bytes(3_000)) {
        bodies::line(&data);
    }

    /// The core is deterministic.
    #[test]
    fn fuzz_clusters(data in bytes(2_000)) {
        prop_assert_eq!(bodies::cluster(&data), bodies::cluster(&data));
    }

    /// Every recorded run replays to the same decisions.
    #[test]
    fn fuzz_records(data in bytes(2_000)) {
        bodies::flight(&data);
    }

    /// The witness is deterministic.
    #[test]
    fn fuzz_witnesses(data in bytes(2_000)) {
        prop_assert_eq!(bodies::witness(&data), bodies::witness(&data));
    }
}
