//! Availability of the groups: a bar of 90 days for each, and every interruption in words.
use super::html::Html;
use super::labels::Label;
use super::times;
use crate::view::{GroupUptime, View};
use latido_api::history::{Day, Outage};

/// Interruptions in words.
const OUTAGES: usize = 10;
const DAY: f64 = 86_400.0;
/// Width of a day in the drawing, and the height of all of it.
const WIDTH: usize = 4;
const HEIGHT: f64 = 20.0;

pub(super) fn write(html: &mut Html, view: &View) {
    html.raw("<section class=days><h2>").label(Label::Past).raw("</h2>");
    for (number, served) in view.served.iter().enumerate() {
        html.raw("<div class=past><h3>").text(&served.group).raw("</h3>");
        figures(html, view, served);
        bar(html, served);
        outages(html, view, served, number);
        html.raw("</div>");
    }
    if let Some(first) = view.served.first().and_then(|served| served.days.first()) {
        let date = times::date(first.span.from, view.now, html.language);
        html.raw("<p class=axis><span>").text(&date).raw("</span> <span>");
        html.label(Label::Today).raw("</span></p>");
    }
    html.raw("</section>");
}

fn figures(html: &mut Html, view: &View, served: &GroupUptime) {
    let language = html.language;
    html.raw("<p>");
    let Some(ratio) = served.whole.ratio() else {
        html.label(Label::NothingKnown).raw("</p>");
        return;
    };
    let known = served.whole.known;
    if known.seconds() < DAY {
        // A second in the first minute says nothing of the months to come.
        let moment = times::moment(known.from, view.now, language);
        html.say(Label::KnownSince, &[&moment]).raw("</p>");
        return;
    }
    html.raw("<b>").text(&times::percent(ratio, language)).raw("</b>");
    if let Some(objective) = served.objective {
        let missed = served.whole.reaches(objective) == Some(false);
        let label = if missed { Label::ObjectiveMissed } else { Label::Objective };
        html.raw(", ").say(label, &[&times::percent(objective.0, language)]);
    }
    let first = served.days.first().map_or(0.0, |day| day.span.to);
    if known.from > first {
        let date = times::date(known.from, view.now, language);
        html.raw(", ").say(Label::KnownSince, &[&date]);
    }
    html.raw("</p>");
}

/// A quiet row of ticks; a day with an interruption stands out, the higher the longer it was, and
/// narrow if all of it was planned.
fn bar(html: &mut Html, served: &GroupUptime) {
    let is_down = |day: &&Day| day.planned + day.unplanned >= 0.05;
    let down = served.days.iter().filter(is_down).count().to_string();
    let text = Label::BarText.with(html.language, &[&served.group, &down]);
    let wide = (served.days.len() * WIDTH).to_string();
    html.raw("<svg class=bar preserveAspectRatio=none role=img").attribute("aria-label", &text);
    html.attribute("viewBox", &format!("0 0 {wide} {HEIGHT}")).raw(">");
    let unknown = served.days.iter().take_while(|day| day.known <= 0.0).count() * WIDTH;
    if unknown > 0 {
        html.raw("<path class=none").attribute("d", &format!("M1 19H{unknown}")).raw("/>");
    }
    html.raw("<path class=ok").attribute("d", &format!("M{unknown} 17H{wide}")).raw("/>");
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
    if !towers.is_empty() {
        html.raw("<path").attribute("d", &towers).raw("/>");
    }
    html.raw("</svg>");
}

fn outages(html: &mut Html, view: &View, served: &GroupUptime, number: usize) {
    let all = &served.whole.outages;
    let language = html.language;
    if all.is_empty() {
        return;
    }
    let down = served.whole.down(true) + served.whole.down(false);
    html.raw("<details").attribute("id", &format!("o{number}")).raw("><summary>");
    html.say(Label::Interrupted, &[&times::length(down, language)]);
    html.raw("</summary><ul class=parts>");
    for outage in all.iter().rev().take(OUTAGES) {
        let length = times::length(outage.span.seconds(), language);
        html.raw("<li>").text(&times::moment(outage.span.from, view.now, language));
        html.raw(": <b>").text(&length).raw("</b>, ");
        match why(outage) {
            Some(label) => html.label(label),
            None => html.daemon(&outage.cause),
        };
        for (told, label) in [(outage.planned, Label::Planned), (outage.lasts, Label::Lasts)] {
            if told {
                html.raw(", ").label(label);
            }
        }
        html.raw("</li>");
    }
    html.raw("</ul></details>");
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
