//! The file sync section of `latido check`.
use crate::Finding;
use latido_config::NodeConfig;
use latido_messages::Message;
use latido_sync::{find_database, is_account_file, missing_programs};

/// Refuses databases in `paths`, and warns about account files there and about missing programs.
pub(super) fn check(config: &NodeConfig) -> Vec<Finding> {
    let missing = if config.syncs.is_empty() { Vec::new() } else { missing_programs() };
    let found = |missing: Message| {
        let [name, package] = ["name", "package"].map(|it| missing.part(it).unwrap_or_default());
        let fix = match missing.part("install") {
            Some(install) => format!("`{install} {package}`"),
            None => format!("install {package}"),
        };
        let message = format!("cannot sync files: {name} is missing here");
        Finding::warning("[[sync]]", message, fix)
    };
    let files =
        config.syncs.iter().flat_map(|sync| &sync.paths).filter(|path| is_account_file(path));
    let files = files.map(|path| {
        let path = path.display().to_string();
        let message =
            format!("{path} is copied only while the system accounts of all nodes are the same");
        Finding::warning(
            &path,
            message,
            "give them the same IDs and passwords, or use a separate user file",
        )
    });
    let databases = config.syncs.iter().filter_map(find_database).map(|found| {
        let text = found.to_string();
        let (message, fix) = text.rsplit_once(": ").unwrap_or((&text, ""));
        Finding { is_error: true, ..Finding::warning("[[sync]]", message, fix) }
    });
    missing.into_iter().map(found).chain(files).chain(databases).collect()
}
