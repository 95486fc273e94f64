//! The MQTT topics for Home Assistant: one device for the cluster, with its groups and nodes.
//! <https://www.home-assistant.io/integrations/mqtt/>
use latido_api::health::HealthState;
use latido_api::report::Report;
use latido_config::Mqtt;
use latido_messages::Language;
use serde_json::{Value, json};

/// A topic and its payload.
pub(super) type RetainedTopic = (String, String);

/// The MQTT topics of a cluster.
pub(super) struct Topics<'a> {
    mqtt: &'a Mqtt,
    cluster: &'a str,
    /// The common prefix.
    base: String,
}

/// Makes a name safe as a topic level, in which `+`, `#` and `/` are special.
pub(super) fn part(name: &str) -> String {
    let fits = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let mut part: String = name.chars().map(|c| if fits(c) { c } else { '_' }).collect();
    if part != name {
        // Keep different names distinct.
        part.push_str(&format!("_{}", &latido_incidents::notify::digest(name)[..6]));
    }
    part
}

impl<'a> Topics<'a> {
    pub(super) fn new(mqtt: &'a Mqtt, cluster: &'a str) -> Topics<'a> {
        let base = format!("{}/{}", mqtt.topic.trim_matches('/'), part(cluster));
        Topics { mqtt, cluster, base }
    }

    /// The availability topic of a node's web companion.
    pub(super) fn available(&self, node: &str) -> String {
        format!("{}/available/{}", self.base, part(node))
    }

    /// The topic for notifications.
    pub(super) fn message(&self) -> String {
        format!("{}/message", self.base)
    }

    /// Filters for all retained topics that this cluster may ever have written, and for no others.
    pub(super) fn filters(&self) -> Vec<String> {
        let own = "problem problems available/+ node/+ group/+/node group/+/running \
                   group/+/health group/+/health/details";
        let mut all: Vec<String> = own.split(' ').map(|it| format!("{}/{it}", self.base)).collect();
        let (discovery, cluster) = (self.mqtt.discovery.trim_matches('/'), part(self.cluster));
        for kind in ["sensor", "binary_sensor"].iter().filter(|_| !discovery.is_empty()) {
            all.push(format!("{discovery}/{kind}/latido_{cluster}/+/config"));
        }
        all
    }

    /// The discovery messages for Home Assistant. Empty if discovery is disabled.
    pub(super) fn discovery(&self, nodes: &[String], report: &Report) -> Vec<RetainedTopic> {
        if self.mqtt.discovery.is_empty() {
            return Vec::new();
        }
        let available = |node: &String| json!({ "topic": self.available(node) });
        let available: Vec<Value> = nodes.iter().map(available).collect();
        let cluster = part(self.cluster);
        let device = json!({
            "identifiers": [format!("latido_{cluster}")],
            "name": format!("Latido {}", self.cluster),
            "manufacturer": "Latido",
            "model": "cluster",
            "sw_version": report.version,
        });
        let one = |kind: &str, object: String, name: &str, more: Value| {
            let mut entity = json!({
                "name": name,
                "unique_id": format!("latido_{cluster}_{object}"),
                "availability": available,
                "availability_mode": "any",
                "device": device,
            });
            if let (Some(entity), Value::Object(more)) = (entity.as_object_mut(), more) {
                entity.extend(more);
            }
            let discovery = self.mqtt.discovery.trim_matches('/');
            (format!("{discovery}/{kind}/latido_{cluster}/{object}/config"), entity.to_string())
        };
        let mut all = vec![one(
            "binary_sensor",
            "problem".to_owned(),
            "Problem",
            json!({
                "device_class": "problem",
                "state_topic": format!("{}/problem", self.base),
                "json_attributes_topic": format!("{}/problems", self.base),
            }),
        )];
        for node in nodes {
            let topic = format!("{}/node/{}", self.base, part(node));
            let more = json!({ "device_class": "connectivity", "state_topic": topic });
            all.push(one("binary_sensor", format!("node_{}", part(node)), node, more));
        }
        for group in &report.groups {
            let (name, id) = (&group.name, part(&group.name));
            let topic = format!("{}/group/{id}", self.base);
            let more = json!({ "state_topic": format!("{topic}/node"), "icon": "mdi:server" });
            all.push(one("sensor", format!("group_{id}"), &format!("{name} runs on"), more));
            let more =
                json!({ "device_class": "running", "state_topic": format!("{topic}/running") });
            all.push(one("binary_sensor", format!("group_{id}_running"), name, more));
            let more = json!({
                "state_topic": format!("{topic}/health"),
                "json_attributes_topic": format!("{topic}/health/details"),
                "icon": "mdi:heart-pulse",
            });
            all.push(one("sensor", format!("health_{id}"), &format!("{name} health"), more));
        }
        all
    }

    /// The current values of the state topics.
    pub(super) fn states(&self, report: &Report, language: Language) -> Vec<RetainedTopic> {
        let on = |on: bool| if on { "ON" } else { "OFF" }.to_owned();
        let base = &self.base;
        let mut all = vec![
            (format!("{base}/problem"), on(!report.problems.is_empty())),
            (format!("{base}/problems"), json!({ "problems": report.problems }).to_string()),
        ];
        let heard = |name: &str| {
            let node = report.nodes.iter().find(|node| node.name == name);
            node.is_some_and(|node| node.me || node.is_heard())
        };
        for node in &report.nodes {
            all.push((format!("{base}/node/{}", part(&node.name)), on(heard(&node.name))));
        }
        for group in &report.groups {
            let health = &group.health;
            let owner = group.owner.as_deref().filter(|owner| heard(owner));
            let topic = format!("{base}/group/{}", part(&group.name));
            all.push((format!("{topic}/node"), owner.unwrap_or("nobody").to_owned()));
            all.push((format!("{topic}/running"), on(health.state == HealthState::Serving)));
            let why = report.messages.get(&health.why).render(language);
            let details = json!({ "reason": health.reason, "why": why, "planned": health.planned });
            all.push((format!("{topic}/health/details"), details.to_string()));
            all.push((format!("{topic}/health"), health.state.to_string()));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_that_runs_and_fails_is_not_served() {
        let mqtt = Mqtt {
            broker: String::new(),
            tls: false,
            login: None,
            ca: None,
            topic: "latido".into(),
            discovery: String::new(),
        };
        for (state, running) in [("serving", "ON"), ("failing", "OFF"), ("starting", "OFF")] {
            let health = json!({ "state": state, "reason": "check" });
            let web = json!({ "name": "web", "owner": "pi", "state": "running", "health": health });
            let report = json!({ "nodes": [{ "name": "pi", "me": true }], "groups": [web] });
            let report: Report = serde_json::from_value(report).expect("a report");
            let all = Topics::new(&mqtt, "home").states(&report, Language::English);
            let all = std::collections::BTreeMap::from_iter(all);
            let topic = |name: &str| all[&format!("latido/home/group/web/{name}")].as_str();
            assert_eq!(["node", "running", "health"].map(topic), ["pi", running, state]);
            assert!(topic("health/details").contains(r#""reason":"check""#));
        }
    }

    #[test]
    fn topic_names_are_escaped_and_stay_distinct() {
        assert_eq!(part("web-1"), "web-1");
        let odd = ["a/b", "a+b", "a#b", "a b", "ä"].map(part);
        assert!(odd.iter().all(|one| !one.contains(['/', '+', '#', ' '])), "{odd:?}");
        assert_ne!(odd[0], odd[1]);
    }
}
