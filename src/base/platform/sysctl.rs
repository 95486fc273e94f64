//! Kernel settings, by their paths below `/proc/sys`.
use std::io;

/// A setting's value, with single spaces between its words.
///
/// # Errors
/// The kernel has no such setting.
pub fn get(name: &str) -> io::Result<String> {
    Ok(std::fs::read_to_string(format!("/proc/sys/{name}"))?.trim().replace('\t', " "))
}

/// Changes a setting unless it has this value. Returns whether it was changed.
///
/// # Errors
/// The kernel has no such setting, or it is read-only.
pub fn set(name: &str, value: &str) -> io::Result<bool> {
    if get(name)? == value {
        return Ok(false);
    }
    std::fs::write(format!("/proc/sys/{name}"), value).map(|()| true)
}
