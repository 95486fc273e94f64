//! Events as English sentences: which node, link and group, why, and what to do about it.
use super::{Notice, groups, keys, local_node, nodes};
use latido_api::{Level, Names, span};
use latido_core::io::Event;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::mem::discriminant;

/// A line for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogMessage {
    /// How much it matters.
    pub level: Level,
    /// What happened, and what to do if somebody has to.
    pub text: String,
}

pub(super) fn say(level: Level, text: impl Into<String>) -> LogMessage {
    LogMessage { level, text: text.into() }
}

/// The sentence for one of the core's events. They stand in the order of their subjects.
pub fn event(event: Event, names: &Names) -> LogMessage {
    use Level::{Info, Notice, Warning};
    let (node, voter) = (|id| names.node(id), |id| names.voter(id));
    let (link, group, term) = (|id| names.link(id), |id| names.group(id), |term| names.term(term));
    match event {
        // A node, or a witness.
        Event::NodeSeen(id) => {
            say(Info, format!("{} is heard, but does not hear us yet", voter(id)))
        }
        Event::NodeAlive(id) => say(Notice, format!("{} is alive", voter(id))),
        Event::NodeLate(id, silence) => nodes::late(&voter(id), silence),
        Event::NodeDead(id, silence) => nodes::dead(&voter(id), silence),
        Event::NodeDeaf(id) => nodes::deaf(&voter(id)),
        Event::NodeLeft(id) => {
            say(Notice, format!("node {} said goodbye: it owns nothing now", node(id)))
        }
        Event::NodeRestarted(id) => {
            say(Notice, format!("node {}: its daemon was restarted", node(id)))
        }
        Event::ConfigurationDiffers(id) => nodes::configuration_differs(node(id)),
        Event::ConfigurationAgrees(id) => {
            say(Notice, format!("the configuration of node {} agrees with ours", node(id)))
        }
        Event::PeerKey(id, key) => {
            say(Notice, format!("{} seals its frames with key {key} from now on", voter(id)))
        }
        Event::Unsealed(id, on) => nodes::unsealed(node(id), link(on)),
        Event::Twins(id) => nodes::twins(node(id)),
        Event::Fencing(id) => nodes::fencing(node(id)),
        Event::FenceWaits(id, delay) => nodes::fence_waits(node(id), delay),
        Event::FenceFailed(id) => nodes::fence_failed(node(id)),
        Event::FenceUnseen(id) => nodes::fence_unseen(node(id)),
        Event::FenceLate(id) => nodes::fence_late(node(id)),
        Event::Proven(id, proof) => nodes::proven(node(id), proof),
        Event::Refuted(id, proof) => nodes::refuted(node(id), proof),
        // One link to one node.
        Event::PeerLink(id, on, state) => nodes::link(node(id), link(on), state),
        // One of this node's links.
        Event::LinkUp(id) => say(Notice, format!("link {} is open", link(id))),
        Event::LinkDown(id) => local_node::link_down(link(id)),
        Event::HungUp(id) => local_node::hung_up(link(id)),
        Event::CarrierLost(id) => local_node::carrier_lost(link(id)),
        Event::OtherCluster(id, stranger) => keys::heard(link(id), stranger, names),
        // A group.
        Event::Claim(id, term, reason) => groups::claimed(group(id), term, reason, names),
        Event::ClaimWithdrawn(id) => groups::claim_withdrawn(group(id)),
        Event::Starting(id, _) => say(Info, format!("group {}: starting here", group(id))),
        Event::Running(id, of) => {
            say(Notice, format!("group {}: running here, {}", group(id), term(of)))
        }
        Event::Adopted(id, of) => groups::adopted(group(id), &term(of)),
        Event::Completing(id, of) => groups::completing(group(id), &term(of)),
        Event::Stopping(id, reason) => groups::stopping(group(id), reason, names),
        Event::Released(id) => {
            say(Notice, format!("group {}: stopped here and released", group(id)))
        }
        Event::ByHand(id, stopped) => groups::by_hand(group(id), stopped),
        Event::StartFailed(id) => groups::start_failed(group(id)),
        Event::StopFailed(id, released) => groups::stop_failed(group(id), released),
        Event::Reset(id) => groups::reset(group(id)),
        Event::SwitchoverRefused(id, to) => groups::switchover_refused(group(id), node(to)),
        Event::NobodyAble(id) => groups::nobody_able(group(id)),
        Event::HeldBack(id, from, doubt) => groups::held_back(group(id), node(from), doubt),
        Event::Rival(id, by, term, held) => groups::rival(group(id), by, term, held, names),
        // This node itself.
        Event::Ready => say(Notice, "ready: from now on this node claims groups"),
        Event::InForce => local_node::in_force(),
        Event::Stalled(by) => local_node::stalled(by),
        Event::NotRemembered => local_node::not_remembered(),
        Event::Clone(told_by) => local_node::cloned(node(told_by)),
        Event::Namesake(me) => local_node::namesake(node(me)),
        Event::Lost(count) => say(Warning, format!("{count} events were lost: too many at once")),
    }
}

/// The sentence for one of the engine's notices.
pub(super) fn notice(notice: Notice, names: &Names) -> LogMessage {
    match notice {
        Notice::Core(inner) => event(inner, names),
        Notice::LinkTrouble(link, errno) => say(
            Level::Warning,
            format!(
                "link {}: {}; it is tried again and again",
                names.link(link),
                std::io::Error::from_raw_os_error(errno)
            ),
        ),
        Notice::CopyFrom(link, origin) => {
            let sender = super::origin(origin);
            say(
                Level::Error,
                format!(
                    "link {}: the frames of the other cluster that is called \"{}\", too, come \
                     from {}",
                    names.link(link),
                    names.cluster,
                    sender.as_deref().unwrap_or("an unknown machine")
                ),
            )
        }
        Notice::Overslept(by) => say(
            Level::Warning,
            format!("the engine woke {} too late: the machine is overloaded or paused", span(by)),
        ),
        Notice::SupervisorGone => say(
            Level::Error,
            "the supervisor is gone: what runs here goes on, but nobody starts the engine again if \
             it dies; `latido stop`, then start the service again at a quiet moment. (A service \
             manager ends all of it now, and starts the service anew.)",
        ),
        Notice::CannotRemember(errno) => say(
            Level::Error,
            format!(
                "cannot write to the runtime directory: {}; make room there",
                std::io::Error::from_raw_os_error(errno)
            ),
        ),
        Notice::AskedToEnd => say(Level::Notice, "asked to end: handing over and releasing"),
    }
}

/// What a notice is about, for the rate limit: the same kind about the same thing.
pub(super) fn source(notice: Notice) -> u64 {
    let mut source = DefaultHasher::new();
    discriminant(&notice).hash(&mut source);
    match notice {
        Notice::Core(event) => {
            discriminant(&event).hash(&mut source);
            event.subject().hash(&mut source);
            if let Event::HeldBack(_, _, doubt) = event {
                discriminant(&doubt).hash(&mut source);
            }
        }
        Notice::LinkTrouble(link, _) | Notice::CopyFrom(link, _) => link.hash(&mut source),
        Notice::Overslept(_)
        | Notice::SupervisorGone
        | Notice::CannotRemember(_)
        | Notice::AskedToEnd => {}
    }
    // The highest bit is that of other lines.
    source.finish() >> 1
}

#[cfg(test)]
pub(super) use tests::samples;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::{GroupId, LinkId, NodeId, Term};
    use latido_core::io::{Doubt, Held, LinkState, Proof, Reason, StopReason, Stranger};
    use latido_core::time::Duration;

    fn names() -> Names {
        Names {
            cluster: String::new(),
            nodes: vec!["debian".into(), "pi".into()],
            links: vec!["eth0 broadcast".into(), "/dev/ttyUSB0".into()],
            groups: vec!["ftp".into()],
            witnesses: vec!["pico".into()],
        }
    }

    fn node(index: usize) -> NodeId {
        NodeId::new(index).expect("in range")
    }

    #[test]
    fn sentences_name_who_why_and_the_cure() {
        let (group, link) = (GroupId::default(), LinkId::new(1).expect("in range"));
        let term = Term { count: 4, node: node(1) };
        let cases = [
            (
                Event::NodeDead(node(0), Duration::from_millis(1040)),
                Level::Error,
                "node debian is dead: silent on every link for 1.04 s; look at its power and its \
                 cables",
            ),
            (
                Event::Claim(group, term, Reason::OwnerDead(node(0))),
                Level::Notice,
                "group ftp: claimed by this node, term 4/pi: its owner debian is dead",
            ),
            (
                Event::PeerLink(node(0), link, LinkState::OneWay),
                Level::Warning,
                "link /dev/ttyUSB0 to debian works one way only: look at its cable and firewalls; \
                 if several do at once, at the order of the links in both configurations",
            ),
            (
                Event::Stopping(group, StopReason::Rival(node(0))),
                Level::Notice,
                "group ftp: stopping here: node debian owns it by a higher term",
            ),
        ];
        for (input, level, text) in cases {
            assert_eq!(event(input, &names()), say(level, text));
        }
    }

    /// One event of each kind, and of each kind of what they carry.
    pub(in super::super) fn samples() -> Vec<Event> {
        let (peer, me, group) = (node(0), node(1), GroupId::default());
        let witness = latido_core::Config::witness(0).expect("the first");
        let (link, serial) = (LinkId::default(), LinkId::new(1).expect("in range"));
        let (term, by) = (Term { count: 4, node: me }, Duration::from_millis(1040));
        let held = Held { ours: by, theirs: Duration::from_millis(20) };
        let stranger = Stranger { node: peer, tag: 7, ..Stranger::default() };
        let mut all = vec![
            Event::NodeSeen(peer),
            Event::NodeAlive(witness),
            Event::NodeLate(peer, by),
            Event::NodeDead(peer, by),
            Event::NodeDeaf(peer),
            Event::NodeLeft(peer),
            Event::NodeRestarted(peer),
            Event::ConfigurationDiffers(peer),
            Event::ConfigurationAgrees(peer),
            Event::PeerKey(witness, 2),
            Event::Unsealed(peer, serial),
            Event::Twins(peer),
            Event::Fencing(peer),
            Event::FenceWaits(peer, by),
            Event::FenceFailed(peer),
            Event::FenceUnseen(peer),
            Event::FenceLate(peer),
            Event::LinkUp(link),
            Event::LinkDown(link),
            Event::HungUp(serial),
            Event::CarrierLost(link),
            Event::OtherCluster(link, stranger),
            Event::ClaimWithdrawn(group),
            Event::Starting(group, term),
            Event::Running(group, term),
            Event::Adopted(group, term),
            Event::Completing(group, term),
            Event::Released(group),
            Event::ByHand(group, true),
            Event::ByHand(group, false),
            Event::StartFailed(group),
            Event::StopFailed(group, true),
            Event::StopFailed(group, false),
            Event::Reset(group),
            Event::NobodyAble(group),
            Event::SwitchoverRefused(group, peer),
            Event::Rival(group, peer, term, held),
            Event::Ready,
            Event::InForce,
            Event::Stalled(by),
            Event::NotRemembered,
            Event::Clone(peer),
            Event::Namesake(me),
            Event::Lost(3),
        ];
        let states = [LinkState::Up, LinkState::OneWay, LinkState::Down];
        all.extend(states.map(|state| Event::PeerLink(peer, link, state)));
        let proofs = [Proof::Fence, Proof::Goodbye, Proof::Word];
        all.extend(proofs.map(|proof| Event::Proven(peer, proof)));
        all.extend(proofs.map(|proof| Event::Refuted(peer, proof)));
        let reasons = [Reason::Free, Reason::OwnerDead(peer), Reason::HandedOver];
        all.extend(reasons.map(|reason| Event::Claim(group, term, reason)));
        let doubts =
            [Doubt::Answers, Doubt::Beats, Doubt::References(0, 0), Doubt::References(1, 2)];
        all.extend(doubts.map(|doubt| Event::HeldBack(group, peer, doubt)));
        let reasons = [
            StopReason::LeaseOver,
            StopReason::Rival(peer),
            StopReason::Connected,
            StopReason::HandOver,
            StopReason::StartFailed,
            StopReason::Leftover,
            StopReason::Shutdown,
            StopReason::Again,
            StopReason::ByHand,
            StopReason::Contested,
        ];
        all.extend(reasons.map(|reason| Event::Stopping(group, reason)));
        all
    }

    #[test]
    fn every_event_has_the_words_that_were_released() {
        let line = |one| {
            let LogMessage { level, text } = event(one, &names());
            format!("{level:?}: {text}\n")
        };
        let told: String = samples().into_iter().map(line).collect();
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/logging/sentences.txt");
        let released = std::fs::read_to_string(path).expect(path);
        assert_eq!(told, released, "alerts of others look for these words");
    }

    #[test]
    fn each_thing_that_happens_is_a_source_of_its_own_for_the_rate_limit() {
        let source = |event| source(Notice::Core(event));
        let (debian, pi, link) = (node(0), node(1), LinkId::default());
        assert_ne!(source(Event::NodeAlive(debian)), source(Event::NodeAlive(pi)));
        assert_ne!(source(Event::NodeAlive(debian)), source(Event::NodeLeft(debian)));
        assert_ne!(source(Event::LinkUp(link)), source(Event::NodeAlive(debian)));
        // How long, and in which state, is no other thing.
        let late = |ms| Event::NodeLate(debian, Duration::from_millis(ms));
        assert_eq!(source(late(1)), source(late(2)));
        let path = |state| Event::PeerLink(debian, link, state);
        assert_eq!(source(path(LinkState::Up)), source(path(LinkState::Down)));
        let held = |doubt| Event::HeldBack(GroupId::default(), debian, doubt);
        assert_ne!(source(held(Doubt::Answers)), source(held(Doubt::Beats)));
        assert_eq!(source(held(Doubt::References(1, 2))), source(held(Doubt::References(0, 2))));
        assert_ne!(source(Event::Ready), super::source(Notice::AskedToEnd));
    }

    #[test]
    fn what_needs_a_human_says_what_to_do() {
        let group = GroupId::default();
        for (input, cure) in [
            (Event::StopFailed(group, false), "latido failback --group ftp"),
            (Event::StopFailed(group, true), "stop it by hand"),
            (Event::StartFailed(group), "latido failback --group ftp"),
            (Event::ConfigurationDiffers(node(0)), "latido reload"),
            (Event::Clone(node(0)), "stop one of them"),
        ] {
            let sentence = event(input, &names());
            assert_eq!(sentence.level, Level::Error);
            assert!(sentence.text.contains(cure), "{}", sentence.text);
        }
    }

    #[test]
    fn a_witness_is_called_by_its_name() {
        let first = latido_core::Config::witness(0).expect("the first");
        assert_eq!(names().node(first), "pico");
        let dead = event(Event::NodeDead(first, Duration::from_millis(1040)), &names());
        assert!(dead.text.starts_with("witness pico is dead"), "{}", dead.text);
        let second = latido_core::Config::witness(1).expect("the second");
        assert_eq!(names().node(second), "an unknown node");
    }

    #[test]
    fn names_past_the_tables_are_no_panic() {
        let far = GroupId::new(31).expect("in range");
        assert!(event(Event::Released(far), &names()).text.contains("an unknown group"));
    }

    #[test]
    fn spans_read_naturally() {
        for (us, text) in [
            (0, "0 µs"),
            (380, "380 µs"),
            (1_250, "1.2 ms"),
            (31_000, "31 ms"),
            (1_250_000, "1.25 s"),
            (59_000_000, "59 s"),
            (600_000_000, "10 min"),
            (11_520_000_000, "3 h 12 min"),
            (864_000_000_000, "10 days"),
        ] {
            assert_eq!(span(Duration::from_micros(us)), text);
        }
    }
}
