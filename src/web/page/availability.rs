//! Availability of the groups: a bar of 90 days for each, and every interruption in words.
use super::html::daemon;
use super::labels::Label;
use super::{Language, times};
use crate::view::{GroupUptime, View};
use latido_api::history::{Day, Outage};
use maud::{Markup, html};

/// Interruptions in words.
const OUTAGES: usize = 10;
const DAY: f64 = 86_400.0;
/// Width of a day in the drawing, and the height of all of it.
const WIDTH: usize = 4;
const HEIGHT: f64 = 20.0;

pub(super) fn section(view: &View, language: Language) -> Markup {
    html! { section.days {
        h2 { (Label::Past.of(language)) }
        @for (number, served) in view.served.iter().enumerate() {
            div.past {
                h3 { (served.group) }
                p { (figures(view, language, served)) }
                (bar(served, language))
                (outages(view, language, served, number))
            }
        }
        @if let Some(first) = view.served.first().and_then(|served| served.days.first()) {
            p.axis {
                span { (times::date(first.span.from, view.now, language)) } " "
                span { (Label::Today.of(language)) }
            }
        }
    } }
}

fn figures(view: &View, language: Language, served: &GroupUptime) -> Markup {
    let Some(ratio) = served.whole.ratio() else {
        return html! { (Label::NothingKnown.of(language)) };
    };
    let known = served.whole.known;
    if known.seconds() < DAY {
        // A second in the first minute says nothing of the months to come.
        let moment = times::moment(known.from, view.now, language);
        return html! { (Label::KnownSince.with(language, &[&moment])) };
    }
    html! {
        b { (times::percent(ratio, language)) }
        @if let Some(objective) = served.objective {
            @let missed = served.whole.reaches(objective) == Some(false);
            @let label = if missed { Label::ObjectiveMissed } else { Label::Objective };
            ", " (label.with(language, &[&times::percent(objective.0, language)]))
        }
        @if known.from > served.days.first().map_or(0.0, |day| day.span.to) {
            ", " (Label::KnownSince.with(language, &[&times::date(known.from, view.now, language)]))
        }
    }
}

/// A quiet row of ticks; a day with an interruption stands out, the higher the longer it was, and
/// narrow if all of it was planned.
fn bar(served: &GroupUptime, language: Language) -> Markup {
    let is_down = |day: &&Day| day.planned + day.unplanned >= 0.05;
    let down = served.days.iter().filter(is_down).count().to_string();
    let text = Label::BarText.with(language, &[&served.group, &down]);
    let wide = served.days.len() * WIDTH;
    let size = format!("0 0 {wide} {HEIGHT}");
    let unknown = served.days.iter().take_while(|day| day.known <= 0.0).count() * WIDTH;
    let mut towers = String::new();
    for (number, day) in served.days.iter().enumerate().filter(|(_, day)| is_down(day)) {
        let seconds = day.planned + day.unplanned;
        // From a tenth of a second to a whole day.
        let part = ((seconds.log10() + 1.0) / 6.0).clamp(0.0, 1.0);
        let high = 6.0 + (HEIGHT - 6.0) * part;
        let (left, wide) = match day.unplanned >= 0.05 {
            true => (number * WIDTH, 3),
            false => (number * WIDTH + 1, 1),
        };
        towers.push_str(&format!("M{left} 20h{wide}v-{high:.0}h-{wide}z"));
    }
    html! { svg.bar preserveAspectRatio="none" role="img" aria-label=(text) viewBox=(size) {
        @if unknown > 0 { path.none d={ "M1 19H" (unknown) } {} }
        path.ok d={ "M" (unknown) " 17H" (wide) } {}
        @if !towers.is_empty() { path d=(towers) {} }
    } }
}

fn outages(view: &View, language: Language, served: &GroupUptime, number: usize) -> Markup {
    let all = &served.whole.outages;
    let down = served.whole.down(true) + served.whole.down(false);
    html! { @if !all.is_empty() { details id={ "o" (number) } {
        summary { (Label::Interrupted.with(language, &[&times::length(down, language)])) }
        ul.parts { @for outage in all.iter().rev().take(OUTAGES) { li {
            (times::moment(outage.span.from, view.now, language)) ": "
            b { (times::length(outage.span.seconds(), language)) } ", "
            @match why(outage) {
                Some(label) => (label.of(language)),
                None => (daemon(&outage.cause, language)),
            }
            @if outage.planned { ", " (Label::Planned.of(language)) }
            @if outage.lasts { ", " (Label::Lasts.of(language)) }
        } } }
    } } }
}

/// The words of [`latido_api::history::Outage::cause`].
fn why(outage: &Outage) -> Option<Label> {
    Some(match outage.cause.as_str() {
        "node-dead" => Label::WhyDead,
        "power" => Label::WhyPower,
        "nowhere" | "start-failed" => Label::WhyNowhere,
        "failing" => Label::WhyFailing,
        "hand-over" | "handed-over" | "connected" => Label::WhyMoved,
        "by-hand" => Label::WhyStopped,
        "shutdown" => Label::WhyEnded,
        "lease-over" | "rival" | "contested" => Label::WhyLease,
        "unsuited" => Label::WhyUnsuited,
        _ => return None,
    })
}
