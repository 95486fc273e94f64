//! The groups, each with its health, owner and resources.
use super::html::{emphasize, render_message};
use super::serving::{GroupView, reports};
use super::{chart, forms, times};
use crate::view::View;
use latido_api::health::HealthState;
use latido_api::placement;
use latido_api::report::ResourceReport;
use latido_api::states::ResourceState;
use latido_core::io::Phase;
use latido_messages::{Message, Reader, msg};
use maud::{Markup, html};

pub(super) fn section(view: &View, reader: Reader<'_>, groups: &[GroupView]) -> Markup {
    html! { section.services {
        h2 { (say!(reader, page_services)) }
        @if groups.is_empty() { p { (say!(reader, page_no_services)) } }
        @for (number, serving) in groups.iter().enumerate() {
            @let is_bad = serving.group.health.is_alarming() || serving.has_two_owners();
            article id={ "g" (number) } class=[is_bad.then_some("bad")] {
                (heading(serving, reader))
                (parts(view, reader, serving, number))
                (volumes(view, reader, serving))
                (charts(reader, serving))
                (forms::of_group(view, reader, serving))
            }
        }
    } }
}

/// The group's heading, such as `web on pi`.
fn heading(serving: &GroupView, reader: Reader<'_>) -> Markup {
    let place = match (&serving.nodes[..], serving.health()) {
        ([], HealthState::Stopped) => msg!(page_by_hand),
        ([], HealthState::Unknown) => msg!(page_not_known),
        ([], _) => msg!(page_nowhere),
        (nodes, _) => msg!(page_on, nodes),
    };
    html! { h3 { (serving.group.name) " " span { (emphasize(&place, reader)) } } }
}

/// A summary line that expands to the resources' details. Problems are always visible.
fn parts(view: &View, reader: Reader<'_>, serving: &GroupView, number: usize) -> Markup {
    let known = |one: &&ResourceReport| {
        view.user.is_some() || !one.watched_by.is_empty() || !one.checks.is_empty()
    };
    let has_problem = |one: &&ResourceReport| label_of(one).is_some() || one.restarts > 0;
    let all = || serving.resources.iter();
    html! {
        @if all().any(|one| known(&one)) {
            details id={ "c" (number) } {
                summary { (summary(view, reader, serving)) }
                ul.parts { @for one in all().filter(known) {
                    (details(view, reader, serving, one))
                } }
            }
        } @else {
            p.soft { (summary(view, reader, serving)) }
        }
        @if !serving.why.is_empty() { p { (render_message(&serving.why, reader)) } }
        @for why in placement::explanations(serving.group) {
            p.soft { (render_message(&why, reader)) }
        }
        @if all().any(|one| has_problem(&one)) {
            ul.parts { @for one in all().filter(has_problem) {
                (problem(view, reader, serving, one))
            } }
        }
    }
}

/// Renders a group's state, such as `serving since 03:12`, and the names of its resources.
fn summary(view: &View, reader: Reader<'_>, serving: &GroupView) -> Markup {
    let state = match serving.health() {
        HealthState::Serving => Some(msg!(page_is_serving)),
        HealthState::Starting => Some(msg!(page_is_starting)),
        HealthState::Failing => Some(msg!(page_is_failing)),
        HealthState::Down => Some(msg!(page_is_down)),
        // Already in the heading.
        HealthState::Stopped => None,
        HealthState::Unknown => serving.node().map(|_| msg!(page_not_known)),
    };
    let since = serving.since.map(|at| times::since(at, view.now, reader));
    let state: Vec<String> = state.map(|it| it.render(reader)).into_iter().chain(since).collect();
    let notes = [
        Some(state.join(" ")).filter(|state| !state.is_empty()),
        (serving.group.state == Phase::Stopping).then(|| say!(reader, page_is_stopping)),
        (serving.group.state == Phase::Blocked).then(|| say!(reader, page_is_blocked)),
        serving.group.pinned.then(|| say!(reader, page_pinned)),
    ];
    let names = serving.resources.iter().map(|one| one.name.clone());
    // A non-breaking space keeps the dot from starting a line.
    html! { (notes.into_iter().flatten().chain(names).collect::<Vec<_>>().join("\u{a0}· ")) }
}

/// The group's volumes, from the owner's report if possible: only the owner knows the free space.
fn volumes(view: &View, reader: Reader<'_>, serving: &GroupView) -> Markup {
    let owner = reports(view).find(|(report, _)| Some(&*report.node) == serving.node());
    let mut groups = owner.into_iter().flat_map(|(report, _)| &report.groups);
    let group = groups.find(|group| group.name == serving.group.name).unwrap_or(serving.group);
    html! { @for volume in &group.health.volumes {
        p.soft { (render_message(&volume.summary(), reader)) }
    } }
}

/// Renders the response times of a group's checks.
fn charts(reader: Reader<'_>, serving: &GroupView) -> Markup {
    let checks = serving.resources.iter().flat_map(|resource| &resource.checks);
    html! { @for check in checks.filter(|check| !check.times_us.is_empty()) {
        p.soft { (chart::response_times(&check.times_us, reader)) " " (check.kind) }
    } }
}

/// A resource's monitoring method, latest check results and buttons.
fn details(view: &View, reader: Reader<'_>, serving: &GroupView, one: &ResourceReport) -> Markup {
    let text = |field: &str| render_message(&serving.messages.get(field), reader);
    html! { li {
        b { (one.name) } " "
        @if !one.watched_by.is_empty() {
            (say!(reader, page_watched_by)) " " (text(&one.watched_by))
        }
        @for check in &one.checks {
            br;
            @if check.ok { (say!(reader, page_good)) ": " (text(&check.text)) }
            @else { span.bad { (say!(reader, page_bad)) ": " (text(&check.text)) } }
        }
        (forms::of_resource(view, reader, serving, &one.name))
    } }
}

/// A resource's current failure or recent restarts.
fn problem(view: &View, reader: Reader<'_>, serving: &GroupView, one: &ResourceReport) -> Markup {
    let label = label_of(one);
    let why = if label.is_some() { &one.why } else { &one.last_failure };
    html! { li class=[label.as_ref().map(|_| "bad")] {
        b { (one.name) } " "
        @if let Some(label) = &label {
            (label.render(reader))
            @if let Some(ago) = one.since_s {
                " " (times::since(view.now - ago as f64, view.now, reader))
            }
        } @else {
            (say!(reader, page_restarts, count = one.restarts))
        }
        @if let Some(why) = why { ": " (render_message(&serving.messages.get(why), reader)) }
    } }
}

/// The label for an abnormal state.
fn label_of(resource: &ResourceReport) -> Option<Message> {
    match resource.state.known()? {
        ResourceState::Failed => Some(msg!(page_does_not_work)),
        ResourceState::LeftAlone => Some(msg!(page_left_alone)),
        ResourceState::Unknown => Some(msg!(page_not_watched)),
        ResourceState::Stray => Some(msg!(page_stray)),
        ResourceState::Running | ResourceState::Stopped | ResourceState::Unpromoted => None,
    }
}
