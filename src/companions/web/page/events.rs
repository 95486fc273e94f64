//! The event list, newest first: one line for each event, whichever node has recorded it.
use super::html::render_message;
use super::times;
use crate::view::View;
use latido_api::history::{StoryLine, story};
use latido_messages::Reader;
use maud::{Markup, html};

/// Number of events visible at first. Expanding the list shows three times as many more.
const SHOWN: usize = 7;

pub(super) fn section(view: &View, reader: Reader<'_>) -> Markup {
    let shown = Vec::from_iter(story(&view.events));
    let (first, rest) = shown.split_at(shown.len().min(SHOWN));
    html! { section.events {
        h2 { (say!(reader, page_events)) }
        @if shown.is_empty() { p { (say!(reader, page_no_events)) } }
        (list(view, reader, first))
        @if !rest.is_empty() {
            details id="earlier" {
                summary { (say!(reader, page_earlier)) }
                (list(view, reader, &rest[..rest.len().min(3 * SHOWN)]))
            }
        }
    } }
}

fn list(view: &View, reader: Reader<'_>, lines: &[StoryLine]) -> Markup {
    html! { ol.story { @for line in lines {
        @let event = line.record;
        @let past = view.served.iter().find(|it| Some(&it.group) == event.group.as_ref());
        li id={ "e" (event.number) "-" (event.node) } {
            time { (times::moment(event.time, view.now, reader)) } " "
            p {
                (render_message(&line.sentence(), reader))
                @if let Some(downtime) = past.and_then(|it| line.downtime(&it.whole.outages)) {
                    @let downtime = times::length(downtime, reader);
                    " " span { "· " (say!(reader, page_interrupted, length = downtime)) }
                }
            }
        }
    } } }
}
