//! The status page as HTML. It works without JavaScript; `page.js` adds live updates.
//!
//! It shows, in this order: problems and their remedies, the owner of each group, the readiness of
//! the other nodes, and the history. Colour is used only for problems.
//!
//! Over `/follow`, the server sends [`part`] as the event `page` after each change, and the event
//! `alive` each second. The script needs the latter because a browser does not notice when the
//! server loses power.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]

/// A message of the catalogue, rendered for a reader.
macro_rules! say {
    ($reader:expr, $($message:tt)+) => { latido_messages::msg!($($message)+).render($reader) };
}

mod availability;
mod balance;
mod certificates;
mod chart;
mod conditions;
mod events;
mod forms;
mod groups;
mod html;
mod network;
mod problems;
#[cfg(any(test, feature = "samples"))]
mod samples;
mod serving;
mod times;
mod verdict;
mod watches;

pub(super) use forms::{FormAction, is_outdated};
#[cfg(feature = "samples")]
pub(super) use samples::pages as sample_pages;
pub(super) use verdict::health_problems;

pub(super) use watches::{WatchFilter, WatchesPage};

use super::view::View;
use html::{finish, hidden, render_message};
use latido_api::report::Report;
use latido_api::verdict::{Verdict, VerdictLevel};
use latido_messages::{Language, Message, Reader, msg};
use maud::{DOCTYPE, Markup, html};
use serving::GroupView;

/// The stylesheet served at `/style.css`.
pub(super) const STYLE: &str = include_str!("page.css");
/// The script served at `/page.js`.
pub(super) const SCRIPT: &str = include_str!("page.js");

/// The language in `?lang=`, or else the first supported one in `Accept-Language` (RFC 9110,
/// 12.5.4; browsers list the preferred one first).
pub(super) fn choose_language(asked: Option<&str>, accepted: Option<&str>) -> Language {
    let accepted = accepted.into_iter().flat_map(|tags| tags.split(','));
    asked.into_iter().chain(accepted).find_map(Language::of).unwrap_or_default()
}

/// The names of what is configured, and the labels of events.
pub(super) fn public_names(report: &Report) -> Vec<String> {
    let resources = || report.groups.iter().flat_map(|group| &group.resources);
    let names = (report.nodes.iter().map(|it| &it.name))
        .chain(report.witnesses.iter().map(|it| &it.name))
        .chain(report.conditions.iter().map(|it| &it.name))
        .chain(report.nodes.iter().flat_map(|it| &it.fence.devices).map(|it| &it.name))
        .chain(report.uplinks.iter().flat_map(|it| &it.ways).map(|it| &it.name))
        .chain(report.links.iter().map(|it| &it.name))
        .chain(report.groups.iter().map(|it| &it.name))
        .chain(resources().map(|it| &it.name))
        .chain(resources().flat_map(|it| &it.checks).map(|it| &it.kind));
    let in_groups = report
        .groups
        .iter()
        .flat_map(|group| group.resources.iter().map(|it| format!("{}/{}", group.name, it.name)));
    names.cloned().chain(in_groups).chain(["drill".to_owned()]).collect()
}

/// Renders the whole page.
pub(super) fn whole(view: &View, reader: Reader<'_>) -> String {
    let groups = serving::all(view);
    let verdict = verdict::of(view, &groups);
    let main = html! {
        main data-lang=(reader.language.code()) { (content(view, reader, &groups, &verdict)) }
    };
    live_document(view, reader, (&verdict::title(&verdict, view, reader), verdict.level), main)
}

/// Wraps `<main>` in a document with live updates.
fn live_document(
    view: &View,
    reader: Reader<'_>,
    (title, level): (&str, VerdictLevel),
    main: Markup,
) -> String {
    let unknown = say!(reader, page_no_connection);
    let rest = html! {
        script src="/page.js" defer {}
        p id="lost" role="status" data-text=(say!(reader, page_lost, time = "{0}"))
            data-nodes=(say!(reader, page_try_nodes)) data-headline=(unknown)
            data-title={ (unknown.trim_end_matches('.')) " – " (view.cluster) }
            data-icon=(verdict::icon(VerdictLevel::Alarm)) {}
        p id="news" class="sr" role="status" {}
        noscript { p.still {
            (say!(reader, page_as_of, time = times::clock(view.now))) " "
            (home_link(&msg!(page_reload), reader))
        } }
        (main)
    };
    document(reader, title, verdict::icon(level), rest)
}

/// The content of `<main>`, for live updates. Its first heading carries the window's title.
pub(super) fn part(view: &View, reader: Reader<'_>) -> String {
    let groups = serving::all(view);
    let verdict = verdict::of(view, &groups);
    finish(content(view, reader, &groups, &verdict))
}

/// The confirmation page for a disruptive action.
pub(super) fn confirm(view: &View, reader: Reader<'_>, action: &FormAction) -> String {
    single(reader, &view.cluster, forms::confirm(view, reader, action))
}

/// The login page. `wrong` is the error of the previous attempt.
pub(super) fn login(view: &View, reader: Reader<'_>, wrong: Option<&Message>) -> String {
    single(reader, &view.cluster, forms::login(view, reader, wrong))
}

/// Renders a page that shows a refusal or an error.
pub(super) fn message(reader: Reader<'_>, title: &Message, text: &Message) -> String {
    let content = html! {
        h1 { (render_message(title, reader)) }
        p.lead { (render_message(text, reader)) }
        div.do { (home_link(&msg!(page_back), reader)) }
    };
    single(reader, &title.render(reader), content)
}

/// A simple page without live updates.
fn single(reader: Reader<'_>, title: &str, content: Markup) -> String {
    let icon = verdict::icon(VerdictLevel::Healthy);
    document(reader, title, icon, html! { main.single { (content) } })
}

fn document(reader: Reader<'_>, title: &str, icon: &str, rest: Markup) -> String {
    finish(html! {
        (DOCTYPE)
        html lang=(reader.language.code()) {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width,initial-scale=1";
            meta name="color-scheme" content="light dark";
            title { (title) }
            link rel="icon" href=(icon);
            link rel="stylesheet" href="/style.css";
            (rest)
        }
    })
}

/// A link to the main page.
fn home_link(label: &Message, reader: Reader<'_>) -> Markup {
    html! { a href={ "/?lang=" (reader.language.code()) } { (label.render(reader)) } }
}

fn content(view: &View, reader: Reader<'_>, groups: &[GroupView], verdict: &Verdict) -> Markup {
    html! {
        (top(view, reader, "/", ""))
        (verdict::section(view, reader, groups, verdict))
        div { (groups::section(view, reader, groups)) (balance::section(view, reader)) }
        div.nodes {
            @if let Some(status) = &view.status {
                (network::section(view, reader, groups, status))
            }
            (conditions::section(view, reader))
            (watches::link(view, reader))
            (availability::section(view, reader))
        }
        div.news {
            (certificates::section(view, reader, groups))
            (events::section(view, reader))
        }
    }
}

/// The header: cluster, serving node, language switch and login. `path` and `filter` are the
/// current page's.
fn top(view: &View, reader: Reader<'_>, path: &str, filter: &str) -> Markup {
    let other =
        if reader.language == Language::English { Language::Spanish } else { Language::English };
    let (code, other) = (reader.language.code(), other.code());
    let pages = serde_json::to_string(&view.pages).unwrap_or_default();
    html! { header {
        p {
            b { (view.cluster) } " "
            span id="from" data-pages=(pages) {
                (say!(reader, page_answered_by, node = view.node))
            }
        }
        nav aria-label=(say!(reader, page_options)) {
            a href={ (path) "?lang=" (other) (filter) } hreflang=(other) lang=(other) {
                (say!(reader, page_other_language))
            }
            @if let Some(user) = &view.user {
                form method="post" action={ "/logout?lang=" (code) (view.place) } {
                    (hidden("token", &view.token))
                    (user) " " button { (say!(reader, page_log_out)) }
                }
            } @else {
                a href={ "/login?lang=" (code) (view.place) } { (say!(reader, page_log_in)) }
            }
        }
    } }
}

#[cfg(test)]
mod tests;
