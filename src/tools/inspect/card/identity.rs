//! The test whether a card becomes one of its configuration's nodes: its host name, its key, and
//! the other files that the configuration names.
use super::{CardVerdict, CardView, HOST_KEYS_FILE, TOKEN_FILE};
use crate::FindingLevel::{Fault, Note, Warning};
use latido_config::{
    Diagnostic, LATIDO_TOML, NodeConfig, check_keys, directory, key_file_of, load_draft,
    position_of,
};
use std::os::fd::AsRawFd;
use std::path::Path;
use toml::Value;

/// The name of a Raspberry Pi OS that was given none.
pub const DEFAULT_HOST_NAME: &str = "raspberrypi";

/// Returns the configuration as the card's node reads it.
pub(super) fn check(card: &CardView<'_>, verdict: &mut CardVerdict) -> Option<NodeConfig> {
    let Some(bytes) = card.file(Path::new(LATIDO_TOML)) else {
        match card.root.is_some() && card.additions.is_none_or(|it| it.node.is_none()) {
            true => verdict.add("config", Note, format!("the card has no {LATIDO_TOML}"), ""),
            false => verdict.add("config", Fault, "latido.toml is missing".into(), COPY_AGAIN),
        }
        return None;
    };
    let text = String::from_utf8_lossy(&bytes);
    let document = Value::Table(text.parse().unwrap_or_default());
    let nodes = document.get("cluster").and_then(|it| it.get("nodes")?.as_array());
    let nodes = nodes.into_iter().flatten().filter_map(|it| it.as_str().map(str::to_owned));
    let nodes = Vec::from_iter(nodes);
    let node = node_name(card, &nodes, verdict).or(nodes.first().cloned()).unwrap_or_default();
    let mut config = None;
    let error = first_error(&bytes, LATIDO_TOML.as_ref(), |path| {
        let loaded = load_draft(path, &node);
        config = loaded.config;
        loaded.diagnostics
    });
    if let Some(error) = error {
        verdict.add("config", Fault, error, "correct the file, in the same way for all nodes");
        return None;
    }
    if let Some(path) = key_file_of(&text, Some(&node)) {
        check_key(card, &directory(LATIDO_TOML.as_ref()).join(path), verdict);
    }
    let mut named = Vec::new();
    named_files(("", &document), (&nodes, &node), &mut named);
    named.into_iter().for_each(|path| check_file(card, path, verdict));
    config
}

/// The same for a card that fetches its configuration, and so has none yet.
pub(super) fn check_replacement(
    card: &CardView<'_>,
    verdict: &mut CardVerdict,
) -> Option<NodeConfig> {
    node_name(card, card.additions?.node.as_slice(), verdict);
    for path in [TOKEN_FILE, HOST_KEYS_FILE].map(Path::new) {
        if card.file(path).is_none() {
            verdict.add("key", Fault, format!("{} is missing", path.display()), COPY_AGAIN);
        }
    }
    None
}

const COPY_AGAIN: &str = "copy the node's whole folder again";

/// The first error that `load` finds in a file with these bytes, which is shown as `path`.
fn first_error(
    bytes: &[u8],
    path: &Path,
    load: impl FnOnce(&Path) -> Vec<Diagnostic>,
) -> Option<String> {
    let file = match latido_platform::process::file_of(bytes) {
        Ok(file) => file,
        Err(error) => return Some(format!("cannot create a temporary file: {error}")),
    };
    let _ = rustix::fs::fchmod(&file, 0o600.into());
    let name = format!("/proc/self/fd/{}", file.as_raw_fd());
    let error = load(name.as_ref()).into_iter().find(Diagnostic::is_error)?;
    Some(error.to_string().replace(&name, &path.display().to_string()))
}

/// The host name at the next boot. Imager's setting replaces that of the system.
fn host_name(card: &CardView<'_>) -> Option<String> {
    let root = card.root.map(|root| root.join("etc/hostname"));
    let own = root.and_then(|path| Some(std::fs::read_to_string(path).ok()?.trim().to_owned()));
    match card.root == Some(Path::new("/")) {
        true => Some(rustix::system::uname().nodename().to_string_lossy().into_owned()),
        false => card.boot.and_then(|boot| boot.host_name()).or(own),
    }
}

/// The node that the card becomes, if it becomes one.
fn node_name(card: &CardView<'_>, nodes: &[String], verdict: &mut CardVerdict) -> Option<String> {
    let (host, meant) = (host_name(card), card.additions.and_then(|it| it.node.clone()));
    // The first boot names a system that has no name of its own.
    let host = host.filter(|it| it != DEFAULT_HOST_NAME || meant.is_none());
    let Some(name) = host.or(meant.clone()) else {
        verdict.not_seen("name", "the host name, which must be that of a node");
        return None;
    };
    let node = position_of(nodes, &name).map(|index| nodes[index].clone());
    let (what, wanted) = match (&node, &meant) {
        (Some(node), Some(meant)) if node != meant => {
            (format!("the host name is {name}, but this folder is for {meant}"), meant.clone())
        }
        (None, _) if !nodes.is_empty() => (
            format!("the host name {name} is not one of the nodes ({})", nodes.join(", ")),
            meant.unwrap_or_else(|| nodes.join(" or ")),
        ),
        (None, _) => return None,
        (Some(node), _) => {
            verdict.good("name", format!("this node is {node}"));
            return Some(node.clone());
        }
    };
    let fix = format!("write the card again with the host name {wanted}, or use its own folder");
    verdict.add("name", Fault, what, &fix);
    None
}

fn check_key(card: &CardView<'_>, path: &Path, verdict: &mut CardVerdict) {
    let shown = path.display();
    let is_hidden = card
        .root
        .is_some_and(|root| path.strip_prefix("/").is_ok_and(|inside| root.join(inside).exists()));
    match card.file(path).map(|bytes| first_error(&bytes, path, check_keys)) {
        Some(None) => verdict.good("key", format!("{shown} is valid")),
        Some(Some(error)) => verdict.add("key", Fault, error, COPY_AGAIN),
        None if is_hidden => verdict.not_seen("key", &format!("{shown}, which only root can read")),
        None => verdict.add(
            "key",
            Fault,
            format!("the configuration names the key file {shown}, which the card will not have"),
            "name /etc/latido/keys in `[keys]`, and put the pair's key on the card",
        ),
    }
}

/// Collects the files that a node reads at its start or a group's: scripts, Compose files, and
/// everything below /etc/latido but the key and the page's users, who are added later.
fn named_files<'a>(
    (key, value): (&str, &'a Value),
    (nodes, node): (&[String], &str),
    found: &mut Vec<&'a Path>,
) {
    match value {
        Value::String(text) if text.starts_with('/') => {
            let is_file = ["script", "compose"].contains(&key) || key.ends_with("_file");
            let path = Path::new(text);
            let is_own = path.starts_with(directory(LATIDO_TOML.as_ref()));
            found.extend((is_file || is_own).then_some(path));
        }
        Value::Array(items) => {
            items.iter().for_each(|item| named_files((key, item), (nodes, node), found));
        }
        Value::Table(table) => {
            for (name, item) in table {
                match name.as_str() {
                    "keys" | "users" | "log" | "sync" => {}
                    _ if name == node => named_files((key, item), (nodes, node), found),
                    _ if nodes.contains(name) => {}
                    _ => named_files((name, item), (nodes, node), found),
                }
            }
        }
        _ => {}
    }
}

fn check_file(card: &CardView<'_>, path: &Path, verdict: &mut CardVerdict) {
    let on_root = card.root.zip(path.strip_prefix("/").ok()).map(|(root, it)| root.join(it));
    let is_added = card.additions.is_some_and(|it| it.files.contains_key(path));
    let what = format!("the configuration names {}, which is missing", path.display());
    if is_added || on_root.as_ref().is_some_and(|it| it.symlink_metadata().is_ok()) {
        verdict.good("files", format!("{} is there", path.display()));
    } else if path.starts_with(directory(LATIDO_TOML.as_ref())) {
        let fix = "put it beside latido.toml, or remove it from the configuration";
        verdict.add("files", Fault, what, fix);
    } else if on_root.is_some() {
        verdict.add("files", Warning, what, "install it, or its group cannot run on this node");
    } else {
        verdict.not_seen("files", &format!("{}, which the configuration names", path.display()));
    }
}
