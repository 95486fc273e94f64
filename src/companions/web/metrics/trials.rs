//! Metrics of whether each node has been tried with each group.
use super::{MetricKind, MetricsWriter, flag};
use latido_api::report::Report;
use latido_api::trials::NodeTrial;

pub(super) fn trials(out: &mut MetricsWriter, report: &Report) {
    type Value = fn(&NodeTrial) -> bool;
    let families: [(&str, &str, Value); 2] = [
        ("latido_group_tried", "Whether a node has served a group as it is now.", |it| it.tried),
        ("latido_group_drill_failed", "Whether a group's last drill failed on a node.", |it| {
            it.drill_failure.is_some()
        }),
    ];
    for (name, help, value) in families {
        out.family(name, MetricKind::Gauge, help);
        for group in &report.groups {
            for trial in &group.trials {
                out.put(name, &[("group", &group.name), ("node", &trial.node)], flag(value(trial)));
            }
        }
    }
}
