//! Importers for the files of Heartbeat, keepalived, ldirectord, incron and lsyncd.
//!
//! A node can run directly from Heartbeat's files, so [`load`], which accepts either format, is
//! here too. mon's files are parsed in `latido-config`, because the mon companion reads them.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod copiers;
mod heartbeat;
mod keepalived;
mod ldirectord;

pub use copiers::{Copied, Copier, read_copier};
pub use heartbeat::for_reload;
pub use keepalived::{
    HostFiles, KeepalivedConversion, KeepalivedNode, KeepalivedVersion, LocalFiles,
    convert_keepalived, keepalived_addresses,
};
pub use ldirectord::{HostLookup, read_ldirectord_cf, remember_host_names, system_lookup};

use latido_config::check::check;
use latido_config::diagnostic::Diagnostics;
use latido_config::{ConfigSource, KeyRing, Loaded, load_toml};

/// Reads and validates a configuration. It continues after an error, to report all of them.
pub fn load(source: &ConfigSource) -> Loaded {
    load_with(source, None, KeyRing::Named)
}

/// Like [`load`], but with the per-node values of `node`, or of this machine if `node` is `None`.
pub fn load_as(source: &ConfigSource, node: Option<&str>) -> Loaded {
    load_with(source, node, KeyRing::Named)
}

/// As [`load`], without reading the key file.
pub fn load_without_keys(source: &ConfigSource) -> Loaded {
    load_with(source, None, KeyRing::Elsewhere)
}

fn load_with(source: &ConfigSource, node: Option<&str>, ring: KeyRing<'_>) -> Loaded {
    match source {
        ConfigSource::Latido(path) => load_toml(path, node, ring),
        ConfigSource::Heartbeat(_) | ConfigSource::HeartbeatScripts(_) => {
            let mut report = Diagnostics::default();
            let raw = heartbeat::read(source, ring, &mut report);
            let config = raw.and_then(|raw| check(raw, &mut report));
            Loaded { config, diagnostics: report.finish() }
        }
    }
}
