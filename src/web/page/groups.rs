//! The groups: who serves each, since when, and what it consists of.
use super::html::{daemon, stress};
use super::labels::{Label, list};
use super::serving::GroupView;
use super::{Language, forms, times};
use crate::view::View;
use latido_api::report::ResourceReport;
use latido_api::states::ResourceState;
use latido_core::io::Phase;
use maud::{Markup, html};

pub(super) fn section(view: &View, language: Language, groups: &[GroupView]) -> Markup {
    html! { section.services {
        h2 { (Label::Services.of(language)) }
        @if groups.is_empty() { p { (Label::NoServices.of(language)) } }
        @for (number, serving) in groups.iter().enumerate() {
            article id={ "g" (number) } class=[is_troubled(serving).then_some("bad")] {
                (heading(serving, language))
                (parts(view, language, serving, number))
                (forms::of_group(view, language, serving))
            }
        }
    } }
}

fn is_troubled(serving: &GroupView) -> bool {
    let rests = serving.is_up() || serving.is_moving() || serving.group.stopped_by_hand;
    !rests || serving.is_twice() || serving.failed().next().is_some()
}

/// `web on pi`, and since when.
fn heading(serving: &GroupView, language: Language) -> Markup {
    html! { h3 {
        (serving.group.name) " "
        span { @match &serving.nodes[..] {
            [] if serving.group.stopped_by_hand => (Label::ByHand.of(language)),
            [] => (Label::Nowhere.of(language)),
            nodes => (stress(Label::On, language, &[&list(nodes, language)])),
        } }
    } }
}

/// Since when, in words.
pub(super) fn since(at: f64, now: f64, language: Language) -> String {
    let moment = times::moment(at, now, language);
    let label = if moment.len() == 5 { Label::SinceClock } else { Label::Since };
    label.with(language, &[&moment])
}

/// What it consists of, in one line that unfolds to what is known of each part. What does not work
/// has a line of its own.
fn parts(view: &View, language: Language, serving: &GroupView, number: usize) -> Markup {
    let known = |one: &&ResourceReport| !one.watched_by.is_empty() || !one.checks.is_empty();
    let told = |one: &&ResourceReport| label_of(one).is_some() || one.restarts > 0;
    let all = || serving.resources.iter();
    html! {
        @if all().any(|one| known(&one)) {
            details id={ "c" (number) } {
                summary { (summary(view, language, serving)) }
                ul.parts { @for one in all().filter(known) { (details(one, language)) } }
            }
        } @else {
            p.soft { (summary(view, language, serving)) }
        }
        @if all().any(|one| told(&one)) {
            ul.parts { @for one in all().filter(told) { (trouble(view, language, one)) } }
        }
    }
}

/// Since when, and the names.
fn summary(view: &View, language: Language, serving: &GroupView) -> Markup {
    let phase = match serving.phase {
        Phase::Starting => Some(Label::IsStarting),
        Phase::Stopping => Some(Label::IsStopping),
        Phase::Blocked => Some(Label::IsBlocked),
        _ => None,
    };
    // The dot stays with what stands before it.
    let dot = "\u{a0}· ";
    let names: Vec<&str> = serving.resources.iter().map(|one| one.name.as_str()).collect();
    html! {
        @if let Some(phase) = phase.filter(|_| !serving.nodes.is_empty()) {
            b { (phase.of(language)) } " · "
        }
        @if let Some(at) = serving.since.filter(|_| serving.phase == Phase::Running) {
            (since(at, view.now, language)) (dot)
        }
        @if serving.group.pinned { (Label::Pinned.of(language)) (dot) }
        (names.join(dot))
    }
}

/// How it is watched, and what its checks have said last.
fn details(resource: &ResourceReport, language: Language) -> Markup {
    html! { li {
        b { (resource.name) } " "
        @if !resource.watched_by.is_empty() {
            (Label::WatchedBy.of(language)) " " (daemon(&resource.watched_by, language))
        }
        @for check in &resource.checks {
            br;
            @let text = daemon(&check.text, language);
            @if check.ok { (Label::Good.of(language)) ": " (text) }
            @else { span.bad { (Label::Bad.of(language)) ": " (text) } }
        }
    } }
}

/// What does not work, or did not lately.
fn trouble(view: &View, language: Language, resource: &ResourceReport) -> Markup {
    let label = label_of(resource);
    let why = if label.is_some() { &resource.why } else { &resource.last_failure };
    html! { li class=[label.map(|_| "bad")] {
        b { (resource.name) } " "
        @if let Some(label) = label {
            (label.of(language))
            @if let Some(ago) = resource.since_s {
                " " (since(view.now - ago as f64, view.now, language))
            }
        } @else {
            (Label::Restarts.with(language, &[&resource.restarts.to_string()]))
        }
        @if let Some(why) = why { ": " (daemon(why, language)) }
    } }
}

/// What is wrong with it, if anything is.
fn label_of(resource: &ResourceReport) -> Option<Label> {
    match resource.state.known()? {
        ResourceState::Failed => Some(Label::DoesNotWork),
        ResourceState::LeftAlone => Some(Label::LeftAlone),
        ResourceState::Unknown => Some(Label::NotWatched),
        ResourceState::Stray => Some(Label::Stray),
        ResourceState::Running | ResourceState::Stopped | ResourceState::Unpromoted => None,
    }
}
