//! The event list, newest first: one line for each event, whichever node has recorded it.
use super::html::render_message;
use super::times;
use crate::history::ShownEvent;
use crate::view::View;
use latido_messages::Reader;
use maud::{Markup, html};

/// Number of events visible at first. Expanding the list shows the others.
const SHOWN: usize = 7;

pub(super) fn section(view: &View, reader: Reader<'_>) -> Markup {
    let shown = &view.events;
    let (first, rest) = shown.split_at(shown.len().min(SHOWN));
    html! { section.events {
        h2 { (say!(reader, page_events)) }
        @if shown.is_empty() { p { (say!(reader, page_no_events)) } }
        (list(view, reader, first))
        @if !rest.is_empty() {
            details id="earlier" {
                summary { (say!(reader, page_earlier)) }
                (list(view, reader, rest))
            }
        }
    } }
}

fn list(view: &View, reader: Reader<'_>, events: &[ShownEvent]) -> Markup {
    html! { ol.story { @for event in events {
        li id={ "e" (event.id) } {
            time { (times::moment(event.time, view.now, reader)) } " "
            p {
                (render_message(&event.sentence, reader))
                @if let Some(downtime) = event.downtime {
                    @let downtime = times::length(downtime, reader);
                    " " span { "· " (say!(reader, page_interrupted, length = downtime)) }
                }
            }
        }
    } } }
}
