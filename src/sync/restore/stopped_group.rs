//! The stop of a group while its files are restored. A service would keep writing to a replaced
//! file that it has open, and those writes would be lost.
//!
//! The owner's companion gives the orders, not the command: the administrator may be logged in
//! through the group's address.
use latido_api::{Client, ControlRequest, Order};
use std::path::Path;

/// Stops a group, does the work, and starts the group again, also after a failure.
///
/// # Errors
/// What has failed, with the remedy.
pub(crate) fn while_stopped(
    runtime: &Path,
    group: &str,
    work: impl FnOnce() -> Result<(), String>,
) -> Result<(), String> {
    let give = |order| {
        let groups = vec![group.to_owned()];
        let request = ControlRequest { groups, follow: true, ..ControlRequest::of(order) };
        Client::connect(runtime)?.send_within(&request, None)
    };
    let done = give(Order::StopGroup)
        .map_err(|error| format!("nothing was restored, because {group} did not stop: {error}"))
        .and_then(|_| work());
    let Err(error) = give(Order::StartGroup) else { return done };
    let before = done.err().unwrap_or_else(|| "the files were restored".to_owned());
    Err(format!(
        "{before}; {group} has not started again ({error}): see `latido status`, then run \
         `latido start --group {group}`"
    ))
}
