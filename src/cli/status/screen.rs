//! The screen of `latido status`, 80 columns wide.
use super::{fence, wrapped};
use crate::cli::{balance, mon, sync, uplink};
use latido_api::health::{HealthReport, HealthState};
use latido_api::problems::{NodeProblem, with_relayed};
use latido_api::report::{GroupReport, NodeReport, PeerLinkReport, Report};
use latido_api::verdict::{Verdict, VerdictLevel, next_owner, standing_risk, verdict};
use latido_api::volumes::volumes_of;
use latido_api::{guards, placement, span, span_message, versions};
use latido_core::io::{LinkState, NodeState, Phase};
use latido_core::time::Duration;
use latido_messages::{Language, Message, ids, msg};
use std::fmt::Write;

pub(super) fn screen(report: &Report, colour: bool, language: Language) -> String {
    let render = |message: Message| message.render(language);
    let paragraph = |message: Message| wrapped("", "  ", &render(message));
    // Shown first, because failures are not handled during maintenance.
    let mut text: String = maintenance(report).map(paragraph).collect();
    if !text.is_empty() {
        text.push('\n');
    }
    let problems = with_relayed(report);
    let is_healthy = problems.is_empty();
    text.extend(verdict_lines(report, &problems).map(paragraph));
    text.push('\n');
    if !is_healthy {
        let (on, off) = if colour { ("\x1b[1;31m", "\x1b[0m") } else { ("", "") };
        let _ = writeln!(text, "{on}{}{off}", render(msg!(status_problems)));
        text.extend(problems.into_iter().map(|it| wrapped("  ! ", "    ", &render(it.message))));
        text.push('\n');
    }
    text.push_str(&daemon_lines(report, language));
    let state = render(msg!(status_column_state));
    let (node, links) = (render(msg!(status_column_node)), render(msg!(status_column_links)));
    let _ = writeln!(text, "\n{node:<16} {state:<10} {links}");
    text.extend(report.nodes.iter().map(|node| node_lines(node, report, language)));
    text.extend(report.witnesses.iter().map(|witness| witness_line(witness, report, language)));
    for link in &report.links {
        if let Some(modem) = &link.modem {
            text.push_str(&wrapped("  ", "    ", &render(modem.message(&link.name))));
        }
    }
    text.push_str(&fence::lines(report, language));
    if !report.references.is_empty() {
        let _ = writeln!(text, "\n{:<16} {state}", render(msg!(status_column_reference)));
        for reference in &report.references {
            let head = format!("{:<16} ", reference.name);
            let line = guards::line(reference);
            text.push_str(&wrapped(&head, &" ".repeat(17), &render(line)));
        }
    }
    text.push_str(&uplink::line(report));
    text.push_str(&balance::status_lines(report, language));
    text.push_str(&mon::line(report));
    let [group, owner, term] =
        [msg!(status_column_group), msg!(status_column_owner), msg!(status_column_term)]
            .map(render);
    let _ = writeln!(text, "\n{group:<16} {state:<10} {owner:<16} {term}");
    text.extend(report.groups.iter().map(|group| group_lines(group, report, language)));
    text.extend(volumes_of(report).map(|it| wrapped("", "  ", &render(it.summary()))));
    text.push_str(&sync::lines(report));
    text.extend((!is_healthy).then(|| event_lines(report, language)));
    text
}

/// The page's verdict, who serves, and the standing risk.
fn verdict_lines(report: &Report, problems: &[NodeProblem]) -> impl Iterator<Item = Message> {
    let is_blocked =
        !report.blocking.is_empty() || problems.iter().any(|it| it.kind.blocks_clients());
    let Verdict { level, message } =
        verdict(report, report.groups.iter(), is_blocked, problems.is_empty());
    let serving = report.nodes.iter().filter_map(|node| {
        let own = report.groups.iter().filter(|it| it.owner.as_ref() == Some(&node.name));
        let own = own.filter(|it| it.health.state == HealthState::Serving);
        let groups = Vec::from_iter(own.map(|group| group.name.as_str()));
        (!groups.is_empty()).then(|| msg!(status_serving, groups, node = node.name))
    });
    let next = next_owner(report.groups.iter()).filter(|_| level == VerdictLevel::Healthy);
    let line = Message::join([message].into_iter().chain(serving).chain(next), " ");
    [line].into_iter().chain(standing_risk(report))
}

fn seconds(seconds: u64) -> Message {
    span_message(Duration::from_millis(seconds.saturating_mul(1000)))
}

/// Describes the maintenance mode of this node and of its peers.
fn maintenance(report: &Report) -> impl Iterator<Item = Message> {
    let own = report.maintenance.as_ref().map(|maintenance| {
        msg!(status_maintenance, node = report.node, left = maintenance.left_s.map(seconds))
    });
    let others = report.nodes.iter().filter(|node| node.maintenance && !node.me);
    let nodes: Vec<&String> = others.map(|node| &node.name).collect();
    own.into_iter().chain((!nodes.is_empty()).then(|| msg!(status_maintenance_others, nodes)))
}

/// Formats the lines about this daemon, its quorum rule and its guards.
fn daemon_lines(report: &Report, language: Language) -> String {
    let paragraph = |message: Message| wrapped("", "  ", &message.render(language));
    let Report { node, version, quorum, gate, messages, .. } = report;
    let state = match (report.shutting_down, report.ready) {
        (true, _) => "ending",
        (false, true) => "ready",
        (false, false) => "starting",
    };
    let up = seconds(report.uptime_s);
    let mut text = paragraph(msg!(status_daemon, node, state, up, version));
    text.extend(versions::pending_restart(report).map(paragraph));
    text.extend(versions::differences(report).map(paragraph));
    let (rule, why) = (quorum.rule.as_str(), messages.get(&quorum.why));
    text.extend(quorum.safe.then(|| paragraph(msg!(status_quorum, rule, safe = true, why))));
    // Skip the first warning, which is the standing risk.
    for warning in quorum.warnings.iter().skip(1).filter(|it| !quorum.urgent.contains(it)) {
        let line = msg!(status_also, warning = messages.get(warning));
        text.push_str(&wrapped("  ", "    ", &line.render(language)));
    }
    if !report.authenticated {
        text.push_str(&paragraph(msg!(status_unauthenticated)));
    }
    if !gate.why.is_empty() {
        let why = messages.get(&gate.why);
        text.push_str(&paragraph(msg!(status_gate, active = gate.active, why)));
    }
    text.extend(
        report.watchdog.summaries(messages).filter(|it| it.is(ids::watchdog_line)).map(paragraph),
    );
    text
}

/// The last five events.
fn event_lines(report: &Report, language: Language) -> String {
    let mut text = String::new();
    if !report.events.is_empty() {
        let _ = writeln!(text, "\n{}", msg!(status_events).render(language));
    }
    let skip = report.events.len().saturating_sub(5);
    for event in &report.events[skip..] {
        // Omit the date to save space. The log still has it.
        let date = event.time.starts_with(|c: char| c.is_ascii_digit());
        let time = event.time.split(' ').nth(1).filter(|_| date).unwrap_or(&event.time);
        let line = report.messages.get(&event.text).render(language);
        text.push_str(&wrapped(&format!("{time} "), "             ", &line));
    }
    text
}

/// The name and the state of a node or a witness, in their columns.
fn node_head(node: &NodeReport, report: &Report, language: Language) -> String {
    let state = if node.standby && (node.me || node.is_heard()) {
        msg!(status_standby)
    } else if node.me {
        msg!(status_this_node)
    } else if report.cut_off && node.state == NodeState::Dead {
        msg!(status_not_heard)
    } else {
        msg!(status_node_state, state = node.state.as_str())
    };
    format!("{:<16} {:<10} ", node.name, state.render(language))
}

fn node_lines(node: &NodeReport, report: &Report, language: Language) -> String {
    let links: Vec<String> = node.links.iter().map(|link| link_text(link, language)).collect();
    let mut text = wrapped(&node_head(node, report, language), &" ".repeat(28), &links.join(", "));
    if let Some(why) = &node.why {
        text.push_str(&wrapped("  ", "  ", &report.messages.get(&why.text).render(language)));
    }
    text
}

fn link_text(link: &PeerLinkReport, language: Language) -> String {
    let show = |us: u64| span(Duration::from_micros(us));
    let state = match link.rtt_us {
        Some(us) if link.state == LinkState::Up => {
            let jitter = link.jitter_us.map_or(String::new(), |us| format!(" ± {}", show(us)));
            show(link.rtt_mean_us.unwrap_or(us)) + &jitter
        }
        _ => msg!(status_link_state, state = link.state.as_str()).render(language),
    };
    let loss = link.loss_ppm.filter(|_| link.state != LinkState::Down);
    let loss = loss.map(|ppm| msg!(status_lost, percent = percent(ppm)));
    let last = link.last_ms.map(|ms| span_message(Duration::from_millis(ms)));
    let more = loss.into_iter().chain(last.map(|time| msg!(status_ago, time)));
    match Message::join(more, ", ").render(language).as_str() {
        "" => format!("{} {state}", link.name),
        more => format!("{} {state} ({more})", link.name),
    }
}

/// Formats `ppm` as a percentage, with two decimals below 1 % and none otherwise.
fn percent(ppm: u32) -> String {
    match ppm {
        0 => "0".to_owned(),
        1..10_000 => format!("{:.2}", f64::from(ppm.max(100)) / 1e4),
        _ => format!("{:.0}", f64::from(ppm) / 1e4),
    }
}

/// A witness's line. It lists only working links, because any one of them is enough.
fn witness_line(witness: &NodeReport, report: &Report, language: Language) -> String {
    let up = witness.links.iter().filter(|link| link.state == LinkState::Up);
    let links: Vec<String> = up
        .map(|link| match link.rtt_us {
            Some(us) => format!("{} {}", link.name, span(Duration::from_micros(us))),
            None => link.name.clone(),
        })
        .collect();
    let mut line = msg!(status_witness).render(language);
    if !links.is_empty() {
        let _ = write!(line, ": {}", links.join(", "));
    }
    if let Some(board) = &witness.board {
        let (up, cause) = (seconds(board.uptime_s.into()), report.messages.get(&board.cause));
        let text = msg!(status_board, version = board.firmware, up, starts = board.starts, cause);
        let _ = write!(line, "; {}", text.render(language));
        if let Some(volts) = board.millivolts {
            let _ = write!(line, ", {}.{:02} V", volts / 1000, volts % 1000 / 10);
        }
    }
    wrapped(&node_head(witness, report, language), &" ".repeat(28), &line)
}

fn group_lines(group: &GroupReport, report: &Report, language: Language) -> String {
    let render = |message: Message| message.render(language);
    let GroupReport { name, health, term, pinned, .. } = group;
    // Show "running" only if clients are served.
    let is_unserved = health.state != HealthState::Serving;
    let state = if is_unserved && group.state == Phase::Running {
        health.state.as_str()
    } else {
        group.state.as_str()
    };
    let state = render(msg!(status_group_state, state));
    let owner = group.owner.clone().unwrap_or_else(|| render(msg!(status_no_owner)));
    let mut text = wrapped(
        &format!("{name:<16} {state:<10} {owner:<16} "),
        &" ".repeat(45),
        &render(msg!(status_term, count = term.count, node = term.node, pinned)),
    );
    let names: Vec<&str> = group.resources.iter().map(|resource| resource.name.as_str()).collect();
    text.push_str(&wrapped("  ", "  ", &names.join(", ")));
    text.push_str(&wrapped("  ", "    ", &render(health_line(health, report))));
    text.extend(placement::explanations(group).map(|why| wrapped("  ", "    ", &render(why))));
    text.extend(group.trial_lines().map(|line| wrapped("  ", "    ", &render(line))));
    for warning in &health.warnings {
        text.push_str(&wrapped("  ", "    ", &render(report.messages.get(warning))));
    }
    let tracked =
        report.conditions.iter().filter(|it| it.required.is_some() && it.needed_by.contains(name));
    let checks = Message::join(
        tracked.map(|it| msg!(status_tracked, name = it.name, state = it.state.as_str())),
        ", ",
    );
    if !checks.is_empty() {
        text.push_str(&wrapped("  ", "    ", &render(msg!(status_tracking, checks))));
    }
    if group.stopped_by_hand {
        text.push_str(&wrapped("  ", "  ", &render(msg!(status_stopped_by_hand, group = name))));
    }
    text
}

fn health_line(health: &HealthReport, report: &Report) -> Message {
    let why = (!health.why.is_empty()).then(|| report.messages.get(&health.why));
    let (state, planned) = (health.state.as_str(), health.planned && health.is_outage());
    msg!(status_health, state, lasts = seconds(health.since_s), planned, why)
}
