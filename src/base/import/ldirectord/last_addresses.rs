//! A persistent cache of resolved host names. After a power cut, the name server may start later
//! than the daemon, or may be one of the daemon's own services.
use latido_config::{Durability, StateFile};
use std::net::IpAddr;
use std::path::Path;
use std::sync::OnceLock;

static FILE: OnceLock<StateFile<String>> = OnceLock::new();

/// Makes this process cache the host names of `ldirectord.cf` in `state_dir`, as a fallback for
/// failed lookups.
pub fn remember_host_names(state_dir: &Path) {
    let file = StateFile::text(state_dir.join("ldirectord-hosts"), 0o644, Durability::PowerCut);
    let _ = FILE.set(file.creating_directory());
}

/// The saved names, in the format of hosts(5).
pub(super) struct LastAddresses(String);

impl LastAddresses {
    pub(super) fn load() -> LastAddresses {
        LastAddresses(FILE.get().and_then(StateFile::load).unwrap_or_default())
    }

    pub(super) fn of(&self, name: &str) -> Vec<IpAddr> {
        let lines = self.0.lines().filter_map(|line| line.split_once(' '));
        lines.filter(|it| it.1 == name).filter_map(|it| it.0.parse().ok()).collect()
    }

    /// Replaces the cache with the names from a valid configuration.
    pub(super) fn save(&self, names: &[(String, Vec<IpAddr>)]) {
        let mut text = String::new();
        for (name, addresses) in names {
            addresses.iter().for_each(|address| text += &format!("{address} {name}\n"));
        }
        if let Some(file) = FILE.get().filter(|_| !text.is_empty() && text != self.0)
            && let Err(error) = file.write(&text)
        {
            log::warn!("cannot save host names in {}: {error}", file.path().display());
        }
    }
}
