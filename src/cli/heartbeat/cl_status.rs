//! Heartbeat's `cl_status` command, which prints one fact about the cluster for scripts.
use super::{CommandOutput, is_local, is_mine, runtime_dir};
use latido_api::report::{GroupReport, NodeReport, Report};
use latido_api::{Client, ClientError};
use latido_config::{ConfigSource, NodeConfig};
use latido_core::io::{LinkState, NodeState, Phase};
use latido_node::logging::{heartbeat_line, link_word};
use std::time::{Duration, SystemTime};

const USAGE: &str = "\
Usage: cl_status <sub-command> [<options>] [<parameters>]

Sub-commands (-m: human-readable output):
hbstatus [-v]                               whether the daemon is running here
listnodes [-n|-p|-v]                        nodes and reference hosts (`ping` nodes)
nodestatus|nodetype|nodeweight|nodesite <node-name>
listhblinks [-v] <node-name>                the links to a node
hblinkstatus <node-name> <link-name>
clientstatus <node-name> <client-id> [<timeout>]
rscstatus                                   none, local, foreign, all or transition
hbparameter -p <parameter-name>             a value from ha.cf
";

const COMMANDS: [&str; 11] = [
    "hbstatus",
    "listnodes",
    "nodestatus",
    "nodeweight",
    "nodesite",
    "nodetype",
    "listhblinks",
    "hblinkstatus",
    "clientstatus",
    "rscstatus",
    "hbparameter",
];

/// Exit code for missing arguments or an unknown node.
const WRONG: u8 = 11;
/// Exit code if the status cannot be determined.
const UNKNOWN: u8 = 13;

/// The arguments after the sub-command.
#[derive(Default)]
struct ClStatusArgs<'a> {
    /// The option letters given: `m`, `v`, `n` or `p`.
    options: String,
    rest: Vec<&'a str>,
}

impl<'a> ClStatusArgs<'a> {
    fn read(words: &'a [String]) -> ClStatusArgs<'a> {
        let mut read = ClStatusArgs::default();
        for word in words {
            match word.strip_prefix('-') {
                Some(letters) if !letters.is_empty() => read.options.push_str(letters),
                _ => read.rest.push(word),
            }
        }
        read
    }

    fn has(&self, option: char) -> bool {
        self.options.contains(option)
    }

    /// Outputs `sentence` if `-m` was given, and otherwise `bare`.
    fn output(&self, code: u8, bare: &str, sentence: &str) -> CommandOutput {
        CommandOutput::out(code, format!("{}\n", if self.has('m') { sentence } else { bare }))
    }
}

fn error(code: u8, text: &str) -> CommandOutput {
    CommandOutput::err(code, heartbeat_line(SystemTime::now(), "cl_status", "ERROR", text))
}

pub(super) fn run(args: &[String]) -> CommandOutput {
    let Some(command) = args.first().filter(|word| *word != "-h") else {
        return CommandOutput::out(0, USAGE);
    };
    if !COMMANDS.contains(&command.as_str()) {
        return error(WRONG, &format!("{command}: invalid sub-command."));
    }
    let report = Client::connect(&runtime_dir()).and_then(|mut client| client.status());
    match (report, command.as_str()) {
        (Ok(report), _) => answer(&report, command, &ClStatusArgs::read(&args[1..])),
        (Err(ClientError::NotRunning(_)), "hbstatus") => {
            CommandOutput::out(1, "Heartbeat is stopped on this machine.\n")
        }
        (Err(_), "hbstatus") => CommandOutput::out(
            0,
            "Heartbeat is apparently running on this machine, but refuses my connection\n",
        ),
        (Err(why), _) => {
            let mut reply = error(1, "Cannot signon with heartbeat");
            reply.err.push_str(&error(1, &format!("REASON: {why}")).err);
            reply
        }
    }
}

fn answer(report: &Report, command: &str, words: &ClStatusArgs<'_>) -> CommandOutput {
    match command {
        "hbstatus" if words.has('v') => {
            let version = env!("CARGO_PKG_VERSION");
            let head = format!("version:\t{version} (Latido)\nmanaged by:\t\"haresources\"\n");
            CommandOutput::out(0, head + &all_nodes(report))
        }
        "hbstatus" => CommandOutput::out(0, "Heartbeat is running on this machine.\n"),
        "listnodes" => list(report, words),
        "rscstatus" => {
            let held = held(report);
            words.output(0, held, &format!("This node is holding {held} resources."))
        }
        "hbparameter" => parameter(report, words),
        _ => match words.rest.first() {
            Some(name) => about(&name.to_lowercase(), report, command, words),
            None => CommandOutput::err(WRONG, "Not enough parameters.\n"),
        },
    }
}

/// A node in Heartbeat's sense, which includes reference hosts.
struct ClNode {
    name: String,
    ping: bool,
    state: &'static str,
    /// Each link's name, and whether it is up.
    links: Vec<(String, bool)>,
}

impl ClNode {
    fn node(node: &NodeReport, report: &Report) -> ClNode {
        let state = match node.state.known() {
            _ if node.me && report.ready => "active",
            _ if node.me => "up",
            Some(NodeState::Alive | NodeState::Late) => "active",
            Some(NodeState::Seen) => "up",
            Some(NodeState::Dead | NodeState::Left) => "dead",
            Some(NodeState::Unknown) | None => "init",
        };
        let word = |name: &str| link_word(name).to_owned();
        let links = match node.me {
            true => report.links.iter().map(|link| (word(&link.name), link.up)).collect(),
            false => {
                let up = |link| LinkState::Up == link;
                let links = node.links.iter();
                links.map(|one| (word(&one.name), one.state.known().is_some_and(up))).collect()
            }
        };
        ClNode { name: node.name.clone(), ping: false, state, links }
    }

    fn all(report: &Report) -> Vec<ClNode> {
        let references = report.references.iter().filter(|one| !one.node).map(|one| {
            // In Heartbeat, a ping group has a single name.
            let name = one.name.split(' ').next().unwrap_or_default().to_owned();
            let reached = one.reached == Some(true);
            let state = if reached { "ping" } else { "dead" };
            ClNode { links: vec![(name.clone(), reached)], name, ping: true, state }
        });
        let nodes = report.nodes.iter().rev().map(|node| ClNode::node(node, report));
        references.chain(nodes).collect()
    }

    const fn kind(&self) -> &'static str {
        if self.ping { "ping" } else { "normal" }
    }

    fn links(&self, states: bool) -> String {
        let line = |(name, up): &(String, bool)| match states {
            true => format!("\t{name}\t{}\n", if *up { "up" } else { "dead" }),
            false => format!("\t{name}\n"),
        };
        self.links.iter().map(line).collect()
    }
}

fn all_nodes(report: &Report) -> String {
    let node = |node: ClNode| {
        let (name, state, kind) = (&node.name, node.state, node.kind());
        format!("\n{name}\t{state}\t(nodetype: {kind})\n{}", node.links(true))
    };
    ClNode::all(report).into_iter().map(node).collect()
}

fn list(report: &Report, words: &ClStatusArgs<'_>) -> CommandOutput {
    if words.has('v') {
        return CommandOutput::out(0, all_nodes(report));
    }
    let wanted = |node: &ClNode| match node.ping {
        true => !words.has('n'),
        false => !words.has('p'),
    };
    let all = ClNode::all(report).into_iter().filter(wanted);
    let head = if words.has('m') { "The nodes are as follow:\n" } else { "" };
    CommandOutput::out(0, format!("{head}{}", all.map(|node| node.name + "\n").collect::<String>()))
}

fn about(name: &str, report: &Report, command: &str, words: &ClStatusArgs<'_>) -> CommandOutput {
    let all = ClNode::all(report);
    let Some(node) = all.iter().find(|node| node.name == name) else {
        return match command {
            "listhblinks" => error(UNKNOWN, "Cannot start heartbeat link interface walk."),
            "hblinkstatus" => error(UNKNOWN, "Cannot get heartbeat link status"),
            _ => CommandOutput::err(WRONG, "Error. May be due to incorrect node name\n"),
        };
    };
    match command {
        "nodestatus" => {
            let code = u8::from(!matches!(node.state, "up" | "active" | "ping"));
            words.output(code, node.state, &format!("The cluster node {name} is {}", node.state))
        }
        "nodetype" => {
            let kind = node.kind();
            words.output(0, kind, &format!("The node {name}'s type: {kind}"))
        }
        "nodeweight" => {
            words.output(0, "100", &format!("The weight of the cluster node {name} is 100"))
        }
        "nodesite" => words.output(0, "", &format!("The site of the cluster node {name} is ")),
        "listhblinks" => CommandOutput::out(0, node.links(words.has('v'))),
        "hblinkstatus" => {
            let Some(wanted) = words.rest.get(1) else {
                return CommandOutput::err(WRONG, "No enough parameter.\n");
            };
            let Some((link, up)) = node.links.iter().find(|(link, _)| link == wanted) else {
                return error(UNKNOWN, "Cannot get heartbeat link status");
            };
            let state = if *up { "up" } else { "dead" };
            let sentence = format!("The node {name}'s heartbeat link {link} is {state}");
            words.output(u8::from(!up), state, &sentence)
        }
        // Heartbeat API clients are always offline: the functions of ipfail and the other clients
        // are built in.
        _ if words.rest.len() < 2 => CommandOutput::err(WRONG, "No enough parameter.\n"),
        _ => CommandOutput::out(1, "offline\n"),
    }
}

/// Returns Heartbeat's keyword for the groups that this node holds. Heartbeat had two sets: the
/// groups that prefer this node (`local`) and the rest (`foreign`). Each set had one holder, even
/// when empty.
fn held(report: &Report) -> &'static str {
    let under_way = |phase: Option<Phase>| {
        !matches!(phase, Some(Phase::Running | Phase::Stopped | Phase::Blocked))
    };
    if !report.ready || report.groups.iter().any(|group| under_way(group.local.known())) {
        return "transition";
    }
    let half = |local: bool| {
        let of_it = |group: &&GroupReport| is_local(group, report) == local;
        let mut groups = report.groups.iter().filter(of_it).peekable();
        groups.peek().is_some().then(|| groups.any(|group| is_mine(group, report)))
    };
    let alone = !report.nodes.iter().any(|node| !node.me && node.is_heard());
    let resting = report.nodes.iter().any(|node| node.me && node.standby);
    match (half(true).unwrap_or(!resting), half(false).unwrap_or(alone)) {
        (true, true) => "all",
        (true, false) => "local",
        (false, true) => "foreign",
        (false, false) => "none",
    }
}

fn parameter(report: &Report, words: &ClStatusArgs<'_>) -> CommandOutput {
    let Some(name) = words.rest.first().filter(|_| words.has('p')) else {
        return error(WRONG, "parameter name required");
    };
    let file = &report.config.source;
    let written = report.config.heartbeat.then(|| in_ha_cf(file, name)).flatten();
    let source = match report.config.heartbeat {
        true => ConfigSource::Heartbeat(file.into()),
        false => ConfigSource::Latido(file.into()),
    };
    let loaded = || latido_import::load_without_keys(&source).config;
    match written.or_else(|| in_force(&loaded()?, name)) {
        Some(value) => {
            words.output(0, &value, &format!("Heartbeat parameter {name}'s value: {value}"))
        }
        None => error(1, &format!("Cannot get parameter {name}'s value")),
    }
}

/// The value as written in ha.cf; the last occurrence wins.
fn in_ha_cf(dir: &str, name: &str) -> Option<String> {
    // Heartbeat does not treat these directives as parameters.
    if ["node", "bcast", "ucast", "mcast", "serial", "ping", "respawn"].contains(&name) {
        return None;
    }
    let text = std::fs::read(std::path::Path::new(dir).join("ha.cf")).ok()?;
    let text = String::from_utf8_lossy(&text);
    let value = |line: &str| {
        let line = line.split('#').next()?;
        let mut words = line.split([' ', '\t', ',', '\r']).filter(|word| !word.is_empty());
        (words.next()? == name).then(|| words.next_back().map(str::to_owned)).flatten()
    };
    text.lines().filter_map(value).next_back()
}

/// The effective value of a Heartbeat parameter that ha.cf does not set.
fn in_force(config: &NodeConfig, name: &str) -> Option<String> {
    let path = |path: &Option<std::path::PathBuf>| Some(path.as_ref()?.display().to_string());
    let timing = &config.timing;
    match name {
        "keepalive" => Some(time(timing.interval)),
        "warntime" => Some(time(timing.warn)),
        "deadtime" => Some(time(timing.dead)),
        "initdead" => Some(time(timing.initial_dead)),
        "hbversion" => Some(env!("CARGO_PKG_VERSION").to_owned()),
        "debug" => Some(config.log.debug.to_string()),
        "logfacility" => config.log.syslog.clone(),
        "logfile" => path(&config.log.file),
        "debugfile" => path(&config.log.debug_file),
        "watchdog" => Some(config.watchdog.as_ref()?.device.display().to_string()),
        _ => None,
    }
}

/// Formats a time as in ha.cf: whole seconds have no unit.
fn time(span: Duration) -> String {
    match span.subsec_nanos() {
        0 => span.as_secs().to_string(),
        _ => format!("{}ms", span.as_millis()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::{LinkReport, PeerLinkReport};
    use latido_testing::TempDir;

    /// A report from `alice`, whose peer is `bob`. One group, which prefers alice.
    fn report(owner: &str, peer: &str) -> Report {
        let node = |name: &str, me, state: &str| NodeReport {
            name: name.into(),
            me,
            state: state.into(),
            links: vec![PeerLinkReport {
                name: "eth0 broadcast".into(),
                state: if state == "alive" { "up".into() } else { "down".into() },
                ..Default::default()
            }],
            ..NodeReport::default()
        };
        let group = GroupReport {
            owner: Some(owner.into()),
            prefer: vec!["alice".into(), "bob".into()],
            local: if owner == "alice" { "running".into() } else { "stopped".into() },
            ..GroupReport::default()
        };
        let mut report = Report {
            node: "alice".into(),
            ready: true,
            nodes: vec![node("alice", true, "alive"), node("bob", false, peer)],
            links: vec![LinkReport {
                name: "eth0 broadcast".into(),
                up: true,
                ..Default::default()
            }],
            groups: vec![group],
            references: vec![Default::default()],
            ..Report::default()
        };
        (report.references[0].name, report.references[0].reached) = ("10.9.0.1".into(), Some(true));
        report
    }

    fn ask(report: &Report, line: &str) -> (String, String, u8) {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let reply = answer(report, &words[0], &ClStatusArgs::read(&words[1..]));
        (reply.out, reply.err, reply.code)
    }

    /// The expected output is from Heartbeat 3.0.6 on node alice, with its peer bob dead.
    #[test]
    fn answers_are_those_of_heartbeat() {
        let dead = report("alice", "dead");
        let incorrect = "Error. May be due to incorrect node name\n";
        for (line, out, err, code) in [
            ("hbstatus", "Heartbeat is running on this machine.\n", "", 0),
            ("listnodes", "10.9.0.1\nbob\nalice\n", "", 0),
            ("listnodes -n", "bob\nalice\n", "", 0),
            ("listnodes -p", "10.9.0.1\n", "", 0),
            ("nodestatus alice", "active\n", "", 0),
            ("nodestatus bob", "dead\n", "", 1),
            ("nodestatus -m bob", "The cluster node bob is dead\n", "", 1),
            ("nodestatus nobody", "", incorrect, 11),
            ("nodestatus", "", "Not enough parameters.\n", 11),
            ("nodetype bob", "normal\n", "", 0),
            ("nodetype 10.9.0.1", "ping\n", "", 0),
            ("nodeweight alice", "100\n", "", 0),
            ("nodesite alice", "\n", "", 0),
            ("listhblinks bob", "\teth0\n", "", 0),
            ("listhblinks -v bob", "\teth0\tdead\n", "", 0),
            ("hblinkstatus bob eth0", "dead\n", "", 1),
            ("hblinkstatus alice eth0", "up\n", "", 0),
            ("hblinkstatus bob", "", "No enough parameter.\n", 11),
            ("clientstatus alice ipfail", "offline\n", "", 1),
            ("rscstatus", "all\n", "", 0),
            ("rscstatus -m", "This node is holding all resources.\n", "", 0),
        ] {
            assert_eq!(ask(&dead, line), (out.to_owned(), err.to_owned(), code), "{line}");
        }
        let all = "\n10.9.0.1\tping\t(nodetype: ping)\n\t10.9.0.1\tup\n\nbob\tdead\t(nodetype: \
                   normal)\n\teth0\tdead\n\nalice\tactive\t(nodetype: normal)\n\teth0\tup\n";
        assert_eq!(ask(&dead, "listnodes -v").0, all);
        let (_, err, code) = ask(&dead, "hblinkstatus bob eth9");
        assert!(err.ends_with("ERROR: Cannot get heartbeat link status\n") && code == 13, "{err}");
    }

    /// Also observed with Heartbeat: even an empty set of groups has a holder.
    #[test]
    fn each_half_of_the_groups_has_one_holder() {
        let seen_by_bob = |mut report: Report| {
            report.node = "bob".into();
            report.nodes.iter_mut().for_each(|node| node.me = node.name == "bob");
            report.groups[0].local = "stopped".into();
            report
        };
        assert_eq!(held(&report("alice", "alive")), "local");
        assert_eq!(held(&seen_by_bob(report("alice", "alive"))), "local");
        assert_eq!(held(&report("bob", "alive")), "none", "after hb_standby");
        assert_eq!(held(&seen_by_bob(report("bob", "alive"))), "all");
        assert_eq!(held(&report("alice", "dead")), "all");
        let mut starting = report("alice", "alive");
        starting.groups[0].local = "starting".into();
        assert_eq!(held(&starting), "transition");
    }

    #[test]
    fn parameters_are_told_as_they_are_written() {
        let dir = TempDir::new();
        let text = "deadtime 2 # of 30\nkeepalive 200ms\ndeadtime 3\nnode alice bob\nbcast eth0\n";
        std::fs::write(dir.join("ha.cf"), text).expect("written");
        let mut asked = report("alice", "alive");
        asked.config.heartbeat = true;
        asked.config.source = dir.display().to_string();
        assert_eq!(ask(&asked, "hbparameter -p deadtime"), ("3\n".into(), String::new(), 0));
        assert_eq!(ask(&asked, "hbparameter -p keepalive").0, "200ms\n");
        assert_eq!(ask(&asked, "hbparameter -p node").2, 1);
        assert_eq!(ask(&asked, "hbparameter").2, 11);
        assert_eq!(
            (time(Duration::from_secs(30)), time(Duration::from_millis(1500))),
            ("30".into(), "1500ms".into())
        );
    }
}
