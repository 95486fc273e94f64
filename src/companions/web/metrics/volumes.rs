//! Metrics of the volumes of which this node has a copy.
use super::{MetricKind, MetricsWriter, flag};
use latido_api::report::Report;
use latido_api::volumes::{VolumeReport, VolumeState};

/// Name, help text and value.
type VolumeMetric = (&'static str, &'static str, fn(&VolumeReport) -> Option<f64>);

const METRICS: [VolumeMetric; 4] = [
    ("latido_volume_in_sync", "Whether both copies of a volume have every write.", |it| {
        Some(flag(it.state == VolumeState::InSync))
    }),
    ("latido_volume_behind_bytes", "What a running resync still has to compare.", |it| {
        Some(it.behind_bytes as f64)
    }),
    ("latido_volume_size_bytes", "The size of a volume; only on its owner.", |it| {
        Some(it.size_bytes? as f64)
    }),
    ("latido_volume_free_bytes", "The free space in a volume; only on its owner.", |it| {
        Some(it.free_bytes? as f64)
    }),
];

pub(super) fn write(out: &mut MetricsWriter, report: &Report) {
    for (name, help, value) in METRICS {
        out.family(name, MetricKind::Gauge, help);
        for group in &report.groups {
            for volume in &group.health.volumes {
                let labels = [("group", &*group.name), ("volume", &volume.name)];
                value(volume).into_iter().for_each(|value| out.put(name, &labels, value));
            }
        }
    }
}
