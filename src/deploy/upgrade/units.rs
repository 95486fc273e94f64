//! The systemd units that an earlier program has installed.
use crate::card::UNIT;
use crate::members::WITNESS_UNIT;
use crate::remote::PROGRAM;
use std::fs;
use std::path::Path;

/// This program's version of the unit file at `path`, if that differs and was never edited. An
/// unedited file is contained in the installed program, which wrote it.
pub fn newer_unit(path: &Path) -> Option<&'static str> {
    let new = if path.ends_with("latido-witness.service") { WITNESS_UNIT } else { UNIT };
    let old = fs::read_to_string(path).ok().filter(|old| old != new && !old.is_empty())?;
    let program = fs::read(PROGRAM).ok()?;
    program.utf8_chunks().any(|chunk| chunk.valid().contains(&old)).then_some(new)
}
