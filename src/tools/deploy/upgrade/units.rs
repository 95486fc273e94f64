//! The units and init scripts that an earlier program has installed.
use crate::init_system::{INIT_SCRIPT, OPENRC_SCRIPT, UNIT, WITNESS_UNIT};
use crate::remote::PROGRAM;
use std::fs;
use std::path::Path;

/// This program's version of the unit file at `path`, if that differs and was never edited. An
/// unedited file is contained in the installed program, which wrote it.
pub fn newer_unit(path: &Path) -> Option<&'static str> {
    let old = fs::read_to_string(path).ok().filter(|old| !old.is_empty())?;
    let new = match old.lines().next()? {
        first if first.ends_with("openrc-run") => OPENRC_SCRIPT,
        first if first.starts_with("#!") => INIT_SCRIPT,
        _ if path.ends_with("latido-witness.service") => WITNESS_UNIT,
        _ => UNIT,
    };
    let new = Some(new).filter(|new| *new != old)?;
    let program = fs::read(PROGRAM).ok()?;
    program.utf8_chunks().any(|chunk| chunk.valid().contains(&old)).then_some(new)
}
