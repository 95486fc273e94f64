//! The file sync section of `latido check`.
use super::local_machine::HostFinding;
use latido_config::{FileSync, NodeConfig};
use latido_messages::Message;
use latido_sync::missing_programs;

/// Warns about missing sync programs, and `paths` that are not directories.
pub(super) fn look(config: &NodeConfig) -> Vec<HostFinding> {
    let missing = if config.syncs.is_empty() { Vec::new() } else { missing_programs() };
    let found = |missing: Message| {
        let [name, package] = ["name", "package"].map(|it| missing.part(it).unwrap_or_default());
        let fix = match missing.part("install") {
            Some(install) => format!("`{install} {package}`"),
            None => format!("install {package}"),
        };
        let message = format!("cannot sync files: {name} is missing here");
        HostFinding::warning("[[sync]]", message, fix)
    };
    let files = config.syncs.iter().flat_map(|sync| &sync.paths).filter(|path| path.is_file());
    let files = files.map(|path| {
        let path = path.display().to_string();
        let message = format!("cannot sync files: {path} is not a directory");
        HostFinding::warning(&path, message, "use its parent directory")
    });
    missing.into_iter().map(found).chain(files).collect()
}

/// One line for each group with synced files.
pub(super) fn summary(config: &NodeConfig) -> String {
    let files = |sync: &FileSync| {
        let paths: Vec<String> = sync.paths.iter().map(|path| path.display().to_string()).collect();
        format!("{}: copied from the owner to the other nodes: {}\n", sync.group, paths.join(", "))
    };
    let lines: Vec<String> = config.syncs.iter().map(files).collect();
    match lines.is_empty() {
        true => String::new(),
        false => format!("files     {}", lines.join("          ")),
    }
}
