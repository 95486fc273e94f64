//! This node's list of connections, in pages that each fit into a datagram.
use latido_api::tickle::CONNECTIONS_MAX;
use latido_platform::netlink::TcpEnds;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// With IPv6 addresses, a datagram then stays below the smallest MTU of IPv6.
pub(crate) const PAGE_LEN: usize = 25;
pub(crate) const PAGES_MAX: usize = CONNECTIONS_MAX / PAGE_LEN;

/// A part of a list. A connection stays on its page, so only pages with changes are sent again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ListPage {
    /// Grows with each change.
    pub(crate) version: u64,
    pub(crate) connections: Vec<TcpEnds>,
}

/// At most [`CONNECTIONS_MAX`] connections. A newer one never displaces an older one.
#[derive(Default)]
pub(crate) struct ConnectionList {
    pages: Vec<ListPage>,
    members: BTreeSet<TcpEnds>,
}

impl ConnectionList {
    pub(crate) fn pages(&self) -> &[ListPage] {
        &self.pages
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &TcpEnds> {
        self.members.iter()
    }

    pub(crate) fn contains(&self, connection: &TcpEnds) -> bool {
        self.members.contains(connection)
    }

    pub(crate) fn retain(&mut self, keep: impl Fn(&TcpEnds) -> bool) {
        for page in &mut self.pages {
            let before = page.connections.len();
            page.connections.retain(|it| keep(it) || !self.members.remove(it));
            page.version += u64::from(page.connections.len() != before);
        }
    }

    /// Adds those that are new. Returns whether all have found room.
    pub(crate) fn add(&mut self, connections: impl IntoIterator<Item = TcpEnds>) -> bool {
        let mut at = 0;
        for connection in connections {
            if self.members.contains(&connection) {
                continue;
            }
            while self.pages.get(at).is_some_and(|page| page.connections.len() == PAGE_LEN) {
                at += 1;
            }
            if at == PAGES_MAX {
                return false;
            }
            if at == self.pages.len() {
                self.pages.push(ListPage::default());
            }
            self.pages[at].connections.push(connection);
            self.pages[at].version += 1;
            self.members.insert(connection);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connection;

    #[test]
    fn a_full_list_keeps_the_oldest_and_changes_only_the_page_that_had_room() {
        let mut list = ConnectionList::default();
        let first = |count| (0..count).map(|port| connection(1, port));
        assert!(list.add(first(CONNECTIONS_MAX)));
        let (before, newer) = (list.pages().to_vec(), connection(2, 0));
        assert!(!list.add([newer]) && list.add(first(9)));
        assert_eq!(list.pages(), before);

        list.retain(|it| *it != connection(1, 3 * PAGE_LEN));
        assert!(list.add([newer]) && list.contains(&newer));
        let changed = (0..PAGES_MAX).filter(|at| list.pages()[*at].version != before[*at].version);
        assert_eq!((Vec::from_iter(changed), list.all().count()), (vec![3], CONNECTIONS_MAX));
    }
}
