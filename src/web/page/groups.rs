//! The groups: who serves each, since when, and what it consists of.
use super::html::Html;
use super::labels::Label;
use super::serving::GroupView;
use super::{forms, times};
use crate::view::View;
use latido_api::report::ResourceReport;
use latido_api::states::ResourceState;
use latido_core::io::Phase;

pub(super) fn write(html: &mut Html, view: &View, groups: &[GroupView]) {
    html.raw("<section class=services><h2>").label(Label::Services).raw("</h2>");
    if groups.is_empty() {
        html.raw("<p>").label(Label::NoServices).raw("</p>");
    }
    for (number, serving) in groups.iter().enumerate() {
        let trouble = is_troubled(serving);
        html.raw("<article").attribute("id", &format!("g{number}"));
        html.raw(if trouble { " class=bad>" } else { ">" });
        heading(html, serving);
        parts(html, view, serving, number);
        forms::of_group(html, view, serving);
        html.raw("</article>");
    }
    html.raw("</section>");
}

fn is_troubled(serving: &GroupView) -> bool {
    let rests = serving.is_up() || serving.is_moving() || serving.group.stopped_by_hand;
    !rests || serving.is_twice() || serving.failed().next().is_some()
}

/// `web on pi`, and since when.
fn heading(html: &mut Html, serving: &GroupView) {
    html.raw("<h3>").text(&serving.group.name).raw(" <span>");
    match &serving.nodes[..] {
        [] if serving.group.stopped_by_hand => html.label(Label::ByHand),
        [] => html.label(Label::Nowhere),
        nodes => html.stress(Label::On, &[&super::labels::list(nodes, html.language)]),
    };
    html.raw("</span></h3>");
}

/// Since when, in words.
pub(super) fn since(html: &mut Html, at: f64, now: f64) {
    let moment = times::moment(at, now, html.language);
    let label = if moment.len() == 5 { Label::SinceClock } else { Label::Since };
    html.say(label, &[&moment]);
}

/// What it consists of, in one line that unfolds to what is known of each part. What does not work
/// has a line of its own.
fn parts(html: &mut Html, view: &View, serving: &GroupView, number: usize) {
    let known = |one: &&ResourceReport| !one.watched_by.is_empty() || !one.checks.is_empty();
    let unfolds = serving.resources.iter().any(|one| known(&one));
    if unfolds {
        html.raw("<details").attribute("id", &format!("c{number}")).raw("><summary>");
        summary(html, view, serving);
        html.raw("</summary><ul class=parts>");
        for resource in serving.resources.iter().filter(known) {
            details(html, resource);
        }
        html.raw("</ul></details>");
    } else {
        html.raw("<p class=soft>");
        summary(html, view, serving);
        html.raw("</p>");
    }
    let told = |one: &&ResourceReport| label_of(one).is_some() || one.restarts > 0;
    let mut told = serving.resources.iter().filter(told).peekable();
    if told.peek().is_none() {
        return;
    }
    html.raw("<ul class=parts>");
    for resource in told {
        trouble(html, view, resource);
    }
    html.raw("</ul>");
}

/// Since when, and the names.
fn summary(html: &mut Html, view: &View, serving: &GroupView) {
    let phase = match serving.phase {
        Phase::Starting => Some(Label::IsStarting),
        Phase::Stopping => Some(Label::IsStopping),
        Phase::Blocked => Some(Label::IsBlocked),
        _ => None,
    };
    if let Some(phase) = phase.filter(|_| !serving.nodes.is_empty()) {
        html.raw("<b>").label(phase).raw("</b> · ");
    }
    if let Some(at) = serving.since.filter(|_| serving.phase == Phase::Running) {
        since(html, at, view.now);
        html.raw("\u{a0}· ");
    }
    if serving.group.pinned {
        html.label(Label::Pinned).raw("\u{a0}· ");
    }
    let names: Vec<&str> = serving.resources.iter().map(|one| one.name.as_str()).collect();
    // The dot stays with what stands before it.
    html.text(&names.join("\u{a0}· "));
}

/// How it is watched, and what its checks have said last.
fn details(html: &mut Html, resource: &ResourceReport) {
    html.raw("<li><b>").text(&resource.name).raw("</b> ");
    if !resource.watched_by.is_empty() {
        html.label(Label::WatchedBy).raw(" ").daemon(&resource.watched_by);
    }
    for check in &resource.checks {
        html.raw(if check.ok { "<br>" } else { "<br><span class=bad>" });
        let label = if check.ok { Label::Good } else { Label::Bad };
        html.label(label).raw(": ").daemon(&check.text);
        html.raw(if check.ok { "" } else { "</span>" });
    }
    html.raw("</li>");
}

/// What does not work, or did not lately.
fn trouble(html: &mut Html, view: &View, resource: &ResourceReport) {
    let label = label_of(resource);
    html.raw(if label.is_some() { "<li class=bad><b>" } else { "<li><b>" });
    html.text(&resource.name).raw("</b> ");
    let why = match label {
        Some(label) => {
            html.label(label);
            if let Some(ago) = resource.since_s {
                html.raw(" ");
                since(html, view.now - ago as f64, view.now);
            }
            &resource.why
        }
        None => {
            html.say(Label::Restarts, &[&resource.restarts.to_string()]);
            &resource.last_failure
        }
    };
    if let Some(why) = why {
        html.raw(": ").daemon(why);
    }
    html.raw("</li>");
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
