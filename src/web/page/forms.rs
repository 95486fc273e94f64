//! Forms for logged-in users, and the confirmation before each action.
use super::html::Html;
use super::labels::{Label, list};
use super::serving::{self, GroupView};
use super::times;
use crate::view::View;
use latido_api::report::Report;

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

/// Begins a form that asks for this; what stands within it follows.
fn form(html: &mut Html, view: &View, to: &'static str, action: &FormAction) {
    let to = format!("{to}?lang={}", html.language.code());
    html.raw("<form method=post").attribute("action", &to).raw(">");
    html.hidden("token", &view.token);
    for (name, value) in action.fields() {
        html.hidden(name, value);
    }
}

fn button(html: &mut Html, view: &View, to: &'static str, action: &FormAction, text: &str) {
    form(html, view, to, action);
    html.raw("<button>").text(text).raw("</button></form>");
}

/// Where a group can go.
pub(super) fn of_group(html: &mut Html, view: &View, serving: &GroupView) {
    if view.user.is_none() || serving.group.stopped_by_hand {
        return;
    }
    let (name, language) = (&serving.group.name, html.language);
    html.raw("<div class=do>");
    let others: Vec<&str> = serving.others().collect();
    if let [node] = others[..] {
        let text = Label::MoveTo.with(language, &[node]);
        button(html, view, "/ask", &action(view, "takeover", name, node), &text);
    } else if !others.is_empty() {
        form(html, view, "/ask", &action(view, "takeover", name, ""));
        html.raw("<label>").label(Label::MoveToOne).raw(" <select name=node>");
        for node in others {
            html.raw("<option>").text(node);
        }
        html.raw("</select></label> <button>").label(Label::Move).raw("</button></form>");
    }
    if let Some(node) = serving.node().filter(|_| serving.group.pinned) {
        let back = action(view, "failback", name, node);
        button(html, view, "/ask", &back, Label::MoveBack.of(language));
    }
    html.raw("</div>");
}

/// Work on each node whose desk answers.
pub(super) fn of_nodes(html: &mut Html, view: &View) {
    if view.user.is_none() {
        return;
    }
    for (number, (report, _)) in serving::reports(view).enumerate() {
        html.raw("<details").attribute("id", &format!("w{number}")).raw("><summary>");
        html.say(Label::Work, &[&report.node]).raw("</summary><div class=do>");
        maintenance(html, view, report);
        let standby = report.nodes.iter().any(|node| node.me && node.standby);
        let (what, label) = match standby {
            true => ("failback", Label::EndStandby),
            false => ("standby", Label::Empty),
        };
        let text = label.with(html.language, &[&report.node]);
        button(html, view, "/ask", &action(view, what, "", &report.node), &text);
        html.raw("</div></details>");
    }
}

fn maintenance(html: &mut Html, view: &View, report: &Report) {
    let on = report.maintenance.is_some();
    let state = if on { "off" } else { "on" }.to_owned();
    let action = FormAction { state, ..action(view, "maintenance", "", &report.node) };
    if on {
        let text = Label::EndMaintenance.of(html.language);
        button(html, view, "/do", &action, text);
        return;
    }
    form(html, view, "/do", &action);
    html.raw("<label>").label(Label::MaintenanceFor).raw(" <select name=for>");
    for minutes in MINUTES {
        html.raw("<option").attribute("value", &minutes.to_string()).raw(">");
        let (label, number) =
            if minutes < 60 { (Label::Minutes, minutes) } else { (Label::Hours, minutes / 60) };
        html.say(label, &[&number.to_string()]);
    }
    html.raw("</select></label> <button>").label(Label::Begin).raw("</button></form>");
}

/// What people were told, and nobody has taken on yet.
pub(super) fn open(html: &mut Html, view: &View) {
    if view.open.is_empty() {
        return;
    }
    html.raw("<div class=open><p>").label(Label::Nobody).raw("</p><ul class=parts>");
    for (subject, words) in &view.open {
        html.raw("<li>").daemon(words);
        if view.user.is_some() {
            html.raw(" ");
            let subject = subject.clone();
            let action = FormAction { subject, ..action(view, "acknowledge", "", "") };
            button(html, view, "/do", &action, Label::Acknowledge.of(html.language));
        }
        html.raw("</li>");
    }
    html.raw("</ul></div>");
}

/// The question: what will happen, and the button that does it.
pub(super) fn confirm(html: &mut Html, view: &View, action: &FormAction) {
    let groups = serving::all(view);
    let (title, text) = question(html, view, action, &groups);
    html.raw("<h1>").text(&title).raw("</h1>");
    if !text.is_empty() {
        html.raw("<p class=lead>").text(&text).raw("</p>");
    }
    html.raw("<div class=do>");
    let yes = Label::Yes.of(html.language);
    button(html, view, "/do", action, yes);
    super::way_back(html, Label::No);
    html.raw("</div>");
}

fn question(
    html: &Html,
    view: &View,
    action: &FormAction,
    groups: &[GroupView],
) -> (String, String) {
    let language = html.language;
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
pub(super) fn login(html: &mut Html, view: &View, wrong: Option<&str>) {
    html.raw("<h1>").say(Label::LogInTo, &[&view.cluster]).raw("</h1>");
    if let Some(wrong) = wrong {
        html.raw("<p class=wrong role=alert>");
        match wrong.parse::<u32>() {
            Ok(seconds) => html.say(Label::TooMany, &[&seconds.to_string()]),
            Err(_) if wrong == "wrong" => html.label(Label::Wrong),
            Err(_) => html.daemon(wrong),
        };
        html.raw("</p>");
    }
    if !view.has_users {
        html.raw("<p class=lead>").label(Label::NoUsers).raw(" ");
        html.say(Label::WhoMay, &[""]).raw("<code>latido page user add</code></p>");
    }
    let to = format!("/login?lang={}", html.language.code());
    html.raw("<form class=login method=post").attribute("action", &to);
    html.raw("><label for=user>").label(Label::User).raw(
        "</label><input id=user name=user autocomplete=username autocapitalize=none required \
         autofocus><label for=password>",
    );
    html.label(Label::Password).raw(
        "</label><input id=password name=password type=password \
         autocomplete=current-password required><div class=do><button>",
    );
    html.label(Label::LogIn).raw("</button>");
    super::way_back(html, Label::Back);
    html.raw("</div></form>");
}
