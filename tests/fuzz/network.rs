//! The parsers that face the network: traps, mon's clients, the nodes' exchanges, and sync.
use super::files::text;
use super::kept;
use proptest::prelude::*;

#[test]
fn fuzz_kept_messages() {
    kept("trap", latido_mon::fuzz::trap);
    kept("moncmd", latido_mon::fuzz::commands);
    kept("mon_exchange", latido_mon::fuzz::peer_update);
    kept("web_exchange", latido_web::fuzz::exchange);
    kept("http_headers", latido_web::fuzz::headers);
    kept("sync", latido_sync::fuzz::lines);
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
