//! The parser for the output of `iptables-save` and `ip6tables-save` (iptables-extensions(8)).
use super::rules::{Chain, FirewallRule, FirewallTable, PacketCast, RuleCondition, RuleTarget};

/// Parses the tables that can drop or redirect a packet. Each is named after the command that edits
/// it, such as `iptables -t raw`.
pub(super) fn read(text: &str, v6: bool) -> Vec<FirewallTable> {
    let program = if v6 { "ip6tables" } else { "iptables" };
    let table = |name: &str| {
        let command = match name {
            "filter" => program.to_owned(),
            other => format!("{program} -t {other}"),
        };
        table(text, name, command, v6)
    };
    ["raw", "mangle", "filter", "nat"].into_iter().filter_map(table).collect()
}

/// Parses one table; `None` if it is absent.
fn table(text: &str, table: &str, name: String, v6: bool) -> Option<FirewallTable> {
    let lines = text.lines().skip_while(|line| line.strip_prefix('*') != Some(table)).skip(1);
    let mut table = FirewallTable { name, v6: Some(v6), chains: Vec::new() };
    for line in lines.take_while(|line| *line != "COMMIT") {
        let mut words = words(line).into_iter();
        let Some(first) = words.next() else { continue };
        if let Some(name) = first.strip_prefix(':') {
            let hook = match name {
                "PREROUTING" | "INPUT" => Some(true),
                "OUTPUT" | "POSTROUTING" => Some(false),
                _ => None,
            };
            let drops = words.next().as_deref() == Some("DROP");
            let name = name.to_owned();
            table.chains.push(Chain { name, hook, devices: Vec::new(), drops, rules: Vec::new() });
        } else if first == "-A"
            && let Some(name) = words.next()
            && let Some(rule) = rule(words)
            && let Some(chain) = table.chains.iter_mut().find(|chain| chain.name == name)
        {
            chain.rules.push(rule);
        }
    }
    (!table.chains.is_empty()).then_some(table)
}

/// Splits a line into words. A quoted string is one word.
fn words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let (mut quoted, mut escaped) = (false, false);
    for c in line.chars() {
        match c {
            _ if escaped => escaped = false,
            '\\' => {
                escaped = true;
                continue;
            }
            '"' => {
                quoted = !quoted;
                continue;
            }
            ' ' if !quoted => {
                words.push(String::new());
                continue;
            }
            _ => {}
        }
        if let Some(word) = words.last_mut() {
            word.push(c);
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

/// Parses a rule; `None` if it has no verdict.
fn rule(mut words: impl Iterator<Item = String>) -> Option<FirewallRule> {
    let mut conditions = Vec::new();
    let mut verdict = None;
    let mut negated = false;
    while let Some(word) = words.next() {
        if word == "!" {
            negated = true;
            continue;
        }
        let mut value = || words.next().unwrap_or_default();
        let condition = match word.as_str() {
            "-j" | "-g" => {
                verdict = target(&value(), word == "-g");
                // The remaining words are options of the target.
                break;
            }
            "-m" => {
                // These modules match only through their options; others may match by themselves.
                let known =
                    ["udp", "tcp", "multiport", "conntrack", "state", "addrtype", "pkttype"];
                match value().as_str() {
                    "comment" => {
                        let _ = (value(), value());
                        continue;
                    }
                    name if known.contains(&name) => continue,
                    _ => RuleCondition::Unknown,
                }
            }
            "-i" => RuleCondition::Arrives(value()),
            "-o" => RuleCondition::Leaves(value()),
            "-p" => RuleCondition::Protocol(value()),
            "--dport" | "--sport" | "--dports" | "--sports" | "--ports" => {
                RuleCondition::Any(value().split(',').map(port).collect())
            }
            "--ctstate" | "--state" => {
                let states = value();
                RuleCondition::Any(
                    states.split(',').map(|one| RuleCondition::State(one.into())).collect(),
                )
            }
            "--dst-type" | "--pkt-type" => match value().to_ascii_lowercase().as_str() {
                "broadcast" => RuleCondition::Cast(PacketCast::All),
                "multicast" => RuleCondition::Cast(PacketCast::Group),
                "local" | "unicast" | "host" => RuleCondition::Cast(PacketCast::One),
                _ => RuleCondition::Unknown,
            },
            _ => RuleCondition::Unknown,
        };
        conditions.push(match std::mem::take(&mut negated) {
            true => RuleCondition::Not(Box::new(condition)),
            false => condition,
        });
    }
    Some(FirewallRule { conditions, verdict: verdict? })
}

fn target(name: &str, is_goto: bool) -> Option<RuleTarget> {
    Some(match name {
        // A packet queued to user space may be accepted.
        "ACCEPT" | "NFQUEUE" => RuleTarget::Accept,
        "DROP" | "REJECT" => RuleTarget::Drop,
        "DNAT" | "REDIRECT" => RuleTarget::Redirect,
        "RETURN" => RuleTarget::Return,
        // Non-terminating targets, which only log, mark or modify a packet. User-defined chains are
        // assumed not to have these names.
        "LOG" | "NFLOG" | "ULOG" | "MARK" | "CONNMARK" | "AUDIT" | "CLASSIFY" | "SET"
        | "TCPMSS" => {
            return None;
        }
        name if is_goto => RuleTarget::Goto(name.to_owned()),
        name => RuleTarget::Jump(name.to_owned()),
    })
}

fn port(text: &str) -> RuleCondition {
    let (first, last) = text.split_once(':').unwrap_or((text, text));
    match (first.parse(), last.parse()) {
        (Ok(first), Ok(last)) => RuleCondition::Port(first, last),
        _ => RuleCondition::Unknown,
    }
}
