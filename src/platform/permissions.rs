//! The permission check for programs that would run as root.
use latido_messages::{Message, msg};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// Refuses what everybody can change: it would run as root.
pub fn reject_world_writable(path: &Path) -> Result<(), Message> {
    const ALL_MAY_WRITE: u32 = 0o002;
    const STICKY: u32 = 0o1000;
    let open = |path: &Path, harmless: u32| {
        let mode = path.metadata().map_or(0, |meta| meta.permissions().mode());
        mode & ALL_MAY_WRITE != 0 && mode & harmless == 0
    };
    let found = [(Some(path), 0), (path.parent(), STICKY)]
        .into_iter()
        .find_map(|(path, harmless)| path.filter(|path| open(path, harmless)));
    found.map_or(Ok(()), |path| {
        let path = path.display();
        Err(msg!(program_world_writable, path))
    })
}
