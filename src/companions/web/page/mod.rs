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

/// A message of the catalogue, rendered in a language.
macro_rules! say {
    ($language:expr, $($message:tt)+) => { latido_messages::msg!($($message)+).render($language) };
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

pub(super) use forms::FormAction;
#[cfg(feature = "samples")]
pub(super) use samples::pages as sample_pages;
pub(super) use verdict::health_problems;

pub(super) use watches::{WatchFilter, WatchesPage};

use super::view::View;
use html::{finish, hidden, render_message};
use latido_api::verdict::{Verdict, VerdictLevel};
use latido_messages::{Language, Message, msg};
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

/// Renders the whole page.
pub(super) fn whole(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = verdict::of(view, &groups);
    let main = html! {
        main data-lang=(language.code()) { (content(view, language, &groups, &verdict)) }
    };
    live_document(view, language, (&verdict::title(&verdict, view, language), verdict.level), main)
}

/// Wraps `<main>` in a document with live updates.
fn live_document(
    view: &View,
    language: Language,
    (title, level): (&str, VerdictLevel),
    main: Markup,
) -> String {
    let rest = html! {
        script src="/page.js" defer {}
        p id="lost" role="status" data-text=(say!(language, page_lost, time = "{0}"))
            data-nodes=(say!(language, page_try_nodes)) {}
        p id="news" class="sr" role="status" {}
        noscript { p.still {
            (say!(language, page_as_of, time = times::clock(view.now))) " "
            (home_link(&msg!(page_reload), language))
        } }
        (main)
    };
    document(language, title, verdict::icon(level), rest)
}

/// The content of `<main>`, for live updates. Its first heading carries the window's title.
pub(super) fn part(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = verdict::of(view, &groups);
    finish(content(view, language, &groups, &verdict))
}

/// The confirmation page for a disruptive action.
pub(super) fn confirm(view: &View, language: Language, action: &FormAction) -> String {
    single(language, &view.cluster, forms::confirm(view, language, action))
}

/// The login page. `wrong` is the error of the previous attempt.
pub(super) fn login(view: &View, language: Language, wrong: Option<&Message>) -> String {
    single(language, &view.cluster, forms::login(view, language, wrong))
}

/// Renders a page that shows a refusal or an error.
pub(super) fn message(language: Language, title: &Message, text: &Message) -> String {
    let content = html! {
        h1 { (render_message(title, language)) }
        p.lead { (render_message(text, language)) }
        div.do { (home_link(&msg!(page_back), language)) }
    };
    single(language, &title.render(language), content)
}

/// A simple page without live updates.
fn single(language: Language, title: &str, content: Markup) -> String {
    let icon = verdict::icon(VerdictLevel::Healthy);
    document(language, title, icon, html! { main.single { (content) } })
}

fn document(language: Language, title: &str, icon: &str, rest: Markup) -> String {
    finish(html! {
        (DOCTYPE)
        html lang=(language.code()) {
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
fn home_link(label: &Message, language: Language) -> Markup {
    html! { a href={ "/?lang=" (language.code()) } { (label.render(language)) } }
}

fn content(view: &View, language: Language, groups: &[GroupView], verdict: &Verdict) -> Markup {
    html! {
        (top(view, language, "/"))
        (verdict::section(view, language, groups, verdict))
        div { (groups::section(view, language, groups)) (balance::section(view, language)) }
        div.nodes {
            @if let Some(status) = &view.status {
                (network::section(view, language, groups, status))
            }
            (conditions::section(view, language))
            (watches::link(view, language))
            (availability::section(view, language))
        }
        div.news {
            (certificates::section(view, language, groups))
            (events::section(view, language))
        }
    }
}

/// The header: cluster, serving node, language switch and login. `path` is the current page's.
fn top(view: &View, language: Language, path: &str) -> Markup {
    let other = if language == Language::English { Language::Spanish } else { Language::English };
    let (code, other) = (language.code(), other.code());
    let pages = serde_json::to_string(&view.pages).unwrap_or_default();
    html! { header {
        p {
            b { (view.cluster) } " "
            span id="from" data-pages=(pages) {
                (say!(language, page_answered_by, node = view.node))
            }
        }
        nav aria-label=(say!(language, page_options)) {
            a href={ (path) "?lang=" (other) } hreflang=(other) lang=(other) {
                (say!(language, page_other_language))
            }
            @if let Some(user) = &view.user {
                form method="post" action={ "/logout?lang=" (code) } {
                    (hidden("token", &view.token))
                    (user) " " button { (say!(language, page_log_out)) }
                }
            } @else {
                a href={ "/login?lang=" (code) } { (say!(language, page_log_in)) }
            }
        }
    } }
}

#[cfg(test)]
mod tests;
