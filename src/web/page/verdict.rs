//! The page's headline, and the list of problems with their remedies.
use super::html::{emphasize, render_message};
use super::problems::{self, Problem};
use super::serving::{self, GroupView};
use super::times;
use crate::view::View;
use latido_api::health::HealthState;
use latido_api::report::{GroupReport, Report};
use latido_core::io::{NodeState, Phase};
use latido_messages::{Language, Message, ids, msg};
use maud::{Markup, html};

/// Number of problems visible without expanding the list.
const SHOWN: usize = 3;

/// The overall state, which sets the page's colour and icon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OverallHealth {
    Well,
    /// All groups are served, but something needs attention.
    Warning,
    /// Clients are without service, or may lose data.
    Alarm,
}

impl OverallHealth {
    fn word(self) -> &'static str {
        match self {
            OverallHealth::Well => "well",
            OverallHealth::Warning => "look",
            OverallHealth::Alarm => "alarm",
        }
    }

    /// The favicon: a ring, or a warning triangle.
    pub(super) fn icon(self) -> &'static str {
        match self {
            OverallHealth::Well => {
                "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
                 <circle cx='8' cy='8' r='5.5' fill='none' stroke='%23888' stroke-width='3'/></svg>"
            }
            OverallHealth::Warning | OverallHealth::Alarm => {
                "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
                 <path d='M8 1l8 14H0z' fill='%23c4281c'/><path d='M7 6h2v4H7zm0 5h2v2H7z' \
                 fill='%23fff'/></svg>"
            }
        }
    }
}

/// The summary sentence at the top of the page.
pub(super) struct Headline {
    pub(super) level: OverallHealth,
    message: Message,
}

impl Headline {
    /// The title of the window.
    pub(super) fn title(&self, view: &View, language: Language) -> String {
        format!("{} – {}", self.message.render(language).trim_end_matches('.'), view.cluster)
    }

    pub(super) fn of(view: &View, groups: &[GroupView]) -> Headline {
        let alarm = |message| Headline { level: OverallHealth::Alarm, message };
        let Some(status) = view.status.as_deref().filter(|_| view.age < serving::STALE) else {
            return alarm(msg!(page_silent, node = view.node));
        };
        if let Some(twice) = groups.iter().find(|group| group.has_two_owners()) {
            return alarm(msg!(page_runs_twice, group = twice.group.name, nodes = twice.nodes));
        }
        let unserved = unserved(status, groups.iter().map(|it| it.group));
        let blocked = serving::reports(view).any(|(report, _)| !report.blocking.is_empty());
        match unserved {
            Some(headline) if headline.level == OverallHealth::Alarm || !blocked => headline,
            _ if blocked => alarm(msg!(page_no_clients)),
            _ => all_served(view, status),
        }
    }
}

/// The problems for `/health`. Empty only if every group is serving or deliberately stopped.
pub(crate) fn health_problems(status: &Report) -> Vec<String> {
    match &status.problems[..] {
        [] => unserved(status, status.groups.iter())
            .map(|headline| headline.message.into())
            .into_iter()
            .collect(),
        problems => problems.to_vec(),
    }
}

/// The headline about unserved groups, or `None` if all are serving or deliberately stopped.
fn unserved<'a>(
    status: &Report,
    groups: impl Iterator<Item = &'a GroupReport> + Clone,
) -> Option<Headline> {
    use HealthState::{Down, Failing, Serving, Starting, Stopped, Unknown};
    if status.cut_off {
        let message = msg!(page_cut_off, node = status.node);
        return Some(Headline { level: OverallHealth::Alarm, message });
    }
    let all = || groups.clone().map(|it| (it.health.state.known().unwrap_or_default(), it));
    let (state, first) = all()
        .filter(|(state, _)| !matches!(state, Serving | Stopped))
        .min_by_key(|(state, it)| (!it.health.is_alarming(), *state != Down, *state != Failing))?;
    let alarms = first.health.is_alarming();
    let alike = || {
        all().filter(|(other, it)| if alarms { it.health.is_alarming() } else { *other == state })
    };
    let groups: Vec<&str> = alike().map(|(_, group)| group.name.as_str()).collect();
    let group = &first.name;
    let message = match (state, &first.owner) {
        (Down | Unknown, None) if !status.ready => msg!(page_waits, node = status.node),
        (Unknown, _) => msg!(page_health_unknown, groups),
        (Starting, Some(node)) if !alarms || groups.len() == 1 => msg!(page_starting, group, node),
        _ if alarms && alike().all(|(state, _)| state == Failing) => msg!(page_failing, groups),
        _ if alarms => msg!(page_down, groups),
        (_, Some(node)) if first.state == Phase::Stopping => msg!(page_stopping, group, node),
        _ => msg!(page_paused, group),
    };
    Some(Headline {
        level: if alarms { OverallHealth::Alarm } else { OverallHealth::Warning },
        message,
    })
}

/// The headline when all groups are served.
fn all_served(view: &View, status: &Report) -> Headline {
    let well = problems::all(view).is_empty();
    let unheard = status.nodes.iter().find(|node| serving::is_unheard(view, node));
    let away = |state: NodeState| matches!(state, NodeState::Dead | NodeState::Unknown);
    let voters = status.nodes.iter().chain(&status.witnesses).filter(|node| !node.me);
    let missing = voters.filter(|node| node.state.known().is_some_and(away));
    let nodes: Vec<&str> = missing.map(|node| node.name.as_str()).collect();
    let message = match unheard {
        _ if !status.ready => msg!(page_waits, node = status.node),
        _ if well => msg!(page_all_well),
        Some(peer) => msg!(page_apart, node = status.node, peer = peer.name),
        None if nodes.is_empty() => msg!(page_attention),
        None => msg!(page_missing, nodes),
    };
    Headline { level: if well { OverallHealth::Well } else { OverallHealth::Warning }, message }
}

/// The headline, maintenance notices, problems and open incidents.
pub(super) fn section(
    view: &View,
    language: Language,
    groups: &[GroupView],
    verdict: &Headline,
) -> Markup {
    let silent = verdict.message.is(ids::page_silent);
    let mut found = if silent { Vec::new() } else { problems::all(view) };
    let nodes = view.status.iter().flat_map(|status| &status.nodes);
    let unheard: Vec<_> = nodes.filter(|node| serving::is_unheard(view, node)).collect();
    for node in &unheard {
        // Drop the problems in which the two nodes wrongly report each other as dead.
        let pair = [(&view.node, &node.name), (&node.name, &view.node)];
        found.retain(|it| !pair.iter().any(|(by, of)| it.by == *by && it.message.mentions(of)));
    }
    let (first, rest) = found.split_at(found.len().min(SHOWN));
    html! { section.verdict data-mood=(verdict.level.word()) {
        @for (report, _) in serving::reports(view) { (maintenance(report, view.now, language)) }
        h1 data-title=(verdict.title(view, language)) data-icon=(verdict.level.icon())
            data-version=(env!("CARGO_PKG_VERSION")) {
            // Hidden from screen readers, because the text that follows says the same.
            @if verdict.level != OverallHealth::Well {
                svg.mark viewBox="0 0 24 24" aria-hidden="true" {
                    path d="M12 2 23 22H1z" {}
                    path.in d="M11 9h2v6h-2zm0 7.5h2v2h-2z" {}
                }
            }
            (verdict.message.render(language))
        }
        @if let Some(lead) = lead(verdict, groups) { p.lead { (render_message(&lead, language)) } }
        @for peer in unheard {
            p.lead { (say!(language, page_apart_fix, node = view.node, peer = peer.name)) }
        }
        (list_problems(view, language, first))
        @if !rest.is_empty() {
            details id="more" {
                summary { (say!(language, page_more_problems, count = rest.len())) }
                (list_problems(view, language, rest))
            }
        }
        (super::forms::open(view, language))
    } }
}

/// The sentence below the headline.
fn lead(verdict: &Headline, groups: &[GroupView]) -> Option<Message> {
    match &verdict.message {
        it if it.is(ids::page_silent) => Some(msg!(page_silent_fix)),
        it if it.is(ids::page_runs_twice) => Some(msg!(page_twice_fix)),
        _ if verdict.level == OverallHealth::Well => ready(groups),
        _ => None,
    }
}

/// Describes which node would take over if the serving node failed. Only one that has been tried
/// is known to.
fn ready(groups: &[GroupView]) -> Option<Message> {
    let running = groups.iter().filter(|group| group.health() == HealthState::Serving);
    let is_tried =
        running.clone().all(|it| it.others().next().is_some_and(|node| it.group.is_tried_on(node)));
    let pairs: Vec<[&str; 2]> = running
        .map(|group| Some([group.node()?, group.others().next()?]))
        .collect::<Option<_>>()?;
    let first = pairs.first()?;
    let same = pairs.iter().all(|pair| pair == first);
    let [node, peer] = first;
    Some(match (is_tried, same) {
        (true, true) => msg!(page_second_ready, node, peer),
        (true, false) => msg!(page_any_ready),
        (false, true) => msg!(page_second_untried, node, peer),
        (false, false) => msg!(page_any_untried),
    })
}

fn maintenance(report: &Report, now: f64, language: Language) -> Markup {
    html! { @if let Some(maintenance) = &report.maintenance { p.notice {
        @if let Some(left) = maintenance.left_s {
            @let time = times::clock(now + left as f64 + 30.0);
            (emphasize(&msg!(page_maintenance_until, node = report.node, time), language))
        } @else {
            (emphasize(&msg!(page_maintenance, node = report.node), language))
        }
    } } }
}

fn list_problems(view: &View, language: Language, problems: &[Problem]) -> Markup {
    let several = serving::reports(view).count() > 1;
    html! { @if !problems.is_empty() { ul.problems {
        @for problem in problems { li {
            @if several && !problem.shared && !problem.message.mentions(problem.by) {
                b.by { (say!(language, page_says, node = problem.by)) } " "
            }
            (render_message(&problem.message, language))
        } }
    } } }
}
