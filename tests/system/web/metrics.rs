//! The figures, as Prometheus' own program reads them.
use super::scene::{ADDRESS, curl, pair, until};
use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

const MANUAL: &str = include_str!("../../../docs/metrics.md");
const DASHBOARD: &str = include_str!("../../../packaging/grafana/latido.json");
const ALERTS: &str = "packaging/prometheus/latido-alerts.yml";

/// Runs `promtool`, and fails with what it finds.
fn promtool(args: &[&str], text: &str) {
    let mut command = Command::new("promtool");
    command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut tool = command.spawn().expect("promtool (Debian's package prometheus) runs");
    tool.stdin.take().expect("a pipe").write_all(text.as_bytes()).expect("it reads");
    let output = tool.wait_with_output().expect("it ends");
    let said = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&said));
}

/// The names of series in a text.
fn names(text: &str) -> BTreeSet<String> {
    let words = text.split(|c: char| !(c.is_ascii_lowercase() || c == '_'));
    words.filter(|word| word.starts_with("latido_")).map(str::to_owned).collect()
}

#[test]
fn prometheus_reads_every_figure_and_the_manual_names_it() {
    let scene = pair("[metrics]\nlisten = \"0.0.0.0:7694\"\n");
    let url = format!("{ADDRESS}/metrics");
    // The page answers sooner than the group has its owner.
    let owner = "latido_group_owner{group=\"web\",node=\"pi\"} 1\n";
    let whole = |reply: &super::scene::Reply| {
        reply.body.contains("latido_desk_up{node=") && reply.body.contains(owner)
    };
    let reply = until(&scene, &[&url], "figures", whole);
    promtool(&["check", "metrics"], &reply.body);
    let families = reply.body.lines().filter_map(|line| line.strip_prefix("# TYPE "));
    let families: BTreeSet<_> = families.filter_map(|line| line.split(' ').next()).collect();
    let rows = MANUAL.lines().filter_map(|line| line.strip_prefix("| `latido_")?.split_once('`'));
    let rows: Vec<String> = rows.map(|(name, _)| format!("latido_{name}")).collect();
    assert_eq!(families, rows.iter().map(String::as_str).collect());

    let open = ["--header", "Accept: application/openmetrics-text; version=1.0.0", &url];
    let reply = curl(&scene, &open);
    assert!(reply.head.contains("application/openmetrics-text"), "{}", reply.head);
    assert!(reply.body.ends_with("# EOF\n"), "{}", reply.body);
    // Only the figures were asked for.
    assert_eq!(curl(&scene, &[ADDRESS]).status, 404);

    // What is made for others uses what there is.
    let alerts = Path::new(env!("CARGO_MANIFEST_DIR")).join(ALERTS);
    promtool(&["check", "rules", &alerts.display().to_string()], "");
    let alerts = std::fs::read_to_string(alerts).expect("the rules");
    for name in names(&alerts).into_iter().chain(names(DASHBOARD)) {
        assert!(rows.contains(&name), "there is no series {name}");
    }
}
