//! The page as HTML: complete without JavaScript. With it the page follows by itself (`page.js`).
//!
//! It answers in this order: is all well, and if not, what is to be done? Who serves, and since
//! when? Is the other node ready? Was it like this before? While all is well nothing is coloured.
//!
//! The server sends [`part`] over `/follow` as the event `page` whenever it has changed, and the
//! event `alive` each second: a browser does not notice when the node behind an address loses its
//! power, and waits for silence.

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
mod samples;
mod serving;
mod times;
mod verdict;
mod watches;

pub(super) use forms::FormAction;
pub(super) use samples::pages as sample_pages;
pub(super) use verdict::health_problems;

pub(super) use watches::{WatchFilter, WatchesPage};

use super::view::View;
use html::{daemon, finish, hidden};
use latido_messages::{Language, Message, msg};
use maud::{DOCTYPE, Markup, html};
use serving::GroupView;
use verdict::Headline;

/// `/style.css`
pub(super) const STYLE: &str = include_str!("page.css");
/// `/page.js`
pub(super) const SCRIPT: &str = include_str!("page.js");

/// The language that is asked for by `?lang=`, or else the first one that the browser's
/// `Accept-Language` has and the page too (RFC 9110, 12.5.4; browsers write the best one first).
pub(super) fn choose_language(asked: Option<&str>, accepted: Option<&str>) -> Language {
    let accepted = accepted.into_iter().flat_map(|tags| tags.split(','));
    asked.into_iter().chain(accepted).find_map(Language::of).unwrap_or_default()
}

/// The whole page.
pub(super) fn whole(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = Headline::of(view, &groups);
    let main = html! {
        main data-lang=(language.code()) { (content(view, language, &groups, &verdict)) }
    };
    following(view, language, (&verdict.title(view, language), verdict.mood), main)
}

/// A page that follows by itself, around its `<main>`.
fn following(
    view: &View,
    language: Language,
    (title, mood): (&str, verdict::OverallHealth),
    main: Markup,
) -> String {
    let rest = html! {
        script src="/page.js" defer {}
        p id="lost" role="status" data-text=(say!(language, page_lost, time = "{0}"))
            data-nodes=(say!(language, page_try_nodes)) {}
        p id="news" class="sr" role="status" {}
        noscript { p.still {
            (say!(language, page_as_of, time = times::clock(view.now))) " "
            (way_back(&msg!(page_reload), language))
        } }
        (main)
    };
    document(language, title, mood.icon(), rest)
}

/// What changes: the content of `<main>`. Its first heading has the window's title.
pub(super) fn part(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = Headline::of(view, &groups);
    finish(content(view, language, &groups, &verdict))
}

/// The question before something is moved.
pub(super) fn confirm(view: &View, language: Language, action: &FormAction) -> String {
    single(language, &view.cluster, forms::confirm(view, language, action))
}

/// Where people log in. `wrong`: why they could not.
pub(super) fn login(view: &View, language: Language, wrong: Option<&Message>) -> String {
    single(language, &view.cluster, forms::login(view, language, wrong))
}

/// A refusal or an error.
pub(super) fn message(language: Language, title: &Message, text: &Message) -> String {
    let content = html! {
        h1 { (daemon(title, language)) }
        p.lead { (daemon(text, language)) }
        div.do { (way_back(&msg!(page_back), language)) }
    };
    single(language, &title.render(language), content)
}

/// A page that says one thing.
fn single(language: Language, title: &str, content: Markup) -> String {
    let icon = verdict::OverallHealth::Well.icon();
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

/// A link to the page itself.
fn way_back(label: &Message, language: Language) -> Markup {
    html! { a href={ "/?lang=" (language.code()) } { (label.render(language)) } }
}

fn content(view: &View, language: Language, groups: &[GroupView], verdict: &Headline) -> Markup {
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

/// Which cluster, and who answers; the language and the login. `path`: of this page.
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
