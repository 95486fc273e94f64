//! Diagnosis of what would keep this machine from working as a node, with a fix for each finding.
//!
//! All paths are relative to a root directory, so that a mounted card can be checked and tests can
//! simulate any machine. Nothing is changed, and nothing is opened that could disturb a device.
mod firewall;
pub mod gate;
mod machine;
mod network;
mod peers;
mod serial;
mod storage;

pub use firewall::{Certainty, opening_command};
pub use peers::closed_on_peers;
pub use storage::forgotten;

use crate::board::{Profile, detect, read};
use crate::old_daemons::{OldDaemon, OldProgram, conflict};
use crate::{Finding, FindingLevel};
use latido_config::{Medium, NodeConfig};
use std::fs;
use std::path::Path;

/// The machine being checked, its configuration, and the findings so far.
struct Diagnosis<'a> {
    root: &'a Path,
    profile: Option<&'a Profile>,
    config: Option<&'a NodeConfig>,
    adopting: bool,
    found: Vec<Finding>,
}

/// Checks the system under `root`. `config` is the node's configuration, if known.
pub fn look(root: &Path, profile: Option<&Profile>, config: Option<&NodeConfig>) -> Vec<Finding> {
    diagnose(root, profile, config, false)
}

/// Like `look`. With `adopting`, it ignores the daemon that is about to be replaced.
pub fn diagnose(
    root: &Path,
    profile: Option<&Profile>,
    config: Option<&NodeConfig>,
    adopting: bool,
) -> Vec<Finding> {
    let mut diagnosis = Diagnosis { root, profile, config, adopting, found: Vec::new() };
    if diagnosis.names("proc").is_empty() && diagnosis.names("sys").is_empty() {
        // On a mounted SD card, only the files can be checked.
        return crate::card::judge_mounted(root, profile, config);
    }
    diagnosis.board();
    serial::check(&mut diagnosis);
    machine::check(&mut diagnosis);
    network::check(&mut diagnosis);
    firewall::check(&mut diagnosis);
    gate::check(&mut diagnosis);
    diagnosis.old_daemons();
    storage::check(&mut diagnosis);
    diagnosis.found
}

impl Diagnosis<'_> {
    fn report(
        &mut self,
        topic: &'static str,
        level: FindingLevel,
        what: impl Into<String>,
        fix: impl Into<String>,
    ) {
        self.found.push(Finding::new(level, what.into(), fix.into()).about(topic));
    }

    fn good(&mut self, topic: &'static str, what: impl Into<String>) {
        self.report(topic, FindingLevel::Good, what, "");
    }

    fn read(&self, path: &str) -> Option<String> {
        read(self.root, path)
    }

    /// Reads a file and trims whitespace.
    fn word(&self, path: &str) -> Option<String> {
        Some(self.read(path)?.trim().to_owned())
    }

    fn exists(&self, path: &str) -> bool {
        self.root.join(path.trim_start_matches('/')).exists()
    }

    /// The sorted entries of a directory; empty if it does not exist.
    fn names(&self, path: &str) -> Vec<String> {
        let entries = fs::read_dir(self.root.join(path)).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.sort();
        names
    }

    /// Whether this is the running system, whose kernel can be queried.
    fn running(&self) -> bool {
        self.root == Path::new("/")
    }

    fn old_daemons(&mut self) {
        let config = self.config.filter(|_| self.running() && !self.adopting);
        if let Some((what, fix)) = config.and_then(|config| conflict(&OldDaemon::all(), config)) {
            self.report("cluster", FindingLevel::Fault, what, fix);
        }
    }

    fn board(&mut self) {
        let (model, found) = detect(self.root);
        let text = model.unwrap_or_else(|| "unknown model".into());
        match (self.profile, found) {
            (Some(wanted), Some(found)) if wanted.name != found.name => self.report(
                "board",
                FindingLevel::Warning,
                format!("{text}: detected as {}, not {}", found.name, wanted.name),
                "omit or correct --board",
            ),
            (Some(profile), _) => self.good("board", format!("{text}: {}", profile.title)),
            (None, _) => self.report(
                "board",
                FindingLevel::Note,
                format!("{text}: no profile"),
                "only generic checks are run; select a similar board with --board NAME",
            ),
        }
    }

    /// The serial devices to check: the configured ones, or the board's without a configuration.
    fn serial_devices(&self) -> Vec<String> {
        match (self.config, self.profile) {
            (Some(config), _) => {
                let devices = config.links.iter().filter_map(|link| match &link.medium {
                    Medium::Serial { device, .. } => Some(device.display().to_string()),
                    _ => None,
                });
                devices.collect()
            }
            (None, Some(profile)) => vec![profile.uart.device.clone()],
            (None, None) => Vec::new(),
        }
    }

    /// The PID and name of each process that has `device` open.
    fn holders(&self, device: &str) -> Vec<(u32, String)> {
        let path = self.root.join(device.trim_start_matches('/'));
        let Ok(real) = fs::canonicalize(path) else { return Vec::new() };
        let mut holders = Vec::new();
        for pid in self.names("proc").iter().filter_map(|name| name.parse::<u32>().ok()) {
            let fds = fs::read_dir(self.root.join(format!("proc/{pid}/fd")));
            let held = fds
                .into_iter()
                .flatten()
                .flatten()
                .any(|fd| fs::read_link(fd.path()).is_ok_and(|target| target == real));
            if held {
                let name = self.word(&format!("proc/{pid}/comm")).unwrap_or_default();
                holders.push((pid, name));
            }
        }
        holders.retain(|(_, name)| !self.adopting || name != OldProgram::Heartbeat.name());
        holders
    }
}

#[cfg(test)]
mod tests;
