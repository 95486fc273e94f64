//! The page as HTML: complete without JavaScript. With it the page follows by itself (`page.js`).
//!
//! It answers in this order: is all well, and if not, what is to be done? Who serves, and since
//! when? Is the other node ready? Was it like this before? While all is well nothing is coloured.
//!
//! The server sends [`part`] over `/follow` as the event `page` whenever it has changed, and the
//! event `alive` each second: a browser does not notice when the node behind an address loses its
//! power, and waits for silence.
mod availability;
mod conditions;
mod events;
mod forms;
mod groups;
mod html;
mod labels;
mod network;
mod samples;
mod serving;
mod times;
mod verdict;
mod watches;

pub(super) use forms::FormAction;
pub(super) use samples::pages as sample_pages;

pub(super) use watches::{WatchFilter, WatchesPage};

use super::view::View;
use html::{daemon, finish, hidden};
use labels::Label;
use maud::{DOCTYPE, Markup, html};
use serving::GroupView;
use verdict::Headline;

/// `/style.css`
pub(super) const STYLE: &str = include_str!("page.css");
/// `/page.js`
pub(super) const SCRIPT: &str = include_str!("page.js");

/// The languages of the page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Language {
    #[default]
    English,
    Spanish,
}

impl Language {
    /// As in `<html lang>` and `?lang=`.
    pub(super) fn code(self) -> &'static str {
        match self {
            Language::English => "en",
            Language::Spanish => "es",
        }
    }

    /// The one that is asked for by `?lang=`, or else the first one that the browser's
    /// `Accept-Language` has and the page too (RFC 9110, 12.5.4; browsers write the best one
    /// first).
    pub(super) fn choose(asked: Option<&str>, accepted: Option<&str>) -> Language {
        let of = |tag: &str| match tag.trim().get(..2)?.to_ascii_lowercase().as_str() {
            "en" => Some(Language::English),
            "es" => Some(Language::Spanish),
            _ => None,
        };
        let accepted = || accepted.into_iter().flat_map(|tags| tags.split(',')).find_map(of);
        asked.and_then(of).or_else(accepted).unwrap_or_default()
    }

    fn other(self) -> Language {
        match self {
            Language::English => Language::Spanish,
            Language::Spanish => Language::English,
        }
    }
}

/// The whole page.
pub(super) fn whole(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = Headline::of(view, &groups, language);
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
        p id="lost" role="status" data-text=(Label::Lost.of(language)) {}
        p id="news" class="sr" role="status" {}
        noscript { p.still {
            (Label::Still.with(language, &[&times::clock(view.now)])) " "
            (way_back(Label::Again, language))
        } }
        (main)
    };
    document(language, title, mood.icon(), rest)
}

/// What changes: the content of `<main>`. Its first heading tells the window's title.
pub(super) fn part(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = Headline::of(view, &groups, language);
    finish(content(view, language, &groups, &verdict))
}

/// The question before something is moved.
pub(super) fn confirm(view: &View, language: Language, action: &FormAction) -> String {
    single(language, &view.cluster, forms::confirm(view, language, action))
}

/// Where people log in. `wrong`: why they could not.
pub(super) fn login(view: &View, language: Language, wrong: Option<&str>) -> String {
    single(language, &view.cluster, forms::login(view, language, wrong))
}

/// A refusal or an error.
pub(super) fn message(language: Language, title: &str, text: &str) -> String {
    let content = html! {
        h1 { (daemon(title, language)) }
        p.lead { (daemon(text, language)) }
        div.do { (way_back(Label::Back, language)) }
    };
    single(language, title, content)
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
fn way_back(label: Label, language: Language) -> Markup {
    html! { a href={ "/?lang=" (language.code()) } { (label.of(language)) } }
}

fn content(view: &View, language: Language, groups: &[GroupView], verdict: &Headline) -> Markup {
    html! {
        (top(view, language, "/"))
        (verdict::section(view, language, groups, verdict))
        div.now {
            (groups::section(view, language, groups))
            @if let Some(status) = &view.status {
                (network::section(view, language, groups, status))
            }
            (conditions::section(view, language))
            (watches::link(view, language))
        }
        div.before { (events::section(view, language)) (availability::section(view, language)) }
    }
}

/// Which cluster, and who answers; the language and the login. `path`: of this page.
fn top(view: &View, language: Language, path: &str) -> Markup {
    let (code, other) = (language.code(), language.other().code());
    html! { header {
        p {
            b { (view.cluster) } " "
            span id="from" { (Label::AnsweredBy.with(language, &[&view.node])) }
        }
        nav aria-label=(Label::Options.of(language)) {
            a href={ (path) "?lang=" (other) } hreflang=(other) lang=(other) {
                (Label::OtherLanguage.of(language))
            }
            @if let Some(user) = &view.user {
                form method="post" action={ "/logout?lang=" (code) } {
                    (hidden("token", &view.token))
                    (user) " " button { (Label::LogOut.of(language)) }
                }
            } @else {
                a href={ "/login?lang=" (code) } { (Label::LogIn.of(language)) }
            }
        }
    } }
}

#[cfg(test)]
mod tests;
