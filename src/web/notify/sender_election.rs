//! Choice of the node that sends notifications: the first one whose web companion is running, and
//! another one only if that does not get through.
use super::ChannelReport;

/// The next node waits so much longer for the word of the one before it, in seconds.
const LONGER: f64 = 10.0;

/// The desk of another node.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct NotifyPeer {
    pub(super) name: String,
    /// It answers, and its engine lives.
    pub(super) there: bool,
    /// What it has told people, as it said last.
    pub(super) told: Vec<ChannelReport>,
    /// So many seconds ago it said that.
    pub(super) ago: f64,
}

/// Whether this node tells people by this way now what was due at `due`. `order`: all nodes, in the
/// order in which they tell.
pub(super) fn is_ours(
    me: &str,
    order: &[String],
    peers: &[NotifyPeer],
    way: &str,
    late: f64,
) -> bool {
    let before: Vec<&String> = order.iter().take_while(|name| *name != me).collect();
    peers.iter().filter(|peer| peer.there).all(|peer| {
        // A node that has no such way tells nobody by it.
        let Some(told) = peer.told.iter().find(|told| told.way == way) else { return true };
        let waits_for_it = before.contains(&&peer.name) && !told.failing && late < LONGER;
        !told.busy && !waits_for_it && told.pause <= peer.ago
    })
}

/// Whether another node may want to tell the same at the same moment: then this one says first that
/// it is about to.
pub(super) fn announces(me: &str, order: &[String], peers: &[NotifyPeer], way: &str) -> bool {
    let mut before = order.iter().take_while(|name| *name != me);
    let has = |peer: &NotifyPeer| peer.there && peer.told.iter().any(|told| told.way == way);
    before.any(|name| peers.iter().any(|peer| peer.name == *name && has(peer)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(name: &str, there: bool, busy: bool, failing: bool) -> NotifyPeer {
        let told = ChannelReport { way: "w".into(), busy, failing, ..ChannelReport::default() };
        NotifyPeer { name: name.into(), there, told: vec![told], ago: 0.0 }
    }

    #[test]
    fn the_first_one_that_is_there_tells_and_the_next_only_if_it_fails() {
        let order = ["pi".to_owned(), "laptop".to_owned()];
        let ours = |me: &str, peer: NotifyPeer, late| is_ours(me, &order, &[peer], "w", late);
        assert!(ours("pi", peer("laptop", true, false, false), 0.0));
        assert!(!ours("pi", peer("laptop", true, true, false), 99.0), "it tells at this moment");
        assert!(!ours("laptop", peer("pi", true, false, false), 0.0));
        assert!(ours("laptop", peer("pi", true, false, false), LONGER), "nothing has come of it");
        assert!(ours("laptop", peer("pi", true, false, true), 0.0), "it does not get through");
        assert!(!ours("laptop", peer("pi", true, true, true), 99.0));
        assert!(ours("laptop", peer("pi", false, true, false), 0.0), "it is gone");
        assert!(ours("laptop", NotifyPeer { told: vec![], ..peer("pi", true, true, true) }, 0.0));
    }
}
