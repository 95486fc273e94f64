//! Expiry of certificates: those seen by checks, and that of the status page.
use super::serving::GroupView;
use super::times;
use crate::tls::WARNING_S;
use crate::view::View;
use latido_messages::{Reader, msg};
use maud::{Markup, html};

pub(super) fn section(view: &View, reader: Reader<'_>, groups: &[GroupView]) -> Markup {
    let checks = groups.iter().flat_map(|group| group.resources).flat_map(|one| &one.checks);
    let checks = checks.filter_map(|it| Some((it.certificate_expires?, it.kind.clone())));
    let own = view.certificate_expires.map(|at| (at, say!(reader, page_this_page)));
    let mut all: Vec<(i64, String)> = checks.chain(own).collect();
    all.sort();
    all.dedup();
    html! { @if !all.is_empty() { section.certificates {
        h2 { (say!(reader, page_certificates)) }
        ul { @for (at, name) in all { li { b { (name) } " " (expiry(at, view.now, reader)) } } }
    } } }
}

/// `expires in 60 days`, or a warning. Both times are in seconds since 1970.
pub(super) fn expiry(at: i64, now: f64, reader: Reader<'_>) -> Markup {
    let left = at.saturating_sub(now as i64);
    let expires = msg!(page_expires_in, days = left / 86_400);
    let text = match left {
        ..=0 => msg!(page_expired, date = times::date(at as f64, now, reader)),
        1..=WARNING_S => msg!(page_expires_soon, expires),
        _ => expires,
    };
    html! { span class=[(left <= WARNING_S).then_some("bad")] { (text.render(reader)) } }
}
