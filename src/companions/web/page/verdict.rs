//! The page's headline, and the list of problems with their remedies.
use super::html::{emphasize, render_message};
use super::problems;
use super::serving::{self, GroupView};
use super::times;
use crate::view::View;
use latido_api::problems::ClusterProblem;
use latido_api::report::Report;
use latido_api::verdict::{Verdict, VerdictLevel, next_owner, standing_risk, unserved, verdict};
use latido_messages::{Message, Reader, ids, msg};
use maud::{Markup, html};
use std::time::Duration;

/// Number of problems visible without expanding the list.
const SHOWN: usize = 3;
/// The status age at which the engine counts as unresponsive. An open page asks it every second.
const UNRESPONSIVE: Duration = Duration::from_secs(5);

fn word(level: VerdictLevel) -> &'static str {
    match level {
        VerdictLevel::Healthy => "well",
        VerdictLevel::Warning => "look",
        VerdictLevel::Alarm => "alarm",
    }
}

/// The favicon: a ring, or a warning triangle.
pub(super) fn icon(level: VerdictLevel) -> &'static str {
    match level {
        VerdictLevel::Healthy => {
            "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
                 <circle cx='8' cy='8' r='5.5' fill='none' stroke='%23888' stroke-width='3'/></svg>"
        }
        VerdictLevel::Warning | VerdictLevel::Alarm => {
            "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
                 <path d='M8 1l8 14H0z' fill='%23c4281c'/><path d='M7 6h2v4H7zm0 5h2v2H7z' \
                 fill='%23fff'/></svg>"
        }
    }
}

/// The title of the window.
pub(super) fn title(verdict: &Verdict, view: &View, reader: Reader<'_>) -> String {
    format!("{} – {}", verdict.message.render(reader).trim_end_matches('.'), view.cluster)
}

/// The verdict, from the reports of all nodes.
pub(super) fn of(view: &View, groups: &[GroupView]) -> Verdict {
    let alarm = |message| Verdict { level: VerdictLevel::Alarm, message };
    let Some(status) = view.status.as_deref().filter(|_| view.age < UNRESPONSIVE) else {
        return alarm(msg!(page_silent, node = view.node));
    };
    if let Some(twice) = groups.iter().find(|group| group.has_two_owners()) {
        return alarm(msg!(page_runs_twice, group = twice.group.name, nodes = twice.nodes));
    }
    let is_blocked = serving::reports(view).any(|(report, _)| !report.blocking.is_empty());
    let mut found = verdict(
        status,
        groups.iter().map(|it| it.group),
        is_blocked,
        problems::all(view).is_empty(),
    );
    let unheard = status.nodes.iter().find(|node| serving::is_unheard(view, node));
    if let Some(peer) = unheard.filter(|_| found.message.is(ids::page_missing)) {
        found.message = msg!(page_apart, node = status.node, peer = peer.name);
    }
    found
}

/// The problems for `/health`. Empty only if every group is serving or deliberately stopped.
pub(crate) fn health_problems(status: &Report) -> Vec<Message> {
    match &status.problems[..] {
        [] => unserved(status, status.groups.iter())
            .map(|headline| headline.message)
            .into_iter()
            .collect(),
        problems => problems.iter().map(|text| status.messages.get(text)).collect(),
    }
}

/// The headline, maintenance notices, problems and open incidents.
pub(super) fn section(
    view: &View,
    reader: Reader<'_>,
    groups: &[GroupView],
    verdict: &Verdict,
) -> Markup {
    let silent = verdict.message.is(ids::page_silent);
    let mut found = if silent { Vec::new() } else { problems::all(view) };
    let nodes = view.status.iter().flat_map(|status| &status.nodes);
    let unheard: Vec<_> = nodes.filter(|node| serving::is_unheard(view, node)).collect();
    for node in &unheard {
        // Drop the problems in which the two nodes wrongly report each other as dead.
        let pair = [(&view.node, &node.name), (&node.name, &view.node)];
        found.retain(|it| {
            !pair.iter().any(|(by, of)| it.by == *by && it.problem.message.mentions(of))
        });
    }
    // Beside a problem, the risk would only distract.
    let risk = view
        .status
        .as_deref()
        .filter(|_| verdict.level == VerdictLevel::Healthy)
        .and_then(standing_risk);
    let (first, rest) = found.split_at(found.len().min(SHOWN));
    html! { section.verdict data-mood=(word(verdict.level)) data-stale[silent] {
        @if let Some(why) = &view.refusal {
            p.notice id="refusal" role="alert" {
                b { (say!(reader, page_refused_command)) } " " (render_message(why, reader))
            }
        }
        @for (report, _) in serving::reports(view) { (maintenance(report, view.now, reader)) }
        h1 data-title=(title(verdict, view, reader)) data-icon=(icon(verdict.level))
            data-version=(env!("CARGO_PKG_VERSION")) {
            // Hidden from screen readers, because the text that follows says the same.
            @if verdict.level != VerdictLevel::Healthy {
                svg.mark viewBox="0 0 24 24" aria-hidden="true" {
                    path d="M12 2 23 22H1z" {}
                    path.in d="M11 9h2v6h-2zm0 7.5h2v2h-2z" {}
                }
            }
            (verdict.message.render(reader))
        }
        @if let Some(lead) = lead(verdict, groups) { p.lead { (render_message(&lead, reader)) } }
        @for peer in unheard {
            p.lead { (say!(reader, page_apart_fix, node = view.node, peer = peer.name)) }
        }
        (list_problems(view, reader, first))
        @if !rest.is_empty() {
            details id="more" {
                summary { (say!(reader, page_more_problems, count = rest.len())) }
                (list_problems(view, reader, rest))
            }
        }
        @if let Some(risk) = risk { p.lead { (render_message(&risk, reader)) } }
        (super::forms::open(view, reader))
    } }
}

/// The sentence below the headline.
fn lead(verdict: &Verdict, groups: &[GroupView]) -> Option<Message> {
    match &verdict.message {
        it if it.is(ids::page_silent) => Some(msg!(page_silent_fix)),
        it if it.is(ids::page_runs_twice) => Some(msg!(page_twice_fix)),
        _ if verdict.level == VerdictLevel::Healthy => next_owner(groups.iter().map(|it| it.group)),
        _ => None,
    }
}

fn maintenance(report: &Report, now: f64, reader: Reader<'_>) -> Markup {
    html! { @if let Some(maintenance) = &report.maintenance { p.notice {
        @if let Some(left) = maintenance.left_s {
            @let time = times::clock(now + left as f64 + 30.0);
            (emphasize(&msg!(page_maintenance_until, node = report.node, time), reader))
        } @else {
            (emphasize(&msg!(page_maintenance, node = report.node), reader))
        }
    } } }
}

fn list_problems(view: &View, reader: Reader<'_>, problems: &[ClusterProblem]) -> Markup {
    let several = serving::reports(view).count() > 1;
    html! { @if !problems.is_empty() { ul.problems {
        @for ClusterProblem { by, shared, problem } in problems { li {
            @if several && !shared && !problem.message.mentions(by) {
                b.by { (say!(reader, page_says, node = *by)) } " "
            }
            (render_message(&problem.message, reader))
        } }
    } } }
}
