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
use html::Html;
use labels::Label;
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
    let mut html = following(view, language, (&verdict.title(view, language), verdict.mood));
    html.raw(">");
    content(&mut html, view, &groups, &verdict);
    html.raw("</main></html>");
    html.finish()
}

/// A page that follows by itself, up to the attributes of its `<main>`.
fn following(
    view: &View,
    language: Language,
    (title, mood): (&str, verdict::OverallHealth),
) -> Html {
    let mut html = head(language, title, mood.icon(), true);
    html.raw("<p id=lost role=status").attribute("data-text", Label::Lost.of(language));
    html.raw("></p><p id=news class=sr role=status></p><noscript><p class=still>");
    html.say(Label::Still, &[&times::clock(view.now)]).raw(" ");
    way_back(&mut html, Label::Again);
    html.raw("</p></noscript><main").attribute("data-lang", language.code());
    html
}

/// What changes: the content of `<main>`. Its first heading tells the window's title.
pub(super) fn part(view: &View, language: Language) -> String {
    let groups = serving::all(view);
    let verdict = Headline::of(view, &groups, language);
    let mut html = Html::new(language);
    content(&mut html, view, &groups, &verdict);
    html.finish()
}

/// The question before something is moved.
pub(super) fn confirm(view: &View, language: Language, action: &FormAction) -> String {
    single(language, &view.cluster, |html| forms::confirm(html, view, action))
}

/// Where people log in. `wrong`: why they could not.
pub(super) fn login(view: &View, language: Language, wrong: Option<&str>) -> String {
    single(language, &view.cluster, |html| forms::login(html, view, wrong))
}

/// A refusal or an error.
pub(super) fn message(language: Language, title: &str, text: &str) -> String {
    single(language, title, |html| {
        html.raw("<h1>").daemon(title).raw("</h1><p class=lead>").daemon(text).raw("</p>");
        html.raw("<div class=do>");
        way_back(html, Label::Back);
        html.raw("</div>");
    })
}

/// A page that says one thing.
fn single(language: Language, title: &str, write: impl FnOnce(&mut Html)) -> String {
    let mut html = head(language, title, verdict::OverallHealth::Well.icon(), false);
    html.raw("<main class=single>");
    write(&mut html);
    html.raw("</main></html>");
    html.finish()
}

fn head(language: Language, title: &str, icon: &str, follows: bool) -> Html {
    let mut html = Html::new(language);
    html.raw("<!doctype html><html").attribute("lang", language.code()).raw(
        "><meta charset=utf-8><meta name=viewport content=\"width=device-width,initial-scale=1\">\
         <meta name=color-scheme content=\"light dark\"><title>",
    );
    html.text(title).raw("</title><link rel=icon").attribute("href", icon);
    html.raw("><link rel=stylesheet href=/style.css>");
    if follows {
        html.raw("<script src=/page.js defer></script>");
    }
    html
}

/// A link to the page itself.
fn way_back(html: &mut Html, label: Label) {
    let address = format!("/?lang={}", html.language.code());
    html.raw("<a").attribute("href", &address).raw(">").label(label).raw("</a>");
}

fn content(html: &mut Html, view: &View, groups: &[serving::GroupView], verdict: &Headline) {
    top(html, view, "/");
    verdict::write(html, view, groups, verdict);
    html.raw("<div class=now>");
    groups::write(html, view, groups);
    if let Some(status) = &view.status {
        network::write(html, view, groups, status);
    }
    conditions::write(html, view);
    watches::link(html, view);
    html.raw("</div><div class=before>");
    events::write(html, view);
    availability::write(html, view);
    html.raw("</div>");
}

/// Which cluster, and who answers; the language and the login. `path`: of this page.
fn top(html: &mut Html, view: &View, path: &str) {
    let other = html.language.other();
    html.raw("<header><p><b>").text(&view.cluster).raw("</b> <span id=from>");
    html.say(Label::AnsweredBy, &[&view.node]).raw("</span></p><nav");
    html.attribute("aria-label", Label::Options.of(html.language)).raw("><a");
    html.attribute("href", &format!("{path}?lang={}", other.code()));
    html.attribute("hreflang", other.code()).attribute("lang", other.code()).raw(">");
    html.label(Label::OtherLanguage).raw("</a>");
    if let Some(user) = &view.user {
        let address = format!("/logout?lang={}", html.language.code());
        html.raw("<form method=post").attribute("action", &address).raw(">");
        html.hidden("token", &view.token).text(user).raw(" <button>").label(Label::LogOut);
        html.raw("</button></form>");
    } else {
        let address = format!("/login?lang={}", html.language.code());
        html.raw("<a").attribute("href", &address).raw(">").label(Label::LogIn).raw("</a>");
    }
    html.raw("</nav></header>");
}

#[cfg(test)]
mod tests;
