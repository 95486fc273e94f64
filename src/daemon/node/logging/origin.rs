//! The sender of unexpected frames, for log messages.
use crate::reachability::Origin;
use latido_messages::{Message, msg};
use latido_platform::neighbour;

/// The source IP and MAC addresses of frames, if known.
pub fn origin(origin: Origin) -> Option<Message> {
    let address = origin.address.map(|address| address.ip().to_canonical());
    let mac = origin.mac.or_else(|| neighbour::learnt(address?));
    let mac = mac.map(|mac| msg!(stranger_mac, mac = neighbour::show(mac)));
    let parts: Vec<Message> =
        address.map(|it| it.to_string().into()).into_iter().chain(mac).collect();
    (!parts.is_empty()).then(|| Message::join(parts, ", "))
}
