//! Forms for logged-in users, and the confirmation before each action.
use super::html::{daemon, hidden};
use super::labels::{Label, list};
use super::serving::{self, GroupView};
use super::{Language, times};
use crate::view::View;
use latido_api::report::Report;
use maud::{Markup, html};

/// Lengths of a maintenance, in minutes.
const MINUTES: [u32; 4] = [30, 60, 240, 1440];

/// What somebody wants to be done: the fields of the form, empty where there is none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FormAction {
    /// `do`: takeover, standby, failback, maintenance or acknowledge.
    pub(crate) what: String,
    /// `group`: all of them, if it is empty.
    pub(crate) group: String,
    /// `node`: where; the node that serves the page, if it is empty.
    pub(crate) node: String,
    /// `state`: on or off, for a maintenance.
    pub(crate) state: String,
    /// `for`: minutes, for a maintenance.
    pub(crate) minutes: String,
    /// `subject`: what is acknowledged.
    pub(crate) subject: String,
}

impl FormAction {
    /// The fields as a form has them, without those that are empty.
    fn fields(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let all = [
            ("do", &self.what),
            ("group", &self.group),
            ("node", &self.node),
            ("state", &self.state),
            ("for", &self.minutes),
            ("subject", &self.subject),
        ];
        all.into_iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| (name, &**value))
    }
}

/// Something about a group or a node. `node` is left out where it is the one that serves the page.
fn action(view: &View, what: &str, group: &str, node: &str) -> FormAction {
    let node = if node == view.node { "" } else { node };
    let [what, group, node] = [what, group, node].map(str::to_owned);
    FormAction { what, group, node, ..FormAction::default() }
}

/// A form that asks for this, with `controls` in it.
fn form(
    view: &View,
    language: Language,
    to: &str,
    action: &FormAction,
    controls: Markup,
) -> Markup {
    html! { form method="post" action={ (to) "?lang=" (language.code()) } {
        (hidden("token", &view.token))
        @for (name, value) in action.fields() { (hidden(name, value)) }
        (controls)
    } }
}

fn button(view: &View, language: Language, to: &str, action: &FormAction, text: &str) -> Markup {
    form(view, language, to, action, html! { button { (text) } })
}

/// Where a group can go.
pub(super) fn of_group(view: &View, language: Language, serving: &GroupView) -> Markup {
    if view.user.is_none() || serving.group.stopped_by_hand {
        return html! {};
    }
    let name = &serving.group.name;
    let others: Vec<&str> = serving.others().collect();
    html! { div.do {
        @if let [node] = others[..] {
            @let text = Label::MoveTo.with(language, &[node]);
            (button(view, language, "/ask", &action(view, "takeover", name, node), &text))
        } @else if !others.is_empty() {
            (form(view, language, "/ask", &action(view, "takeover", name, ""), html! {
                label {
                    (Label::MoveToOne.of(language)) " "
                    select name="node" { @for node in &others { option { (node) } } }
                }
                " " button { (Label::Move.of(language)) }
            }))
        }
        @if let Some(node) = serving.node().filter(|_| serving.group.pinned) {
            @let back = action(view, "failback", name, node);
            (button(view, language, "/ask", &back, Label::MoveBack.of(language)))
        }
    } }
}

/// Work on each node whose desk answers.
pub(super) fn of_nodes(view: &View, language: Language) -> Markup {
    html! { @if view.user.is_some() {
        @for (number, (report, _)) in serving::reports(view).enumerate() {
            @let (what, label) = match report.nodes.iter().any(|node| node.me && node.standby) {
                true => ("failback", Label::EndStandby),
                false => ("standby", Label::Empty),
            };
            @let text = label.with(language, &[&report.node]);
            details id={ "w" (number) } {
                summary { (Label::Work.with(language, &[&report.node])) }
                div.do {
                    (maintenance(view, language, report))
                    (button(view, language, "/ask", &action(view, what, "", &report.node), &text))
                }
            }
        }
    } }
}

fn maintenance(view: &View, language: Language, report: &Report) -> Markup {
    let on = report.maintenance.is_some();
    let state = if on { "off" } else { "on" }.to_owned();
    let action = FormAction { state, ..action(view, "maintenance", "", &report.node) };
    if on {
        return button(view, language, "/do", &action, Label::EndMaintenance.of(language));
    }
    let controls = html! {
        label {
            (Label::MaintenanceFor.of(language)) " "
            select name="for" { @for minutes in MINUTES {
                @let (label, per) =
                    if minutes < 60 { (Label::Minutes, 1) } else { (Label::Hours, 60) };
                option value=(minutes) { (label.with(language, &[&(minutes / per).to_string()])) }
            } }
        }
        " " button { (Label::Begin.of(language)) }
    };
    form(view, language, "/do", &action, controls)
}

/// What people were told, and nobody has taken on yet.
pub(super) fn open(view: &View, language: Language) -> Markup {
    html! { @if !view.open.is_empty() { div.open {
        p { (Label::Nobody.of(language)) }
        ul.parts { @for (subject, words) in &view.open { li {
            (daemon(words, language))
            @if view.user.is_some() {
                @let subject = subject.clone();
                @let action = FormAction { subject, ..action(view, "acknowledge", "", "") };
                " " (button(view, language, "/do", &action, Label::Acknowledge.of(language)))
            }
        } } }
    } } }
}

/// The question: what will happen, and the button that does it.
pub(super) fn confirm(view: &View, language: Language, action: &FormAction) -> Markup {
    let (title, text) = question(view, language, action, &serving::all(view));
    html! {
        h1 { (title) }
        @if !text.is_empty() { p.lead { (text) } }
        div.do {
            (button(view, language, "/do", action, Label::Yes.of(language)))
            (super::way_back(Label::No, language))
        }
    }
}

fn question(
    view: &View,
    language: Language,
    action: &FormAction,
    groups: &[GroupView],
) -> (String, String) {
    let say = |label: Label, with: &[&str]| label.with(language, with);
    let node = if action.node.is_empty() { &view.node } else { &action.node };
    let group = groups.iter().find(|serving| serving.group.name == action.group);
    match (action.what.as_str(), group) {
        ("takeover", Some(serving)) => {
            let name = &action.group;
            let title = say(Label::AskMove, &[name, node]);
            let Some(from) = serving.node() else {
                return (title, say(Label::AskStartText, &[name, node]));
            };
            let mut text = say(Label::AskMoveText, &[name, from, node]);
            if let Some(seconds) = last_move(serving) {
                text.push(' ');
                text.push_str(&say(Label::LastTime, &[&times::length(seconds, language)]));
            }
            (title, text)
        }
        ("failback", Some(serving)) => {
            let best = serving.group.prefer.first().map_or("", String::as_str);
            let name = &action.group;
            (say(Label::AskReturn, &[name]), say(Label::AskReturnText, &[name, best]))
        }
        ("standby", None) => {
            let here = groups.iter().filter(|serving| serving.node() == Some(node.as_str()));
            let here: Vec<&str> = here.map(|serving| serving.group.name.as_str()).collect();
            let text = match here.is_empty() {
                true => say(Label::AskEmptyNothing, &[node]),
                false => say(Label::AskEmptyText, &[node, &list(&here, language)]),
            };
            (say(Label::AskEmpty, &[node]), text)
        }
        ("failback", None) => {
            (say(Label::AskEndStandby, &[node]), say(Label::AskEndStandbyText, &[node]))
        }
        _ => {
            let words: Vec<&str> = action.fields().map(|(_, value)| value).collect();
            (say(Label::AskOther, &[]), words.join(" "))
        }
    }
}

/// How long clients waited when the group was moved last.
fn last_move(serving: &GroupView) -> Option<f64> {
    let moved = ["hand-over", "handed-over", "connected"];
    let all = &serving.past?.whole.outages;
    let mut ended = all.iter().rev().filter(|outage| !outage.lasts);
    Some(ended.find(|outage| moved.contains(&outage.cause.as_str()))?.span.seconds())
}

/// The fields of the login. `wrong`: `wrong`, for how many seconds nobody is let in, or a sentence.
pub(super) fn login(view: &View, language: Language, wrong: Option<&str>) -> Markup {
    html! {
        h1 { (Label::LogInTo.with(language, &[&view.cluster])) }
        @if let Some(wrong) = wrong {
            p.wrong role="alert" { @match wrong.parse::<u32>() {
                Ok(seconds) => (Label::TooMany.with(language, &[&seconds.to_string()])),
                Err(_) if wrong == "wrong" => (Label::Wrong.of(language)),
                Err(_) => (daemon(wrong, language)),
            } }
        }
        @if !view.has_users {
            p.lead {
                (Label::NoUsers.of(language)) " " (Label::WhoMay.with(language, &[""]))
                code { "latido page user add" }
            }
        }
        form.login method="post" action={ "/login?lang=" (language.code()) } {
            label for="user" { (Label::User.of(language)) }
            input id="user" name="user" autocomplete="username" autocapitalize="none" required
                autofocus;
            label for="password" { (Label::Password.of(language)) }
            input id="password" name="password" type="password" autocomplete="current-password"
                required;
            div.do {
                button { (Label::LogIn.of(language)) }
                (super::way_back(Label::Back, language))
            }
        }
    }
}
