//! Reconciliation of the cluster's retained MQTT topics with the broker.
//!
//! A peer may have overwritten a topic during a partition, and an earlier configuration may have
//! left topics behind.
use super::home_assistant::RetainedTopic;
use std::collections::BTreeMap;

/// Maximum number of received topics that are stored.
const TOPICS_MAX: usize = 2048;

/// The payloads sent and received on one connection.
#[derive(Default)]
pub(super) struct RetainedTopics {
    sent: BTreeMap<String, String>,
    received: BTreeMap<String, String>,
}

impl RetainedTopics {
    /// Stores a message from the broker. An empty payload means that the topic was deleted.
    pub(super) fn receive(&mut self, topic: String, text: String) {
        if self.received.len() < TOPICS_MAX || self.received.contains_key(&topic) {
            self.received.insert(topic, text);
        }
    }

    /// Makes the next update publish everything, after this node has become the publisher.
    pub(super) fn forget_sent(&mut self) {
        self.sent.clear();
    }

    /// Publishes the topics that have changed. `publish` returns whether the message was queued.
    pub(super) fn update(
        &mut self,
        wanted: &[RetainedTopic],
        publish: &dyn Fn(&str, &str) -> bool,
    ) {
        for (topic, text) in wanted {
            if self.sent.get(topic) != Some(text) && publish(topic, text) {
                // The broker's value is unknown until it echoes this one.
                self.received.remove(topic);
                self.sent.insert(topic.clone(), text.clone());
            }
        }
    }

    /// Makes the next `update` republish each wanted topic for which the broker sent a different
    /// payload. Deletes unwanted topics from the broker, unless `spared` returns true for them.
    pub(super) fn repair(
        &mut self,
        wanted: &[RetainedTopic],
        spared: &dyn Fn(&str) -> bool,
        publish: &dyn Fn(&str, &str) -> bool,
    ) {
        let sent = &mut self.sent;
        self.received.retain(|topic, text| {
            let right = wanted.iter().find(|(one, _)| one == topic).map(|(_, text)| text);
            if right != Some(text) {
                sent.remove(topic);
            }
            right.is_some() || !text.is_empty() && (spared(topic) || !publish(topic, ""))
        });
    }
}
