//! Conversion of events to log messages that name the node, link or group, the cause and the
//! remedy.
use super::Notice;
use latido_api::{Level, Names, span_message as span};
use latido_core::io::Event;
use latido_incidents::texts::describe;
use latido_messages::{Message, MessageSource, msg};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::mem::discriminant;

/// A human-readable log line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogMessage {
    /// Severity.
    pub level: Level,
    /// What happened, and what to do about it.
    pub text: String,
    /// The message id and arguments from which `text` was rendered.
    pub message: Option<MessageSource>,
}

impl LogMessage {
    fn new((level, message): (Level, Message)) -> LogMessage {
        LogMessage { level, message: message.source().cloned(), text: message.into() }
    }

    /// The line as a translatable message.
    pub fn says(&self) -> Message {
        Message::from_parts(&self.text, self.message.as_ref())
    }
}

/// The line for one of the core's events.
pub fn event(event: Event, names: &Names) -> LogMessage {
    LogMessage::new(describe(event, names))
}

/// The line for one of the engine's notices.
pub(super) fn notice(notice: Notice, names: &Names) -> LogMessage {
    LogMessage::new(match notice {
        Notice::Core(inner) => describe(inner, names),
        Notice::LinkProblem(link, errno) => {
            let (link, error) = (names.link(link), io::Error::from_raw_os_error(errno));
            (Level::Warning, msg!(event_link_error, link, error))
        }
        Notice::CopyFrom(link, origin) => {
            let (link, sender) = (names.link(link), super::origin(origin));
            (Level::Error, msg!(event_copy_origin, link, cluster = names.cluster, sender))
        }
        Notice::Overslept(by) => (Level::Warning, msg!(event_overslept, time = span(by))),
        Notice::SupervisorGone => (Level::Error, msg!(event_supervisor_gone)),
        Notice::CannotRemember(errno) => {
            let error = io::Error::from_raw_os_error(errno);
            (Level::Error, msg!(event_runtime_dir_error, error))
        }
        Notice::AskedToEnd => (Level::Notice, msg!(event_asked_to_end)),
        Notice::Role(id, role) => {
            (Level::Info, msg!(event_group_role, group = names.group(id), role = role.word()))
        }
    })
}

/// The rate limit key of a notice: its kind and subject.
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
        Notice::LinkProblem(link, _) | Notice::CopyFrom(link, _) => link.hash(&mut source),
        Notice::Overslept(_)
        | Notice::SupervisorGone
        | Notice::CannotRemember(_)
        | Notice::Role(..)
        | Notice::AskedToEnd => {}
    }
    // The highest bit is reserved for other log lines.
    source.finish() >> 1
}

#[cfg(test)]
pub(crate) use tests::samples;

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::id::{GroupId, LinkId, NodeId, Term};
    use latido_core::io::{Doubt, Held, LinkState, Proof, Reason, StopReason, Stranger};
    use latido_core::time::Duration;

    fn names() -> Names {
        Names {
            resources: Vec::new(),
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
    fn sentences_name_the_subject_the_cause_and_the_fix() {
        let (group, link) = (GroupId::default(), LinkId::new(1).expect("in range"));
        let term = Term { count: 4, node: node(1) };
        let cases = [
            (
                Event::NodeDead(node(0), Duration::from_millis(1040)),
                Level::Error,
                "node debian is dead: no heartbeat on any link for 1.04 s; check its power and \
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
                "link /dev/ttyUSB0 to debian works one way only: check its cable and firewalls; \
                 if several links are affected, check the order of the links in both \
                 configurations",
            ),
            (
                Event::Stopping(group, StopReason::Rival(node(0))),
                Level::Notice,
                "group ftp: stopping here: node debian owns it with a higher term",
            ),
        ];
        for (input, level, text) in cases {
            let line = event(input, &names());
            assert_eq!((line.level, line.text.as_str()), (level, text));
        }
    }

    /// One event of each kind, with each payload variant.
    pub(crate) fn samples() -> Vec<Event> {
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
            let LogMessage { level, text, .. } = event(one, &names());
            format!("{level:?}: {text}\n")
        };
        let logged: String = samples().into_iter().map(line).collect();
        let path = latido_testing::repository("src/daemon/node/logging/sentences.txt");
        let released = std::fs::read_to_string(path).unwrap();
        assert_eq!(logged, released, "alerts of others look for these words");
    }

    #[test]
    fn every_kind_of_record_is_one_that_is_documented() {
        let mut builder = latido_incidents::RecordBuilder::default();
        let records =
            samples().into_iter().filter_map(|it| builder.of(it, Default::default(), &names()));
        for record in records {
            let mut events = latido_api::history::EVENTS.iter();
            assert!(events.any(|(name, _)| *name == record.event), "{}", record.event);
        }
    }

    #[test]
    fn each_thing_that_happens_is_a_source_of_its_own_for_the_rate_limit() {
        let source = |event| source(Notice::Core(event));
        let (debian, pi, link) = (node(0), node(1), LinkId::default());
        assert_ne!(source(Event::NodeAlive(debian)), source(Event::NodeAlive(pi)));
        assert_ne!(source(Event::NodeAlive(debian)), source(Event::NodeLeft(debian)));
        assert_ne!(source(Event::LinkUp(link)), source(Event::NodeAlive(debian)));
        // Duration and state do not affect the key.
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
    fn events_that_need_an_administrator_have_a_fix() {
        let group = GroupId::default();
        for (input, fix) in [
            (Event::StopFailed(group, false), "latido failback --group ftp"),
            (Event::StopFailed(group, true), "stop it manually"),
            (Event::StartFailed(group), "latido resource clear ftp"),
            (Event::ConfigurationDiffers(node(0)), "latido reload"),
            (Event::Clone(node(0)), "stop one of them"),
        ] {
            let sentence = event(input, &names());
            assert_eq!(sentence.level, Level::Error);
            assert!(sentence.text.contains(fix), "{}", sentence.text);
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
            (0, "0 s"),
            (380, "380 µs"),
            (1_250, "1.2 ms"),
            (31_000, "31 ms"),
            (1_250_000, "1.25 s"),
            (59_000_000, "59 s"),
            (600_000_000, "10 min"),
            (11_520_000_000, "3 h 12 min"),
            (864_000_000_000, "10 days"),
        ] {
            assert_eq!(latido_api::span(Duration::from_micros(us)), text);
        }
    }
}
