//! The administrator's phone.
use latido_config::{Notify, NotifyMethod};
use latido_incidents::notify::NotifyChannel;
use latido_messages::{Argument, Message, Template, ids};
use std::time::Duration;

/// What a notification has said about one incident. Times are true ones, in µs.
#[derive(Clone, Debug)]
pub(super) struct PhoneLine {
    pub(super) sender: usize,
    /// When it was written.
    pub(super) at: u64,
    pub(super) subject: String,
    pub(super) began: u64,
    pub(super) ended: Option<u64>,
    pub(super) is_outage: bool,
    pub(super) taken_over: Vec<String>,
    pub(super) headline: Message,
}

/// Everything that has arrived, in that order.
pub(super) type SimPhone = Vec<PhoneLine>;

/// A channel with the default settings.
pub(super) fn channel() -> NotifyChannel {
    let notify = Notify {
        way: NotifyMethod::Exec { command: Vec::new() },
        events: Vec::new(),
        groups: Vec::new(),
        gather: Duration::from_secs(5),
        quiet: None,
        repeat: Some(std::time::Duration::ZERO),
        over: true,
        language: "en".into(),
    };
    NotifyChannel { id: "phone".into(), label: "phone".into(), notify }
}

impl PhoneLine {
    /// Whether it is about a node, and says that another one has taken this group.
    pub(super) fn notifies_takeover_of(&self, group: &String) -> bool {
        let has_moved = || self.claims(&[ids::notify_runs_now]).iter().any(|it| it.mentions(group));
        self.taken_over.contains(group) || self.subject.starts_with("node:") && has_moved()
    }

    /// The parts of the headline that have one of these ids.
    pub(super) fn claims(&self, ids: &[Template]) -> Vec<Message> {
        let (mut found, mut rest) =
            (Vec::new(), vec![Argument::Message(Box::new(self.headline.clone()))]);
        while let Some(argument) = rest.pop() {
            match argument {
                Argument::Message(message) => {
                    rest.extend(message.arguments().map(|(_, inner)| inner.clone()));
                    found.extend(ids.iter().any(|id| message.is(*id)).then_some(*message));
                }
                Argument::List(all) => rest.extend(all),
                _ => {}
            }
        }
        found
    }
}
