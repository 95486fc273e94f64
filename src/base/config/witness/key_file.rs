//! A witness's key file: the format of a node's key file, plus optional names of nodes and groups,
//! because frames contain only numbers and hashes.
use super::ServedCluster;
use crate::diagnostic::{At, Diagnostics};
use crate::{ClusterKeys, NodeConfig, keys, name_hash, tag_of};
use latido_core::limits::{GROUPS_MAX, VOTERS_MAX};
use latido_core::seal::Keys;
use latido_core::wire::NameHash;
use latido_core::witness::KEYS_MAX;
use std::path::PathBuf;

/// The names in a witness's key file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterLabels {
    /// The witness whose vote-only keys the file contains, or `None` if the file contains the
    /// cluster's own keys.
    pub witness: Option<String>,
    /// The node names, indexed by node number.
    pub nodes: Vec<String>,
    /// The digest of the voter list to which `nodes` applies.
    pub voters: Option<u32>,
    /// The group names.
    pub groups: Vec<String>,
}

/// The text of a vote-only key file for `witness`.
///
/// # Errors
/// The cluster is unauthenticated, or has more keys than a witness accepts.
pub fn vote_key_file(config: &NodeConfig, witness: &str) -> Result<String, String> {
    let own = Keys::new(config.keys.active, &config.keys.keys);
    let own = own.filter(|_| config.keys.authenticated);
    let own = own.ok_or("this cluster has no key: create one with `latido keygen`")?;
    if config.keys.keys.len() > KEYS_MAX {
        return Err(format!(
            "a witness accepts {KEYS_MAX} keys: remove some (`latido key retire`)"
        ));
    }
    let (tag, name) = (tag_of(&config.cluster), NameHash(name_hash(witness)));
    let derive = |(number, _): &(u8, _)| Some((*number, own.vote_key(*number, tag, name)?));
    let keys = config.keys.keys.iter().filter_map(derive).collect();
    let mut text = format!(
        "# Latido vote-only keys, from `latido key witness`: keep secret, only for the witness.\n\
         witness {witness}\ncluster {}\nvoters {:08x}\n",
        config.cluster,
        config.voters_digest()
    );
    text.extend(config.nodes.iter().map(|node| format!("node {node}\n")));
    text.extend(config.groups.iter().map(|group| format!("group {}\n", group.name)));
    let keys = ClusterKeys { authenticated: true, active: config.keys.active, keys };
    Ok(text + &keys::key_lines(&keys))
}

/// Reads the key file of `cluster` for `witness`.
pub(super) fn read(
    witness: &str,
    cluster: String,
    file: PathBuf,
    report: &mut Diagnostics,
) -> Option<ServedCluster> {
    let (mut labels, mut made_for) = (ClusterLabels::default(), None);
    let keys = keys::read_except(report, &file, &mut |line| {
        let line = line.trim_start_matches('\u{feff}').trim();
        let Some((word, value)) = line.split_once(char::is_whitespace) else { return false };
        let value = value.trim().to_owned();
        match word {
            _ if value.contains(char::is_control) => return false,
            "witness" => labels.witness = Some(value),
            "cluster" => made_for = Some(value),
            "voters" => labels.voters = u32::from_str_radix(&value, 16).ok(),
            "node" if labels.nodes.len() < VOTERS_MAX => labels.nodes.push(value),
            "group" if labels.groups.len() < GROUPS_MAX => labels.groups.push(value),
            _ => return false,
        }
        true
    })?;
    let (message, fix) = match (made_for, &labels.witness) {
        (Some(other), _) if other != cluster.trim() => (
            format!("this is the key of cluster {other}, not of {cluster}"),
            format!("rename the file to {other}.keys, or correct the cluster's name"),
        ),
        (_, Some(other)) if other != witness && !witness.is_empty() => (
            format!("this key is for witness {other}, but this witness is called {witness}"),
            "use the same name here and under [[witness]] on the nodes".to_owned(),
        ),
        _ if keys.keys.len() > KEYS_MAX => {
            (format!("more than {KEYS_MAX} keys"), "remove unused keys".to_owned())
        }
        _ => return Some(ServedCluster { cluster, file, keys, labels }),
    };
    let at = At::file(report.file(&file, ""));
    report.error(at, message, fix);
    None
}
