//! Problems that need attention: the sentences at the top of `latido status`.
use super::guards::LifeSign;
use super::report::{GroupReport, NodeReport, PeerLinkReport, Report};
use super::states::Mismatch;
use super::{ConditionReport, Quality, own_links};
use crate::{SilenceCause, span};
use latido_core::Rule;
use latido_core::io::{LinkState, NodeState, Phase};
use latido_core::time::Duration;
use latido_messages::Message;

/// A list that takes texts and messages alike.
#[derive(Default)]
struct ProblemList(Vec<Message>);

impl ProblemList {
    fn extend(&mut self, more: impl IntoIterator<Item: Into<Message>>) {
        self.0.extend(more.into_iter().map(Into::into));
    }

    fn push(&mut self, one: impl Into<Message>) {
        self.0.push(one.into());
    }
}

/// [`problem_messages`] in English.
pub fn problems(report: &Report) -> Vec<String> {
    problem_messages(report).into_iter().map(String::from).collect()
}

/// What needs attention, most urgent first, each with what to do.
pub fn problem_messages(report: &Report) -> Vec<Message> {
    let mut problems = ProblemList::default();
    problems.extend(report.blocking.iter().map(|why| format!("{why}.")));
    problems.extend(own_links::problem(report));
    problems.extend(daemon_problems(report));
    problems.extend(super::watchdog::problems(report));
    problems.extend(report.unfit.iter().map(|why| {
        format!("{} is not fit: {why}. Its groups go to another node, if one can.", report.node)
    }));
    let urgent = |group: &&GroupReport| {
        group.state == Phase::Blocked || group.failed_here || !group.may_still_run_on.is_empty()
    };
    let (urgent, later): (Vec<_>, Vec<_>) = report.groups.iter().partition(urgent);
    problems.extend(urgent.into_iter().filter_map(|group| group_problem(group, report)));
    for group in &report.groups {
        problems.extend(super::resources::problems(group, report));
    }
    problems.extend(condition_problems(report));
    problems.extend(super::file_problems(report));
    problems.extend(super::companions::problems(report));
    // This may be the reason why a group runs nowhere.
    problems.extend(report.groups.iter().filter_map(super::config_differences::waits));
    for node in &report.nodes {
        problems.extend(super::config_differences::problems(node, report));
    }
    let missing =
        |node: &NodeReport| !node.me && (!node.is_accounted_for() || node.refused.is_some());
    if report.copied || report.nodes.iter().chain(&report.witnesses).any(missing) {
        problems.extend(report.stranger.iter().map(|stranger| format!("{stranger}.")));
    }
    problems.extend(report.quorum.urgent.iter().map(|warning| format!("{warning}.")));
    problems.extend(super::guards::problems(report));
    problems.extend(super::address_conflicts::problems(report));
    problems.extend(later.into_iter().filter_map(|group| group_problem(group, report)));
    for node in report.nodes.iter().filter(|node| !node.me) {
        problems.extend(super::fence::problems(node, report));
        problems.extend(node_problems(node, report));
    }
    for witness in report.witnesses.iter().filter(|_| !own_links::deaf(report)) {
        problems.extend(witness_problem(witness, report));
    }
    problems.extend(own_links::problems(report));
    // Who is not fit goes to standby by itself; what is dead says nothing any more.
    let there = |node: &&NodeReport| node.me || node.is_heard();
    let fit = |node: &&NodeReport| !node.me || report.unfit.is_empty();
    for node in report.nodes.iter().filter(|node| node.standby).filter(there).filter(fit) {
        problems.push(format!(
            "{} is in standby and takes nothing while another node can. `latido status` there says \
             whether it is fit; to end the standby, there: latido failback",
            node.name
        ));
    }
    problems.extend(report.defects.iter().map(|why| match why.ends_with(['.', '?']) {
        true => why.clone(),
        false => format!("{why}."),
    }));
    problems.extend(report.log_trouble.clone());
    for warning in &report.realtime.warnings {
        problems.push(warning.clone());
    }
    problems.0
}

/// Conditions that are bad, and those that nobody tells although a group needs them.
fn condition_problems(report: &Report) -> Vec<String> {
    let problem = |condition: &ConditionReport| {
        let (name, by) = (&condition.name, condition.needed_by.join(", "));
        let why = match condition.why.as_str() {
            "" => String::new(),
            why => format!(" ({why})"),
        };
        match condition.state.known()? {
            _ if condition.needed_by.is_empty() => None,
            Quality::Good => None,
            Quality::Bad => Some(format!(
                "{name} is bad on {}{why}: {by} goes to a node where it is not, if one can run it",
                report.node
            )),
            Quality::Unknown => Some(format!(
                "nobody tells whether {name} is good on {}, which {by} needs: does whatever tells \
                 it still run? (latido condition {name} good)",
                report.node
            )),
        }
    };
    report.conditions.iter().filter_map(problem).collect()
}

fn daemon_problems(report: &Report) -> Vec<String> {
    let mut problems = Vec::new();
    if report.supervisor_gone {
        problems.push(
            "the supervisor is gone: nobody starts the engine again if it dies. At a quiet \
             moment: `latido stop`, then start the service again."
                .to_owned(),
        );
    }
    // Who that most likely is, is said of that node.
    let known = report.nodes.iter().any(|node| node.refused == Some(Mismatch::Name.into()));
    if let Some(time) = report.namesake.as_ref().filter(|_| !known) {
        problems.push(format!(
            "somebody else sends with our key as {} (last heard at {time}): is another machine \
             running under this name (--node, `uname -n`)? Rename one of them.",
            report.node
        ));
    }
    problems
}

/// What is wrong with a group, and what to do.
pub fn group_problem(group: &GroupReport, report: &Report) -> Option<String> {
    let name = &group.name;
    let mend = format!("Mend it, then: latido failback --group {name}");
    if group.state == Phase::Blocked {
        let owner = group.owner.as_deref().unwrap_or(&report.node);
        return Some(format!(
            "{name} is blocked on {owner}: a resource could not be stopped, so nobody may start \
             it. Stop it there by hand, then there: latido failback --group {name}"
        ));
    }
    if let Some(node) = group.may_still_run_on.first() {
        return Some(left_problem(group, node, report));
    }
    if group.stopped_by_hand {
        // On purpose: the line of the group says so.
        return None;
    }
    if group.failed_here {
        let failed = group.resources.iter().filter_map(|resource| {
            let why = resource.last_failure.as_ref()?;
            Some((resource.last_failure_time.clone(), format!("{}: {why}", resource.name)))
        });
        let why = match failed.max() {
            Some((_, why)) => format!(" ({why})"),
            None => "; its log names the resource".to_owned(),
        };
        return Some(format!("{name} has failed on this node{why}. {mend}"));
    }
    let mine = group.prefer.contains(&report.node);
    let unable = (mine && !group.able && report.ready).then(|| {
        format!(
            "{name} cannot run on this node: an interface of its addresses is missing, off or \
             without carrier. Look at its name in the configuration and at the LAN cable."
        )
    });
    if unable.is_some() && group.candidates.is_empty() {
        return unable;
    }
    if let Some(alone) = alone(group, report) {
        return Some(alone);
    }
    if group.owner.is_none() && report.ready && !report.shutting_down {
        if let Some(why) = super::copies::why_not_started(group, report) {
            return Some(why.into());
        }
        let silent = report.nodes.iter().find(|node| {
            let away = matches!(node.state.known(), Some(NodeState::Dead | NodeState::Seen));
            node.name != report.node && away && group.prefer.contains(&node.name)
        });
        let text = if let Some(node) = silent.filter(|_| !group.candidates.is_empty()) {
            return Some(silent_owner(group, node, report));
        } else if group.candidates.is_empty() {
            "runs nowhere: no node is alive, willing and able. Look at the problems below, at \
             failed starts and at standby"
        } else if let Some((votes, voters)) = minority(report) {
            return Some(format!(
                "{name} runs nowhere: {votes} of {voters} votes are there, {} are needed. Start \
                 another voter, or mend the way to it.",
                voters / 2 + 1
            ));
        } else if let Some(without) = without_it(group, report) {
            return Some(format!(
                "{name} runs nowhere: it needs a majority of the votes, and a node whose file \
                 lacks it gives none ({without}). Write it into that file, too, then there: \
                 latido reload"
            ));
        } else if let Some(ms) = group.blind_left_ms {
            return Some(format!(
                "{name} runs nowhere yet: this node gives no vote for another {}. After a start it \
                 waits for as long as a lease may last that it has forgotten (docs/rules.md).",
                span(Duration::from_millis(ms))
            ));
        } else {
            "runs nowhere yet"
        };
        return Some(format!("{name} {text}."));
    }
    unable
}

/// The group may run on a node that is not heard.
fn silent_owner(group: &GroupReport, node: &NodeReport, report: &Report) -> String {
    let how = if node.state == NodeState::Dead { "is silent" } else { "does not hear us" };
    // Then its lease is over.
    let majority = report.quorum.rule == Rule::Majority;
    let times = group.takeover_ms.zip(node.silence_ms).filter(|_| majority);
    let left = times.and_then(|(longest, silent)| longest.checked_sub(silent));
    let until = left.map_or(String::new(), |ms| {
        let left = span(Duration::from_millis(ms));
        format!(" It starts here within {left}, if a majority of the votes is there.")
    });
    format!(
        "{} runs on no node that is heard both ways; {}, which {how}, may still run it.{until}",
        group.name, node.name
    )
}

/// The group runs here, and no other node could take it although one is there for that.
fn alone(group: &GroupReport, report: &Report) -> Option<String> {
    let ours = group.owner.as_ref() == Some(&report.node) && group.state == Phase::Running;
    if !ours || !report.ready || report.shutting_down {
        return None;
    }
    let may = |node: &&NodeReport| !node.me && group.prefer.contains(&node.name);
    // Of what is not alive, on standby or by another file something else is said.
    let there = |node: &&NodeReport| {
        node.state == NodeState::Alive
            && !node.standby
            && !node.config_differs
            && !node.links.is_empty()
            && !group.copy_on(&node.name).is_some_and(|copy| copy.barred)
    };
    let others: Vec<&NodeReport> = report.nodes.iter().filter(may).collect();
    let could = |node: &&NodeReport| group.candidates.contains(&node.name);
    if others.iter().any(could) {
        return None;
    }
    let unable: Vec<&str> =
        others.into_iter().filter(there).map(|node| node.name.as_str()).collect();
    let names = unable.join(" and ");
    (!unable.is_empty()).then(|| {
        format!(
            "No other node could take over {}: {names} says that it cannot run it. Mostly a start \
             has failed there, or an interface of its addresses is missing or without carrier: \
             `latido status` on {names} names it.",
            group.name
        )
    })
}

/// A resource could not be stopped on `node`, and the group was released all the same.
fn left_problem(group: &GroupReport, node: &str, report: &Report) -> String {
    let name = &group.name;
    let here = if node == report.node { "here" } else { "there" };
    let ended =
        report.nodes.iter().any(|known| known.name == node && known.state == NodeState::Left);
    let risk = match group.owner.as_deref() {
        Some(owner) if owner != node => format!("may run twice, on {node} and on {owner}"),
        _ => format!("may still run on {node}, in part"),
    };
    if ended {
        return format!(
            "{name} {risk}: a resource could not be stopped on {node} when Latido ended there; its \
             log names it. Stop it there by hand, then start Latido there again"
        );
    }
    format!(
        "{name} {risk}: a resource could not be stopped on {node}, whose log names it. Stop it \
         {here} by hand, then {here}: latido failback --group {name}"
    )
}

/// How many voters are there, and how many there should be.
fn votes(report: &Report) -> (usize, usize) {
    let all = || report.nodes.iter().chain(&report.witnesses);
    let votes = |node: &&NodeReport| node.me || node.is_heard();
    (all().filter(votes).count(), all().count())
}

/// The same where they are too few.
fn minority(report: &Report) -> Option<(usize, usize)> {
    let (votes, voters) = votes(report);
    (report.quorum.rule == Rule::Majority && votes <= voters / 2).then_some((votes, voters))
}

/// Who is there and has no such group in its file, where therefore too few vote for it.
fn without_it(group: &GroupReport, report: &Report) -> Option<String> {
    let (votes, voters) = votes(report);
    let there = |node: &&NodeReport| node.is_heard();
    let without = report.nodes.iter().filter(there);
    let without = without.filter(|node| super::config_differences::lacks(node, &group.name));
    let without: Vec<&str> = without.map(|node| node.name.as_str()).collect();
    let few = report.quorum.rule == Rule::Majority && votes - without.len() <= voters / 2;
    (few && !without.is_empty()).then(|| without.join(", "))
}

/// A witness that does not vote: what the next failure costs.
fn witness_problem(witness: &NodeReport, report: &Report) -> Option<String> {
    let name = &witness.name;
    let silent = witness.silence_ms.map_or("a while".into(), |ms| span(Duration::from_millis(ms)));
    let state = match witness.state.known()? {
        NodeState::Dead => format!("is dead: silent on every link for {silent}"),
        NodeState::Seen => "is heard but does not hear us".to_owned(),
        NodeState::Unknown if report.ready => {
            "was never heard: does it run, with this cluster's key and name, on one of these links?"
                .to_owned()
        }
        _ => return None,
    };
    let (left, voters) = votes(report);
    let cost = match left.checked_sub(voters / 2 + 1) {
        None => "too few voters are left: every group is stopped, or about to be".to_owned(),
        Some(0) => "another failure stops every group".to_owned(),
        Some(more) => format!("{left} of {voters} voters are left, {more} more may fail"),
    };
    let end = if state.ends_with('?') { "" } else { "." };
    Some(format!("witness {name} {state}{end} Look at its power and its cables; {cost}."))
}

/// What it means that the other node of a pair does not hear us.
fn deaf_means(report: &Report) -> &'static str {
    let owns = report.groups.iter().any(|group| group.owner.as_ref() == Some(&report.node));
    match (report.quorum.rule.known(), owns) {
        (Some(Rule::AssumeDead), true) => " Until it does, it may own what runs here, too.",
        (Some(Rule::AssumeDead), false) => " Until it does, this node takes nothing over.",
        _ => "",
    }
}

fn node_problems(node: &NodeReport, report: &Report) -> Vec<String> {
    if own_links::deaf(report) {
        return Vec::new();
    }
    let name = &node.name;
    let unsealed = report.counters.unsealed;
    let mut problems = Vec::new();
    if let Some(why) = &node.refused {
        problems.push(refused_problem(node, why.known(), &report.node));
    } else {
        problems.extend(state_problem(node, report));
        if unsealed > 0 && !node.is_accounted_for() {
            problems.push(format!(
                "frames arrive that our key does not open ({unsealed} so far): is the key file the \
                 same on {name} and here?"
            ));
        }
    }
    if node.is_heard() {
        problems.extend(link_problems(node, report));
    }
    problems
}

/// Its frames come, so that it has power, and its cables carry them.
fn refused_problem(node: &NodeReport, why: Option<Mismatch>, me: &str) -> String {
    let name = &node.name;
    let state =
        if node.state == NodeState::Left { "was stopped and started again" } else { "runs" };
    if why == Some(Mismatch::Name) {
        return format!(
            "{name} is not heard, but another machine sends with our key as {me}: most likely \
             that is {name}, with a card or a disk that was copied from {me}. Give it its own name \
             there (`hostnamectl hostname {name}`, or --node {name}), then start Latido there \
             anew. Until then there is no second node."
        );
    }
    if why == Some(Mismatch::Nodes) {
        return format!(
            "{name} {state}, most likely, but by a file that calls the nodes otherwise: see \
             above. Until that is mended there is no second node. If it does not run, look at its \
             power and its cables."
        );
    }
    if why == Some(Mismatch::Cluster) {
        return format!(
            "{name} {state}, but calls its cluster by another name than this node, so neither \
             hears the other one. Write the same name into both files, and start Latido anew where \
             you changed it. Until then there is no second node."
        );
    }
    format!(
        "{name} {state}, but our key does not open its frames. Copy the key file of the node that \
         serves to the other one, then there: latido reload. Until then there is no second node."
    )
}

/// What its state says, if that needs somebody.
fn state_problem(node: &NodeReport, report: &Report) -> Option<String> {
    let name = &node.name;
    let silent = node.silence_ms.map_or("a while".into(), |ms| span(Duration::from_millis(ms)));
    let same = match (report.counters.unsealed, report.config.heartbeat) {
        (0, false) => {
            " If it runs: look at the firewalls (UDP port 694, if no other is configured), at the \
             key and at the [cluster] name."
        }
        // There the cluster is called after its nodes, and the keys follow from their names.
        (0, true) => {
            " If it runs: look at the firewalls (UDP port 694, if no other is configured), at \
             authkeys, and at the `node` lines of ha.cf: they must be the same on both nodes, each \
             name as `uname -n` prints it there."
        }
        _ => "",
    };
    // Whoever answers has power.
    let answers = node.why.as_ref().is_some_and(|why| why.cause == SilenceCause::Hung)
        || report
            .groups
            .iter()
            .filter_map(|group| group.held_back.as_ref())
            .any(|why| why.sign == Some(LifeSign::Answers));
    let foreign = report.counters.foreign;
    Some(match node.state.known()? {
        NodeState::Dead | NodeState::Unknown if report.config.heartbeat && foreign > 0 => format!(
            "{name} is not heard, but frames of another cluster come ({foreign} so far). With \
             Heartbeat's files a cluster is called after its nodes, so that is most likely {name}: \
             write the same `node` lines into ha.cf on both nodes, each name as `uname -n` prints \
             it there, and start Latido anew where you changed them. If it is another cluster, \
             look at the power, the cables and the firewalls of {name}."
        ),
        NodeState::Dead if answers => format!(
            "{name} is dead: no heartbeat on any link for {silent}, but its machine answers. Look \
             at the firewalls and at its daemon; until it is back there is no second node.{same}"
        ),
        NodeState::Dead => format!(
            "{name} is dead: silent on every link for {silent}. Look at its power and its cables; \
             until it is back there is no second node.{same}"
        ),
        NodeState::Late => format!("{name} is late: silent for {silent}. Watch it."),
        NodeState::Left => {
            format!("{name} was stopped on purpose. Start it again: no second node till then.")
        }
        NodeState::Seen => format!(
            "{name} is heard but does not hear us. Look at our transmitting side and its \
             firewall.{}",
            deaf_means(report)
        ),
        NodeState::Unknown if report.ready => format!(
            "{name} was never heard. Is latido running there, do both files name the same port, do \
             firewalls let it through (UDP port 694, if no other is configured), are cables and \
             keys the same?"
        ),
        _ => return None,
    })
}

/// Links that do not work both ways, to a node that is heard.
fn link_problems(node: &NodeReport, report: &Report) -> Vec<String> {
    let name = &node.name;
    let one_way =
        || node.links.iter().filter(|link| link.state == LinkState::OneWay && !link.fresh);
    let mut problems = Vec::new();
    // It hears us and we hear it, yet on no link both: broken twice, or taken for another.
    let crossed =
        one_way().count() > 1 && node.links.iter().all(|link| link.state != LinkState::Up);
    if crossed {
        let names: Vec<&str> = one_way().map(|link| link.name.as_str()).collect();
        problems.push(format!(
            "links {} to {name} each work one way only, yet {name} and we hear each other: does \
             its configuration list the links in another order? A link is known by its place. \
             `latido check --config OURS --config THEIRS` compares; else look at cables and \
             firewalls.",
            names.join(" and ")
        ));
    }
    let told = |link: &PeerLinkReport| {
        link.state == LinkState::Up || crossed && link.state == LinkState::OneWay
    };
    // Of what is down here that is said, whoever is at the other end.
    let down = |name: &str| report.links.iter().any(|link| link.name == name && !link.up);
    let settled = node.links.iter().filter(|link| !link.fresh && !down(&link.name));
    for link in settled.filter(|link| !told(link)) {
        let one_way = link.state == LinkState::OneWay;
        let how = if one_way { "works one way only" } else { "is silent" };
        problems.push(format!(
            "link {} to {name} {how}; other links go on. Look at its cable and firewalls, and at \
             the port and the links in the file of {name}.",
            link.name
        ));
    }
    problems
}
