//! The page's headline: all is well, or what is wrong; and then what to do.
use super::html::{daemon, stress};
use super::labels::{Label, list};
use super::serving::{self, GroupView};
use super::{Language, times};
use crate::view::View;
use latido_api::problems;
use latido_api::report::Report;
use latido_core::io::{NodeState, Phase};
use maud::{Markup, html};

/// Problems that stand on the page at once; the rest can be unfolded.
const SHOWN: usize = 3;

/// How the page looks from afar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OverallHealth {
    /// Nothing is coloured.
    Well,
    /// Everything is served, and something needs somebody.
    Look,
    /// Somebody is without service, or may lose data.
    Alarm,
}

impl OverallHealth {
    fn word(self) -> &'static str {
        match self {
            OverallHealth::Well => "well",
            OverallHealth::Look => "look",
            OverallHealth::Alarm => "alarm",
        }
    }

    /// The picture in the browser's tab: a ring, or a triangle.
    pub(super) fn icon(self) -> &'static str {
        match self {
            OverallHealth::Well => {
                "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
                 <circle cx='8' cy='8' r='5.5' fill='none' stroke='%23888' stroke-width='3'/></svg>"
            }
            OverallHealth::Look | OverallHealth::Alarm => {
                "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
                 <path d='M8 1l8 14H0z' fill='%23c4281c'/><path d='M7 6h2v4H7zm0 5h2v2H7z' \
                 fill='%23fff'/></svg>"
            }
        }
    }
}

/// The first sentence.
pub(super) struct Headline {
    pub(super) mood: OverallHealth,
    label: Label,
    with: Vec<String>,
}

impl Headline {
    fn new(mood: OverallHealth, label: Label, with: &[&str]) -> Headline {
        Headline { mood, label, with: with.iter().map(|text| (*text).to_owned()).collect() }
    }

    /// As a text.
    pub(super) fn text(&self, language: Language) -> String {
        let with: Vec<&str> = self.with.iter().map(String::as_str).collect();
        self.label.with(language, &with)
    }

    /// The title of the window.
    pub(super) fn title(&self, view: &View, language: Language) -> String {
        format!("{} – {}", self.text(language).trim_end_matches('.'), view.cluster)
    }

    pub(super) fn of(view: &View, groups: &[GroupView], language: Language) -> Headline {
        let Some(status) = view.status.as_deref().filter(|_| view.age < serving::STALE) else {
            return Headline::new(OverallHealth::Alarm, Label::Silent, &[&view.node]);
        };
        let names = |of: &dyn Fn(&GroupView) -> bool| -> Vec<&str> {
            groups.iter().filter(|one| of(one)).map(|one| one.group.name.as_str()).collect()
        };
        let several = |names: &[&str], one: Label, more: Label| {
            let label = if names.len() == 1 { one } else { more };
            Headline::new(OverallHealth::Alarm, label, &[&list(names, language)])
        };
        if let Some(twice) = groups.iter().find(|group| group.is_twice()) {
            let nodes = list(&twice.nodes, language);
            return Headline::new(
                OverallHealth::Alarm,
                Label::RunsTwice,
                &[&twice.group.name, &nodes],
            );
        }
        let down = names(&|one| {
            !one.is_up() && !one.is_moving() && !one.group.stopped_by_hand && status.ready
        });
        if !down.is_empty() {
            return several(&down, Label::Down, Label::DownSeveral);
        }
        if serving::reports(view).any(|(report, _)| !report.blocking.is_empty()) {
            return Headline::new(OverallHealth::Alarm, Label::NoClients, &[]);
        }
        let failing = names(&|one| one.failed().next().is_some());
        let parts = groups.iter().flat_map(GroupView::failed).map(|one| one.name.as_str());
        let parts = list(&parts.collect::<Vec<_>>(), language);
        match &failing[..] {
            [] => {}
            [one] => return Headline::new(OverallHealth::Alarm, Label::Trouble, &[one, &parts]),
            _ => return several(&failing, Label::Trouble, Label::TroubleSeveral),
        }
        calm(view, status, groups, language)
    }
}

/// Everything is served, or about to be.
fn calm(view: &View, status: &Report, groups: &[GroupView], language: Language) -> Headline {
    let mood = if found(view).is_empty() { OverallHealth::Well } else { OverallHealth::Look };
    if let Some(moving) = groups.iter().find(|group| group.is_moving()) {
        let starts = moving.phase == Phase::Starting;
        let label = if starts { Label::Starting } else { Label::Stopping };
        let node = moving.node().unwrap_or_default();
        return Headline::new(mood, label, &[&moving.group.name, node]);
    }
    if !status.ready {
        return Headline::new(mood, Label::Waits, &[&status.node]);
    }
    if mood == OverallHealth::Well {
        return Headline::new(mood, Label::AllWell, &[]);
    }
    let mut nodes = status.nodes.iter();
    if let Some(node) = nodes.find(|node| serving::is_cut_off(view, node)) {
        return Headline::new(mood, Label::Apart, &[&status.node, &node.name]);
    }
    let away = |state: &NodeState| matches!(state, NodeState::Dead | NodeState::Unknown);
    let voters = status.nodes.iter().chain(&status.witnesses).filter(|node| !node.me);
    let missing = voters.filter(|node| node.state.known().is_some_and(|state| away(&state)));
    let missing: Vec<&str> = missing.map(|node| node.name.as_str()).collect();
    let names = list(&missing, language);
    match missing.len() {
        0 => Headline::new(mood, Label::SeeBelow, &[]),
        1 => Headline::new(mood, Label::Missing, &[&names]),
        _ => Headline::new(mood, Label::MissingSeveral, &[&names]),
    }
}

/// Something that needs somebody.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Problem {
    /// Who says it: "here" means that node.
    pub(super) by: String,
    pub(super) text: String,
}

/// What needs somebody, most urgent first: what all nodes say, each thing once.
pub(super) fn found(view: &View) -> Vec<Problem> {
    let mut nodes: Vec<(&Report, Vec<String>)> =
        serving::reports(view).map(|(report, _)| (report, problems(report))).collect();
    // Who speaks of services speaks first.
    nodes.sort_by_key(|(report, said)| {
        let of_service = |text: &String| {
            let groups = report.groups.iter();
            !report.blocking.is_empty() || groups.into_iter().any(|group| begins(text, &group.name))
        };
        !said.iter().any(of_service)
    });
    // The desk of a node that is known to be away cannot answer.
    let voters = view.status.iter().flat_map(|status| &status.nodes);
    let away: Vec<&str> =
        voters.filter(|node| !node.me && !node.is_heard()).map(|node| &*node.name).collect();
    let own = view.troubles.iter().filter(|text| !away.iter().any(|name| is_about(text, name)));
    let own = own.map(|text| Problem { by: view.node.clone(), text: text.clone() });
    let mut all: Vec<Problem> = Vec::new();
    for (report, said) in nodes {
        for text in said {
            if !all.iter().any(|known| is_same(known, &report.node, &text)) {
                all.push(Problem { by: report.node.clone(), text });
            }
        }
    }
    all.extend(own);
    all
}

/// Whether a sentence is about a node, among others.
fn is_about(text: &str, node: &str) -> bool {
    text.split_whitespace().any(|word| word.trim_end_matches(['.', ',', ';', ':', ')']) == node)
}

/// `web is …`, `web/nginx does …`
fn begins(text: &str, group: &str) -> bool {
    text.strip_prefix(group).is_some_and(|rest| rest.starts_with([' ', '/']))
}

/// Whether two nodes say the same: in the same words, or each of the other one. Times differ.
fn is_same(known: &Problem, node: &str, text: &str) -> bool {
    let words = |text: &str, names: [&str; 2]| -> String {
        let words = text.split_whitespace().map(|word| {
            let name = word.trim_end_matches(['.', ',', ';', ':', ')']);
            match names.iter().position(|known| *known == name) {
                Some(place) => format!("{{{place}}}"),
                None => word.chars().filter(|c| !c.is_ascii_digit()).collect(),
            }
        });
        words.collect::<Vec<_>>().join(" ")
    };
    let ours = words(&known.text, [&known.by, node]);
    ours == words(text, [&known.by, node]) || ours == words(text, [node, &known.by])
}

/// The first sentence and what belongs to it.
pub(super) fn section(
    view: &View,
    language: Language,
    groups: &[GroupView],
    verdict: &Headline,
) -> Markup {
    let silent = verdict.label == Label::Silent;
    let mut found = if silent { Vec::new() } else { found(view) };
    let nodes = view.status.iter().flat_map(|status| &status.nodes);
    let cut_off: Vec<_> = nodes.filter(|node| serving::is_cut_off(view, node)).collect();
    for node in &cut_off {
        // What those say of each other who know only heartbeats: that the other one is dead, and
        // what to do then.
        let pair = [&view.node, &node.name];
        found.retain(|problem| {
            let other = pair.iter().find(|name| **name != &problem.by);
            let of_pair = pair.contains(&&problem.by);
            !of_pair || !other.is_some_and(|other| is_about(&problem.text, other))
        });
    }
    let (first, rest) = found.split_at(found.len().min(SHOWN));
    html! { section.verdict data-mood=(verdict.mood.word()) {
        @for (report, _) in serving::reports(view) { (maintenance(report, view.now, language)) }
        h1 data-title=(verdict.title(view, language)) data-icon=(verdict.mood.icon())
            data-version=(env!("CARGO_PKG_VERSION")) {
            // What a triangle says without words; the words stand behind it.
            @if verdict.mood != OverallHealth::Well {
                svg.mark viewBox="0 0 24 24" aria-hidden="true" {
                    path d="M12 2 23 22H1z" {}
                    path.in d="M11 9h2v6h-2zm0 7.5h2v2h-2z" {}
                }
            }
            (verdict.text(language))
        }
        @if silent {
            p.lead { (Label::SilentCure.of(language)) code { "latido status" } }
        } @else if verdict.label == Label::RunsTwice {
            p.lead { (Label::TwiceCure.of(language)) }
        } @else if verdict.mood == OverallHealth::Well {
            @if let Some(ready) = ready(groups, language) { p.lead { (ready) } }
        }
        @for node in cut_off {
            p.lead { (Label::ApartCure.with(language, &[&view.node, &node.name])) }
        }
        (list_problems(view, language, first))
        @if !rest.is_empty() {
            details id="more" {
                summary { (Label::MoreProblems.with(language, &[&rest.len().to_string()])) }
                (list_problems(view, language, rest))
            }
        }
        (super::forms::open(view, language))
    } }
}

/// Who would go on if the serving node failed.
fn ready(groups: &[GroupView], language: Language) -> Option<String> {
    let running = groups.iter().filter(|group| group.is_up());
    let pairs: Vec<[&str; 2]> = running
        .map(|group| Some([group.node()?, group.others().next()?]))
        .collect::<Option<_>>()?;
    let first = pairs.first()?;
    let same = pairs.iter().all(|pair| pair == first);
    Some(if same { Label::SecondReady } else { Label::AnyReady }.with(language, first))
}

fn maintenance(report: &Report, now: f64, language: Language) -> Markup {
    html! { @if let Some(maintenance) = &report.maintenance { p.notice {
        @if let Some(left) = maintenance.left_s {
            @let until = times::clock(now + left as f64 + 30.0);
            (stress(Label::MaintenanceUntil, language, &[&report.node, &until]))
        } @else {
            (stress(Label::Maintenance, language, &[&report.node]))
        }
    } } }
}

fn list_problems(view: &View, language: Language, problems: &[Problem]) -> Markup {
    html! { @if !problems.is_empty() { ul.problems {
        @for problem in problems { li {
            @if !view.others.is_empty() && is_relative(&problem.text) {
                b.by { (Label::Says.with(language, &[&problem.by])) } " "
            }
            (daemon(&problem.text, language))
        } }
    } } }
}

/// Whether it can only be understood if one knows which node says it.
fn is_relative(text: &str) -> bool {
    let words = || text.split(|c: char| !c.is_alphanumeric());
    text.contains("this node") || words().any(|word| ["here", "us", "our"].contains(&word))
}
