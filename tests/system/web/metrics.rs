//! The metrics, checked with Prometheus's `promtool`.
use super::scene::{ADDRESS, curl, pair, until};
use crate::world::{PAIR, Scene};
use latido_testing::TempDir;
use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

const MANUAL: &str = include_str!("../../../docs/metrics.md");
const DASHBOARD: &str = include_str!("../../../packaging/grafana/latido.json");
const ALERTS: &str = "packaging/prometheus/latido-alerts.yml";

/// Runs `promtool`, which must succeed.
pub(crate) fn promtool(args: &[&str], text: &str) {
    let mut command = Command::new("promtool");
    command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut tool = command.spawn().expect("promtool (Debian's package prometheus) runs");
    tool.stdin.take().expect("a pipe").write_all(text.as_bytes()).expect("it reads");
    let output = tool.wait_with_output().expect("it ends");
    let said = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&said));
}

/// The metric names that occur in `text`.
fn names(text: &str) -> BTreeSet<String> {
    let words = text.split(|c: char| !(c.is_ascii_lowercase() || c == '_'));
    words.filter(|word| word.starts_with("latido_")).map(str::to_owned).collect()
}

#[test]
fn every_metric_is_valid_and_documented() {
    let scene = pair("[metrics]\nlisten = \"0.0.0.0:7694\"\n");
    let url = format!("{ADDRESS}/metrics");
    // The endpoint may answer before the group has an owner.
    let owner = "latido_group_owner{group=\"web\",node=\"pi\"} 1\n";
    let whole = |reply: &super::scene::Reply| {
        reply.body.contains("latido_desk_up{node=") && reply.body.contains(owner)
    };
    let reply = until(&scene, &[&url], "figures", whole);
    promtool(&["check", "metrics"], &reply.body);
    // Counters must exist from the start, or `increase` misses their first step.
    for series in [
        "latido_outage_seconds_total{group=\"web\"} ",
        "latido_events_total{event=\"takeover\",group=\"web\"} 0\n",
        "latido_events_total{event=\"node-dead\",group=\"\"} 0\n",
        "latido_events_total{event=\"health\",group=\"web\"} ",
    ] {
        assert!(reply.body.contains(series), "{series}: {}", reply.body);
    }
    let families = reply.body.lines().filter_map(|line| line.strip_prefix("# TYPE "));
    let families: BTreeSet<_> = families.filter_map(|line| line.split(' ').next()).collect();
    let rows = MANUAL.lines().filter_map(|line| line.strip_prefix("| `latido_")?.split_once('`'));
    let rows: Vec<String> = rows.map(|(name, _)| format!("latido_{name}")).collect();
    assert_eq!(families, rows.iter().map(String::as_str).collect());

    let open = ["--header", "Accept: application/openmetrics-text; version=1.0.0", &url];
    let reply = curl(&scene, &open);
    assert!(reply.head.contains("application/openmetrics-text"), "{}", reply.head);
    assert!(reply.body.ends_with("# EOF\n"), "{}", reply.body);
    // Only the metrics are enabled, not the page.
    assert_eq!(curl(&scene, &[ADDRESS]).status, 404);

    // The shipped Prometheus files must use existing metrics.
    let alerts = Path::new(env!("CARGO_MANIFEST_DIR")).join(ALERTS);
    promtool(&["check", "rules", &alerts.display().to_string()], "");
    let alerts = std::fs::read_to_string(alerts).expect("the rules");
    for name in names(&alerts).into_iter().chain(names(DASHBOARD)) {
        assert!(rows.contains(&name), "there is no series {name}");
    }
}

#[test]
fn the_alert_rules_fire_when_they_should() {
    let scenes = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/web/alerts.yml");
    promtool(&["test", "rules", &scenes.display().to_string()], "");
}

/// The value of the first series with this prefix.
fn value(body: &str, series: &str) -> Option<f64> {
    body.lines().find(|line| line.starts_with(series))?.rsplit_once(' ')?.1.parse().ok()
}

#[test]
fn an_outage_a_certificate_and_a_watch_appear_in_the_metrics() {
    let (scene, dir) = (Scene::pair(), TempDir::new());
    let make = "openssl req -x509 -newkey ed25519 -nodes -days 9 -subj /CN=web -keyout - >pem";
    let made = Command::new("sh").args(["-c", make]).current_dir(&dir).output().expect("a shell");
    assert!(made.status.success(), "{made:?}");
    let (broken, place) = (dir.join("broken"), dir.display());
    let config = PAIR.to_string();
    let (head, _) = config.split_once("resources").expect("a group");
    scene.toml(&format!(
        r#"{head}resources = [
  {{ address = "10.77.0.100/24", interface = "eth0" }},
  {{ run = ["/usr/bin/openssl", "s_server", "-www", "-quiet", "-accept", "443",
    "-cert", "{place}/pem"], on_failure = "report", check = [
    {{ https = "10.77.0.100", verify = false, every = "500ms" }},
    {{ exec = ["/bin/sh", "-c", "test ! -e {place}/broken || exit 2"], every = "200ms" }},
  ] }},
]
[metrics]
listen = "0.0.0.0:7694"
[[watch]]
name = "site"
hosts = ["10.77.0.100"]
check = {{ https = "{{host}}", verify = false, every = "1s" }}
"#
    ));
    scene.start_and_settle();
    let url = format!("{ADDRESS}/metrics");
    let when = |series: &str, fine: &dyn Fn(f64) -> bool| {
        until(&scene, &[&url], series, |reply| value(&reply.body, series).is_some_and(fine)).body
    };
    let now = std::time::UNIX_EPOCH.elapsed().expect("a clock").as_secs_f64();
    for kind in ["check", "watch"] {
        let expiry = format!("latido_{kind}_certificate_expiry_timestamp_seconds");
        when(&expiry, &|at| (at - now - 9.0 * 86_400.0).abs() < 600.0);
        when(&format!("latido_{kind}_response_seconds"), &|took| took > 0.0);
    }
    let body = when("latido_group_serving", &|serving| serving == 1.0);
    promtool(&["check", "metrics"], &body);
    let before = value(&body, "latido_outage_seconds_total").expect("a counter");
    let events = "latido_events_total{event=\"watch\"";
    when(events, &|count| count >= 1.0);
    scene.wait_status("laptop", "the certificate of the watch", |status| {
        status["problems"].to_string().contains("service site/site expires on").then_some(())
    });

    std::fs::write(&broken, "").expect("written");
    let body = when("latido_group_outage_seconds", &|seconds| seconds >= 3.0);
    let failing = "latido_group_health{group=\"web\",state=\"failing\"}";
    let check = "latido_check_well{group=\"web\",resource=\"openssl\",check=\"1\"}";
    let values = [failing, "latido_group_serving", check].map(|series| value(&body, series));
    assert_eq!(values, [Some(1.0), Some(0.0), Some(0.0)], "{body}");
    std::fs::remove_file(broken).expect("removed");
    when("latido_outage_seconds_total", &|total| total >= before + 3.0);
    when("latido_group_outage_seconds", &|seconds| seconds == 0.0);
    let (_, history) = scene.latido("pi", &["events", "--all"]);
    assert_eq!(history.matches("site/site expires on").count(), 1, "{history}");
}
