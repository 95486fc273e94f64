//! The stop of a group while its files are restored. A service would keep writing to a replaced
//! file that it has open, and those writes would be lost.
//!
//! The owner's companion gives the orders, not the command: the administrator may be logged in
//! through the group's address.
use latido_api::{Client, ControlRequest, Order, SyncSettings};
use latido_config::{Durability, replace_file};
use std::path::PathBuf;

/// The file that exists while a restore keeps a group stopped.
fn marker(settings: &SyncSettings, group: &str) -> PathBuf {
    settings.place.join(format!("restoring-{}", group.replace('/', "_")))
}

/// Starts a group that an earlier companion has left stopped. No restore may be running.
pub(crate) fn restart_if_interrupted(settings: &SyncSettings, group: &str) {
    let marker = marker(settings, group);
    let request =
        ControlRequest { groups: vec![group.to_owned()], ..ControlRequest::of(Order::StartGroup) };
    if marker.exists()
        && Client::connect(&settings.runtime).and_then(|mut it| it.send(&request)).is_ok()
    {
        let _ = std::fs::remove_file(marker);
    }
}

/// Stops a group, does the work, and starts the group again, also after a failure.
///
/// # Errors
/// What has failed, with the remedy.
pub(crate) fn while_stopped(
    settings: &SyncSettings,
    group: &str,
    work: impl FnOnce() -> Result<(), String>,
) -> Result<(), String> {
    let give = |order| {
        let groups = vec![group.to_owned()];
        let request = ControlRequest { groups, follow: true, ..ControlRequest::of(order) };
        Client::connect(&settings.runtime)?.send_within(&request, None)
    };
    let marker = marker(settings, group);
    replace_file(&marker, b"", 0o600, Durability::PowerCut)
        .map_err(|error| super::not_done(&marker, &error))?;
    let done = give(Order::StopGroup)
        .map_err(|error| format!("nothing was restored, because {group} did not stop: {error}"))
        .and_then(|_| work());
    let started = give(Order::StartGroup);
    let _ = std::fs::remove_file(marker);
    let Err(error) = started else { return done };
    let before = done.err().unwrap_or_else(|| "the files were restored".to_owned());
    Err(format!(
        "{before}; {group} has not started again ({error}): see `latido status`, then run \
         `latido start --group {group}`"
    ))
}
