//! The witness's metrics, and the alert rules and the dashboard that use them.
use super::{Cluster, QUICK};
use crate::web::metrics::promtool;
use latido_testing::repository;
use rustix::process::Signal;
use serde_json::{Value, json};
use std::fs;

#[test]
fn the_dashboard_shows_real_metrics_through_prometheus() {
    let chain = Cluster::new(QUICK);
    chain.install("a \"b\\", &super::crowd::key_file("unused"));
    chain.start_witness("w1", "[metrics]");
    let unreachable = "[etcd]\nseat = 'shops'\nendpoints = ['https://10.99.0.13:2379']";
    chain.start_witness("w2", &format!("[metrics]\n{unreachable}"));
    let targets = json!([{ "targets": ["10.99.0.11:7697", "10.99.0.12:7697"] }]);
    let config = json!({
        "global": { "scrape_interval": "1s", "evaluation_interval": "1s" },
        "rule_files": [repository("packaging/prometheus/latido-fleet-alerts.yml")],
        "scrape_configs": [{ "job_name": "latido-witness", "static_configs": targets }],
    });
    chain.write("crowd", "prometheus.yml", &config.to_string());
    let start = format!(
        "cd {} && exec prometheus --config.file prometheus.yml --storage.tsdb.path data",
        chain.node("crowd").dir().display()
    );
    chain.node("crowd").spawn("prometheus", ["/bin/sh", "-c", &start]).unwrap();
    chain.voting(&["w1"]);

    let curl = |args: &str| chain.sh("crowd", &format!("curl -s --noproxy '*' {args} || true"));
    let companion = chain.pid("w1", "metrics");
    let privileges = fs::read_to_string(format!("/proc/{companion}/status")).unwrap();
    assert!(!privileges.contains("Uid:\t0"), "{privileges}");
    chain.node("w1").signal(companion, Signal::KILL).unwrap();
    chain.take_over();
    let vote = r#"vote_held_seconds{witness="dc",cluster="shop",group="till",node="laptop"}"#;
    let text = chain.eventually("the new owner in the metrics", || {
        Some(curl("http://10.99.0.11:7697/metrics")).filter(|text| text.contains(vote))
    });
    promtool(&["check", "metrics"], &text);

    let has_result = |query: &str| {
        let query = query.replace("$__rate_interval", "1m").replace("$cluster", ".*");
        let url = format!("http://127.0.0.1:9090/api/v1/query --data-urlencode 'query={query}'");
        chain.eventually(&query, || curl(&url).contains(r#""value""#).then_some(()));
    };
    let dashboard = fs::read(repository("packaging/grafana/latido-fleet.json")).unwrap();
    let dashboard: Value = serde_json::from_slice(&dashboard).unwrap();
    for panel in dashboard["panels"].as_array().unwrap() {
        let targets = panel["targets"].as_array().unwrap();
        targets.iter().for_each(|target| has_result(target["expr"].as_str().unwrap()));
    }
    has_result(r#"ALERTS{alertname="LatidoSiteNodeMissing",cluster="shop",node="pi"}"#);
    has_result(r#"ALERTS{alertname="LatidoSiteSilent",cluster="a \"b\\"}"#);
    has_result(r#"ALERTS{alertname="LatidoSeatVacant",seat="shops"}"#);
    has_result(r#"ALERTS{alertname="LatidoWitnessWithoutEtcd"}"#);
}

#[test]
fn alerts_fire_only_for_their_problems() {
    let scenes = repository("tests/system/witness/fleet/alerts.yml");
    promtool(&["test", "rules", &scenes.display().to_string()], "");
}
