//! The parser for the output of `nft -j list ruleset` (libnftables-json(5)).
use super::rules::{Chain, FirewallRule, FirewallTable, PacketCast, RuleCondition, RuleTarget};
use serde_json::Value;

/// Parses the tables that apply to IP packets; empty if the text is not a ruleset.
pub(super) fn read(text: &str) -> Vec<FirewallTable> {
    let document: Value = serde_json::from_slice(text.as_bytes()).unwrap_or_default();
    let items = document["nftables"].as_array().map_or(&[][..], Vec::as_slice);
    let mut tables: Vec<FirewallTable> = Vec::new();
    for item in items {
        if let Some(chain) = item.get("chain")
            && let Some(table) = table_of(chain, &mut tables)
        {
            // Chains of the remaining type, `nat`, only translate addresses.
            let decides = chain["type"] == "filter" || chain["type"] == "route";
            let hook = match chain["hook"].as_str() {
                Some("ingress" | "prerouting" | "input") if decides => Some(true),
                Some("output" | "postrouting" | "egress") if decides => Some(false),
                _ => None,
            };
            let devices = match &chain["dev"] {
                Value::Array(several) => several.iter().map(word).collect(),
                Value::String(one) => vec![one.clone()],
                _ => Vec::new(),
            };
            let name = word(&chain["name"]);
            let drops = chain["policy"] == "drop";
            table.chains.push(Chain { name, hook, devices, drops, rules: Vec::new() });
        }
        if let Some(rule) = item.get("rule")
            && let Some(table) = table_of(rule, &mut tables)
            && let Some(chain) = table.chains.iter_mut().find(|chain| rule["chain"] == *chain.name)
        {
            chain.rules.extend(rules(&rule["expr"]));
        }
    }
    tables
}

/// The table that a chain or a rule belongs to.
fn table_of<'a>(item: &Value, tables: &'a mut Vec<FirewallTable>) -> Option<&'a mut FirewallTable> {
    let family = item["family"].as_str()?;
    let v6 = match family {
        "ip" => Some(false),
        "ip6" => Some(true),
        // `netdev` sees all traffic of an interface, including IP.
        "inet" | "netdev" => None,
        // The `bridge` and `arp` families.
        _ => return None,
    };
    let name = format!("{family} {}", word(&item["table"]));
    let place = tables.iter().position(|table| table.name == name).unwrap_or_else(|| {
        tables.push(FirewallTable { name, v6, chains: Vec::new() });
        tables.len() - 1
    });
    tables.get_mut(place)
}

fn word(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Parses a rule. A verdict map expands to one rule per entry.
fn rules(expressions: &Value) -> Vec<FirewallRule> {
    let mut conditions = Vec::new();
    for expression in expressions.as_array().into_iter().flatten() {
        let Some((kind, value)) = expression.as_object().and_then(|one| one.iter().next()) else {
            continue;
        };
        if let Some(verdict) = verdict(kind, value) {
            return vec![FirewallRule { conditions, verdict }];
        }
        match kind.as_str() {
            "match" => conditions.push(condition(value)),
            "vmap" => return map(&conditions, value),
            // Non-terminating statements.
            "counter" | "log" | "mangle" | "notrack" | "meter" | "comment" => {}
            _ => conditions.push(RuleCondition::Unknown),
        }
    }
    Vec::new()
}

fn verdict(kind: &str, value: &Value) -> Option<RuleTarget> {
    Some(match kind {
        // A packet queued to user space may be accepted.
        "accept" | "queue" => RuleTarget::Accept,
        "drop" | "reject" => RuleTarget::Drop,
        "dnat" | "redirect" => RuleTarget::Redirect,
        "return" => RuleTarget::Return,
        "jump" => RuleTarget::Jump(word(&value["target"])),
        "goto" => RuleTarget::Goto(word(&value["target"])),
        _ => return None,
    })
}

fn map(conditions: &[RuleCondition], map: &Value) -> Vec<FirewallRule> {
    let unknown = || {
        let conditions = [conditions, &[RuleCondition::Unknown]].concat();
        vec![FirewallRule { conditions, verdict: RuleTarget::Accept }]
    };
    let Some(entries) = map["data"]["set"].as_array() else { return unknown() };
    let mut rules = Vec::new();
    for entry in entries {
        let (key, target) = (&entry[0], entry[1].as_object().and_then(|one| one.iter().next()));
        let Some(verdict) = target.and_then(|(kind, value)| verdict(kind, value)) else {
            return unknown();
        };
        let conditions = [conditions, &[compare(&map["key"], key)]].concat();
        rules.push(FirewallRule { conditions, verdict });
    }
    rules
}

fn condition(value: &Value) -> RuleCondition {
    let right = &value["right"];
    let found = match right.as_array().or_else(|| right["set"].as_array()) {
        Some(list) => {
            RuleCondition::Any(list.iter().map(|one| compare(&value["left"], one)).collect())
        }
        None => compare(&value["left"], right),
    };
    match value["op"].as_str() {
        Some("==" | "in") => found,
        Some("!=") => RuleCondition::Not(Box::new(found)),
        _ => RuleCondition::Unknown,
    }
}

/// The condition that the packet field `left` equals `right`.
fn compare(left: &Value, right: &Value) -> RuleCondition {
    let text = word(right);
    // Named sets are not resolved.
    if text.starts_with('@') {
        return RuleCondition::Unknown;
    }
    if let Some(key) = left["meta"]["key"].as_str() {
        return match key {
            "iifname" | "iif" => RuleCondition::Arrives(text),
            "oifname" | "oif" => RuleCondition::Leaves(text),
            "l4proto" => protocol(&text),
            "nfproto" => RuleCondition::V6(text == "ipv6"),
            "protocol" if text == "ip" || text == "ip6" => RuleCondition::V6(text == "ip6"),
            // ARP and other non-IP protocols never match.
            "protocol" => RuleCondition::Any(Vec::new()),
            "pkttype" => cast(&text),
            _ => RuleCondition::Unknown,
        };
    }
    match left["ct"]["key"].as_str() {
        Some("state") => return RuleCondition::State(text),
        // Heartbeats are assumed not to pass through NAT.
        Some("status") if text == "dnat" || text == "snat" => return RuleCondition::Any(Vec::new()),
        Some(_) => return RuleCondition::Unknown,
        None => {}
    }
    if left["fib"]["result"] == "type" {
        return cast(&text);
    }
    let payload = &left["payload"];
    let field = payload["field"].as_str().unwrap_or_default();
    let both = |one, other| RuleCondition::All(vec![one, other]);
    match payload["protocol"].as_str() {
        Some("udp") if matches!(field, "dport" | "sport") => both(protocol("udp"), port(right)),
        Some("tcp") if field == "dport" => both(protocol("tcp"), port(right)),
        Some("th") if matches!(field, "dport" | "sport") => port(right),
        Some("ip") if field == "protocol" => both(RuleCondition::V6(false), protocol(&text)),
        Some("ip6") if field == "nexthdr" => both(RuleCondition::V6(true), protocol(&text)),
        Some(ip @ ("ip" | "ip6")) => both(RuleCondition::V6(ip == "ip6"), RuleCondition::Unknown),
        Some("th" | "ether" | "vlan") | None => RuleCondition::Unknown,
        Some(name) => both(protocol(name), RuleCondition::Unknown),
    }
}

fn protocol(text: &str) -> RuleCondition {
    let name = match text {
        "1" => "icmp",
        "6" => "tcp",
        "17" => "udp",
        "50" => "esp",
        "58" | "icmpv6" => "ipv6-icmp",
        other => other,
    };
    RuleCondition::Protocol(name.to_owned())
}

fn cast(text: &str) -> RuleCondition {
    match text {
        "host" | "unicast" | "local" => RuleCondition::Cast(PacketCast::One),
        "multicast" => RuleCondition::Cast(PacketCast::Group),
        "broadcast" => RuleCondition::Cast(PacketCast::All),
        "anycast" | "other" => RuleCondition::Any(Vec::new()),
        _ => RuleCondition::Unknown,
    }
}

fn port(value: &Value) -> RuleCondition {
    let number = |value: &Value| value.as_u64().and_then(|port| u16::try_from(port).ok());
    let range = &value["range"];
    let (first, last) = match (number(value), number(&range[0]), number(&range[1])) {
        (Some(port), _, _) => (port, port),
        (None, Some(first), Some(last)) => (first, last),
        _ => return RuleCondition::Unknown,
    };
    RuleCondition::Port(first, last)
}
