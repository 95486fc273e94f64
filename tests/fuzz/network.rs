//! The parsers that face the network: traps, mon's clients, the nodes' exchanges, and sync.
use super::files::text;
use super::run_corpus;
use proptest::prelude::*;

#[test]
fn fuzz_kept_messages() {
    run_corpus("trap", latido_mon::fuzz::trap);
    run_corpus("moncmd", latido_mon::fuzz::commands);
    run_corpus("mon_exchange", latido_mon::fuzz::peer_update);
    run_corpus("web_exchange", latido_web::fuzz::exchange);
    run_corpus("http_headers", latido_web::fuzz::headers);
    run_corpus("sync", latido_sync::fuzz::lines);
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 150, failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn fuzz_trap(data in text("trap")) {
        latido_mon::fuzz::trap(&data);
    }

    #[test]
    fn fuzz_moncmd(data in text("moncmd")) {
        latido_mon::fuzz::commands(&data);
    }

    #[test]
    fn fuzz_http_headers(data in text("http_headers")) {
        latido_web::fuzz::headers(&data);
    }

    #[test]
    fn fuzz_sync(data in text("sync")) {
        latido_sync::fuzz::lines(&data);
    }
}
