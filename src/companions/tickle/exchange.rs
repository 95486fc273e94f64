//! The protocol by which the nodes keep copies of each other's lists, without I/O.
use crate::list::{ListPage, PAGE_LEN, PAGES_MAX};
use latido_api::tickle::CONNECTIONS_MAX;
use latido_platform::netlink::TcpEnds;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

/// The interval of greetings. They keep stateful firewalls open, which forget after 30 s.
const GREETING: Duration = Duration::from_secs(5);
/// A peer that is silent for this long gets only greetings.
const SILENT_AFTER: Duration = Duration::from_secs(16);
/// The time after which a page that was not confirmed is sent again.
const RESEND: Duration = Duration::from_millis(200);
/// The most unconfirmed pages on their way to one peer. They fit into its socket's buffer.
const WINDOW: usize = 32;
/// How many of a peer's earlier sessions are remembered.
const RETIRED_MAX: usize = 64;

/// The content of a datagram. A later release may append fields and kinds of bodies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ListDatagram {
    /// The random number of the sender's process.
    session: u64,
    /// That of the receiver, which proves that the datagram is no older than that process.
    echo: Option<u64>,
    body: ListBody,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum ListBody {
    Greeting { wants_answer: bool },
    Page { index: usize, page: ListPage },
    Stored { index: usize, version: u64 },
}

/// How far one of our pages has come.
#[derive(Clone, Copy, Default)]
struct PageProgress {
    stored: u64,
    /// When it was sent, unless that has been confirmed.
    sent: Option<Instant>,
}

/// The exchange with one peer.
pub(crate) struct ListExchange {
    own_session: u64,
    session: Option<u64>,
    retired: VecDeque<u64>,
    heard: Option<Instant>,
    greeted: Option<Instant>,
    progress: Vec<PageProgress>,
    /// The copy of the peer's list.
    copy: Vec<ListPage>,
    /// What its earlier sessions had listed, and since when. A node may restart sooner than its
    /// group serves elsewhere.
    orphans: BTreeMap<TcpEnds, Instant>,
}

impl ListExchange {
    pub(crate) fn new(own_session: u64) -> ListExchange {
        ListExchange {
            own_session,
            session: None,
            retired: VecDeque::new(),
            heard: None,
            greeted: None,
            progress: Vec::new(),
            copy: Vec::new(),
            orphans: BTreeMap::new(),
        }
    }

    /// The connections that the peer has, or had.
    pub(crate) fn connections(&self) -> impl Iterator<Item = &TcpEnds> {
        self.copy.iter().flat_map(|page| &page.connections).chain(self.orphans.keys())
    }

    /// Forgets those connections of earlier sessions for which `is_over` holds.
    pub(crate) fn forget_orphans(&mut self, is_over: impl Fn(&TcpEnds, Instant) -> bool) {
        self.orphans.retain(|connection, since| !is_over(connection, *since));
    }

    pub(crate) fn is_answering(&self, now: Instant) -> bool {
        self.heard.is_some_and(|at| now < at + SILENT_AFTER)
    }

    /// Makes the next greeting due, because the peer has a new address.
    pub(crate) fn greet(&mut self) {
        self.greeted = None;
    }

    /// Takes an authenticated datagram, and returns the answer.
    pub(crate) fn receive(&mut self, datagram: ListDatagram, now: Instant) -> Option<ListDatagram> {
        let ListDatagram { session, echo, body } = datagram;
        let own_session = self.own_session;
        let answer = |body| Some(ListDatagram { session: own_session, echo: Some(session), body });
        if self.retired.contains(&session) {
            return None;
        }
        if echo != Some(own_session) {
            return answer(ListBody::Greeting { wants_answer: true });
        }
        if self.session != Some(session) {
            self.begin(session, now);
        }
        self.heard = Some(now);
        match body {
            ListBody::Greeting { wants_answer } => {
                answer(ListBody::Greeting { wants_answer: false }).filter(|_| wants_answer)
            }
            ListBody::Page { index, page } => {
                if index >= PAGES_MAX || page.connections.len() > PAGE_LEN {
                    return None;
                }
                self.copy.resize_with(self.copy.len().max(index + 1), ListPage::default);
                if page.version > self.copy[index].version {
                    self.copy[index] = page;
                }
                answer(ListBody::Stored { index, version: self.copy[index].version })
            }
            ListBody::Stored { index, version } => {
                let progress = self.progress.get_mut(index).filter(|it| version > it.stored)?;
                *progress = PageProgress { stored: version, sent: None };
                None
            }
        }
    }

    fn begin(&mut self, session: u64, now: Instant) {
        self.retired.extend(self.session.replace(session));
        if self.retired.len() > RETIRED_MAX {
            self.retired.pop_front();
        }
        self.progress.clear();
        let listed = std::mem::take(&mut self.copy).into_iter().flat_map(|page| page.connections);
        let room = CONNECTIONS_MAX.saturating_sub(self.orphans.len());
        self.orphans.extend(listed.take(room).map(|connection| (connection, now)));
    }

    /// The datagrams to send now, and when to ask again.
    pub(crate) fn due(&mut self, pages: &[ListPage], now: Instant) -> (Vec<ListDatagram>, Instant) {
        let mut bodies = Vec::new();
        if self.greeted.is_none_or(|at| now >= at + GREETING) {
            self.greeted = Some(now);
            bodies.push(ListBody::Greeting { wants_answer: false });
        }
        let mut next = self.greeted.unwrap_or(now) + GREETING;
        if self.is_answering(now) {
            self.progress.resize(pages.len(), PageProgress::default());
            let is_travelling = |it: &PageProgress| it.sent.is_some_and(|at| now < at + RESEND);
            let mut travelling = self.progress.iter().filter(|it| is_travelling(it)).count();
            for (index, (page, progress)) in pages.iter().zip(&mut self.progress).enumerate() {
                if progress.stored < page.version && !is_travelling(progress) && travelling < WINDOW
                {
                    (progress.sent, travelling) = (Some(now), travelling + 1);
                    bodies.push(ListBody::Page { index, page: page.clone() });
                }
            }
            let sent = self.progress.iter().filter(|it| is_travelling(it)).filter_map(|it| it.sent);
            next = sent.map(|at| at + RESEND).fold(next, Instant::min);
        }
        let datagram = |body| ListDatagram { session: self.own_session, echo: self.session, body };
        (bodies.into_iter().map(datagram).collect(), next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connection;
    use crate::list::ConnectionList;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    /// An owner and a standby, and every datagram that the owner has sent.
    struct Talk {
        list: ConnectionList,
        ends: [ListExchange; 2],
        now: Instant,
        recorded: Vec<ListDatagram>,
    }

    impl Talk {
        fn with(count: usize) -> Talk {
            let mut list = ConnectionList::default();
            list.add((0..count).map(|port| connection(1, port)));
            Talk {
                list,
                ends: [1, 2].map(ListExchange::new),
                now: Instant::now(),
                recorded: vec![],
            }
        }

        fn run(&mut self, seconds: u32, mut is_lost: impl FnMut() -> bool) {
            for _ in 0..seconds * 20 {
                self.now += Duration::from_millis(50);
                for (end, pages) in [self.list.pages(), &[]].into_iter().enumerate() {
                    for datagram in self.ends[end].due(pages, self.now).0 {
                        let (mut from, mut next) = (end, Some(datagram));
                        while let Some(datagram) = next.filter(|_| !is_lost()) {
                            self.recorded.extend((from == 0).then(|| datagram.clone()));
                            from = 1 - from;
                            next = self.ends[from].receive(datagram, self.now);
                        }
                    }
                }
            }
        }

        fn is_copied(&self) -> bool {
            BTreeSet::from_iter(self.ends[1].connections()) == BTreeSet::from_iter(self.list.all())
        }

        fn replay(&mut self) {
            self.recorded.iter().for_each(|it| _ = self.ends[1].receive(it.clone(), self.now));
        }
    }

    #[test]
    fn a_full_list_is_copied_and_then_only_greetings_are_sent() {
        let mut talk = Talk::with(CONNECTIONS_MAX);
        talk.run(2, || false);
        assert!(talk.is_copied());
        talk.recorded.clear();
        talk.run(20, || false);
        assert_eq!(talk.recorded.len(), 4);
    }

    #[test]
    fn a_restarted_standby_gets_the_list_again_and_takes_no_replay() {
        let mut talk = Talk::with(100);
        talk.run(1, || false);
        talk.list.retain(|it| it.remote.port() < 10);
        talk.run(1, || false);
        talk.replay();
        assert!(talk.is_copied());
        talk.ends[1] = ListExchange::new(3);
        talk.replay();
        assert_eq!(talk.ends[1].connections().count(), 0);
        talk.run(1, || false);
        assert!(talk.is_copied());
    }

    #[test]
    fn the_list_of_a_restarted_owner_is_kept_until_it_is_over() {
        let mut talk = Talk::with(100);
        talk.run(1, || false);
        (talk.ends[0], talk.list) = (ListExchange::new(3), ConnectionList::default());
        talk.list.add([connection(2, 1)]);
        talk.run(1, || false);
        assert_eq!(talk.ends[1].connections().count(), 101);
        talk.ends[1].forget_orphans(|_, _| true);
        talk.replay();
        assert!(talk.is_copied());
    }

    proptest! {
        #[test]
        fn the_copy_follows_the_list_despite_losses(losses: Vec<bool>, count in 0..300_usize) {
            let (mut talk, mut losses) = (Talk::with(count), losses.into_iter());
            talk.run(6, || losses.next() == Some(true));
            talk.list.retain(|it| it.remote.port() % 3 == 0);
            talk.list.add((0..count).map(|port| connection(2, port)));
            talk.run(6, || losses.next() == Some(true));
            talk.run(6, || false);
            prop_assert!(talk.is_copied());
        }

        #[test]
        fn no_datagram_exceeds_the_bounds(kind in 0..3_u8, rest: Vec<u8>) {
            let mut exchange = ListExchange::new(1);
            if let Ok(datagram) = postcard::from_bytes(&[&[2, 1, 1, kind], &rest[..]].concat()) {
                exchange.receive(datagram, Instant::now());
            }
            prop_assert!(exchange.copy.len() <= PAGES_MAX);
            prop_assert!(exchange.connections().count() <= PAGE_LEN);
        }
    }
}
