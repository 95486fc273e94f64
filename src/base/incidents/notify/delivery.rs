//! The results of attempts to deliver, and the retries that follow from them.
use super::{Notifier, NotifyChannel};
use latido_messages::{Message, msg};

/// Seconds before each retry after a temporary failure. The last value repeats.
const RETRY_DELAYS: [f64; 5] = [5.0, 10.0, 20.0, 40.0, 60.0];
/// Seconds before each retry after a refusal, which needs a fix by an administrator.
const REFUSED_RETRY_DELAYS: [f64; 4] = [30.0, 60.0, 300.0, 900.0];
/// Seconds of temporary failures after which a channel is reported as failing.
const REPORT_AFTER: f64 = 300.0;

/// The result of one attempt.
#[derive(Clone, Debug, PartialEq)]
pub enum DeliveryOutcome {
    /// Every recipient has got the message.
    Sent,
    /// Some have not. It is not repeated, or the others would get it twice.
    Partly(Message),
    /// A failure that an administrator must fix.
    Refused(Message),
    /// A temporary failure, with the seconds for which the server asks us to wait.
    Later(Message, f64),
}

impl DeliveryOutcome {
    /// Whether at least one recipient got the message.
    pub fn is_sent(&self) -> bool {
        matches!(self, Self::Sent | Self::Partly(_))
    }
}

impl Notifier {
    /// Shortens the pauses after temporary failures, because a link of this node has come up.
    pub(super) fn note_new_link(&mut self, now: f64) {
        for delivery in self.ledger.deliveries.values_mut().filter(|it| it.is_temporary) {
            let soon = delivery.paused_until.max(now + RETRY_DELAYS[0]);
            (delivery.failures, delivery.next) = (0, delivery.next.min(soon));
        }
    }

    /// Updates the retry state. Returns the cause and text of an event to record, if the channel
    /// starts or stops failing.
    pub fn note_outcome(
        &mut self,
        channel: &NotifyChannel,
        outcome: DeliveryOutcome,
        now: f64,
    ) -> Option<(&'static str, Message)> {
        let delivery = self.ledger.deliveries.entry(channel.id.clone()).or_default();
        // Save the failure, because it keeps undelivered incidents from being pruned.
        self.is_unsaved |= delivery.failing.is_some() == outcome.is_sent();
        if outcome.is_sent() {
            (delivery.failures, delivery.failing, delivery.next) = (0, None, 0.0);
        }
        delivery.is_temporary = matches!(outcome, DeliveryOutcome::Later(..));
        let mut fail = |why: Message, pauses: &[f64], asked: f64| {
            let at = (delivery.failures as usize).min(pauses.len() - 1);
            delivery.failures = delivery.failures.saturating_add(1);
            (delivery.next, delivery.paused_until) = (now + pauses[at].max(asked), now + asked);
            let since = delivery.failing.as_ref().map_or(now, |(since, _)| *since);
            (delivery.failing, delivery.why) = (Some((since, why.to_string())), why);
            now + asked - since
        };
        let must_report = match outcome {
            DeliveryOutcome::Sent => std::mem::take(&mut delivery.reported),
            DeliveryOutcome::Partly(why) => {
                let is_new = !delivery.reported || delivery.why != why;
                (delivery.why, delivery.reported) = (why, true);
                is_new
            }
            DeliveryOutcome::Refused(why) => {
                fail(why, &REFUSED_RETRY_DELAYS, 0.0);
                !std::mem::replace(&mut delivery.reported, true)
            }
            DeliveryOutcome::Later(why, asked) => {
                fail(why, &RETRY_DELAYS, asked) >= REPORT_AFTER
                    && !std::mem::replace(&mut delivery.reported, true)
            }
        };
        must_report.then(|| {
            let wrong = self.channels.iter().filter_map(|channel| {
                let delivery = self.ledger.deliveries.get(&channel.id).filter(|it| it.reported)?;
                Some(msg!(labelled, label = channel.label, text = delivery.why))
            });
            let why = Message::join(wrong, "; ");
            match why.is_empty() {
                true => ("working", msg!(notify_works_again, channel = channel.label)),
                false => ("failing", msg!(notify_failing, why)),
            }
        })
    }
}
