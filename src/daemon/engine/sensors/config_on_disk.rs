//! The check that an edited `latido.toml` would still load. The daemon keeps its last good
//! configuration, but the next boot has only the file.
use crate::state::facts::Facts;
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_api::problems::ProblemKind;
use latido_config::ConfigSource;
use latido_messages::msg;
use latido_node::run_dir::last_good::LOADED_FILE;
use std::fs;
use std::path::Path;
use std::time::Duration;

const DEFECT: (ProblemKind, &str) = (ProblemKind::ConfigInvalid, "");
/// A file that has changed within this time may still be open in an editor.
const EDITING: Duration = Duration::from_secs(60);

/// The last contents of the file that are known to be valid.
pub(crate) struct ConfigOnDisk(Option<Vec<u8>>);

impl ConfigOnDisk {
    pub(crate) fn new(runtime: &Path) -> ConfigOnDisk {
        ConfigOnDisk(fs::read(runtime.join(LOADED_FILE)).ok())
    }

    /// Sets or clears the defect.
    pub(crate) fn check(&mut self, source: &ConfigSource, facts: &Facts) {
        let ConfigSource::Latido(file) = source else { return };
        let bytes = fs::read(file).ok();
        let is_known = bytes.is_some() && bytes == self.0;
        if is_known || latido_import::load_as(source, Some(&facts.node)).config.is_some() {
            self.0 = bytes;
            return facts.defects.clear(DEFECT);
        }
        let changed = fs::metadata(file).and_then(|it| it.modified());
        let is_fresh = changed.is_ok_and(|at| at.elapsed().is_ok_and(|age| age < EDITING));
        let problem = msg!(problem_config_invalid, file);
        if !is_fresh && facts.defects.set(DEFECT, problem.clone()) {
            log_event(Level::Warning, &facts.node, &problem);
        }
    }
}
