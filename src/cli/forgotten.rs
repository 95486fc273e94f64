//! The warning of a command that changes files of this machine which the next boot would restore.
use latido_inspect::forgotten::{FilePurpose, LastingFiles};
use latido_messages::{Language, msg};
use latido_platform::terminal;
use std::path::Path;

/// Warns if a boot would undo changes to these files, and returns whether it would. `node` is this
/// machine's name in the cluster, if that is known.
pub(super) fn warn(node: Option<&str>, files: LastingFiles) -> bool {
    let host = rustix::system::uname().nodename().to_string_lossy().to_lowercase();
    let warnings = files.forgotten(Path::new("/")).warnings();
    for (what, fix) in &warnings {
        let line = msg!(deploy_finding, node = node.unwrap_or(&host), serious = false, what, fix);
        terminal::complain(line.render(Language::of_locale()));
    }
    !warnings.is_empty()
}

/// Like [`warn`], for one file.
pub(super) fn warn_of(purpose: FilePurpose, path: &Path) {
    warn(None, LastingFiles::default().with(purpose, path));
}

/// Like [`warn_of`], but on a terminal it then asks, unless `yes` is set.
pub(super) fn confirm(
    node: Option<&str>,
    (purpose, path): (FilePurpose, &Path),
    yes: bool,
) -> Result<(), String> {
    let is_forgotten = warn(node, LastingFiles::default().with(purpose, path));
    if is_forgotten && !yes && terminal::is_interactive() { terminal::confirm() } else { Ok(()) }
}
