//! Metrics of resources, their checks, and watched services.
use super::{Labels, MetricKind, MetricsWriter, flag};
use crate::state::WebState;
use latido_api::report::{CheckReport, GroupReport, Report, ResourceReport};
use latido_api::states::ResourceState;
use latido_api::watched::{WatchReport, WatchedService};
use std::time::Duration;

/// The timeout for the monitor companion, well below the 10 s after which Prometheus gives up.
const WATCHER_TIMEOUT: Duration = Duration::from_secs(3);

/// Visits each resource, with the labels that identify it.
fn each_resource(
    report: &Report,
    visit: &mut dyn FnMut(&GroupReport, &ResourceReport, &Labels<'_>),
) {
    for group in &report.groups {
        for (position, one) in group.resources.iter().enumerate() {
            let position = position.to_string();
            let mut labels = vec![("group", group.name.as_str()), ("resource", &one.name)];
            if group.resources.iter().filter(|other| other.name == one.name).count() > 1 {
                labels.push(("position", &position));
            }
            visit(group, one, &labels);
        }
    }
}

pub(super) fn resources(out: &mut MetricsWriter, report: &Report) {
    let name = "latido_resource_state";
    out.family(name, MetricKind::Gauge, "The state of a resource on this node.");
    each_resource(report, &mut |_, one, labels| {
        if !one.state.is_unsaid() {
            out.states(name, &[labels, &[("kind", one.kind.as_str())]].concat(), &one.state);
        }
    });
    let name = "latido_resource_restarts";
    out.family(name, MetricKind::Gauge, "Recent restarts of a resource.");
    each_resource(report, &mut |_, one, labels| out.put(name, labels, one.restarts.into()));
}

/// Writes check metrics for the groups that this node owns; its other results are stale.
pub(super) fn checks(out: &mut MetricsWriter, report: &Report) {
    type Value = fn(&ResourceReport, &CheckReport) -> Option<f64>;
    const PASSED: &str = "latido_check_well";
    let families: [(&str, &str, Value); 3] = [
        (PASSED, "Whether a check passes.", |one, check| Some(flag(passes(one, check)))),
        ("latido_check_response_seconds", "Response time of the last check.", |one, check| {
            last_seconds(&check.times_us).filter(|_| passes(one, check))
        }),
        (
            "latido_check_certificate_expiry_timestamp_seconds",
            "Expiry time of the server certificate.",
            |_, check| check.certificate_expires.map(|at| at as f64),
        ),
    ];
    for (name, help, value) in families {
        out.family(name, MetricKind::Gauge, help);
        each_resource(report, &mut |group, one, labels| {
            let is_ours = group.owner.as_ref() == Some(&report.node);
            for (number, check) in one.checks.iter().enumerate().filter(|_| is_ours) {
                let number = number.to_string();
                let mut labels = [labels, &[("check", &number)]].concat();
                labels.extend((name != PASSED).then_some(("question", check.kind.as_str())));
                value(one, check).into_iter().for_each(|value| out.put(name, &labels, value));
            }
        });
    }
}

/// Whether a check counts as passing. For a dead service it does not, whatever its last result.
fn passes(resource: &ResourceReport, check: &CheckReport) -> bool {
    use ResourceState::{Failed, LeftAlone, Stopped};
    check.ok && !matches!(resource.state.known(), Some(Failed | LeftAlone | Stopped))
}

fn last_seconds(times_us: &[Option<u32>]) -> Option<f64> {
    times_us.last().copied().flatten().map(|us| f64::from(us) / 1e6)
}

pub(super) async fn watches(out: &mut MetricsWriter, web: &WebState) {
    let name = "latido_watches_up";
    out.family(name, MetricKind::Gauge, "Whether the monitor companion responds.");
    if !web.settings.watches {
        return watched_services(out, &[]);
    }
    let known = tokio::time::timeout(WATCHER_TIMEOUT, crate::watches::overview(web)).await;
    let overview = known.as_ref().ok().and_then(|known| known.as_ref().as_ref().ok());
    out.put(name, &[], flag(overview.is_some()));
    watched_services(out, overview.map_or(&[], |overview| &overview.watches));
}

pub(super) fn watched_services(out: &mut MetricsWriter, watches: &[WatchReport]) {
    let all = || watches.iter().flat_map(|watch| watch.services.iter().map(move |it| (watch, it)));
    let name = "latido_watch_state";
    out.family(name, MetricKind::Gauge, "The state of a watched service.");
    for (watch, one) in all() {
        out.states(name, &[("watch", &watch.name), ("service", &one.name)], &one.state);
    }
    type Value = fn(&WatchReport, &WatchedService) -> Option<f64>;
    let families: [(&str, &str, Value); 3] = [
        (
            "latido_watch_silenced",
            "Whether a service is acknowledged or disabled.",
            |watch, one| {
                Some(flag([&watch.disabled, &one.disabled, &one.acknowledged] != [&None; 3]))
            },
        ),
        ("latido_watch_response_seconds", "Response time of the last check.", |_, one| {
            last_seconds(&one.times_us)
        }),
        (
            "latido_watch_certificate_expiry_timestamp_seconds",
            "Earliest certificate expiry among a service's hosts.",
            |_, one| one.certificate_expires.map(|at| at as f64),
        ),
    ];
    for (name, help, value) in families {
        out.family(name, MetricKind::Gauge, help);
        for (watch, one) in all() {
            if let Some(value) = value(watch, one) {
                out.put(name, &[("watch", &watch.name), ("service", &one.name)], value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The series of a group with two resources of the same name, the second of which has failed.
    fn series(owner: &str) -> Vec<String> {
        let check = json!({ "ok": true, "question": "tcp a:1", "times_us": [null, 1500] });
        let one = |state| json!({ "name": "IPaddr2", "state": state, "checks": [check] });
        let resources = [one("running"), one("failed"), json!({ "name": "nginx" })];
        let group = json!({ "name": "web", "owner": owner, "resources": resources });
        let report = serde_json::from_value(json!({ "node": "pi", "groups": [group] }));
        let (report, mut out) = (report.expect("a report"), MetricsWriter::default());
        super::resources(&mut out, &report);
        checks(&mut out, &report);
        out.text.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
    }

    #[test]
    fn resources_of_one_name_have_series_of_their_own() {
        let all = series("pi");
        let names = all.iter().filter_map(|line| Some(line.rsplit_once(' ')?.0));
        assert_eq!(names.collect::<std::collections::BTreeSet<_>>().len(), all.len());
        let alone = r#"latido_resource_restarts{group="web",resource="nginx"} 0"#;
        assert!(all.iter().any(|line| line == alone), "{all:#?}");
    }

    #[test]
    fn an_old_good_answer_is_not_shown() {
        let values = |owner| {
            let all = series(owner).into_iter().filter(|line| line.starts_with("latido_check"));
            Vec::from_iter(all.filter_map(|line| Some(line.rsplit_once(' ')?.1.to_owned())))
        };
        assert_eq!(values("pi"), ["1", "0", "0.0015"]);
        assert!(values("laptop").is_empty());
    }
}
