//! The agent's checks of a configuration that is not installed yet.
use super::FileContents;
use latido_config::{ConfigSource, Diagnostic, Medium, NodeConfig, ResourceSpec};
use latido_inspect::check::DuplicateSearch;
use latido_inspect::guards::{ConfigVersion, GuardOccasion, ProposedChange};
use serde::{Deserialize, Serialize};
use std::os::fd::AsRawFd;
use std::path::Path;

/// The contents of a `latido.toml`, its future path, and the node that would read it.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct ConfigDraft {
    pub(crate) path: String,
    pub(crate) file: FileContents,
    pub(crate) node: String,
}

/// The facts about a configuration that `pair` and `apply` need. The agent of 0.4.0 sends it
/// without field names, so it cannot gain a field: use [`ConfigDraft::load`] instead.
#[derive(Serialize, Deserialize)]
pub(crate) struct ConfigSummary {
    pub(crate) cluster: String,
    pub(crate) nodes: Vec<String>,
    /// The name of the draft's node in `nodes`.
    pub(crate) node: String,
    pub(crate) witnesses: Vec<String>,
    /// The witnesses that must not get the cluster's key.
    pub(crate) vote_only: Vec<String>,
    /// The links between the nodes.
    pub(crate) links: Vec<LinkEnd>,
    /// The floating addresses, without prefix lengths.
    pub(crate) addresses: Vec<String>,
    /// Each group with its number of checks.
    pub(crate) checks: Vec<(String, usize)>,
    pub(crate) key_file: Option<String>,
    pub(crate) page_url: Option<String>,
    /// The groups that have a `[[sync]]`.
    pub(crate) synced: Vec<String>,
}

impl ConfigSummary {
    pub(crate) fn syncs_files(&self) -> bool {
        !self.synced.is_empty()
    }
}

/// One node's end of a link.
#[derive(Serialize, Deserialize)]
pub(crate) struct LinkEnd {
    pub(crate) name: String,
    /// The interface or the serial port.
    pub(crate) device: String,
    pub(crate) baud: Option<u32>,
    /// For UDP: the `[[link]]` table without its `interface`.
    pub(crate) udp_table: Option<String>,
}

/// The options for checking a configuration against a machine.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct InspectionOptions {
    /// Whether to add the tests of `latido doctor` to those of `latido check`.
    pub(crate) doctor: bool,
    /// The floating addresses that a node may own now. All others must be unused.
    pub(crate) owned: Vec<String>,
    /// Whether keepalived or Heartbeat still holds the addresses and devices, and is about to be
    /// replaced.
    pub(crate) adopting: bool,
}

/// A finding, as the agent sends it.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Concern {
    pub(crate) what: String,
    pub(crate) fix: String,
    /// Whether something that the configuration needs does not work on this machine.
    pub(crate) serious: bool,
}

impl ConfigDraft {
    /// The configuration, and the index of the draft's node.
    pub(crate) fn load(&self) -> Result<(NodeConfig, usize), String> {
        load(self).map(|loaded| (loaded.config, loaded.node))
    }
}

pub(super) struct LoadedDraft {
    config: NodeConfig,
    node: usize,
    warnings: Vec<Diagnostic>,
}

impl LoadedDraft {
    pub(super) fn version(&self) -> ConfigVersion<'_> {
        ConfigVersion { config: &self.config, node: self.node, diagnostics: &self.warnings }
    }
}

pub(super) fn load(draft: &ConfigDraft) -> Result<LoadedDraft, String> {
    let file = latido_platform::process::file_of(&draft.file.bytes)
        .map_err(|error| format!("cannot create a temporary file: {error}"))?;
    // Use the draft's permissions, so that the loader's warning about readable passwords is right.
    let _ = rustix::fs::fchmod(&file, draft.file.mode.into());
    let path = format!("/proc/self/fd/{}", file.as_raw_fd());
    let loaded = latido_config::load_draft(Path::new(&path), &draft.node);
    let Some(mut config) = loaded.config else {
        let errors = loaded.diagnostics.iter().filter(|found| found.is_error());
        let errors: Vec<String> = errors.map(|error| error.render(false)).collect();
        let errors = errors.join("\n\n").replace(&path, &draft.path);
        return Err(format!("the configuration is invalid\n{errors}"));
    };
    config.source = ConfigSource::Latido(draft.path.clone().into());
    let node = config.find_node(Some(&draft.node)).map_err(|_| {
        format!(
            "{} is not one of the nodes in {} ({}). A replacement needs the name of the node that \
             it replaces: run `hostnamectl set-hostname NAME` on it, and create \
             /etc/cloud/cloud-init.disabled if it has cloud-init",
            draft.node,
            draft.path,
            config.nodes.join(", ")
        )
    })?;
    let mut warnings = loaded.diagnostics;
    warnings.iter_mut().for_each(|found| found.fix = found.fix.replace(&path, &draft.path));
    Ok(LoadedDraft { config, node, warnings })
}

pub(super) fn summarise(draft: &ConfigDraft) -> Result<ConfigSummary, String> {
    let LoadedDraft { config, node, .. } = load(draft)?;
    let (mut addresses, mut checks) = (Vec::new(), Vec::new());
    for group in &config.groups {
        checks.push((group.name.clone(), group.resources.iter().map(|it| it.checks.len()).sum()));
        for resource in &group.resources {
            if let ResourceSpec::Address(address) = &resource.kind {
                addresses.push(address.address.to_string());
            }
        }
    }
    let page_url = config.web.page.as_ref().and_then(|page| {
        let mut at = *page.listen.first()?;
        if at.ip().is_unspecified() {
            at.set_ip(addresses.first()?.parse().ok()?);
        }
        Some(format!("http{}://{at}/", if page.tls.is_some() { "s" } else { "" }))
    });
    let key_file = latido_config::key_file_of(&draft.file.text(), Some(&draft.node));
    let directory = latido_config::directory(Path::new(&draft.path));
    Ok(ConfigSummary {
        node: config.nodes[node].clone(),
        links: config.links.iter().filter(|link| link.witness.is_none()).map(link_end).collect(),
        key_file: key_file.map(|file| directory.join(file).display().to_string()),
        synced: config.syncs.iter().map(|sync| sync.group.clone()).collect(),
        cluster: config.cluster.clone(),
        nodes: config.nodes.clone(),
        witnesses: config.witnesses.clone(),
        vote_only: config.links.iter().filter_map(|link| link.witness.clone()).collect(),
        addresses,
        checks,
        page_url,
    })
}

fn link_end(link: &latido_config::Link) -> LinkEnd {
    let device = link.medium.interface().unwrap_or_default().to_owned();
    let mut end = LinkEnd { name: link.name.clone(), device, baud: None, udp_table: None };
    match &link.medium {
        Medium::Serial { device, baud, .. } => {
            (end.device, end.baud) = (device.display().to_string(), Some(*baud));
        }
        Medium::Ethernet { .. } => {}
        _ => {
            let table = latido_config::link_table(link);
            let lines = table.trim().lines().filter(|line| !line.starts_with("interface"));
            end.udp_table = Some(lines.flat_map(|line| [line, "\n"]).collect());
        }
    }
    end
}

pub(super) fn examine(draft: &ConfigDraft, how: InspectionOptions) -> Result<Vec<Concern>, String> {
    let loaded = load(draft)?;
    let occasion = if how.doctor { GuardOccasion::Setup } else { GuardOccasion::FirstBoot };
    let duplicates =
        if how.adopting { DuplicateSearch::Adopting } else { DuplicateSearch::Except(&how.owned) };
    let (new, old, running) = (loaded.version(), None, None);
    let change = ProposedChange { occasion, new, old, running, absent: &[], duplicates };
    let mut concerns: Vec<Concern> = Vec::new();
    for found in change.objections() {
        if concerns.iter().all(|known| known.what != *found.what) {
            let serious = found.stops();
            concerns.push(Concern { what: found.what.into(), fix: found.fix.into(), serious });
        }
    }
    Ok(concerns)
}
