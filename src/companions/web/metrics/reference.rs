//! The lists of metrics in the manual, generated from a scrape of a cluster that has every feature.
use super::{MetricsWriter, balance, services, witness};
use crate::engine::EngineClient;
use crate::state::WebState;
use latido_api::WebReport;
use latido_testing::assert_generated;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::os::unix::net::UnixStream;

fn typed<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("a report")
}

/// One row for each family of `scrapes`, with the labels of its first series except `omitted`.
fn table(scrapes: &str, omitted: &[&str]) -> String {
    let mut text = "| series | labels | meaning |\n|---|---|---|\n".to_owned();
    for family in scrapes.lines().filter_map(|line| line.strip_prefix("# HELP ")) {
        let (name, help) = family.split_once(' ').expect("a help text");
        if text.contains(&format!("| `{name}` |")) {
            continue;
        }
        let mut series = scrapes.lines().filter_map(|line| line.strip_prefix(name));
        let series = series.find(|rest| rest.starts_with(['{', ' ']));
        let series = series.unwrap_or_else(|| panic!("extend the sample to give {name} a series"));
        let labels = series.split(['{', ',']).filter_map(|it| Some(it.split_once('=')?.0));
        let labels = labels.filter(|it| !omitted.contains(it)).map(|it| format!("`{it}`"));
        text += &format!("| `{name}` | {} | {help} |\n", Vec::from_iter(labels).join(", "));
    }
    text
}

fn status() -> Value {
    let check = json!({ "ok": true, "times_us": [1], "certificate_expires": 1 });
    let volume = json!({ "size_bytes": 1, "free_bytes": 1 });
    let group = json!({
        "name": "web", "owner": "pi", "state": "running", "lease_left_ms": 1, "objective": 0.9,
        "health": { "state": "serving", "since_s": 60, "volumes": [volume] }, "trials": [{}],
        "resources": [{ "state": "running", "checks": [check] }],
    });
    let link = json!({ "rtt_mean_us": 1, "jitter_us": 1, "loss_ppm": 1 });
    json!({
        "node": "pi", "uptime_s": 60, "groups": [group], "links": [{}], "references": [{}],
        "nodes": [{ "silence_ms": 1, "links": [link], "fence": { "devices": [{}] } }],
        "conditions": [{}], "syncs": [{ "peers": [{}] }], "uplinks": { "ways": [{}] },
    })
}

#[tokio::test]
async fn the_generated_metrics_of_a_node_are_current() {
    // The engine's end is closed, so each request to it fails at once.
    let (connection, _) = UnixStream::pair().expect("a socket");
    let (engine, _events) = EngineClient::connect(connection).expect("a connection");
    let settings = WebReport {
        node: "pi".to_owned(),
        nodes: vec!["pi".to_owned(), "laptop".to_owned()],
        place: "/nonexistent".into(),
        watches: true,
        ..WebReport::default()
    };
    let web = WebState::new(settings, engine);
    web.set_status(typed(status()));
    let mut out = MetricsWriter { text: super::text(&web, false).await, ..Default::default() };
    balance::write(&mut out, &[typed(json!({ "director": true, "servers": [{ "state": "up" }] }))]);
    let service = json!({ "times_us": [1], "certificate_expires": 1 });
    services::watched_services(&mut out, &[typed(json!({ "services": [service] }))]);
    let ratios = [("web".to_owned(), "1d", 1.0)];
    super::served(&mut out, &ratios, &typed(status()));
    assert_generated("docs/metrics.md", "src/companions/web/metrics.rs", &table(&out.text, &[]));
}

#[test]
fn the_generated_metrics_of_a_witness_are_current() {
    let site = json!({
        "name": "shop", "state": "ok", "full_key": false,
        "nodes": [{ "name": "pi", "heard": true }],
        "votes": [{ "group": "web", "node": "pi", "held_seconds": 1 }],
    });
    let report = typed(json!({
        "schema": 1, "name": "dc", "active": true, "seat": { "name": "shops", "held": true },
        "links_down": [], "clusters_heard": 1, "received": 1, "sent": 1, "unknown_senders": [],
        "throttled": [], "clusters": [site],
    }));
    let text = table(&witness::text(&report), &["witness", "seat"]);
    assert_generated("docs/fleet.md", "src/companions/web/metrics/witness.rs", &text);
}
