//! The retained MQTT topics of a cluster: what they should hold, and what the broker says they do.
//!
//! What this node has published need not be there any more: another node may have written over it
//! while the two were separated, and an earlier configuration may have left topics behind.
use super::home_assistant::RetainedTopic;
use std::collections::BTreeMap;

/// More topics than these are not remembered, whatever the broker sends.
const TOPICS_MAX: usize = 2048;

/// One session with the broker.
#[derive(Default)]
pub(super) struct RetainedTopics {
    sent: BTreeMap<String, String>,
    heard: BTreeMap<String, String>,
}

impl RetainedTopics {
    /// The broker has sent this. An empty text deletes a topic.
    pub(super) fn hear(&mut self, topic: String, text: String) {
        if self.heard.len() < TOPICS_MAX || self.heard.contains_key(&topic) {
            self.heard.insert(topic, text);
        }
    }

    /// Another node publishes from now on.
    pub(super) fn forget_sent(&mut self) {
        self.sent.clear();
    }

    /// Publishes what has changed. `publish` says whether the message was queued.
    pub(super) fn update(
        &mut self,
        wanted: &[RetainedTopic],
        publish: &dyn Fn(&str, &str) -> bool,
    ) {
        for (topic, text) in wanted {
            if self.sent.get(topic) != Some(text) && publish(topic, text) {
                // Until its echo comes, nothing else is known of it.
                self.heard.remove(topic);
                self.sent.insert(topic.clone(), text.clone());
            }
        }
    }

    /// Has the next update correct the topics that hold something else, and deletes those that are
    /// neither wanted nor `spared`.
    pub(super) fn repair(
        &mut self,
        wanted: &[RetainedTopic],
        spared: &dyn Fn(&str) -> bool,
        publish: &dyn Fn(&str, &str) -> bool,
    ) {
        let sent = &mut self.sent;
        self.heard.retain(|topic, text| {
            let right = wanted.iter().find(|(one, _)| one == topic).map(|(_, text)| text);
            if right != Some(text) {
                sent.remove(topic);
            }
            right.is_some() || !text.is_empty() && (spared(topic) || !publish(topic, ""))
        });
    }
}
