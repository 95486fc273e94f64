//! Forms for logged-in users, and the confirmation before each action.
use super::html::{hidden, render_message};
use super::serving::{self, GroupView};
use super::times;
use crate::view::View;
use latido_api::report::Report;
use latido_incidents::notify::digest;
use latido_messages::{Message, Reader, msg};
use maud::{Markup, html};

/// The maintenance durations on offer.
const MINUTES: [u32; 4] = [30, 60, 240, 1440];

/// The fields of a command form. Missing fields are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FormAction {
    /// `do`: takeover, standby, failback, maintenance, acknowledge, restart or clear.
    pub(crate) what: String,
    /// `group`: empty for all groups.
    pub(crate) group: String,
    /// `resource`: the resource of `group` to restart or clear.
    pub(crate) resource: String,
    /// `node`: the target node. If it is empty, any node will do.
    pub(crate) node: String,
    /// `state`: whether to turn maintenance on or off.
    pub(crate) state: String,
    /// `for`: the duration of the maintenance, in minutes.
    pub(crate) minutes: String,
    /// `subject`: what is acknowledged.
    pub(crate) subject: String,
    /// `seen`: the [circumstances](Self::circumstances) that the user has confirmed the action for.
    pub(crate) seen: String,
}

impl FormAction {
    /// The non-empty fields, by their names in the form.
    fn fields(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let all = [
            ("do", &self.what),
            ("group", &self.group),
            ("resource", &self.resource),
            ("node", &self.node),
            ("state", &self.state),
            ("for", &self.minutes),
            ("subject", &self.subject),
            ("seen", &self.seen),
        ];
        all.into_iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| (name, &**value))
    }

    /// A checksum of where the groups run that the action is about, and of which nodes are in
    /// standby or maintenance.
    fn circumstances(&self, view: &View) -> String {
        let groups = serving::all(view);
        let is_about = |it: &&GroupView| self.group.is_empty() || it.group.name == self.group;
        let owners = groups.iter().filter(is_about).map(|it| (&it.group.name, &it.nodes));
        let nodes = view.status.iter().flat_map(|status| &status.nodes);
        let modes = Vec::from_iter(nodes.map(|node| (&node.name, node.standby, node.maintenance)));
        digest(&serde_json::to_string(&(Vec::from_iter(owners), modes)).unwrap_or_default())
    }
}

/// Whether those have changed since the user was asked to confirm an action.
pub(crate) fn is_outdated(view: &View, action: &FormAction) -> bool {
    !action.seen.is_empty() && action.seen != action.circumstances(view)
}

/// An action on a group or node. Another node may have the page's address when it is submitted.
fn action(what: &str, group: &str, node: &str) -> FormAction {
    let [what, group, node] = [what, group, node].map(str::to_owned);
    FormAction { what, group, node, ..FormAction::default() }
}

/// A form that posts `action` to the path `to`.
fn form(
    view: &View,
    reader: Reader<'_>,
    to: &str,
    action: &FormAction,
    controls: Markup,
) -> Markup {
    html! { form method="post" action={ (to) "?lang=" (reader.language.code()) } {
        (hidden("token", &view.token))
        @for (name, value) in action.fields() { (hidden(name, value)) }
        (controls)
    } }
}

fn button(
    view: &View,
    reader: Reader<'_>,
    to: &str,
    action: &FormAction,
    text: &Message,
) -> Markup {
    form(view, reader, to, action, html! { button { (text.render(reader)) } })
}

/// The buttons that move a group.
pub(super) fn of_group(view: &View, reader: Reader<'_>, serving: &GroupView) -> Markup {
    if view.user.is_none() || serving.group.stopped_by_hand {
        return html! {};
    }
    let name = &serving.group.name;
    let others: Vec<&str> = serving.others().collect();
    html! { div.do {
        @if let [node] = others[..] {
            @let text = msg!(page_move_to, node);
            (button(view, reader, "/ask", &action("takeover", name, node), &text))
        } @else if !others.is_empty() {
            (form(view, reader, "/ask", &action("takeover", name, ""), html! {
                label {
                    (say!(reader, page_move_to_one)) " "
                    select name="node" { @for node in &others { option { (node) } } }
                }
                " " button { (say!(reader, page_move)) }
            }))
        }
        @if let Some(node) = serving.node().filter(|_| serving.group.pinned) {
            @let back = action("failback", name, node);
            (button(view, reader, "/ask", &back, &msg!(page_move_back)))
        }
    } }
}

/// The restart and clear forms for one resource. Only the group's owner can restart a resource.
pub(super) fn of_resource(
    view: &View,
    reader: Reader<'_>,
    serving: &GroupView,
    resource: &str,
) -> Markup {
    let of = |what, node| FormAction {
        resource: resource.to_owned(),
        ..action(what, &serving.group.name, node)
    };
    html! { @if view.user.is_some() { div.do {
        @if let Some(node) = serving.node() {
            (button(view, reader, "/ask", &of("restart", node), &msg!(page_restart, resource)))
        }
        (button(view, reader, "/do", &of("clear", &view.node), &msg!(page_clear, resource)))
    } } }
}

/// The maintenance and standby controls of each reachable node.
pub(super) fn of_nodes(view: &View, reader: Reader<'_>) -> Markup {
    html! { @if view.user.is_some() {
        @for (number, (report, _)) in serving::reports(view).enumerate() {
            @let (what, text) = match report.nodes.iter().any(|node| node.me && node.standby) {
                true => ("failback", msg!(page_end_standby, node = report.node)),
                false => ("standby", msg!(page_standby_node, node = report.node)),
            };
            details id={ "w" (number) } {
                summary { (say!(reader, page_work, node = report.node)) }
                div.do {
                    (maintenance(view, reader, report))
                    (button(view, reader, "/ask", &action(what, "", &report.node), &text))
                }
            }
        }
    } }
}

fn maintenance(view: &View, reader: Reader<'_>, report: &Report) -> Markup {
    let on = report.maintenance.is_some();
    let state = if on { "off" } else { "on" }.to_owned();
    let action = FormAction { state, ..action("maintenance", "", &report.node) };
    if on {
        return button(view, reader, "/do", &action, &msg!(page_end_maintenance));
    }
    let controls = html! {
        label {
            (say!(reader, page_maintenance_for)) " "
            select name="for" { @for minutes in MINUTES {
                option value=(minutes) { (times::length(f64::from(minutes * 60), reader)) }
            } }
        }
        " " button { (say!(reader, page_begin)) }
    };
    form(view, reader, "/do", &action, controls)
}

/// Incidents that nobody has acknowledged yet.
pub(super) fn open(view: &View, reader: Reader<'_>) -> Markup {
    html! { @if !view.open.is_empty() { div.open {
        p { (say!(reader, page_unacknowledged)) }
        ul.parts { @for (subject, words) in &view.open { li {
            (render_message(words, reader))
            @if view.user.is_some() {
                @let subject = subject.clone();
                @let action = FormAction { subject, ..action("acknowledge", "", "") };
                " " (button(view, reader, "/do", &action, &msg!(page_acknowledge)))
            }
        } } }
    } } }
}

/// The confirmation of an action: its effect, and the button that runs it.
pub(super) fn confirm(view: &View, reader: Reader<'_>, action: &FormAction) -> Markup {
    let groups = serving::all(view);
    let node = if action.node.is_empty() { &view.node } else { &action.node }.clone();
    let action = &FormAction { node, seen: action.circumstances(view), ..action.clone() };
    let (title, text) = question(reader, action, &groups);
    html! {
        h1 { (title) }
        @if !text.is_empty() { p.lead { (text) } }
        div.do {
            (button(view, reader, "/do", action, &msg!(page_yes)))
            (super::home_link(&msg!(page_no), reader))
        }
    }
}

fn question(reader: Reader<'_>, action: &FormAction, groups: &[GroupView]) -> (String, String) {
    let node = &action.node;
    let group = groups.iter().find(|serving| serving.group.name == action.group);
    match (action.what.as_str(), group) {
        ("takeover", Some(serving)) => {
            let name = &action.group;
            let title = say!(reader, page_ask_move, group = name, node);
            let Some(from) = serving.node() else {
                return (title, say!(reader, page_ask_start_text, group = name, node));
            };
            let mut text = say!(reader, page_ask_move_text, group = name, from, node);
            if let Some(seconds) = last_move(serving) {
                text.push(' ');
                text.push_str(&say!(
                    reader,
                    page_last_time,
                    length = times::length(seconds, reader)
                ));
            }
            (title, text)
        }
        ("failback", Some(serving)) => {
            let best = serving.group.prefer.first().map_or("", String::as_str);
            let name = &action.group;
            (
                say!(reader, page_ask_return, group = name),
                say!(reader, page_ask_return_text, group = name, node = best),
            )
        }
        ("restart", Some(_)) => (
            say!(reader, page_ask_restart, resource = action.resource, node),
            say!(reader, page_ask_restart_text, group = action.group),
        ),
        ("standby", None) => {
            let here = groups.iter().filter(|serving| serving.node() == Some(node.as_str()));
            let here: Vec<&str> = here.map(|serving| serving.group.name.as_str()).collect();
            let text = match here.is_empty() {
                true => say!(reader, page_ask_standby_idle, node),
                false => say!(reader, page_ask_standby_text, node, groups = here),
            };
            (say!(reader, page_ask_standby, node), text)
        }
        ("failback", None) => (
            say!(reader, page_ask_end_standby, node),
            say!(reader, page_ask_end_standby_text, node),
        ),
        _ => {
            let fields = action.fields().filter(|(name, _)| *name != "seen");
            let words: Vec<&str> = fields.map(|(_, value)| value).collect();
            (say!(reader, page_ask_other), words.join(" "))
        }
    }
}

/// The downtime of the group's last switchover, in seconds.
fn last_move(serving: &GroupView) -> Option<f64> {
    let moved = ["hand-over", "handed-over", "connected"];
    let all = &serving.past?.whole.outages;
    let mut ended = all.iter().rev().filter(|outage| !outage.lasts);
    Some(ended.find(|outage| moved.contains(&outage.cause.as_str()))?.span.seconds())
}

/// The login form. `wrong` is the error of the previous attempt.
pub(super) fn login(view: &View, reader: Reader<'_>, wrong: Option<&Message>) -> Markup {
    html! {
        h1 { (say!(reader, page_log_in_to, cluster = view.cluster)) }
        @if let Some(wrong) = wrong {
            p.wrong role="alert" { (wrong.render(reader)) }
        }
        @if !view.has_users {
            p.lead { (render_message(&msg!(page_no_users), reader)) }
            div.do { (super::home_link(&msg!(page_back), reader)) }
        } @else {
            form.login method="post"
                action={ "/login?lang=" (reader.language.code()) (view.place) } {
                label for="user" { (say!(reader, page_user)) }
                input id="user" name="user" autocomplete="username" autocapitalize="none" required
                    autofocus;
                label for="password" { (say!(reader, page_password)) }
                input id="password" name="password" type="password" autocomplete="current-password"
                    required;
                div.do {
                    button { (say!(reader, page_log_in)) }
                    (super::home_link(&msg!(page_back), reader))
                }
            }
        }
    }
}
