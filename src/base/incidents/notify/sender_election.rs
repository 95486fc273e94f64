//! Choice of the node that sends notifications: the first one whose web companion is running, or
//! another one if that fails to deliver.
use super::ChannelReport;

/// Seconds to wait for a preceding node to send an overdue notification.
const FALLBACK_DELAY: f64 = 10.0;

/// A peer's notification state.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct NotifyPeer {
    pub(super) name: String,
    /// Its web companion responds, and its engine is alive.
    pub(super) reachable: bool,
    pub(super) reports: Vec<ChannelReport>,
    /// The age of `reports`, in seconds.
    pub(super) ago: f64,
}

/// Whether this node should send a notification that is `late` seconds overdue. `order` lists all
/// nodes by precedence.
pub(super) fn is_ours(
    me: &str,
    order: &[String],
    peers: &[NotifyPeer],
    channel: &str,
    late: f64,
) -> bool {
    let before: Vec<&String> = order.iter().take_while(|name| *name != me).collect();
    peers.iter().filter(|peer| peer.reachable).all(|peer| {
        // Ignore peers that lack this channel.
        let Some(report) = peer.reports.iter().find(|report| report.channel == channel) else {
            return true;
        };
        let waits_for_it = before.contains(&&peer.name) && !report.failing && late < FALLBACK_DELAY;
        !report.busy && !waits_for_it && report.pause <= peer.ago
    })
}

/// Whether this node must announce its attempt first, because a preceding node might also send.
pub(super) fn announces(me: &str, order: &[String], peers: &[NotifyPeer], channel: &str) -> bool {
    let mut before = order.iter().take_while(|name| *name != me);
    let has = |peer: &NotifyPeer| {
        peer.reachable && peer.reports.iter().any(|report| report.channel == channel)
    };
    before.any(|name| peers.iter().any(|peer| peer.name == *name && has(peer)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(name: &str, reachable: bool, busy: bool, failing: bool) -> NotifyPeer {
        let report =
            ChannelReport { channel: "w".into(), busy, failing, ..ChannelReport::default() };
        NotifyPeer { name: name.into(), reachable, reports: vec![report], ago: 0.0 }
    }

    #[test]
    fn the_first_reachable_node_sends_unless_it_fails() {
        let order = ["pi".to_owned(), "laptop".to_owned()];
        let ours = |me: &str, peer: NotifyPeer, late| is_ours(me, &order, &[peer], "w", late);
        assert!(ours("pi", peer("laptop", true, false, false), 0.0));
        assert!(!ours("pi", peer("laptop", true, true, false), 99.0), "it tells at this moment");
        assert!(!ours("laptop", peer("pi", true, false, false), 0.0));
        assert!(
            ours("laptop", peer("pi", true, false, false), FALLBACK_DELAY),
            "nothing has come of it"
        );
        assert!(ours("laptop", peer("pi", true, false, true), 0.0), "it does not get through");
        assert!(!ours("laptop", peer("pi", true, true, true), 99.0));
        assert!(ours("laptop", peer("pi", false, true, false), 0.0), "it is gone");
        assert!(ours(
            "laptop",
            NotifyPeer { reports: vec![], ..peer("pi", true, true, true) },
            0.0
        ));
    }
}
