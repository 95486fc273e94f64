//! Inputs and the frame section about health and orders for all nodes, for `cluster.rs`.
use super::bytes::Bytes;
use super::cluster::{group, node};
use super::copies::put;
use latido_core::Config;
use latido_core::cluster_orders::ClusterOrder;
use latido_core::health::{HealthReason, LocalHealth};
use latido_core::id::GroupSet;
use latido_core::io::{Command, Input};
use latido_core::time::{Duration, Instant};

/// The marker byte of the frame section (src/core/protocol.md).
const HEALTH: u8 = 0xd9;

/// An input from a worker or an administrator.
pub(super) fn input(bytes: &mut Bytes<'_>, config: &Config, now: u64) -> Input<'static> {
    let group = group(bytes.below(config.groups.len() + 1));
    match bytes.below(8) {
        0 => Input::Command { id: 1, command: Command::Everywhere(order(bytes)) },
        1 => Input::Maintained { on: bytes.bool() },
        2 | 3 => {
            let failing = (!bytes.rarely(64)).then(|| Duration::from_micros(span(bytes)));
            Input::Failing { group, failing }
        }
        _ => {
            let since =
                if bytes.rarely(16) { bytes.u64() } else { now.saturating_sub(span(bytes)) };
            let (fault, since) = (fault(bytes), Instant::from_micros(since));
            let health = LocalHealth { fault, since, restart_failed: bytes.bool() };
            Input::Health { group, health }
        }
    }
}

/// Generates the health section of a peer's frame. It is usually well formed, but sometimes
/// missing, corrupt or truncated.
pub(super) fn section(bytes: &mut Bytes<'_>, config: &Config) -> Vec<u8> {
    if bytes.rarely(64) {
        return Vec::new();
    }
    let mut content = Vec::new();
    let order = bytes.rarely(64).then(|| (bytes.below(3), order(bytes)));
    put(&mut content, &(bytes.bool(), set(bytes), set(bytes), order));
    for _ in 0..bytes.below(6) {
        let place = bytes.below(config.groups.len() + 1);
        let outage = fault(bytes).map(|why| (why, span(bytes), bytes.bool().then(|| span(bytes))));
        put(&mut content, &(place, fault(bytes), outage));
    }
    let at = bytes.below(content.len());
    match bytes.below(16) {
        14 => content[at] = bytes.u8(),
        15 => content.truncate(at),
        _ => {}
    }
    let len = u16::try_from(content.len()).expect("a few entries");
    [&[HEALTH][..], &len.to_le_bytes(), &content].concat()
}

fn set(bytes: &mut Bytes<'_>) -> GroupSet {
    GroupSet(if bytes.rarely(32) { bytes.u32() } else { bytes.pick(&[0, 1, 3, u32::MAX]) })
}

fn span(bytes: &mut Bytes<'_>) -> u64 {
    if bytes.rarely(32) { bytes.u64() >> bytes.below(64) } else { u64::from(bytes.u16()) * 16 }
}

fn order(bytes: &mut Bytes<'_>) -> ClusterOrder {
    match bytes.below(3) {
        0 => ClusterOrder::ClearFailures(set(bytes)),
        1 => ClusterOrder::Maintenance(None),
        _ => ClusterOrder::Maintenance(Some(Duration::from_micros(span(bytes)))),
    }
}

/// Decodes an arbitrary reason from its number in a frame. Returns `None` for an invalid number.
fn fault(bytes: &mut Bytes<'_>) -> Option<HealthReason> {
    postcard::from_bytes(&[bytes.u8() % 32, node(bytes.below(8)).into()]).ok()
}
