//! Validation of `witness` in a `[[link]]`, which selects a vote-only key.
use crate::DeviceKind;
use crate::diagnostic::{At, Diagnostics};
use crate::raw::Raw;
use crate::suggest::did_you_mean;

/// The lower-case name of the witness that a link is dedicated to. `link` is the link's source
/// location.
pub(super) fn witness_of(link: At, raw: &Raw, report: &mut Diagnostics) -> Option<String> {
    let (_, written) = raw.to_witnesses.iter().find(|(at, _)| *at == link)?;
    let name = written.value.to_ascii_lowercase();
    let known: Vec<&str> = raw.witnesses.iter().map(|known| known.value.as_str()).collect();
    if !known.iter().any(|known| known.eq_ignore_ascii_case(&name)) {
        let fix = did_you_mean(&name, &known, "add `[[witness]]` with this `name`");
        report.error(written.at, format!("unknown witness {name}"), fix);
    }
    if raw.to_witnesses.len() == raw.links.len() && !raw.links_unread {
        let message = "no link connects the nodes: a link with `witness` carries only votes";
        report.error(written.at, message, "add a [[link]] without `witness`");
    }
    if raw.keys.as_ref().is_some_and(|keys| !keys.authenticated) {
        let message = "an unauthenticated cluster has no key to derive a vote-only key from";
        report.error(written.at, message, "create a key with `latido keygen`");
    }
    let mut devices = raw.fencing.devices.iter().map(|raw| &raw.device.kind);
    if devices.any(|kind| matches!(kind, DeviceKind::Witness(board) if *board == name)) {
        let message = format!("witness {name} is a fence device, but a vote-only key cannot fence");
        report.error(written.at, message, "remove `witness` here, and give it the cluster's key");
    }
    Some(name)
}
