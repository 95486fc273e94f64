//! Collection of the settings of the companion `monitor`. It reads mon's files itself, so errors in
//! them cannot prevent a node from starting.
use super::file_sync::in_force;
use latido_api::ControlReply;
use latido_api::watched::{self, MonitorSettings};
use latido_config::{ConfigSource, monitor_key};
use latido_node::run_dir::RuntimeDir;
use std::path::PathBuf;

/// The hook that returns the settings of the companion `monitor`.
pub(crate) fn hook(
    (source, state_dir): (ConfigSource, PathBuf),
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut() -> Result<MonitorSettings, ControlReply> + Send> {
    Box::new(move || {
        let config = in_force(&source, &runtime)?;
        Ok(MonitorSettings {
            ok: true,
            node: config.nodes.get(me).cloned().unwrap_or_default(),
            groups: config.groups.iter().map(|group| group.name.clone()).collect(),
            plan: config.monitor.tables(),
            source: source.path().to_owned(),
            keys: config.keys.derived(monitor_key),
            place: watched::place(&super::web::place(&state_dir, &config, me)),
            runtime: runtime.path().to_owned(),
            nodes: config.nodes,
        })
    })
}
