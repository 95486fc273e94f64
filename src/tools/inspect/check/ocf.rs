//! Checks of the configuration against the metadata of this machine's OCF agents: unknown and
//! missing parameters, and timeouts that are too short.
use crate::Finding;
use latido_config::{NodeConfig, Ocf, Resource, ResourceSpec, format_duration, suggest};
use std::time::Duration;

/// Parameters valid for every agent: those that `ocf-shellfuncs` reads or Pacemaker passes to
/// `monitor`.
const COMMON: [&str; 4] = ["OCF_CHECK_LEVEL", "trace_ra", "trace_dir", "trace_file"];

/// An agent's metadata.
#[derive(Debug, Default, PartialEq, Eq)]
struct AgentMetadata {
    /// The agent's parameters, and whether each is required.
    params: Vec<(String, bool)>,
    /// The agent's actions and their recommended timeouts.
    actions: Vec<(String, Option<Duration>)>,
}

/// Warnings about the OCF agents of a configuration.
pub(super) fn check(config: &NodeConfig) -> Vec<Finding> {
    let mut found = Vec::new();
    for resource in config.groups.iter().flat_map(|group| &group.resources) {
        if let ResourceSpec::Ocf(ocf) = &resource.kind
            // A missing agent has already been reported.
            && let Some(text) = latido_resource::described(ocf)
        {
            found.extend(compare(resource, ocf, &AgentMetadata::read(&text)));
        }
    }
    found
}

fn compare(resource: &Resource, ocf: &Ocf, agent: &AgentMetadata) -> Vec<Finding> {
    let title = ocf.title();
    let mut found = Vec::new();
    let known = || agent.params.iter().map(|(name, _)| name.as_str());
    // No parameters at all means that the metadata could not be parsed.
    for (name, _) in ocf.params.iter().filter(|_| !agent.params.is_empty()) {
        if known().any(|one| one == name) || COMMON.contains(&name.as_str()) {
            continue;
        }
        let fix = match suggest(name, known()) {
            Some(meant) => format!("did you mean `{meant}`?"),
            None => format!("its parameters are {}", known().collect::<Vec<_>>().join(", ")),
        };
        found.push(Finding::warning(name, format!("{title} has no parameter `{name}`"), fix));
    }
    for (name, _) in agent.params.iter().filter(|(_, needed)| *needed) {
        if !ocf.params.iter().any(|(given, value)| given == name && !value.is_empty()) {
            let message = format!("{title} needs the parameter `{name}` to start");
            found.push(Finding::warning(&title, message, format!("add `{name} = \"…\"` to it")));
        }
    }
    if ocf.promotable && !agent.actions.is_empty() && agent.limit("promote").is_none() {
        let message = format!("{title} cannot be promoted: it runs on one node only");
        found.push(Finding::warning(&title, message, "remove `promotable = true`"));
    }
    found.extend(short(resource, &title, agent));
    found
}

/// Warns about timeouts that are shorter than the agent recommends.
fn short(resource: &Resource, title: &str, agent: &AgentMetadata) -> Option<Finding> {
    let advised = |names: [&str; 2]| names.iter().filter_map(|name| agent.limit(name)?).max();
    let monitoring = &resource.monitoring;
    let monitored = monitoring.every.map(|_| monitoring.timeout);
    let limits = [
        ("start_timeout", Some(resource.start_timeout), advised(["start", "promote"])),
        ("stop_timeout", Some(resource.stop_timeout), advised(["stop", "demote"])),
        ("monitor_timeout", monitored, advised(["monitor", "monitor"])),
    ];
    let longer = limits.into_iter().filter_map(|(key, given, advised)| {
        let advised = advised.filter(|advised| given.is_some_and(|given| given < *advised))?;
        Some(format!("{key} = \"{}\"", format_duration(advised)))
    });
    let longer: Vec<String> = longer.collect();
    (!longer.is_empty()).then(|| {
        let message = format!("the timeouts of {title} may be too short");
        let fix = format!("the agent recommends `{}`", longer.join(", "));
        Finding::warning(title, message, fix)
    })
}

impl AgentMetadata {
    /// Parses `meta-data`, ignoring other output and unknown elements.
    fn read(text: &str) -> AgentMetadata {
        let mut all = AgentMetadata::default();
        for XmlTag { name, attributes } in tags(text) {
            let value = |wanted: &str| {
                attributes.iter().find(|(name, _)| *name == wanted).map(|(_, value)| *value)
            };
            let Some(title) = value("name") else { continue };
            match name {
                "parameter" => {
                    let needed = value("required").is_some_and(|it| ["1", "true"].contains(&it));
                    all.params.push((title.to_owned(), needed));
                }
                // Keep only an action's first entry. For `monitor` that is the basic level, and
                // deeper levels take longer.
                "action" if !all.actions.iter().any(|(known, _)| known == title) => {
                    all.actions.push((title.to_owned(), value("timeout").and_then(span)));
                }
                _ => {}
            }
        }
        all
    }

    /// An action's timeout, if it has one; `None` if the action does not exist.
    fn limit(&self, action: &str) -> Option<Option<Duration>> {
        self.actions.iter().find(|(name, _)| name == action).map(|(_, limit)| *limit)
    }
}

/// Parses an OCF duration: seconds, or a number with a unit.
fn span(text: &str) -> Option<Duration> {
    let text = text.trim();
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let number: u64 = number.parse().ok()?;
    let ms = match unit.trim() {
        "" | "s" | "sec" => 1000,
        "ms" | "msec" => 1,
        "m" | "min" => 60_000,
        "h" | "hr" => 3_600_000,
        _ => return None,
    };
    number.checked_mul(ms).map(Duration::from_millis)
}

/// An XML start tag.
struct XmlTag<'a> {
    name: &'a str,
    attributes: Vec<(&'a str, &'a str)>,
}

/// The opening XML tags in order, without text or comments. Entities are not decoded: names and
/// timeouts contain none.
fn tags(mut rest: &str) -> Vec<XmlTag<'_>> {
    let mut tags = Vec::new();
    while let Some(at) = rest.find('<') {
        rest = &rest[at + 1..];
        let (skipped, end) = match rest {
            rest if rest.starts_with("!--") => (3, "-->"),
            rest if rest.starts_with("![CDATA[") => (8, "]]>"),
            _ => {
                let length = rest.find([' ', '\t', '\r', '\n', '/', '>']).unwrap_or(rest.len());
                let (name, after) = rest.split_at(length);
                let (attributes, after) = attributes(after);
                rest = after;
                // Closing tags get an empty name, and declarations match nothing.
                tags.push(XmlTag { name, attributes });
                continue;
            }
        };
        rest = rest[skipped..].split_once(end).map_or("", |(_, after)| after);
    }
    tags
}

/// A tag's attributes, and the text after the tag.
fn attributes(mut rest: &str) -> (Vec<(&str, &str)>, &str) {
    let mut found = Vec::new();
    loop {
        rest = rest.trim_start_matches(|c: char| c.is_whitespace() || c == '/' || c == '?');
        if let Some(after) = rest.strip_prefix('>') {
            return (found, after);
        }
        let Some((name, after)) = rest.split_once('=') else { return (found, "") };
        // Skip the rest of the tag, because no relevant tag has an attribute without a value.
        if let Some(end) = name.find('>') {
            return (found, &rest[end + 1..]);
        }
        let after = after.trim_start();
        let Some(quote) = after.chars().next().filter(|c| matches!(c, '"' | '\'')) else {
            return (found, after);
        };
        let Some((value, after)) = after[1..].split_once(quote) else { return (found, "") };
        found.push((name.trim(), value));
        rest = after;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"Dec 22 INFO: Using <b> as it
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Disk" version="1.0">
<!-- <parameter name="hidden" required="1"> -->
<longdesc lang="en"><![CDATA[ a < b > <parameter name="text"/> ]]></longdesc>
<parameters>
<parameter name="device" unique="0" required="1" >
<content type="string" default="a > b" />
</parameter>
<parameter name='directory' required = '0'/>
</parameters>
<actions>
<action name="start" timeout="120s" />
<action name="stop" timeout="20" />
<action name="monitor" depth="0" timeout="2min" interval="10s"/>
<action name="monitor" depth="20" timeout="1h" />
</actions>
</resource-agent>"#;

    fn disk(params: &[(&str, &str)], promotable: bool) -> Vec<(String, String)> {
        let ocf = Ocf {
            provider: "test".into(),
            agent: "Disk".into(),
            params: params.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
            promotable,
        };
        let resource = Resource::new(ResourceSpec::Ocf(ocf.clone()));
        let found = compare(&resource, &ocf, &AgentMetadata::read(TEXT));
        found.into_iter().map(|one| (one.what.into(), one.fix.into())).collect()
    }

    #[test]
    fn parameters_and_time_limits_are_compared() {
        let found = disk(&[("device", "/dev/sdb1"), ("OCF_CHECK_LEVEL", "10")], false);
        assert_eq!(found.len(), 1, "{found:?}");
        let fix = &found[0].1;
        assert!(fix.contains("start_timeout = \"2m\"") && !fix.contains("stop_"), "{fix}");
        assert!(fix.contains("monitor_timeout = \"2m\""), "{fix}");
        let found = disk(&[("devize", "/dev/sdb1")], true);
        assert!(found[0].1.contains("did you mean `device`?"), "{found:?}");
        assert!(found[1].0.contains("needs the parameter `device`"), "{found:?}");
        assert!(found[2].0.contains("cannot be promoted"), "{found:?}");
    }

    #[test]
    fn half_a_description_is_no_reason_to_fail() {
        for end in (0..TEXT.len()).filter(|end| TEXT.is_char_boundary(*end)) {
            let half = AgentMetadata::read(&TEXT[..end]);
            assert!(half.params.len() <= 2 && half.actions.len() <= 3, "{half:?}");
            // Input that is truncated at the start must not cause a panic either.
            AgentMetadata::read(&TEXT[end..]);
        }
    }
}
